package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.member.MemberSteps;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Waits until a spawn is prepared and every rank runs. Fails if a rank terminates or does not start
 * in time.
 */
public final class StartupBarrier {

  private static final int MAX_CAUSES = 10;

  private final CurrentMesh mesh;
  private final MemberSteps members;
  private final ControllerContext scope;

  private final Promise<Void> passed = Promise.promise();
  private final List<MeshEvent> refusals = new ArrayList<>();

  private long idleTimer = -1;
  private boolean prepared;

  public StartupBarrier(CurrentMesh mesh, MemberSteps members) {
    this.mesh = mesh;
    this.members = members;
    this.scope = mesh.scope();
  }

  public Future<Void> passed() {
    return passed.future();
  }

  public void prepared() {
    prepared = true;
    onChange();
  }

  /** Lets the spawn continue without waiting for its ranks. */
  public void pass() {
    scope.scheduler().cancel(idleTimer);
    passed.tryComplete();
  }

  public void onChange() {
    scope.scheduler().cancel(idleTimer);
    Ranks ended = ranks(Status::isTerminating).intersect(mesh.desired().wanted());
    if (passed.future().isComplete()) {
      return;
    }
    if (prepared && !mesh.slots().anyMatch(StartupBarrier::isAwaited)) {
      passed.tryComplete();
    } else if (!ended.isEmpty()) {
      fail(
          ErrorCode.FAILED.because(
              notStarted() + scope.vocabulary().named(ended) + " stopped while starting"));
    } else {
      restartIdleTimer();
    }
  }

  /**
   * Whether the spawn still waits for this rank. It does not wait for the actor of a replica that
   * is still standalone, which starts later as a migration.
   */
  private static boolean isAwaited(SlotState slot) {
    return slot.status() != Status.RUNNING
        && slot.outcome() != Slot.Outcome.REMOVED
        && !(slot.is(Reason.MIGRATE) && !slot.current().member().exists());
  }

  private Ranks ranks(Predicate<Status> test) {
    return mesh.ranks(slot -> test.test(slot.status()));
  }

  /** Fails the spawn, because a member did not accept the request to start its ranks. */
  void refused(Placed placed, Throwable failure) {
    Subject subject = scope.subjectOf(placed.instance().member());
    Cause cause = Cause.of(DetectedBy.START, ReplyFailures.describe(failure));
    MeshEvent event = MeshEvent.ended(subject, Status.FAILED, cause, Instant.now());
    refusals.add(new MeshEvent(scope.mesh(), placed.ranks(), event));
    fail(Reports.refusal(subject, failure));
  }

  public void fail(Throwable reason) {
    passed.tryFail(reason);
  }

  /**
   * Explains why the mesh did not start, with the causes of all ranks if ranks or members failed.
   *
   * @param failures the rank failures, including those that occurred while the other ranks were
   *     being stopped
   */
  public Throwable explain(Throwable reason, List<MeshEvent> failures) {
    List<MeshEvent> all = new ArrayList<>(refusals);
    Ranks refused = refusals.stream().map(MeshEvent::ranks).reduce(Ranks.none(), Ranks::union);
    failures.stream()
        .filter(failure -> !failure.isForced() && !refused.containsAll(failure.ranks()))
        .forEach(all::add);
    List<MeshEvent> causes = together(all);
    ErrorCode code = ErrorCode.of(reason).orElse(ErrorCode.FAILED);
    return causes.isEmpty() || code == ErrorCode.CONFLICT
        ? reason
        : code.because(notStarted() + describe(causes, scope.vocabulary()) + logOf(all), causes);
  }

  private String notStarted() {
    return scope.title() + scope.vocabulary().choose(" did not come up: ", " did not start: ");
  }

  private String logOf(List<MeshEvent> failures) {
    return failures.stream()
        .map(MeshEvent::subject)
        .filter(subject -> scope.isService() && subject.kind() == Subject.Kind.PROC)
        .map(subject -> Vocabulary.seeLog(subject.procId()))
        .findFirst()
        .orElse("");
  }

  /** Merges the failures that have the same message. */
  static List<MeshEvent> together(List<MeshEvent> failures) {
    Map<String, MeshEvent> byMessage = new LinkedHashMap<>();
    failures.forEach(
        failure -> byMessage.merge(failure.cause().message(), failure, StartupBarrier::together));
    return List.copyOf(byMessage.values());
  }

  private static MeshEvent together(MeshEvent one, MeshEvent other) {
    MeshEvent event = one.event();
    Subject subject = event.subject();
    if (!subject.equals(other.subject())) {
      subject = new Subject(subject.kind(), one.mesh());
    }
    return new MeshEvent(
        one.mesh(),
        one.ranks().union(other.ranks()),
        new MeshEvent(event.kind(), subject, event.status(), event.cause(), event.time()));
  }

  /**
   * Lists the causes, as in "ranks 0-3: java.lang.ClassNotFoundException: X; rank 4: proc p4: no
   * memory".
   */
  static String describe(List<MeshEvent> causes, Vocabulary vocabulary) {
    String text =
        causes.stream()
            .limit(MAX_CAUSES)
            .map(cause -> describe(cause, vocabulary))
            .collect(Collectors.joining("; "));
    int more = causes.size() - MAX_CAUSES;
    return more > 0 ? text + "; and " + more + " more causes" : text;
  }

  private static String describe(MeshEvent cause, Vocabulary vocabulary) {
    Subject subject = cause.subject();
    boolean isImplied =
        subject.name().equals(cause.mesh())
            || (vocabulary == Vocabulary.SERVICE && subject.kind() != Subject.Kind.HOST);
    return vocabulary.named(cause.ranks())
        + ": "
        + (isImplied ? "" : subject + ": ")
        + cause.cause().message();
  }

  public void close() {
    scope.scheduler().cancel(idleTimer);
  }

  private void restartIdleTimer() {
    scope.scheduler().cancel(idleTimer);
    idleTimer = scope.after(members.startLimit(), this::onIdle);
  }

  private void onIdle() {
    boolean sent = mesh.waiting().isEmpty();
    if (!mesh.canDetectFailures()
        || mesh.startObstacle.isPresent()
        || (sent && scope.kind() != Policy.Kind.ACTORS)) {
      restartIdleTimer();
      return;
    }
    Ranks missing = ranks(status -> status != Status.RUNNING);
    fail(
        ErrorCode.FAILED.because(
            "%snothing changed for %s ms; %s not run. Raise %s if they need longer"
                .formatted(
                    notStarted(),
                    members.startLimit().toMillis(),
                    scope.vocabulary().named(missing) + (missing.size() == 1 ? " does" : " do"),
                    scope.followsService() ? "--start-timeout" : scope.startLimit())));
  }
}
