package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.member.MemberSteps;
import dev.vertxmesh.controller.member.MeshParts;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.controller.watch.Poller;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.SlowStarts;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sends the steps of plans (the requests to start and stop instances), repeats them until they are
 * acknowledged, and times out each start.
 */
public final class StepSender {

  private static final Logger LOG = LoggerFactory.getLogger(StepSender.class);
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);
  private static final Duration SLOW_START = Duration.ofSeconds(10);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MeshLifecycle lifecycle;
  private final MemberSteps members;
  private final Poller poller;
  private final EventPublisher publisher;
  private final StartupBarrier barrier;
  private final ControllerContext scope;

  private final Map<Instance, Step> steps = new LinkedHashMap<>();

  /** The steps that have changed, or were held back, since they were last sent. */
  private final Set<Instance> unsent = new LinkedHashSet<>();

  private final Map<Long, Batch> batches = new LinkedHashMap<>();
  private Optional<Assignments> known = Optional.empty();
  private Duration quietUntil;
  private boolean closed;

  /** The start or the stop of one instance. */
  private static final class Step {
    private Optional<Duration> since = Optional.empty();
    private Ranks wanted = Ranks.none();
    private Ranks sent = Ranks.none();
    private boolean unanswered;
    private long retryTimer = Scheduler.NO_TIMER;
  }

  /**
   * The actors that start with one incarnation. They time out only if none of them finishes
   * starting within the start limit.
   */
  private record Batch(int starting, long timer) {}

  public StepSender(MeshParts parts, MemberSteps members, Poller poller, StartupBarrier barrier) {
    this.mesh = parts.mesh();
    this.loop = parts.loop();
    this.lifecycle = parts.lifecycle();
    this.members = members;
    this.poller = poller;
    this.publisher = parts.publisher();
    this.barrier = barrier;
    this.scope = mesh.scope();
    this.quietUntil = scope.now();
  }

  /** Takes the steps of the latest plan. New ones are only sent once the plan is stored. */
  void update(Assignments planned, boolean stored) {
    Ranks changed =
        known.map(planned::changedSince).orElseGet(() -> planned.ranksWithInstance(any -> true));
    List<Placed> earlier = known.map(before -> before.stepsOf(changed)).orElse(List.of());
    known = Optional.of(planned);
    earlier.forEach(step -> edit(step, Ranks::minus));
    planned.stepsOf(changed).forEach(step -> edit(step, Ranks::union));
    earlier.forEach(step -> dropIfDone(key(step.instance())));
    if (stored && !closed) {
      List.copyOf(unsent).forEach(this::send);
      updateStartTimeouts();
    }
  }

  private void edit(Placed placed, BinaryOperator<Ranks> change) {
    Instance instance = key(placed.instance());
    Step step = steps.computeIfAbsent(instance, first -> new Step());
    step.wanted = change.apply(step.wanted, placed.ranks());
    unsent.add(instance);
  }

  private void dropIfDone(Instance instance) {
    Step step = steps.get(instance);
    if (step != null && step.wanted.isEmpty()) {
      scope.scheduler().cancel(steps.remove(instance).retryTimer);
      unsent.remove(instance);
    }
  }

  /** Identifies a step. A stop remains the same step when the status of its instance changes. */
  private static Instance key(Instance instance) {
    return new Instance(
        instance.member(),
        instance.version(),
        instance.incarnation(),
        Status.NOT_EXIST,
        instance.stop());
  }

  private void send(Instance instance) {
    Step step = steps.get(instance);
    if (mesh.isLost(instance.member()) || (instance.stop().isEmpty() && !mayStart(step.wanted))) {
      return;
    }
    unsent.remove(instance);
    step.since = step.since.or(() -> Optional.of(scope.now()));
    Ranks added = step.wanted.minus(step.sent);
    step.sent = step.wanted;
    if (added.isEmpty()) {
      return;
    }
    if (instance.stop().isPresent()) {
      Placed placed = new Placed(added, instance);
      members
          .stop(placed)
          .onComplete(
              observed -> onStopped(placed, observed), failure -> retry(step, placed, failure));
      return;
    }
    for (Ranks part : members.startedTogether(added)) {
      Placed placed = new Placed(part, instance);
      members
          .start(placed)
          .onComplete(
              observed -> onStarted(step, placed, observed),
              failure -> onNotStarted(step, placed, failure));
    }
  }

  /**
   * Whether a start may be sent. After a takeover, an actor's start is repeated only once its proc
   * has answered a poll, which shows whether the proc remembers the earlier request.
   */
  private boolean mayStart(Ranks ranks) {
    return mesh.noQuorum().isEmpty()
        && !(scope.kind() == Policy.Kind.ACTORS && mesh.unverified().intersects(ranks));
  }

  /**
   * Handles the acknowledgment of a stop. No delayed start can arrive after it, so the next poll
   * shows for certain whether the instance runs.
   */
  private void onStopped(Placed placed, List<Report> observed) {
    Optional<Instance> stopping =
        mesh.assignments().instancesOf(placed.ranks()).stream()
            .map(Placed::instance)
            .filter(one -> one.incarnation() == placed.instance().incarnation())
            .filter(one -> one.member().equals(placed.instance().member()))
            .min(Comparator.comparing(Instance::status));
    if (stopping.isEmpty()) {
      // Its termination was reported first, and the acknowledgment would look like a new instance.
      return;
    }
    loop.observe(observed);
    if (stopping.get().status() == Status.NOT_EXIST) {
      poller.pollNow(scope.addressOf(placed.instance().member())::equals);
    }
  }

  /** If an earlier acknowledgment was lost, the reports of the instance may be lost too. */
  private void onStarted(Step step, Placed placed, List<Report> observed) {
    loop.observe(observed);
    if (step.unanswered) {
      poller.pollNow(scope.addressOf(placed.instance().member())::equals);
    }
  }

  private void onNotStarted(Step step, Placed sent, Throwable failure) {
    Placed placed = new Placed(sent.ranks().intersect(step.wanted), sent.instance());
    if (placed.ranks().isEmpty() || closed) {
      // A spawn fails at the first refusal, but its error lists the later refusals too.
      if (!mesh.isUp() && ErrorCode.of(failure).orElse(ErrorCode.CONFLICT) != ErrorCode.CONFLICT) {
        barrier.refused(sent, failure);
      }
      return;
    }
    boolean answered = ErrorCode.of(failure).isPresent();
    boolean absent = ReplyFailures.hasNoConsumer(failure);
    if (ErrorCode.STALE_EPOCH.matches(failure)) {
      lifecycle.onSuperseded(
          placed.instance().member().name() + " has accepted a newer controller");
    } else if (!answered
        && (!absent || step.unanswered)
        && (!isOverdue(step) || (!absent && isOnlyReplica(placed)))) {
      step.unanswered = true;
      retry(step, placed, failure);
      return;
    }
    boolean certain = (answered || absent) && !step.unanswered;
    Evidence evidence =
        certain ? members.refusal(placed.instance().member(), failure) : Evidence.UNCONFIRMED;
    if (mesh.phase() == Phase.STARTING) {
      barrier.refused(placed, failure);
    }
    Subject subject = absent ? scope.subjectOf(placed.instance().member()) : mesh.subjectOf(placed);
    Cause cause = Cause.of(DetectedBy.START, ReplyFailures.describe(failure));
    loop.observe(List.of(Reports.failed(placed, subject, cause, evidence)));
  }

  private boolean isOverdue(Step step) {
    return scope.now().minus(step.since.orElseThrow()).compareTo(members.startLimit()) >= 0
        && mesh.canDetectFailures();
  }

  /**
   * Whether the step restarts a start-first replica. It may be serving while its member is
   * unreachable, so a missing reply is no reason to kill it.
   */
  private boolean isOnlyReplica(Placed placed) {
    return mesh.policy().keepsReplicas()
        && mesh.slots()
            .contains(
                placed.ranks(),
                slot -> slot.replacement().isEmpty() && slot.isChanging() && !slot.isNew());
  }

  private void retry(Step step, Placed placed, Throwable failure) {
    LOG.debug(
        "mesh {}, {}: {} did not acknowledge: {}",
        scope.mesh(),
        placed.ranks().named(),
        placed.instance().member().name(),
        ReplyFailures.describe(failure));
    if (step.wanted.isEmpty() || closed) {
      return;
    }
    // All requests of the step are retried together; the agent ignores duplicates.
    scope.scheduler().cancel(step.retryTimer);
    step.retryTimer =
        scope.after(
            RETRY_DELAY,
            () -> {
              step.sent = Ranks.none();
              unsent.add(key(placed.instance()));
              loop.run();
            });
  }

  // Start timeouts of actors

  /** Times out actor starts. Hosts time out procs, and the startup barrier times out a spawn. */
  private void updateStartTimeouts() {
    if (scope.kind() != Policy.Kind.ACTORS || mesh.phase() != Phase.RUNNING) {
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
                first -> new Batch(count, scope.after(warningTime(), () -> onSlow(incarnation)))));
  }

  private Duration warningTime() {
    return Collections.min(List.of(SLOW_START, members.startLimit().dividedBy(2)));
  }

  /** Gives a slow start the rest of its time, with a warning unless a command waits for it. */
  private void onSlow(long incarnation) {
    Ranks slow =
        starting(incarnation).stream().map(Placed::ranks).reduce(Ranks.none(), Ranks::union);
    boolean retried = !slow.isEmpty() && isRetried(slow);
    if (retried && scope.now().compareTo(quietUntil) >= 0) {
      // Hundreds of keys may hang, each since another time.
      quietUntil = scope.now().plus(scope.spec().isKeyed() ? SLOW_START : Duration.ZERO);
      LOG.atLevel(publisher.ofRankLine(Level.WARN))
          .log(
              "{}, {}: still starting after {}; {}",
              scope
                  .spec()
                  .offerKind()
                  .map(kind -> kind.offeredName(scope.mesh()))
                  .orElseGet(scope::title),
              publisher.named(slow),
              DurationText.formatForDisplay(warningTime()),
              SlowStarts.describeLimit(scope.settings()));
    }
    Duration limit = retried ? SlowStarts.limit(scope.settings()) : members.startLimit();
    batches.computeIfPresent(
        incarnation,
        (same, batch) ->
            new Batch(
                batch.starting(),
                scope.after(limit.minus(warningTime()), () -> onIdle(incarnation, limit))));
  }

  /** Whether a timeout would only begin the same start again. A service has its own limit. */
  private boolean isRetried(Ranks ranks) {
    return scope.isOffered()
        || (!scope.followsService()
            && mesh.ranks(slot -> slot.is(Reason.FAILURE)).containsAll(ranks));
  }

  private List<Placed> starting() {
    return mesh.assignments().startingOn(member -> !mesh.isLost(member));
  }

  private void onIdle(long incarnation, Duration limit) {
    List<Placed> late = starting(incarnation);
    List<Future<Boolean>> certain = late.stream().map(this::isCertainlyLate).toList();
    Future.all(certain)
        .onSuccess(
            asked -> {
              Optional.ofNullable(batches.remove(incarnation))
                  .ifPresent(batch -> scope.scheduler().cancel(batch.timer()));
              boolean mayTimeOut = !closed && mesh.canDetectFailures() && mesh.noQuorum().isEmpty();
              List<Placed> candidates = mayTimeOut ? starting(incarnation) : List.of();
              loop.observe(
                  candidates.stream()
                      .filter(one -> late.contains(one) && certain.get(late.indexOf(one)).result())
                      .map(one -> timedOut(one, limit))
                      .toList());
            });
  }

  private List<Placed> starting(long incarnation) {
    return starting().stream().filter(one -> one.instance().incarnation() == incarnation).toList();
  }

  /**
   * Whether the actor has certainly not started. For a restarting replica its proc is asked,
   * because the report that it runs may have been lost.
   */
  private Future<Boolean> isCertainlyLate(Placed actor) {
    if (!isOnlyReplica(actor)) {
      return Future.succeededFuture(true);
    }
    String proc = scope.addressOf(actor.instance().member());
    return scope
        .probe(proc, scope.stateTimeout())
        .map(
            report ->
                report.all().stream()
                    .map(RankReport::state)
                    .filter(state -> state.incarnation() == actor.instance().incarnation())
                    .noneMatch(state -> state.status() == Status.RUNNING))
        .otherwise(ReplyFailures::hasNoConsumer);
  }

  private Report timedOut(Placed actor, Duration limit) {
    Cause cause =
        Cause.of(
            DetectedBy.START,
            "it did not start within "
                + DurationText.formatForDisplay(limit)
                + (scope.followsService() ? ": raise --start-timeout if it needs longer" : ""));
    return Reports.failed(actor, mesh.subjectOf(actor), cause, Evidence.UNCONFIRMED);
  }

  void close() {
    closed = true;
    steps.values().forEach(step -> scope.scheduler().cancel(step.retryTimer));
    batches.values().forEach(batch -> scope.scheduler().cancel(batch.timer()));
  }
}
