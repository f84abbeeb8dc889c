package dev.vertxmesh.application.vote;

import dev.vertxmesh.platform.MemberSuspicion;
import dev.vertxmesh.registry.Neighbours;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import dev.vertxmesh.runtime.quorum.QuorumState;
import dev.vertxmesh.runtime.quorum.Voter;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Helps Hazelcast to follow a failover, which needs the registry. A JVM that has terminated is
 * removed at once, and a cluster that has split merges sooner. A silent member is left to
 * Hazelcast's own timeout, because an earlier removal would split the application's maps and locks.
 */
final class MemberTimeouts {

  private static final Logger LOG = LoggerFactory.getLogger(MemberTimeouts.class);
  private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(10);

  /** A JVM that is not frozen answers a new connection within this time. */
  private static final Duration ANSWER_TIME = Duration.ofSeconds(1);

  /** For how long a lost voter is searched for more often than Hazelcast would. */
  private static final Duration SEARCH_PERIOD = Duration.ofMinutes(5);

  /** By this time, Linux has given up a connection that gets no answer. */
  private static final Duration TCP_RETRY_PERIOD = Duration.ofMinutes(20);

  private final MemberSuspicion hazelcast;
  private final Duration timeout;
  private Duration now = FailureDetector.NEVER;
  private Duration awakeSince = FailureDetector.NEVER;
  private Duration searchedAt = FailureDetector.NEVER;
  private Duration sweptAt = FailureDetector.NEVER;
  private List<String> members = List.of();

  /** When the former members were lost, by node. */
  private final Map<String, Duration> lostAt = new HashMap<>();

  MemberTimeouts(MemberSuspicion hazelcast, Duration timeout) {
    this.hazelcast = hazelcast;
    this.timeout = timeout;
    if (hazelcast.heartbeatTimeout().compareTo(Voter.fencedAfter(timeout)) > 0) {
      LOG.info(
          "a failover after a power loss waits {} s for Hazelcast. For a faster one, set"
              + " hazelcast.max.no.heartbeat.seconds={} on every member. A partition of that length"
              + " then also splits the application's own maps and locks",
          hazelcast.heartbeatTimeout().toSeconds(),
          timeout.plusMillis(999).toSeconds());
    }
  }

  void onTick(QuorumState state) {
    FailureDetector peers = state.peers();
    List<String> others = peers.otherMembers();
    apply(
        peers.now(),
        new Neighbours(
            others,
            others.stream().filter(peers::abstains).toList(),
            List.of(),
            !state.lease().holds()
                || peers.missesVoter(SEARCH_PERIOD)
                || state.nodes().missesMember()));
  }

  void apply(Duration time, Neighbours neighbours) {
    if (now.plus(timeout.dividedBy(3)).compareTo(time) < 0) {
      awakeSince = time;
    }
    now = time;
    // A JVM that has terminated has no locks or writes to lose, whatever the configuration.
    neighbours.terminated().forEach(hazelcast::suspect);
    reconnectReturned(neighbours.all());
    if (hasPassed(sweptAt.plus(ANSWER_TIME))) {
      sweptAt = now;
      hazelcast.closeUnansweredConnections();
    }
    if (hasPassed(FailureDetector.latest(searchedAt, awakeSince).plus(SEARCH_INTERVAL))
        && neighbours.mayBeSplit()) {
      searchedAt = now;
      hazelcast.searchForOtherClusters();
    }
  }

  private boolean hasPassed(Duration time) {
    return now.compareTo(time) >= 0;
  }

  private void reconnectReturned(List<String> present) {
    if (members.equals(present)) {
      return;
    }
    members.stream().filter(node -> !present.contains(node)).forEach(node -> lostAt.put(node, now));
    members = present;
    for (String node : members) {
      if (lostAt.remove(node) != null) {
        hazelcast.reconnect(node);
      }
    }
    lostAt.values().removeIf(time -> hasPassed(time.plus(TCP_RETRY_PERIOD)));
  }
}
