package dev.vertxmesh.arbiter;

import io.vertx.core.Future;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * A store that keeps one versioned record for each application, and replaces it by compare-and-set.
 * The application's JVMs use the record to agree on who may run its verticles. The arbiter does not
 * interpret the record, and needs no clock.
 *
 * <p>Implement this interface to use another store that has an atomic conditional write.
 */
public interface Arbiter {

  /**
   * Returns a new arbiter that keeps its records in memory, for an application with one JVM and for
   * tests. It decides only among those who share the returned object: <b>two JVMs that share no
   * cluster both run every singleton</b>. In one cluster, the later call for a name fails.
   */
  static Arbiter alone() {
    return new MemoryArbiter();
  }

  /**
   * Opens a session without waiting for the store, which may be unreachable. The session connects
   * when it is used, and again after a failure.
   *
   * @param application the name of the record; names that differ in any way have different records
   */
  Session open(String application);

  /**
   * Opens a session for a further record, which may share the connection of {@code first}. The two
   * are closed together. By default it calls {@link #open}.
   *
   * <p>An application with jobs keeps their state in a second record, so that its renewals stay
   * small. That record's name is the application's, followed by a tab and {@code jobs}. If this
   * method or that session fails, the application keeps everything in one record.
   *
   * @param first a session of this arbiter
   */
  default Session openBeside(Session first, String name) {
    return open(name);
  }

  /**
   * One JVM's access to the record of one application.
   *
   * <p>Any thread may call the methods, also while the application's Vert.x is closing. They do not
   * block. Each future completes within a few seconds, on any thread. It fails with an {@link
   * ArbiterConfigurationException} if a person has to act, and with any other exception during an
   * outage. The session stays usable after either.
   *
   * <p>If the store can answer from a replica, or lose a confirmed write in a failover, <b>a call
   * must fail before the session uses another connection or server</b>. From that failure, the
   * caller knows that it may have missed writes.
   */
  interface Session {

    /** Reads the current record, which is empty if it was never written or has been deleted. */
    Future<Optional<Versioned>> read();

    /**
     * Writes the record atomically, if it has the expected version.
     *
     * <p>If the future fails, the outcome is unknown: the write may have been applied, or may be
     * applied later if the record then has the expected version.
     *
     * @param expectedVersion the version to replace, or empty to create a record if there is none
     * @param text the new content, which is JSON
     * @return the new version; or empty if nothing was written because of a conflict, such as a
     *     record that has changed or has been deleted
     */
    Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text);

    /**
     * Returns the name by which {@link #terminated} knows this run of this JVM. It may be empty at
     * first, and does not change once it is present. By default there is none.
     */
    default Optional<String> identity() {
      return Optional.empty();
    }

    /**
     * Returns those of the given JVMs that are proved to have terminated. Their verticles then fail
     * over without a timeout, so a JVM that is merely unreachable or unknown must not be returned.
     * By default there is no such proof.
     *
     * @param identities the {@link #identity} of each JVM in question
     */
    default Future<Set<String>> terminated(Set<String> identities) {
      return Future.succeededFuture(Set.of());
    }

    /** Releases the session's connections and threads. The record stays, and later calls fail. */
    Future<Void> close();
  }

  /**
   * A record as it was read.
   *
   * @param version an opaque text that is only compared for equality. Each write gets one that no
   *     earlier write had, even if the text is the same, or if the record has been deleted or
   *     restored from a backup in between
   * @param text the content, exactly as it was written
   */
  record Versioned(String version, String text) {

    /** Rejects null. */
    public Versioned {
      Objects.requireNonNull(version, "version");
      Objects.requireNonNull(text, "text");
    }
  }
}
