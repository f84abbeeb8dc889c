package dev.vertxmesh.settings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The value and source of every setting. The later source wins: default, file, environment, system
 * property, verticle configuration, command line.
 */
public final class Settings {
  /** Replaces a secret in output. */
  static final String MASK = "********";

  public static final String DEFAULT = "default";

  private static final Pattern JVM_OPTION_WITH_VALUE =
      Pattern.compile("(?<!\\S)(-(?:D|javaagent:|agentlib:|agentpath:)[^\\s=]*=)\\S+");

  private static final int POLLS_PER_LEASE = 3;

  private static final Duration MIN_QUORUM_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_PROBLEMS = 20;

  private final List<SettingsLayer> layers;

  /** For each key that is set, the layer with the highest precedence. */
  private final Map<String, SettingsLayer> winners = new HashMap<>();

  private Settings(List<SettingsLayer> given) {
    layers = given.stream().sorted(Comparator.comparing(SettingsLayer::source)).toList();
    List<String> problems = new ArrayList<>();
    for (SettingsLayer layer : layers) {
      for (String key : layer.texts().keySet()) {
        winners.put(key, layer);
        if (problems.size() <= MAX_PROBLEMS) {
          layer.problem(key).ifPresent(problems::add);
        }
      }
    }
    if (!problems.isEmpty()) {
      String more = problems.size() > MAX_PROBLEMS ? "\nFurther problems are not shown." : "";
      throw new IllegalArgumentException(
          problems.stream().limit(MAX_PROBLEMS).collect(Collectors.joining("\n")) + more);
    }
  }

  public static Settings defaults() {
    return new Settings(List.of());
  }

  /**
   * Applies these layers over the defaults.
   *
   * @throws IllegalArgumentException if a layer has an unknown key or a bad value, overridden or
   *     not; the message has a line for each of the first twenty
   */
  public static Settings of(SettingsLayer... layers) {
    return new Settings(List.of(layers));
  }

  /**
   * The settings that this process was started with.
   *
   * @param commandLine setting name → text
   * @throws IllegalArgumentException as {@link #of} and {@link SettingsLayer#file(Path)}
   */
  public static Settings fromProcess(
      Optional<Path> configurationFile, Map<String, String> commandLine) {
    List<SettingsLayer> layers = new ArrayList<>();
    configurationFile.map(SettingsLayer::file).ifPresent(layers::add);
    layers.add(SettingsLayer.environment(System.getenv()));
    layers.add(SettingsLayer.systemProperties(System.getProperties()));
    layers.add(SettingsLayer.commandLine(commandLine));
    return new Settings(layers);
  }

  /** As {@link #fromProcess}, with the configuration of a verticle: setting name → text. */
  public static Settings ofVerticle(Map<String, String> configuration) {
    return fromProcess(Optional.empty(), Map.of()).with(SettingsLayer.verticle(configuration));
  }

  /**
   * Returns these settings with an additional layer, at the precedence of its source.
   *
   * @throws IllegalArgumentException as {@link #of}
   */
  public Settings with(SettingsLayer layer) {
    List<SettingsLayer> more = new ArrayList<>(layers);
    more.add(layer);
    return new Settings(more);
  }

  /**
   * Reloads the named entries, such as {@code mesh.host.classpath.<entry>}, from the configuration
   * file, and keeps all other settings. This method blocks.
   *
   * @throws IllegalArgumentException as {@link #of} and {@link SettingsLayer#file(Path)}
   */
  public Settings withRenewedEntries() {
    return new Settings(layers.stream().map(SettingsLayer::renewed).toList());
  }

  /** The value of a setting; a setting that is off has {@link Duration#ZERO}. */
  public <T> T get(Setting<T> setting) {
    return setting.parse(text(setting), source(setting));
  }

  /** The value as it was written. */
  public String text(Setting<?> setting) {
    SettingsLayer winner = winners.get(setting.name());
    return winner == null ? setting.defaultText() : winner.texts().get(setting.name()).strip();
  }

  /** A setting or a named entry for display, with secrets masked. */
  public record Shown(
      String name, String value, String source, String defaultText, String meaning) {}

  /**
   * Returns all settings in declared order, then the named entries. Secrets are masked, as are the
   * values of system properties and agent arguments in JVM options.
   */
  public List<Shown> shown() {
    List<Shown> all = new ArrayList<>();
    for (Setting<?> one : MeshSettings.all()) {
      String cleaned = get(one) instanceof String string ? string : UserText.value(text(one));
      String value = one.isSecret() && !cleaned.isEmpty() ? MASK : cleaned;
      all.add(new Shown(one.name(), value, source(one), one.defaultText(), one.meaning()));
    }
    for (PrefixSetting family : MeshSettings.prefixes()) {
      entries(family)
          .forEach(
              (entry, text) -> {
                String key = family.key(entry);
                String value = JVM_OPTION_WITH_VALUE.matcher(text).replaceAll("$1" + MASK);
                all.add(new Shown(key, value, source(key), "", family.meaning()));
              });
    }
    return all;
  }

  /** Describes the source of a value: {@code default}, {@code environment MESH_ORPHAN_TIMEOUT}. */
  public String source(Setting<?> setting) {
    return source(setting.name());
  }

  /**
   * Returns the entries of a family, sorted by name. Layers are merged, and the later source wins.
   */
  public Map<String, String> entries(PrefixSetting family) {
    Map<String, String> entries = new TreeMap<>();
    Map<String, String> given = explicit();
    given.keySet().stream()
        .filter(family::matches)
        .forEach(
            key -> entries.put(family.entry(key), family.read(key, given.get(key), source(key))));
    return Collections.unmodifiableMap(entries);
  }

  /** Returns the explicitly set values by setting name, to pass on to a proc. */
  public Map<String, String> explicit() {
    Map<String, String> texts = new TreeMap<>();
    winners.forEach((key, winner) -> texts.put(key, winner.texts().get(key).strip()));
    return Collections.unmodifiableMap(texts);
  }

  /** Returns warnings about values that were ignored or are probably mistyped. */
  public List<String> warnings() {
    return layers.stream().flatMap(SettingsLayer::warnings).toList();
  }

  /**
   * Rejects timeouts that would stop healthy meshes.
   *
   * @throws IllegalArgumentException naming the settings concerned and a remedy
   */
  public void requireSound() {
    if (get(MeshSettings.QUORUM_TIMEOUT).compareTo(MIN_QUORUM_TIMEOUT) < 0) {
      throw new IllegalArgumentException(
          "%s leaves procs too little time to exit before they are replaced. Raise it to %s or more."
              .formatted(
                  nameAndValue(MeshSettings.QUORUM_TIMEOUT),
                  DurationText.formatForDisplay(MIN_QUORUM_TIMEOUT)));
    }
    Duration poll = get(MeshSettings.SUPERVISION_POLL_FREQUENCY);
    Duration lease = get(MeshSettings.ORPHAN_TIMEOUT);
    if (!lease.isZero() && lease.compareTo(poll.multipliedBy(POLLS_PER_LEASE)) < 0) {
      throw new IllegalArgumentException(
          ("%s is less than %s times %s: leases would expire between two renewals, and healthy"
                  + " actors stop. Raise the first, lower the second, or turn the first off with 0.")
              .formatted(
                  nameAndValue(MeshSettings.ORPHAN_TIMEOUT),
                  POLLS_PER_LEASE,
                  nameAndValue(MeshSettings.SUPERVISION_POLL_FREQUENCY)));
    }
    if (get(MeshSettings.SUPERVISION_WATCHDOG_TIMEOUT).compareTo(poll) <= 0) {
      throw new IllegalArgumentException(
          "%s is not longer than %s: every controller would be considered dead between two of its heartbeats. Raise the first or lower the second."
              .formatted(
                  nameAndValue(MeshSettings.SUPERVISION_WATCHDOG_TIMEOUT),
                  nameAndValue(MeshSettings.SUPERVISION_POLL_FREQUENCY)));
    }
  }

  private String nameAndValue(Setting<?> setting) {
    return setting + " = " + text(setting);
  }

  String source(String key) {
    SettingsLayer winner = winners.get(key);
    return winner == null ? DEFAULT : winner.describe(key);
  }
}
