package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.Lan;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import ledger.Entry.Kind;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Voters behind one DNS name, whose answers change. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class ChangingNamesIT {

  private static final String NAME = "shop.test";
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  @AutoClose private Fleet fleet;
  private NameServer server;
  private final List<String> published = new CopyOnWriteArrayList<>();
  private volatile String cutOff = "";

  @BeforeEach
  void createFleet() throws IOException {
    fleet = new Fleet("changing-name", 5, 3).withQuorumTimeout(TIMEOUT).withNameServer();
    fleet.property("sun.net.inetaddr.ttl", 1);
    fleet.property("hazelcast.max.no.heartbeat.seconds", 10);
    server = new NameServer(fleet.here(), this::resolve);
  }

  @AfterEach
  void stopServer() {
    server.close();
  }

  /** As in Docker Swarm, each side of a partition gets its own machines. */
  private List<String> resolve(String client, String name) {
    return published.stream()
        .filter(address -> name.equals(NAME) && address.equals(cutOff) == client.equals(cutOff))
        .toList();
  }

  private void useKubernetes() {
    fleet
        .inPods()
        .set("discovery", "kubernetes")
        .property("hazelcast.kubernetes.service-dns", NAME);
  }

  private List<Node> start(String... names) {
    List<Lan.Machine> machines = Stream.generate(fleet::nextMachine).limit(names.length).toList();
    machines.forEach(machine -> published.add(machine.address()));
    List<Node> nodes =
        Stream.iterate(0, index -> index < names.length, index -> index + 1)
            .map(index -> fleet.launch(names[index], machines.get(index)))
            .toList();
    fleet.load();
    fleet.awaitSettled();
    return nodes;
  }

  private void remove(Node node) {
    fleet.kill(node);
    published.remove(node.machine().address());
  }

  private void separate(Node one) {
    fleet.exclude(one);
    fleet.nodes().forEach(other -> one.machine().block(other.machine().address(), "drop"));
  }

  private void assertStaysWithoutQuorum(Node node) {
    fleet.await(
        () ->
            assertThat(fleet.audit.problem(node, "readiness"))
                .contains("a DNS name may omit JVMs that still run"));
    fleet.awaitSettled();
    int mark = fleet.audit.mark();
    // A list that is trusted lets a JVM forget its voters within eight timeouts.
    Awaitility.await()
        .during(TIMEOUT.multipliedBy(8))
        .atMost(TIMEOUT.multipliedBy(10))
        .until(() -> fleet.audit.since(mark, node, "billing", Kind.STARTED).isEmpty());
    fleet.audit.assertNeverTwo();
  }

  @Test
  void nameThatShrinksOnBothSidesGivesOnlyTheMajorityQuorum() throws IOException {
    fleet.withKeys().set("members", NAME + ":5701");
    Node lone = start("a", "b", "c").get(0);

    separate(lone);
    cutOff = lone.machine().address();
    assertStaysWithoutQuorum(lone);

    cutOff = "";
    lone.machine().unblock();
    fleet.expect(lone);
    fleet.awaitSettled();
    fleet.audit.assertNeverTwo();
  }

  @Test
  void podThatCachesNamesForEverGainsNoQuorum() {
    useKubernetes();
    fleet.property("sun.net.inetaddr.ttl", -1);
    Node first = start("a").get(0);
    start("b", "c");
    fleet.await(() -> assertThat(first.output()).containsPattern("voter list: .*, .*, "));

    separate(first);

    assertStaysWithoutQuorum(first);
  }

  @Test
  void killedContainersAreReplacedWithoutAnOperator() throws IOException {
    fleet.withKeys().set("members", NAME + ":5701");
    start("a", "b", "c").subList(0, 2).forEach(this::remove);

    start("d", "e");

    fleet.audit.assertNeverTwo();
  }

  @Test
  void lastPodContinuesOnceTheOthersAreKilledAndDeleted() {
    useKubernetes();
    start("a", "b", "c").subList(0, 2).forEach(this::remove);

    fleet.awaitSettled();

    fleet.audit.assertNeverTwo();
  }
}
