package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A voter in the JVM of an application, whose vote is lost when it exits. */
final class ApplicationRole extends VoterRole {

  private static final Logger LOG = LoggerFactory.getLogger(VotingQuorum.class);

  private String loggedNames = "";

  ApplicationRole(Voter self, Settings settings) {
    super(self, settings.get(MeshSettings.QUORUM_INITIAL_HOSTS));
  }

  @Override
  QuorumState newState(Duration now) {
    return QuorumState.inMemory(self, initialHosts, now);
  }

  @Override
  boolean decidesOn(MeshRecord mesh) {
    return mesh.offerKind().isPresent();
  }

  @Override
  boolean skipsRound(Supplier<QuorumState> state, Duration askedAt) {
    return state.get().maySkipRound(askedAt);
  }

  @Override
  boolean fencesItself(QuorumState state, String node) {
    return true;
  }

  /**
   * Resigns from the lists in which this JVM remains, because its vote cannot return. That is safe:
   * it votes no more, and its last roster has every list that it has voted for.
   */
  @Override
  Future<?> onStopped(QuorumState state, boolean isRemoved, Heartbeats heartbeats) {
    if (!state.roster().isListed(self.node())) {
      return Future.succeededFuture();
    }
    state.roster().declare(self.node(), Liveness.FORGOTTEN);
    Duration wait = Voter.heartbeatInterval(self.timeout());
    return Future.join(
        state.peers().otherMembers().stream()
            .map(node -> heartbeats.ask(node, state.request(node), wait))
            .toList());
  }

  @Override
  Optional<Heartbeat> replyOnceStopped(QuorumState state) {
    return Optional.of(state.abstention());
  }

  @Override
  String subject() {
    return "JVM " + self.name();
  }

  /** The log of an application gets a list only if its names have changed. */
  @Override
  void logSettled(Roster roster, boolean isLeaving) {
    String names = String.join(", ", names(roster.listed()));
    LOG.debug(
        "host {} has version {} of the voter list: {}",
        self.name(),
        roster.settled().version(),
        names);
    if (!isLeaving && !names.equals(loggedNames)) {
      loggedNames = names;
      LOG.info("the JVMs of the voter list: {}", names);
    }
  }

  @Override
  String remedyWithoutList() {
    return "; to recover from this automatically, supply the list of nodes with MeshOptions.nodes";
  }

  @Override
  String reason(QuorumState state) {
    if (state.roster().get().filter(known -> !known.isVacant()).isEmpty()
        || state.nodes().forbidsQuorum()) {
      return state
          .nodes()
          .obstacle()
          .orElse(
              initialHosts > 1
                  ? "waiting for %s JVMs (%s)"
                      .formatted(initialHosts, MeshSettings.QUORUM_INITIAL_HOSTS)
                  : "the other JVMs have not answered yet");
    }
    if (state.lease().awaitsInitialHosts() || !state.awaitsAdmission()) {
      return missingVoters(state);
    }
    List<String> missing = names(state.roster().unreachableVoters());
    return "this JVM is new, and gets its vote "
        + (missing.isEmpty()
            ? "within seconds"
            : "once the others have stopped waiting for " + String.join(", ", missing));
  }
}
