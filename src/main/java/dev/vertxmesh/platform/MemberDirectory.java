package dev.vertxmesh.platform;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A store in which members register before they join. It may be a copy of another cluster's, and
 * its addresses may be stale, so an entry alone proves nothing. Thread-safe.
 */
public interface MemberDirectory {

  /** The id of this member's registration, which is new for each run. */
  String id();

  /** Registers this member once it answers at that {@code host:port}. Blocks. */
  void register(String address);

  /** Reads the store again, beginning after this call. A failure keeps the latest reading. */
  CompletableFuture<Void> refresh();

  /** Whether the latest reading has a registration with that id. */
  boolean lists(String id);

  /** The addresses of the latest reading, as {@code host:port}. */
  List<String> addresses();
}
