package dev.vertxmesh.node;

import static dev.vertxmesh.settings.MeshSettings.CLUSTER_CONFIG;
import static dev.vertxmesh.settings.MeshSettings.CLUSTER_ENCODED_KEYS;
import static dev.vertxmesh.settings.MeshSettings.CLUSTER_INSECURE;
import static dev.vertxmesh.settings.MeshSettings.CLUSTER_INTERFACE;
import static dev.vertxmesh.settings.MeshSettings.CLUSTER_JOIN_TIMEOUT;
import static dev.vertxmesh.settings.MeshSettings.CLUSTER_KEYS;
import static dev.vertxmesh.settings.MeshSettings.CLUSTER_MEMBERS;
import static dev.vertxmesh.settings.MeshSettings.CLUSTER_NAME;
import static dev.vertxmesh.settings.MeshSettings.CLUSTER_PORT;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.settings.Settings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;

/**
 * Completes the options of an application with the settings of its process.
 *
 * <p>Release 0.9 has ignored those settings, and a program that started with it must still join the
 * same cluster. Without an arbiter, a setting that would change the cluster therefore applies only
 * where the node could not reach its cluster otherwise. A warning names the others.
 */
final class ProcessOptions {

  private static final Logger LOG = StderrLogging.logger(ProcessOptions.class);

  private final ClusterOptions options;
  private final Settings settings;
  private final ClusterOptions offered;
  private final List<Setting<?>> ignored = new ArrayList<>();

  private ProcessOptions(ClusterOptions given, Settings settings) {
    this.options = given.copy();
    this.settings = settings;
    this.offered = ClusterOptions.host(settings);
  }

  /** Returns a copy of the options, with the settings that apply. */
  static ClusterOptions complete(ClusterOptions given) {
    Settings settings;
    try {
      settings = Settings.fromProcess(Optional.empty(), Map.of());
    } catch (IllegalArgumentException invalid) {
      if (given.arbiter.isPresent()) {
        throw invalid;
      }
      LOG.warn("This node joins its cluster without any setting: {}", invalid.getMessage());
      return given.copy();
    }
    return complete(given, settings);
  }

  static ClusterOptions complete(ClusterOptions given, Settings settings) {
    return new ProcessOptions(given, settings).complete();
  }

  private ClusterOptions complete() {
    boolean all = options.arbiter.isPresent();
    boolean seeksOthers = options.configFile.isEmpty() && MemberNames.areRemote(options);
    apply(CLUSTER_CONFIG, options.configFile, all, () -> options.configFile = offered.configFile);
    apply(CLUSTER_NAME, options.clusterName, all, () -> options.clusterName = offered.clusterName);
    apply(CLUSTER_MEMBERS, options.members, all, () -> options.members = offered.members);
    if (options.port == 0) {
      apply(CLUSTER_PORT, Optional.empty(), all, () -> options.port = offered.port);
    }
    if (!NodeKeys.allowOtherMachines(options) || all) {
      boolean needed = all || seeksOthers || isExposed();
      apply(CLUSTER_KEYS, options.keys, needed, () -> options.keys = offered.keys);
      apply(
          CLUSTER_ENCODED_KEYS,
          options.keys,
          needed,
          () -> options.encodedKeys = offered.encodedKeys);
      apply(CLUSTER_INSECURE, options.keys, true, () -> options.insecure |= offered.insecure);
    } else {
      List.of(CLUSTER_KEYS, CLUSTER_ENCODED_KEYS)
          .forEach(keys -> apply(keys, options.keys, false, () -> {}));
    }
    apply(
        CLUSTER_INTERFACE,
        options.networkInterface,
        all || (seeksOthers && NodeKeys.allowOtherMachines(options)),
        () -> options.networkInterface = offered.networkInterface);
    if (!options.hasJoinDeadline && isSet(CLUSTER_JOIN_TIMEOUT)) {
      options.joinDeadline = offered.joinDeadline;
    }
    options.eventBusPort = offered.eventBusPort;
    options.publicAddress = offered.publicAddress;
    if (!ignored.isEmpty()) {
      LOG.warn(
          "This node ignores {}, which would move it to another cluster. Set that in its"
              + " ClusterOptions, or add ClusterOptions.arbiter, with which all settings apply",
          String.join(", ", ignored.stream().map(this::describe).toList()));
    }
    return options;
  }

  private boolean isExposed() {
    return (isSet(CLUSTER_KEYS) || isSet(CLUSTER_ENCODED_KEYS))
        && !HazelcastConfigs.isLocal(HazelcastConfigs.load(options));
  }

  /** Applies a setting that the code leaves unset, or notes that it has no effect. */
  private void apply(Setting<?> setting, Optional<?> inCode, boolean allowed, Runnable take) {
    if (inCode.isEmpty() && isSet(setting)) {
      if (allowed) {
        take.run();
      } else {
        ignored.add(setting);
      }
    }
  }

  private boolean isSet(Setting<?> setting) {
    return !settings.source(setting).equals(Settings.DEFAULT) && !settings.text(setting).isEmpty();
  }

  private String describe(Setting<?> setting) {
    return setting + " (" + settings.source(setting) + ")";
  }
}
