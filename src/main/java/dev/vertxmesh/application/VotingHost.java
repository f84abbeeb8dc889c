package dev.vertxmesh.application;

import dev.vertxmesh.application.vote.Votes;
import dev.vertxmesh.controller.MeshSpawnService;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.metrics.ApplicationMeters;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.BusConnections;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.proc.OfferedVerticle;
import dev.vertxmesh.proc.OfferedVerticles;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.proc.ProcHealth;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.JoinStatus;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.ShutdownHook;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.storage.StoreVerticle;
import dev.vertxmesh.service.artifact.Build;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * The host that an application embeds for the verticles that fail over: a proc agent, a vote or an
 * arbiter, a replica of the meshes in memory, and their controllers. It opens no port and starts no
 * process. Confined to the context of its node.
 */
final class VotingHost {

  private static final Logger LOG = StderrLogging.logger(VotingHost.class);
  private static final String LEAVING = "this JVM is leaving the cluster";
  private static final int MAX_MACHINE_LENGTH = 63;

  private final Context context;
  private final Vertx vertx;
  private final Registry registry;
  private final NodeQuorum quorum;
  private final Settings settings;
  private final ShutdownBudget budget;
  private final FailoverOptions options;
  private final BooleanSupplier isStartCancelled;
  private final QuorumFence fence = new QuorumFence(Ticker.sinceBootCached());
  private final OfferedVerticles offers = new OfferedVerticles(Optional.of(fence));

  /** How to stop the parts that have started, latest first. */
  private final Deque<Supplier<Future<?>>> stopActions = new ArrayDeque<>();

  private Optional<ArbiterConnection> arbiter = Optional.empty();
  private HostRecord record;
  private ProcAgent agent;
  private Context agentContext;
  private ApplicationHost host;
  private ShutdownHook hook;
  private volatile boolean leaving;

  /** The undeployment of the entities that the shutdown has abandoned. */
  private volatile Future<?> abandoned = Future.succeededFuture();

  VotingHost(
      Context context,
      Settings settings,
      FailoverOptions options,
      BooleanSupplier isStartCancelled) {
    this.context = context;
    this.vertx = context.owner();
    this.registry = Registry.of(vertx);
    this.quorum = NodeQuorum.of(vertx);
    this.settings = settings;
    this.budget = new ShutdownBudget(settings);
    this.options = options;
    this.isStartCancelled = isStartCancelled;
  }

  /** Starts all parts, or none. {@code onExit} is called when the JVM or Hazelcast shuts down. */
  Future<VotingHost> start(Runnable onExit) {
    return Blocking.run(vertx, this::createRecord)
        .map(own -> record = own)
        .compose(own -> onContext(this::connect))
        .compose(connected -> registry.hosts().list())
        .compose(
            hosts -> refusal(hosts).map(Future::<Void>failedFuture).orElseGet(this::startParts))
        .map(
            started -> {
              hook = new ShutdownHook(onExit, budget.leaving(), () -> Duration.ZERO);
              registry.postponeShutdown(() -> leaveBeforeHazelcast(onExit));
              if (arbiter.isPresent() && !quorum.holds()) {
                Blocking.run(vertx, PartLoader::loadTakeover)
                    .onFailure(failure -> LOG.debug("the classes were not preloaded", failure));
              }
              return this;
            })
        .recover(failure -> stopParts().transform(stopped -> Future.failedFuture(failure)));
  }

  /** Holds up the shutdown of Hazelcast for the handover, unless that would block an event loop. */
  private void leaveBeforeHazelcast(Runnable onExit) {
    if (Context.isOnEventLoopThread()) {
      onExit.run();
    } else {
      hook.await();
    }
  }

  /** Checks the platform and the settings, and names this host. Blocks. */
  private HostRecord createRecord() {
    if (registry.isShared()) {
      Platform.requireVertxAndHazelcast();
    }
    settings.requireSound();
    String machine = HostAgentOptions.machineName();
    boolean named = options.nodes().isPresent() || !settings.get(MeshSettings.HOST_NAME).isEmpty();
    String name = named ? HostAgentOptions.name(settings, machine) : unique(machine);
    return new HostRecord(
        name,
        registry.membership().localNode(),
        Addresses.host(name),
        ProcessHandle.current().pid(),
        Instant.now(),
        machine,
        0,
        Build.version(),
        List.of(),
        Optional.of(true));
  }

  /** Makes a name unique to this run of this JVM. */
  private String unique(String name) {
    String suffix = "." + OfferKind.shortId(registry.membership().localNode());
    return name.endsWith(suffix)
        ? name
        : HostAgentOptions.legalName(name, MAX_MACHINE_LENGTH) + suffix;
  }

  private Optional<String> refusal(List<HostRecord> hosts) {
    if (registry.membership().isLite()) {
      return Optional.of(
          "a lite member cannot vote. Make this JVM a data member: no lite-member in its Hazelcast configuration, and ClusteredVertx instead of ClientNode");
    }
    if (hosts.stream().anyMatch(other -> other.node().equals(record.node()))) {
      return Optional.of(
          "this JVM runs mesh:host, and has only one vote. Remove mesh:host, which a supplier does not need, or name the verticle's class");
    }
    return Optional.empty();
  }

  /** Opens the session with the arbiter, if there is one. It closes after all other parts. */
  private Future<Void> connect() {
    if (options.arbiter().isEmpty()) {
      return Future.succeededFuture();
    }
    ArbiterConnection connection = new ArbiterConnection(vertx, options);
    arbiter = Optional.of(connection);
    stopActions.push(connection::close);
    return connection.check();
  }

  private Future<Void> startParts() {
    JvmReporter.of(vertx).onHost(record.name());
    String proc = unique(record.name());
    if (registry.isShared()) {
      // A JVM that leaves removes its proc well before it closes its event bus.
      registry.procs().watch(started -> {}, stopped -> expectExit(stopped.node()));
    }

    agent = ProcAgent.of(proc, settings, offers);
    host =
        new ApplicationHost(
            new ApplicationHost.Ports(
                Scheduler.of(vertx),
                new EventBusClient(vertx),
                registry,
                quorum,
                fence,
                ApplicationMeters.of(vertx),
                spec -> MeshSpawnService.spawn(vertx, spec, settings, Optional.empty()),
                quorum::forget,
                this::stopHere,
                () -> onContext(agent::busyRanks),
                SavedMesh::desiredOf,
                () -> registry.isShared() && JoinStatus.of(vertx).mayMissCluster()),
            record,
            proc,
            settings);
    ActionConsumer endpoint =
        ActionConsumer.at(vertx, record.address())
            .maxBodySize(settings.get(MeshSettings.MESSAGE_LIMIT));
    host.serve(endpoint);
    HostRegistration registration =
        new HostRegistration(
            vertx, new HostRegistration.Directory(vertx), record, endpoint, settings);
    return deploy(agent)
        .map(own -> agentContext = own)
        .compose(deployed -> registration.begin())
        .onSuccess(registered -> stopActions.push(registration::deregister))
        .compose(registered -> join())
        .compose(joined -> deploy(MeshSpawnService.forApplication(settings, record.name())))
        .compose(deployed -> host.start())
        .compose(started -> onContext(this::checkStandby))
        .map(
            started -> {
              Runnable closeMeters =
                  ApplicationMeters.of(vertx)
                      .host(
                          record.name(),
                          0,
                          0,
                          quorum::holds,
                          () -> Future.succeededFuture(List.of()));
              stopActions.push(
                  () -> {
                    closeMeters.run();
                    return host.stop();
                  });
              return null;
            });
  }

  private Future<Void> checkStandby() {
    if (options.isShared() && registry.isShared()) {
      StandbyCheck check = new StandbyCheck(vertx, settings.get(MeshSettings.QUORUM_TIMEOUT));
      stopActions.push(
          () -> {
            check.stop();
            return Future.succeededFuture();
          });
    }
    return Future.succeededFuture();
  }

  private void expectExit(String node) {
    if (Capability.MERGES.isAvailable()) {
      BusConnections.expectClose(vertx, node);
    }
  }

  /**
   * Starts the vote and the store. The store stops last, so that the remaining voters can copy it.
   */
  private Future<?> join() {
    Votes votes = new Votes(settings, options.nodes(), fence);
    Future<Void> joining =
        arbiter.isPresent()
            ? arbiter.get().join(votes, record.name())
            : votes.join(vertx, record.name(), isStartCancelled);
    return joining
        .compose(joined -> deploy(StoreVerticle.inMemory(vertx, settings, record.name(), quorum)))
        .andThen(done -> stopActions.push(quorum::leave))
        .compose(
            started ->
                arbiter.map(own -> onContext(own::checkJoined)).orElseGet(Future::succeededFuture));
  }

  private Future<Context> deploy(Deployable part) {
    return this.<Context>onContext(() -> Deployments.deployUnlisted(vertx, part))
        .onSuccess(own -> stopActions.push(() -> Deployments.undeploy(own)));
  }

  /** Runs a step on this host's context, and completes there, whichever thread finishes it. */
  private <T> Future<T> onContext(Supplier<? extends Future<? extends T>> step) {
    return Contexts.future(context, done -> Contexts.<T>on(context, step).onComplete(done));
  }

  Future<Void> offer(OfferedVerticle offer) {
    return new SoleOffer(vertx, settings, options).submit(offer.spec(), () -> add(offer));
  }

  private Future<Void> add(OfferedVerticle offer) {
    return onContext(
        () -> {
          offers.add(offer);
          return offer.keys().isPresent()
              ? host.offer(offer.spec(), offer.keys().get().source())
              : host.offer(offer.spec());
        });
  }

  /** A start that was decided before the withdrawal may still be in transit. */
  private Future<?> stopHere(String mesh) {
    offers.remove(mesh);
    return onContext(() -> agent.stopMesh(mesh, "its JVM no longer offers it"));
  }

  Future<Void> withdraw(String mesh, Withdrawal kind) {
    offers.onWithdrawing(mesh);
    return onContext(() -> host.withdraw(mesh, kind, budget.withdrawal()))
        .andThen(done -> offers.remove(mesh))
        .mapEmpty();
  }

  /** Why this JVM has no quorum; empty if it has, or has left. Thread-safe. */
  Optional<String> noQuorum() {

    return leaving || quorum.holds()
        ? Optional.empty()
        : Optional.of("no quorum, " + quorum.reason());
  }

  /** Why this JVM is a standby; empty if it is none. Thread-safe. */
  Optional<String> standby() {
    return quorum.isStandby() ? Optional.of(quorum.reason()) : Optional.empty();
  }

  Future<List<String>> problems(boolean readiness) {
    Optional<String> notReady = leaving ? Optional.of(LEAVING) : noQuorum().or(host::problem);
    return agent
        .health()
        .map(
            health ->
                Stream.concat(
                        health.reasonsToRestart().stream(),
                        readiness ? notReady.stream() : Stream.<String>empty())
                    .toList());
  }

  /** What is wrong with this JVM alone, apart from its liveness. */
  Future<Optional<String>> localProblem() {
    return leaving ? Future.succeededFuture(Optional.of(LEAVING)) : host.localProblem();
  }

  /**
   * Migrates the ranks, stops those that no other JVM can run, and gives up the controllers and the
   * vote.
   */
  Future<Void> leave() {
    leaving = true;
    offers.onLeaving();
    long end = System.nanoTime() + budget.handover().toNanos();
    Future<Void> left =
        onContext(() -> host.leave(budget))
            .andThen(
                migrated ->
                    agent.limitStop(budget.lastStop(), Duration.ofNanos(end - System.nanoTime())))
            .transform(migrated -> stopAgent())
            .transform(stopped -> agent.health())
            .compose(this::resign);
    return Deadlines.within(vertx, budget.leaving(), "leaving the cluster", left)
        .onFailure(failure -> LOG.warn("host {}: {}", record.name(), failure.getMessage()))
        .eventually(
            // A closing Vert.x logs an error for each verticle that is being undeployed already.
            () -> Deadlines.within(vertx, budget.lastStop().dividedBy(2), "undeploying", abandoned))
        .andThen(done -> hook.close());
  }

  /** The entities are abandoned just before their shards would be, to count them all together. */
  private Future<?> stopAgent() {
    Future<?> stopped = Deployments.undeploy(agentContext);
    Deadlines.within(vertx, Deadlines.forNextLevel(budget.lastStop()), "the last stop", stopped)
        .onFailure(late -> abandoned = EntityHosts.of(vertx).abandonAll());
    return stopped;
  }

  /**
   * Gives up the vote unless a rank is stuck, because resigning declares that all ranks have
   * stopped.
   */
  private Future<Void> resign(ProcHealth health) {
    return health.stuckMeshes().isEmpty()
        ? stopParts()
        : Future.failedFuture(
            "%s did not stop, and fails over only once this JVM has exited or closed Vert.x"
                .formatted(String.join(", ", health.stuckMeshes())));
  }

  /**
   * Leaves the quorum when Vert.x closes although a rank is stuck. An arbiter's session closes
   * first, so the others wait for the timeout, as after a crash. A voter resigns, because they may
   * have no majority otherwise.
   */
  Future<Void> disconnect() {
    return arbiter
        .map(ArbiterConnection::close)
        .orElseGet(Future::succeededFuture)
        .eventually(
            () ->
                Deadlines.within(
                    vertx, budget.afterLeaving(budget.leaving()), "resigning", quorum.leave()));
  }

  private Future<Void> stopParts() {
    return stopActions.isEmpty()
        ? Future.succeededFuture()
        : onContext(stopActions.pop())
            .onFailure(failure -> LOG.debug("a part of the embedded host did not stop", failure))
            .transform(stopped -> stopParts());
  }
}
