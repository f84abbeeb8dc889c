package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.proc.ActorStates;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.simulation.CastLedger.Cast;
import dev.vertxmesh.simulation.Version.Defect;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * An actor that behaves as its version, and that of its proc, prescribe. The shipped {@link
 * Lifecycle} makes its decisions; this class stands in for its thread and for Vert.x.
 */
final class FakeActor {

  private static final Duration TIME_TO_THROW = Duration.ofSeconds(2);
  private static final int MILLIS_PER_REQUEST = 20;

  static final Duration STOP_TIMEOUT = World.DEFAULTS.get(MeshSettings.ACTOR_STOP_TIMEOUT);
  private static final Duration HANG_TIMEOUT = World.DEFAULTS.get(MeshSettings.HANG_TIMEOUT);
  private static final Duration TIME_PER_CAST = Duration.ofMillis(100);

  final Instance instance;
  final SpawnActors spawn;
  final Lifecycle<Cast> lifecycle;

  private final Proc proc;
  private final Timeline timeline;
  private final ActorStates states;
  private final Ranks ranks;
  private final Consumer<FakeActor> onChange;
  private final Promise<Void> started = Promise.promise();
  private final Promise<Void> released = Promise.promise();
  private final List<Promise<Void>> openRequests = new ArrayList<>();

  /** The tasks that wait for the actor's thread. */
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  private Optional<Cause> stopCause = Optional.empty();
  private Duration stopTime = Duration.ZERO;
  private boolean threadInItsCode;
  private boolean undeploying;
  private boolean stopCalled;
  private Future<?> handedOver = Future.succeededFuture();
  private long counted;
  private long failedByFault;

  FakeActor(
      Proc proc, SpawnActors spawn, int rank, Future<?> inherited, Consumer<FakeActor> onChange) {
    Version version =
        spawn.type().equals(ServiceDefinition.ACTOR_TYPE)
            ? proc.instance.version
            : Version.named(spawn.config().getString(Version.CONFIG_KEY, spawn.type()));
    this.proc = proc;
    this.spawn = spawn;
    this.lifecycle = new Lifecycle<>(spawn.runsSingleton());
    this.timeline = proc.world.timeline;
    this.instance = new Instance(proc, spawn, rank, version);
    this.states = new ActorStates(rank, 1, spawn.incarnation());
    this.ranks = Ranks.of(rank);
    this.onChange = onChange;
    proc.world.intents().forEach(intent -> intent.onStart(spawn));
    holdUntil(inherited);
    lifecycle.trackInbox();
    instance.enter(Status.INITIALIZING);
    proc.jvm.after(
        timeline.between(5, 200).plus(proc.world.faults.startDelay),
        () -> inherited.onComplete(done -> onDeployed()));
  }

  /** Completes when it runs; fails if it terminates before that. */
  Future<Void> started() {
    return started.future();
  }

  /** Completes when a stop-first successor may start. */
  Future<Void> released() {
    return released.future();
  }

  boolean blocksSuccessor() {
    return !instance.isLive() && !released().isComplete() && !spawn.startsFirst();
  }

  void holdUntil(Future<?> handover) {
    handedOver = Future.join(handedOver, handover);
    handedOver.onComplete(done -> checkRelease());
  }

  RankReport report() {
    return states.report(ranks).get(0);
  }

  long requests() {
    return instance.hasRun() ? (timeline.now() - instance.readyAt()) / MILLIS_PER_REQUEST : 0;
  }

  long failedRequests() {
    return instance.has(Defect.FAILS_REQUESTS) ? requests() : 0;
  }

  /** Its requests so far; those since the last call fail if a fault applies to it now. */
  Evidence evidence() {
    long requests = requests();
    failedByFault += proc.world.faults.failsRequests.test(instance) ? requests - counted : 0;
    counted = requests;
    long failed = Math.max(failedRequests(), failedByFault);
    Route route = new Route("GET /", requests, failed, 0, 0, 0, Latencies.NONE, 0);
    return new Evidence(requests * MILLIS_PER_REQUEST, List.of(route), List.of(), List.of());
  }

  Optional<String> unhealthy() {
    return Optional.of("/health answers 503")
        .filter(any -> proc.world.faults.failsHealth.test(instance));
  }

  /** Begins a request that takes {@code time}. It fails if the actor terminates before that. */
  Future<Void> serve(Duration time) {
    Promise<Void> answer = Promise.promise();
    openRequests.add(answer);
    proc.jvm.after(time, answer::tryComplete);
    return answer.future();
  }

  private void onDeployed() {
    if (instance.status() != Status.INITIALIZING || proc.world.faults.hangsAtStart.test(instance)) {
      return;
    }
    if (instance.cannotStart()) {
      lifecycle.onUndeployed(false);
      end(Status.FAILED, Cause.of(DetectedBy.START, "start() failed"));
      return;
    }
    move(Status.RUNNING);
    started.complete();
    if (instance.has(Defect.THROWS)) {
      proc.jvm.after(TIME_TO_THROW, this::fail);
    }
  }

  // Its thread

  /** Queues so many casts, of 100 ms each. */
  void flood(int casts) {
    for (int cast = 0; cast < casts && instance.isRunning(); cast++) {
      deliver(proc.world.casts.confirm(spawn.mesh(), proc.jvm));
    }
  }

  void deliver(Cast cast) {
    lifecycle.enqueue(cast);
    submit(
        () -> {
          if (lifecycle.begin(cast)) {
            proc.world.work.onBegun(instance, cast);
            occupyThread(TIME_PER_CAST);
          }
        });
  }

  /** Queues a handler that blocks for {@code time}. */
  void block(Duration time) {
    instance.slowMillis += time.toMillis();
    submit(
        () -> {
          if (lifecycle.admitsWork()) {
            occupyThread(time);
            if (time.compareTo(HANG_TIMEOUT) > 0) {
              proc.jvm.after(
                  HANG_TIMEOUT,
                  () -> end(Status.TIMEOUT, Cause.of(DetectedBy.PING, "it blocks its thread")));
            }
          }
        });
  }

  /** Lets its stop() write something after a timer of {@code time}. */
  void slowDownStop(Duration time) {
    instance.slowMillis += time.toMillis();
    stopTime = time;
  }

  boolean isIdle() {
    return !threadInItsCode;
  }

  private void submit(Runnable task) {
    tasks.add(task);
    runTasks();
  }

  private void runTasks() {
    while (!threadInItsCode && !tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private void occupyThread(Duration time) {
    threadInItsCode = true;
    proc.jvm.after(
        time,
        () -> {
          proc.world.work.onWork(instance);
          threadInItsCode = false;
          runTasks();
        });
  }

  // Stopping

  void fail() {
    fail("an exception escaped");
  }

  void fail(String message) {
    end(Status.FAILED, Cause.of(DetectedBy.ESCAPE, message));
  }

  void stop(ActorStop stop) {
    proc.jvm.after(stop.deadline(), () -> giveUp(stop));
    if (!instance.isLive()) {
      return;
    }
    if (instance.status() != Status.STOPPING) {
      instance.isOrphaned = stop.cause().learned() != DetectedBy.REQUEST;
      stopCause = Optional.of(stop.cause());
      move(Status.STOPPING);
    }
    if (stop.cause().learned() != DetectedBy.REQUEST) {
      lifecycle.terminate();
    }
    proc.jvm.after(stop.forAnswers(), lifecycle::closeInbox);
    Future<?> answered = Future.join(openRequests.stream().map(Promise::future).toList());
    proc.jvm
        .within(stop.forAnswers(), "open requests", answered)
        .onComplete(idle -> undeploy(timeline.between(1, 50)));
  }

  private void undeploy(Duration overhead) {
    if (!undeploying) {
      undeploying = true;
      submit(() -> callStop(overhead));
    }
  }

  private void callStop(Duration overhead) {
    stopCalled = true;
    lifecycle.closeInbox();
    proc.world.work.onWork(instance);
    if (!lifecycle.awaitsStop()) {
      onUndeployed();
      return;
    }
    proc.jvm.after(
        overhead.plus(stopTime),
        () -> {
          if (lifecycle.awaitsStop()) {
            proc.world.work.onWork(instance);
            onUndeployed();
          }
        });
  }

  private void onUndeployed() {
    lifecycle.onUndeployed(spawn.runsSingleton() && threadInItsCode);
    stopCause.ifPresent(cause -> end(Status.STOPPED, cause));
    checkRelease();
  }

  private void giveUp(ActorStop stop) {
    end(Status.TIMEOUT, stop.cause().says("it did not stop in time"));
    expire();
  }

  private void expire() {
    if (force()) {
      proc.agent.controller.reportAbandoned(spawn, ranks, subject());
    }
  }

  /** Stops waiting for it, and returns whether that has abandoned it. */
  private boolean force() {
    if (lifecycle.isReleased()) {
      return false;
    }
    if (lifecycle.onDeadline()) {
      proc.jvm.after(Lifecycle.GRACE, this::killProcIfStuck);
    }
    instance.isAbandoned = !spawn.runsSingleton();
    if (stopCalled) {
      onUndeployed();
    }
    checkRelease();
    return instance.isAbandoned;
  }

  private void killProcIfStuck() {
    if (lifecycle.isStuck() && proc.request.fastFailover().orElse(false)) {
      proc.exit(1);
    }
  }

  private void checkRelease() {
    if (!instance.isLive()
        && lifecycle.isReleased()
        && handedOver.isComplete()
        && !released().isComplete()) {
      onChange.accept(this);
      released.complete();
    }
  }

  void kill(String reason) {
    end(Status.STOPPED, Cause.of(DetectedBy.REQUEST, "killed: " + reason));
    force();
  }

  void onProcExit() {
    instance.enter(Status.FAILED);
    abandonRequests();
  }

  private void move(Status next) {
    states.move(ranks, next);
    instance.enter(next);
    onChange.accept(this);
  }

  private void end(Status status, Cause cause) {
    if (!instance.isLive()) {
      return;
    }
    Subject subject = subject();
    lifecycle.terminate();
    states.terminate(ranks, MeshEvent.ended(subject, status, cause, timeline.instant()));
    instance.enter(status);
    onChange.accept(this);
    abandonRequests();
    started.tryFail(ErrorCode.FAILED.because(subject + " did not start: " + cause.message()));
    if (!lifecycle.isReleased()) {
      proc.jvm.after(STOP_TIMEOUT, this::expire);
      undeploy(Duration.ofMillis(1));
    }
    checkRelease();
  }

  private Subject subject() {
    return new Subject(Subject.Kind.ACTOR, instance.mesh + "[" + instance.rank + "]");
  }

  private void abandonRequests() {
    openRequests.forEach(request -> request.tryFail("the actor has terminated"));
  }
}
