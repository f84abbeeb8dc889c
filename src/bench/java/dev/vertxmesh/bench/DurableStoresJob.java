package dev.vertxmesh.bench;

import static dev.vertxmesh.bench.DurableJob.many;
import static dev.vertxmesh.bench.DurableJob.uri;

import dev.vertxmesh.arbiter.MySql;
import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The loads of {@link DurableJob} in one JVM, on each database with {@code fsync}, near and far.
 */
final class DurableStoresJob implements Job {

  static final List<String> STORES =
      List.of(
          "PostgreSQL",
          "PostgreSQL, 2 ms away",
          "PgBouncer",
          "MariaDB",
          "MariaDB, 2 ms away",
          "MySQL");
  static final List<String> LOADS = List.of("256 in flight", "one at a time", "16 kB", "transfers");

  private static final Duration DELAY = Duration.ofMillis(2);
  private static final String FSYNC = "--innodb-flush-log-at-trx-commit=1";

  @Override
  public String id() {
    return "J46-stores";
  }

  @Override
  public String label() {
    return "durable-stores";
  }

  @Override
  public String title() {
    return "durable entities on each database, also with 2 ms of delay; needs MySQL installed";
  }

  @Override
  public void run(Run run) throws Exception {
    try (Postgres postgres = Postgres.start().withFsync();
        MySql mariaDb = MySql.startMariaDb(directory(run), FSYNC, "--innodb-log-file-size=96M");
        MySql mySql =
            MySql.start(
                directory(run),
                FSYNC,
                "--sync-binlog=1",
                "--innodb-flush-method=O_DIRECT",
                "--innodb-redo-log-capacity=100M");
        DelayedLink farPostgres = new DelayedLink(postgres.options().getPort(), DELAY);
        DelayedLink farMariaDb = new DelayedLink(mariaDb.options().getPort(), DELAY)) {
      int pooler =
          postgres
              .startPooler(
                  "pool_mode = transaction", "ignore_startup_parameters = extra_float_digits")
              .port();
      List<String> uris =
          List.of(
              uri("postgresql", postgres.options()),
              uri("postgresql", postgres.options().setPort(farPostgres.port())),
              uri("postgresql", postgres.options().setPort(pooler)),
              uri("mysql", mariaDb.options()),
              uri("mysql", mariaDb.options().setPort(farMariaDb.port())),
              uri("mysql", mySql.options()));
      List<Peer> jvms = run.application(Program.DURABLE, "-Xmx2g").growTo(1).jvms();
      for (int store = 0; store < uris.size(); store++) {
        DurableJob.open(jvms.get(0), "wallets" + store, uris.get(store));
      }
      Function<JsonObject, Function<String, Throughput>> writes =
          load -> name -> EntitiesJob.contender(jvms, load.copy().put("name", name));
      measure(run, LOADS.get(0), 8, writes.apply(many(run)));
      measure(run, LOADS.get(1), 2, writes.apply(many(run).put("inFlight", 1)));
      measure(run, LOADS.get(3), 3, name -> DurableJob.transfers(run, jvms.get(0), name));
      measure(run, LOADS.get(2), 1, writes.apply(DurableJob.large(run)));
    }
  }

  private static Path directory(Run run) throws IOException {
    return Files.createTempDirectory(run.directory(), "server");
  }

  private void measure(Run run, String load, int warmUps, Function<String, Throughput> contender) {
    List<Throughput> stores = new ArrayList<>();
    for (int store = 0; store < STORES.size(); store++) {
      stores.add(contender.apply("wallets" + store));
    }
    Throughput.alternate(run.size(0, warmUps), run.size(1, 5), stores);
    for (int store = 0; store < STORES.size(); store++) {
      Throughput one = stores.get(store);
      run.figure(STORES.get(store) + ", " + load, one.rate(), "1/s", one.count());
    }
  }
}
