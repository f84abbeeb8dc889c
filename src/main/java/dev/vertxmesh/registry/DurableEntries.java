package dev.vertxmesh.registry;

import io.vertx.core.Future;
import java.util.Optional;
import java.util.function.Function;

/** Small texts by name in an arbiter's record, which outlive all JVMs. Safe from any thread. */
public interface DurableEntries {

  /**
   * Changes an entry within this JVM's tenure, and completes on the caller's context with the
   * stored text. After a failure, the change may or may not have been stored.
   *
   * @param change is called on another thread, and again after each conflict; it may throw
   */
  Future<String> update(String name, Function<Optional<String>, String> change);

  /** The entry as this JVM has last read it. */
  Optional<String> known(String name);

  /** False while the application may have JVMs without the arbiter, which ignore the entries. */
  boolean decidesAlone();
}
