package dev.vertxmesh.model;

import java.nio.charset.StandardCharsets;

/** How a key selects a rank of an actor mesh. */
public enum KeyMapping {
  /** The key's hash modulo the number of ranks: scaling remaps most keys. The default. */
  MODULO,
  /** Consistent hashing: scaling remaps only the keys of the ranks that are added or removed. */
  CONSISTENT;

  /** Spreads hash codes that differ in a few bits only. */
  private static final int HASH_FACTOR = 0x9E3779B9;

  private static final long FNV_OFFSET = 0xCBF29CE484222325L;
  private static final long FNV_PRIME = 0x100000001B3L;
  private static final long JUMP_MULTIPLIER = 2862933555777941757L;

  /** The rank of {@code key} among {@code ranks}; the same on every node and in every version. */
  public int rankOf(String key, int ranks) {
    if (ranks < 1) {
      throw new IllegalArgumentException("a key needs a mesh with at least one rank: scale it up");
    }
    Checks.key(key);
    return switch (this) {
      case MODULO -> modulo(key, ranks);
      case CONSISTENT -> jump(fnv1a(key), ranks);
    };
  }

  private static int modulo(String key, int ranks) {
    int hash = key.hashCode() * HASH_FACTOR;
    return Math.floorMod(hash ^ (hash >>> Short.SIZE), ranks);
  }

  private static long fnv1a(String key) {
    long hash = FNV_OFFSET;
    for (byte next : key.getBytes(StandardCharsets.UTF_8)) {
      hash = (hash ^ Byte.toUnsignedInt(next)) * FNV_PRIME;
    }
    return hash;
  }

  /** Jump consistent hashing: follows the ranks to which the key would move as the mesh grows. */
  private static int jump(long hash, int ranks) {
    long random = hash;
    int rank = 0;
    while (true) {
      random = random * JUMP_MULTIPLIER + 1;
      double next = (rank + 1.0) * (0x1p31 / (double) ((random >>> 33) + 1));
      if (next >= ranks) {
        return rank;
      }
      rank = (int) next;
    }
  }
}
