package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Status;
import java.util.Optional;

/** An {@link Instance} without its incarnation, as many ranks share it. */
public interface InstanceState {

  Member member();

  int version();

  /** As observed; {@link Status#NOT_EXIST} until its member has accepted the start. */
  Status status();

  /** Present once the reconciler wants it to stop. */
  Optional<Stop> stop();

  /** Whether it runs, or may be about to. */
  default boolean isAlive() {
    return !status().isTerminated();
  }

  default boolean isServing() {
    return status() == Status.RUNNING && stop().isEmpty();
  }

  default boolean isStarting() {
    return status().compareTo(Status.RUNNING) < 0 && stop().isEmpty();
  }

  /** Whether {@code how} would be news to it. An earlier stop yields only to a kill. */
  default boolean awaits(Stop how) {
    return isAlive() && stop().filter(earlier -> earlier.kill() || !how.kill()).isEmpty();
  }

  /** Whether it has terminated, and its proc is undeploying it without a stop request. */
  default boolean isUnreleased() {
    return stop().equals(Optional.of(Stop.UNRELEASED));
  }
}
