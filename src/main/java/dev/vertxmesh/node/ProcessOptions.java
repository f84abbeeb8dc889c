package dev.vertxmesh.node;

import dev.vertxmesh.runtime.ClusterSettings;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.Optional;

/** Completes the options of an application with the settings of its process. */
final class ProcessOptions {

  private ProcessOptions() {}

  /** Returns a copy of the options, in which the settings fill what the code leaves unset. */
  static ClusterOptions complete(ClusterOptions given) {
    return complete(given, Settings.fromProcess(Optional.empty(), Map.of()));
  }

  static ClusterOptions complete(ClusterOptions given, Settings settings) {
    ClusterOptions offered = ClusterOptions.host(settings);
    ClusterOptions options = given.copy();
    options.settings = offered.settings;
    options.configFile = given.configFile.or(() -> offered.configFile);
    options.clusterName = given.clusterName.or(() -> offered.clusterName);
    options.members = given.members.or(() -> offered.members);
    options.networkInterface = given.networkInterface.or(() -> offered.networkInterface);
    options.port = given.port == 0 ? offered.port : given.port;
    options.eventBusPort = offered.eventBusPort;
    options.publicAddress = offered.publicAddress;
    options.keys = given.keys.or(() -> offered.keys);
    options.encodedKeys = offered.encodedKeys;
    options.insecure |= offered.insecure;
    if (!given.hasJoinDeadline
        && !settings.source(MeshSettings.CLUSTER_JOIN_TIMEOUT).equals(Settings.DEFAULT)) {
      options.joinDeadline = offered.joinDeadline;
    }
    return options;
  }

  /** Notes the settings with which {@code vertx} has joined, and the options that replace some. */
  static void onJoin(Vertx vertx, ClusterOptions options) {
    Settings settings = options.settings.orElseThrow();
    ClusterSettings.in(settings)
        .forEach(setting -> ClusterSettings.onJoin(vertx, setting, settings.get(setting)));
    Map.<Setting<?>, Optional<?>>of(
            MeshSettings.CLUSTER_CONFIG, options.configFile,
            MeshSettings.CLUSTER_MEMBERS, options.members,
            MeshSettings.CLUSTER_INTERFACE, options.networkInterface,
            MeshSettings.CLUSTER_PORT, Optional.of(options.port),
            MeshSettings.CLUSTER_KEYS, options.keys)
        .forEach(
            (setting, value) ->
                value.ifPresent(used -> ClusterSettings.onJoin(vertx, setting, used)));
  }
}
