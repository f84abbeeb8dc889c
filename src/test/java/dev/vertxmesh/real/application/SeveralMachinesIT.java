package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import ledger.Entry;
import ledger.Entry.Kind;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** What happens to replicas that find each other through PostgreSQL. */
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class SeveralMachinesIT {

  private static final String RECORD = "application = E'shop\\taddresses'";
  private static final String APART = "shares the arbiter, but not the cluster";
  private static final String NO_BUS = "cannot connect to the event bus at ";

  @AutoClose private Postgres postgres;
  @AutoClose private Site site;

  @BeforeEach
  void createSite() throws IOException {
    postgres = Postgres.start();
    site = new Site("several-machines", 4);
    site.variables.put("DATABASE_URL", url(site, postgres));
  }

  static String url(Site site, Postgres postgres) {
    int port = site.expose(postgres.options().getPort());
    return "postgresql://postgres:%s@%s:%s/postgres"
        .formatted(postgres.options().getPassword(), site.lan.here(), port);
  }

  @Test
  void theLineOfTheManualWaitsForItsDatabaseAndFormsOneCluster() {
    site.variables.remove("MESH_CLUSTER_KEYS");
    site.setServerAway(true);
    String keys = "-Dledger.keys=" + site.keys;
    List<Node> nodes = List.of(site.boot("a", 0, keys), site.boot("b", 1, keys));
    nodes.forEach(node -> site.awaitLine(node, "waits for its arbiter", site.lan.here()));

    site.setServerAway(false);

    site.awaitOneCluster(nodes);
    assertThat(addresses()).containsExactlyInAnyOrder(member(nodes.get(0)), member(nodes.get(1)));
    site.terminate(nodes);
    assertThat(addresses()).isEmpty();
    site.audit.assertNeverTwo();
  }

  @Test
  @Tag("full")
  void rollingUpdateAndRestartOfAllAmongStaleAddresses() throws IOException {
    List<Node> old = List.of(site.boot("a", 0), site.boot("b", 1), site.boot("c", 2));
    site.awaitOneCluster(old);
    Node d = site.boot("d", 3);
    site.awaitAnswers(d, List.of(old.get(0), old.get(1), old.get(2), d));
    site.terminate(List.of(old.get(0)));
    Node e = site.boot("e", 0);
    site.awaitAnswers(e, List.of(old.get(1), old.get(2), d, e));
    site.terminate(List.of(old.get(1)));
    Node f = site.boot("f", 1);
    site.awaitAnswers(f, List.of(old.get(2), d, e, f));
    site.terminate(List.of(old.get(2)));
    site.awaitOneCluster(List.of(d, e, f));
    assertThat(addresses()).hasSize(3);

    List.of(d, e, f).forEach(Node::kill);
    try (ServerSocket frozen = new ServerSocket(0, 50, InetAddress.getByName(site.lan.here()))) {
      JsonArray stale = record().getJsonArray("nodes");
      for (int index = 0; index < 50; index++) {
        String unused = site.lan.here().replaceFirst("[0-9]+$", (50 + index) + ":5701");
        String address = index == 0 ? site.lan.here() + ":" + frozen.getLocalPort() : unused;
        stale.add(stale.getJsonObject(0).copy().put("node", "x" + index).put("address", address));
      }
      postgres.sql(
          "UPDATE vertx_mesh_arbiter SET version = 'edited', record = '%s' WHERE %s"
              .formatted(JsonObject.of("format", 1, "nodes", stale), RECORD));
      List<Node> next = List.of(site.boot("g", 0), site.boot("h", 1), site.boot("i", 2));
      site.awaitOneCluster(next);
      Site.await(() -> assertThat(addresses()).hasSize(3));
      next.forEach(node -> assertThat(node.output()).doesNotContain(APART, NO_BUS, "is merging"));
    }
    site.audit.assertNeverTwo();
  }

  @Test
  @Tag("full")
  void outageDeletedRecordAndPartition() {
    List<Node> nodes = List.of(site.boot("a", 0), site.boot("b", 1), site.boot("c", 2));
    site.awaitOneCluster(nodes);

    postgres.sql("DELETE FROM vertx_mesh_arbiter WHERE " + RECORD);
    Site.await(() -> assertThat(addresses()).hasSize(3));

    site.setServerAway(true);
    nodes.forEach(node -> site.awaitLine(node, "keeps the addresses that it knows"));
    nodes.forEach(node -> site.awaitLine(node, "stops its singletons"));
    site.setServerAway(false);
    site.awaitOneCluster(nodes);

    Node cut = nodes.get(2);
    cut.machine().block(nodes.get(0).machine().address(), "drop");
    cut.machine().block(nodes.get(1).machine().address(), "drop");
    site.awaitLine(nodes.get(0), APART, member(cut));
    site.awaitOneCluster(nodes.subList(0, 2));
    cut.machine().unblock();
    site.awaitOneCluster(nodes);
    site.audit.assertNeverTwo();
  }

  @Test
  @Tag("full")
  void jvmWithoutTheKeysNeitherJoinsNorSends() throws IOException {
    Node keyed = site.boot("keyed", 0);
    site.awaitOneCluster(List.of(keyed));

    site.variables.remove("MESH_CLUSTER_KEYS");
    Node none = site.boot("none", 1, "-Duser.home=" + site.directory);
    none.awaitExit();
    assertThat(none.output()).contains("it has no keys", "keytool");
    site.awaitLine(keyed, none.machine().address(), "different keys from this node, or none");

    Node open = site.boot("open", 2, "-Dmesh.cluster.insecure=true");
    Path others = KeyFile.generate(site.directory.resolve("others.p12"));
    Node other = site.boot("other", 3, "-Dmesh.cluster.keys=" + others);
    site.awaitLine(open, APART, member(keyed), "This JVM has no keys");
    site.awaitLine(keyed, APART, member(open), "That JVM has no keys");
    site.awaitLine(other, keyed.machine().address(), "different keys");
    site.awaitLine(keyed, other.machine().address(), "different keys");

    assertThat(site.audit.since(0, Kind.ANSWERED, Kind.STARTED))
        .map(Entry::node)
        .containsOnly("keyed");

    site.terminate(List.of(open));
    keyed.kill();
    site.awaitOneCluster(List.of(other));
    site.audit.assertNeverTwo();
  }

  @Test
  @Tag("full")
  void closedPortsNatAndAWrongInterfaceAreNamedWithTheirRemedy() {
    Node first = site.boot("first", 0);
    site.awaitOneCluster(List.of(first));

    site.lan.machine(1).blockPort(15701);
    Node busClosed = site.boot("bus-closed", 1);
    assertWarning(first, busClosed, NO_BUS + busClosed.machine().address() + ":15701", "firewall");
    site.terminate(List.of(busClosed));

    site.lan.machine(1).blockPort(5701);
    Node closed = site.boot("closed", 1);
    assertWarning(first, closed, APART, member(closed), "firewall");
    assertWarning(closed, closed, APART, member(first), "firewall");
    site.terminate(List.of(closed));

    Node wrong = site.boot("wrong", 2, "-Dmesh.cluster.interface=docker0");
    assertWarning(first, wrong, APART, "172.17.0.1:5701", "mesh.cluster.interface");
    site.terminate(List.of(wrong));

    String inner = site.lan.machine(3).hideBehindNat();
    Node hidden = site.start("hidden", 3);
    assertWarning(first, hidden, inner, "mesh.cluster.public-address");
    site.terminate(List.of(hidden));

    String outer = site.lan.machine(3).address();
    String block = outer.replaceFirst("[0-9]+$", "0/24");
    site.awaitOneCluster(
        List.of(
            first,
            site.start("published", 3, "-Dmesh.cluster.public-address=" + outer),
            site.boot("in-block", 2, "-Dmesh.cluster.interface=" + block)));
    site.audit.assertNeverTwo();
  }

  /** The 30 s count from the join, because the start of a JVM depends on the machine's load. */
  private void assertWarning(Node observer, Node faulty, String... parts) {
    site.awaitLine(observer, parts);
    Instant joined = Instant.parse(site.audit.since(0, faulty, "join", Kind.DONE).get(0).time());
    assertThat(Duration.between(joined, Instant.now())).isLessThan(Duration.ofSeconds(30));
  }

  @Test
  @Tag("full")
  void standbysOfThePreviousReleaseAreRolledIntoACluster() throws IOException {
    String[] previous = {"-cp", Release.previous().classPath(), "-Dledger.cluster=none"};
    Node active = site.boot("active", 0, previous);
    site.awaitOneCluster(List.of(active));
    Node standby = site.boot("standby", 1, previous);
    site.awaitLine(standby, "this JVM is a standby");

    Node first = site.boot("first", 2);
    site.awaitLine(first, "this JVM is a standby");
    Site.await(() -> assertThat(site.audit.problem(first, "ready")).isEmpty());
    site.terminate(List.of(active));
    Node second = site.boot("second", 3);
    Site.await(
        () ->
            assertThat(site.audit.since(0, second, "all", Kind.FAILED, Kind.ANSWERED))
                .isNotEmpty());
    site.terminate(List.of(standby));

    site.awaitOneCluster(List.of(first, second));
    site.audit.assertNeverTwo();
  }

  @Test
  @Tag("full")
  void onlyAnExitOnTheSameKernelShortensTheTimeout() {
    Node first = site.boot("first", 0);
    site.awaitOneCluster(List.of(first));

    first.kill();
    Node next = site.start("next", 0);
    site.awaitOneCluster(List.of(next));
    assertThat(takeover(next, time(next, "join")))
        .as("the next run of the only JVM")
        .isLessThan(10);

    List.of(5702, 15702).forEach(site.lan.machine(0)::open);
    Node beside = site.start("beside", 0);
    site.awaitOneCluster(List.of(next, beside));
    Instant frozen = Instant.now();
    next.signal("STOP");
    site.awaitOneCluster(List.of(beside));
    assertThat(takeover(beside, frozen)).as("beside a frozen JVM").isGreaterThanOrEqualTo(15);
    next.kill();

    // The other machine has the same boot id and process namespace, as a clone has.
    Node clone = site.boot("clone", 1);
    site.awaitOneCluster(List.of(beside, clone));
    Instant killed = Instant.now();
    beside.kill();
    site.awaitOneCluster(List.of(clone));
    assertThat(takeover(clone, killed)).as("on a clone").isGreaterThanOrEqualTo(15);
    site.audit.assertNeverTwo();
  }

  private Instant time(Node node, String subject) {
    return Instant.parse(site.audit.since(0, node, subject, Kind.DONE).get(0).time());
  }

  /** The seconds until a node has first started the singleton. */
  private long takeover(Node node, Instant since) {
    String started = site.audit.since(0, node, "billing", Kind.STARTED).get(0).time();
    return Duration.between(since, Instant.parse(started)).toSeconds();
  }

  @Test
  @Tag("full")
  void programsWithoutDiscoveryJoinByOneNameOrSayThatTheyStayApart() throws IOException {
    Path hosts = site.directory.resolve("hosts");
    Files.writeString(
        hosts,
        "%s shop\n%s shop\n"
            .formatted(site.lan.machine(0).address(), site.lan.machine(1).address()));
    String[] byName = {
      "-Djdk.net.hosts.file=" + hosts,
      "-Dledger.cluster=members shop:5701",
      "-Dmesh.cluster.event-bus-port=15701"
    };
    site.awaitOneCluster(List.of(site.start("a", 0, byName), site.start("b", 1, byName)));

    Node local = site.boot("local", 2, "-Dledger.cluster=loopback");
    site.awaitLine(local, "limited to this machine", "ClusterOptions.arbiter");
    assertWarning(local, local, "WARN", "is a standby", "127.0.0.1:5701");
    site.audit.assertNeverTwo();
  }

  private static String member(Node node) {
    return node.machine().address() + ":5701";
  }

  private JsonObject record() {
    String text = postgres.sql("SELECT record FROM vertx_mesh_arbiter WHERE " + RECORD);
    return text.isEmpty() ? JsonObject.of("nodes", new JsonArray()) : new JsonObject(text);
  }

  private List<String> addresses() {
    return record().getJsonArray("nodes").stream()
        .map(entry -> ((JsonObject) entry).getString("address"))
        .toList();
  }
}
