package dev.vertxmesh.quorum;

import dev.vertxmesh.platform.MemberSuspicion;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the quorum timeout to a Hazelcast member that the application has configured. A failover
 * needs the registry, which stalls until Hazelcast has removed the lost member: by default after a
 * minute, and a merge then takes up to five. Explicit settings are respected.
 */
final class MemberTimeouts {

  private static final Logger LOG = LoggerFactory.getLogger(MemberTimeouts.class);
  private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(10);

  /** A JVM that is not frozen answers a new connection within this time. */
  private static final Duration ANSWER_TIME = Duration.ofSeconds(1);

  /** For how long a lost voter is searched for more often than Hazelcast would. */
  private static final Duration SEARCH_PERIOD = Duration.ofMinutes(5);

  private final MemberSuspicion hazelcast;
  private final Duration timeout;
  private final boolean suspects;
  private Duration tickedAt = FailureDetector.NEVER;
  private Duration awakeSince = FailureDetector.NEVER;
  private Duration searchedAt = FailureDetector.NEVER;
  private Duration sweptAt = FailureDetector.NEVER;
  private boolean warned;

  MemberTimeouts(MemberSuspicion hazelcast, Duration timeout) {
    this.hazelcast = hazelcast;
    this.timeout = timeout;
    this.suspects = hazelcast.configuredTimeout().isEmpty();
    hazelcast
        .configuredTimeout()
        .filter(configured -> configured.compareTo(Voter.fencedAfter(timeout)) > 0)
        .ifPresent(
            configured ->
                LOG.warn(
                    "a failover after a power loss waits {} s for Hazelcast. {}",
                    configured.toSeconds(),
                    remedy()));
  }

  private String remedy() {
    return "Set hazelcast.max.no.heartbeat.seconds=%s on every member"
        .formatted(timeout.plusMillis(999).toSeconds());
  }

  void onTick(QuorumState state) {
    FailureDetector peers = state.peers();
    if (tickedAt.compareTo(peers.recently()) < 0) {
      awakeSince = peers.now();
    }
    tickedAt = peers.now();
    if (suspects && peers.hasPassed(awakeSince.plus(timeout))) {
      peers.otherMembers().stream()
          .filter(node -> !peers.peer(node).abstains && !peers.isReachable(node))
          .forEach(node -> suspect(node, peers));
    }
    if (peers.hasPassed(sweptAt.plus(ANSWER_TIME))) {
      sweptAt = peers.now();
      hazelcast.closeUnansweredConnections();
    }
    if (peers.hasPassed(FailureDetector.latest(searchedAt, awakeSince).plus(SEARCH_INTERVAL))
        && (!state.lease().holds() || missesVoter(peers))) {
      searchedAt = peers.now();
      hazelcast.searchForOtherClusters();
    }
  }

  private void suspect(String node, FailureDetector peers) {
    hazelcast.suspect(node, timeout);
    if (!warned && peers.peer(node).isUnseenFor(timeout.multipliedBy(2), peers.now())) {
      warned = true;
      LOG.warn(
          "node {} is unreachable, but Hazelcast has not removed it, which delays failovers. {}",
          node,
          remedy());
    }
  }

  private static boolean missesVoter(FailureDetector peers) {
    return peers.suspects().stream()
        .filter(node -> !peers.isMember(node))
        .map(peers::peer)
        .anyMatch(peer -> peer.deadAt.isEmpty() && !peer.isUnseenFor(SEARCH_PERIOD, peers.now()));
  }
}
