package dev.vertxmesh.runtime.arbitration;

import static dev.vertxmesh.runtime.arbitration.Timing.NEVER;
import static dev.vertxmesh.runtime.arbitration.Timing.hasPassed;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The other nodes of this JVM's cluster, and what their pings have shown. */
final class Peers {

  final Probes probes;
  private final Timing timing;
  private final Map<String, Peer> peers = new TreeMap<>();

  private static final class Peer {
    Optional<Ping> ping = Optional.empty();
    Optional<String> identity = Optional.empty();
    Duration receivedAt = NEVER;
  }

  Peers(Timing timing) {
    this.timing = timing;
    this.probes = new Probes(timing);
  }

  void setNodes(List<String> nodes) {
    peers.keySet().retainAll(nodes);
    nodes.forEach(node -> peers.computeIfAbsent(node, added -> new Peer()));
  }

  /** Records a ping, and returns false if its sender is not in the cluster. */
  boolean onPing(Ping ping, Duration now) {
    Peer peer = peers.get(ping.node());
    if (peer != null) {
      peer.ping = Optional.of(ping);
      peer.receivedAt = now;
      identify(ping.node(), ping.identity());
    }
    return peer != null;
  }

  /** Marks a node as a JVM of the application. Its identity is "" while it has none. */
  void identify(String node, String identity) {
    Peer peer = peers.get(node);
    if (peer != null && peer.identity.orElse("").isEmpty()) {
      peer.identity = Optional.of(identity);
    }
  }

  Optional<String> identity(String node) {
    return Optional.ofNullable(peers.get(node)).flatMap(peer -> peer.identity);
  }

  List<String> nodes() {
    return List.copyOf(peers.keySet());
  }

  boolean isPresent(String node) {
    return peers.containsKey(node);
  }

  Optional<Ping> latest(String node) {
    return Optional.ofNullable(peers.get(node)).flatMap(peer -> peer.ping);
  }

  /** The latest ping of each node that has sent one. */
  private Stream<Ping> all() {
    return peers.values().stream().flatMap(peer -> peer.ping.stream());
  }

  boolean isSilentFor(Duration time, String node, Duration now) {
    return !isPresent(node) || hasPassed(time, peers.get(node).receivedAt, now);
  }

  /** Whether the pings of that node arrive. One of them may be lost. */
  boolean receives(String node, Duration now) {
    return !isSilentFor(round().plus(timing.recent()).minus(timing.round(1)), node, now);
  }

  /** Whether pings arrive in both directions, and the event bus works too. */
  boolean reaches(String node, Duration now) {
    return receives(node, now) && latest(node).orElseThrow().receives() && !probes.isLost(node);
  }

  Stream<Ping> received(Duration now) {
    return all().filter(ping -> receives(ping.node(), now));
  }

  Stream<Ping> reached(Duration now) {
    return all().filter(ping -> reaches(ping.node(), now));
  }

  boolean isOverdue(String node, Duration now) {
    return isSilentFor(round().plus(timing.pulse()), node, now);
  }

  Duration round() {
    return timing.round(peers.size() + 1);
  }
}
