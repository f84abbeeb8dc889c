package dev.vertxmesh.settings;

import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The keys and values from one source. {@link Settings} merges the layers. */
public final class SettingsLayer {
  private static final String ROOT = "mesh.";
  private static final String VARIABLE_PREFIX = "MESH_";
  private static final Pattern SERVICE_ADDRESS = Pattern.compile("(tcp|udp|sctp)://.*");
  private static final int MAX_BYTES = 1 << 20;

  /** Longer than any valid key, and short enough to keep the search for similar keys fast. */
  private static final int MAX_KEY_LENGTH = 200;

  /**
   * Recognizes other formats by syntax that a settings file cannot have: a leading character, or a
   * key without a dot or a value.
   */
  private static final Map<String, String> OTHER_FORMATS =
      Map.of(
          "\\A\\s*<", "XML",
          "\\A\\s*\\{", "JSON",
          "(?m)^\\[", "INI or TOML",
          "(?m)^---\\s*$|^\\s*[A-Za-z][\\w-]*:[ \\t]*(#.*)?$", "YAML");

  /**
   * Names that are not settings: those of other software called "mesh", and the variables of the
   * command and of replicas.
   */
  private static final Set<String> IGNORED_NAMES =
      Set.of(
          "MESH_HOME",
          "MESH_API_TOKEN",
          "MESH_API_URL",
          "MESH_API_CERTIFICATE",
          "MESH_SERVICE",
          "MESH_REPLICA",
          "MESH_VERSION");

  private final Source source;
  private final String name;
  private final Map<String, String> texts;
  private final List<String> warnings;

  /** The file that it was read from; empty for other sources. */
  private Optional<Path> origin = Optional.empty();

  /** The sources of values, in increasing precedence. */
  enum Source {
    CONFIGURATION_FILE,
    ENVIRONMENT,
    SYSTEM_PROPERTY,
    VERTICLE_CONFIGURATION,
    COMMAND_LINE
  }

  private SettingsLayer(
      Source source, String name, Map<String, String> texts, List<String> warnings) {
    this.source = source;
    this.name = name;
    this.texts = Collections.unmodifiableMap(new TreeMap<>(texts));
    this.warnings = List.copyOf(warnings);
  }

  /**
   * Reads a configuration file: Java {@code .properties} text in UTF-8.
   *
   * @throws IllegalArgumentException naming the file and what is wrong: it cannot be read, is not
   *     UTF-8, has another format or a malformed escape, or gives a key twice
   */
  public static SettingsLayer file(Path file) {
    try {
      SettingsLayer layer = file(file.toString(), UserText.read(file, MAX_BYTES));
      layer.origin = Optional.of(file);
      return layer;
    } catch (IllegalArgumentException unreadable) {
      throw unreadable(file.toString(), unreadable);
    }
  }

  /** As {@link #file(Path)}, from a reader, which stays open. */
  public static SettingsLayer file(String fileName, Reader text) {
    StringWriter all = new StringWriter();
    try {
      text.transferTo(all);
      return file(fileName, all.toString());
    } catch (IOException | IllegalArgumentException unreadable) {
      throw unreadable(fileName, unreadable);
    }
  }

  private static SettingsLayer file(String name, String text) {
    requireProperties(text);
    EachKeyOnce properties = new EachKeyOnce();
    try {
      properties.load(new StringReader(text));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return new SettingsLayer(
        Source.CONFIGURATION_FILE, "file " + name, texts(properties, ""), List.of());
  }

  /** Rejects other formats, which would parse as properties and cause confusing errors. */
  private static void requireProperties(String text) {
    for (Map.Entry<String, String> format : OTHER_FORMATS.entrySet()) {
      if (Pattern.compile(format.getKey()).matcher(text).find()) {
        String hint = ". A Hazelcast configuration file is set with " + MeshSettings.CLUSTER_CONFIG;
        throw new IllegalArgumentException(
            "this is %s; settings are .properties, one per line, such as mesh.cluster.name=production%s"
                .formatted(format.getValue(), text.contains("hazelcast") ? hint : ""));
      }
    }
  }

  /**
   * Reads the environment, ignoring empty variables. An unknown {@code MESH_} variable only causes
   * a warning, because Kubernetes adds such variables for each service. A misspelt setting of the
   * cluster is an error, because the node would join another cluster without it.
   */
  public static SettingsLayer environment(Map<String, String> variables) {
    Map<String, String> texts = new TreeMap<>();
    List<String> warnings = new ArrayList<>();
    for (String variable : new TreeSet<>(variables.keySet())) {
      String text = variables.get(variable);
      if (!variable.startsWith(VARIABLE_PREFIX)
          || text.isBlank()
          || IGNORED_NAMES.contains(variable)) {
        continue;
      }
      String dotted = variable.toLowerCase(Locale.ROOT).replace('_', '.');
      Optional<String> key =
          keyOf(variable).or(() -> Optional.of(dotted).filter(SettingsLayer::resemblesCluster));
      if (variable.endsWith("_PORT") && SERVICE_ADDRESS.matcher(text).matches()) {
        String warning =
            "Environment variable %s = \"%s\" is the address of a service, not a setting; ignored.";
        warnings.add(warning.formatted(variable, text));
      } else if (key.isPresent()) {
        texts.put(key.get(), text);
      } else {
        String nearest = Setting.environmentName(nearest(dotted));
        warnings.add(
            unknownNameWarning(
                "Environment variable " + variable, nearest.replace("<ENTRY>", "<entry>")));
      }
    }
    return new SettingsLayer(Source.ENVIRONMENT, "environment", texts, warnings);
  }

  /**
   * The system properties whose keys begin with {@code mesh.}; the others are ignored. A key that
   * resembles no setting may belong to other software, so it only causes a warning.
   */
  public static SettingsLayer systemProperties(Properties properties) {
    Map<String, String> texts = texts(properties, ROOT);
    List<String> foreign =
        texts.keySet().stream().filter(key -> !isKnown(key) && !isMistyped(key)).toList();
    texts.keySet().removeAll(foreign);
    List<String> warnings =
        foreign.stream()
            .filter(key -> !IGNORED_NAMES.contains(Setting.environmentName(key)))
            .map(key -> unknownNameWarning("System property " + key, nearest(key)))
            .toList();
    return new SettingsLayer(Source.SYSTEM_PROPERTY, "system property", texts, warnings);
  }

  private static String unknownNameWarning(String what, String nearest) {
    return what + " matches no setting; ignored. The nearest known one is " + nearest + ".";
  }

  /** A verticle's {@code config()}, as flat keys. */
  public static SettingsLayer verticle(Map<String, String> texts) {
    return new SettingsLayer(
        Source.VERTICLE_CONFIGURATION, "verticle configuration", texts, List.of());
  }

  public static SettingsLayer commandLine(Map<String, String> texts) {
    return new SettingsLayer(Source.COMMAND_LINE, "command line", texts, List.of());
  }

  /** Returns a copy with the entries of families reloaded from its file. */
  SettingsLayer renewed() {
    if (origin.isEmpty()) {
      return this;
    }
    Map<String, String> merged = new TreeMap<>(texts);
    merged.keySet().removeIf(key -> family(key).isPresent());
    Map<String, String> reloaded = file(origin.get()).texts;
    reloaded.keySet().stream()
        .filter(key -> family(key).isPresent())
        .forEach(key -> merged.put(key, reloaded.get(key)));
    SettingsLayer renewed = new SettingsLayer(source, name, merged, warnings);
    renewed.origin = origin;
    return renewed;
  }

  Source source() {
    return source;
  }

  Map<String, String> texts() {
    return texts;
  }

  /** Returns one warning for each ignored or probably unintended value. */
  Stream<String> warnings() {
    return Stream.concat(
        warnings.stream(),
        texts.keySet().stream()
            .flatMap(key -> MeshSettings.find(key).stream())
            .flatMap(one -> one.warningFor(texts.get(one.name()), describe(one.name())).stream()));
  }

  /** Describes the source of a key: {@code file mesh.properties}, {@code environment MESH_…}. */
  String describe(String key) {
    return source == Source.ENVIRONMENT ? name + " " + Setting.environmentName(key) : name;
  }

  /** Returns an error message if the key or its value is invalid. */
  Optional<String> problem(String key) {
    try {
      MeshSettings.find(key).ifPresent(setting -> setting.parse(texts.get(key), describe(key)));
      family(key).ifPresent(family -> family.read(key, texts.get(key), describe(key)));
    } catch (IllegalArgumentException refused) {
      return Optional.of(refused.getMessage());
    }
    return isKnown(key)
        ? Optional.empty()
        : Optional.of(
            "Unknown setting %s (%s). The nearest known one is %s."
                .formatted(displayKey(key), describe(key), nearest(key)));
  }

  /**
   * Masks a key that looks like a token on a line of its own: a long word with digits and no dot.
   */
  private static String displayKey(String key) {
    return key.matches("(?=.*[0-9])[^.]{16,}") ? Settings.MASK : truncate(key);
  }

  private static String truncate(String key) {
    return key.substring(0, Math.min(key.length(), MAX_KEY_LENGTH));
  }

  private static boolean isKnown(String key) {
    return MeshSettings.find(key).isPresent() || family(key).isPresent();
  }

  /** Whether the key differs from a setting's in at most a quarter of its characters. */
  private static boolean isMistyped(String unknown) {
    return 4 * UserText.distance(truncate(unknown), closest(unknown)) <= unknown.length();
  }

  private static boolean resemblesCluster(String unknown) {
    String closest = closest(unknown);
    return closest.startsWith("mesh.cluster.")
        && UserText.distance(truncate(unknown), closest) <= 2;
  }

  /** The known key nearest to an unknown one by edit distance. */
  static String nearest(String unknown) {
    String nearest = closest(unknown);
    return nearest.endsWith(".") ? nearest + "<entry>" : nearest;
  }

  private static String closest(String unknown) {
    List<String> known = new ArrayList<>();
    MeshSettings.all().forEach(setting -> known.add(setting.name()));
    String entry = unknown.substring(unknown.lastIndexOf('.') + 1);
    for (PrefixSetting family : MeshSettings.prefixes()) {
      known.add(family.prefix());
      if (unknown.chars().filter(letter -> letter == '.').count() > 2
          && family.matches(family.key(entry))) {
        known.add(family.key(entry));
      }
    }
    String typed = truncate(unknown).toLowerCase(Locale.ROOT);
    return known.stream()
        .min(Comparator.comparingInt(key -> UserText.distance(typed, key)))
        .orElseThrow();
  }

  private static Optional<PrefixSetting> family(String key) {
    return MeshSettings.prefixes().stream().filter(family -> family.matches(key)).findFirst();
  }

  private static Optional<String> keyOf(String variable) {
    for (Setting<?> setting : MeshSettings.all()) {
      if (setting.environmentName().equals(variable)) {
        return Optional.of(setting.name());
      }
    }
    return MeshSettings.prefixes().stream()
        .filter(family -> variable.startsWith(Setting.environmentName(family.prefix())))
        .map(family -> family.key(variable.substring(family.prefix().length())))
        .map(key -> key.toLowerCase(Locale.ROOT).replace('_', '-'))
        .filter(key -> family(key).isPresent())
        .findFirst();
  }

  private static Map<String, String> texts(Properties properties, String prefix) {
    Map<String, String> texts = new TreeMap<>();
    for (String key : properties.stringPropertyNames()) {
      String name = UserText.strip(key);
      if (name.startsWith(prefix)) {
        texts.put(name, properties.getProperty(key));
      }
    }
    return texts;
  }

  private static IllegalArgumentException unreadable(String file, Exception cause) {
    return new IllegalArgumentException(
        "Configuration file " + file + ": " + cause.getMessage() + ".", cause);
  }

  /** Properties that refuse a second value for a key, where the JDK keeps the last one silently. */
  private static final class EachKeyOnce extends Properties {
    private static final long serialVersionUID = 1L;

    @Override
    public synchronized Object put(Object key, Object value) {
      if (containsKey(key)) {
        boolean mayShowValues =
            MeshSettings.find(key.toString()).filter(one -> !one.isSecret()).isPresent();
        String both = mayShowValues ? ", as \"%s\" and as \"%s\"".formatted(get(key), value) : "";
        throw new IllegalArgumentException(
            displayKey(key.toString()) + " is given twice" + both + "; remove one");
      }
      return super.put(key, value);
    }
  }
}
