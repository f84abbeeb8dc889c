package dev.vertxmesh.store;

import java.util.function.LongSupplier;

/** Gives the simulation the shipped store in memory, on its own clock. */
public final class MemorySessions {

  private MemorySessions() {}

  public static StoreSession on(LongSupplier millis) {
    return new MemorySession("simulated", millis);
  }
}
