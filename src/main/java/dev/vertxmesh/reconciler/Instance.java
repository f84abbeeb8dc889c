package dev.vertxmesh.reconciler;

import dev.vertxmesh.model.Status;
import java.util.Optional;

/**
 * One start of a rank. The rank and the incarnation identify it.
 *
 * @param status as observed; {@link Status#NOT_EXIST} until its member has accepted the start
 * @param stop present once the reconciler wants it to stop
 */
public record Instance(
    Member member, int version, long incarnation, Status status, Optional<Stop> stop) {

  /** Stands in for the instance of a rank that was never started. */
  static final Instance NONE = new Instance(Member.NONE, 0, 0, Status.STOPPED, Optional.empty());

  /** Marks an instance that its proc undeploys without a stop request. */
  private static final Optional<Stop> UNRELEASED =
      Optional.of(Stop.graceful("it has terminated", 0));

  /** Whether it runs, or may be about to. */
  public boolean isAlive() {
    return !status.isTerminated();
  }

  public boolean isServing() {
    return status == Status.RUNNING && stop.isEmpty();
  }

  public boolean isStarting() {
    return status.compareTo(Status.RUNNING) < 0 && stop.isEmpty();
  }

  /** The same instance, after a later run of its host has adopted it. */
  public Instance on(Member successor) {
    return new Instance(successor, version, incarnation, status, stop);
  }

  /** The same instance after its termination, while its proc is undeploying it. */
  Instance unreleased() {
    return new Instance(member, version, incarnation, Status.STOPPING, UNRELEASED);
  }

  boolean isUnreleased() {
    return stop.equals(UNRELEASED);
  }

  Instance with(Status observed) {
    return new Instance(member, version, incarnation, observed, stop);
  }

  /**
   * Returns a copy that is to be stopped. An earlier stop stays in force, unless {@code how} is a
   * kill.
   */
  Instance stopped(Stop how) {
    return !isAlive() || stop.filter(earlier -> earlier.kill() || !how.kill()).isPresent()
        ? this
        : new Instance(member, version, incarnation, status, Optional.of(how));
  }
}
