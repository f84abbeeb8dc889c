package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A voter that stores its voter list, and runs procs. */
final class HostRole extends VoterRole {

  private static final Logger LOG = LoggerFactory.getLogger(VotingQuorum.class);
  private static final Duration KILL_TIME = Duration.ofSeconds(1);

  private final VoterStore store;
  private final Duration exitGrace;

  HostRole(Voter self, VoterStore store, Settings settings) {
    super(self, settings.get(MeshSettings.QUORUM_INITIAL_HOSTS));
    this.store = store;
    this.exitGrace = settings.get(MeshSettings.LIFELINE_CLOSE_GRACE).plus(KILL_TIME);
  }

  @Override
  QuorumState newState(Duration now) {
    int founders = Math.max(initialHosts, store.isDamaged() ? 2 : 1);
    return new QuorumState(self, SeatRules.ON_DISK, founders, initialHosts, exitGrace, now);
  }

  @Override
  boolean decidesOn(MeshRecord mesh) {
    return mesh.offerKind().isEmpty();
  }

  @Override
  boolean skipsRound(Supplier<QuorumState> state, Duration askedAt) {
    return false;
  }

  @Override
  boolean fencesItself(QuorumState state, String node) {
    return state.fencing().wasListed(node);
  }

  @Override
  Future<?> onStopped(QuorumState state, boolean isRemoved, Heartbeats heartbeats) {
    if (!isRemoved) {
      LOG.warn("host {} remains in the voter list: {}", self.name(), reason(state));
    }
    return Future.succeededFuture();
  }

  @Override
  Optional<Heartbeat> replyOnceStopped(QuorumState state) {
    return Optional.empty();
  }

  @Override
  String subject() {
    return "host " + self.name();
  }

  @Override
  void logSettled(Roster roster, boolean isLeaving) {
    LOG.info(
        "host {} has version {} of the voter list: {}",
        self.name(),
        roster.settled().version(),
        String.join(", ", names(roster.listed())));
  }

  @Override
  String remedyWithoutList() {
    return "";
  }

  @Override
  String reason(QuorumState state) {
    return state.roster().get().isPresent()
        ? missingVoters(state)
        : "this host has no voter list, and waits for other hosts (%s)"
            .formatted(
                store.isDamaged()
                    ? VoterFile.NAME + " is damaged"
                    : MeshSettings.QUORUM_INITIAL_HOSTS);
  }
}
