package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.runtime.arbitration.Member.Group;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides between groups that reach the arbiter but not each other. The larger one stays, or else
 * the one with the earliest member. A wrong decision costs a failover, but is safe.
 */
final class Contest {

  private final String node;
  private final Timing timing;
  private final Peers peers;

  /** Since when this JVM has outranked each member that it cannot reach. */
  private final Map<String, Duration> aheadSince = new HashMap<>();

  private Duration judgedAt = Timing.NEVER;

  Contest(String node, Timing timing, Peers peers) {
    this.node = node;
    this.timing = timing;
    this.peers = peers;
  }

  Group group(ArbiterRecord record, Duration now) {
    long others =
        peers
            .reached(now)
            .filter(
                ping ->
                    ping.fit() && (ping.established() || record.member(ping.node()).isPresent()))
            .count();
    return new Group((int) others + 1, senior(record, now));
  }

  /** The earliest member that this JVM reaches, or else this JVM. */
  String senior(ArbiterRecord record, Duration now) {
    return record.nodes().stream().filter(other -> reaches(other, now)).findFirst().orElse(node);
  }

  boolean reaches(String other, Duration now) {
    return other.equals(node) || peers.reaches(other, now);
  }

  /** The nodes that this JVM expels now. It expels none if it has to yield to any. */
  List<String> losers(ArbiterRecord record, Group own, Duration now) {
    List<Member> rivals =
        record.members().stream()
            .filter(member -> !member.isExpelled() && !reaches(member.node(), now))
            .toList();
    boolean wins = rivals.stream().allMatch(rival -> outranks(record, own, rival));
    List<String> behind = wins ? rivals.stream().map(Member::node).toList() : List.of();
    boolean wasStalled = Timing.hasPassed(timing.contest(), judgedAt, now);
    judgedAt = now;
    aheadSince.keySet().retainAll(wasStalled ? List.<String>of() : behind);
    behind.forEach(rival -> aheadSince.putIfAbsent(rival, now));
    return behind.stream()
        .filter(rival -> Timing.hasPassed(timing.contest(), aheadSince.get(rival), now))
        .toList();
  }

  private boolean outranks(ArbiterRecord record, Group own, Member rival) {
    Group theirs = rival.group();
    if (own.size() != theirs.size() || record.member(node).isEmpty()) {
      return own.size() > theirs.size();
    }
    int lead = record.seniority(theirs.senior()) - record.seniority(own.senior());
    return lead == 0 ? record.seniority(node) < record.seniority(rival.node()) : lead > 0;
  }
}
