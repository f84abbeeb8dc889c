package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.KeysAndJob;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rolling updates of four JVMs with 1,000 keys, singletons and a job, judged by the ledger. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class VersionsIT {

  private static final int JVMS = 4;
  private static final int KEYS = 1_000;
  private static final int SINGLETONS = 3;
  private static final String JOB = "purge";

  /** A thirty-second of the even share of a fifth JVM. */
  private static final int FIRST_SHARE = 7;

  @AutoClose private Fleet fleet;
  private Release release = Release.current();
  private int launched;

  @BeforeEach
  void createFleet() throws IOException {
    fleet = new Fleet("versions", 2 * JVMS, 0).set("singletons", SINGLETONS).set("version", "old");
    JsonObject table = new JsonObject();
    IntStream.range(0, KEYS).forEach(index -> table.put("k" + index, JsonObject.of("value", "v")));
    Files.writeString(fleet.directory.resolve("table"), table.encode());
  }

  @Test
  void oneMoreJvmAtATimeMovesEachKeyOnce() {
    int mark = begin();
    fleet.set("version", "new");
    replace(fleet.nodes().get(3), fleet.nodes().get(2), fleet.nodes().get(1), fleet.nodes().get(0));

    assertAboutOneStartEach("youngest first", mark);
    assertNothingLost();
  }

  @Test
  void oldestJvmMayLeaveFirst() {
    int mark = begin();
    fleet.set("version", "new");
    replace(fleet.nodes().toArray(Node[]::new));

    assertAboutOneStartEach("oldest first", mark);
    assertNothingLost();
  }

  @Test
  void rollbackHalfwayMovesOnlyTheUpdatedKeysBack() {
    int mark = begin();
    for (String version : List.of("new", "old")) {
      fleet.set("version", version);
      replace(fleet.nodes().get(3), fleet.nodes().get(2));
    }

    assertAboutOneStartEach("a rollback halfway", mark);
    assertNothingLost();
  }

  @Test
  void canaryStaysUntilAllOtherNewJvmsStartAtOnce() {
    int mark = begin();
    List<Node> old = fleet.nodes();
    fleet.set("version", "new");
    Node canary = start(1).get(0);
    awaitRuns(10);
    assertThat(starts(mark).values()).hasSize(FIRST_SHARE).containsOnly(List.of(canary.name()));

    start(JVMS - 1);
    old.forEach(node -> fleet.terminate(List.of(node)));

    assertAboutOneStartEach("all at once", mark);
    assertNothingLost();
  }

  /** Without versions, a key starts twice on average. */
  @Test
  void eachJvmMayLeaveBeforeItsSuccessorStarts() {
    int mark = begin();
    fleet.set("version", "new");
    for (Node old : fleet.nodes()) {
      fleet.terminate(List.of(old));
      start(1);
    }
    awaitEvenShares();
    assertThat(meanStarts("each leaves first", mark)).isLessThan(1.6);
    assertNothingLost();
  }

  @Test
  void versionThatFailsOrCrashesHaltsItsRollout() {
    fleet.withArbiter();
    int mark = begin();
    fleet.set("version", "failing").set("fault", "fail");
    Node failing = launch();
    fleet.await(() -> assertThat(command(failing, "ready")).contains("no route to the device"));
    awaitEvenShares();
    assertThat(command(failing, "ready")).isNotEmpty();
    assertThat(starts(mark)).hasSize(FIRST_SHARE);
    fleet.terminate(List.of(failing));

    mark = fleet.audit.mark();
    fleet.set("version", "crashing").set("fault", "crash");
    launch().awaitExit();
    awaitEvenShares();
    assertThat(starts(mark)).hasSize(FIRST_SHARE);
    assertNothingRanTwice();
  }

  /** The controllers begin in one release, and end in the other. */
  @ParameterizedTest(name = "back to it: {0}")
  @ValueSource(booleans = {false, true})
  void updateFromThePreviousReleaseMovesEachKeyOnce(boolean isRollback) throws IOException {
    release = isRollback ? Release.current() : Release.previous();
    int mark = begin();
    release = isRollback ? Release.previous() : Release.current();
    fleet.set("version", "new");
    replace(fleet.nodes().toArray(Node[]::new));

    assertAboutOneStartEach("to the " + release.name() + " release", mark);
    assertThat(starts(mark).values()).allSatisfy(jvms -> assertThat(jvms).doesNotHaveDuplicates());
    assertNothingLost();
  }

  /** Starts the first JVMs, and returns the end of the ledger once they are at rest. */
  private int begin() {
    start(JVMS);
    awaitEvenShares();
    return fleet.audit.mark();
  }

  private Node launch() {
    return fleet.run(
        "jvm" + launched++,
        fleet.nextMachine(),
        Fleet.java(),
        "-XX:TieredStopAtLevel=1",
        "-cp",
        release.classPath(),
        KeysAndJob.class.getName());
  }

  /** Starts JVMs, and puts them under load once their readiness probes pass. */
  private List<Node> start(int count) {
    List<Node> nodes = Stream.generate(this::launch).limit(count).map(fleet::expect).toList();
    for (Node node : nodes) {
      fleet.await(() -> assertThat(command(node, "ready")).isEmpty());
      command(node, "load");
    }
    return nodes;
  }

  private String command(Node node, String command) {
    int mark = fleet.audit.mark();
    fleet.execute(node, command);
    return fleet.audit.since(mark, node, command, Kind.DONE).get(0).text();
  }

  private void replace(Node... old) {
    for (Node node : old) {
      start(1);
      fleet.terminate(List.of(node));
    }
  }

  /** The job runs every two seconds. */
  private void awaitRuns(int count) {
    int mark = fleet.audit.mark();
    fleet.await(
        () ->
            assertThat(fleet.audit.since(mark, JOB, Kind.DONE)).hasSizeGreaterThanOrEqualTo(count));
  }

  /** Waits until the expected JVMs run everything, and have equal shares of the keys. */
  private void awaitEvenShares() {
    List<String> names = fleet.nodes().stream().map(Node::name).toList();
    fleet.await(
        () -> {
          Map<String, String> running = new HashMap<>();
          for (Entry entry : fleet.audit.since(0, Kind.STARTED, Kind.STOPPED)) {
            if (entry.kind() == Kind.STARTED) {
              running.put(entry.subject(), entry.node());
            } else {
              running.remove(entry.subject(), entry.node());
            }
          }
          assertThat(running.size()).isEqualTo(KEYS + SINGLETONS);
          assertThat(running.values().stream().distinct()).isSubsetOf(names);
          running.keySet().removeIf(subject -> !isKey(subject));
          assertThat(
                  running.values().stream().collect(groupingBy(name -> name, counting())).values())
              .containsOnly((long) KEYS / names.size());
        });
    awaitRuns(2);
  }

  private static boolean isKey(String subject) {
    return subject.startsWith("k");
  }

  /** The JVMs in which each key and singleton has started since the mark. */
  private Map<String, List<String>> starts(int mark) {
    return fleet.audit.since(mark, Kind.STARTED).stream()
        .collect(groupingBy(Entry::subject, mapping(Entry::node, toList())));
  }

  private double meanStarts(String event, int mark) {
    long all =
        fleet.audit.since(mark, Kind.STARTED).stream().filter(one -> isKey(one.subject())).count();
    System.out.printf("%s: %d starts of %d keys%n", event, all, KEYS);
    return (double) all / KEYS;
  }

  private void assertAboutOneStartEach(String event, int mark) {
    awaitEvenShares();
    assertThat(meanStarts(event, mark)).as(event).isLessThanOrEqualTo(1.1);
    assertThat(starts(mark).entrySet()).as(event).noneMatch(one -> one.getValue().size() > 2);
  }

  /** A JVM that is exiting may fail its own asks. */
  private void assertNothingLost() {
    assertNothingRanTwice();
    List<String> remaining = fleet.nodes().stream().map(Node::name).toList();
    assertThat(fleet.audit.since(0, Kind.FAILED)).noneMatch(ask -> remaining.contains(ask.node()));
  }

  private void assertNothingRanTwice() {
    fleet.assertNeverTwo();
    assertThat(fleet.audit.since(0, JOB, Kind.DONE)).map(Entry::text).doesNotHaveDuplicates();
    assertThat(fleet.audit.since(0, JOB, Kind.DONE, Kind.STOPPED)).map(Entry::text).isSorted();
  }
}
