package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.process.Jdks;
import io.vertx.core.ThreadingModel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import ledger.Tallies;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Entities that save only in stop(), to PostgreSQL behind a pool of ten, in real JVMs with the
 * default timeouts. Callers keep calling active and sleeping ids.
 */
@Tag("clients")
@Timeout(900)
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class PlannedStopsIT {

  private static final int MANY = 50_000;
  private static final Duration LONG = Duration.ofMinutes(10);

  private final Map<Node, Long> answered = new LinkedHashMap<>();
  private final List<String> java = new ArrayList<>(Fleet.java());
  private Fleet fleet;
  private Database ledger;

  @BeforeEach
  void createLedger() throws IOException {
    java.add("-Xmx768m");
    fleet = new Fleet("stops", 3, 0).set("default-timeouts", true);
    ledger = new Database(fleet.here());
    ledger.server.sql(Tallies.SCHEMA);
    fleet.set("database", ledger.uri()).set("threading", ThreadingModel.EVENT_LOOP);
  }

  @AfterEach
  void close() {
    fleet.close();
    ledger.close();
  }

  @Test
  void evictionsARebalancingAHandoverAndTheLastShutdownLoseNothing() {
    fleet.set("save-millis", 5).set("at-most", 1_000);
    Node first = start("a");
    execute(first, "fill early 1500");
    execute(first, "load 0");

    Node second = start("b");
    execute(second, "load 0");
    terminate(first);
    terminate(second);

    assertThat(failures()).isEmpty();
    assertEachAnswerIsSavedOnce();
  }

  @Tag("full")
  @ParameterizedTest
  @EnumSource(names = {"EVENT_LOOP", "WORKER", "VIRTUAL_THREAD"})
  void manyEntitiesBecomeIdleTogether(ThreadingModel threading) throws IOException {
    use(threading).set("save-millis", 8).set("idle-seconds", 20);
    Node jvm = start("a");
    execute(jvm, "load 0");

    execute(jvm, "fill early " + MANY);

    Awaitility.await()
        .atMost(LONG)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> saved("early") == MANY);
    terminate(jvm);
    assertThat(failures()).isEmpty();
    assertEachAnswerIsSavedOnce();
  }

  @Tag("full")
  @Tag("timed")
  @ParameterizedTest
  @EnumSource(names = {"EVENT_LOOP", "WORKER", "VIRTUAL_THREAD"})
  void manyEntitiesAreEvictedAndRebalanced(ThreadingModel threading) throws IOException {
    use(threading).set("save-millis", 4).set("at-most", MANY).set("idle-seconds", 3_600);
    Node first = start("a");
    execute(first, "fill early " + MANY);
    execute(first, "load 0");

    execute(first, "fill late " + MANY);
    fleet.await(() -> assertThat(saved("early")).isEqualTo(MANY));
    Node second = start("b");

    assertThat(saved("late")).isGreaterThan(MANY / 3);
    execute(second, "check late " + MANY);
    assertThat(failures()).isEmpty();
    assertThat(first.output()).doesNotContain("abandoned");
    assertNoStopIsLateOrRepeated();

    // The saves of one JVM take its pool about as long as a shutdown lasts.
    execute(second, "load 0");
    terminate(first);
    terminate(second);

    assertThat(failures()).isEmpty();
    String complete = "SELECT count(DISTINCT id) FROM saves WHERE id LIKE 'late-%' AND count = 2";
    assertThat(Long.parseLong(sql(complete).get(0)) + abandoned(first) + abandoned(second))
        .as("saved, or counted as abandoned")
        .isGreaterThanOrEqualTo(MANY);
  }

  /** An eighth of the shards would need 15 s at the pool. */
  @Test
  @Tag("full")
  void slowStopsAreRebalancedAtThePaceOfTheirPool() {
    fleet.set("save-millis", 200);
    Node first = start("a");
    execute(first, "fill early 6000");

    execute(start("b"), "check early 6000");

    assertThat(failures()).isEmpty();
    assertThat(saved("early")).isGreaterThan(2_000);
    assertThat(first.output()).doesNotContain("abandoned", "did not stop");
    assertNoStopIsLateOrRepeated();
  }

  @Test
  @Tag("full")
  void rollingUpdateFailsOnlyTheCallThatIsNeverAnswered() {
    fleet.set("save-millis", 5);
    Node first = start("a");
    execute(first, "fill early 5000");
    execute(first, "load 12000");

    Node second = start("b");
    execute(second, "load 12000");
    execute(first, "unload");
    // One of the two JVMs has the shard, and both will be replaced.
    execute(second, "hang stuck");
    terminate(first);
    Node third = start("c");
    execute(third, "load 12000");
    execute(second, "unload");
    execute(third, "hang stuck");
    terminate(second);
    terminate(third);

    assertThat(failures()).hasSize(2).allMatch(line -> line.startsWith(Tallies.FAILED + "stuck:"));
    assertEachAnswerIsSavedOnce();
  }

  /** The pool needs 40 s for all of them. */
  @Tag("full")
  @Tag("timed")
  @ParameterizedTest
  @EnumSource(names = {"EVENT_LOOP", "WORKER", "VIRTUAL_THREAD"})
  void lastJvmSavesForAsLongAsItsShutdownLastsAndCountsTheRest(ThreadingModel threading)
      throws IOException {
    use(threading).set("save-millis", 40);
    Node jvm = start("a");
    execute(jvm, "fill early 10000");
    int before = jvm.output().length();
    long begun = System.nanoTime();

    terminate(jvm);

    assertThat(Duration.ofNanos(System.nanoTime() - begun)).isLessThan(Duration.ofSeconds(30));
    long saved = saved("early");
    assertThat(saved).as("saved in more than 16 s").isGreaterThan(4_000);
    List<String> problems =
        jvm.output()
            .substring(before)
            .lines()
            .filter(line -> line.matches(".*(WARN|ERROR).*"))
            .toList();
    assertThat(problems).hasSize(1);
    // The pool works on until Vert.x closes it, but of the workers only one for each thread.
    assertThat(saved + abandoned(jvm))
        .isBetween(10_000L, threading == ThreadingModel.WORKER ? 10_020L : 11_000L);
  }

  private Fleet use(ThreadingModel threading) throws IOException {
    if (threading == ThreadingModel.VIRTUAL_THREAD) {
      java.set(0, Jdks.java(25).toString());
    }
    return fleet.set("threading", threading);
  }

  /** Returns once the JVM has its share of the shards. */
  private Node start(String name) {
    String[] program = {"-cp", System.getProperty("java.class.path"), Tallies.class.getName()};
    Node node = fleet.expect(fleet.run(name, fleet.nextMachine(), java, program));
    execute(node, "ready");
    return node;
  }

  private void execute(Node node, String command) {
    int before = node.output().length();
    Matcher done = Pattern.compile("done " + command + ": (\\d+)\n").matcher("");
    node.send(command);
    Awaitility.await(command + " in " + node.log())
        .atMost(LONG)
        .failFast(() -> !node.process().isAlive())
        .until(() -> done.reset(node.output()).find(before));
    answered.put(node, Long.parseLong(done.group(1)));
  }

  private void terminate(Node node) {
    execute(node, "unload");
    fleet.terminate(List.of(node));
  }

  private List<String> failures() {
    return answered.keySet().stream()
        .flatMap(node -> node.output().lines())
        .filter(line -> line.startsWith(Tallies.FAILED))
        .toList();
  }

  private static long abandoned(Node node) {
    List<MatchResult> lines =
        Pattern.compile("(\\d+) entities are abandoned").matcher(node.output()).results().toList();
    assertThat(lines).hasSizeLessThanOrEqualTo(1);
    return lines.stream().mapToLong(line -> Long.parseLong(line.group(1))).sum();
  }

  private long saved(String prefix) {
    return Long.parseLong(
        sql("SELECT count(*) FROM saves WHERE id LIKE '" + prefix + "-%'").get(0));
  }

  private void assertEachAnswerIsSavedOnce() {
    assertNoStopIsLateOrRepeated();
    assertThat(sql("SELECT sum(count - loaded) FROM saves"))
        .containsExactly("" + answered.values().stream().reduce(0L, Long::sum));
  }

  private void assertNoStopIsLateOrRepeated() {
    assertThat(
            sql(
                """
                SELECT * FROM (SELECT *, lag(count, 1, 0::bigint)
                OVER (PARTITION BY id ORDER BY token) AS earlier FROM saves) AS ordered
                WHERE loaded <> earlier LIMIT 10
                """))
        .as("saved twice, or after the start of the successor")
        .isEmpty();
  }

  private List<String> sql(String query) {
    return ledger.server.sql(query).lines().toList();
  }
}
