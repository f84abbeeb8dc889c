package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.Lan;
import dev.vertxmesh.real.RealCluster;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import ledger.Entry.Kind;
import ledger.PlainClient;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** JVMs with neither an arbiter nor {@code MeshOptions.nodes}, which follow Hazelcast's list. */
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class DiscoveredNodesIT {

  private static final String WAITING = "waiting for the listed nodes ";

  @AutoClose private Fleet fleet;
  private Optional<Vertx> apiServer = Optional.empty();
  private volatile List<Lan.Machine> published = List.of();

  enum Discovery {
    MEMBERS,
    DNS_NAME,
    KUBERNETES_DNS,
    KUBERNETES_API
  }

  @AfterEach
  void stopApiServer() {
    apiServer.ifPresent(vertx -> vertx.close().await());
  }

  private void createFleet(String name, int machines) throws IOException {
    fleet = new Fleet(name, machines, 3).withQuorumTimeout(Duration.ofSeconds(8));
    fleet.property("hazelcast.heartbeat.interval.seconds", 1);
    fleet.property("hazelcast.max.no.heartbeat.seconds", 10);
  }

  @Tag("full")
  @ParameterizedTest
  @EnumSource
  void nothingRunsTwiceWhenJvmsStartApart(Discovery discovery) throws Exception {
    createFleet("discovered", 5);
    List<Lan.Machine> machines = Stream.generate(fleet::nextMachine).limit(3).toList();
    use(discovery, machines);

    Lan.Machine first = machines.get(0);
    separate(first, machines.subList(1, 3));
    Node survivor = fleet.launch("a", first);
    List<Node> old = launch(machines.subList(1, 3), "b", "c");
    awaitLine(survivor, WAITING, machines.get(1).address(), machines.get(2).address());
    old.forEach(node -> awaitLine(node, WAITING, first.address()));
    assertThat(fleet.audit.since(0, "billing", Kind.STARTED)).isEmpty();
    first.unblock();
    settle();

    old.forEach(node -> fleet.terminate(List.of(node)));
    List<Lan.Machine> next =
        discovery == Discovery.MEMBERS
            ? machines.subList(1, 3)
            : List.of(fleet.nextMachine(), fleet.nextMachine());
    publish(List.of(first, next.get(0), next.get(1)));
    fleet.awaitSettled();
    separate(first, next);
    int replaced = fleet.audit.mark();
    launch(next, "d", "e").forEach(node -> awaitLine(node, WAITING, first.address()));
    fleet.awaitEntry(fleet.audit.mark(), survivor, "billing", Kind.ANSWERED);
    assertThat(fleet.audit.since(replaced, "billing", Kind.STARTED, Kind.STOPPED)).isEmpty();
    first.unblock();
    settle();

    fleet.nodes().forEach(fleet::kill);
    launch(published, "f", "g", "h");
    settle();
    fleet.audit.assertNeverTwo();
  }

  private void use(Discovery discovery, List<Lan.Machine> machines) throws Exception {
    publish(machines);
    fleet.property("jdk.net.hosts.file", hosts()).property("sun.net.inetaddr.ttl", 1);
    switch (discovery) {
      case MEMBERS ->
          fleet.set(
              "members",
              machines.stream().map(one -> one.address() + ":5701").collect(joining(",")));
      case DNS_NAME -> fleet.withKeys().set("members", "shop:5701");
      case KUBERNETES_DNS ->
          fleet.set("discovery", "kubernetes").property("hazelcast.kubernetes.service-dns", "shop");
      case KUBERNETES_API -> useApiServer();
    }
  }

  private Path hosts() {
    return fleet.directory.resolve("hosts");
  }

  /** Makes these machines the addresses of the name {@code shop}, and the pods. */
  private void publish(List<Lan.Machine> machines) throws IOException {
    published = machines;
    List<String> lines = machines.stream().map(one -> one.address() + " shop").toList();
    Path draft = Files.write(fleet.directory.resolve("hosts.part"), lines);
    Files.move(draft, hosts(), StandardCopyOption.ATOMIC_MOVE);
  }

  private void useApiServer() throws IOException, GeneralSecurityException {
    apiServer = Optional.of(Vertx.vertx());
    int port =
        apiServer
            .get()
            .createHttpServer()
            .requestHandler(this::listPods)
            .listen(0, fleet.here())
            .await()
            .actualPort();
    KeyStore keys = KeyStore.getInstance(fleet.keys().toFile(), "changeit".toCharArray());
    byte[] certificate = keys.getCertificate(keys.aliases().nextElement()).getEncoded();
    fleet
        .set("discovery", "kubernetes")
        .property("hazelcast.kubernetes.kubernetes-master", "http://" + fleet.here() + ":" + port)
        .property("hazelcast.kubernetes.namespace", "test")
        .property("hazelcast.kubernetes.api-token", "test")
        .property(
            "hazelcast.kubernetes.ca-certificate",
            "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----"
                .formatted(Base64.getEncoder().encodeToString(certificate)))
        .property("hazelcast.kubernetes.pod-label-name", "app")
        .property("hazelcast.kubernetes.pod-label-value", "shop");
  }

  private void listPods(HttpServerRequest request) {
    if (!request.path().equals("/api/v1/namespaces/test/pods")) {
      request.response().setStatusCode(404).end(JsonObject.of("reason", "NotFound").encode());
      return;
    }
    List<JsonObject> pods =
        published.stream()
            .map(
                machine ->
                    JsonObject.of(
                        "metadata", JsonObject.of("name", "shop-" + machine.number()),
                        "spec", JsonObject.of("containers", JsonArray.of()),
                        "status", JsonObject.of("podIP", machine.address())))
            .toList();
    request.response().end(JsonObject.of("items", new JsonArray(pods)).encode());
  }

  private static void separate(Lan.Machine one, List<Lan.Machine> others) {
    others.forEach(other -> one.block(other.address(), "reject with tcp reset"));
  }

  private List<Node> launch(List<Lan.Machine> machines, String... names) {
    return Stream.iterate(0, index -> index < names.length, index -> index + 1)
        .map(index -> fleet.launch(names[index], machines.get(index)))
        .toList();
  }

  private void settle() {
    fleet.load();
    fleet.awaitSettled();
  }

  /** Unlike {@link Fleet#await}, this tolerates a {@code main} that has thrown. */
  private static void awaitLine(Node node, String... parts) {
    Awaitility.await()
        .atMost(RealCluster.GENEROUS)
        .untilAsserted(
            () ->
                assertThat(node.output().lines())
                    .as(node::tail)
                    .anyMatch(line -> Stream.of(parts).allMatch(line::contains)));
  }

  @Test
  @Tag("full")
  void jvmWaitsForANameThatIsUnknownOrLacksIt() throws Exception {
    createFleet("late-name", 2);
    use(Discovery.KUBERNETES_DNS, List.of());
    fleet.property("sun.net.inetaddr.negative.ttl", 1);

    Node first = fleet.launch("a");
    awaitLine(first, "Hazelcast's list of members cannot be used", "publishNotReadyAddresses");
    assertThat(fleet.audit.since(0, "billing", Kind.STARTED)).isEmpty();
    publish(List.of(first.machine()));
    settle();

    Node second = fleet.launch("b");
    awaitLine(second, "waiting for up to", "is not on Hazelcast's list of members");
    publish(List.of(first.machine(), second.machine()));
    settle();

    int outage = fleet.audit.mark();
    publish(List.of());
    awaitLine(second, "Hazelcast's list of members cannot be used");
    fleet.awaitSettled();
    assertThat(fleet.audit.since(outage, "billing", Kind.STARTED, Kind.STOPPED)).isEmpty();
    fleet.audit.assertNeverTwo();
  }

  @Test
  void multicastServesOneMachine() throws IOException {
    createFleet("multicast", 2);
    fleet.set("discovery", "multicast");
    Lan.Machine machine = fleet.nextMachine();
    fleet.launch("a", machine);
    fleet.load();
    fleet.launch("b", machine);
    settle();

    Node later = fleet.launch("later");

    awaitLine(
        later,
        "Exception in thread \"main\"",
        "already runs on another machine",
        machine.address() + ":5701",
        "list the members",
        "MeshOptions.arbiter",
        "MeshOptions.nodes");
    assertThat(fleet.audit.since(0, later, "orders", Kind.STARTED)).as("supervise").hasSize(1);
    assertThat(fleet.audit.since(0, later, "billing", Kind.STARTED)).isEmpty();
    fleet.audit.assertNeverTwo();
  }

  @Test
  @Tag("full")
  void listedFrontEndBlocksNothingAndAJvmBeyondTheListIsRefused() throws IOException {
    createFleet("listed-front-end", 4);
    List<Lan.Machine> machines = Stream.generate(fleet::nextMachine).limit(3).toList();
    // A range without ports.
    fleet.set("members", machines.get(0).address() + "-" + machines.get(2).number());
    String classPath = ThreeCallsIT.withoutOurJar();
    Node front =
        fleet.run(
            "front", machines.get(0), Fleet.java(), "-cp", classPath, PlainClient.class.getName());
    fleet.awaitEntry(0, front, "start", Kind.DONE);

    List<Node> voters = launch(machines.subList(1, 3), "a", "b");
    settle();
    fleet.awaitEntry(0, front, "plain", Kind.ANSWERED);

    // The front end keeps the records of the dead voters.
    voters.forEach(fleet::kill);
    launch(machines.subList(1, 3), "c", "d");
    settle();

    fleet.kill(front);
    fleet.terminate(List.of(fleet.awaitSettled()));
    fleet.awaitSettled();

    Node unlisted = fleet.launch("unlisted");
    awaitLine(
        unlisted,
        "Exception in thread \"main\"",
        unlisted.machine().address() + ":5701, is not on Hazelcast's list of members");
    fleet.audit.assertNeverTwo();
  }
}
