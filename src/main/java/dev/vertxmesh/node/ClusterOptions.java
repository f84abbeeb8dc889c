package dev.vertxmesh.node;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.VertxOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Options for joining a cluster. One line lets the JVMs on several machines find each other:
 *
 * <pre>{@code
 * new ClusterOptions().arbiter("shop", new SqlArbiter(database)).keys(Path.of("keys.p12"))
 * }</pre>
 *
 * <p>What is not set here comes from the settings {@code mesh.cluster.*} of the process, and then
 * from the configuration file.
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
  Optional<String> encodedKeys = Optional.empty();
  Optional<String> publicAddress = Optional.empty();
  Optional<Arbiter> arbiter = Optional.empty();
  String application = "";
  Optional<VertxOptions> vertx = Optional.empty();
  int eventBusPort;
  boolean insecure;
  boolean tracing;
  boolean lite;
  boolean handsOver = true;
  int eventLoopPoolSize;
  Duration joinDeadline = Duration.ofSeconds(20);
  boolean hasJoinDeadline;

  /** The settings from which these options were made, so that none of the process is added. */
  Optional<Settings> settings = Optional.empty();

  /** Whether the node is a host, or joins hosts. */
  boolean isOfHosts;

  /** Present if the quorum timeout is shorter than its default. */
  Optional<Duration> shortQuorumTimeout = Optional.empty();

  /** Creates options for a data member with the bundled loopback configuration. */
  public ClusterOptions() {}

  /** Options for a host, which holds data and listens on the configured address. */
  static ClusterOptions host(Settings settings) {
    ClusterOptions options = of(settings).port(settings.get(MeshSettings.CLUSTER_PORT));
    options.eventBusPort = settings.get(MeshSettings.CLUSTER_EVENT_BUS_PORT);
    options.publicAddress = nonEmpty(settings.get(MeshSettings.CLUSTER_PUBLIC_ADDRESS));
    return options;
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
    options.settings = Optional.of(settings);
    options.isOfHosts = true;
    options.networkInterface = nonEmpty(settings.get(MeshSettings.CLUSTER_INTERFACE));
    options.encodedKeys = nonEmpty(settings.get(MeshSettings.CLUSTER_ENCODED_KEYS));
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

  ClusterOptions copy() {
    ClusterOptions copy = new ClusterOptions();
    copy.configFile = configFile;
    copy.clusterName = clusterName;
    copy.port = port;
    copy.members = members;
    copy.networkInterface = networkInterface;
    copy.keys = keys;
    copy.encodedKeys = encodedKeys;
    copy.publicAddress = publicAddress;
    copy.arbiter = arbiter;
    copy.application = application;
    copy.vertx = vertx;
    copy.eventBusPort = eventBusPort;
    copy.insecure = insecure;
    copy.tracing = tracing;
    copy.lite = lite;
    copy.handsOver = handsOver;
    copy.eventLoopPoolSize = eventLoopPoolSize;
    copy.joinDeadline = joinDeadline;
    copy.hasJoinDeadline = hasJoinDeadline;
    copy.settings = settings;
    copy.isOfHosts = isOfHosts;
    copy.shortQuorumTimeout = shortQuorumTimeout;
    return copy;
  }

  /**
   * Lets the JVMs of an application find each other through its arbiter, which keeps a further
   * record with their addresses. {@code Mesh.create(vertx)} then has this application and arbiter.
   *
   * <p>The start waits until the arbiter answers. The node listens on the interface through which
   * it reaches the arbiter's server, at port 5701 for Hazelcast and 15701 for the event bus; a
   * further JVM on that machine takes the next two. Beyond loopback, it needs {@link #keys}.
   *
   * @param application the same name in all JVMs, which by default is that of the cluster too
   * @throws IllegalArgumentException if the name is missing or invalid
   */
  public ClusterOptions arbiter(String application, Arbiter arbiter) {
    if (application == null || application.isBlank()) {
      throw new IllegalArgumentException(
          "the name of the application is missing: pass one such as \"shop\"");
    }
    SettingsLayer name =
        SettingsLayer.verticle(Map.of(MeshSettings.APPLICATION.name(), application));
    this.application = Settings.of(name).get(MeshSettings.APPLICATION);
    this.arbiter = Optional.of(Objects.requireNonNull(arbiter, "arbiter"));
    return this;
  }

  /**
   * Sets the options of the new Vertx, such as its metrics or the port of its event bus. They are
   * copied at the start. With keys, the TLS options of the event bus are replaced. The transport is
   * always NIO.
   */
  public ClusterOptions vertx(VertxOptions options) {
    vertx = Optional.of(Objects.requireNonNull(options, "options"));
    return this;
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
   * with an empty list this node starts a new cluster. A DNS name stands for all its addresses.
   * Without a file or an interface, a node that has keys listens where it reaches these members.
   * The start fails if they are on other machines, and this node would listen only on loopback.
   */
  public ClusterOptions members(List<String> addresses) {
    members = Optional.of(List.copyOf(addresses));
    return this;
  }

  /**
   * Sets where Hazelcast and the event bus listen: an address, also with Hazelcast's wildcards
   * ({@code 10.0.*.*}), an interface ({@code eth0}), or a CIDR block ({@code 10.0.0.0/24}).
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
    hasJoinDeadline = true;
    return this;
  }
}
