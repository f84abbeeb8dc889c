package dev.vertxmesh.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Outcome;

/** Ranks of a call that share a route. Each rank without an outcome is in exactly one part. */
final class Part {

  private final Call call;
  private Ranks ranks;
  private int returns;
  private String absentProc = "";

  /** Whether a proc may have it. If not, whatever completes it was not delivered. */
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

  void onSent() {
    sent = true;
  }

  /** Notes that it has certainly not reached an actor, although it was sent. */
  void onUndelivered() {
    sent = false;
  }

  /** Moves those of its ranks that are among {@code some} to a new part. */
  Part split(Ranks some) {
    Part part = new Part(call, remove(some));
    part.returns = returns;
    part.sent = sent;
    part.absentProc = absentProc;
    return part;
  }

  /** Completes those of its ranks that {@code outcome} names. */
  void settle(Outcome outcome) {
    Ranks settled = remove(outcome.ranks());
    if (!settled.isEmpty()) {
      Outcome its = settled.equals(outcome.ranks()) ? outcome : outcome.at(settled);
      call.add(sent ? its : its.notDelivered());
    }
  }

  /** Completes all of its ranks. */
  void settleAll(Outcome outcome) {
    settle(outcome.at(ranks));
  }

  private Ranks remove(Ranks some) {
    if (ranks.equals(some)) {
      ranks = Ranks.none();
      return some;
    }
    Ranks removed = ranks.intersect(some);
    ranks = ranks.minus(some);
    return removed;
  }

  /** Notes that no actor took it, and returns whether that has happened before. */
  boolean returnedAgain() {
    return returns++ > 0;
  }

  /** Notes that {@code proc} has no address, and returns whether that has happened before. */
  boolean absentAgain(String proc) {
    boolean again = absentProc.equals(proc);
    absentProc = proc;
    return again;
  }
}
