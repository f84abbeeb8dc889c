package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ledger.Broker.Fault;
import ledger.BrokerClients;
import ledger.Bystanders;
import ledger.Entry;
import ledger.Entry.Kind;
import org.awaitility.Awaitility;

/** A {@link Fleet} of {@link BrokerClients}, with their broker and the checks of an outage. */
final class OutageFleet implements AutoCloseable {

  static final int MAX_LOG_LINES = 100;

  private static final Duration RECOVERY = Duration.ofMinutes(5);

  /** The first line of a log entry, as opposed to one of its stack trace. */
  private static final Pattern LOG_ENTRY = Pattern.compile("^\\d\\d:\\d\\d:\\d\\d\\.\\d+ ");

  private static final Pattern END_IN_A_JVM = Pattern.compile("The outage since \\S+ is over");

  private static final Pattern COMPLETED_TWICE_BY_US =
      Pattern.compile("already complete.*(\\R\\sat io\\.vertx\\.core\\.Promise.*)*\\R\\sat dev\\.");

  final Fleet fleet;
  final Audit audit;

  private final Map<String, Integer> logMarks = new HashMap<>();
  private int mark;

  /** How many clients have run, and are called during an outage. */
  private int called;

  OutageFleet(String name, int machines) throws IOException {
    fleet = new Fleet(name, machines, 0);
    audit = fleet.audit;
    restoreBroker();
  }

  /** Starts JVMs, and calls their bystanders once they are ready. */
  List<Node> start(String... names) {
    List<Node> nodes = Stream.of(names).map(this::launch).toList();
    for (Node node : nodes) {
      fleet.await(() -> assertThat(command(node, "ready")).isEmpty());
      fleet.load(node);
    }
    return nodes;
  }

  private Node launch(String name) {
    return fleet.expect(
        fleet.run(
            name,
            fleet.nextMachine(),
            Fleet.java(),
            "-Xmx1g",
            // Otherwise a full collection leaves garbage in regions that are nearly full.
            "-XX:MarkSweepDeadRatio=0",
            "-cp",
            System.getProperty("java.class.path"),
            BrokerClients.class.getName()));
  }

  /** Returns the result of a command, or its failure. */
  String command(Node node, String command) {
    int before = audit.mark();
    fleet.execute(node, command);
    return audit.since(before, node, command, Kind.DONE).get(0).text();
  }

  /** Runs a command that has no result. */
  void execute(Node node, String command) {
    assertThat(command(node, command)).as("the failure of %s", command).isEmpty();
  }

  /**
   * Takes the broker away, and begins to call its clients. The checks cover the time from here on.
   */
  void breakBroker(Fault fault, boolean ownTexts) throws IOException {
    mark = audit.mark();
    fleet.nodes().forEach(node -> logMarks.put(node.name(), node.output().length()));
    writeBroker(JsonObject.of("fault", fault.name(), "ownTexts", ownTexts));
    List<Node> nodes = fleet.nodes();
    for (int jvm = 0; jvm < nodes.size() && called > 0; jvm++) {
      nodes.get(jvm).send("call %s %s %s".formatted(called, jvm, nodes.size()));
    }
  }

  /** Takes the broker away once more, within the same outage. */
  void breakBrokerAgain() throws IOException {
    writeBroker(JsonObject.of("fault", Fault.START_FAILS.name(), "ownTexts", true));
  }

  void restoreBrokerForFirst(int clients) throws IOException {
    writeBroker(JsonObject.of("admitted", clients));
  }

  void restoreWeakBroker(int connectionsPerSecond) throws IOException {
    writeBroker(JsonObject.of("perSecond", connectionsPerSecond / fleet.nodes().size()));
  }

  void restoreBroker() throws IOException {
    writeBroker(new JsonObject());
  }

  private void writeBroker(JsonObject state) throws IOException {
    Path draft = Files.writeString(fleet.directory.resolve("broker.part"), state.encode());
    Files.move(draft, fleet.directory.resolve("broker"), StandardCopyOption.ATOMIC_MOVE);
  }

  /** The entries of the clients since the outage has begun. */
  List<Entry> ofClients(Kind kind) {
    return audit.since(mark, kind).stream()
        .filter(entry -> entry.subject().startsWith("client-"))
        .toList();
  }

  List<Entry> since(String subject, Kind... kinds) {
    return audit.since(mark, subject, kinds);
  }

  void awaitExceptions(int clients) {
    fleet.await(() -> assertThat(ofClients(Kind.FAILED).size()).isEqualTo(clients));
  }

  /** Waits until the job has run so many more times, which measures the length of an outage. */
  void awaitRuns(int runs) {
    int before = audit.mark();
    fleet.await(
        () ->
            assertThat(audit.since(before, Bystanders.JOB, Kind.DONE))
                .hasSizeGreaterThanOrEqualTo(runs));
  }

  /** Waits until the clients run again, stops their callers, and checks that each answers. */
  void awaitRecovery(int clients) {
    awaitConnections(clients);
    fleet.nodes().forEach(node -> execute(node, "rest"));
    execute(fleet.nodes().get(0), "call-all " + clients);
    called = clients;
  }

  void awaitConnections(int clients) {
    Awaitility.await("the connections of all clients")
        .atMost(RECOVERY)
        .pollInterval(Duration.ofMillis(250))
        .pollInSameThread()
        .until(this::connections, count -> count == clients);
  }

  private int connections() {
    return sumOf("connections");
  }

  int attempts() {
    return sumOf("attempts");
  }

  private int sumOf(String command) {
    return fleet.nodes().stream().mapToInt(node -> Integer.parseInt(command(node, command))).sum();
  }

  /** The log entries of a JVM since the outage has begun, without their stack traces. */
  List<String> log(Node node) {
    return node.output()
        .substring(logMarks.getOrDefault(node.name(), 0))
        .lines()
        .filter(LOG_ENTRY.asPredicate())
        .toList();
  }

  /** Waits until the logs have the beginning, the cause and the end of the outage. */
  private void awaitIncidentInLogs() {
    fleet.await(
        () ->
            assertThat(fleet.nodes())
                .map(node -> String.join("\n", log(node)))
                .allMatch(
                    log -> log.contains("An outage has begun") && log.contains("has no broker"))
                .anyMatch(END_IN_A_JVM.asPredicate()));
  }

  void assertQuietLog(Node node) {
    assertQuietLogAfterCrash(node);
    assertThat(node.output()).doesNotContain("already complete");
  }

  /** Vert.x itself logs "Promise already completed" for each write to a broken connection. */
  void assertQuietLogAfterCrash(Node node) {
    assertThat(log(node))
        .as("the log of %s", node.name())
        .hasSizeLessThanOrEqualTo(MAX_LOG_LINES)
        .noneMatch(line -> line.matches(".*(blocked for|behind with its work|still runs after).*"));
    assertThat(node.output()).doesNotContainPattern(COMPLETED_TWICE_BY_US);
  }

  /** Checks that no call has failed, and that the job has run at each of its times. */
  void assertBystandersServed() {
    awaitRuns(2);
    assertThat(Bystanders.ALL).flatMap(name -> since(name, Kind.FAILED)).isEmpty();
    assertThat(List.of(Bystanders.SINGLETON, Bystanders.SERVER, Bystanders.LIVENESS))
        .allSatisfy(name -> assertThat(since(name, Kind.ANSWERED)).as(name).isNotEmpty());
    List<Instant> times =
        since(Bystanders.JOB, Kind.DONE).stream().map(run -> Instant.parse(run.text())).toList();
    assertThat(times)
        .as("the runs of the job")
        .isEqualTo(
            Stream.iterate(times.get(0), time -> time.plus(Bystanders.JOB_INTERVAL))
                .limit(times.size())
                .toList());
  }

  /** Checks all that holds while no JVM joins or leaves. */
  void assertNothingElseNoticed() {
    awaitIncidentInLogs();
    assertBystandersServed();
    assertThat(since(Bystanders.SINGLETON, Kind.STARTED)).as("restarts of the singleton").isEmpty();
    assertThat(since(Bystanders.SERVER, Kind.HEALTHY)).as("restarts of the server").isEmpty();
    for (Node node : fleet.nodes()) {
      assertQuietLog(node);
      assertThat(log(node)).noneMatch(line -> line.matches(".*(quorum|expelled|purge has st).*"));
    }
    assertNoClientRanTwice();
  }

  void assertNoClientRanTwice() {
    audit.assertNeverTwo();
    assertThat(audit.overlaps(Kind.STOPPED)).as("stops after the start of a successor").isEmpty();
  }

  @Override
  public void close() {
    fleet.close();
  }
}
