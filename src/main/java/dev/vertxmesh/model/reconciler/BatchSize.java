package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Change.Reason;

/**
 * Sizes each batch of a rebalancing by how long the previous one took to stop. Stops that run side
 * by side get large batches. Those that queue, as at a pool, get small ones, because their ranks
 * serve nobody while they wait. Times are in milliseconds.
 */
public final class BatchSize {

  /** How much longer than a single rank a batch should take. */
  private static final long QUEUEING = 2_000;

  private static final int MAX_GROWTH = 4;

  /** For how long the pace still holds after a pause, such as the trial of a new JVM. */
  private static final long MEMORY = 5_000;

  private final int first;
  private int next;

  /** The size of the batch that is stopping; 0 if there is none. */
  private int current;

  private long restingSince = Long.MAX_VALUE;
  private long begunAt;

  /** How long the latest batch of one rank took. */
  private long singleTime;

  /** A shard has many verticles. Of other ranks, a few say more about a new JVM than one. */
  public BatchSize(boolean shards) {
    this.first = shards ? 1 : 4;
    this.next = first;
  }

  public int next(long now) {
    return now - restingSince > MEMORY ? first : next;
  }

  /** Observes the slots after a plan. The {@code busy} ranks say nothing about the pace. */
  public void onPlan(Slots slots, Ranks busy, long now) {
    Ranks moving = slots.ranks(slot -> slot.is(Reason.REBALANCE)).minus(busy);
    int stopping =
        slots.ranks(moving, slot -> slot.awaitsStart() && slot.current().isAlive()).size();
    if (moving.isEmpty()) {
      restingSince = Math.min(restingSince, now);
      current = 0;
      return;
    }
    next = next(now);
    restingSince = Long.MAX_VALUE;
    if (current == 0) {
      current = stopping;
      begunAt = now;
    } else if (stopping == 0) {
      long time = Math.max(1, now - begunAt);
      singleTime = current == 1 ? time : singleTime;
      double growth = Math.min(MAX_GROWTH, (double) (singleTime + QUEUEING) / time);
      next = (int) Math.ceil(current * growth);
      current = 0;
    }
  }
}
