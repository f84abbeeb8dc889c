package dev.vertxmesh.proc.entity;

import dev.vertxmesh.proc.entity.DueCalls.Delivery;
import dev.vertxmesh.protocol.EntityMessages;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicReferenceArray;

/** The shards of one durable name that take stored calls in this JVM. Thread-safe. */
public final class DurableShards implements DueCalls.Entities {

  /** A shard, which may have begun to stop. */
  interface Shard {
    boolean takesStoredCalls();

    void deliver(StoredCallMessage call);
  }

  /** Each poll names the ids that have a stored call, and a statement has limits. */
  private static final int MAX_ROOM = 5_000;

  private final EntityStorage storage;
  private final WriteCounter writes;
  private final AtomicReferenceArray<Shard> shards =
      new AtomicReferenceArray<>(EntityMessages.SHARDS);
  private volatile int room;

  public DurableShards(EntityStorage storage, WriteCounter writes) {
    this.storage = storage;
    this.writes = writes;
  }

  WriteCounter writes() {
    return writes;
  }

  EntityStorage storage() {
    return storage;
  }

  /** Adds a shard of a name that may have {@code atMost} entities in this JVM. */
  void add(int rank, Shard shard, int atMost) {
    room = Math.max(1, Math.min(atMost / 2, MAX_ROOM));
    shards.set(rank, shard);
  }

  void remove(int rank, Shard shard) {
    shards.compareAndSet(rank, shard, null);
  }

  private Shard serving(int rank) {
    Shard shard = shards.get(rank);
    return shard != null && shard.takesStoredCalls() ? shard : null;
  }

  @Override
  public BitSet shards() {
    BitSet ranks = new BitSet();
    for (int rank = 0; rank < shards.length(); rank++) {
      ranks.set(rank, serving(rank) != null);
    }
    return ranks;
  }

  @Override
  public boolean has(String id) {
    return serving(EntityMessages.shardOf(id)) != null;
  }

  @Override
  public int room() {
    return room;
  }

  @Override
  public void deliver(Delivery delivery) {
    Shard shard = serving(EntityMessages.shardOf(delivery.call().receiver().id()));
    if (delivery.isCancelled()) {
      storage.execute(delivery::onDone);
    } else if (shard == null) {
      storage.execute(delivery::onReturned);
    } else {
      shard.deliver(new StoredCallMessage(delivery, storage::execute));
    }
  }
}
