package dev.vertxmesh.runtime;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.EventBusTls;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.spi.cluster.NodeInfo;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;

/**
 * Checks the event bus of a member that other machines can reach. Hazelcast has a port of its own,
 * so two JVMs can form a cluster although a firewall drops all their messages. Vert.x would report
 * that only after a minute, and without a remedy. Each member therefore connects once to the event
 * bus of each other one.
 */
public final class BusCheck {

  /** The warning for a cluster on several machines that has no keys. */
  public static final String OPEN =
      "Other machines can reach this node, and it has no keys: whoever reaches its ports can read"
          + " everything in the cluster, and run programs on all of its machines.";

  private static final Logger LOG = StderrLogging.logger(BusCheck.class);

  private static final int ATTEMPT_MILLISECONDS = 4_000;

  /** They take 20 s, by when a member that has crashed or is leaving has usually been removed. */
  private static final int QUIET_ATTEMPTS = 5;

  private final Vertx vertx;
  private final Membership membership;
  private final NetworkProblems problems;
  private final NetClient client;
  private final Set<String> checking = new HashSet<>();

  private BusCheck(Vertx vertx) {
    this.vertx = vertx;
    this.membership = Registry.of(vertx).membership();
    this.problems = NetworkProblems.of(vertx);
    this.client =
        vertx.createNetClient(new NetClientOptions().setConnectTimeout(ATTEMPT_MILLISECONDS));
  }

  /** Starts the checks in the background, unless they run already. */
  public static void start(Vertx vertx, Settings settings) {
    if (!isFirst(vertx, "start")) {
      return;
    }
    Context context = Contexts.eventBus(vertx);
    Blocking.run(context, () -> Registry.of(vertx).membership().isLoopback())
        .onSuccess(
            loopback -> {
              if (!loopback) {
                warnIfOpen(vertx, settings);
                new BusCheck(context.owner()).watch();
              }
            });
  }

  /** Returns true once for each Vertx, so that only one of its parts logs {@link #OPEN}. */
  public static boolean isFirstWarning(Vertx vertx) {
    return isFirst(vertx, "warning");
  }

  private static boolean isFirst(Vertx vertx, String step) {
    LocalMap<String, Boolean> done = vertx.sharedData().getLocalMap(BusCheck.class.getName());
    return done.putIfAbsent(step, true) == null;
  }

  private static void warnIfOpen(Vertx vertx, Settings settings) {
    if (!settings.get(MeshSettings.CLUSTER_INSECURE)
        && Capability.BUS_TLS.isAvailable()
        && !EventBusTls.isEnabled(vertx)
        && isFirstWarning(vertx)) {
      LOG.warn(
          "{} Join with ClusteredVertx and keys, or give a launcher MESH_CLUSTER_KEYS."
              + " On an isolated network, {} = true turns this warning"
              + " off. See docs/application/several-machines.md",
          OPEN,
          MeshSettings.CLUSTER_INSECURE);
    }
  }

  private void watch() {
    membership.watch(change -> checkAll());
    checkAll();
  }

  private void checkAll() {
    Set<String> others = new HashSet<>(membership.nodes());
    others.remove(membership.localNode());
    checking.stream().filter(node -> !others.contains(node)).forEach(problems::clear);
    checking.retainAll(others);
    others.stream().filter(checking::add).forEach(node -> check(node, 1));
  }

  private void check(String node, int attempt) {
    Future<NodeInfo> address =
        Contexts.future(
            vertx.getOrCreateContext(),
            found -> ClusterManagers.of(vertx).getNodeInfo(node, found));
    Future<?> pause = vertx.timer(ATTEMPT_MILLISECONDS);
    address
        .compose(bus -> client.connect(bus.port(), bus.host()))
        .onSuccess(
            socket -> {
              problems.clear(node);
              socket.exceptionHandler(reset -> {}).close();
            })
        .onFailure(failure -> pause.onSuccess(due -> retry(node, attempt, address)));
  }

  /** A member that publishes no address, such as that of a proc, has no event bus. */
  private void retry(String node, int attempt, Future<NodeInfo> address) {
    boolean isOverdue = attempt >= QUIET_ATTEMPTS;
    if (!checking.contains(node) || (isOverdue && address.failed())) {
      return;
    }
    if (isOverdue) {
      problems.report(node, describe(address.result()));
    }
    check(node, attempt + 1);
  }

  private static String describe(NodeInfo bus) {
    return ("this JVM cannot connect to the event bus at %s:%s, although that JVM is in its"
            + " cluster, so calls to it time out. Open that port in the firewall; %s chooses it."
            + " If the address is wrong, set %s there, or behind NAT %s")
        .formatted(
            bus.host(),
            bus.port(),
            MeshSettings.CLUSTER_EVENT_BUS_PORT,
            MeshSettings.CLUSTER_INTERFACE,
            MeshSettings.CLUSTER_PUBLIC_ADDRESS);
  }
}
