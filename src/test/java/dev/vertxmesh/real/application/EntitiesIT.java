package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.real.RealCluster;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.client.WebClient;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import ledger.Account;
import ledger.Application;
import ledger.Bank;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Entities in three real JVMs that vote, whose ledger in PostgreSQL accepts only fenced writes. The
 * tests share the JVMs, and the last one kills one of them.
 */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class EntitiesIT {

  private static final int PATIENT = 60_000;

  private final Vertx vertx = Vertx.vertx();
  private final WebClient client = WebClient.create(vertx);
  private Fleet fleet;
  private Database ledger;

  @BeforeAll
  void startJvms() throws IOException {
    fleet = newFleet().withQuorumTimeout(Duration.ofSeconds(8));
    ledger = new Database(fleet.here());
    ledger.server.sql(Account.SCHEMA);
    // Calls that should succeed have a longer timeout of their own.
    fleet.set("database", ledger.uri()).property("mesh.ask.timeout", "3s");
    start("a", "b", "c");
  }

  Fleet newFleet() throws IOException {
    return new Fleet("entities", 6, 0);
  }

  @AfterAll
  void close() {
    vertx.close().await();
    fleet.close();
    ledger.close();
  }

  @Test
  @Order(1)
  void turnsLoseNoUpdateAndABadEntityHarmsNoOther() throws IOException {
    List<Node> nodes = fleet.nodes();
    Node caller = nodes.get(0);

    Future.all(nodes.stream().map(node -> send(node, "/book/shared/100/" + PATIENT)).toList())
        .await();
    assertThat(book(caller, "alone", 100, PATIENT)).isEqualTo(JsonObject.of("balance", 100));
    assertThat(sql("SELECT balance FROM balances WHERE id IN ('alone', 'shared') ORDER BY id"))
        .containsExactly("100", "300");

    List<String> bad = List.of(Account.THROWS, Account.NEVER_STARTS, Account.NEVER_ANSWERS);
    // Five rounds outlast the time after which an entity that hangs is stopped.
    for (long round = 1; round <= 5; round++) {
      var failing = bad.stream().map(id -> send(caller, "/book/" + id + "/3/1000")).toList();
      for (String id : bad) {
        assertThat(book(caller, neighbourOf(id), 10, PATIENT).getLong("balance"))
            .isEqualTo(10 * round);
      }
      failing.forEach(calls -> assertThat(calls.await().fieldNames()).containsExactly("failure"));
    }
    assertThat(sql("SELECT DISTINCT id, token FROM bookings WHERE id LIKE 'beside-%'"))
        .as("the instances of the neighbours")
        .hasSameSizeAs(bad);
    assertLedgerIsExact();
  }

  private static String neighbourOf(String id) {
    return Stream.iterate(0, index -> index + 1)
        .map(index -> "beside-" + id + "-" + index)
        .filter(other -> EntityMessages.shardOf(other) == EntityMessages.shardOf(id))
        .findFirst()
        .orElseThrow();
  }

  @Test
  @Order(3)
  void entitiesCallEntitiesThroughAScalingAndARollingUpdate() throws IOException {
    List<Node> old = fleet.nodes();
    old.forEach(node -> get(node, "/load"));

    start("d", "e", "f").forEach(node -> get(node, "/load"));
    old.forEach(this::terminate);
    awaitSettled();
    awaitBookings();

    fleet.nodes().forEach(this::assertNoCallHasFailed);
    assertThat(sql("SELECT * FROM refusals WHERE id LIKE 'paye%'")).isEmpty();
    assertLedgerIsExact();
  }

  private void terminate(Node node) {
    assertNoCallHasFailed(node);
    fleet.terminate(List.of(node));
  }

  private void assertNoCallHasFailed(Node node) {
    assertThat(get(node, "/unload").getJsonArray("failures")).as(node.name()).isEmpty();
  }

  @Test
  @Order(4)
  void faultsLoseNoConfirmedWriteAndAcceptNoStaleOne() throws IOException {
    List<Node> nodes = fleet.nodes();
    nodes.forEach(node -> get(node, "/load"));
    awaitBookings();

    fleet.freeze(nodes.get(0));
    awaitSettled();
    fleet.thaw(nodes.get(0));
    awaitSettled();

    // It still reaches the ledger.
    Node apart = nodes.get(1);
    fleet.exclude(apart);
    fleet.nodes().forEach(node -> apart.machine().block(node.machine().address(), "drop"));
    awaitSettled();
    apart.machine().unblock();
    fleet.expect(apart);
    awaitSettled();

    fleet.kill(nodes.get(2));
    awaitSettled();
    awaitBookings();
    assertLedgerIsExact();
  }

  /** The database either closes each connection, or accepts it and never answers. */
  @ParameterizedTest
  @ValueSource(strings = {"closed", "silent"})
  @Order(2)
  void heapStaysBoundedWhileTheDatabaseIsAway(String outage) throws IOException {
    List<Node> nodes = fleet.nodes();
    Node caller = nodes.get(0);
    book(caller, "active", 1, PATIENT);

    int silent =
        vertx
            .createNetServer()
            .connectHandler(any -> {})
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    nodes.forEach(outage.equals("closed") ? ledger::cutOff : node -> ledger.route(node, silent));
    String flood = "/flood/" + outage + "/33334/30";
    Future.all(nodes.stream().map(node -> send(node, flood)).toList()).await();
    List<Integer> heaps =
        nodes.stream().map(node -> get(node, "/heap").getInteger("percent")).toList();
    nodes.forEach(node -> ledger.route(node, ledger.server.options().getPort()));

    long returned = System.nanoTime();
    for (String form : List.of("active", "%s-new", "%s-a-0", "%s-b-20000", "%s-c-33333")) {
      String id = form.formatted(outage);
      fleet.await(() -> assertThat(book(caller, id, 1, PATIENT).getString("failure")).isNull());
    }
    Duration recovery = Duration.ofNanos(System.nanoTime() - returned);
    System.out.printf("heaps of %s %%, and calls succeed after %s%n", heaps, recovery);
    assertThat(recovery).isLessThan(Duration.ofSeconds(10));
    assertThat(heaps).allMatch(percent -> percent < 75);
    nodes.forEach(node -> assertThat(node.output().lines()).as("its log").hasSizeLessThan(2_000));
    assertLedgerIsExact();
  }

  private List<Node> start(String... names) {
    List<Node> started = new ArrayList<>();
    for (String name : names) {
      String[] program = {"-cp", System.getProperty("java.class.path"), Bank.class.getName()};
      started.add(fleet.expect(fleet.run(name, fleet.nextMachine(), Fleet.java(), program)));
    }
    awaitSettled();
    return started;
  }

  /** Waits until the expected JVMs are ready, and the shards are in all of them and in no other. */
  private void awaitSettled() {
    List<String> names = fleet.nodes().stream().map(Node::name).toList();
    for (Node node : fleet.nodes()) {
      Awaitility.await(node.log() + " sees shards in " + names)
          .atMost(RealCluster.GENEROUS)
          .pollInterval(Duration.ofMillis(500))
          .ignoreExceptions()
          .untilAsserted(
              () -> assertThat(get(node, "/jvms").fieldNames()).hasSameElementsAs(names));
    }
  }

  /** Waits until the load has booked again in each of its accounts. */
  private void awaitBookings() {
    String query = "SELECT id, balance FROM balances WHERE id LIKE 'paye%'";
    Set<String> before = new HashSet<>(sql(query));
    fleet.await(
        () -> assertThat(sql(query)).hasSize(2 * Bank.ACCOUNTS).noneMatch(before::contains));
  }

  /** Each confirmed booking is stored once, and each account has counted up with rising tokens. */
  private void assertLedgerIsExact() throws IOException {
    Set<String> missing = new HashSet<>(Files.readAllLines(fleet.directory.resolve("confirmed")));
    assertThat(missing).isNotEmpty();
    sql("SELECT booking FROM bookings").forEach(missing::remove);
    assertThat(missing).as("confirmed, but not stored").isEmpty();
    assertThat(sql("SELECT booking FROM bookings GROUP BY booking HAVING count(*) > 1"))
        .as("repeated")
        .isEmpty();
    assertThat(
            sql(
                """
                SELECT * FROM (SELECT *, row_number() OVER account AS position FROM bookings
                WINDOW account AS (PARTITION BY id ORDER BY token, balance)) AS ordered
                WHERE balance <> position
                """))
        .as("written by a stale instance, or beside another turn")
        .isEmpty();
  }

  private List<String> sql(String query) {
    return ledger.server.sql(query).lines().toList();
  }

  private JsonObject book(Node caller, String id, int count, int timeoutMillis) {
    return get(caller, "/book/%s/%s/%s".formatted(id, count, timeoutMillis));
  }

  private JsonObject get(Node node, String path) {
    return RealCluster.await(send(node, path));
  }

  private Future<JsonObject> send(Node node, String path) {
    return client
        .get(Application.HTTP_PORT, node.machine().address(), path)
        .send()
        .expecting(response -> response.statusCode() == 200)
        .map(response -> response.bodyAsJsonObject());
  }
}
