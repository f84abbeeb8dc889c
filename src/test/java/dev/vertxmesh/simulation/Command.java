package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.AsyncResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A request of the operator, and what is known of its outcome. */
final class Command {

  /** How long a request whose answer is missing may still be on its way. */
  private static final long DOUBT_MILLIS = 90_000;

  sealed interface Request {}

  /** A rolling update; without a version, a rollback. */
  record Roll(Optional<Version> version, int atMost) implements Request {}

  /** A restart; of all ranks if none are named. */
  record Restart(Ranks ranks) implements Request {
    boolean covers(int rank) {
      return ranks.isEmpty() || ranks.contains(rank);
    }
  }

  record Stop(Ranks ranks) implements Request {}

  /** A stop of the whole mesh. */
  record Terminate() implements Request {}

  /** A scaling that results in so many ranks. */
  record Scale(int ranks) implements Request {}

  record Drain(Host host) implements Request {}

  final Request request;
  final long issuedAt;

  /** The instances of all meshes that were running when it was issued. */
  final List<Instance> runningBefore;

  private final Duration deadline;
  private Optional<AsyncResult<?>> outcome = Optional.empty();
  private long answeredAt;
  private boolean doubtful;

  Command(Request request, long issuedAt, Duration deadline, List<Instance> runningBefore) {
    this.request = request;
    this.issuedAt = issuedAt;
    this.deadline = deadline;
    this.runningBefore = runningBefore;
  }

  void complete(AsyncResult<?> result, long now) {
    outcome = Optional.of(result);
    answeredAt = now;
  }

  /** If it was active at {@code time} or later, it may be lost even if it reports success. */
  void doubtSince(long time) {
    doubtful |= mayBeActiveSince(time);
  }

  boolean isAnswered() {
    return outcome.isPresent();
  }

  /** A stop that reports unreachable ranks is still stored, and must hold like a confirmed one. */
  boolean hasFailed() {
    return outcome
        .map(AsyncResult::cause)
        .filter(cause -> !String.valueOf(cause.getMessage()).contains("It stays in force"))
        .isPresent();
  }

  /** Whether its answer says that it has had no effect. */
  boolean isRefused() {
    return failure().contains("Nothing has changed")
        || failure().contains("cannot change: no quorum");
  }

  /** The version of an update whose answer says that it was rolled back. */
  Optional<Version> rolledBack() {
    return request instanceof Roll roll && Rollbacks.isReportedBy(failure())
        ? roll.version()
        : Optional.empty();
  }

  private String failure() {
    return hasFailed() ? String.valueOf(outcome.get().cause().getMessage()) : "";
  }

  /** Whether it has reported success, and no documented limit allows that it is lost. */
  boolean hasSucceeded() {
    return !doubtful && isConfirmed();
  }

  /** Whether it has reported success. An answer at the deadline only reports the progress. */
  boolean isConfirmed() {
    if (!isAnswered() || hasFailed() || answeredAt - issuedAt >= deadline.toMillis()) {
      return false;
    }
    Object reply = outcome.get().result();
    return reply instanceof HostStopped stopped
        ? stopped.failed() == 0
        : !(request instanceof Roll) || state().roll().isEmpty();
  }

  /** The state with which the controller has answered. */
  MeshState state() {
    return (MeshState) outcome.orElseThrow().result();
  }

  /** The time until which it can reach a controller. A command that failed may have done so. */
  private long settledAt() {
    if (!isAnswered()) {
      return Long.MAX_VALUE;
    }
    boolean received = !hasFailed() || ErrorCode.of(outcome.get().cause()).isPresent();
    return received ? answeredAt : answeredAt + DOUBT_MILLIS;
  }

  /** Whether work that it has caused may have been in progress at {@code time} or later. */
  boolean mayBeActiveSince(long time) {
    return !isAnswered()
        || answeredAt + (hasSucceeded() || isRefused() ? 0 : 2 * DOUBT_MILLIS) >= time;
  }

  /** Whether it may have taken effect after {@code other} did. */
  boolean mayFollow(Command other) {
    return this != other && settledAt() >= other.issuedAt;
  }

  /** How long it took to answer. */
  Duration duration() {
    return Duration.ofMillis(answeredAt - issuedAt);
  }

  @Override
  public String toString() {
    String result =
        outcome
            .map(done -> hasFailed() ? "failed: " + done.cause().getMessage() : "is incomplete")
            .orElse("is unanswered");
    return request + " " + (isConfirmed() ? "succeeded" : result);
  }
}
