package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.spi.properties.ClusterProperty;
import com.hazelcast.spi.properties.HazelcastProperties;
import com.hazelcast.spi.properties.HazelcastProperty;
import dev.vertxmesh.controller.MeshSpawnService;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.host.HostAgent;
import dev.vertxmesh.host.notification.Notifier;
import dev.vertxmesh.host.service.ReplicaRecords;
import dev.vertxmesh.http.ApiServer;
import dev.vertxmesh.logging.LogSetup;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.RegistryCleaner;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.storage.StateDirectory;
import dev.vertxmesh.runtime.storage.StoreVerticle;
import dev.vertxmesh.service.javaagent.JavaAgent;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.slf4j.Logger;

/**
 * Runs the parts of a host: a data member of the cluster, the registry cleaner, the host agent, the
 * spawn service for controllers, and the HTTP API. They start in that order, and stop in reverse.
 */
public final class HostNode {

  private static final Logger LOG = StderrLogging.logger(HostNode.class);
  private static final Duration AGENT_STOP_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(95);

  /** How long another host needs to take over a controller. */
  private static final Duration TAKEOVER_TIME = Duration.ofSeconds(2);

  private final Vertx vertx;
  private final HostAgent agent;
  private final String agentDeployment;
  private final NodeApi api;
  private final Promise<Void> lost = Promise.promise();
  private volatile boolean leaving;
  private Optional<Future<Void>> agentStop = Optional.empty();

  private HostNode(Vertx vertx, HostAgent agent, String agentDeployment, NodeApi api) {
    this.vertx = vertx;
    this.agent = agent;
    this.agentDeployment = agentDeployment;
    this.api = api;
    Registry.hazelcast(vertx).getLifecycleService().addLifecycleListener(this::onLifecycle);
    agent.shutdownRequested().onSuccess(requested -> undeployAgent());
  }

  /**
   * Detects a Hazelcast shutdown: the host would otherwise keep running, unreachable for others.
   */
  private void onLifecycle(LifecycleEvent event) {
    if (event.getState() == LifecycleState.SHUTDOWN && !leaving) {
      String message =
          "host %s stops: its Hazelcast instance was shut down externally".formatted(name());
      LOG.error(message);
      lost.tryFail(new IllegalStateException(message));
    }
  }

  /**
   * Checks whether a host would start, by forming a separate cluster and leaving it.
   *
   * @return where it listened for members; failed as {@link #start}
   */
  public static Future<String> tryStart(Settings settings) {
    return Future.succeededFuture()
        .compose(
            begin -> {
              requireValid(settings);
              ClusterOptions options = ClusterOptions.host(settings);
              Config config = HazelcastConfigs.load(options);
              MemberNames.requireReachable(options, config);
              requireTakeover(settings, config);
              String cluster = "mesh-doctor-" + UUID.randomUUID();
              return ClusteredVertx.start(options.clusterName(cluster).members(List.of()));
            })
        .compose(
            vertx -> {
              String address = Registry.of(vertx).membership().localAddress();
              return ClusteredVertx.leave(vertx, Duration.ZERO).map(address);
            });
  }

  /** The value of a numeric Hazelcast property on a host with these settings. */
  public static int clusterProperty(Settings settings, String name, int byDefault) {
    Config config = HazelcastConfigs.load(ClusterOptions.host(settings));
    return new HazelcastProperties(config).getInteger(new HazelcastProperty(name, byDefault));
  }

  /** How many hosts a host with these settings waits for at its start. Blocks. */
  public static int initialHosts(Settings settings) {
    Config config = HazelcastConfigs.load(ClusterOptions.host(settings));
    InitialHosts.count(config);
    return InitialHosts.of(settings, config);
  }

  /** Runs {@link StateDirectory#strayState} for a host with these settings. Blocks. */
  public static Optional<String> strayState(Settings settings) {
    String cluster = HazelcastConfigs.load(ClusterOptions.host(settings)).getClusterName();
    Path directory = StateDirectory.of(settings, cluster, HostAgent.nameFrom(settings));
    return StateDirectory.strayState(directory, other -> false);
  }

  /** Describes the replicas that run without a host, where these settings keep state. Blocks. */
  public static List<String> detachedReplicas(Settings settings) {
    return ReplicaRecords.detached(StateDirectory.root(settings));
  }

  /** The format of the records from which the next run of this host adopts its replicas. */
  public static int replicaFormat() {
    return ReplicaRecords.FORMAT;
  }

  /**
   * Checks, without starting anything, that a host with these settings can take over from one whose
   * {@link #replicaFormat()} is {@code format}. Blocks.
   *
   * @throws IllegalArgumentException with the reason, if it cannot
   */
  public static void requireValidSuccessor(Settings settings, int format) {
    requireValid(settings);
    ClusterOptions options = ClusterOptions.host(settings);
    Config config = HazelcastConfigs.load(options);
    MemberNames.requireReachable(options, config);
    NodeKeys.named(options);
    requireTakeover(settings, config);
    if (format != ReplicaRecords.FORMAT) {
      throw new IllegalArgumentException(
          "this version cannot adopt replicas that are recorded in format %s: restart the host instead"
              .formatted(format));
    }
  }

  static void requireValid(Settings settings) {
    settings.requireSound();
    ApiServer.requireSafeWrites(settings);
  }

  /** Checks that leases cannot expire before a controller has failed over. */
  static void requireTakeover(Settings settings, Config config) {
    HazelcastProperty heartbeatTimeout = ClusterProperty.MAX_NO_HEARTBEAT_SECONDS;
    long lost = new HazelcastProperties(config).getSeconds(heartbeatTimeout);
    Duration poll = settings.get(MeshSettings.SUPERVISION_POLL_FREQUENCY);
    Duration lease = settings.get(MeshSettings.ORPHAN_TIMEOUT);
    Duration needed = Duration.ofSeconds(lost).plus(poll).plus(TAKEOVER_TIME);
    if (!lease.isZero() && lease.compareTo(needed) < 0 && !HazelcastConfigs.isLocal(config)) {
      throw new IllegalArgumentException(
          ("%s = %s is too short for this cluster: it notices after %s s that a host has lost"
                  + " its power (%s), and the next poll may come %s later (%s). Healthy ranks would stop"
                  + " meanwhile: raise the first to %s s at least, or lower the others.")
              .formatted(
                  MeshSettings.ORPHAN_TIMEOUT,
                  settings.text(MeshSettings.ORPHAN_TIMEOUT),
                  lost,
                  heartbeatTimeout.getName(),
                  settings.text(MeshSettings.SUPERVISION_POLL_FREQUENCY),
                  MeshSettings.SUPERVISION_POLL_FREQUENCY,
                  needed.plusMillis(999).toSeconds()));
    }
  }

  /**
   * Makes this JVM a host.
   *
   * @return failed, with nothing left running, if the timings contradict each other, writes over
   *     HTTP have no token or no TLS, the cluster cannot be joined, or the host's name is taken
   */
  public static Future<HostNode> start(Settings settings) {
    return start(settings, ClusterOptions.host(settings));
  }

  /**
   * Makes this JVM a host that listens on any free port, and joins only {@code members}; without
   * any it starts a cluster.
   */
  public static Future<HostNode> start(Settings settings, List<String> members) {
    return start(settings, ClusterOptions.host(settings, members));
  }

  private static Future<HostNode> start(Settings settings, ClusterOptions options) {
    LogSetup.apply(settings);
    settings.warnings().forEach(LOG::warn);
    return ClusteredVertx.inBackground(
            () -> {
              requireValid(settings);
              Config config = HazelcastConfigs.load(options);
              requireTakeover(settings, config);
              UserDirectory.keepTemporaryFiles(settings);
              // Terminate orphans before joining, because frozen members delay every join.
              return HostAgent.terminateOrphans(settings, config.getClusterName());
            })
        .compose(
            ended -> {
              NodeApi api = new NodeApi(settings);
              return ClusteredVertx.start(options, api.metrics())
                  .compose(vertx -> deploy(vertx, settings, api, ended));
            });
  }

  /**
   * Deploys the host, and leaves the cluster if that fails. The result has no context, because the
   * contexts of a closed Vertx run no handlers.
   */
  private static Future<HostNode> deploy(
      Vertx vertx, Settings settings, NodeApi api, int leftovers) {
    HostAgent agent = new HostAgent(ofMember(vertx, settings), leftovers);
    Promise<HostNode> started = Promise.promise();
    Future.succeededFuture()
        .compose(begun -> deploy(vertx, agent, settings, api))
        .onSuccess(deployed -> Blocking.run(vertx, HostNode::prepareDeployments))
        .onSuccess(deployed -> started.complete(new HostNode(vertx, agent, deployed, api)))
        .onFailure(
            failure ->
                ClusteredVertx.leave(vertx, LEAVE_TIMEOUT)
                    .onComplete(closed -> started.fail(failure)));
    return started.future();
  }

  /**
   * Adds what follows from the member of a host: its initial hosts, and the keys that its procs
   * must use to connect to it.
   */
  static Settings ofMember(Vertx vertx, Settings settings) {
    HazelcastInstance member = Registry.hazelcast(vertx);
    Map<String, String> more = new HashMap<>();
    String keys = (String) member.getUserContext().getOrDefault(NodeKeys.SETTING, "");
    if (!keys.equals(settings.get(MeshSettings.CLUSTER_KEYS))) {
      more.put(NodeKeys.SETTING, keys);
    }
    int initialHosts = InitialHosts.of(settings, member.getConfig());
    if (initialHosts != settings.get(MeshSettings.QUORUM_INITIAL_HOSTS)) {
      more.put(MeshSettings.QUORUM_INITIAL_HOSTS.name(), String.valueOf(initialHosts));
    }
    return settings.with(SettingsLayer.commandLine(more));
  }

  /**
   * Deploys the verticles of a host in order, and returns the deployment of the agent. The cleaner
   * is first: the name of a host that has died must be free when it starts again.
   */
  static Future<String> deploy(Vertx vertx, HostAgent agent, Settings settings, NodeApi api) {
    HostAccess.requireClosed(vertx, settings);
    HazelcastConfigs.warnings(vertx).forEach(LOG::warn);
    api.install(vertx);
    NodeQuorum.of(vertx).expectReplica();
    return vertx
        .deployVerticle(new RegistryCleaner(vertx, settings))
        .compose(cleaner -> vertx.deployVerticle(agent))
        .compose(
            deployed ->
                vertx
                    .deployVerticle(
                        new StoreVerticle(
                            vertx, settings, agent.name(), NodeQuorum.of(vertx), agent.jars()))
                    .compose(
                        store -> vertx.deployVerticle(new MeshSpawnService(settings, agent.name())))
                    .compose(spawnService -> deployNotifier(vertx, settings, agent))
                    .compose(notifier -> api.serve(vertx, agent))
                    .map(deployed));
  }

  /** Warms up what the first deployment needs. That deployment retries and reports any failure. */
  private static Void prepareDeployments() throws IOException {
    JavaAgent.prepare();
    Json.prepare(SpawnMesh.class, SpawnProcs.class, StateReport.class);
    SavedMesh.prepare();
    return null;
  }

  private static Future<?> deployNotifier(Vertx vertx, Settings settings, HostAgent agent) {
    String url = settings.get(MeshSettings.HOST_WEBHOOK);
    return url.isEmpty()
        ? Future.succeededFuture()
        : vertx.deployVerticle(
            new Notifier(
                vertx, URI.create(url), agent.name(), NodeQuorum.of(vertx), agent::launchProblem));
  }

  public String name() {
    return agent.name();
  }

  public Vertx vertx() {
    return vertx;
  }

  /** The {@code host:port} address at which new members join this node. */
  public String memberAddress() {
    return Registry.of(vertx).membership().localAddress();
  }

  /** The URL of the HTTP API; empty if this host serves none. */
  public Optional<String> url() {
    return api.url();
  }

  /** Fails when the host has lost its cluster: then it must stop. Never succeeds. */
  public Future<Void> lost() {
    return lost.future();
  }

  /**
   * Completes when the host shuts down on request. Its agent stops by itself, and the rest with
   * {@link #stop}.
   */
  public Future<Void> shutdownRequested() {
    return agent.shutdownRequested();
  }

  /** As {@link HostAgent#enableReload}; the caller then calls {@link #stop}. */
  public Future<Void> enableReload(Callable<?> check) {
    return agent.enableReload(check);
  }

  /**
   * Stops the procs, and leaves the cluster gracefully. Completes by its deadline at the latest.
   */
  public Future<Void> stop(String reason) {
    LOG.debug("host {} stops: {}", name(), reason);
    leaving = true;
    return api.stop(vertx)
        .transform(apiStopped -> stopAgent())
        .onFailure(failure -> LOG.warn("host {}: its agent did not stop", name(), failure))
        .transform(stopped -> ClusteredVertx.leave(vertx, LEAVE_TIMEOUT));
  }

  /** The longest that {@link #stop} takes. It grows once the agent has begun to stop services. */
  public Duration stopLimit() {
    return STOP_LIMIT.plus(agent.stopExtension());
  }

  private synchronized Future<Void> undeployAgent() {
    if (agentStop.isEmpty()) {
      agentStop = Optional.of(vertx.undeploy(agentDeployment));
    }
    return agentStop.get();
  }

  private Future<Void> stopAgent() {
    Future<Void> undeployed = undeployAgent();
    return Deadlines.within(vertx, AGENT_STOP_TIMEOUT, "stopping procs", undeployed)
        .recover(
            late ->
                agent.stopExtension().isZero()
                    ? Future.failedFuture(late)
                    : Deadlines.within(
                        vertx, agent.stopExtension(), "stopping services", undeployed));
  }
}
