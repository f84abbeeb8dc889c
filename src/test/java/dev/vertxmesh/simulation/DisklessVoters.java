package dev.vertxmesh.simulation;

import dev.vertxmesh.application.vote.Votes;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.runtime.storage.MeshStore;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The votes and stores of application hosts, without meshes. A run fails as soon as a JVM with a
 * tenure is reported as fenced, or, given a list of nodes, two clusters have tenures.
 */
final class DisklessVoters {

  private static final Duration TIMEOUT = World.DEFAULTS.get(MeshSettings.QUORUM_TIMEOUT);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  final World world;

  /** The nodes that exist. */
  final Set<String> existing = new TreeSet<>();

  Supplier<Future<Set<String>>> list = this::truth;
  boolean hasList;

  private final Map<String, Node> nodes = new TreeMap<>();
  private int runs;

  /** One run of a JVM. */
  final class Node {
    final Jvm jvm;
    final Member member;
    final NodeQuorum quorum;
    final QuorumFence fence;
    final MeshStore store;
    private boolean leaving;

    private Node(String name) {
      String id = name + "." + ++runs;
      jvm = new Jvm(world.timeline, id);
      member = new Member(id, world.machine(name), jvm);
      fence = new QuorumFence(jvm);
      RegistryClient registry =
          new RegistryClient(world.timeline, world.cluster, member, this::store);
      Transport transport = new SimulatedTransport(world.network, jvm, member, 0, true);
      quorum =
          new NodeQuorum(
              new NodeQuorum.Ports(
                  jvm,
                  transport,
                  member,
                  new Majority(member, registry.voters()),
                  member::nodes,
                  () -> member.side.meshes.list()));
      store =
          MeshStore.inMemory(
              new MeshStore.Ports(
                  jvm.main::execute,
                  jvm,
                  transport,
                  quorum,
                  member,
                  registry.meshes(),
                  registry.controllerMap(),
                  registry::reserveEpoch),
              world.settings,
              name);
    }

    private ControllerStore store() {
      return store;
    }

    private Future<?> start() {
      Voter voter = Voter.diskless(name(), id(), name(), TIMEOUT, world.timeline.instant());
      quorum.watch(this::check);
      jvm.every(CHECK_INTERVAL, this::check);
      return new Votes(
              world.settings, hasList ? Optional.of(() -> list.get()) : Optional.empty(), fence)
          .join(quorum, voter, Optional.empty())
          .compose(joined -> store.start());
    }

    String name() {
      return member.machine.name;
    }

    String id() {
      return member.localNode();
    }

    /** The number of its tenure; 0 without one. */
    long tenure() {
      return fence.tenure().map(QuorumFence.Tenure::number).orElse(0L);
    }

    private void check() {
      if (tenure() == 0) {
        return;
      }
      for (Node other : running()) {
        if (other != this && other.tenure() > 0) {
          if (quorum.fencedFor(other.id()).isPresent()) {
            world.fail(
                Invariant.SINGLE_INSTANCE, "a fenced JVM has a tenure", id() + " on " + other.id());
          }
          if (hasList && !quorum.clusterIds().get(0).equals(other.quorum.clusterIds().get(0))) {
            world.fail(
                Invariant.SINGLE_INSTANCE, "two clusters have tenures", id() + ", " + other.id());
          }
        }
      }
    }

    /** Gives up the vote, and stays a member. */
    Future<Void> leave() {
      world.history.step(id() + " leaves");
      leaving = true;
      return jvm.main.call(() -> quorum.leave().compose(left -> store.stop()));
    }

    Future<Void> shutDown() {
      return leave().onComplete(left -> delete());
    }

    /** Kills the JVM; its node continues to exist. */
    void kill() {
      world.history.step(id() + " exits");
      jvm.exit();
      world.cluster.onExit(member);
    }

    void delete() {
      kill();
      existing.remove(name());
    }

    void powerOff() {
      world.history.step(id() + " loses power");
      jvm.exit();
      existing.remove(name());
    }
  }

  DisklessVoters(World world) {
    this.world = world;
  }

  Future<Set<String>> truth() {
    return Future.succeededFuture(Set.copyOf(existing));
  }

  Node get(String name) {
    return nodes.get(name);
  }

  List<Node> running() {
    return nodes.values().stream().filter(node -> node.jvm.isAlive() && !node.leaving).toList();
  }

  /** Starts JVMs at the same moment, without waiting for them. */
  void launch(String... names) {
    for (String name : names) {
      Node node = new Node(name);
      world.history.step("start " + node.id());
      existing.add(name);
      nodes.put(name, node);
      world.cluster.join(node.member);
      node.jvm.main.call(node::start);
    }
  }

  /** Starts JVMs, one after the other. */
  void start(String... names) {
    for (String name : names) {
      launch(name);
      converge();
    }
  }

  /** Waits until all JVMs have a tenure under the same roster, and returns how long that took. */
  Duration converge() {
    long begun = world.timeline.now();
    world.await("one cluster", this::isConverged);
    return Duration.ofMillis(world.timeline.now() - begun);
  }

  private boolean isConverged() {
    List<Node> all = running();
    Set<String> ids = all.stream().map(Node::id).collect(Collectors.toSet());
    return all.stream()
            .allMatch(
                node ->
                    node.tenure() > 0 && node.quorum.roster().equals(all.get(0).quorum.roster()))
        && all.stream()
            .allMatch(
                node ->
                    Set.copyOf(node.quorum.voters()).equals(ids)
                        && node.quorum.unreachableHosts().isEmpty()
                        && !node.quorum.awaitsCatchUp());
  }
}
