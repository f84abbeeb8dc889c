package dev.vertxmesh.application.vote;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.MemberChannel;
import dev.vertxmesh.platform.MemberSuspicion;
import dev.vertxmesh.platform.machine.Processes;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.arbitration.ArbiterQuorum;
import dev.vertxmesh.runtime.quorum.ApplicationRule;
import dev.vertxmesh.runtime.quorum.Heartbeats;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.quorum.NodeSource;
import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Gives the JVM of an application its quorum, by a vote or from an arbiter. No call waits for the
 * quorum. Changes of the members wait for the in-memory store, which must be started next.
 */
public final class Votes {

  private static final String KERNEL = Processes.kernel().orElse("");

  private final Settings settings;
  private final Optional<Supplier<Future<Set<String>>>> nodes;
  private final QuorumFence fence;

  /** {@code nodes} supplies the names of the JVMs that exist. */
  public Votes(
      Settings settings, Optional<Supplier<Future<Set<String>>>> nodes, QuorumFence fence) {
    this.settings = settings;
    this.nodes = nodes;
    this.fence = fence;
  }

  /** The quorum that the arbiter gives; empty without one. */
  public static Optional<ArbiterQuorum> arbitration(NodeQuorum quorum) {
    return quorum
        .applicationRule()
        .filter(Arbitration.class::isInstance)
        .map(rule -> ((Arbitration) rule).arbiter());
  }

  /**
   * Makes this JVM a voter, on a thread of its own. Without a list from the application, it takes
   * that of Hazelcast, and may wait to appear there until it {@code isLeaving}.
   */
  public Future<Void> join(Vertx vertx, String host, BooleanSupplier isLeaving) {
    return nodes.isPresent()
        ? vote(vertx, host, nodesOnWorker(vertx))
        : new DiscoveredNodes(vertx, settings).admit(isLeaving, list -> vote(vertx, host, list));
  }

  private Future<Void> vote(Vertx vertx, String host, Optional<NodeSource> list) {
    return onOwnThread(
        vertx,
        thread -> {
          Voter self = voter(vertx, host);
          MemberChannel channel = new MemberChannel(vertx);
          MemberTimeouts timeouts =
              new MemberTimeouts(
                  new MemberSuspicion(vertx, Membership.NODE_ATTRIBUTE), self.timeout());
          ApplicationVote vote =
              new ApplicationVote(
                  self,
                  NodeQuorum.Ports.of(vertx, thread),
                  new MemberHeartbeats(channel, thread, self.node()),
                  settings,
                  list,
                  fence,
                  timeouts::onTick);
          channel.onShutdown(() -> thread.execute(vote::leave));
          return vote;
        });
  }

  /** Makes a node a voter, on its ports and the caller's context. */
  public Future<Void> join(NodeQuorum quorum, Voter self, Optional<NodeSource> discovered) {
    Optional<NodeSource> list = nodes.map(NodeSource::ofNames).or(() -> discovered);
    NodeQuorum.Ports ports = quorum.ports();
    Heartbeats heartbeats = Heartbeats.OverTransport.ofApplication(ports.transport(), self);
    return quorum.join(
        new ApplicationVote(self, ports, heartbeats, settings, list, fence, state -> {}), () -> {});
  }

  /**
   * Lets this JVM follow an arbiter, on a thread of its own, also without Hazelcast. The caller
   * closes the sessions after {@link NodeQuorum#leave}.
   *
   * @param second that of the second record, if there is to be one
   * @param restorable false if the record is lost only together with all who use it
   */
  public Future<Void> follow(
      Vertx vertx,
      String host,
      Arbiter.Session session,
      Optional<Arbiter.Session> second,
      boolean restorable) {
    Future<Optional<NodeSource>> list =
        nodes.isEmpty() && restorable && Registry.of(vertx).isShared()
            ? new DiscoveredNodes(vertx, settings).besideArbiter()
            : Future.succeededFuture(nodesOnWorker(vertx));
    return list.compose(found -> follow(vertx, host, session, second, restorable, found));
  }

  private Future<Void> follow(
      Vertx vertx,
      String host,
      Arbiter.Session session,
      Optional<Arbiter.Session> second,
      boolean restorable,
      Optional<NodeSource> list) {
    return onOwnThread(
        vertx,
        thread -> {
          Voter self = voter(vertx, host);
          Arbitration.Links links =
              Registry.of(vertx).isShared()
                  ? Arbitration.Links.ofMember(vertx, thread, self, settings)
                  : Arbitration.Links.NONE;
          NodeQuorum.Ports ports = NodeQuorum.Ports.of(vertx, thread);
          return new Arbitration(
              new Arbitration.Setup(self, ports, links, settings, list, fence),
              session,
              second,
              restorable);
        });
  }

  /** Lets a node follow an arbiter, on its ports and the caller's context. */
  public Future<Void> follow(
      NodeQuorum quorum,
      Voter self,
      Arbiter.Session session,
      Optional<Arbiter.Session> second,
      Optional<NodeSource> discovered) {
    Optional<NodeSource> list = nodes.map(NodeSource::ofNames).or(() -> discovered);
    NodeQuorum.Ports ports = quorum.ports();
    Arbitration.Links links = Arbitration.Links.over(ports.transport(), self, settings);
    Arbitration.Setup setup = new Arbitration.Setup(self, ports, links, settings, list, fence);
    return quorum.join(new Arbitration(setup, session, second, true), () -> {});
  }

  private static Future<Void> onOwnThread(
      Vertx vertx, Function<QuorumThread, ApplicationRule> rule) {
    NodeQuorum quorum = NodeQuorum.of(vertx);
    QuorumThread thread = new QuorumThread(quorum.ports().scheduler());
    return Scheduler.call(
        thread::execute,
        thread.currentExecutor(),
        () -> quorum.join(rule.apply(thread), thread::retire));
  }

  private Voter voter(Vertx vertx, String host) {
    Membership membership = Registry.of(vertx).membership();
    Duration timeout = settings.get(MeshSettings.QUORUM_TIMEOUT);
    return Voter.diskless(
            host, membership.localNode(), membership.localHost(), timeout, Instant.now())
        .onKernel(KERNEL)
        .withLock(LocalProcesses.identify(ProcessHandle.current()));
  }

  /** The application's supplier may block. */
  private Optional<NodeSource> nodesOnWorker(Vertx vertx) {
    return nodes.map(
        supplier -> {
          Context context = Blocking.isolated(vertx, "mesh-nodes");
          return NodeSource.ofNames(
              () ->
                  context
                      .executeBlocking(supplier::get)
                      .compose(result -> Objects.requireNonNull(result, "it has returned null")));
        });
  }
}
