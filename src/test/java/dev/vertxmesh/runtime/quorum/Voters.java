package dev.vertxmesh.runtime.quorum;

import static java.time.Duration.ofSeconds;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The rules of several voters, on time that is driven by hand. Each node is a letter, and a capital
 * letter is the next run of the same host. The timeout is 15 s, so a voter is fenced after 18 s.
 */
final class Voters {

  static final Duration TIMEOUT = ofSeconds(15);
  static final Duration EXIT_GRACE = ofSeconds(3);

  Duration now = Duration.ZERO;
  int initialHosts = 1;

  private final SeatRules rules;
  private final Map<String, QuorumState> states = new HashMap<>();
  private final Map<String, List<String>> members = new TreeMap<>();
  private final Map<String, Set<String>> nodeLists = new HashMap<>();

  Voters(SeatRules rules) {
    this.rules = rules;
  }

  static List<String> nodes(String letters) {
    return letters.chars().mapToObj(Character::toString).toList();
  }

  /** The hosts have started in the order of the alphabet. */
  Voter voter(String node) {
    String name = node.toLowerCase(Locale.ROOT);
    Instant startedAt = Instant.ofEpochSecond(name.charAt(0));
    return rules == SeatRules.ON_DISK
        ? new Voter(name, name, node, "machine-" + name, "", TIMEOUT.toMillis(), startedAt)
        : Voter.diskless(name, node, "machine-" + name, TIMEOUT, startedAt);
  }

  List<Voter> all(String letters) {
    return nodes(letters).stream().map(this::voter).toList();
  }

  Roster foundedBy(String letters) {
    return Roster.foundedBy(all(letters).get(0), all(letters));
  }

  QuorumState host(String node) {
    return states
        .computeIfAbsent(node, this::start)
        .at(now, members.getOrDefault(node, List.of(node)));
  }

  private QuorumState start(String node) {
    return rules == SeatRules.ON_DISK
        ? new QuorumState(voter(node), rules, initialHosts, initialHosts, EXIT_GRACE, now)
        : QuorumState.inMemory(voter(node), initialHosts, now);
  }

  /** Starts separate clusters, whose voters have all just confirmed each other. */
  void found(String... clusters) {
    connect(clusters);
    for (String cluster : clusters) {
      adopt(cluster, foundedBy(cluster));
    }
    exchangeHeartbeats();
  }

  void adopt(String letters, Roster roster) {
    nodes(letters).forEach(node -> host(node).roster().adopt(roster));
  }

  /** Sets the sides of the network. A node that is on none of them stands still. */
  void connect(String... sides) {
    members.clear();
    for (String side : sides) {
      nodes(side).forEach(node -> members.put(node, nodes(side)));
    }
  }

  /** Sets the list of nodes that these JVMs read from now on. */
  void list(String readers, String names) {
    for (String node : nodes(readers)) {
      host(node).nodes().expect(NameListing.EMPTY);
      nodeLists.put(node, Set.copyOf(nodes(names)));
    }
  }

  /** Lets time pass without heartbeats. */
  void pause(int seconds) {
    now = now.plusSeconds(seconds);
  }

  /** Lets time pass, with heartbeats on each side once a second. */
  void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      pause(1);
      exchangeHeartbeats();
    }
  }

  private void exchangeHeartbeats() {
    for (String node : members.keySet()) {
      QuorumState host = host(node);
      if (host.nodes().beginRequest(host.lease().holds())) {
        host.nodes().onAnswer(new NameListing(nodeLists.get(node)));
      }
      host.peers().otherMembers().forEach(other -> host.onReply(replyTo(node, other), now));
      host.advance();
    }
  }

  Heartbeat replyTo(String node, String other) {
    host(other).onRequest(host(node).request(other));
    return host(other).reply(node);
  }

  void ask(String node, String others) {
    nodes(others).forEach(other -> host(node).onReply(replyTo(node, other), now));
    host(node).advance();
  }

  Roster roster(String node) {
    return host(node).roster().get().orElseThrow();
  }

  /** The voter lists that are in force on a node, the settled one first. */
  List<String> lists(String node) {
    return lists(roster(node));
  }

  static List<String> lists(Roster roster) {
    return roster.lists().stream()
        .map(list -> list.voters().stream().map(Voter::node).collect(Collectors.joining()))
        .toList();
  }

  /** The running nodes that have quorum. */
  String withQuorum() {
    return members.keySet().stream()
        .filter(node -> host(node).lease().holds())
        .collect(Collectors.joining());
  }
}
