package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** How a host and the JVM of an application differ in running a {@link VotingQuorum}. */
abstract class VoterRole {

  final Voter self;
  final int initialHosts;

  VoterRole(Voter self, int initialHosts) {
    this.self = self;
    this.initialHosts = initialHosts;
  }

  abstract QuorumState newState(Duration now);

  /** Whether the mesh belongs to a cluster of voters in this role. */
  abstract boolean decidesOn(MeshRecord mesh);

  /** Whether to omit the heartbeats that are due, after those of {@code askedAt}. */
  abstract boolean skipsRound(Supplier<QuorumState> state, Duration askedAt);

  /** Whether the voter on {@code node} is known to stop its ranks when its quorum expires. */
  abstract boolean fencesItself(QuorumState state, String node);

  /** Does what remains once this voter has stopped, while it can still send heartbeats. */
  abstract Future<?> onStopped(QuorumState state, boolean isRemoved, Heartbeats heartbeats);

  /** What this voter answers once it has stopped; empty if it answers as before. */
  abstract Optional<Heartbeat> replyOnceStopped(QuorumState state);

  /** How the log refers to this voter. */
  abstract String subject();

  abstract void logSettled(Roster roster, boolean isLeaving);

  /** What to do about unreachable voters if there is no list of nodes, from a semicolon on. */
  abstract String remedyWithoutList();

  /**
   * Explains a missing quorum from the given state. The membership is not read again, because the
   * quorum may be back by then, which would leave the reason empty.
   */
  abstract String reason(QuorumState state);

  /** The reason of a voter that has a voter list. */
  final String missingVoters(QuorumState state) {
    List<String> missing = names(state.roster().unreachableVoters());
    if (state.lease().awaitsInitialHosts()) {
      return ("%s of the %s hosts that %s requires at each start agree on the voter list%s; start the"
              + " others, or restart this host with a lower value")
          .formatted(
              state.lease().agreeingHosts(),
              initialHosts,
              MeshSettings.QUORUM_INITIAL_HOSTS,
              missing.isEmpty() ? "" : " (unreachable: " + String.join(", ", missing) + ")");
    }
    if (missing.isEmpty()) {
      return state.lease().holds() ? "" : "the other hosts have not confirmed this one yet";
    }
    int listed = names(state.roster().get().orElseThrow().listed()).size();
    String remedy =
        missing.stream()
            .distinct()
            .map(name -> "`mesh hosts forget " + name + "`")
            .collect(Collectors.joining(" and ", "; for a host that is certainly down, run ", ""));
    return "%s of %s hosts are unreachable (%s)%s"
        .formatted(
            missing.size(),
            listed,
            String.join(", ", missing),
            state.lease().holds() ? "" : remedyOfList(state.nodes()) + remedy);
  }

  private String remedyOfList(NodeList nodes) {
    return nodes.isExpected()
        ? "; "
            + nodes
                .obstacle()
                .orElse(
                    "they stop counting toward quorum soon after the list of nodes no longer names them")
        : remedyWithoutList();
  }

  /** One name for each vote. Two runs share a vote only if they share a disk. */
  static List<String> names(List<Voter> voters) {
    Map<String, String> bySeat = new LinkedHashMap<>();
    voters.forEach(voter -> bySeat.put(voter.seat(), voter.name()));
    return List.copyOf(bySeat.values());
  }
}
