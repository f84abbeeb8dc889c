package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.PlanLoop.Intent;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.Lineage;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the state that a controller passes to its successor. If the mesh can fail over, a majority
 * of the hosts stores that state; changes in quick succession share one write.
 *
 * <p>A write that fails may have reached some hosts, where a successor would find it. This class
 * therefore retries two writes until a majority confirms them: the one that overwrites a refused
 * change, and the one that records the termination of the mesh.
 */
public final class Succession {

  private static final Logger LOG = LoggerFactory.getLogger(Succession.class);
  private static final Duration BATCH_DELAY = Duration.ofMillis(100);

  /** The whole record is written each time, so a large one is written less often. */
  private static final Duration DELAY_PER_ENTRY = Duration.ofMillis(1);

  /** A record with fewer entries costs hardly more than one without any. */
  private static final int FEW_ENTRIES = 100;

  private static final Duration FIRST_RETRY = Duration.ofMillis(500);
  private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(8);
  private static final Duration CONFIRMATION_WAIT = Duration.ofSeconds(5);
  private static final Duration CONFIRMATION_INTERVAL = Duration.ofMillis(100);

  /** Adds the state of the other parts to that of the reconciler. */
  public interface Snapshot {
    SavedMesh with(long revision, SavedMesh.Plan plan);
  }

  private final CurrentMesh mesh;
  private final MeshLifecycle lifecycle;
  private final MeshRegistration registration;
  private final Snapshot snapshot;
  private final ControllerContext scope;
  private final SharedStop sharedStop;
  private long timer = Scheduler.NO_TIMER;
  private long ranksTimer = Scheduler.NO_TIMER;
  private long retryTimer = Scheduler.NO_TIMER;
  private Duration retryDelay = FIRST_RETRY;
  private Promise<Void> known = Promise.promise();
  private boolean closed;
  private boolean failing;
  private Future<?> lastWrite = Future.succeededFuture();

  /** The next write, while it waits for the one before it. */
  private Optional<Future<Void>> queued = Optional.empty();

  /** The highest revision that any host may have received. */
  private long revision;

  private Lineage lineage = Lineage.upTo(0);

  /** Whether some hosts may have a change that was refused. */
  private boolean withdrawalPending;

  /** Whether a majority has stored that the mesh terminates, so that it cannot return. */
  private boolean stopStored;

  /** Whether a spawn has begun to write, and its completion is not stored yet. */
  private boolean spawning;

  /** Whether the mesh has terminated, and only its deletion is left to write. */
  private boolean ended;

  public Succession(
      CurrentMesh mesh,
      MeshLifecycle lifecycle,
      MeshRegistration registration,
      Snapshot snapshot,
      long revision) {
    this.mesh = mesh;
    this.lifecycle = lifecycle;
    this.registration = registration;
    this.snapshot = snapshot;
    this.scope = mesh.scope();
    this.sharedStop = new SharedStop(mesh);
    this.revision = revision;
  }

  SharedStop sharedStop() {
    return sharedStop;
  }

  /** Continues the lineage of the record that this controller has taken over. */
  public void inherit(Lineage predecessor) {
    lineage = predecessor;
  }

  private ControllerRecord nextRecord(SavedMesh.Plan plan) {
    SavedMesh saved = snapshot.with(++revision, plan);
    return mesh.policy().persistent()
        ? saved.toRecord(scope.term(), lineage)
        : saved.toRecord(scope.term());
  }

  private boolean needsStoring() {
    return scope.resident() && (mesh.isUp() || spawning) && !closed && !ended;
  }

  /** Stores a new mesh durably, before anything of it starts. */
  public Future<Void> create() {
    if (!scope.resident()) {
      return Future.succeededFuture();
    }
    return enqueue(
        () ->
            withQuorum(
                    () -> {
                      spawning = true;
                      return put(mesh.save(), Durability.DISK);
                    })
                .recover(
                    failure -> {
                      spawning &= !ErrorCode.CONFLICT.matches(failure);
                      return notStored(failure, ". Nothing was started");
                    }));
  }

  /** Writes the registry entry of an owned mesh, and terminates the mesh if its name is lost. */
  Future<?> confirmName() {
    return registration
        .confirm()
        .onSuccess(
            ours -> {
              if (!ours) {
                lifecycle.onSuperseded("the registry has a later mesh of this name");
              }
            });
  }

  /** Records a change that a successor needs, and completes once it is stored. */
  public Future<?> changed() {
    if (!needsStoring() || !mesh.isUp()) {
      return lastWrite;
    }
    if (timer == Scheduler.NO_TIMER) {
      Promise<Void> next = Promise.promise();
      known = next;
      timer =
          scope.after(
              BATCH_DELAY,
              () -> {
                timer = Scheduler.NO_TIMER;
                enqueue(() -> withQuorum(() -> put(mesh.save(), Durability.MEMORY)))
                    .onFailure(this::warn)
                    .onComplete(done -> next.tryComplete());
              });
    }
    return known.future();
  }

  /** Records a change of ranks, which a successor could also learn from their agents. */
  void ranksChanged() {
    int entries = mesh.slots().entries();
    if (entries <= FEW_ENTRIES) {
      changed();
    } else if (ranksTimer == Scheduler.NO_TIMER && needsStoring()) {
      ranksTimer =
          scope.after(
              DELAY_PER_ENTRY.multipliedBy(entries),
              () -> {
                ranksTimer = Scheduler.NO_TIMER;
                changed();
              });
    }
  }

  /** Completes after the writes of all changes that were recorded so far. */
  public Future<?> flushed() {
    return timer == Scheduler.NO_TIMER ? lastWrite : known.future();
  }

  /** Queues a write of the state that is current when the write begins. */
  public Future<Void> write() {
    if (!needsStoring()) {
      return Future.succeededFuture();
    }
    if (queued.isPresent()) {
      return queued.get();
    }
    boolean waits = !lastWrite.isComplete();
    Future<Void> written =
        enqueue(
                () -> {
                  queued = Optional.empty();
                  return withQuorum(() -> putWithFallback(mesh::save));
                })
            .onFailure(this::warn);
    queued = waits ? Optional.of(written) : Optional.empty();
    return written;
  }

  /**
   * Writes the state durably. Falls back to memory if the disks of a persistent mesh fail, because
   * ranks must still be restarted.
   */
  private Future<Void> putWithFallback(Supplier<SavedMesh.Plan> state) {
    return put(state.get(), Durability.DISK)
        .recover(
            failure -> {
              if (!mesh.policy().persistent() || isFinal(failure)) {
                return Future.failedFuture(failure);
              }
              warn(failure);
              return put(state.get(), Durability.MEMORY)
                  .onSuccess(
                      written -> {
                        mesh.diskFailure = Optional.of(ReplyFailures.describe(failure));
                        scheduleRetry();
                      });
            });
  }

  /**
   * Writes a state durably, and runs {@code apply} before anything else is written. If that fails,
   * the change is withdrawn.
   */
  Future<Void> commit(Supplier<SavedMesh.Plan> state, Runnable apply) {
    Duration deadline = scope.now().plus(CONFIRMATION_WAIT);
    enqueue(() -> awaitConfirmation(deadline));
    return enqueue(
        () -> {
          mesh.requireNotHandedOver();
          return (needsStoring() ? propose(state.get()) : Future.<Void>succeededFuture())
              .map(
                  written -> {
                    spawning &= !mesh.isUp();
                    apply.run();
                    if (mesh.policy().persistent()) {
                      // Write again: only a later record can mark this command as confirmed.
                      write();
                    }
                    return null;
                  });
        });
  }

  /** Delays a command that would be refused only because heartbeats are late. */
  private Future<Void> awaitConfirmation(Duration deadline) {
    if (!needsStoring()
        || !scope.quorum().awaitsConfirmation()
        || scope.now().compareTo(deadline) >= 0) {
      return Future.succeededFuture();
    }
    return scope
        .scheduler()
        .delay(CONFIRMATION_INTERVAL)
        .compose(due -> awaitConfirmation(deadline));
  }

  private Future<Void> propose(SavedMesh.Plan state) {
    return scope
        .quorum()
        .require()
        .recover(failure -> notStored(failure, refusalOutcome()))
        .compose(
            holds -> {
              lineage =
                  lineage.propose(new Lineage.Command(registration.latest().node(), revision + 1));
              return put(state, Durability.DISK)
                  .compose(stored -> sharedStop.store(state.desired()))
                  .recover(this::withdraw);
            });
  }

  /**
   * Overwrites a refused change with the current state, and then fails. The first attempt is made
   * even without quorum, because it corrects the reachable hosts.
   */
  private Future<Void> withdraw(Throwable failure) {
    if (isFinal(failure)) {
      return Future.failedFuture(failure);
    }
    withdrawalPending = true;
    return putWithFallback(mesh::save)
        .transform(
            done -> {
              scheduleRetry();
              return notStored(
                  failure,
                  withdrawalPending
                      ? ". The change is being withdrawn; if the controller fails over first, it"
                          + " can still take effect: check with `mesh describe`"
                      : refusalOutcome());
            });
  }

  /** A spawn whose completion is refused has already stored its mesh, and started its ranks. */
  private String refusalOutcome() {
    return spawning ? ". It had started, and is stopped again" : ". Nothing has changed";
  }

  /**
   * Builds the error for a failed write. For the actor mesh of a service it is always a temporary
   * error, because the stored deployment that the mesh follows must wait instead of failing.
   */
  private Future<Void> notStored(Throwable failure, String outcome) {
    ErrorCode code =
        registration.latest().isService()
            ? ErrorCode.UNAVAILABLE
            : ErrorCode.of(failure).orElse(ErrorCode.UNAVAILABLE);
    return Future.failedFuture(
        code.because(
            "%s cannot be stored: %s%s"
                .formatted(scope.title(), ReplyFailures.describe(failure), outcome),
            ErrorCode.outcomeOf(failure)));
  }

  /** Whether this controller can never write again: it was superseded, or its mesh was deleted. */
  private static boolean isFinal(Throwable failure) {
    return ErrorCode.STALE_EPOCH.matches(failure) || ErrorCode.NOT_FOUND.matches(failure);
  }

  /** Whether the state on the disks may differ from this controller's. */
  private boolean isUnconfirmed() {
    return withdrawalPending || mesh.diskFailure.isPresent();
  }

  private void scheduleRetry() {
    if (closed || retryTimer != Scheduler.NO_TIMER || !(isUnconfirmed() || ended)) {
      return;
    }
    retryTimer =
        scope.after(
            retryDelay,
            () -> {
              retryTimer = Scheduler.NO_TIMER;
              if (ended) {
                enqueue(this::delete);
              } else if (isUnconfirmed()) {
                write().onComplete(done -> scheduleRetry());
              }
            });
    retryDelay = Collections.min(List.of(retryDelay.multipliedBy(2), MAX_RETRY_DELAY));
  }

  private Future<Void> withQuorum(Supplier<Future<Void>> write) {
    return scope.quorum().require().compose(holds -> write.get());
  }

  private Future<Void> enqueue(Supplier<Future<Void>> write) {
    Promise<Void> done = Promise.promise();
    Future<?> before = lastWrite;
    Promise<Void> turn = Promise.promise();
    lastWrite = turn.future();
    before
        .transform(any -> write.get())
        .onComplete(
            written -> {
              turn.complete();
              done.handle(written);
            });
    return done.future();
  }

  private Future<Void> put(SavedMesh.Plan plan, Durability durability) {
    if (scope.quorum().isForeign()) {
      return scope.quorum().require();
    }
    boolean isSpawnRecord = !mesh.isUp();
    return scope
        .registry()
        .controllers()
        .put(registration.latest(), nextRecord(plan), durability)
        .onFailure(this::onRefused)
        .compose(
            ours -> {
              if (!ours) {
                lifecycle.onSuperseded("other hosts have the state of a later controller");
                throw mesh.referral();
              }
              return scope.quorum().require();
            })
        .onSuccess(
            confirmed -> {
              if (durability == Durability.DISK) {
                onDurable(plan, isSpawnRecord);
              }
            });
  }

  private void onDurable(SavedMesh.Plan plan, boolean isSpawnRecord) {
    if (withdrawalPending) {
      LOG.info("mesh {}: the refused change is permanently withdrawn", scope.mesh());
    }
    lineage = lineage.confirm();
    withdrawalPending = false;
    failing = false;
    retryDelay = FIRST_RETRY;
    // A spawn's record is marked as terminating only in case the spawn does not complete, so it is
    // not a stored stop.
    stopStored |= plan.desired().terminating() && !isSpawnRecord;
    mesh.durable = Optional.of(plan.desired());
    mesh.diskFailure = Optional.empty();
  }

  private void onRefused(Throwable failure) {
    if (ErrorCode.NOT_FOUND.matches(failure) && !stopStored) {
      stopStored = true;
      close();
      lifecycle.stop("it was stopped while some hosts were unreachable", mesh.stopDeadline());
    }
  }

  /** Logs once, until a write has succeeded again. A successor stores the state itself. */
  private void warn(Throwable failure) {
    if (!failing && !ErrorCode.STALE_EPOCH.matches(failure)) {
      LOG.warn("mesh {}: its state was not stored: {}", scope.mesh(), failure.getMessage());
    }
    failing = true;
  }

  /** Stores that the mesh terminates, and then stops it. Completes once it has terminated. */
  Future<Void> stop(Stop stop, boolean byOwner) {
    Promise<Void> stopped = Promise.promise();
    Runnable apply = () -> lifecycle.stop(stop, byOwner).onComplete(stopped);
    if (stopStored || !needsStoring() || !mesh.isUp()) {
      apply.run();
      return stopped.future().compose(over -> awaitStopStored());
    }
    return commit(() -> mesh.save(stop, byOwner), apply)
        .recover(
            failure ->
                stopStored
                    ? lifecycle.stop(stop, byOwner).onComplete(stopped)
                    : Future.failedFuture(failure))
        .compose(stored -> stopped.future())
        .compose(over -> awaitStopStored());
  }

  /**
   * Waits for the stop to be stored, and fails if it is not. Until then, another host may resume
   * even a mesh that has terminated by itself.
   */
  private Future<Void> awaitStopStored() {
    Future<?> written = stopStored ? Future.succeededFuture() : lastWrite;
    return written.map(
        done -> {
          // A handover stores the state without the stop, so the stop request must be redirected to
          // the successor.
          mesh.requireNotHandedOver();
          if (!stopStored && scope.resident() && mesh.isUp()) {
            throw ErrorCode.UNAVAILABLE.because(
                "%s has stopped here, but other hosts may keep it: check with `mesh describe`"
                    .formatted(scope.title()));
          }
          if (mesh.isUp() && mesh.noQuorum().isPresent()) {
            throw ErrorCode.UNAVAILABLE.because(
                "the stop of %s is stored, but its %s on other hosts may still run: %s"
                    .formatted(
                        scope.title(),
                        scope.vocabulary().choose("ranks", "replicas"),
                        mesh.noQuorum().get()));
          }
          return null;
        });
  }

  /** Stores that the mesh is terminating, unless that is already stored. */
  void onTerminating() {
    if (!stopStored && mesh.isUp()) {
      write();
    }
  }

  /** Deletes the state of a terminated mesh, so that no host takes it over. */
  public Future<?> remove() {
    if (needsStoring()) {
      ended = true;
      cancelChanged();
      enqueue(this::delete);
    }
    return lastWrite;
  }

  /**
   * Writes the tombstone of the mesh. A tombstone supersedes every term, so a majority must store
   * the stop first. A failed spawn needs no such write, because all of its records are marked as
   * terminating.
   */
  private Future<Void> delete() {
    Stop stop = new Stop("it has terminated", mesh.stopDeadline().toMillis(), false, false);
    Supplier<SavedMesh.Plan> last =
        () -> mesh.save(new Intent(mesh.desired().terminated(stop), mesh.versions));
    stopStored |= !mesh.isUp();
    return (stopStored ? Future.<Void>succeededFuture() : putWithFallback(last))
        .compose(
            written ->
                stopStored
                    ? scope.registry().controllers().remove(nextRecord(last.get()), remnants())
                    : Future.failedFuture(
                        "its termination is not stored on a majority of the hosts"))
        .onFailure(
            failure -> {
              warn(failure);
              if (!isFinal(failure)) {
                scheduleRetry();
              }
            })
        .mapEmpty();
  }

  private List<Remnant> remnants() {
    return Remnants.of(scope, mesh.spec(), mesh.possibleInstances());
  }

  private void cancelChanged() {
    scope.scheduler().cancel(ranksTimer);
    scope.scheduler().cancel(timer);
    known.tryComplete();
  }

  public void close() {
    closed = true;
    cancelChanged();
    scope.scheduler().cancel(retryTimer);
  }
}
