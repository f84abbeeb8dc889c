package dev.vertxmesh.real.application;

import static java.util.Comparator.naturalOrder;
import static java.util.function.BinaryOperator.maxBy;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.real.Lan;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.real.application.Transfers.Transfer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.client.WebClient;
import io.vertx.ext.web.client.WebClientOptions;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ledger.Application;
import ledger.wallets.Branch;
import ledger.wallets.Teller;
import ledger.wallets.Teller.Outcome;
import ledger.wallets.Wallet;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/**
 * The {@link Branch}es of a bank, each on a machine of its own. One database is their arbiter and
 * their store, and each of those has its own {@link Relay}.
 */
final class BankFleet implements AutoCloseable {

  static final int WALLETS = 10_000;

  /** Transfers succeed within this time of the return of what was away. */
  static final Duration RECOVERY = Duration.ofSeconds(10);

  /** What one JVM may log about one event. */
  private static final int MAX_LOG_ENTRIES = 60;

  private static final int MACHINES = 6;

  /** So many confirmations in a row show that nearly all shards serve. */
  private static final int STREAK = 50;

  final Fleet fleet;
  final Transfers transfers;
  final Relay arbiter;
  final Relay store;

  /** The command of the JVMs that start from now on. */
  final List<String> java = new ArrayList<>(Fleet.java());

  private final Vertx vertx = Vertx.vertx();
  private final WebClient client =
      WebClient.create(vertx, new WebClientOptions().setKeepAlive(false), new PoolOptions());
  private final Queue<Lan.Machine> free = new ArrayDeque<>();
  private final List<Node> started = new ArrayList<>();
  private final Map<Node, Integer> logMarks = new HashMap<>();
  private final SqlConnectOptions server;
  private final UnaryOperator<String> administrator;
  private final int wallets;

  BankFleet(String name, Postgres postgres) throws IOException {
    this(name, WALLETS, postgres.options(), postgres::sql);
  }

  /** The {@code administrator} runs statements on the server, and returns a line for each row. */
  BankFleet(String name, int wallets, SqlConnectOptions server, UnaryOperator<String> administrator)
      throws IOException {
    this.server = server;
    this.administrator = administrator;
    this.wallets = wallets;
    fleet = new Fleet(name, MACHINES, 0).withKeys().set("wallets", wallets);
    transfers = new Transfers(fleet.directory);
    arbiter = new Relay(vertx, fleet.here(), server.getPort());
    store = new Relay(vertx, fleet.here(), server.getPort());
    IntStream.range(0, MACHINES).forEach(index -> free.add(fleet.nextMachine()));
    fleet.set(
        "arbiter", uri(arbiter, server.getUser(), server.getPassword(), server.getDatabase()));
    useStore(server.getUser(), server.getPassword(), server.getDatabase());
  }

  private String uri(Relay relay, String user, String password, String database) {
    String scheme = server instanceof PgConnectOptions ? "postgresql" : "mysql";
    return "%s://%s:%s@%s:%s/%s"
        .formatted(scheme, user, password, fleet.here(), relay.port(), database);
  }

  /** Sets the store of the JVMs that start from now on. */
  void useStore(String user, String password, String database) {
    fleet.set("store", uri(store, user, password, database));
  }

  // JVMs

  /** Starts three JVMs, opens all wallets, and begins to make transfers. */
  void open() {
    start("a", "b", "c");
    get(nodes().get(0), "/open");
    load();
  }

  List<Node> nodes() {
    return fleet.nodes();
  }

  /** Starts a JVM that is not expected to serve. */
  Node launch(String name) {
    String[] program = {"-cp", System.getProperty("java.class.path"), Branch.class.getName()};
    started.add(fleet.run(name, free.remove(), java, program));
    return started.get(started.size() - 1);
  }

  /** Returns once each of the new JVMs has some of the shards. */
  void start(String... names) {
    Stream.of(names).map(this::launch).forEach(fleet::expect);
    awaitSettled();
  }

  /** Puts a new JVM under load as soon as it is ready, as a rollout does. */
  void join(String name) {
    Node node = fleet.expect(launch(name));
    awaitIn(node, "is ready", () -> get(node, "/jvms"));
    get(node, "/load");
    note(name + " is ready");
  }

  /** Takes a JVM out of the load, and shuts it down. */
  void terminate(Node node) {
    get(node, "/unload");
    fleet.terminate(List.of(node));
    free.add(node.machine());
  }

  void kill(Node node) {
    fleet.kill(node);
    free.add(node.machine());
  }

  /** Waits until the expected JVMs are ready, and the shards are in all of them and in no other. */
  void awaitSettled() {
    List<String> names = nodes().stream().map(Node::name).toList();
    for (Node node : nodes()) {
      awaitIn(
          node,
          "sees shards in " + names,
          () ->
              assertThat(((JsonObject) get(node, "/jvms")).fieldNames()).hasSameElementsAs(names));
    }
    note("the shards are in " + names);
  }

  private static void awaitIn(Node node, String condition, ThrowingRunnable check) {
    Awaitility.await(node.log() + " " + condition)
        .atMost(RealCluster.GENEROUS.multipliedBy(2))
        .pollInterval(Duration.ofSeconds(1))
        .failFast(() -> assertThat(node.process().isAlive()).as(node::tail).isTrue())
        .ignoreExceptions()
        .untilAsserted(check);
  }

  // Calls

  /** Has each JVM make transfers, and waits until they succeed. */
  void load() {
    nodes().forEach(node -> get(node, "/load"));
    awaitTransfers(System.currentTimeMillis());
  }

  /** Waits until the transfers of each JVM succeed again, of those that began after that time. */
  void awaitTransfers(long since) {
    for (Node node : nodes()) {
      await(
          () -> {
            int streak = 0;
            for (Transfer one : transfers.since(since)) {
              if (one.node().equals(node.name())) {
                streak = one.hasFailed() ? 0 : one.isConfirmed() ? streak + 1 : streak;
              }
            }
            assertThat(streak).as("confirmed in a row in %s", node.log()).isGreaterThan(STREAK);
          });
    }
  }

  /**
   * Waits until transfers succeed after a return, and measures when each JVM was done with those of
   * the first second, and when it began the last one that has failed.
   */
  Map<String, Duration> awaitRecovery(long returned) {
    note("it has returned");
    awaitTransfers(returned);
    await(
        () ->
            assertThat(transfers.since(returned))
                .noneMatch(one -> one.outcome() == Outcome.ASKED && isEarly(one, returned)));
    Map<String, Duration> times = new TreeMap<>();
    for (Transfer one : transfers.since(returned)) {
      long late =
          one.hasFailed() ? one.asked() : isEarly(one, returned) ? one.answered() : returned;
      times.merge(one.node(), Duration.ofMillis(late - returned), maxBy(naturalOrder()));
    }
    note("transfers succeed after " + times);
    return times;
  }

  private static boolean isEarly(Transfer transfer, long returned) {
    return transfer.asked() < returned + 1_000;
  }

  /** Returns the result of a command of the {@link Teller}. */
  Object get(Node node, String path) {
    return RealCluster.await(call(node, path));
  }

  Future<Object> call(Node node, String path) {
    return client
        .get(Application.HTTP_PORT, node.machine().address(), path)
        .send()
        .map(response -> response.bodyAsJsonObject())
        .compose(
            answer ->
                answer.containsKey("failure")
                    ? Future.failedFuture(answer.getString("failure"))
                    : Future.succeededFuture(answer.getValue("result")));
  }

  void await(ThrowingRunnable check) {
    Awaitility.await()
        .atMost(RealCluster.GENEROUS)
        .pollInterval(Duration.ofMillis(500))
        .pollInSameThread()
        .untilAsserted(check);
  }

  // Checks

  List<String> sql(String statements) {
    return administrator.apply(statements).lines().toList();
  }

  /** Counts the rows of a table, which a condition may follow. */
  long count(String rows) {
    return Long.parseLong(sql("SELECT count(*) FROM " + rows).get(0));
  }

  /** The stored value of each wallet. */
  Map<String, JsonObject> rows() {
    return sql("SELECT CONCAT(id, ' ', value) FROM vertx_mesh_state").stream()
        .map(line -> line.split(" ", 2))
        .collect(toMap(words -> words[0], words -> new JsonObject(words[1])));
  }

  /** Stops the load, and audits the wallets once all stored calls have arrived. */
  Map<String, JsonObject> audit() {
    return audit("vertx_mesh_calls");
  }

  /**
   * Stops the load, and compares the callers' ledger with the rows, and those with what the
   * entities answer. No log may show a state.
   *
   * @param pending the stored calls that must have arrived first
   */
  Map<String, JsonObject> audit(String pending) {
    nodes().forEach(node -> get(node, "/unload"));
    await(() -> assertThat(count(pending)).as("stored calls").isZero());
    Map<String, JsonObject> rows = rows();
    transfers.assertMatch(rows);
    JsonArray answers = (JsonArray) get(nodes().get(0), "/balances");
    assertThat(IntStream.range(0, wallets))
        .as("the wallets that answer otherwise than their rows")
        .filteredOn(index -> !answers.getLong(index).equals(cents(rows, index)))
        .isEmpty();
    for (Node node : started) {
      assertThat(node.output().lines())
          .as("%s", node.log())
          .filteredOn(line -> line.contains(Wallet.PRIVATE) || line.contains("OutOfMemoryError"))
          .isEmpty();
    }
    note(
        "audited "
            + transfers.since(0).stream().collect(groupingBy(Transfer::outcome, counting())));
    return rows;
  }

  private static Long cents(Map<String, JsonObject> rows, int index) {
    return rows.get(Teller.id(index)).getLong("cents");
  }

  void assertNoFailureSince(long millis) {
    List<Transfer> failed = transfers.failedSince(millis);
    assertThat(failed.stream().limit(10)).as("%s failed transfers", failed.size()).isEmpty();
  }

  void markLogs() {
    started.forEach(node -> logMarks.put(node, node.output().length()));
  }

  /** Checks that each JVM has logged few entries since {@link #markLogs}. */
  void assertShortLogs() {
    for (Node node : nodes()) {
      Stream<String> lines = node.output().substring(logMarks.getOrDefault(node, 0)).lines();
      assertThat(lines.filter(line -> line.matches("[\\d:.]{12} .*")).count())
          .as("new entries in %s", node.log())
          .isLessThanOrEqualTo(MAX_LOG_ENTRIES);
    }
  }

  /** Prints a step with its time, by which it can be found in the logs of the JVMs. */
  static void note(String step) {
    System.out.println(LocalTime.now(ZoneId.systemDefault()) + " " + step);
  }

  @Override
  public void close() {
    vertx.close().await();
    fleet.close();
  }
}
