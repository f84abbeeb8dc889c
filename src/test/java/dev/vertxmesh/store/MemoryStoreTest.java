package dev.vertxmesh.store;

class MemoryStoreTest extends StoreContract {

  private final MemoryStore store = EntityStore.inMemory();

  @Override
  EntityStore store() {
    return store;
  }
}
