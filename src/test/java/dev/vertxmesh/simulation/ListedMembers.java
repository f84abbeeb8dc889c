package dev.vertxmesh.simulation;

import dev.vertxmesh.runtime.quorum.ListedAddress;
import dev.vertxmesh.runtime.quorum.NodeSource;
import dev.vertxmesh.runtime.quorum.UnlistedVoters;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The list that one JVM gets from Hazelcast by default. It has the machines of all members, also of
 * other applications and of those that never vote.
 */
final class ListedMembers {

  enum Kind {
    /** It is the same everywhere, as on Kubernetes. */
    COMPLETE,
    /** A name that drops the machines that its reader cannot reach, as in Docker Swarm. */
    REACHABLE,
    /** A name whose first answer the JVM caches for ever. */
    CACHED
  }

  private final Kind kind;
  private final ApplicationJvm reader;
  private final Application application;
  private final Supplier<Set<String>> pods;
  private final UnlistedVoters unlistedVoters;

  /** {@code pods} supplies those of the reader's application, and may lag. */
  ListedMembers(ApplicationJvm reader, Supplier<Set<String>> pods) {
    this.reader = reader;
    this.application = reader.application;
    this.kind = application.memberList;
    Set<String> first = kind == Kind.CACHED ? pods.get() : Set.of();
    this.pods = kind == Kind.CACHED ? () -> first : pods;
    this.unlistedVoters = new UnlistedVoters(reader.settings.get(MeshSettings.QUORUM_TIMEOUT));
  }

  /** Completes once the list has the JVM, which must not vote before. */
  Future<Optional<NodeSource>> admit() {
    read();
    return pods.get().contains(reader.pod)
        ? Future.succeededFuture(Optional.of(source()))
        : reader.jvm.delay(Duration.ofMillis(500)).compose(due -> admit());
  }

  NodeSource source() {
    return NodeSource.ofAddresses(() -> Future.succeededFuture(read()), kind != Kind.COMPLETE);
  }

  private List<ListedAddress> read() {
    Set<String> machines = new TreeSet<>(pods.get());
    machines.addAll(application.frontEnds);
    applications()
        .filter(other -> other != application)
        .forEach(other -> machines.addAll(other.listed()));
    if (kind == Kind.REACHABLE) {
      machines.removeIf(machine -> !reaches(machine));
    }
    Map<String, String> voters =
        members()
            .filter(
                member -> applications().anyMatch(any -> any.hasBegunToVote(member.localNode())))
            .collect(Collectors.toMap(Member::localNode, member -> member.machine.name));
    List<ListedAddress> list =
        machines.stream().map(machine -> at(machine, voters.keySet())).toList();
    return unlistedVoters.addTo(list, voters, reader.jvm.now());
  }

  private boolean reaches(String machine) {
    World world = application.world;
    return world.network.passesMembers(reader.member.machine, world.machine(machine));
  }

  private Stream<Application> applications() {
    return Stream.concat(application.electorate.stream(), application.neighbours.stream());
  }

  private Stream<Member> members() {
    return reader.member.side.members.stream()
        .filter(member -> reader.member.isPresent(member.localNode()));
  }

  private ListedAddress at(String machine, Set<String> allVoters) {
    Set<String> nodes =
        members()
            .filter(member -> member.machine.name.equals(machine))
            .map(Member::localNode)
            .collect(Collectors.toSet());
    Set<String> voters = nodes.stream().filter(allVoters::contains).collect(Collectors.toSet());
    return new ListedAddress(machine, Set.of(machine), !nodes.isEmpty(), nodes, voters);
  }
}
