package dev.vertxmesh.runtime.orphan;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.HeldLeases;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.orphan.OrphanPolicy.Agents;
import dev.vertxmesh.runtime.orphan.OrphanPolicy.Verdict;
import dev.vertxmesh.runtime.orphan.OrphanRanks.Evidence;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;

/**
 * Probes one suspected mesh until its controller answers or its ranks have stopped, and then cleans
 * it up. Only a command makes it stop ranks: their owner may be alive beyond a partition, and each
 * agent stops them when its own lease expires.
 */
final class OrphanCheck {

  private static final Logger LOG = StderrLogging.logger(OrphanCheck.class);
  private static final Duration PAUSE_WHILE_AWAITED = Duration.ofMillis(200);

  private final Scheduler scheduler;
  private final Transport transport;
  private final MeshRegistry registry;
  private final Settings settings;
  private final RemnantProbe probe;
  private final OrphanRanks ranks;
  private final Promise<Void> finished = Promise.promise();
  private final List<Promise<Optional<MeshRecord>>> spawns = new ArrayList<>();

  private OrphanPolicy policy;
  private MeshRecord mesh;
  private Optional<LeaseRecord> lastEntry = Optional.empty();
  private Optional<Stop> stop = Optional.empty();
  private long timer = Scheduler.NO_TIMER;
  private boolean hasEntry;

  /** Whether the entry was read after its owner had left, so that it cannot change any more. */
  private boolean entryIsFinal;

  /** Whether the mesh was seen in the registry, and not only in a report that may be outdated. */
  private boolean seen;

  private boolean hostSawDeparture;
  private boolean removed;
  private boolean waitIsLogged;
  private volatile Optional<Duration> stopsAt = Optional.empty();

  /** A command to stop the ranks. Its caller waits {@code until} that time. */
  private record Stop(String reason, Duration deadline, Duration until) {}

  OrphanCheck(
      Scheduler scheduler,
      Transport transport,
      MeshRegistry registry,
      Settings settings,
      MeshRecord mesh) {
    this.scheduler = scheduler;
    this.transport = transport;
    this.registry = registry;
    this.settings = settings;
    this.mesh = mesh;
    this.probe = new RemnantProbe(transport, registry, mesh.name());
    this.ranks = new OrphanRanks(probe, registry);
    this.policy = new OrphanPolicy(scheduler.now());
  }

  /**
   * Completes when the check is over. Another node may clean up meanwhile, which removes the record
   * and then the entry. Reading them in the opposite order never finds that record without its
   * entry.
   */
  Future<Void> start() {
    Future.future(begun -> scheduler.execute(begun::complete))
        .compose(begun -> isMember() ? Future.succeededFuture() : readEntry().mapEmpty())
        .onComplete(read -> round());
    return finished.future();
  }

  /**
   * Lets a spawn wait until this check is over, or the owner's node has left. In that case it
   * returns the record that the spawn may replace. If the registry fails, the wait fails, but the
   * check continues.
   */
  Future<Optional<MeshRecord>> await() {
    Future<Optional<MeshRecord>> decided = Future.future(spawns::add);
    skipPause();
    return decided;
  }

  /** Notes that the mesh was seen, and keeps the contents of its entry beyond the expiry. */
  void remember(Optional<LeaseRecord> entry) {
    seen = true;
    lastEntry = entry;
  }

  /** Has the mesh marked as an orphan, unless its controller answers. */
  void onHostSawDeparture() {
    hostSawDeparture = true;
    skipPause();
  }

  /** Notes that the record was removed on purpose, so that it is not restored. */
  void onRemoved() {
    removed = true;
  }

  /** Counts the time anew if the controller may have renewed its leases until now. */
  void onMembership(MembershipChange change) {
    if (change.kind() == MembershipChange.Kind.MERGED
        || change.node().equals(Members.memberOf(mesh.node()))) {
      hostSawDeparture &= change.kind() == MembershipChange.Kind.LEFT;
      policy = new OrphanPolicy(scheduler.now());
      entryIsFinal = false;
      ranks.forget();
      skipPause();
    }
  }

  /** The instances that may still run, if the owner's node has left. */
  List<Remnant> remnants() {
    return isKnownOrphan() ? ranks.remnants(evidence(), policy.unansweredFor()) : List.of();
  }

  private boolean isKnownOrphan() {
    return seen && Orphans.isOrphan(mesh, registry.membership());
  }

  /** The time until the ranks have stopped; empty if that is not known. From any thread. */
  Optional<Duration> timeLeft() {
    return stopsAt.map(time -> time.minus(scheduler.now())).filter(left -> !left.isNegative());
  }

  Future<MeshState> describe() {
    return ranks.describe(mesh);
  }

  /** Stops all ranks, and returns their state once they have stopped. Fails at the deadline. */
  Future<MeshState> stop(StopMesh request, boolean kill) {
    Duration limit =
        Objects.requireNonNullElse(request.deadline(), settings.get(MeshSettings.CLEANUP_TIMEOUT));
    return requireWhole(request.ranks())
        .compose(
            whole -> {
              Duration deadline = kill ? Duration.ZERO : Deadlines.forNextLevel(limit);
              stop = Optional.of(new Stop(request.reason(), deadline, scheduler.now().plus(limit)));
              skipPause();
              return scheduler.within(limit, "the stop", finished.future()).otherwiseEmpty();
            })
        .compose(over -> describe())
        .map(
            state -> {
              if (!state.left().isEmpty()) {
                throw request.unfinished(
                    "mesh '" + mesh.name() + "'",
                    state.left().named() + " had not stopped",
                    List.of());
              }
              return state;
            });
  }

  private Future<?> requireWhole(Ranks named) {
    return named.isEmpty()
        ? Future.succeededFuture()
        : describe()
            .compose(
                state ->
                    named.containsAll(state.left())
                        ? Future.succeededFuture()
                        : Future.failedFuture(
                            ErrorCode.CONFLICT.because(
                                "mesh '%s' is orphaned, and can only be stopped as a whole"
                                    .formatted(mesh.name()))));
  }

  /** The lease from the mesh's last known entry, or the configured default if no entry was seen. */
  private Duration lease() {
    return lastEntry
        .map(LeaseRecord::lease)
        .or(() -> Optional.of(settings.get(MeshSettings.ORPHAN_TIMEOUT)))
        .filter(lease -> !lease.isZero())
        .orElseGet(() -> Settings.defaults().get(MeshSettings.ORPHAN_TIMEOUT));
  }

  private Evidence evidence() {
    return new Evidence(mesh, lease(), lastEntry.flatMap(LeaseRecord::remnants), hasEntry);
  }

  private boolean isMember() {
    return registry.membership().isPresent(mesh.node());
  }

  // Rounds

  private void skipPause() {
    if (timer != Scheduler.NO_TIMER) {
      scheduler.cancel(timer);
      round();
    }
  }

  private void round() {
    timer = Scheduler.NO_TIMER;
    registry
        .meshes()
        .get(mesh.name())
        .compose(
            found ->
                found
                    .filter(listed -> listed.epoch() == mesh.epoch())
                    .map(this::probe)
                    .orElseGet(() -> probeUnlisted(found)))
        .compose(
            verdict ->
                verdict == Verdict.ORPHAN
                    ? cleanUp().map(verdict)
                    : Future.succeededFuture(verdict))
        .onComplete(this::onVerdict, this::onFailure);
  }

  private void onVerdict(Verdict verdict) {
    if (verdict != Verdict.UNDECIDED) {
      finished.complete();
      release(Optional.empty());
      return;
    }
    if (!spawns.isEmpty() && isMember() && !Orphans.isMarked(mesh) && !waitIsLogged) {
      waitIsLogged = true;
      LOG.warn(
          "the spawn of mesh {} waits up to {} s for the lease of the previous mesh of that name to"
              + " expire: its controller on node {} does not answer",
          mesh.name(),
          HeldLeases.waitAfter(lease()).minus(policy.unansweredFor()).plusMillis(999).toSeconds(),
          mesh.node());
    }
    boolean awaited =
        stop.filter(one -> one.until().compareTo(scheduler.now()) > 0).isPresent()
            || (!spawns.isEmpty() && !isMember());
    timer = scheduler.after(awaited ? PAUSE_WHILE_AWAITED : policy.pause(lease()), this::round);
  }

  private void release(Optional<MeshRecord> replaceable) {
    List<Promise<Optional<MeshRecord>>> waiting = List.copyOf(spawns);
    spawns.clear();
    waiting.forEach(spawn -> spawn.complete(replaceable));
  }

  private void onFailure(Throwable failure) {
    LOG.debug("cannot check whether mesh {} is an orphan", mesh.name(), failure);
    spawns.forEach(spawn -> spawn.fail(failure));
    spawns.clear();
    timer = scheduler.after(OrphanPolicy.MAX_PAUSE, this::round);
  }

  // Probing

  private Future<Verdict> probe(MeshRecord listed) {
    mesh = listed;
    seen = true;
    removed = false;
    return askController()
        .compose(
            answered ->
                answered
                    ? Future.succeededFuture(Verdict.NO_ORPHAN)
                    : readEntry().compose(read -> markIfDeparted()).compose(marked -> judge()));
  }

  /**
   * Follows an orphan that the registry lacks, for the sake of the next spawn of its name. A later
   * mesh that runs has already waited for it. A record that was lost with its members is restored.
   */
  private Future<Verdict> probeUnlisted(Optional<MeshRecord> other) {
    if (!isKnownOrphan() || other.filter(MeshRecord::isRunning).isPresent()) {
      return Future.succeededFuture(Verdict.NO_ORPHAN);
    }
    release(Optional.empty());
    return judge()
        .compose(
            verdict ->
                verdict == Verdict.UNDECIDED && other.isEmpty() && !removed
                    ? registry.meshes().claim(mesh).map(verdict)
                    : Future.succeededFuture(verdict));
  }

  /** Returns whether a controller answers, even with a refusal. */
  private Future<Boolean> askController() {
    return transport
        .tell(
            Addresses.controller(mesh.name()),
            Action.GET_SUBSCRIBER_COUNT,
            new MeshQuery(mesh.name()),
            RemnantProbe.TIMEOUT)
        .map(true)
        .otherwise(failure -> ErrorCode.of(failure).isPresent());
  }

  /** Reads the entry. If the map fails, the agents and the clock decide. */
  private Future<?> readEntry() {
    if (entryIsFinal) {
      return Future.succeededFuture();
    }
    boolean hasLeft = !isMember();
    return scheduler
        .within(RemnantProbe.TIMEOUT, "reading a lease", registry.leases().of(mesh))
        .otherwise(Optional.empty())
        .onSuccess(
            found -> {
              hasEntry = found.isPresent();
              entryIsFinal = hasEntry && hasLeft && !isMember();
              found.ifPresent(entry -> remember(Optional.of(entry.record())));
            });
  }

  /**
   * Marks the record if a host has seen the owner leave, or a spawn needs the name. Several nodes
   * may try; the one that succeeds notifies the subscribers, and the others read its mark. A record
   * that has gone meanwhile is left to the next round.
   */
  private Future<?> markIfDeparted() {
    if (Orphans.isMarked(mesh)
        || mesh.hasEnded()
        || !(hostSawDeparture || (!spawns.isEmpty() && !isMember()))) {
      return Future.succeededFuture();
    }
    MeshRecord marked = Orphans.marked(mesh);
    return registry
        .meshes()
        .put(marked)
        .compose(
            first -> {
              if (!first) {
                return registry.meshes().get(mesh.name());
              }
              LOG.info("mesh {} is orphaned: {}", mesh.name(), departure());
              notifySubscribers(DetectedBy.MEMBER_LEFT, departure());
              return Future.succeededFuture(Optional.of(marked));
            })
        .onSuccess(found -> mesh = found.filter(one -> one.epoch() == mesh.epoch()).orElse(mesh));
  }

  private String departure() {
    return "its node " + mesh.node() + " left the cluster";
  }

  private Future<Verdict> judge() {
    policy.onUnansweredProbe(lease(), scheduler.now());
    boolean marked = Orphans.isMarked(mesh);
    if (hasEntry && isMember() && !marked) {
      return Future.succeededFuture(policy.judge(lease(), true, Agents.RUNNING));
    }
    return ranks
        .locate(evidence())
        .compose(
            located -> {
              if (marked) {
                release(Optional.of(mesh));
              }
              stop.ifPresent(this::sendStops);
              return ranks.probe(policy.unansweredFor());
            })
        .map(
            state -> {
              estimateStop();
              return state == Agents.STOPPED && (marked || stop.isPresent())
                  ? Verdict.ORPHAN
                  : policy.judge(lease(), isMember() && !marked, state);
            });
  }

  /** Uses the next epoch, so that the agents refuse an owner that returns. */
  private void sendStops(Stop command) {
    remnants()
        .forEach(one -> probe.stop(one, mesh.epoch() + 1, command.reason(), command.deadline()));
  }

  /** Without an entry the lease is not known, and may be one that never expires. */
  private void estimateStop() {
    stopsAt =
        ranks
            .unreachableFor(policy.unansweredFor())
            .or(() -> lastEntry.map(entry -> policy.timeLeft(entry.lease())))
            .map(scheduler.now()::plus);
  }

  // Cleaning up

  /**
   * Removes the record of the orphan. Several nodes may try; only the one that succeeds completes
   * the clean-up.
   */
  private Future<?> cleanUp() {
    return registry
        .meshes()
        .remove(mesh)
        .onSuccess(
            first -> {
              if (first && stop.isPresent()) {
                onCleanedUp(DetectedBy.REQUEST, "it was stopped: " + stop.get().reason());
              } else if (first) {
                onCleanedUp(
                    DetectedBy.LEASE,
                    Orphans.isMarked(mesh) ? "its ranks have stopped" : "its lease has expired");
              }
            });
  }

  /**
   * Frees the name of a mesh that has gone with its node, and notifies its subscribers only if the
   * controller does not answer. Around a merge the node may only seem to have left. Its controller
   * would then restore the record, but a closed subscription would stay closed.
   */
  Future<Void> cleanUpDeparted() {
    Future<Boolean> answered = askController();
    Future<Boolean> freed = registry.meshes().remove(mesh);
    Future.all(answered, freed, readEntry())
        .onSuccess(
            all -> {
              if (freed.result() && !answered.result()) {
                onCleanedUp(DetectedBy.MEMBER_LEFT, departure());
              }
            });
    return freed.mapEmpty();
  }

  private void onCleanedUp(DetectedBy detectedBy, String reason) {
    LOG.info("removed the orphaned mesh {}: {}", mesh.name(), reason);
    notifySubscribers(detectedBy, reason);
    removeOtherRecords();
  }

  /**
   * Removes the lease entry, and the records of procs that have exited with the owner. In a cluster
   * without hosts, nothing else would remove those records. The entry of a terminated mesh is left
   * to expire, because it lists the ranks whose stop was not confirmed.
   */
  private void removeOtherRecords() {
    if (!mesh.hasEnded()) {
      lastEntry.ifPresent(registry.leases()::remove);
    }
    registry
        .procs()
        .get(mesh.kind() == MeshKind.HOSTS ? Set.of() : Set.copyOf(mesh.members()))
        .onSuccess(
            found ->
                found.stream()
                    .filter(proc -> proc.node().equals(mesh.node()))
                    .filter(proc -> !registry.membership().isPresent(proc.node()))
                    .forEach(registry.procs()::remove));
  }

  /**
   * Notifies the subscribers, once, that the controller is lost. Only the controller numbers
   * notices, so this notice has the sequence number 0.
   */
  private void notifySubscribers(DetectedBy detectedBy, String reason) {
    if (mesh.hasEnded() || Orphans.isMarked(mesh)) {
      return;
    }
    String name = mesh.name();
    String message = "timed out reaching controller " + Addresses.controller(name) + ": " + reason;
    MeshEvent lost =
        new MeshEvent(
            name,
            Ranks.none(),
            Kind.CONTROLLER_LOST,
            new Subject(Subject.Kind.CONTROLLER, "controller of " + name),
            Status.TIMEOUT,
            Cause.of(detectedBy, message),
            Instant.now());
    EncodedMessage notice =
        new EncodedMessage(new Notice(name, mesh.epoch(), 0, false, List.of(lost)));
    transport.publish(Addresses.events(name), Action.NOTICE, notice);
    for (String address : lastEntry.map(LeaseRecord::subscribers).orElse(List.of())) {
      transport
          .send(address, Action.NOTICE, notice.json(), settings.get(MeshSettings.NOTICE_TIMEOUT))
          .onFailure(failure -> LOG.debug("{}: cannot notify {}", name, address, failure));
    }
  }
}
