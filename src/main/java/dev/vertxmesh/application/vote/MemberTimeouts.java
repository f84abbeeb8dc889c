package dev.vertxmesh.application.vote;

import dev.vertxmesh.platform.MemberSuspicion;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.quorum.FailureDetector;
import dev.vertxmesh.quorum.QuorumState;
import dev.vertxmesh.quorum.Voter;
import dev.vertxmesh.registry.Neighbours;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  /** By this time, Linux has given up a connection that gets no answer. */
  private static final Duration TCP_RETRY_PERIOD = Duration.ofMinutes(20);

  private final MemberSuspicion hazelcast;
  private final Duration timeout;
  private final boolean suspects;
  private Duration now = FailureDetector.NEVER;
  private Duration awakeSince = FailureDetector.NEVER;
  private Duration searchedAt = FailureDetector.NEVER;
  private Duration sweptAt = FailureDetector.NEVER;
  private Duration strangerLostAt = FailureDetector.NEVER;
  private List<String> members = List.of();

  /** When the former members were lost, by node. */
  private final Map<String, Duration> lostAt = new HashMap<>();

  private final Map<String, Duration> silentSince = new HashMap<>();
  private boolean warned;

  MemberTimeouts(MemberSuspicion hazelcast, Duration timeout) {
    this.hazelcast = hazelcast;
    this.timeout = timeout;
    this.suspects = hazelcast.configuredTimeout().isEmpty();
    if (suspects) {
      LOG.info(
          "for a fast failover, Hazelcast drops a JVM of this application after {} s of silence instead of 60 s. Its locks are then released, and its writes to maps may be lost. To turn that off, set hazelcast.max.no.heartbeat.seconds=60",
          timeout.toSeconds());
    }
    hazelcast
        .configuredTimeout()
        .filter(configured -> configured.compareTo(Voter.fencedAfter(timeout)) > 0)
        .ifPresent(
            configured ->
                LOG.info(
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
    List<String> others = peers.otherMembers();
    apply(
        peers.now(),
        new Neighbours(
            others,
            others.stream().filter(peers::abstains).toList(),
            others.stream()
                .filter(node -> !peers.abstains(node) && !peers.isReachable(node))
                .toList(),
            List.of(),
            !state.lease().holds() || peers.missesVoter(SEARCH_PERIOD)));
  }

  void apply(Duration time, Neighbours neighbours) {
    if (now.plus(timeout.dividedBy(3)).compareTo(time) < 0) {
      awakeSince = time;
    }
    now = time;
    // A JVM that has terminated has no locks or writes to lose, whatever the configuration.
    neighbours.terminated().forEach(node -> hazelcast.suspect(node, Duration.ZERO));
    silentSince.keySet().retainAll(neighbours.silent());
    if (suspects && hasPassed(awakeSince.plus(timeout))) {
      neighbours.silent().forEach(this::suspect);
      neighbours.strangers().forEach(this::suspectStranger);
    }
    reconnectReturned(neighbours.all());
    if (hasPassed(sweptAt.plus(ANSWER_TIME))) {
      sweptAt = now;
      hazelcast.closeUnansweredConnections();
    }
    if (hasPassed(FailureDetector.latest(searchedAt, awakeSince).plus(SEARCH_INTERVAL))
        && (neighbours.mayBeSplit() || !hasPassed(strangerLostAt.plus(SEARCH_PERIOD)))) {
      searchedAt = now;
      hazelcast.searchForOtherClusters();
    }
  }

  private boolean hasPassed(Duration time) {
    return now.compareTo(time) >= 0;
  }

  /** Suspects the voters of other applications too, because all members must agree on a removal. */
  private void suspectStranger(String node) {
    if (hazelcast.hasListener(Addresses.applicationQuorum(node))
        && hazelcast.suspect(node, timeout)) {
      strangerLostAt = now;
    }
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

  private void suspect(String node) {
    hazelcast.suspect(node, timeout);
    if (!warned && hasPassed(silentSince.computeIfAbsent(node, first -> now).plus(timeout))) {
      warned = true;
      LOG.warn(
          "node {} is unreachable, but Hazelcast has not removed it, which delays failovers. {}",
          node,
          remedy());
    }
  }
}
