package dev.vertxmesh.compat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcListing;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Change.Stage;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Fault;
import dev.vertxmesh.reconciler.Slot;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Migrates actors whose controllers predate {@link ProcListing}. It sends them the {@code
 * leave-host} requests that a host of their release would send.
 */
public final class OlderActorControllers {

  private static final Duration MIGRATION_TIMEOUT = Duration.ofMinutes(5);

  private final Transport client;
  private final Duration stateTimeout;
  private final Map<Move, Future<Void>> moves = new HashMap<>();

  private record Move(String actors, Member from, Member to) {}

  public OlderActorControllers(Transport client, Duration stateTimeout) {
    this.client = client;
    this.stateTimeout = stateTimeout;
  }

  /** Emulates {@code follow-procs}: migrates the actors of each proc that is being replaced. */
  public Future<ProcListing.Progress> follow(
      String actors, ProcListing listing, Assignments procs) {
    List<Move> due = new ArrayList<>();
    for (Assignment one : procs.slots().all()) {
      Slot slot = one.slot();
      if (slot.replacement().isPresent() && !slot.is(Stage.STARTING)) {
        Instance other = slot.is(Stage.REVERTING) ? slot.replacement().get() : slot.current();
        for (int rank : one.ranks().stream().toArray()) {
          Move move =
              new Move(
                  actors, proc(listing, rank, other), listing.procs().get(rank).target().member());
          moves.computeIfAbsent(move, first -> send(listing.mesh(), move, !other.isAlive()));
          due.add(move);
        }
      }
    }
    moves.keySet().removeIf(move -> move.actors().equals(actors) && !due.contains(move));
    MeshQuery query = new MeshQuery(actors);
    return client
        .ask(Addresses.controller(actors), Action.GET_STATE, query, MeshState.class, stateTimeout)
        .map(state -> progress(due, state));
  }

  private static Member proc(ProcListing listing, int rank, Instance instance) {
    String id = InternalNames.proc(listing.mesh(), rank, listing.epoch(), instance.incarnation());
    Member host = instance.member();
    return new Member(id, host.name(), host.node(), rank, instance.incarnation());
  }

  /**
   * Asks the actors' controller to migrate them. The request names the new proc only if it is on
   * the same host; otherwise the controller finds it in the state of the proc mesh.
   */
  private Future<Void> send(String procs, Move move, boolean ended) {
    Member to = move.to();
    Optional<LeaveHost.Successor> successor =
        to.host().equals(move.from().host())
            ? Optional.of(new LeaveHost.Successor(to.name(), to.rank(), to.incarnation(), ended))
            : Optional.empty();
    LeaveHost leave =
        new LeaveHost(
            procs, move.from().host(), "its proc is replaced", MIGRATION_TIMEOUT, successor);
    return client.tell(
        Addresses.controller(move.actors()), Action.LEAVE_HOST, leave, MIGRATION_TIMEOUT);
  }

  private ProcListing.Progress progress(List<Move> due, MeshState state) {
    Ranks.Builder busy = Ranks.builder();
    List<Fault> faults = new ArrayList<>();
    for (Move move : due) {
      Future<Void> answer = moves.get(move);
      Member to = move.to();
      boolean hasLeftOldProc =
          !to.host().equals(move.from().host())
              && state.agents().stream()
                  .noneMatch(place -> place.agent().equals(move.from().name()));
      if (answer == null || (!answer.isComplete() && !hasLeftOldProc)) {
        busy.add(to.rank());
      } else if (ErrorCode.FAILED.matches(answer.cause())) {
        faults.add(new Fault(Ranks.of(to.rank()), to.incarnation(), answer.cause().getMessage()));
      }
    }
    return ProcListing.Progress.of(busy.build(), faults);
  }
}
