package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.KeysAndJob;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code perKey} and {@code schedule} together on real JVMs, judged by the ledger. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class KeysAndJobIT {

  private static final List<String> UNEDITED = List.of("k0", "k1", "k2", "k3");

  private final Map<String, String> table = new TreeMap<>();
  private Fleet fleet;
  private int edits;

  @BeforeEach
  void createFleet() throws IOException {
    fleet = new Fleet("keys-and-job", 6, 0);
    addKeys(6);
  }

  @AfterEach
  void closeFleet() {
    fleet.close();
  }

  @Test
  void editsAndFaultsWithVoters() throws IOException {
    editThroughAPartitionAndAKill();
  }

  @Test
  void editsAndFaultsWithAnArbiter() throws IOException {
    fleet.withArbiter();
    editThroughAPartitionAndAKill();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void editsAndARolloutDisturbNothingElse(boolean arbiter) throws IOException {
    if (arbiter) {
      fleet.withArbiter();
    }
    start("a", "b", "c");
    fleet.await(
        () ->
            assertThat(running().values())
                .map(Entry::node)
                .containsExactlyInAnyOrder("a", "a", "b", "b", "c", "c"));
    int atRest = fleet.audit.mark();
    edit();
    assertThat(command(fleet.nodes().get(0), "refresh")).isEmpty();
    awaitSettled();
    assertThat(fleet.audit.since(atRest, Kind.STARTED, Kind.STOPPED, Kind.FAILED))
        .noneMatch(entry -> UNEDITED.contains(entry.subject()));

    int rollout = fleet.audit.mark();
    for (Node old : fleet.nodes()) {
      int step = fleet.audit.mark();
      start(old.name() + "2");
      edit();
      fleet.terminate(List.of(old));
      assertThat(fleet.audit.since(step, Kind.FAILED))
          .noneMatch(ask -> UNEDITED.contains(ask.subject()) && !ask.node().equals(old.name()));
    }
    awaitSettled();
    List<Instant> times = plannedTimes(rollout, Kind.DONE);
    assertThat(times)
        .as("the runs of the rollout")
        .isEqualTo(
            Stream.iterate(times.get(0), time -> time.plusSeconds(2)).limit(times.size()).toList());
    assertThat(plannedTimes(rollout, Kind.STOPPED)).containsAll(times.subList(0, times.size() - 1));

    assertNothingRanTwice();
  }

  private void editThroughAPartitionAndAKill() throws IOException {
    start("a", "b", "c");
    Node isolated = awaitSettled();
    isolated.machine().unplug();
    fleet.exclude(isolated);
    edit();
    awaitSettled();
    isolated.machine().plug();
    fleet.expect(isolated);
    Node killed = awaitSettled();

    edit();
    fleet.kill(killed);
    awaitSettled();
    assertNothingRanTwice();
  }

  @Test
  void failingKeyAndUnreadableTableDisturbNoOtherKey() throws IOException {
    start("a", "b", "c");
    table.put("k999", "broken");
    addKeys(1000);
    table.remove("k999");
    Node node = awaitSettled();
    fleet.await(
        () ->
            assertThat(
                    running().values().stream()
                        .collect(Collectors.groupingBy(Entry::node, Collectors.counting()))
                        .values())
                .allMatch(share -> share >= 332 && share <= 334));

    int mark = fleet.audit.mark();
    Files.delete(fleet.directory.resolve("table"));
    assertThat(command(node, "refresh")).contains("table");
    fleet.await(
        () ->
            assertThat(plannedTimes(mark, Kind.DONE))
                .as("a minute of runs")
                .hasSizeGreaterThan(30));

    assertThat(command(node, "causes")).contains("k999: ", "no route to the device");
    assertThat(fleet.audit.since(mark, Kind.STARTED, Kind.STOPPED, Kind.FAILED))
        .allMatch(entry -> entry.subject().equals("purge"));
    assertNothingRanTwice();
  }

  @Test
  void timeAtWhichAllJvmsAreDownRunsOnceWithAnArbiter() {
    fleet.withArbiter();
    start("a");
    Node only = awaitSettled();
    ZonedDateTime planned = ZonedDateTime.now(ZoneOffset.UTC).plusSeconds(15).withNano(0);
    String schedule =
        "schedule %s %s %s * * *"
            .formatted(planned.getSecond(), planned.getMinute(), planned.getHour());
    assertThat(command(only, schedule)).isEmpty();
    fleet.kill(only);
    fleet.await(() -> assertThat(Instant.now()).isAfter(planned.toInstant()));

    for (String name : List.of("b", "c")) {
      start(name);
      assertThat(command(fleet.nodes().get(0), schedule)).isEmpty();
      fleet.terminate(List.of(awaitSettled()));
    }

    assertThat(fleet.audit.since(0, "report", Kind.DONE))
        .map(run -> run.node() + " " + run.text())
        .containsExactly("b " + planned.toInstant());
    assertNothingRanTwice();
  }

  private void start(String... names) {
    List<Node> nodes =
        Stream.of(names)
            .map(
                name ->
                    fleet.expect(
                        fleet.run(
                            name,
                            fleet.nextMachine(),
                            Fleet.java(),
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            KeysAndJob.class.getName())))
            .toList();
    nodes.forEach(this::awaitReady);
    nodes.forEach(node -> command(node, "load"));
  }

  private void awaitReady(Node node) {
    fleet.await(() -> assertThat(command(node, "ready")).isEmpty());
  }

  /** Returns the result of a command, or its failure. */
  private String command(Node node, String command) {
    int mark = fleet.audit.mark();
    fleet.execute(node, command);
    return fleet.audit.since(mark, node, command, Kind.DONE).get(0).text();
  }

  private void addKeys(int total) throws IOException {
    IntStream.range(0, total).forEach(index -> table.putIfAbsent("k" + index, "v0"));
    writeTable();
  }

  /** Changes k4, and replaces one of k5 to k7 by the next. */
  private void edit() throws IOException {
    table.remove("k" + (5 + edits % 3));
    edits++;
    table.put("k" + (5 + edits % 3), "v" + edits);
    table.put("k4", "v" + edits);
    writeTable();
    fleet.nodes().get(fleet.nodes().size() - 1).send("refresh");
  }

  private void writeTable() throws IOException {
    JsonObject rows = new JsonObject();
    table.forEach((key, value) -> rows.put(key, JsonObject.of("value", value)));
    Files.move(
        Files.writeString(fleet.directory.resolve("table.part"), rows.encode()),
        fleet.directory.resolve("table"),
        StandardCopyOption.ATOMIC_MOVE);
  }

  /** The start of each verticle that runs in one of the expected JVMs, by key. */
  private Map<String, Entry> running() {
    Map<String, Entry> starts = new TreeMap<>();
    for (Entry entry : fleet.audit.since(0, Kind.STARTED, Kind.STOPPED)) {
      if (entry.kind() == Kind.STARTED) {
        starts.put(entry.subject(), entry);
      } else {
        starts.computeIfPresent(
            entry.subject(), (key, start) -> start.token() == entry.token() ? null : start);
      }
    }
    starts.values().removeIf(start -> nodeOf(start).isEmpty());
    return starts;
  }

  private Optional<Node> nodeOf(Entry entry) {
    return fleet.nodes().stream().filter(node -> node.name().equals(entry.node())).findAny();
  }

  /**
   * Waits until the verticles match the table and answer, and returns the JVM that runs the job.
   */
  private Node awaitSettled() {
    fleet.nodes().forEach(this::awaitReady);
    fleet.await(
        () ->
            assertThat(
                    running().values().stream()
                        .collect(Collectors.toMap(Entry::subject, Entry::text)))
                .isEqualTo(table));
    int mark = fleet.audit.mark();
    fleet.nodes().forEach(node -> fleet.awaitEntry(mark, node, "k4", Kind.ANSWERED));
    Supplier<Optional<Node>> holder =
        () ->
            fleet.audit.since(mark, "purge", Kind.DONE).stream()
                .reduce((earlier, later) -> later)
                .flatMap(this::nodeOf);
    fleet.await(() -> assertThat(holder.get()).as("the JVM of the job").isPresent());
    return holder.get().orElseThrow();
  }

  /** The times of the runs that have begun ({@code DONE}) or finished ({@code STOPPED}). */
  private List<Instant> plannedTimes(int mark, Kind kind) {
    return fleet.audit.since(mark, "purge", kind).stream()
        .map(run -> Instant.parse(run.text()))
        .toList();
  }

  private void assertNothingRanTwice() {
    assertThat(fleet.audit.overlaps(Kind.WORKED)).as("keys that ran twice").isEmpty();
    assertThat(fleet.audit.since(0, Kind.WORKED, Kind.ANSWERED))
        .filteredOn(entry -> !entry.text().equals(entry.subject()))
        .as("messages at a wrong key")
        .isEmpty();
    assertThat(plannedTimes(0, Kind.DONE)).doesNotHaveDuplicates();
    List<Entry> runs = fleet.audit.since(0, "purge", Kind.DONE, Kind.STOPPED);
    assertThat(runs).map(Entry::text).as("the starts and ends of the runs").isSorted();
    assertThat(runs).map(Entry::token).isSorted();
  }
}
