package dev.vertxmesh.application;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.DescribeHost;
import dev.vertxmesh.protocol.HostMessages.ForgetHost;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.HostMessages.ReloadHost;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.Pacer;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.RegistrationKeeper;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.runtime.keys.KeySources;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host that an application's JVM embeds. It runs no procs: it offers the JVM to the controllers
 * of singletons and spread meshes, and has their ranks moved away when the JVM is drained or
 * leaves. Confined to the context that starts it.
 */
public final class ApplicationHost {

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationHost.class);

  /** How often to repeat whatever has failed. A review sends nothing while all is well. */
  private static final Duration REVIEW_INTERVAL = Duration.ofSeconds(1);

  /**
   * The dependencies of the host.
   *
   * @param spawner spawns a resident mesh whose controller runs in this JVM
   * @param forgetter declares an unreachable host dead; false if there is none of that name
   * @param stopper stops the verticles that a mesh has in this JVM, and refuses further ones
   * @param busy finds, by mesh, the ranks that still work on the same call as at its previous use
   * @param desired reads the desired state from the record of a controller
   * @param seeksCluster whether this JVM is meant to join the active JVMs, and not to stand by
   */
  public record Ports(
      Scheduler scheduler,
      Transport transport,
      MeshRegistry registry,
      Quorum quorum,
      QuorumFence fence,
      AgentMetrics metrics,
      Function<SpawnMesh, Future<?>> spawner,
      Function<String, Future<Boolean>> forgetter,
      Function<String, Future<?>> stopper,
      Supplier<Future<Map<String, Ranks>>> busy,
      Function<ControllerRecord, Desired> desired,
      BooleanSupplier seeksCluster) {}

  private final Ports ports;
  private final HostRecord record;
  private final String proc;
  private final String application;
  private final String version;
  private final Endpoint queries;
  private final RegistrationKeeper keeper;
  private final PeriodicTask reviews;
  private final Pacer pacer;
  private final LocalReadiness readiness;
  private final Duration recheckInterval;
  private final Duration orderedStopTime;
  private final Duration startedAt;

  /** The meshes in the order in which they were first offered. */
  private final Map<String, OfferedMesh> meshes = new LinkedHashMap<>();

  private final List<Registration> watches = new ArrayList<>();
  private Future<?> listing = Future.succeededFuture();

  /** Created by the first offer of a mesh with keys. */
  private volatile Optional<KeySources> keys = Optional.empty();

  private Map<String, Ranks> busy = Map.of();
  private Runnable closeMeter = () -> {};
  private Duration listingDue;
  private long sequence;
  private boolean drained;
  private boolean leaving;

  /** Creates a host whose ranks run on the proc agent with the id {@code proc}. */
  public ApplicationHost(Ports ports, HostRecord record, String proc, Settings settings) {
    this.ports = ports;
    this.record = record;
    this.proc = proc;
    this.application = settings.get(MeshSettings.APPLICATION);
    this.version = settings.get(MeshSettings.APPLICATION_VERSION);
    Scheduler scheduler = ports.scheduler();
    this.queries =
        ports
            .transport()
            .endpoint(Addresses.offers(record.node()), settings.get(MeshSettings.MESSAGE_LIMIT))
            .on(
                Action.GET_OFFER,
                MeshQuery.class,
                query -> Future.succeededFuture(offerFor(query.mesh())));
    this.keeper =
        new RegistrationKeeper(
            scheduler,
            ports.transport(),
            ports.metrics(),
            settings,
            "application " + record.name(),
            queries,
            () -> Future.succeededFuture(0),
            ports.registry().membership()::watch);
    this.reviews =
        new PeriodicTask(
            scheduler, () -> scheduler.coalesced(REVIEW_INTERVAL), (due, now) -> findBusyRanks());
    this.recheckInterval = settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL);
    this.orderedStopTime = settings.get(MeshSettings.ACTOR_STOP_TIMEOUT);
    this.pacer = new Pacer(scheduler);
    this.readiness = new LocalReadiness(ports, meshes.keySet(), this::problem);
    this.startedAt = scheduler.now();
    this.listingDue = startedAt.plus(recheckInterval);
  }

  /** Adds the handlers of the host's address to {@code endpoint}, and returns it. */
  public <E extends Endpoint> E serve(E endpoint) {
    endpoint
        .on(Action.DESCRIBE_HOST, DescribeHost.class, query -> Future.succeededFuture(state()))
        .on(Action.STOP_HOST, StopAll.class, this::onDrain)
        .on(Action.REBALANCE, MeshQuery.class, request -> onRebalance())
        .on(Action.FORGET_HOST, ForgetHost.class, this::onForget)
        .on(
            Action.RELOAD_HOST,
            ReloadHost.class,
            request ->
                Future.failedFuture(
                    ErrorCode.CONFLICT.because(
                        "host "
                            + record.name()
                            + " is an application's JVM: restart the application instead")));
    return endpoint;
  }

  /** Completes once controllers can ask for the offers. */
  public Future<Void> start() {
    return queries
        .open()
        .onSuccess(
            open -> {
              closeMeter = ports.metrics().application(record.name(), version);
              keeper.start();
              reviews.start();
              watches.add(ports.quorum().watch(this::onQuorumChanged));
              watches.add(
                  ports
                      .registry()
                      .meshes()
                      .watch(
                          listed -> find(listed.name()).ifPresent(mesh -> mesh.onListed(listed)),
                          removed -> find(removed.name()).ifPresent(OfferedMesh::recheck)));
            });
  }

  /**
   * Offers this JVM to a mesh, which is spawned once there is quorum unless it exists. A repeated
   * offer replaces the earlier one, and resumes the mesh if a command has stopped it.
   */
  public Future<Void> offer(SpawnMesh spec) {
    String name = spec.mesh();
    if (leaving) {
      return Future.failedFuture(
          ErrorCode.CONFLICT.because("cannot offer '" + name + "': this JVM has left the mesh"));
    }
    OfferedMesh mesh =
        new OfferedMesh(
            ports, pacer, spec, application, () -> offerFor(name), () -> termsFor(name));
    Optional<OfferedMesh> earlier = Optional.ofNullable(meshes.put(name, mesh));
    earlier.ifPresent(OfferedMesh::close);
    ports.quorum().onOffered(meshes.keySet());
    if (earlier.isPresent()) {
      return mesh.resume().mapEmpty();
    }
    mesh.review();
    return Future.succeededFuture();
  }

  /** As {@link #offer(SpawnMesh)}, for a mesh with a verticle for each key of {@code source}. */
  public Future<Void> offer(SpawnMesh spec, KeySource source) {
    if (!leaving) {
      if (keys.isEmpty()) {
        keys = Optional.of(new KeySources(queries));
      }
      keys.get().add(spec.mesh(), source);
    }
    return offer(spec);
  }

  /**
   * Finds the mesh that an offer would join, and fails if a mesh of another kind, or another
   * running application, has the name.
   */
  public static Future<Optional<MeshRecord>> findMesh(
      MeshRegistry registry, SpawnMesh spec, String application) {
    return registry
        .meshes()
        .get(Set.of(spec.mesh(), ServiceMessages.procMesh(spec.mesh())))
        .map(
            holders -> {
              holders.forEach(holder -> OfferedMesh.requireCompatible(spec, holder));
              for (MeshRecord holder : holders) {
                if (OfferedMesh.isRival(application, holder)
                    && registry.membership().isPresent(holder.node())) {
                  throw ErrorCode.CONFLICT.because(OfferedMesh.takenBy(holder));
                }
              }
              return holders.stream()
                  .filter(holder -> holder.name().equals(spec.mesh()) && !holder.hasEnded())
                  .findAny();
            });
  }

  /**
   * Why an offer has no effect, if its spawn is refused or a mesh of another kind has taken its
   * name.
   */
  public Optional<String> problem() {
    return meshes.values().stream()
        .flatMap(mesh -> mesh.conflict().stream())
        .findFirst()
        .or(() -> keys.isPresent() ? keys.get().problem() : Optional.empty());
  }

  /** Why this JVM has not started its first share of the ranks, or which of them it fails. */
  public Future<Optional<String>> localProblem() {
    return readiness.problem();
  }

  private Optional<OfferedMesh> find(String name) {
    return Optional.ofNullable(meshes.get(name));
  }

  private void onQuorumChanged() {
    listingDue = ports.scheduler().now();
    review();
  }

  private void findBusyRanks() {
    ports.busy().get().onSuccess(found -> busy = found).onComplete(done -> review());
  }

  /** Repeats what has failed, and sometimes reads the registry, whose events may have been lost. */
  private void review() {
    meshes.values().forEach(OfferedMesh::review);
    readiness.review();
    Duration now = ports.scheduler().now();
    if (!leaving && listing.isComplete() && now.compareTo(listingDue) >= 0) {
      listingDue = now.plus(recheckInterval);
      listing =
          ports.registry().meshes().list().onComplete(this::onListing, failure -> listingDue = now);
    }
  }

  private void onListing(List<MeshRecord> all) {
    Map<String, OfferedMesh> unlisted = new LinkedHashMap<>(meshes);
    for (MeshRecord listed : all) {
      Optional.ofNullable(unlisted.remove(listed.name())).ifPresent(mesh -> mesh.onListed(listed));
    }
    unlisted.values().forEach(OfferedMesh::recheck);
    Set<String> offered = new HashSet<>(meshes.keySet());
    all.forEach(listed -> offered.add(listed.name()));
    ports.registry().controllers().entries().ifPresent(entries -> entries.retain(offered));
  }

  private Offer.Terms termsFor(String name) {
    Optional<OfferedMesh> mesh = find(name).filter(one -> !one.isWithdrawn());
    Optional<QuorumFence.Tenure> tenure = ports.fence().tenure();
    boolean accepts = !leaving && mesh.filter(OfferedMesh::isClosed).isEmpty();
    return new Offer.Terms(
        mesh.map(one -> one.spec().offerType()).orElse(""),
        mesh.map(one -> one.spec().extent().ranks()).orElse(1),
        accepts ? tenure.map(QuorumFence.Tenure::number).orElse(0L) : 0L,
        drained,
        Optional.ofNullable(busy.get(name)));
  }

  private Offer offerFor(String name) {
    return new Offer(
        record.name(),
        record.node(),
        proc,
        ++sequence,
        find(name).map(OfferedMesh::age).orElse(Duration.ZERO),
        termsFor(name),
        Optional.of(application).filter(given -> !given.isEmpty()),
        ports.quorum().durableEntries().map(any -> true),
        Optional.of(version).filter(given -> !given.isEmpty()));
  }

  /**
   * Moves the ranks away. The JVM counts as one proc, and gets ranks only as a last resort until it
   * is rebalanced.
   */
  private Future<HostStopped> onDrain(StopAll request) {
    if (request.shutDown().isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(
          "%s is the JVM of an application, which cannot be shut down: drain it instead"
              .formatted(record.name()));
    }
    drained = true;
    return Future.join(moveOut(request.reason(), request.deadline()).values().stream().toList())
        .map(new HostStopped(1, 1, 0))
        .recover(
            failure ->
                Future.failedFuture(
                    ErrorCode.CONFLICT.because(
                        "host %s still runs ranks that cannot migrate: %s"
                            .formatted(record.name(), ReplyFailures.describe(failure)))));
  }

  private Future<Ack> onForget(ForgetHost request) {
    return ports
        .forgetter()
        .apply(request.host())
        .compose(
            forgotten ->
                forgotten
                    ? Future.succeededFuture(Ack.YES)
                    : Future.failedFuture(
                        ErrorCode.CONFLICT.because(
                            "host '"
                                + request.host()
                                + "' is not listed as unreachable: there is nothing to forget")));
  }

  private Future<Ack> onRebalance() {
    drained = false;
    review();
    return Future.succeededFuture(Ack.YES);
  }

  /**
   * Withdraws one offer, and completes once its ranks have moved or stopped. A mesh that no other
   * JVM offers is deleted.
   */
  public Future<?> withdraw(String name, Withdrawal kind, Duration deadline) {
    OfferedMesh mesh = meshes.get(name);
    if (mesh == null || leaving) {
      return Future.succeededFuture();
    }
    return ports
        .scheduler()
        .within(deadline, "the spawn", mesh.close())
        .transform(closed -> mesh.moveOut("its JVM has withdrawn it", deadline))
        .transform(
            moved -> {
              Future<?> stopped = mesh.stopHere();
              return Future.join(stopped, stopped.transform(done -> mesh.freeName(kind)));
            })
        .andThen(
            done -> {
              if (meshes.remove(name, mesh) && keys.isPresent()) {
                keys.get().remove(name);
              }
              ports.quorum().onOffered(meshes.keySet());
            });
  }

  /**
   * Withdraws the offers, and moves the ranks away. The meshes that cannot move then stop in
   * reverse order, because a {@code stop()} may use those that were offered before. Succeeds once
   * the time for that is over at the latest, when the proc agent must stop whatever is left.
   */
  public Future<?> leave(ShutdownBudget budget) {
    leaving = true;
    Scheduler scheduler = ports.scheduler();
    Duration end = scheduler.now().plus(budget.handover());
    Future<?> handedOver =
        ports.quorum().prepareHandover().transform(joined -> handOver(end.minus(scheduler.now())));
    return scheduler
        .within(budget.moves(), "the handover", handedOver.otherwiseEmpty())
        .onFailure(late -> warnOfRemaining(late, budget))
        .otherwiseEmpty();
  }

  private void warnOfRemaining(Throwable late, ShutdownBudget budget) {
    List<OfferedMesh> remaining = remaining();
    if (remaining.isEmpty()) {
      // All are stopping, and the agent names those that miss their deadline.
      return;
    }
    LOG.warn(
        "host {}: {}, and has not finished {} of {} names ({}); raise {} to give it more time",
        record.name(),
        late.getMessage(),
        remaining.size(),
        meshes.size(),
        LogText.firstOf(remaining.stream().map(mesh -> mesh.spec().mesh()), remaining.size()),
        Deadlines.handoverSetting(budget.settings()));
  }

  private List<OfferedMesh> remaining() {
    return meshes.values().stream().filter(mesh -> !mesh.isWithdrawn()).toList();
  }

  private Future<?> handOver(Duration deadline) {
    List<Future<?>> steps = new ArrayList<>();
    meshes.values().forEach(mesh -> steps.add(mesh.close()));
    Map<OfferedMesh, Future<Void>> moves = moveOut("its JVM is leaving", deadline);
    moves.forEach((mesh, move) -> move.onSuccess(moved -> mesh.withdraw()));
    steps.add(Future.join(List.copyOf(moves.values())).transform(moved -> stopRemaining()));
    return Future.join(steps);
  }

  private Future<?> stopRemaining() {
    return Deadlines.stopInReverse(
        ports.scheduler(), orderedStopTime, remaining(), OfferedMesh::stopHere);
  }

  /** Moves a few meshes at a time. All have begun once a quarter of the time has passed. */
  private Map<OfferedMesh, Future<Void>> moveOut(String reason, Duration deadline) {
    Scheduler scheduler = ports.scheduler();
    Duration end = scheduler.now().plus(deadline);
    Pacer batches = new Pacer(scheduler);
    long timer = scheduler.after(deadline.dividedBy(4), batches::flush);
    Map<OfferedMesh, Future<Void>> moves = new LinkedHashMap<>();
    for (OfferedMesh mesh : meshes.values()) {
      moves.put(mesh, batches.run(() -> mesh.moveOut(reason, end.minus(scheduler.now()))));
    }
    Future.join(List.copyOf(moves.values())).onComplete(done -> scheduler.cancel(timer));
    return moves;
  }

  public Future<Void> stop() {
    closeMeter.run();
    reviews.stop();
    keeper.stop();
    watches.forEach(Registration::close);
    meshes.values().forEach(OfferedMesh::close);
    if (keys.isPresent()) {
      keys.get().close();
    }
    return queries.close();
  }

  private HostState state() {
    Quorum quorum = ports.quorum();
    return new HostState(
        record.name(),
        record.node(),
        record.pid(),
        record.machine(),
        record.startedAt(),
        leaving,
        0,
        List.of(),
        List.of(),
        List.of(),
        0,
        quorum.holds(),
        quorum.unreachableHosts(),
        Optional.of(drained),
        Optional.of(ports.scheduler().now().minus(startedAt)),
        quorum.clusterIds(),
        Optional.empty(),
        Optional.empty());
  }
}
