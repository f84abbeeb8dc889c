package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Status;
import java.util.Optional;

/** One start of a rank. The rank and the incarnation identify it. */
public record Instance(
    Member member, int version, long incarnation, Status status, Optional<Stop> stop)
    implements InstanceState {

  /** Stands in for the instance of a rank that was never started. */
  static final Instance NONE = new Instance(Member.NONE, 0, 0, Status.STOPPED, Optional.empty());

  /** The same instance, after a later run of its host has adopted it. */
  public Instance on(Member successor) {
    return new Instance(successor, version, incarnation, status, stop);
  }

  /** The same instance after its termination, while its proc is undeploying it. */
  Instance unreleased() {
    return new Instance(
        member, version, incarnation, Status.STOPPING, Optional.of(Stop.UNRELEASED));
  }

  /** A copy that equals those of all instances in the same state. */
  Instance anonymous() {
    return new Instance(member, version, 0, status, stop);
  }

  Instance with(Status observed) {
    return new Instance(member, version, incarnation, observed, stop);
  }

  /**
   * Returns a copy that is to be stopped. An earlier stop stays in force, unless {@code how} is a
   * kill.
   */
  Instance stopped(Stop how) {
    return awaits(how)
        ? new Instance(member, version, incarnation, status, Optional.of(how))
        : this;
  }
}
