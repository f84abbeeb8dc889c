package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.ActorStates;
import dev.vertxmesh.proc.lifecycle.Handover;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.keys.KeyEntry;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.simulation.CastLedger.Cast;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One instance of a verticle in an application's JVM. The shipped {@link Lifecycle} and {@link
 * QuorumFence} decide whether it works.
 */
final class OfferedActor {

  private static final Duration TIME_PER_CAST = Duration.ofMillis(100);

  final ApplicationJvm owner;
  final SpawnActors spawn;
  final int rank;

  /** Its key and value, in a mesh with a verticle for each key. */
  Optional<KeyEntry> key = Optional.empty();

  /** What its stop() does, if it has one. */
  Optional<Supplier<Future<?>>> stopMethod = Optional.empty();

  Parts parts = new Parts() {};

  /** Whether a deadline that no work extends applies to its stop. */
  boolean hasFixedDeadline;

  final Optional<QuorumFence.Tenure> tenure;
  private final Lifecycle<Cast> lifecycle;
  private final Queue<Cast> inbox = new ArrayDeque<>();
  private final Promise<Void> drained = Promise.promise();
  private Future<?> handedOver;
  private final ActorStates states;
  private final Timeline timeline;
  private final Runnable onChange;
  private final Promise<Void> released = Promise.promise();
  private Status status = Status.INITIALIZING;
  private Optional<Cause> stopCause = Optional.empty();
  private boolean undeploying;
  private long busyUntil;
  private long fencedAt = Long.MAX_VALUE;

  /** The entities of a shard, and their asks. */
  interface Parts {
    /** Completes once they have answered and stopped. */
    default Future<?> drain() {
      return Future.succeededFuture();
    }

    default boolean areStopping() {
      return false;
    }

    /** Whether an ask that had arrived by then is open. */
    default boolean haveAskFrom(long millis) {
      return false;
    }

    default boolean keepItsOldestAsk() {
      return false;
    }
  }

  OfferedActor(
      ApplicationJvm owner,
      SpawnActors spawn,
      int rank,
      Optional<QuorumFence.Tenure> tenure,
      Future<?> inherited,
      Runnable onChange) {
    this.owner = owner;
    this.spawn = spawn;
    this.rank = rank;
    this.tenure = tenure;
    this.onChange = onChange;
    this.lifecycle = new Lifecycle<>(spawn.runsSingleton());
    this.states = new ActorStates(rank, 1, spawn.incarnation());
    this.timeline = owner.world.timeline;
    this.handedOver = inherited;
    lifecycle.trackInbox();
    owner.jvm.after(
        timeline.between(1, 5).plus(owner.startTime),
        () -> inherited.onComplete(done -> onDeployed()));
    tenure.ifPresent(
        own -> {
          own.expired().onSuccess(expired -> onFenced());
          awaitDeadline(own);
        });
  }

  /** Notes when the tenure ends, which a frozen JVM notices only later. */
  private void awaitDeadline(QuorumFence.Tenure own) {
    Duration left = own.deadline().minus(owner.jvm.now());
    if (left.compareTo(Duration.ZERO) <= 0) {
      onFenced();
    } else if (owner.jvm.isAlive() && !lifecycle.isReleased()) {
      timeline.after(left.plusNanos(999_999), () -> awaitDeadline(own));
    }
  }

  private void onFenced() {
    fencedAt = Math.min(fencedAt, timeline.now());
  }

  private void onDeployed() {
    if (status == Status.INITIALIZING && owner.failsStarts) {
      fail(DetectedBy.START);
    } else if (status == Status.INITIALIZING) {
      move(Status.RUNNING);
      owner.application.check.keys.onRunning(this);
      owner.failsAfter.ifPresent(time -> owner.jvm.after(time, () -> fail(DetectedBy.ESCAPE)));
    }
  }

  /** Whether a handler, a timer or its stop() may still run unfenced. */
  boolean mayWork() {
    return owner.jvm.isAlive()
        && !lifecycle.isReleased()
        && tenure.map(QuorumFence.Tenure::isValid).orElse(true);
  }

  /** Whether it has not stopped, and the time that it gets for that after its fence is not over. */
  boolean mayFinish() {
    Duration margin = owner.settings.get(MeshSettings.QUORUM_TIMEOUT).dividedBy(5);
    return owner.jvm.isAlive()
        && !lifecycle.isReleased()
        && timeline.now() - fencedAt < margin.toMillis();
  }

  boolean isServing() {
    return status == Status.RUNNING && mayWork();
  }

  boolean isLive() {
    return !status.isTerminated();
  }

  boolean wasMoved() {
    return wasStoppedBecause("migrating");
  }

  boolean wasStoppedBecause(String reason) {
    return stopCause.filter(cause -> cause.message().contains(reason)).isPresent();
  }

  Future<Void> released() {
    return released.future();
  }

  RankReport report() {
    return states.report(Ranks.of(rank)).get(0);
  }

  /** Queues so many casts, of 100 ms each. */
  void flood(int casts) {
    for (int cast = 0; cast < casts; cast++) {
      deliver(owner.world.casts.confirm(spawn.mesh(), owner.jvm));
    }
  }

  void deliver(Cast cast) {
    lifecycle.enqueue(cast);
    inbox.add(cast);
    if (inbox.size() == 1) {
      owner.jvm.after(TIME_PER_CAST, this::processCast);
    }
  }

  private void processCast() {
    Cast next = inbox.remove();
    if (!mayWork() || !lifecycle.begin(next)) {
      return;
    }
    owner.world.casts.onBegun(next, rank, true);
    if (!inbox.isEmpty()) {
      owner.jvm.after(TIME_PER_CAST, this::processCast);
    } else if (stopCause.isPresent()) {
      drained.complete();
    }
  }

  /** Passes the casts that it has not begun to {@code handover}, once it has terminated. */
  void leaveInbox(Handover handover) {
    Unprocessed<Cast> rest = lifecycle.reclaimInbox();
    if (!rest.isEmpty()) {
      MeshEvent end = report().state().event().orElseThrow();
      handedOver = handover.accept(spawn, end, Map.of(rank, rest), Ranks.none());
    }
  }

  /** Occupies its thread, which delays its undeployment. */
  void occupy(Duration time) {
    busyUntil = timeline.now() + time.toMillis();
  }

  void fail(DetectedBy detectedBy) {
    fail(Cause.of(detectedBy, "it has thrown"));
  }

  void fail(Cause cause) {
    if (isLive()) {
      hasFixedDeadline = true;
      end(Status.FAILED, cause);
      undeploy(owner.settings.get(MeshSettings.ACTOR_STOP_TIMEOUT));
    }
  }

  void stop(ActorStop stop) {
    if (!isLive() || (stopCause.isPresent() && stop.paced())) {
      return;
    }
    if (stopCause.isEmpty()) {
      stopCause = Optional.of(stop.cause());
      move(Status.STOPPING);
    }
    if (!stop.paced()) {
      hasFixedDeadline = true;
      owner.jvm.after(stop.deadline(), () -> end(Status.TIMEOUT, stop.cause()));
    }
    Future<?> idle =
        Future.join(inbox.isEmpty() ? Future.succeededFuture() : drained.future(), parts.drain());
    long limit = timeline.now() + stop.forAnswers().toMillis();
    await(
        idle,
        stop.forAnswers(),
        () -> stop.paced() && (parts.haveAskFrom(limit) || parts.areStopping()),
        () -> undeploy(stop.deadline()));
  }

  /** Waits for that long, and then for as long as the wait is {@code extended}. */
  private void await(Future<?> work, Duration time, BooleanSupplier extended, Runnable then) {
    if (work.isComplete()) {
      then.run();
      return;
    }
    owner
        .jvm
        .within(time, "its work", work)
        .onComplete(
            done -> {
              if (!work.isComplete() && isLive() && extended.getAsBoolean()) {
                await(work, Duration.ofMillis(250), extended, then);
              } else {
                then.run();
              }
            });
  }

  private void undeploy(Duration deadline) {
    if (undeploying) {
      return;
    }
    undeploying = true;
    lifecycle.closeInbox();
    Future<?> stopped = stopMethod.<Future<?>>map(Supplier::get).orElse(Future.succeededFuture());
    await(
        stopped,
        deadline,
        () -> !hasFixedDeadline && parts.areStopping(),
        () -> {
          // An occupied thread misses the deadline too.
          Duration left = stopped.isComplete() ? deadline : Duration.ZERO;
          if (!hasFixedDeadline) {
            owner.jvm.after(left, () -> end(Status.TIMEOUT, stopCause.orElseThrow()));
          }
          release();
        });
  }

  private void release() {
    owner.jvm.after(
        timeline.between(1, 5).plusMillis(Math.max(0, busyUntil - timeline.now())),
        () -> {
          lifecycle.onUndeployed(false);
          stopCause.ifPresent(cause -> end(Status.STOPPED, cause));
          handedOver.onComplete(
              done -> {
                onChange.run();
                owner.application.check.onReleased(this);
                released.tryComplete();
              });
        });
  }

  private void move(Status next) {
    states.move(Ranks.of(rank), next);
    enter(next);
  }

  private void end(Status last, Cause cause) {
    if (isLive()) {
      lifecycle.terminate();
      states.terminate(
          Ranks.of(rank),
          MeshEvent.ended(
              new Subject(Subject.Kind.ACTOR, spawn.mesh() + "[" + rank + "]"),
              last,
              cause,
              owner.jvm.instant()));
      enter(last);
    }
  }

  private void enter(Status next) {
    status = next;
    owner.world.history.detail(() -> this + " " + next.text());
    onChange.run();
    owner.application.workloads.forEach(workload -> workload.onChange(this));
  }

  @Override
  public String toString() {
    return spawn.mesh()
        + "/"
        + rank
        + " #"
        + spawn.epoch()
        + "."
        + spawn.incarnation()
        + " on "
        + owner;
  }
}
