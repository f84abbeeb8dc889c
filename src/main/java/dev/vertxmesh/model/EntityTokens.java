package dev.vertxmesh.model;

/**
 * The fencing tokens of the entities of one shard. Each token of the mesh stands for {@link #BLOCK}
 * of them, so those of a later shard are higher. Only the instances of one id need different
 * tokens, so the ids share a fixed number of counters, and a block lasts for about a million
 * starts.
 */
public final class EntityTokens {

  /** Tokens of a mesh follow the clock in microseconds, so these fit into 63 bits until 2262. */
  public static final int BLOCK = 1_000;

  /** A prime, so that the ids of one shard use all counters. */
  private static final int COUNTERS = 1_021;

  private long meshToken;

  /** Null until the first token of a block. */
  private short[] used;

  public EntityTokens(long meshToken) {
    this.meshToken = requireInRange(meshToken);
  }

  /** How many further instances {@code id} can have before the next {@link #renew}. */
  public int remaining(String id) {
    return used == null ? BLOCK : BLOCK - used[counterOf(id)];
  }

  /** Returns a token above all earlier ones of {@code id}, which must have one remaining. */
  public long next(String id) {
    used = used == null ? new short[COUNTERS] : used;
    return meshToken * BLOCK + used[counterOf(id)]++;
  }

  /** Continues with a later token of the mesh. That of a superseded controller is ignored. */
  public void renew(long later) {
    if (later > meshToken) {
      meshToken = requireInRange(later);
      used = null;
    }
  }

  private static long requireInRange(long meshToken) {
    if (meshToken >= Long.MAX_VALUE / BLOCK) {
      throw new IllegalStateException(
          "the fencing token %s is too high for entities: a clock was set beyond the year 2262"
              .formatted(meshToken));
    }
    return meshToken;
  }

  private static int counterOf(String id) {
    return Math.floorMod(id.hashCode(), COUNTERS);
  }
}
