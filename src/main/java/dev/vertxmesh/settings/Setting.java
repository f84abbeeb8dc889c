package dev.vertxmesh.settings;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/** One declared setting; {@link MeshSettings} has them all. */
public final class Setting<T> {
  private final Builder<T> declared;
  private final String meaning;
  private final String extremes;

  /**
   * Caches the last parsed value, because some settings are read for every message. Null until the
   * first read.
   */
  private volatile Parsed<T> latest;

  private record Parsed<T>(String text, T value) {}

  /**
   * A setting that still lacks its description.
   *
   * @param defaultText the value, as it would be written, when no source gives one
   */
  record Builder<T>(
      List<Setting<?>> registry, String name, SettingType<T> type, String defaultText) {

    /**
     * Completes the setting.
     *
     * @param extremes what low and high values cost, or what each choice does
     */
    Setting<T> means(String meaning, String extremes) {
      Setting<T> setting = new Setting<>(this, meaning, extremes);
      registry.add(setting);
      return setting;
    }
  }

  private Setting(Builder<T> declared, String meaning, String extremes) {
    this.declared = declared;
    this.meaning = meaning;
    this.extremes = extremes;
  }

  /** The key in every source but the environment, as {@code mesh.supervision.poll-frequency}. */
  public String name() {
    return declared.name();
  }

  /** The environment variable, as {@code MESH_SUPERVISION_POLL_FREQUENCY}. */
  public String environmentName() {
    return environmentName(name());
  }

  /** The value when no source gives one, as it would be written; may be empty. */
  public String defaultText() {
    return declared.defaultText();
  }

  /** Whether the value is secret, so that {@link Settings#shown} masks it. */
  public boolean isSecret() {
    return declared.type().secret();
  }

  public String meaning() {
    return meaning;
  }

  /** What low and high values cost, or what each choice does. */
  String extremes() {
    return extremes;
  }

  String accepts() {
    return declared.type().accepts();
  }

  /**
   * Parses a value of this setting.
   *
   * @throws IllegalArgumentException naming the setting, the text, its source, what is wrong, what
   *     is accepted and an example
   */
  T parse(String text, String source) {
    Parsed<T> cached = latest;
    if (cached == null || !cached.text().equals(text)) {
      cached = new Parsed<>(text, parseUncached(text, source));
      latest = cached;
    }
    return cached.value();
  }

  /**
   * Parses the text verbatim first, as existing files rely on, and only then without quotes and
   * comments.
   */
  private T parseUncached(String text, String source) {
    Function<String, T> parser = declared.type().parser();
    String plain = text.strip();
    try {
      return parser.apply(plain);
    } catch (IllegalArgumentException refused) {
      String cleaned = UserText.value(text);
      if (!cleaned.equals(plain)) {
        return parseUncached(cleaned, source);
      }
      String shown = isSecret() ? Settings.MASK : text;
      String given = "%s = \"%s\" (%s): ".formatted(name(), shown, source);
      String example = ". Example: " + name() + "=" + declared.type().example();
      throw new IllegalArgumentException(
          given + refused.getMessage() + ". Accepted: " + accepts() + example, refused);
    }
  }

  /** Returns a warning if the value contains quotes or a comment that may be unintended. */
  Optional<String> warningFor(String text, String source) {
    String cleaned = UserText.value(text);
    if (cleaned.equals(text.strip()) || !parse(text, source).equals(text.strip())) {
      return Optional.empty();
    }
    String advice = isSecret() ? "" : "; if you mean %s, write only that".formatted(cleaned);
    return Optional.of(
        "%s (%s) has quotes, spaces or a comment, which are part of the value%s."
            .formatted(name(), source, advice));
  }

  /** The environment variable for a key: upper case, {@code _} for each dot and hyphen. */
  static String environmentName(String name) {
    return name.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
  }

  @Override
  public String toString() {
    return name();
  }
}
