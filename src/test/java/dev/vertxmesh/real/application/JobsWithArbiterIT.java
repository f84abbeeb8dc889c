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
    Instant planned = in(20);
    String[] jobs =
        IntStream.range(0, 6)
            .mapToObj(index -> "minute job" + index + " " + planned)
            .toArray(String[]::new);
    Stream.of(jobs).forEach(job -> command(first, job));
    awaitTime(planned);
    fleet.await(() -> assertThat(started()).hasSize(6));

    Node second = start("b", jobs);
    awaitTime(planned.plusSeconds(60));

    fleet.await(() -> assertThat(fleet.audit.since(0, Kind.STOPPED, Kind.FAILED)).hasSize(6));
    assertThat(fleet.audit.since(0, Kind.FAILED)).isEmpty();
    fleet.await(() -> assertThat(second.output()).containsPattern("job\\d\\[0].* has started"));
  }

  @Test
  void standbyRefreshesAndNeitherALockNorATimeoutTakesThePool() {
    fleet.set("unclustered", true);
    sql("CREATE TABLE devices (id text, address inet, price numeric)");
    sql("INSERT INTO devices VALUES ('pump', '192.0.2.1', 'NaN')");
    Node active = start("a", "keys", "chain");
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
    assertThat(active.output()).contains("the field 'address' of key 'pump'");
    List<Entry> chain = fleet.audit.since(0, "chain", Kind.STARTED, Kind.FAILED);
    assertThat(chain).hasSizeGreaterThan(10);
    for (int index = 0; index < chain.size(); index++) {
      assertThat(chain.get(index).kind()).isEqualTo(index % 2 == 0 ? Kind.STARTED : Kind.FAILED);
    }
  }

  /** Prints the figures of the manual. */
  @Test
  void thousandJobsRunAndOneMoreIsRefused() {
    Stream.of("a", "b", "c").forEach(name -> launch(name).send("daily report-0 " + in(3_600)));
    fleet.nodes().forEach(this::awaitReady);
    Instant planned = in(110);
    String many = "many 1000 " + planned;
    fleet.nodes().forEach(node -> node.send(many));
    fleet.nodes().forEach(node -> fleet.awaitEntry(0, node, many, Kind.DONE));
    assertThat(fleet.audit.since(0, many, Kind.DONE)).map(Entry::text).containsOnly("");

    assertThat(command(fleet.nodes().get(1), "daily more " + planned))
        .contains("room for 1000 jobs");
    awaitTime(planned);
    fleet.await(() -> assertThat(started()).hasSize(1_000).doesNotHaveDuplicates());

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
