package dev.vertxmesh.controller.port;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/** Creates the instance reports that the controller infers without an agent. */
public final class Reports {

  private Reports() {}

  /** Reports that the instance has reached a status in which it is alive. */
  public static Report of(Placed placed, Status status) {
    return of(placed, status, Optional.empty(), Evidence.REPORTED);
  }

  public static Report of(
      Placed placed, Status status, Optional<MeshEvent> end, Evidence evidence) {
    Instance instance = placed.instance();
    return new Report(
        placed.ranks(), instance.member(), instance.incarnation(), status, end, evidence);
  }

  public static Report failed(Placed placed, Subject subject, Cause cause, Evidence evidence) {
    MeshEvent end = MeshEvent.ended(subject, Status.FAILED, cause, Instant.now());
    return of(placed, Status.FAILED, Optional.of(end), evidence);
  }

  /** Reports that the instance has stopped at the controller's request. */
  public static Report stopped(Placed placed, Subject subject, String message) {
    Cause cause = Cause.of(DetectedBy.REQUEST, message);
    MeshEvent end = MeshEvent.ended(subject, Status.STOPPED, cause, Instant.now());
    return of(placed, Status.STOPPED, Optional.of(end), Evidence.REPORTED);
  }

  /**
   * Reports that the instance has disappeared for an unknown reason. That is a failure unless it
   * was asked to stop.
   */
  public static Report vanished(Placed placed, Subject subject, String message) {
    return placed.instance().stop().isPresent()
        ? stopped(placed, subject, placed.instance().stop().get().reason())
        : failed(placed, subject, Cause.of(DetectedBy.POLL, message), Evidence.REPORTED);
  }

  /** The event of a termination, synthesized if the agent gave none; empty while the ranks run. */
  public static Optional<MeshEvent> terminationEvent(
      ResourceState state, Supplier<Subject> subject) {
    Status status = state.status();
    if (!status.isTerminated() && status != Status.NOT_EXIST) {
      return Optional.empty();
    }
    Status verdict = status == Status.NOT_EXIST ? Status.STOPPED : status;
    return state
        .event()
        .or(
            () -> {
              String message = "its status is " + status.text() + "; it may have been killed";
              Cause cause = Cause.of(DetectedBy.POLL, message);
              return Optional.of(MeshEvent.ended(subject.get(), verdict, cause, Instant.now()));
            });
  }

  public static Subject host(String name) {
    return new Subject(Subject.Kind.HOST, "host " + name);
  }

  public static Subject proc(String id) {
    return new Subject(Subject.Kind.PROC, "proc " + id);
  }

  public static RuntimeException refusal(Subject agent, Throwable failure) {
    return ErrorCode.of(failure)
        .orElse(ErrorCode.UNAVAILABLE)
        .because(agent + " cannot take part: " + ReplyFailures.describe(failure));
  }
}
