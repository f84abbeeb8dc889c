package dev.vertxmesh.node;

import com.hazelcast.cluster.ClusterState;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.HazelcastInstanceNotActiveException;
import dev.vertxmesh.host.HostAgent;
import dev.vertxmesh.http.ApiServer;
import dev.vertxmesh.http.MetricsRelay;
import dev.vertxmesh.http.MonitoringRoutes;
import dev.vertxmesh.http.MonitoringRoutes.Check;
import dev.vertxmesh.metrics.JoinedScrapes;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ApplicationMetrics.Target;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.settings.AdminSettings;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP API of a host, with its metrics and health checks. Only a host that serves over TCP has
 * metrics.
 */
final class NodeApi {

  private static final Logger LOG = LoggerFactory.getLogger(NodeApi.class);
  private static final Duration SCRAPE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  private final Settings settings;
  private final Optional<MeshMetrics> metrics;
  private Optional<ApiServer> server = Optional.empty();

  /**
   * Creates the API from the settings. It is created before its node, and installed before anything
   * starts.
   */
  NodeApi(Settings settings) {
    this.settings = settings;
    this.metrics =
        settings.get(AdminSettings.ENABLED)
                && isOnClassPath("io.vertx.micrometer.MetricsService")
                && isOnClassPath("io.micrometer.prometheusmetrics.PrometheusMeterRegistry")
            ? Optional.of(new MeshMetrics())
            : Optional.empty();
  }

  Optional<MeshMetrics> metrics() {
    return metrics;
  }

  void install(Vertx vertx) {
    metrics.ifPresent(meshMetrics -> meshMetrics.install(vertx));
  }

  /**
   * Serves on the host's socket, and over TCP if the settings say so. Does nothing in an
   * application without vertx-web.
   */
  Future<Void> serve(Vertx vertx, HostAgent agent) {
    if (!isOnClassPath("io.vertx.ext.web.Router")) {
      LOG.info("This node serves no HTTP API: vertx-web is not on the class path");
      return Future.succeededFuture();
    }
    EventBusClient client = new EventBusClient(vertx);
    MetricsRelay relay = new MetricsRelay(agent::metricsTargets, target -> relay(client, target));
    List<Consumer<Router>> extraRoutes =
        List.of(router -> mount(router, vertx, agent), relay::mount);
    ApiServer deployed =
        new ApiServer(settings, Optional.of(agent.name()), extraRoutes, agent::addJar);
    return vertx
        .deployVerticle(deployed)
        .onSuccess(id -> server = Optional.of(deployed))
        .mapEmpty();
  }

  private void mount(Router router, Vertx vertx, HostAgent agent) {
    health(router, vertx, agent);
    metrics.ifPresent(
        own -> MonitoringRoutes.mountMetrics(router, () -> scrape(own, vertx, agent.name())));
  }

  /** The metrics of this node and its procs. Of two procs with one rank, the newer one wins. */
  private Future<String> scrape(MeshMetrics metrics, Vertx vertx, String host) {
    Future<String> own = metrics.scrape(vertx);
    if (!settings.get(MeshSettings.PROC_METRICS)) {
      return own;
    }
    EventBusClient client = new EventBusClient(vertx);
    return Registry.of(vertx)
        .procs()
        .list()
        .otherwise(List.of())
        .compose(
            procs -> {
              List<Future<String>> texts = new ArrayList<>(List.of(own));
              procs.stream()
                  .filter(proc -> proc.host().equals(host))
                  .sorted(Comparator.comparingLong(ProcRecord::incarnation).reversed())
                  .forEach(proc -> texts.add(scrape(client, Addresses.proc(proc.id()))));
              return Future.join(texts).map(all -> JoinedScrapes.join(all.list()));
            });
  }

  private static Future<String> scrape(EventBusClient client, String proc) {
    return client
        .ask(proc, Action.DESCRIBE_PROC, new DescribeProc(true), ProcState.class, SCRAPE_TIMEOUT)
        .map(state -> state.metrics().orElse(""))
        .otherwise("");
  }

  private static Future<ApplicationMetrics> relay(EventBusClient client, Target target) {
    return client.ask(
        Addresses.proc(target.proc()),
        Action.SCRAPE_REPLICA,
        new ApplicationMetrics.Query(target.service()),
        ApplicationMetrics.class,
        ApplicationMetrics.RELAY_TIMEOUT);
  }

  private static boolean isOnClassPath(String type) {
    try {
      Class.forName(type, false, NodeApi.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException missing) {
      return false;
    }
  }

  /** Returns the URL of the API; empty if it is not served over TCP. */
  Optional<String> url() {
    return server.flatMap(ApiServer::url);
  }

  /**
   * Stops the API, which must happen before the components that it exposes stop. The result has no
   * context, so its handlers still run after the event loops have stopped.
   */
  Future<Void> stop(Vertx vertx) {
    if (server.isEmpty()) {
      return Future.succeededFuture();
    }
    Future<Void> stopped = vertx.undeploy(server.get().deploymentID());
    return Deadlines.within(vertx, STOP_TIMEOUT, "stopping the HTTP API", stopped);
  }

  private static void health(Router router, Vertx vertx, HostAgent agent) {
    HazelcastInstance hazelcast = Registry.hazelcast(vertx);
    Duration searchDeadline =
        Ticker.system().now().plus(HazelcastConfigs.search(hazelcast.getConfig()));
    MonitoringRoutes.mountHealth(
        router,
        List.of(
            new Check("agent", agent::problem),
            new Check("member", () -> Future.succeededFuture(checkMemberRunning(hazelcast)))),
        List.of(
            new Check("work", agent::refusal),
            new Check("majority", () -> checkQuorum(NodeQuorum.of(vertx))),
            new Check("registry", () -> checkRegistered(vertx, agent.name())),
            new Check("cluster", () -> Future.succeededFuture(checkClusterActive(hazelcast))),
            new Check(
                "search",
                () ->
                    Future.succeededFuture(
                        searching(
                            Registry.of(vertx).membership().dataAddresses().size(),
                            searchDeadline.minus(Ticker.system().now()))))));
  }

  /**
   * Reports a lone host that is still searching for others. Hosts that start at the same moment
   * form separate clusters until they find each other.
   */
  static Optional<String> searching(int hosts, Duration left) {
    return hosts > 1 || left.isNegative() || left.isZero()
        ? Optional.empty()
        : Optional.of(
            "this host is alone, and keeps searching for other hosts for "
                + DurationText.formatForDisplay(
                    left.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1)));
  }

  private static Future<Optional<String>> checkRegistered(Vertx vertx, String host) {
    Registry registry = Registry.of(vertx);
    String node = registry.membership().localNode();
    return registry
        .hosts()
        .get(host)
        .map(
            found ->
                found.filter(record -> record.node().equals(node)).isPresent()
                    ? Optional.empty()
                    : Optional.of("the registry does not know host '" + host + "' here"));
  }

  private static Future<Optional<String>> checkQuorum(Quorum quorum) {
    return quorum
        .review()
        .map(
            current ->
                quorum.holds() ? Optional.empty() : Optional.of("no quorum: " + quorum.reason()));
  }

  /**
   * Reports that Hazelcast has stopped. Another member or an operator can shut the Hazelcast
   * instance down, and it never restarts.
   */
  private static Optional<String> checkMemberRunning(HazelcastInstance hazelcast) {
    return hazelcast.getLifecycleService().isRunning()
        ? Optional.empty()
        : Optional.of("Hazelcast has stopped in this process");
  }

  /** Reports a cluster that is not active. It uses only this node's view, and sends no request. */
  private static Optional<String> checkClusterActive(HazelcastInstance hazelcast) {
    try {
      ClusterState state = hazelcast.getCluster().getClusterState();
      return state == ClusterState.ACTIVE
          ? Optional.empty()
          : Optional.of("Hazelcast's cluster is " + state + ", and not ACTIVE");
    } catch (HazelcastInstanceNotActiveException left) {
      return Optional.of("this node has left the cluster");
    }
  }
}
