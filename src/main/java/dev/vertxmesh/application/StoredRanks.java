package dev.vertxmesh.application;

import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Slots;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks.Running;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.Quorum;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/**
 * Locates the ranks of one mesh in this JVM's replica while its controller does not answer, so that
 * an ask need not wait for a failover. The answer may be outdated, like any route: a proc returns
 * the messages for a rank that has left it. Thread-safe.
 */
public final class StoredRanks {

  /** The record that was decoded last, because many queries may time out together. */
  private volatile Decoded last = new Decoded(new Term(0, 0), -1, Slots.NONE);

  private record Decoded(Term term, long generation, Slots slots) {}

  /**
   * Whether a query has failed because its controller is lost, or has left before a successor has
   * started. The referral of a waiting query does not count, because its rank was not running.
   */
  public static boolean isFailover(Throwable failure, Quorum quorum) {
    return ReplyFailures.isTimeout(failure)
        || ReplyFailures.hasNoConsumer(failure)
        || !quorum.unreachableHosts().isEmpty();
  }

  /** The ranks of the query that were last stored as serving, in JVMs that are reachable. */
  public Future<List<Running>> locate(
      ControllerStore store, Quorum quorum, long epoch, FindRanks query) {
    return store
        .replicated(query.mesh())
        .map(
            found ->
                found
                    .filter(record -> record.epoch() == epoch && quorum.holds())
                    .map(record -> serving(slotsOf(record), quorum.voters(), query))
                    .orElse(List.of()));
  }

  private Slots slotsOf(ControllerRecord record) {
    Decoded known = last;
    if (!known.term().equals(record.term()) || known.generation() != record.generation()) {
      Slots slots = SavedMesh.of(record).state().plan().assignments().slots();
      known = new Decoded(record.term(), record.generation(), slots);
      last = known;
    }
    return known.slots();
  }

  private static List<Running> serving(Slots slots, List<String> reachable, FindRanks query) {
    List<Running> running = new ArrayList<>();
    for (Assignment one : slots.of(query.ranks())) {
      Instance current = one.slot().current();
      String agent = current.member().name();
      if (current.isServing()
          && current.incarnation() > query.after()
          && !agent.equals(query.gone())
          && reachable.contains(current.member().node())) {
        running.add(new Running(agent, one.ranks(), current.incarnation()));
      }
    }
    return running;
  }
}
