package dev.vertxmesh.controller;

import dev.vertxmesh.agent.Traces;
import dev.vertxmesh.controller.MeshStrategy.Startable;
import dev.vertxmesh.controller.Placement.Member;
import dev.vertxmesh.controller.RestartPolicy.Back;
import dev.vertxmesh.controller.RestartPolicy.Decision;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.event.Level;

/** Starts ranks again, as its {@link RestartPolicy} decides, each time in a new incarnation. */
final class Restarter {

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private final MeshStrategy strategy;
  private final RankStates states;
  private final RankStopper stopper;
  private final Restart restart;
  private final RestartPolicy policy;

  /** In which the latest rank has ended. */
  private Optional<String> trace = Optional.empty();

  private final Set<Long> startTimers = new HashSet<>();
  private long restartTimer = -1;
  private long incarnation = MeshStrategy.FIRST_INCARNATION;
  private boolean looking;

  /** Ranks that a controller before this one was about to restart. */
  private Ranks inherited = Ranks.none();

  /** Ranks whose next life may begin beside the present one. */
  private Ranks replaced = Ranks.none();

  private final List<Trial> trials = new ArrayList<>();
  private boolean closed;
  private String obstacle = "";

  /** A move that is undone if one of its ranks does not start. */
  private static final class Trial {
    private final Ranks ranks;
    private final Runnable there;
    private final Runnable back;
    private final boolean isNew;
    private final Promise<Void> over = Promise.promise();
    private Optional<MeshEvent> failure = Optional.empty();
    private boolean placed;

    Trial(Ranks ranks, Runnable there, Runnable back, boolean isNew) {
      this.ranks = ranks;
      this.there = there;
      this.back = back;
      this.isNew = isNew;
    }

    void place() {
      placed = true;
      (failure.isPresent() ? back : there).run();
    }
  }

  Restarter(ControlledMesh mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.strategy = mesh.strategy;
    this.states = mesh.states;
    this.stopper = mesh.stopper;
    this.restart = scope.spec().restart().orElseGet(Restart::never);
    this.policy = new RestartPolicy(restart, states.ranks());
  }

  boolean isEnabled() {
    return restart.isEnabled();
  }

  boolean isClosed() {
    return closed;
  }

  boolean isPending() {
    return !closed && policy.isPending();
  }

  /** The ranks that do not run, and will. */
  Ranks pending() {
    return closed ? Ranks.none() : policy.waiting().union(policy.starting());
  }

  /** Whether some of {@code ranks} are starting: their agent may not know them yet. */
  boolean isStarting(Ranks ranks) {
    return policy.starting().intersects(ranks);
  }

  /** What is restarted, for people. */
  Optional<MeshState.Restarts> state() {
    return Optional.of(restart)
        .filter(Restart::isEnabled)
        .map(policed -> new MeshState.Restarts(policed, policy.restarts(scope.now()), pending()));
  }

  RestartPolicy.Saved save() {
    return policy.save(scope.now());
  }

  /** Goes on with what a controller before this one has begun. */
  void restore(RestartPolicy.Saved saved) {
    policy.restore(saved, scope.now());
    states
        .lives(policy.starting(), status -> true)
        .forEach((begun, ranks) -> awaitProgress(ranks, begun, ranks.size()));
    inherited = policy.waiting();
  }

  /**
   * It may have crashed before it asked for their end, or have started them since it last wrote
   * what it leaves: nobody knows by which order, so that life ends too.
   */
  private void endInherited() {
    inherited = inherited.intersect(policy.waiting());
    Ranks alive = states.alive(inherited);
    if (!alive.isEmpty()) {
      inherited = inherited.minus(alive);
      stopper.end(alive, stopper.stop("they are restarted", strategy.stopDeadline()));
    }
  }

  /** What follows an end; {@link #carryOut} does it, once the end was told. */
  Decision decide(MeshEvent end) {
    trace = end.cause().trace();
    Optional<Trial> failed =
        trials.stream()
            .filter(trial -> trial.placed && trial.failure.isEmpty())
            .filter(trial -> trial.ranks.intersect(policy.starting()).intersects(end.ranks()))
            .findFirst();
    if (!closed && failed.isPresent()) {
      Trial trial = failed.get();
      trial.failure = Optional.of(end);
      if (trial.isNew) {
        policy.exclude(trial.ranks);
        stopper.end(trial.ranks, stopper.kill("another one did not start"));
        return Decision.NOTHING;
      }
      trial.placed = false;
      policy.move(trial.ranks, scope.now());
      return Decision.moving(
          trial.ranks, "back, because one did not start: " + end.cause().message());
    }
    double random = scope.scheduler().jitter();
    return closed ? Decision.NOTHING : policy.onEnd(end, scope.now(), random);
  }

  void carryOut(Decision decision) {
    if (!decision.givenUp().isEmpty()) {
      mesh.announce(Kind.GAVE_UP, Status.FAILED, decision.givenUp(), decision.givenUpWhy());
    }
    if (!decision.restarted().isEmpty()) {
      Duration delay = decision.delay();
      String when = delay.isZero() ? "at once" : "in " + DurationText.spoken(delay);
      if (decision.moved()) {
        begin(Kind.MOVING, decision.restarted(), decision.restartedWhy());
      } else {
        begin(Kind.RESTARTING, decision.restarted(), decision.restartedWhy() + ", " + when);
      }
    }
  }

  private void begin(Kind kind, Ranks ranks, String why) {
    mesh.announce(kind, Status.INITIALIZING, ranks, why);
    String reason = kind == Kind.MOVING ? "they move" : "they are restarted";
    stopper.end(ranks, stopper.stop(reason, strategy.stopDeadline()));
    startThoseDue();
  }

  /** Gives these ranks new lives, whether they run, have failed, were stopped or given up. */
  void restart(Ranks ranks, String reason) {
    policy.restart(ranks, scope.now());
    begin(Kind.RESTARTING, ranks, "asked to: " + reason);
  }

  /**
   * These ranks have to leave their host, and go on elsewhere.
   *
   * @param overlapping whether their next lives begin beside the present ones, which their host
   *     ends afterwards
   */
  void move(Ranks ranks, boolean overlapping, String reason) {
    policy.move(ranks, scope.now());
    if (overlapping) {
      replaced = replaced.union(ranks);
      mesh.announce(Kind.MOVING, Status.INITIALIZING, ranks, reason);
      startThoseDue();
    } else {
      begin(Kind.MOVING, ranks, reason);
    }
  }

  /**
   * Moves these ranks, whether they run or not. If one does not start there, all of them return.
   *
   * @param there makes them start there; called once they have ended
   * @param back the same for where they were
   * @return failed with the cause if they had to return, once they run again or never will
   */
  Future<Void> tryMove(Ranks ranks, String reason, Runnable there, Runnable back) {
    if (ranks.isEmpty()) {
      there.run();
      return Future.succeededFuture();
    }
    Trial trial = new Trial(ranks, there, back, false);
    trials.add(trial);
    policy.restart(ranks, scope.now());
    move(ranks, false, reason);
    return trial.over.future().onComplete(over -> trials.remove(trial));
  }

  /**
   * Starts ranks that the mesh did not have. If one does not start, all of them end.
   *
   * @return failed with the cause once they have ended
   */
  Future<Void> start(Ranks ranks) {
    Trial trial = new Trial(ranks, () -> {}, () -> {}, true);
    trials.add(trial);
    policy.resize(states.ranks());
    policy.restart(ranks, scope.now());
    policy.move(ranks, scope.now());
    startThoseDue();
    return trial.over.future().onComplete(over -> trials.remove(trial));
  }

  private void endTrials() {
    for (Trial trial : List.copyOf(trials)) {
      boolean ending = trial.isNew && trial.failure.isPresent() && !alive(trial.ranks).isEmpty();
      if (closed || (!pending().intersects(trial.ranks) && !ending)) {
        trial.failure.ifPresentOrElse(
            cause -> trial.over.tryFail(ErrorCode.FAILED.because(cause.toString(), List.of(cause))),
            trial.over::tryComplete);
      }
    }
  }

  /** The ranks that have to end before others can begin. */
  private Ranks alive(Ranks ranks) {
    return states.alive(ranks.minus(replaced));
  }

  void onChange() {
    if (closed) {
      return;
    }
    Ranks running = states.ranksThat(policy.starting(), status -> status == Status.RUNNING);
    Ranks fresh =
        trials.stream()
            .filter(trial -> trial.isNew)
            .map(trial -> trial.ranks)
            .reduce(Ranks.none(), Ranks::union);
    for (Back back : policy.onRunning(running, scope.now())) {
      if (fresh.containsAll(back.ranks())) {
        continue;
      }
      scope.meters().restarted(back.away());
      Traces.restarted(scope.spec().mesh(), back.ranks().toString(), back.away(), trace);
      String away = "away for " + DurationText.spoken(back.away());
      Kind kind = back.moved() ? Kind.MOVED : Kind.RESTARTED;
      mesh.announce(kind, Status.RUNNING, back.ranks(), away);
    }
    endTrials();
    startThoseDue();
  }

  /** Starts the next ranks, if it is time, they have ended, and there is a place for them. */
  void startThoseDue() {
    if (closed || looking || mesh.isSuspended()) {
      return;
    }
    endInherited();
    Duration now = scope.now();
    Ranks due = policy.due(now, alive(policy.waiting()));
    if (!due.isEmpty()) {
      Placement before = strategy.placement();
      trials.stream()
          .filter(trial -> !trial.placed && due.containsAll(trial.ranks))
          .toList()
          .forEach(Trial::place);
      looking = true;
      strategy
          .startable(due)
          .compose(found -> saveMoves(before).map(found))
          .onSuccess(this::start)
          .onFailure(failure -> waitFor("its registry: " + EventBusClient.describe(failure)))
          .onComplete(done -> looking = false);
    }
    scope.scheduler().cancel(restartTimer);
    policy
        .nextDue(now)
        .ifPresent(next -> restartTimer = scope.after(next.minus(now), this::startThoseDue));
  }

  /** A successor has to look for ranks where they begin. */
  private Future<?> saveMoves(Placement before) {
    return strategy.placement().equals(before) ? Future.succeededFuture() : mesh.succession.write();
  }

  private void start(Startable found) {
    if (closed) {
      return;
    }
    found
        .lost()
        .forEach(
            (ranks, reason) ->
                mesh.announce(Kind.GAVE_UP, Status.FAILED, policy.exclude(ranks), reason));
    found.obstacle().ifPresent(this::waitFor);
    found.news().onSuccess(again -> startThoseDue());
    List<Ranks> ready =
        found.groups().stream()
            .map(group -> group.intersect(policy.waiting()))
            .filter(group -> !group.isEmpty() && alive(group).isEmpty())
            .flatMap(group -> scope.order().split(group).stream())
            .map(MeshOrder.Part::ranks)
            .toList();
    List<Ranks> next = policy.next(ready, scope.now());
    if (!next.isEmpty()) {
      obstacle = "";
      incarnation = Math.max(incarnation, states.latestIncarnation(strategy.placement().all())) + 1;
      ResourceState state = ResourceState.of(Status.INITIALIZING, incarnation, 0);
      next.forEach(group -> states.apply(group, state));
      replaced = next.stream().reduce(replaced, Ranks::minus);
      next.forEach(group -> launch(strategy.placement().memberOf(group.first()), group));
    }
    mesh.onChange();
  }

  private void waitFor(String what) {
    if (!what.equals(obstacle) && !policy.waiting().isEmpty()) {
      obstacle = what;
      mesh.publisher.logLater(
          Level.INFO, policy.waiting().named() + ": not restarted yet: " + what);
    }
  }

  /** A rank that is to have a new life beside the present one; the number of that life. */
  long nextIncarnation() {
    return ++incarnation;
  }

  private void launch(Member member, Ranks group) {
    long begun = incarnation;
    if (!strategy.areStartsLimited()) {
      awaitProgress(group, begun, group.size());
    }
    strategy
        .launch(member, group, begun)
        .onSuccess(mesh::take)
        .onFailure(
            failure -> {
              if (states.incarnation(group.first()) != begun) {
                return;
              }
              String reason = EventBusClient.describe(failure);
              if (ErrorCode.of(failure).filter(ErrorCode.UNAVAILABLE::equals).isPresent()) {
                postpone(group, reason);
              } else if (EventBusClient.isNobodyThere(failure)) {
                fail(group, strategy.subject(member), reason);
              } else {
                fail(group, strategy.subject(group.first()), reason);
              }
            });
  }

  /** Their host can start nothing at present: that is no fault of theirs, and costs no restart. */
  private void postpone(Ranks group, String reason) {
    policy.postpone(group, scope.now().plus(scope.pollInterval()));
    replaced = replaced.union(group);
    waitFor(reason);
    startThoseDue();
  }

  /** A sign of life is no progress: some ranks of the group must come up each time. */
  private void awaitProgress(Ranks group, long begun, int before) {
    Duration idle = strategy.spawnIdle();
    long[] timer = {-1};
    timer[0] =
        scope.after(
            idle,
            () -> {
              startTimers.remove(timer[0]);
              Ranks left = policy.starting().intersect(group);
              if (left.isEmpty() || states.incarnation(left.first()) != begun) {
                return;
              }
              if (left.size() < before) {
                awaitProgress(group, begun, left.size());
              } else {
                String late = "it did not start within " + DurationText.spoken(idle);
                fail(left, strategy.subject(left.first()), late);
              }
            });
    startTimers.add(timer[0]);
  }

  /**
   * They may run nevertheless, if the answer was lost.
   *
   * @param failed the member only if it is gone: of one that refuses, its other ranks still answer
   */
  private void fail(Ranks ranks, Subject failed, String reason) {
    stopper.end(ranks, stopper.kill("they did not start"));
    Ranks left = states.alive(ranks);
    if (!left.isEmpty()) {
      Cause cause = Cause.of(DetectedBy.START, reason);
      mesh.take(List.of(MeshStrategy.lost(left, failed, cause)));
    }
  }

  /**
   * These ranks are not to run any more.
   *
   * @return those that were to be restarted
   */
  Ranks exclude(Ranks ranks) {
    return policy.exclude(ranks);
  }

  void close() {
    closed = true;
    endTrials();
    scope.scheduler().cancel(restartTimer);
    startTimers.forEach(scope.scheduler()::cancel);
    startTimers.clear();
  }
}
