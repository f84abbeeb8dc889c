package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.protocol.Addresses;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The rules of the quorum that depend on whether a vote outlives the exit of its voter. */
enum SeatRules {

  /** A host keeps its seat on its disk, and takes it again when it restarts. */
  ON_DISK {
    @Override
    String heartbeatAddress(String node) {
      return Addresses.quorum(node);
    }

    @Override
    boolean mayHaveVotedBefore() {
      return true;
    }

    @Override
    boolean mayReplace(Voter newcomer, Voter silent) {
      return silent.name().equals(newcomer.name());
    }

    @Override
    Stream<String> distinguish(Stream<Voter> voters, Predicate<String> isMember) {
      return voters.map(Voter::name);
    }
  },

  /** Each run of an application's JVM has a new seat, which is lost with it. */
  IN_MEMORY {
    @Override
    String heartbeatAddress(String node) {
      return Addresses.applicationQuorum(node);
    }

    @Override
    boolean mayHaveVotedBefore() {
      return false;
    }

    /** A replacement may have another name and address. */
    @Override
    boolean mayReplace(Voter newcomer, Voter silent) {
      return true;
    }

    @Override
    Stream<String> distinguish(Stream<Voter> voters, Predicate<String> isMember) {
      return voters.map(Voter::node).filter(isMember);
    }

    /** Our own heartbeat may have found no handler because the peer was still starting. */
    @Override
    void onRequest(Peer sender, Duration now) {
      sender.requestedAt = now;
      sender.abstains = false;
    }

    /** An application may outlive its host. */
    @Override
    boolean hasDeparted(Supplier<Peer> member) {
      return member.get().abstains;
    }

    /** A voter that crashes never returns, so it must not be needed too soon. */
    @Override
    boolean delaysAdmission(BooleanSupplier isRisky) {
      return isRisky.getAsBoolean();
    }

    @Override
    boolean ignoresLateVoter() {
      return true;
    }

    /** A list whose voters are all gone needs no votes, so only a founder may continue it. */
    @Override
    boolean mayChange(Roster current, BooleanSupplier isFounder) {
      return !current.isVacant() || isFounder.getAsBoolean();
    }

    @Override
    boolean speaksAsNewcomer(String self, Optional<Roster> roster) {
      return roster.filter(known -> known.settled().contains(self)).isEmpty();
    }
  };

  abstract String heartbeatAddress(String node);

  /** Whether an earlier run may have given votes with this seat. */
  abstract boolean mayHaveVotedBefore();

  /** Whether the silent voter may be a dead predecessor of the newcomer. */
  abstract boolean mayReplace(Voter newcomer, Voter silent);

  /** Maps the runs that count for the initial hosts to texts that are equal for the same host. */
  abstract Stream<String> distinguish(Stream<Voter> voters, Predicate<String> isMember);

  void onRequest(Peer sender, Duration now) {}

  /** Whether a voter has gone although its node is still a member. */
  boolean hasDeparted(Supplier<Peer> member) {
    return false;
  }

  /** Whether a newcomer that replaces nobody must still wait for its vote. */
  boolean delaysAdmission(BooleanSupplier isRisky) {
    return false;
  }

  boolean mayChange(Roster current, BooleanSupplier isFounder) {
    return true;
  }

  /** Whether {@link QuorumState#ignores} applies. */
  boolean ignoresLateVoter() {
    return false;
  }

  /** Whether this voter spreads changes in a large cluster, because it is not settled in it yet. */
  boolean speaksAsNewcomer(String self, Optional<Roster> roster) {
    return false;
  }
}
