package dev.vertxmesh.proc.restart;

import dev.vertxmesh.proc.lifecycle.ControllerCalls;
import dev.vertxmesh.proc.lifecycle.Handover;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks.Running;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ReplyFailures;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Learns from a mesh's controller what becomes of the ranks that move away from this JVM. One query
 * covers all of them, and is answered as soon as one runs. Confined to the agent's context.
 */
final class MoveWatch {

  /** How long the controller may keep a query. Ranks that begin to move wait for the next one. */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private final ControllerCalls controller;
  private final Supplier<Map<Integer, WaitingRoom>> moving;
  private boolean asking;
  private boolean due;
  private int refusals;

  /** {@code moving} returns the rooms that await a move, by rank. */
  MoveWatch(ControllerCalls controller, Supplier<Map<Integer, WaitingRoom>> moving) {
    this.controller = controller;
    this.moving = moving;
  }

  void onTick() {
    due = true;
    askIfDue();
  }

  private void askIfDue() {
    if (asking || !due) {
      return;
    }
    Map<Integer, WaitingRoom> asked = moving.get();
    if (asked.isEmpty()) {
      refusals = 0;
      return;
    }
    asking = true;
    due = false;
    SpawnActors any = asked.values().iterator().next().vacatedBy().orElseThrow();
    controller
        .findRanks(any, Handover.ranksOf(asked), PATIENCE)
        .onComplete(
            (found, failure) -> {
              asking = false;
              asked.values().removeIf(room -> !room.awaitsMove());
              if (failure == null) {
                refusals = 0;
                asked.forEach((rank, room) -> onAnswer(found, rank, room));
              } else if (!mayAnswerLater(failure)) {
                asked.values().forEach(WaitingRoom::abandonMove);
              }
              askIfDue();
            });
  }

  private void onAnswer(FoundRanks found, int rank, WaitingRoom room) {
    SpawnActors moved = room.vacatedBy().orElseThrow();
    Optional<Running> running =
        found.running().stream().filter(one -> one.ranks().contains(rank)).findAny();
    if (found.noQuorum().isPresent()
        || found.epoch().orElse(moved.epoch()) != moved.epoch()
        || (running.isEmpty() && !found.coming().contains(rank))) {
      room.abandonMove();
    } else if (running.filter(one -> one.incarnation() > moved.incarnation()).isPresent()) {
      String agent = running.get().agent();
      room.onMoved(held -> controller.passPublished(agent, moved.mesh(), rank, held));
    }
  }

  /** A controller that moves has no address for a moment, and that of a deleted mesh for good. */
  private boolean mayAnswerLater(Throwable failure) {
    return ReplyFailures.isTimeout(failure)
        || ++refusals <= controller.timeout().dividedBy(Held.TICK);
  }
}
