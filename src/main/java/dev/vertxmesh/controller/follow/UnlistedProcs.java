package dev.vertxmesh.controller.follow;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Observed.Target.State;
import dev.vertxmesh.protocol.MeshState;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/** Derives where actors belong if the controller of their procs sends no listing. */
final class UnlistedProcs {

  private UnlistedProcs() {}

  /** The state of each rank of a proc mesh. */
  static IntFunction<State> states(MeshState mesh) {
    ValueMesh<Status> statuses = mesh.byRank();
    return rank -> {
      Status status = statuses.get(rank);
      if (status == Status.RUNNING) {
        return State.READY;
      }
      return status.isTerminated() && !mesh.restarting().contains(rank)
          ? State.ENDED
          : State.PENDING;
    };
  }

  /**
   * Returns the target for one rank of the proc mesh. A proc that is not {@code registered} cannot
   * be used, whatever its controller says.
   */
  static Target target(
      int rank, String id, State state, List<Member> registered, List<Target> known) {
    Optional<Member> found = registered.stream().filter(proc -> proc.rank() == rank).findFirst();
    Member member = found.or(() -> procOf(rank, known)).orElse(new Member(id, "", "", rank, 0));
    Target target = Target.of(member);
    if (state == State.ENDED) {
      return target.with(state, "proc " + id + " has terminated, and is not restarted");
    }
    boolean trustsState = found.isPresent() || (member.name().equals(id) && state != State.READY);
    return target.with(trustsState ? state : State.PENDING, "");
  }

  private static Optional<Member> procOf(int rank, List<Target> targets) {
    return targets.stream().map(Target::member).filter(proc -> proc.rank() == rank).findFirst();
  }
}
