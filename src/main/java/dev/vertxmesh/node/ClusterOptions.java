package dev.vertxmesh.node;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Options for joining a cluster. Those that are not set keep the values of the configuration file.
 */
public final class ClusterOptions {

  /** Selects any free port, which suits many JVMs that start at once. */
  static final int EPHEMERAL_PORT = -1;

  Optional<Path> configFile = Optional.empty();
  Optional<String> clusterName = Optional.empty();
  int port;
  Optional<List<String>> members = Optional.empty();
  Optional<String> networkInterface = Optional.empty();
  Optional<Path> keys = Optional.empty();
  boolean insecure;
  boolean tracing;
  boolean lite;
  boolean handsOver = true;
  int eventLoopPoolSize;
  Duration joinDeadline = Duration.ofSeconds(20);

  /** Present if the quorum timeout is shorter than its default. */
  Optional<Duration> shortQuorumTimeout = Optional.empty();

  /** Creates options for a data member with the bundled loopback configuration. */
  public ClusterOptions() {}

  /** Options for a host, which holds data and listens on the configured address. */
  static ClusterOptions host(Settings settings) {
    return of(settings).port(settings.get(MeshSettings.CLUSTER_PORT));
  }

  /** Options for a host that listens on any free port, and joins only these members. */
  static ClusterOptions host(Settings settings, List<String> members) {
    return of(settings)
        .ephemeralPort()
        .members(members)
        .handsOver(false)
        .joinDeadline(settings.get(MeshSettings.HOST_SPAWN_READY_TIMEOUT));
  }

  /** Options for a proc, which joins as a lite member only to access clustered data. */
  static ClusterOptions proc(Settings settings, List<String> members) {
    return client(settings)
        .members(members)
        .joinDeadline(settings.get(MeshSettings.PROC_SPAWN_MAX_IDLE));
  }

  static ClusterOptions client(Settings settings) {
    return of(settings).ephemeralPort().lite(true);
  }

  private static ClusterOptions of(Settings settings) {
    ClusterOptions options = new ClusterOptions();
    options.configFile = nonEmpty(settings.get(MeshSettings.CLUSTER_CONFIG)).map(Path::of);
    options.clusterName = nonEmpty(settings.get(MeshSettings.CLUSTER_NAME));
    options.networkInterface =
        nonEmpty(settings.get(MeshSettings.CLUSTER_INTERFACE)).map(HazelcastConfigs::address);
    options.keys = nonEmpty(settings.get(MeshSettings.CLUSTER_KEYS)).map(Path::of);
    options.joinDeadline = settings.get(MeshSettings.CLUSTER_JOIN_TIMEOUT);
    Duration defaultTimeout = Settings.defaults().get(MeshSettings.QUORUM_TIMEOUT);
    options.shortQuorumTimeout =
        Optional.of(settings.get(MeshSettings.QUORUM_TIMEOUT))
            .filter(timeout -> timeout.compareTo(defaultTimeout) < 0);
    options.tracing = settings.get(MeshSettings.TRACING);
    options.insecure = settings.get(MeshSettings.CLUSTER_INSECURE);
    options.members =
        Optional.of(settings.get(MeshSettings.CLUSTER_MEMBERS)).filter(value -> !value.isEmpty());
    return options;
  }

  private static Optional<String> nonEmpty(String text) {
    return Optional.of(text).filter(value -> !value.isEmpty());
  }

  /** Sets the Hazelcast configuration file: {@code .xml}, {@code .yaml} or {@code .yml}. */
  public ClusterOptions configFile(Path file) {
    configFile = Optional.of(file);
    return this;
  }

  /** Sets the cluster name. Only members with the same name form a cluster. */
  public ClusterOptions clusterName(String name) {
    clusterName = Optional.of(name);
    return this;
  }

  /** Sets the exact port; 0 keeps the port of the configuration file. */
  public ClusterOptions port(int number) {
    port = number;
    return this;
  }

  public ClusterOptions ephemeralPort() {
    return port(EPHEMERAL_PORT);
  }

  /**
   * The members to join, {@code host} or {@code host:port}, in place of the file's join section;
   * with an empty list this node starts a new cluster.
   */
  public ClusterOptions members(List<String> addresses) {
    members = Optional.of(List.copyOf(addresses));
    return this;
  }

  /**
   * Address to listen on, for Hazelcast and the event bus; Hazelcast's wildcards are allowed
   * ({@code 10.0.*.*}).
   */
  public ClusterOptions networkInterface(String address) {
    networkInterface = Optional.of(address);
    return this;
  }

  /**
   * Sets the key file for mutual TLS, as created by {@code mesh keys}. It is required if other
   * machines can reach this node. The default is {@code ~/.config/mesh/keys.p12}, if that exists.
   */
  public ClusterOptions keys(Path file) {
    keys = Optional.of(file);
    return this;
  }

  /** Allows other machines to join without keys, which gives them full control of the cluster. */
  public ClusterOptions insecure(boolean openToAll) {
    insecure = openToAll;
    return this;
  }

  /** Makes this node a lite member, which holds no data. */
  public ClusterOptions lite(boolean holdsNoData) {
    lite = holdsNoData;
    return this;
  }

  /**
   * Sets whether this node migrates its data before it leaves. Turning it off saves seconds when
   * all hosts stop together.
   */
  public ClusterOptions handsOver(boolean handsDataOver) {
    handsOver = handsDataOver;
    return this;
  }

  /** Sets the number of event loops; 0 for Vert.x's default, twice the cores. */
  public ClusterOptions eventLoopPoolSize(int loops) {
    eventLoopPoolSize = loops;
    return this;
  }

  /** Sets how long joining may take. The time for loading classes extends it, at most tenfold. */
  public ClusterOptions joinDeadline(Duration deadline) {
    joinDeadline = deadline;
    return this;
  }
}
