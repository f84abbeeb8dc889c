package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Outcome;

/** Ranks of a call that share a route. Each rank without an outcome is in exactly one part. */
final class Part {

  private final Call call;
  private Ranks ranks;
  private int returnCount;
  private String absentProc = "";

  /**
   * Whether a proc may have received this part. If not, its outcomes are marked as not delivered.
   */
  private boolean sent;

  Part(Call call, Ranks ranks) {
    this.call = call;
    this.ranks = ranks;
  }

  Call call() {
    return call;
  }

  Ranks ranks() {
    return ranks;
  }

  boolean isEmpty() {
    return ranks.isEmpty();
  }

  /** Its share of the memory of the call, whose parts have one body. */
  long heapBytes() {
    return call.heapBytes() * ranks.size() / call.rankCount();
  }

  void onSent() {
    sent = true;
  }

  /** Records that this part was sent, but certainly did not reach an actor. */
  void onUndelivered() {
    sent = false;
  }

  /** Follows a key that a new size of the mesh has given another rank. */
  void followKey() {
    if (!isEmpty()) {
      ranks = call.currentRank().orElse(ranks);
    }
  }

  /** Gives up the only part of a call that needs another route, and returns whether it did. */
  boolean takeBackIfOutdated() {
    boolean outdated = !isEmpty() && call.isOutdated();
    if (outdated) {
      ranks = Ranks.none();
      call.takeBack();
    }
    return outdated;
  }

  /** Moves the ranks that are also in {@code selected} to a new part. */
  Part split(Ranks selected) {
    Part part = new Part(call, remove(selected));
    part.returnCount = returnCount;
    part.sent = sent;
    part.absentProc = absentProc;
    return part;
  }

  /** Completes the ranks of this part that {@code outcome} covers. */
  void settle(Outcome outcome) {
    Ranks settled = remove(outcome.ranks());
    if (!settled.isEmpty()) {
      Outcome narrowed = settled.equals(outcome.ranks()) ? outcome : outcome.at(settled);
      call.add(sent ? narrowed : narrowed.notDelivered());
    }
  }

  /** Completes all of its ranks. */
  void settleAll(Outcome outcome) {
    settle(outcome.at(ranks));
  }

  private Ranks remove(Ranks selected) {
    if (ranks.equals(selected)) {
      ranks = Ranks.none();
      return selected;
    }
    Ranks removed = ranks.intersect(selected);
    ranks = ranks.minus(selected);
    return removed;
  }

  /**
   * Records that this part was returned undelivered, and returns whether that has happened before.
   */
  boolean returnedAgain() {
    return returnCount++ > 0;
  }

  /** Notes that {@code proc} has no address, and returns whether that has happened before. */
  boolean absentAgain(String proc) {
    boolean again = absentProc.equals(proc);
    absentProc = proc;
    return again;
  }
}
