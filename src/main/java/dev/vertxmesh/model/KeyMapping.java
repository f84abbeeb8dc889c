package dev.vertxmesh.model;

/** How a key selects a rank of an actor mesh. */
public enum KeyMapping {
  /** The key's hash modulo the number of ranks: scaling remaps most keys. The default. */
  MODULO,
  /** Consistent hashing: scaling remaps only the keys of the ranks that are added or removed. */
  CONSISTENT
}
