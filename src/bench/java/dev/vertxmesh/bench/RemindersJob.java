package dev.vertxmesh.bench;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;

/** One JVM with 256 MB has 10,000,000 reminders in PostgreSQL, of which some become due. */
final class RemindersJob implements Job {

  static final String RATE = "100,000 reminders that are due together, in a heap of 256 MB";
  static final String FAILED = "Live calls that fail meanwhile";
  static final String REST = "Transactions of a JVM at rest, with 10,000,000 reminders";
  static final String LATE = "The latest of 20 reminders among those";
  static final List<String> METRICS = List.of(RATE, FAILED, REST, LATE);

  @Override
  public String id() {
    return "J47";
  }

  @Override
  public String label() {
    return "reminders";
  }

  @Override
  public String title() {
    return "100,000 reminders that are due together, among 10,000,000 that are not";
  }

  @Override
  public void run(Run run) throws Exception {
    try (Postgres server = Postgres.start().withFsync()) {
      Peer jvm = run.application(Program.DURABLE, "-Xmx256m").growTo(1).jvms().get(0);
      DurableJob.open(jvm, DurableMain.NAME, DurableJob.uri("postgresql", server.options()));
      int due = run.size(1_000, 100_000);
      remind(jvm, 0, due, Duration.ofDays(1).toMillis());
      server.sql(
          """
          INSERT INTO vertx_mesh_calls
            (application, name, id, shard, label, reminder, due, place, method, arguments, size, headers)
          SELECT application, name, 'far-' || n, n %% 128, label, int8send(n),
            due + n, due + n, method, '[0]', 3, ''
          FROM (SELECT * FROM vertx_mesh_calls LIMIT 1) one, generate_series(10000001, %s) n
          """
              .formatted(10_000_000 + run.size(10_000, 10_000_000)));
      server.sql("CHECKPOINT");
      drain(run, server, jvm, due);

      int count = run.size(2, 20);
      long latest = 0;
      for (int id = 0; id < count; id++) {
        remind(jvm, id, id + 1, 100 + 37L * id);
        JsonObject late = jvm.order(DurableMain.AWAIT, JsonObject.of("count", 1));
        latest = Math.max(latest, late.getJsonArray("nanos").getLong(0));
      }
      report(run, Goal.J47_LATE, LATE, latest / Run.MILLISECOND, "ms", count);
      rest(run, server);
    }
  }

  private static void remind(Peer jvm, int first, int end, long millis) {
    jvm.order(EntityCaller.FILL, JsonObject.of("first", first, "ids", end, "remindIn", millis));
  }

  private void drain(Run run, Postgres server, Peer jvm, int count) {
    jvm.order(EntityCaller.LOAD, JsonObject.of("ids", ShardKeys.COUNT, "inFlight", 1));
    server.sql(
        "UPDATE vertx_mesh_calls SET due = 0, place = 0 WHERE application = '' AND name = 'wallets'"
            + " AND id LIKE 'id-%'");
    long begin = System.nanoTime();
    jvm.order(DurableMain.AWAIT, JsonObject.of("count", count));
    run.figure(RATE, count * Run.SECOND / (System.nanoTime() - begin), "1/s", count);
    JsonObject live = jvm.order(EntityCaller.UNLOAD, Application.NOTHING);
    report(run, Goal.J47_FAILED, FAILED, live.getLong("failed"), "calls", live.getLong("sent"));
  }

  /** The server's log has a line for each transaction of the store. */
  private void rest(Run run, Postgres server) throws InterruptedException {
    int seconds = run.size(1, 15);
    server.sql("ALTER SYSTEM SET log_statement = 'all'");
    server.sql("SELECT pg_reload_conf()");
    Thread.sleep(Duration.ofSeconds(seconds).toMillis());
    long count = server.log().lines().filter(line -> line.contains("statement: BEGIN")).count();
    report(run, Goal.J47_REST, REST, (double) count / seconds, "1/s", count);
  }

  private void report(Run run, Goal goal, String metric, double value, String unit, long samples) {
    run.figure(Figure.of(id(), metric, value, unit, samples).aimedAt(goal.target()));
  }
}
