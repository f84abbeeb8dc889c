package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.JobsOnPostgres;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Jobs and keys on real JVMs and PostgreSQL, judged by the ledger. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class JobsWithArbiterIT {

  private Fleet fleet;

  @BeforeEach
  void createFleet() throws IOException {
    fleet = new Fleet("jobs", 3, 0).withArbiter();
  }

  @AfterEach
  void closeFleet() {
    fleet.close();
  }

  @Test
  void outagesOfTheDatabaseLoseNoTimeAndNoLocalKey() {
    fleet.set("unclustered", true);
    Node active = start("a", "local", "put com1", "daily first " + in(3_600));
    awaitReady(active);
    List<Node> both = List.of(active, start("b"));

    for (int seconds : new int[] {5, 22, 60}) {
      Instant outage = in(5);
      List<String> names = List.of("before" + seconds, "at" + seconds, "after" + seconds);
      List<Instant> times = List.of(outage.minusSeconds(1), outage, outage.plusSeconds(4));
      for (int job = 0; job < names.size(); job++) {
        for (Node node : both) {
          assertThat(command(node, "daily " + names.get(job) + " " + times.get(job))).isEmpty();
        }
      }
      awaitTime(outage);
      both.forEach(node -> node.machine().unplug());
      awaitTime(outage.plusSeconds(seconds - 4));
      int mark = fleet.audit.mark();
      assertThat(command(active, "crash com1")).isEmpty();
      command(active, "put port" + seconds);
      fleet.awaitEntry(mark, active, "com1", Kind.STARTED);
      fleet.awaitEntry(mark, active, "port" + seconds, Kind.STARTED);
      awaitTime(outage.plusSeconds(seconds));
      both.forEach(node -> node.machine().plug());

      fleet.await(() -> assertThat(started()).containsAll(names));
    }

    assertThat(started()).filteredOn(name -> !name.equals("com1")).doesNotHaveDuplicates();
    assertThat(fleet.audit.since(0, "com1", Kind.STARTED)).hasSize(4);
  }

  @Test
  void joinsInterruptNoRun() {
    Node first = start("a", "daily first " + in(3_600));
    awaitReady(first);
    Instant planned = in(5);
    String[] jobs =
        IntStream.range(0, 6)
            .mapToObj(index -> "minute job" + index + " " + planned)
            .toArray(String[]::new);
    Stream.of(jobs).forEach(job -> command(first, job));
    awaitTime(planned);
    fleet.await(() -> assertThat(started()).hasSize(6));

    Node second = start("b", jobs);
    awaitReady(second);
    assertThat(fleet.audit.since(0, Kind.STOPPED)).as("runs that ended before the join").isEmpty();
    awaitTime(planned.plusSeconds(60));

    fleet.await(() -> assertThat(fleet.audit.since(0, Kind.STOPPED, Kind.FAILED)).hasSize(6));
    assertThat(fleet.audit.since(0, Kind.FAILED)).isEmpty();
    fleet.await(() -> assertThat(second.output()).containsPattern("job\\d has started"));
  }

  @Test
  void standbyRefreshesAndNeitherALockNorATimeoutTakesThePool() {
    fleet.set("unclustered", true);
    sql("CREATE TABLE devices (id text, address text, price numeric)");
    sql("INSERT INTO devices VALUES ('pump', '192.0.2.1', 'NaN')");
    Node active = start("a", "keys", "chain", "blocking");
    fleet.awaitEntry(0, active, "pump", Kind.STARTED);
    Node standby = start("b", "keys");

    sql("INSERT INTO devices VALUES ('valve', '192.0.2.2', 1)");
    assertThat(command(standby, "refresh")).isEmpty();
    assertThat(started()).contains("valve");

    CompletableFuture<Void> lock =
        CompletableFuture.runAsync(() -> sql("BEGIN; LOCK devices; SELECT pg_sleep(60); COMMIT"));
    fleet.await(
        () -> assertThat(sql("SELECT count(*) FROM pg_locks WHERE NOT granted")).isNotEqualTo("0"));
    assertThat(command(standby, "refresh")).contains("cannot read the keys");
    awaitTime(in(20));
    assertThat(command(active, "query")).isEmpty();
    assertThat(sql("SELECT count(*) FROM pg_locks WHERE NOT granted")).isEqualTo("2");
    lock.join();
    assertThat(command(active, "refresh")).isEmpty();

    assertThat(started()).containsOnlyOnce("pump", "valve");

    sql("ALTER TABLE devices ALTER address TYPE inet USING address::inet");
    assertThat(command(active, "refresh")).contains("the field 'address'", "cast that column");
    assertRunsTakeTurns("chain");
    assertRunsTakeTurns("blocking");
  }

  private void assertRunsTakeTurns(String job) {
    List<Entry> runs = fleet.audit.since(0, job, Kind.STARTED, Kind.FAILED);
    assertThat(runs).hasSizeGreaterThan(10);
    for (int index = 0; index < runs.size(); index++) {
      assertThat(runs.get(index).kind()).isEqualTo(index % 2 == 0 ? Kind.STARTED : Kind.FAILED);
    }
  }

  @Test
  void keysOfALivingJvmOutlastItsBadReadsAndTheLossOfAnother() {
    for (String name : List.of("a", "b", "c")) {
      start(name, "put port-" + name, "own");
    }
    fleet.nodes().forEach(node -> fleet.awaitEntry(0, node, "port-" + node.name(), Kind.STARTED));
    Node reader = fleet.nodes().get(1);
    Node other = fleet.nodes().get(2);

    for (String fault : List.of("hang", "block", "fail")) {
      command(reader, "reads " + fault);
      assertThat(command(other, "refresh")).contains("JVM b");
      assertThat(command(reader, "query")).isEmpty();
      command(reader, "reads work");
      fleet.await(() -> assertThat(command(other, "refresh")).isEmpty());
    }
    command(reader, "reads fail");
    // The oldest JVM has the controller, whose successor has not seen the earlier reads.
    fleet.kill(fleet.nodes().get(0));
    command(other, "put later");
    fleet.awaitEntry(0, other, "later", Kind.STARTED);
    command(reader, "reads work");
    assertThat(command(other, "refresh")).isEmpty();

    assertThat(started()).containsExactlyInAnyOrder("port-a", "port-b", "port-c", "later");
    assertThat(fleet.audit.since(0, Kind.STOPPED)).isEmpty();
  }

  @Test
  void thousandsOfNamesComeAndGo() {
    fleet.set("unclustered", true);
    Node node = start("a", "daily round1-0 " + in(3_600));
    awaitReady(node);

    for (int round = 1; round <= 5; round++) {
      int mark = fleet.audit.mark();
      assertThat(command(node, "once round" + round)).isEmpty();
      fleet.await(() -> assertThat(fleet.audit.since(mark, Kind.STOPPED).size()).isEqualTo(1_000));
      assertThat(command(node, "withdraw round" + round)).isEmpty();
    }

    assertThat(started()).hasSize(5_000).doesNotHaveDuplicates();
  }

  /** Prints the figures of the manual. */
  @Test
  void thousandJobsRunAndOneMoreIsRefused() {
    Stream.of("a", "b", "c").forEach(this::launch);
    fleet.nodes().forEach(node -> command(node, "query"));
    Instant planned = in(90);
    String many = "many report " + planned;
    fleet.nodes().forEach(node -> node.send(many));
    fleet.nodes().forEach(node -> fleet.awaitEntry(0, node, many, Kind.DONE));
    assertThat(fleet.audit.since(0, many, Kind.DONE)).map(Entry::text).containsOnly("");

    assertThat(command(fleet.nodes().get(1), "daily more " + planned))
        .contains("room for 1000 jobs");
    awaitTime(planned);
    // On a busy machine, many singletons start only after their time, and run late.
    for (int count : new int[] {500, 750, 1_000}) {
      fleet.await(() -> assertThat(started().size()).isGreaterThanOrEqualTo(count));
    }
    assertThat(started()).hasSize(1_000).doesNotHaveDuplicates();

    awaitTime(in(15));
    List<Duration> before = fleet.nodes().stream().map(JobsWithArbiterIT::cpu).toList();
    awaitTime(Instant.now().plusSeconds(20));
    for (int index = 0; index < before.size(); index++) {
      Duration used = cpu(fleet.nodes().get(index)).minus(before.get(index));
      System.out.println("idle CPU: " + used.toMillis() / 200.0 + " % of a core");
    }
    long signal = System.nanoTime();
    fleet.terminate(List.of(fleet.nodes().get(0)));
    System.out.println("exit: " + Duration.ofNanos(System.nanoTime() - signal).toMillis() + " ms");
    assertThat(started()).hasSize(1_000);
  }

  private static Duration cpu(Node node) {
    return node.process().info().totalCpuDuration().orElseThrow();
  }

  private Node launch(String name) {
    return fleet.expect(
        fleet.run(
            name,
            fleet.nextMachine(),
            Fleet.java(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            JobsOnPostgres.class.getName()));
  }

  private Node start(String name, String... commands) {
    Node node = launch(name);
    assertThat(command(node, "query")).isEmpty();
    Stream.of(commands).forEach(command -> assertThat(command(node, command)).isEmpty());
    return node;
  }

  private void awaitReady(Node node) {
    fleet.await(() -> assertThat(command(node, "ready")).isEmpty());
  }

  /** Returns the failure of a command, or "". */
  private String command(Node node, String command) {
    int mark = fleet.audit.mark();
    fleet.execute(node, command);
    return fleet.audit.since(mark, node, command, Kind.DONE).get(0).text();
  }

  private String sql(String statements) {
    return fleet.database().server.sql(statements);
  }

  private List<String> started() {
    return fleet.audit.since(0, Kind.STARTED).stream().map(Entry::subject).toList();
  }

  private static Instant in(int seconds) {
    return Instant.now().plusSeconds(seconds).truncatedTo(ChronoUnit.SECONDS);
  }

  private void awaitTime(Instant time) {
    fleet.await(() -> assertThat(Instant.now()).isAfter(time));
  }
}
