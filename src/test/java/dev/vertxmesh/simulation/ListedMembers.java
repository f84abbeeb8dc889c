package dev.vertxmesh.simulation;

import dev.vertxmesh.quorum.ListedAddress;
import dev.vertxmesh.quorum.NodeSource;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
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

  private final ApplicationJvm reader;
  private final Application application;
  private final Supplier<Set<String>> pods;

  /** {@code pods} supplies those of the reader's application, and may lag. */
  ListedMembers(ApplicationJvm reader, Supplier<Set<String>> pods) {
    this.reader = reader;
    this.application = reader.application;
    this.pods = pods;
  }

  /** Completes once the list has the JVM, which must not vote before. */
  Future<Optional<NodeSource>> admit() {
    return pods.get().contains(reader.pod)
        ? Future.succeededFuture(
            Optional.of(NodeSource.ofAddresses(() -> Future.succeededFuture(read()))))
        : reader.jvm.delay(Duration.ofMillis(500)).compose(due -> admit());
  }

  private List<ListedAddress> read() {
    Set<String> machines = new TreeSet<>(pods.get());
    machines.addAll(application.frontEnds);
    applications()
        .filter(other -> other != application)
        .forEach(other -> machines.addAll(other.listed()));
    return machines.stream().map(this::at).toList();
  }

  private Stream<Application> applications() {
    return Stream.concat(application.electorate.stream(), application.neighbours.stream());
  }

  private ListedAddress at(String machine) {
    Set<String> nodes =
        reader.member.side.members.stream()
            .filter(member -> member.machine.name.equals(machine))
            .map(Member::localNode)
            .filter(reader.member::isPresent)
            .collect(Collectors.toSet());
    Set<String> voters =
        nodes.stream()
            .filter(node -> applications().anyMatch(any -> any.hasBegunToVote(node)))
            .collect(Collectors.toSet());
    return new ListedAddress(machine, Set.of(machine), !nodes.isEmpty(), nodes, voters);
  }
}
