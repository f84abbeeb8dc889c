package dev.vertxmesh.controller;

import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Observed.Evidence;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.settings.DurationText;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the steps of plans, repeats them until they are acknowledged, and limits each start. */
final class StepSender {

  /** A request that is not answered by then is sent again. */
  static final Duration ATTEMPT = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(StepSender.class);
  private static final Duration PAUSE = Duration.ofMillis(500);

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private final MeshStrategy strategy;
  private final Map<Instance, Step> steps = new LinkedHashMap<>();
  private final Map<Long, Batch> batches = new LinkedHashMap<>();
  private boolean closed;

  /** The start or the stop of one instance. */
  private static final class Step {
    private final Duration since;
    private Ranks wanted = Ranks.none();
    private Ranks sent = Ranks.none();
    private boolean unanswered;
    private long retryTimer = Scheduler.NO_TIMER;

    Step(Duration since) {
      this.since = since;
    }
  }

  /** The actors that start with one incarnation: some of them must come up in each interval. */
  private record Batch(int starting, long timer) {}

  StepSender(ControlledMesh mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.strategy = mesh.strategy;
  }

  /** Takes the steps of the latest plan. New ones are only sent once the plan is stored. */
  void update(List<Placed> planned, boolean stored) {
    Map<Instance, Ranks> wanted = new LinkedHashMap<>();
    for (Placed placed : planned) {
      wanted.merge(key(placed.instance()), placed.ranks(), Ranks::union);
    }
    for (Instance instance : List.copyOf(steps.keySet())) {
      Step step = steps.get(instance);
      step.wanted = wanted.getOrDefault(instance, Ranks.none());
      if (step.wanted.isEmpty()) {
        scope.scheduler().cancel(steps.remove(instance).retryTimer);
      }
    }
    if (stored && !closed) {
      wanted.forEach(this::send);
      limitStarts();
    }
  }

  /** A stop is the same step whatever the status of its instance. */
  private static Instance key(Instance instance) {
    return new Instance(
        instance.member(),
        instance.version(),
        instance.incarnation(),
        Status.NOT_EXIST,
        instance.stop());
  }

  private void send(Instance instance, Ranks ranks) {
    if (mesh.lost.contains(instance.member())
        || (instance.stop().isEmpty() && mesh.noQuorum().isPresent())) {
      return;
    }
    Step step = steps.computeIfAbsent(instance, first -> new Step(scope.now()));
    step.wanted = ranks;
    Ranks unsent = ranks.minus(step.sent);
    step.sent = ranks;
    if (unsent.isEmpty()) {
      return;
    }
    if (instance.stop().isPresent()) {
      Placed placed = new Placed(unsent, instance);
      strategy
          .stop(placed)
          .onComplete(news -> onStopped(placed, news), failure -> retry(step, placed, failure));
      return;
    }
    for (Ranks part : strategy.startedTogether(unsent)) {
      Placed placed = new Placed(part, instance);
      strategy
          .start(placed)
          .onComplete(mesh.runner::observe, failure -> onNotStarted(step, placed, failure));
    }
  }

  /** After a stop was acknowledged, a start can no longer arrive: a poll then shows the truth. */
  private void onStopped(Placed placed, List<Report> news) {
    Optional<Instance> known =
        mesh.runner.assignments().instances().stream()
            .map(Placed::instance)
            .filter(one -> one.incarnation() == placed.instance().incarnation())
            .filter(one -> one.member().equals(placed.instance().member()))
            .min(Comparator.comparing(Instance::status));
    if (known.isEmpty()) {
      // Its termination was reported first, and the acknowledgment would look like a new instance.
      return;
    }
    mesh.runner.observe(news);
    if (known.get().status() == Status.NOT_EXIST) {
      mesh.poller.pollNow(strategy.addressOf(placed.instance().member())::equals);
    }
  }

  private void onNotStarted(Step step, Placed sent, Throwable failure) {
    Placed placed = new Placed(sent.ranks().intersect(step.wanted), sent.instance());
    if (placed.ranks().isEmpty() || closed) {
      // A spawn fails with the first refusal, and names the others too.
      if (!mesh.isUp() && ErrorCode.of(failure).orElse(ErrorCode.CONFLICT) != ErrorCode.CONFLICT) {
        mesh.barrier.refused(sent, failure);
      }
      return;
    }
    boolean answered = ErrorCode.of(failure).isPresent();
    boolean absent = EventBusClient.isNobodyThere(failure);
    if (ErrorCode.of(failure).equals(Optional.of(ErrorCode.STALE_EPOCH))) {
      mesh.onSuperseded(placed.instance().member().name() + " obeys a newer controller");
    } else if (!answered && (!absent || step.unanswered) && !isOverdue(step)) {
      step.unanswered = true;
      retry(step, placed, failure);
      return;
    }
    boolean certain = (answered || absent) && !step.unanswered;
    Evidence evidence =
        certain ? strategy.refusal(placed.instance().member(), failure) : Evidence.UNCONFIRMED;
    if (mesh.phase() == Phase.STARTING) {
      mesh.barrier.refused(placed, failure);
    }
    Subject subject =
        absent ? strategy.subject(placed.instance().member()) : strategy.subject(placed);
    Cause cause = Cause.of(DetectedBy.START, EventBusClient.describe(failure));
    mesh.runner.observe(List.of(Reports.failed(placed, subject, cause, evidence)));
  }

  private boolean isOverdue(Step step) {
    return scope.now().minus(step.since).compareTo(strategy.spawnIdle()) >= 0
        && mesh.health.mayJudge();
  }

  private void retry(Step step, Placed placed, Throwable failure) {
    LOG.debug(
        "mesh {}, {}: {} did not acknowledge: {}",
        scope.mesh(),
        placed.ranks().named(),
        placed.instance().member().name(),
        EventBusClient.describe(failure));
    if (step.wanted.isEmpty() || closed) {
      return;
    }
    // All parts are repeated together; the agent ignores those that it has.
    scope.scheduler().cancel(step.retryTimer);
    step.retryTimer =
        scope.after(
            PAUSE,
            () -> {
              step.sent = Ranks.none();
              mesh.runner.run();
            });
  }

  // Actors that do not come up

  /** Hosts limit the starts of procs themselves, and the startup barrier those of a spawn. */
  private void limitStarts() {
    if (strategy.areStartsLimited() || mesh.phase() != Phase.RUNNING) {
      return;
    }
    Map<Long, Integer> counts = new LinkedHashMap<>();
    starting()
        .forEach(
            one -> counts.merge(one.instance().incarnation(), one.ranks().size(), Integer::sum));
    for (Long incarnation : List.copyOf(batches.keySet())) {
      if (counts.getOrDefault(incarnation, 0) != batches.get(incarnation).starting()) {
        scope.scheduler().cancel(batches.remove(incarnation).timer());
      }
    }
    counts.forEach(
        (incarnation, count) ->
            batches.computeIfAbsent(
                incarnation,
                first ->
                    new Batch(
                        count, scope.after(strategy.spawnIdle(), () -> onIdle(incarnation)))));
  }

  private List<Placed> starting() {
    return mesh.runner.assignments().instances().stream()
        .filter(one -> one.instance().isStarting() && !mesh.lost.contains(one.instance().member()))
        .toList();
  }

  private void onIdle(long incarnation) {
    batches.remove(incarnation);
    Cause cause =
        Cause.of(
            DetectedBy.START,
            "it did not start within "
                + DurationText.spoken(strategy.spawnIdle())
                + strategy
                    .service()
                    .map(any -> ": raise --start-timeout if it needs longer")
                    .orElse(""));
    mesh.runner.observe(
        starting().stream()
            .filter(one -> one.instance().incarnation() == incarnation)
            .filter(one -> mesh.health.mayJudge() && mesh.noQuorum().isEmpty())
            .map(one -> Reports.failed(one, strategy.subject(one), cause, Evidence.UNCONFIRMED))
            .toList());
  }

  void close() {
    closed = true;
    steps.values().forEach(step -> scope.scheduler().cancel(step.retryTimer));
    batches.values().forEach(batch -> scope.scheduler().cancel(batch.timer()));
  }
}
