package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.RestartHistory.Verdict;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import dev.vertxmesh.model.reconciler.Slot.Rejection;
import dev.vertxmesh.settings.DurationText;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Applies what was observed to the assignments, and decides what follows a termination. Reports may
 * be late, repeated or out of order: the status of an instance only moves forward.
 */
final class Observations {

  /** The causes of termination that cannot be blamed on the running version. */
  private static final Set<DetectedBy> EXTERNAL_CAUSES =
      EnumSet.of(DetectedBy.MEMBER_LEFT, DetectedBy.LEASE, DetectedBy.POLL, DetectedBy.REQUEST);

  private final Draft draft;
  private final Progress progress;
  private final KeptReplicas kept;
  private final Placement placement;
  private final Recovery recovery;

  /** The failure that restarts all ranks, in a mesh whose ranks work in lock-step. */
  private Optional<MeshEvent> commonFailure = Optional.empty();

  /** The ranks whose restarts are staggered, keyed by the extra back-off of each group. */
  private final Map<Long, Ranks> staggered = new TreeMap<>();

  Observations(Draft draft, Placement placement, Progress progress, Recovery recovery) {
    this.draft = draft;
    this.progress = progress;
    this.kept = new KeptReplicas(draft);
    this.placement = placement;
    this.recovery = recovery;
  }

  void apply() {
    placement.review();
    draft.observed.reports().forEach(this::apply);
    draft.observed.check().faults().forEach(this::apply);
    commonFailure.ifPresent(
        end ->
            draft.update(
                SlotState::isSteady, (ranks, slot) -> restart(ranks, slot, end).orElse(slot)));
    staggered.forEach(
        (extra, group) ->
            draft.update(
                group,
                slot -> slot.is(Reason.FAILURE),
                (ranks, slot) ->
                    slot.with(slot.history().prolonged(extra), slot.notBefore() + extra)));
    recovery.review();
  }

  private void apply(Report report) {
    if (report.evidence() == Evidence.ADOPTED) {
      adopt(report);
      return;
    }
    Ranks unknown = report.ranks().minus(applyToLeftovers(report));
    if (report.evidence() == Evidence.REPLACED) {
      return;
    }
    Ranks.Builder known = Ranks.builder();
    draft.update(
        unknown,
        (ranks, slot) -> {
          Optional<Slot> next = apply(ranks, slot, report);
          next.ifPresent(applied -> known.addAll(ranks));
          return next.orElse(slot);
        });
    if (report.evidence() == Evidence.CURRENT && !report.status().isTerminated()) {
      Ranks stray = unknown.minus(known.build());
      if (!stray.isEmpty() && draft.hasProcs() && draft.policy.keepsReplicas()) {
        draft.track(stray, instance(report, 0, report.status()));
      } else if (!stray.isEmpty()) {
        Stop stop = Stop.replaced("it is not assigned", draft.policy.stopDeadline());
        draft.retire(stray, instance(report, 0, report.status()), stop);
      }
    }
  }

  /** Moves an instance to the new node of its host. The next poll shows its status. */
  private void adopt(Report report) {
    UnaryOperator<Instance> move = one -> concerns(report, one) ? one.on(report.member()) : one;
    draft.durable = true;
    draft.update(
        report.ranks(),
        (ranks, slot) -> {
          Slot moved = slot.current().isAlive() ? slot.with(move.apply(slot.current())) : slot;
          return slot.replacement()
              .map(
                  next ->
                      moved.with(slot.change().orElseThrow().with(Optional.of(move.apply(next)))))
              .orElse(moved);
        });
    for (Placed leftover : draft.leftovers().of(report.ranks())) {
      if (concerns(report, leftover.instance())) {
        draft.forget(leftover.ranks(), leftover.instance());
        draft.track(leftover.ranks(), move.apply(leftover.instance()));
      }
    }
  }

  private static Instance instance(Report report, int version, Status status) {
    return new Instance(report.member(), version, report.incarnation(), status, Optional.empty());
  }

  private static boolean concerns(Report report, Instance instance) {
    return instance.incarnation() == report.incarnation()
        && instance.member().name().equals(report.member().name());
  }

  /** Applies a report to a slot; empty if the slot does not have the reported instance. */
  private Optional<Slot> apply(Ranks ranks, Slot slot, Report report) {
    Instance current = slot.current();
    if (slot.replacement().filter(next -> next.isAlive() && concerns(report, next)).isPresent()) {
      return Optional.of(onReplacement(ranks, slot, report));
    }
    if (concerns(report, current) && current.isAlive()) {
      return Optional.of(onCurrent(ranks, slot, report));
    }
    if (isUnstoredRestart(slot, report)) {
      Slot adopted = slot.with(instance(report, current.version(), Status.INITIALIZING));
      return Optional.of(
          onCurrent(ranks, slot.hasFailed() ? adopted.settled(Outcome.NONE) : adopted, report));
    }
    if (report.evidence() == Evidence.LOST && concerns(report, current) && slot.isPending()) {
      // The previous controller may have restarted the rank just before that controller and the
      // member were lost.
      Instance unknown =
          new Instance(
              current.member(),
              current.version(),
              draft.observed.takeover().upTo(),
              Status.INITIALIZING,
              Optional.empty());
      trackAsLeftover(ranks, unknown, report);
    }
    return Optional.empty();
  }

  /**
   * Whether the report shows a restart in place that the previous controller had not stored.
   * Terminating procs do not count, because a host also reports replacements that never served.
   */
  private boolean isUnstoredRestart(Slot slot, Report report) {
    return (draft.hasActors() || !report.status().isTerminating())
        && report.incarnation() > slot.current().incarnation()
        && report.incarnation() <= draft.observed.takeover().upTo()
        && report.member().isSameAgent(slot.current().member())
        && !slot.isIntentionallyDown();
  }

  // Instances that serve no rank

  private Ranks applyToLeftovers(Report report) {
    Ranks matched = Ranks.none();
    for (Placed leftover : draft.leftovers().of(report.ranks())) {
      Instance instance = leftover.instance();
      Ranks ranks = leftover.ranks();
      if (!concerns(report, instance)) {
        continue;
      }
      matched = matched.union(ranks);
      if (kept.covers(instance) && !hasTerminated(report)) {
        kept.apply(leftover, report);
        continue;
      }
      Ranks gone = hasTerminated(report) ? ranks : reinstate(ranks, instance, report);
      if (instance.status() == Status.NOT_EXIST && !report.status().isTerminated()) {
        // The member has confirmed the start, so a later poll that does not list the instance
        // proves that it has terminated.
        draft.track(ranks, instance.with(Status.INITIALIZING));
        gone = ranks;
      }
      draft.forget(gone, instance);
    }
    return matched;
  }

  private static boolean hasTerminated(Report report) {
    return report.status().isTerminated()
        && report.evidence() != Evidence.UNRELEASED
        && report.evidence() != Evidence.LOST
        && report.evidence() != Evidence.UNCONFIRMED;
  }

  /**
   * Whether an instance on a lost node may get its rank back if the node returns. Only a resident
   * mesh allows this, because the owner of any other mesh would already have acted on the failure.
   */
  static boolean mayReinstate(Policy policy, Slot slot, Instance lost) {
    return policy.resident()
        && lost.stop().isEmpty()
        && lost.status() == Status.RUNNING
        && slot.current().incarnation() == lost.incarnation()
        && (slot.hasFailed() || slot.is(Reason.FAILURE));
  }

  private Ranks reinstate(Ranks ranks, Instance lost, Report report) {
    if (report.status() != Status.RUNNING
        || report.evidence() != Evidence.CURRENT
        || draft.isLost(lost.member())) {
      return Ranks.none();
    }
    Ranks back = draft.slots().select(ranks, slot -> mayReinstate(draft.policy, slot, lost));
    draft.update(
        back,
        (some, slot) -> {
          draft.durable = true;
          draft.announce(Kind.RESTARTED, some, "its host is back, and it has kept running");
          return slot.with(lost).settled(Outcome.NONE);
        });
    return back;
  }

  /** Keeps track of an instance that counts as terminated without proof. */
  private void trackAsLeftover(Ranks ranks, Instance instance, Report report) {
    if (report.evidence() == Evidence.UNCONFIRMED) {
      draft.retire(ranks, instance, Stop.killed("it did not start in time"));
    } else if (report.evidence() == Evidence.UNRELEASED) {
      // The leftover need not be stored first: a later controller that does not know it does not
      // know of the termination either.
      draft.track(ranks, instance.unreleased());
    } else if (report.evidence() == Evidence.LOST) {
      // A start that was not acknowledged is not sent again: a poll shows its outcome.
      boolean unsent = kept.covers(instance) && instance.status() == Status.NOT_EXIST;
      draft.track(ranks, unsent ? instance.with(Status.INITIALIZING) : instance);
    }
  }

  // The new instance of a start-first change

  private Slot onReplacement(Ranks ranks, Slot slot, Report report) {
    Change change = slot.change().orElseThrow();
    Instance next = change.replacement().orElseThrow();
    if (!report.status().isTerminated()) {
      return slot.with(change.with(Optional.of(advance(next, report))));
    }
    trackAsLeftover(ranks, next, report);
    MeshEvent end = report.end().orElseThrow();
    Slot ended = slot.with(change.with(Optional.of(next.with(report.status()))));
    String cause = describe(ranks, next, end);
    if (slot.is(Stage.REVERTING)) {
      return ended;
    }
    if (isPostponed(slot, report)) {
      ended = postpone(ended, next, end);
    } else if (isFault(end)) {
      ended = progress.fail(ranks, ended, cause, Optional.of(end.withRanks(ranks)));
    }
    return progress.abandon(ranks, ended, cause);
  }

  private Instance advance(Instance instance, Report report) {
    // Only a host's status moves backwards: from stopping to running, after a drain.
    return report.status().compareTo(instance.status()) > 0
            || draft.policy.kind() == Policy.Kind.EXTERNAL
        ? instance.with(report.status())
        : instance;
  }

  private static boolean isFault(MeshEvent end) {
    return !EXTERNAL_CAUSES.contains(end.cause().learned());
  }

  private String describe(Ranks ranks, Instance instance, MeshEvent end) {
    String proc = draft.hasActors() ? instance.member().name() : end.subject().procId();
    return draft.policy.vocabulary().terminated(ranks, end, proc);
  }

  /** Whether another member, or a later attempt, may succeed where this start was refused. */
  private boolean isPostponed(Slot slot, Report report) {
    if (slot.is(Reason.SPAWN) && !draft.policy.direct()) {
      return false;
    }
    return report.evidence() == Evidence.UNAVAILABLE
        || (report.evidence() == Evidence.REFUSED
            && draft.hasProcs()
            && !slot.is(Reason.UPDATE)
            && !slot.is(Reason.SCALE));
  }

  private Slot postpone(Slot slot, Instance refused, MeshEvent end) {
    return placement.onRefused(slot, refused.member(), end.cause());
  }

  // The instance that serves

  private Slot onCurrent(Ranks ranks, Slot slot, Report report) {
    Instance current = slot.current();
    if (!report.status().isTerminated()) {
      Slot advanced = slot.with(advance(current, report));
      if (current.isStarting() && advanced.current().isServing()) {
        recovery.onRunning(ranks, slot);
      }
      // From here on, a move takes the time of its verticle, and not that of the controller.
      return slot.isMoving() && slot.is(Stage.STARTING) && isAcknowledgement(current, report)
          ? advanced.with(slot.change().orElseThrow().at(Stage.STARTING, draft.now))
          : advanced;
    }
    trackAsLeftover(ranks, current, report);
    MeshEvent end = report.end().orElseThrow();
    Slot ended = slot.with(current.with(report.status()));
    if (isPostponed(slot, report) && slot.change().isPresent()) {
      return retry(postpone(ended, current, end));
    }
    // A request that was never acknowledged says nothing about the verticle.
    if (report.evidence() == Evidence.UNCONFIRMED && current.status() != Status.NOT_EXIST) {
      placement.onHungStart(ended, end.cause());
    }
    Slot next = decide(ranks, ended, current, end);
    boolean returns = next.change().isPresent() || next.current().isServing();
    boolean planned =
        end.cause().learned() == DetectedBy.REQUEST
            || (current.stop().isPresent() && !end.isFailure());
    draft.recordTermination(
        ranks, current, end, returns ? Next.RESTARTING : Next.FINAL, !(returns && planned));
    return next;
  }

  private static boolean isAcknowledgement(Instance instance, Report report) {
    return instance.status() == Status.NOT_EXIST && report.status() == Status.INITIALIZING;
  }

  private static Slot retry(Slot slot) {
    return slot.begin(slot.change().orElseThrow());
  }

  /**
   * Decides what follows the termination of {@code instance}, which {@code slot} already records.
   */
  private Slot decide(Ranks ranks, Slot slot, Instance instance, MeshEvent end) {
    if (slot.isIntentionallyDown()) {
      return slot;
    }
    if (slot.replacement().filter(Instance::isAlive).isPresent()) {
      return draft.hasActors() && Progress.isUp(slot)
          ? progress.activate(ranks, slot)
          : promote(slot);
    }
    if (slot.change().isPresent() && !slot.is(Stage.REVERTING) && slot.candidate().isEmpty()) {
      return slot;
    }
    boolean moving = end.next().equals(Optional.of(Next.MOVING));
    if (slot.candidate().isPresent() && slot.replacement().isEmpty()) {
      if (!slot.is(Reason.SPAWN) && !slot.is(Reason.FAILURE) && !isFault(end)) {
        return retry(slot);
      }
      if (slot.is(Reason.SCALE) && !draft.policy.direct()) {
        Progress.abandonScaling(
            draft, ranks, describe(ranks, instance, end), Optional.of(end.withRanks(ranks)));
        return slot.settled(Outcome.REMOVED);
      }
      if (slot.is(Reason.UPDATE)) {
        progress.fail(ranks, slot, describe(ranks, instance, end), Optional.empty());
        return move(
            ranks,
            slot,
            Reason.RESTORE,
            "rolling back, because it failed: " + end.cause().message());
      }
    }
    if (isFault(end)
        && end.isFailure()
        && !slot.is(Reason.FAILURE)
        && progress.isOnTrial(ranks, instance)) {
      Rejection rejection =
          new Rejection(instance.member().incarnation(), describe(ranks, instance, end));
      return move(
              ranks,
              slot,
              Reason.MIGRATE,
              "rolling back, because it failed: " + end.cause().message())
          .rejected(Optional.of(rejection));
    }
    boolean drained =
        draft.isDraining(instance.member()) && end.cause().learned() == DetectedBy.REQUEST;
    if ((moving || drained) && draft.policy.relocates()) {
      return move(ranks, slot, Reason.MIGRATE, end.cause().message());
    }
    return onFailure(ranks, slot, instance, end);
  }

  /**
   * Makes the replacement the current instance, because the old instance has terminated. If the
   * change was being reverted, a later rule replaces the promoted instance.
   */
  private Slot promote(Slot slot) {
    Change change = slot.change().orElseThrow();
    draft.durable = true;
    Change rest =
        slot.is(Stage.REVERTING)
            ? Change.of(Reason.MIGRATE, change.message(), slot.version(), 0, draft.now)
                .replacing(change.after())
            : change.with(Optional.empty());
    boolean migrates = slot.is(Stage.MIGRATING) || slot.is(Stage.VERIFYING);
    return slot.with(change.replacement().orElseThrow())
        .with(migrates && !change.reason().renews() ? rest.replacing(change.after()) : rest);
  }

  private Slot move(Ranks ranks, Slot slot, Reason reason, String message) {
    draft.announce(Kind.MOVING, ranks, message);
    return slot.begin(Change.of(reason, message, slot.version(), 0, draft.now));
  }

  private Slot onFailure(Ranks ranks, Slot failed, Instance instance, MeshEvent end) {
    Slot slot = failed;
    if (end.isFailure() && isFault(end) && isUpdated(instance)) {
      progress.failRollout(describe(ranks, instance, end));
      slot = slot.withVersion(draft.rollout().lastGood());
    }
    DetectedBy detected = end.cause().learned();
    if (draft.policy.direct() && !isFault(end)) {
      // The verticle is not to blame, so neither the back-off nor the restart limit applies.
      return restarting(ranks, slot, "it fails over");
    }
    if (end.isFailure()) {
      placement.onFailure(slot, end.cause());
    }
    if (detected == DetectedBy.START) {
      recovery.onFailedStart();
    }
    if (draft.policy.covers(end)) {
      if (draft.policy.restart().scope() == Restart.Scope.ALL) {
        commonFailure = Optional.of(end);
      }
      return restart(ranks, slot, end).orElse(slot.settled(Outcome.GIVEN_UP));
    }
    if (draft.policy.persistent() && !isFault(end) && detected != DetectedBy.REQUEST) {
      return restarting(
          ranks, slot, draft.wording("the mesh is persistent", "the service is resumed"));
    }
    if (hasLeftWithExternalProc(instance, detected)) {
      return restarting(ranks, slot, "its proc has stopped, and may return");
    }
    boolean finished = detected == DetectedBy.SELF && !end.isFailure();
    return slot.settled(finished ? Outcome.FINISHED : Outcome.FAILED);
  }

  /**
   * Whether the actor was stopped because the application that runs its proc has shut down, and the
   * restart policy has no limit.
   */
  private boolean hasLeftWithExternalProc(Instance instance, DetectedBy detected) {
    Restart restart = draft.policy.restart();
    return restart.isEnabled()
        && restart.isForever()
        && instance.member().host().isEmpty()
        && instance.stop().isEmpty()
        && detected == DetectedBy.REQUEST;
  }

  /** Whether a rolling update that is still running has started {@code instance}. */
  private boolean isUpdated(Instance instance) {
    Rollout rollout = draft.rollout();
    return rollout.isRunning() && !rollout.back() && instance.version() == rollout.target();
  }

  /** Applies the restart policy; empty if the ranks have reached their limit. */
  private Optional<Slot> restart(Ranks ranks, Slot slot, MeshEvent end) {
    Restart policy = draft.policy.restart();
    Cause cause = end.cause();
    // Keys are never given up, and their different messages would give each a slot of its own.
    String message = draft.hasKeys() ? "" : cause.message();
    Verdict verdict =
        cause.isByInput()
            ? slot.history().onInputFailure(policy, message, draft.now)
            : slot.history().onFailure(policy, message, draft.now, draft.observed.jitter());
    if (!verdict.allowed()) {
      draft.announce(Kind.GAVE_UP, ranks, verdict.reason());
      return Optional.empty();
    }
    String when;
    if (verdict.delay() == 0) {
      when = "at once";
    } else if (placement.hasBetterMember(slot)) {
      when = "on another JVM";
    } else {
      when = "in " + stagger(ranks, verdict.delay());
    }
    return Optional.of(
        restarting(ranks, slot, verdict.reason() + ", " + when)
            .with(verdict.history(), draft.now + verdict.delay()));
  }

  /**
   * Spreads the restarts of actors, which may compete for a resource, and describes their delay.
   */
  private String stagger(Ranks ranks, long delay) {
    // Keys have no limit to use up, and are cheaper to plan if they stay together.
    if (!draft.hasActors()
        || draft.hasKeys()
        || draft.policy.restart().scope() == Restart.Scope.ALL) {
      return formatMillis(delay);
    }
    SortedMap<Long, Ranks> groups =
        RestartHistory.stagger(
            ranks, draft.desired.shape().block(0).size(), delay, draft.policy.restart());
    groups.forEach((extra, group) -> staggered.merge(extra, group, Ranks::union));
    String first = formatMillis(delay + groups.firstKey());
    String last = formatMillis(delay + groups.lastKey());
    return first.equals(last) ? first : first + " to " + last;
  }

  private static String formatMillis(long millis) {
    return DurationText.formatForDisplay(Duration.ofMillis(millis));
  }

  private Slot restarting(Ranks ranks, Slot slot, String message) {
    draft.announce(Kind.RESTARTING, ranks, message);
    long since = slot.is(Reason.FAILURE) ? slot.change().orElseThrow().since() : draft.now;
    return slot.begin(
        Change.of(Reason.FAILURE, message, slot.version(), 0, since).at(Stage.STARTING, draft.now));
  }

  // Instances that are running but unhealthy

  private void apply(Fault fault) {
    draft.update(
        fault.ranks(),
        slot -> !slot.is(Stage.REVERTING),
        (ranks, slot) -> {
          boolean isCandidate =
              slot.candidate()
                  .filter(next -> next.incarnation() == fault.incarnation())
                  .isPresent();
          if (isCandidate && (slot.is(Stage.MIGRATING) || slot.is(Stage.VERIFYING))) {
            Slot failed = progress.fail(ranks, slot, fault.cause(), Optional.empty());
            return progress.abandon(ranks, failed, fault.cause());
          }
          if (slot.current().incarnation() == fault.incarnation() && isUpdated(slot.current())) {
            progress.failRollout(fault.cause());
          }
          return slot;
        });
  }
}
