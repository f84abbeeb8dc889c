package dev.vertxmesh.compat;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Target;
import dev.vertxmesh.reconciler.Observed.Target.State;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/** Derives where actors belong if the controller of their procs sends no listing. */
public final class UnlistedProcs {

  private UnlistedProcs() {}

  /** The state of each rank of a proc mesh. */
  public static IntFunction<State> states(MeshState mesh) {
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
  public static Target target(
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

  /**
   * Returns the target for the successor proc that a host names. The proc is on trial, unless it is
   * an older one to which the actors return. Empty if its rank is not {@code known}.
   */
  public static Optional<Target> successor(LeaveHost request, List<Target> known) {
    LeaveHost.Successor next = request.successor().orElseThrow();
    long incarnation = next.incarnation();
    return procOf(next.rank(), known)
        .map(
            before -> {
              Member proc =
                  new Member(next.proc(), request.host(), before.node(), next.rank(), incarnation);
              State state = incarnation <= before.incarnation() ? State.READY : State.TRIAL;
              return new Target(proc, state, incarnation, request.reason(), 0);
            });
  }

  private static Optional<Member> procOf(int rank, List<Target> targets) {
    return targets.stream().map(Target::member).filter(proc -> proc.rank() == rank).findFirst();
  }
}
