package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.ActorStates;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.simulation.Version.Defect;
import dev.vertxmesh.verdict.Evidence;
import dev.vertxmesh.verdict.Evidence.Route;
import dev.vertxmesh.verdict.Latencies;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** An actor that behaves as its version, and that of its proc, prescribe. */
final class FakeActor {

  private static final Duration TIME_TO_THROW = Duration.ofSeconds(2);
  private static final int MILLIS_PER_REQUEST = 20;

  final Instance instance;

  private final Proc proc;
  private final Timeline timeline;
  private final ActorStates states;
  private final Ranks ranks;
  private final Consumer<FakeActor> onChange;
  private final Promise<Void> started = Promise.promise();
  private final Promise<Void> terminated = Promise.promise();
  private final List<Promise<Void>> openRequests = new ArrayList<>();
  private long counted;
  private long failedByFault;

  FakeActor(Proc proc, SpawnActors spawn, int rank, Consumer<FakeActor> onChange) {
    Version version =
        spawn.type().equals(ServiceDefinition.ACTOR_TYPE)
            ? proc.instance.version
            : Version.named(spawn.config().getString(Version.CONFIG_KEY, spawn.type()));
    this.proc = proc;
    this.timeline = proc.world.timeline;
    this.instance = new Instance(proc, spawn, rank, version);
    this.states = new ActorStates(rank, 1, spawn.incarnation());
    this.ranks = Ranks.of(rank);
    this.onChange = onChange;
    proc.world.intents().forEach(intent -> intent.onStart(spawn));
    instance.enter(Status.INITIALIZING);
    proc.jvm.after(timeline.between(5, 200).plus(proc.world.faults.startDelay), this::onDeployed);
  }

  /** Completes when it runs; fails if it terminates before that. */
  Future<Void> started() {
    return started.future();
  }

  Future<Void> terminated() {
    return terminated.future();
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
      end(Status.FAILED, Cause.of(DetectedBy.START, "start() failed"));
      return;
    }
    move(Status.RUNNING);
    started.complete();
    if (instance.has(Defect.THROWS)) {
      proc.jvm.after(TIME_TO_THROW, this::fail);
    }
  }

  void fail() {
    fail("an exception escaped");
  }

  void fail(String message) {
    end(Status.FAILED, Cause.of(DetectedBy.ESCAPE, message));
  }

  void stop(ActorStop stop) {
    if (!instance.isLive()) {
      return;
    }
    if (instance.status() != Status.STOPPING) {
      instance.isOrphaned = stop.cause().learned() != DetectedBy.REQUEST;
      move(Status.STOPPING);
    }
    Future<?> answered = Future.join(openRequests.stream().map(Promise::future).toList());
    proc.jvm
        .within(stop.forAnswers(), "open requests", answered)
        .onComplete(
            idle ->
                proc.jvm.after(timeline.between(1, 50), () -> end(Status.STOPPED, stop.cause())));
  }

  void kill(String reason) {
    end(Status.STOPPED, Cause.of(DetectedBy.REQUEST, "killed: " + reason));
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
    Subject subject = new Subject(Subject.Kind.ACTOR, instance.mesh + "[" + instance.rank + "]");
    states.end(ranks, MeshEvent.ended(subject, status, cause, timeline.instant()));
    instance.enter(status);
    onChange.accept(this);
    abandonRequests();
    started.tryFail(ErrorCode.FAILED.because(subject + " did not start: " + cause.message()));
    terminated.complete();
  }

  private void abandonRequests() {
    openRequests.forEach(request -> request.tryFail("the actor has terminated"));
  }
}
