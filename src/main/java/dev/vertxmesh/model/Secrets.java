package dev.vertxmesh.model;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The values of a service that must not appear in causes, events and verdicts. Each occurrence is
 * replaced by the name of its source, as in {@code (masked:DB_URL)}.
 *
 * <p>A <em>credential</em> is a value whose name suggests a password, token or key, or any part of
 * a value that looks like one. Other values are masked as a whole, unless ordinary text could
 * contain them.
 */
public final class Secrets {

  public static final Secrets NONE = new Builder("").build();

  private static final int MIN_CREDENTIAL_LENGTH = 3;
  private static final int MIN_VALUE_LENGTH = 8;

  /** A text of this length may have been truncated within a secret. */
  private static final int MIN_TRUNCATED_LENGTH = 100;

  private static final int MIN_REMAINDER_LENGTH = 4;

  private static final Pattern CREDENTIAL_NAME =
      Pattern.compile(
          "(?i)pass(w|phrase|code)|pwd|secret|token|credential|(api|access|private)key");
  private static final Pattern CREDENTIAL_NAME_END =
      Pattern.compile("(^|[^a-z])(pass|pw|key|pin|auth|authorization|salt|sig|signature)[_.\\d]*$");

  /** Matches the names of keys that index data, and of settings that only describe a credential. */
  private static final Pattern DESCRIPTIVE_NAME =
      Pattern.compile(
          "(^|[^a-z])((sort|order|group|partition|shard|routing|cache|lookup|foreign|index)[_.-]key|type|header|encoder|algorithm|column|field|parameter)$");

  private static final Pattern IDENTIFIER = Pattern.compile("[A-Za-z][A-Za-z_.-]*");

  /** Matches a name such as {@code label.key}, unless it suggests access or cryptography. */
  private static final Pattern AMBIGUOUS_KEY =
      Pattern.compile(
          "(?i)(?!.*(api|app|access|account|admin|auth|client|crypt|cipher|aes|hmac|jwt|licen|master|private|session|shared|sign|ssl|tls)).+key");

  private static final Pattern NUMERIC_CREDENTIAL_NAME =
      Pattern.compile("(?i)(pass\\w*|pwd?|pin)$");
  private static final Pattern FLAG_VALUE =
      Pattern.compile("(?i)true|false|yes|off|none|null|enabled|disabled");
  private static final Pattern QUANTITY = Pattern.compile("(?i)\\d{1,5}(ms|[smhdkg]b?)?");
  private static final Pattern ORDINARY_WORD =
      Pattern.compile("[A-Za-z][a-z]{0,10}|[A-Z]{1,11}|127\\.0\\.0\\.1");
  private static final Pattern SHORT_PASSWORD =
      Pattern.compile("(?=.*\\d)(?=(.*[A-Za-z]){4})\\S{6,7}");

  /**
   * Matches the password in {@code //user:password@host}, and Oracle's {@code :user/password@host}.
   */
  private static final Pattern USER_INFO =
      Pattern.compile("//[^\\s/:@]*+:([^\\s?]{1,200})@|:\\w++/([^\\s/@]++)@");

  /** Matches a name and its value in a query, a connection string, a list of options, or JSON. */
  private static final Pattern PAIR =
      Pattern.compile(
          "(?<![\\w.-])([\\w.-]++)\"?\\s*+[=:]\\s*+(?=\"([^\"]++)\"|'([^']++)'|([^\\s&;,\"')]{1,500}+))");

  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9]{12,}");
  private static final Pattern CASE_CHANGE = Pattern.compile("[a-z][A-Z]");

  private record Secret(String text, String source, boolean credential) {

    /**
     * Whether the match at {@code start} must be masked. A word or a short text only counts as a
     * secret where it is not part of a longer word.
     */
    boolean isAt(String all, int start) {
      boolean unmistakable =
          credential && text.length() >= MIN_VALUE_LENGTH && !ORDINARY_WORD.matcher(text).matches();
      return unmistakable
          || !(isInsideWord(all, start) || isInsideWord(all, start + text.length()));
    }

    private static boolean isInsideWord(String all, int at) {
      return at > 0
          && at < all.length()
          && Character.isLetterOrDigit(all.charAt(at - 1))
          && Character.isLetterOrDigit(all.charAt(at));
    }
  }

  private record Span(int start, int end, String source) {}

  private final List<Secret> secrets;
  private final String mesh;

  private Secrets(List<Secret> secrets, String mesh) {
    this.secrets = secrets;
    this.mesh = mesh;
  }

  /** Returns the text without any secret. */
  public String mask(String text) {
    return mask(text, false);
  }

  /** Masks only credentials: the name of a route may well contain a configured base path. */
  public String maskCredentials(String text) {
    return mask(text, true);
  }

  private String mask(String text, boolean onlyCredentials) {
    List<Span> spans = new ArrayList<>();
    for (Secret secret : secrets) {
      if (secret.credential || !onlyCredentials) {
        find(secret, text, spans);
      }
    }
    spans.sort(Comparator.comparingInt(Span::start).thenComparingInt(span -> -span.end));
    StringBuilder masked = new StringBuilder();
    int copied = 0;
    for (Span span : spans) {
      if (span.start >= copied) {
        masked.append(text, copied, span.start).append("(masked:").append(span.source).append(')');
      }
      copied = Math.max(copied, span.end);
    }
    return spans.isEmpty() ? text : masked.append(text, copied, text.length()).toString();
  }

  private void find(Secret secret, String text, List<Span> spans) {
    String value = secret.text;
    for (int at = text.indexOf(value); at >= 0; at = text.indexOf(value, at + 1)) {
      if (secret.isAt(text, at) && !isInMeshName(text, at, at + value.length())) {
        spans.add(new Span(at, at + value.length(), secret.source));
      }
    }
    if (text.length() >= MIN_TRUNCATED_LENGTH) {
      int first = Math.max(0, text.length() - value.length() + 1);
      for (int at = first; at <= text.length() - MIN_REMAINDER_LENGTH; at++) {
        if (text.regionMatches(at, value, 0, text.length() - at) && secret.isAt(text, at)) {
          spans.add(new Span(at, text.length(), secret.source));
          return;
        }
      }
    }
  }

  private boolean isInMeshName(String text, int start, int end) {
    int name = mesh.isEmpty() ? -1 : text.lastIndexOf(mesh, start);
    return name >= 0 && end <= name + mesh.length();
  }

  /** Collects the secrets of a service. */
  public static final class Builder {

    private final Map<String, Secret> secrets = new LinkedHashMap<>();
    private final String mesh;

    /** Creates a builder. The name {@code mesh} is never masked, because messages contain it. */
    public Builder(String mesh) {
      this.mesh = mesh;
    }

    /** Adds the value of a variable or a JVM option, each of its lines, and its credentials. */
    public Builder value(String name, String value) {
      credentialsIn(name, value);
      lines(value).stream()
          .filter(
              line -> line.length() >= MIN_VALUE_LENGTH || SHORT_PASSWORD.matcher(line).matches())
          .filter(line -> !ORDINARY_WORD.matcher(line).matches() && !mesh.contains(line))
          .forEach(line -> secrets.putIfAbsent(line, new Secret(line, name, false)));
      return this;
    }

    /** Adds only the credentials in a value that is otherwise no secret, such as an argument. */
    public Builder credentialsIn(String name, String value) {
      if (isCredential(name, value)) {
        lines(value).forEach(line -> credential(name, line));
      }
      USER_INFO
          .matcher(value)
          .results()
          .forEach(info -> credential(name, Objects.toString(info.group(1), info.group(2))));
      PAIR.matcher(value)
          .results()
          .forEach(
              pair -> {
                String part =
                    Objects.toString(pair.group(2), Objects.toString(pair.group(3), pair.group(4)));
                setting(name, pair.group(1), part);
              });
      TOKEN
          .matcher(value)
          .results()
          .filter(token -> looksRandom(token.group()))
          .forEach(token -> credential(name, token.group()));
      return this;
    }

    /**
     * Adds the value of a setting within {@code source} if its key says that it is a credential. An
     * ambiguous key is not enough for a plain word, which would then be masked in every message.
     */
    public Builder setting(String source, String key, String value) {
      boolean isPlainWord =
          AMBIGUOUS_KEY.matcher(key).matches()
              && !CREDENTIAL_NAME.matcher(key).find()
              && ORDINARY_WORD.matcher(value).matches();
      if (!isPlainWord && isCredential(key, value)) {
        lines(value).forEach(line -> credential(source, line));
      }
      return this;
    }

    public Secrets build() {
      return new Secrets(List.copyOf(secrets.values()), mesh);
    }

    private static List<String> lines(String value) {
      return value.lines().map(String::strip).toList();
    }

    private static boolean isCredential(String name, String value) {
      String words = name.replaceAll("(?<=[a-z])(?=[A-Z])", "_").toLowerCase(Locale.ROOT);
      return (CREDENTIAL_NAME.matcher(name).find() || CREDENTIAL_NAME_END.matcher(words).find())
          && !(DESCRIPTIVE_NAME.matcher(words).find() && IDENTIFIER.matcher(value).matches())
          && !FLAG_VALUE.matcher(value).matches()
          && (!QUANTITY.matcher(value).matches() || NUMERIC_CREDENTIAL_NAME.matcher(name).find());
    }

    /**
     * Whether a token looks randomly generated. Camel-case words with a trailing number do not
     * count as random.
     */
    private static boolean looksRandom(String token) {
      return token.replaceFirst("\\d{1,4}$", "").chars().anyMatch(Character::isDigit)
          || CASE_CHANGE.matcher(token).results().count() * 4 > token.length();
    }

    /**
     * Adds a credential in its literal, URL-encoded and decoded forms, because any of them may be
     * printed.
     */
    private void credential(String source, String text) {
      for (String form :
          List.of(text, decoded(text), URLEncoder.encode(text, StandardCharsets.UTF_8))) {
        if (text.length() >= MIN_CREDENTIAL_LENGTH && form.length() >= MIN_CREDENTIAL_LENGTH) {
          secrets.merge(
              form, new Secret(form, source, true), (old, next) -> old.credential ? old : next);
        }
      }
    }

    private static String decoded(String text) {
      try {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
      } catch (IllegalArgumentException notEncoded) {
        return text;
      }
    }
  }
}
