package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.config.XmlConfigBuilder;
import com.hazelcast.config.YamlConfigBuilder;
import com.hazelcast.core.HazelcastException;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.settings.UserText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Properties;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.w3c.dom.Document;
import org.xml.sax.SAXParseException;

/** Reads Hazelcast configuration files, and explains their errors. */
final class HazelcastFiles {

  private static final int MAX_BYTES = 16 << 20;
  private static final int MAX_PROBLEM_LENGTH = 400;
  private static final char NO_BREAK_SPACE = '\u00a0';

  private static final Pattern CHARSET =
      Pattern.compile("\\A\\s*(<\\?xml[^>]*?)\\s+encoding\\s*=\\s*[\"']([^\"']*)[\"']");

  private static final Pattern HAZELCAST_3_CONFIG =
      Pattern.compile("hazelcast-config-3\\.|<group>|(?m)^\\s+group:\\s*$");
  private static final Pattern CLIENT_CONFIG =
      Pattern.compile("(?m)^hazelcast-client|<hazelcast-client");

  /** Matches an error of the YAML parser, and its line number. */
  private static final Pattern YAML_PROBLEM =
      Pattern.compile("(?m)^(.+)\\R in reader, line (\\d+)");

  /** Matches a schema violation, and its key. */
  private static final Pattern SCHEMA_PROBLEM =
      Pattern.compile("(?m)^\\s*(\\S.*)\\R(?:Note.*\\R)?\\s*instance location: #?/?(.*)$");

  private HazelcastFiles() {}

  /** Reads a configuration that is bundled in the jar. */
  static Config resource(String name) {
    try (InputStream stream = HazelcastFiles.class.getClassLoader().getResourceAsStream(name)) {
      if (stream == null) {
        throw new IllegalArgumentException(
            name + " is not on the class path: name a configuration file.");
      }
      XmlConfigBuilder builder =
          new XmlConfigBuilder(stream) {
            @Override
            protected void schemaValidation(Document document) {
              // The build has validated this file, and the validator takes time and memory.
            }
          };
      return builder.setProperties(variables()).build();
    } catch (IOException e) {
      throw unreadable(Path.of(name), e.toString(), e);
    }
  }

  /**
   * Reads a configuration file.
   *
   * @throws IllegalArgumentException naming the file, what is wrong with it, and where
   */
  static Config read(Path file) {
    if (!file.toString().toLowerCase(Locale.ROOT).matches(".*\\.(xml|ya?ml)")) {
      throw unreadable(file, "its name must end in .xml, .yaml or .yml", null);
    }
    String text = "";
    try {
      text = text(UserText.bytes(file, MAX_BYTES));
      if (text.isBlank()) {
        throw new IllegalArgumentException("it is empty");
      }
      if (CLIENT_CONFIG.matcher(text).find()) {
        throw new IllegalArgumentException(
            "it configures a Hazelcast client, but nodes are Hazelcast members");
      }
      return parse(text);
    } catch (HazelcastException e) {
      String upgradeAdvice =
          HAZELCAST_3_CONFIG.matcher(text).find()
              ? ". It is for Hazelcast 3, whose 'group' is now 'cluster-name': start"
                  + " from a file in cluster-config"
              : "";
      throw unreadable(file, problem(e) + upgradeAdvice, e);
    } catch (IllegalArgumentException e) {
      String from = " (relative to " + Path.of("").toAbsolutePath() + ")";
      throw unreadable(file, e.getMessage() + (file.isAbsolute() ? "" : from), e);
    }
  }

  /** Decodes the file. XML may declare a charset other than UTF-8; the result declares none. */
  private static String text(byte[] bytes) {
    Matcher declared = CHARSET.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
    boolean isOtherCharset =
        declared.find() && !declared.group(2).toUpperCase(Locale.ROOT).startsWith("UTF");
    String text =
        isOtherCharset
            ? new String(bytes, Charset.forName(declared.group(2)))
            : UserText.decode(bytes);
    return CHARSET.matcher(text).replaceFirst("$1");
  }

  /**
   * Parses XML or YAML. If that fails, retries without no-break spaces, which text copied from a
   * web page may have.
   */
  private static Config parse(String text) {
    InputStream stream = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    try {
      return text.stripLeading().startsWith("<")
          ? new XmlConfigBuilder(stream).setProperties(variables()).build()
          : new YamlConfigBuilder(stream).setProperties(variables()).build();
    } catch (HazelcastException e) {
      if (text.indexOf(NO_BREAK_SPACE) < 0) {
        throw e;
      }
      return parse(text.replace(NO_BREAK_SPACE, ' '));
    }
  }

  /** The system properties, adjusted so that users without a name do not share a cluster. */
  private static Properties variables() {
    Properties variables = new Properties();
    variables.putAll(System.getProperties());
    variables.setProperty("user.name", UserDirectory.user());
    return variables;
  }

  private static IllegalArgumentException unreadable(Path file, String problem, Exception cause) {
    return new IllegalArgumentException("Cluster configuration " + file + ": " + problem, cause);
  }

  /** Describes a parse error in one sentence, with its line or key. */
  private static String problem(Throwable refused) {
    Throwable root = refused;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String message = String.valueOf(root.getMessage());
    if (root instanceof SAXParseException xml) {
      String plain =
          message
              .replaceAll("^cvc-[^:]*: |\\{\"[^\"]*\":|}", "")
              .replaceFirst("Invalid content .* element ('[^']*')\\. .*", "$1 is not allowed here");
      return "line " + xml.getLineNumber() + ": " + LogText.truncate(plain, MAX_PROBLEM_LENGTH);
    }
    if (root instanceof ClassCastException || message.endsWith("0 are present")) {
      return "it has no Hazelcast settings; a YAML configuration begins with hazelcast:";
    }
    String syntaxProblem =
        YAML_PROBLEM
            .matcher(message)
            .results()
            .reduce((first, last) -> last)
            .map(last -> "line " + last.group(2) + ": " + last.group(1))
            .orElse(message);
    String schemaProblems =
        SCHEMA_PROBLEM
            .matcher(root.toString())
            .results()
            .filter(one -> !one.group(1).endsWith("schema violations found"))
            .map(HazelcastFiles::describeViolation)
            .collect(Collectors.joining("; "));
    return schemaProblems.isEmpty()
        ? syntaxProblem.replaceFirst("found character .*TAB.*", "a tab; indent with spaces")
        : schemaProblems;
  }

  private static String describeViolation(MatchResult problem) {
    return problem.group(2).isEmpty()
        ? problem.group(1)
        : problem.group(2) + ": " + problem.group(1);
  }
}
