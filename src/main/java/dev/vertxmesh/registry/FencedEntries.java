package dev.vertxmesh.registry;

import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.Set;

/**
 * The {@link FencedEntry entries} of an application. They outlive their meshes by a week.
 * Thread-safe; futures complete on the caller's context, and fail with {@link
 * ErrorCode#STALE_EPOCH} if the entry was opened with a higher token.
 */
public interface FencedEntries {

  /**
   * The latest text of an entry, which is empty if it has none.
   *
   * @param complete false if a later text may have been lost with the JVMs that held it
   * @param handedOver whether its writer is another JVM that still answers, or has left gracefully
   */
  record Opened(String text, boolean complete, boolean handedOver) {}

  /** Refuses the writes with lower tokens from now on, and then reads the entry. */
  Future<Opened> open(String name, long token);

  /** Replaces the text of an opened entry. A write that fails may still take effect. */
  Future<Void> write(String name, long token, String text);

  /** The entry as this JVM knows it, even without quorum. */
  Optional<FencedEntry> known(String name);

  /** Deletes an entry whose mesh was deleted, unless a later mesh has opened it. */
  Future<Void> remove(FencedEntry last);

  /**
   * Is told regularly which names the application offers. Deletes the other entries once they have
   * expired, or if the arbiter's record is full.
   */
  void retain(Set<String> offered);

  /** The names that take room in the arbiter's record, if there is one. */
  Set<String> recorded();
}
