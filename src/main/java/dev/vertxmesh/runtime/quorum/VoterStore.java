package dev.vertxmesh.runtime.quorum;

import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Stores the roster of a voting host, and reads the rosters and locks of other hosts on the same
 * machine.
 */
public interface VoterStore {

  /**
   * A roster, and the run of the host that stored it.
   *
   * @param former the last roster of each cluster that the host has left; absent if there is none
   */
  record Stored(Voter host, Roster roster, Optional<List<Roster>> former) {

    public Stored {
      Objects.requireNonNull(host, "host");
      Objects.requireNonNull(roster, "roster");
      former = former.filter(all -> !all.isEmpty()).map(List::copyOf);
    }
  }

  /** The store of a host without a disk, whose vote never outlives its memory. */
  record None() implements VoterStore {
    @Override
    public Optional<Stored> restored() {
      return Optional.empty();
    }

    @Override
    public Future<Void> save(Stored stored) {
      return Future.succeededFuture();
    }

    @Override
    public Future<Optional<Roster>> rosterOf(Voter other) {
      return Future.succeededFuture(Optional.empty());
    }

    @Override
    public Future<Boolean> hasReleasedLock(Voter other) {
      return Future.succeededFuture(false);
    }

    @Override
    public Future<Void> close() {
      return Future.succeededFuture();
    }
  }

  /** The state last stored by an earlier run of this host. */
  Optional<Stored> restored();

  /**
   * Whether the file of an earlier run is unreadable. Other hosts may then still have the roster.
   */
  default boolean isDamaged() {
    return false;
  }

  /** Completes once {@code stored} would survive a power loss. Writes keep their order. */
  Future<Void> save(Stored stored);

  /** The roster in the state directory of {@code other}, if that is on this machine. */
  Future<Optional<Roster>> rosterOf(Voter other);

  /** Whether {@code other} ran on this machine, and its lock has been released. */
  Future<Boolean> hasReleasedLock(Voter other);

  /** Releases the lock of this host, after the last write. */
  Future<Void> close();
}
