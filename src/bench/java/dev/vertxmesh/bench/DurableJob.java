package dev.vertxmesh.bench;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Writes to durable entities in PostgreSQL with {@code fsync}. Floor: Pekko's durable state in the
 * same server, with a pool of the same size. Short rounds alternate. The CPU time is that of the
 * JVMs, without the database's.
 */
final class DurableJob implements Job {

  static final String MANY = "Writes to 1,024 ids, with 256 in flight";
  static final String THREE = "The same in three JVMs";
  static final String SERIAL = "One write at a time";
  static final String HOT = "Writes to one id, with 256 in flight";
  static final String LARGE = "Writes of 16 kB";
  static final String FIRST = "First calls to stored ids, which load and write";
  static final String TRANSFERS = "Transfers between 10,000 wallets, beside Pekko's plain writes";
  static final String READS = "Turns that only read";
  static final String DELAY = "A stored call until its turn, at half the rate of transfers, p99";
  static final List<String> BESIDE_PEKKO =
      List.of(MANY, THREE, SERIAL, HOT, LARGE, FIRST, TRANSFERS);

  private static final String HEAP = "-Xmx2g";

  @Override
  public String id() {
    return "J46";
  }

  @Override
  public String label() {
    return "durable";
  }

  @Override
  public String title() {
    return "durable entities and stored calls on PostgreSQL, beside Pekko's durable state";
  }

  @Override
  public void run(Run run) throws Exception {
    try (Postgres server = Postgres.start()) {
      server.sql("ALTER SYSTEM SET max_connections = 200");
      server.withFsync().sql(PekkoDurableMain.TABLE);
      String uri = uri("postgresql", server.options());
      try (Application ours = ours(run, uri, 1);
          Application pekko = pekko(run, server.options(), 1)) {
        inOneJvm(run, server, ours.jvms(), pekko.jvms());
      }
      List<Peer> ours = EntitiesJob.awaitBalance(ours(run, uri, EntitiesJob.JVMS)).jvms();
      List<Peer> pekko =
          EntitiesJob.awaitBalance(pekko(run, server.options(), EntitiesJob.JVMS)).jvms();
      compare(run, ours, pekko, THREE, many(run), 20, Goal.J46_THREE_JVMS);
    }
  }

  private static Application ours(Run run, String uri, int jvms) throws IOException {
    Application ours = run.application(Program.DURABLE, HEAP).growTo(jvms);
    ours.jvms().forEach(jvm -> open(jvm, DurableMain.NAME, uri));
    return ours;
  }

  private void inOneJvm(Run run, Postgres server, List<Peer> ours, List<Peer> pekko) {
    Throughput writes = compare(run, ours, pekko, MANY, many(run), 25, Goal.J46_ONE_JVM);
    compare(run, ours, pekko, SERIAL, many(run).put("inFlight", 1), 8, Goal.J46_SERIAL);
    compare(run, ours, pekko, HOT, many(run).put("ids", 1), 1, Goal.J46_HOT);

    Peer jvm = ours.get(0);
    JsonObject read = many(run).put("read", true);
    Throughput reads = EntitiesJob.contender(ours, read);
    Throughput plain = EntitiesJob.contender(ours, read.copy().put("name", DurableMain.PLAIN));
    Throughput.alternate(run.size(0, 4), run.size(1, 7), List.of(reads, plain));
    reads.report(run, id(), READS, plain, Optional.of(Goal.J46_READ));

    Throughput transfers = transfers(run, jvm, DurableMain.NAME);
    Throughput floor = EntitiesJob.contender(pekko, many(run));
    Throughput.alternate(run.size(0, 8), run.size(1, 5), List.of(transfers, floor));
    transfers.report(run, id(), TRANSFERS, floor, Optional.of(Goal.J47_TRANSFERS));
    JsonObject pace = JsonObject.of("rate", transfers.rate() / 2, "millis", run.size(100, 5_000));
    Samples delays = Samples.of(jvm.order(DurableMain.TRANSFER_PACED, pace).getJsonArray("nanos"));
    run.figure(
        Figure.of(id(), DELAY, delays.percentile(99) / Run.MILLISECOND, "ms", delays.size())
            .aimedAt(Goal.J47_DELAY.target()));

    storeIds(server, Math.round(writes.rate() * run.size(5, 12)) + 1_000);
    compare(run, ours, pekko, FIRST, many(run).put("ids", 0).put("least", 2), 5, Goal.J46_FIRST);
    compare(run, ours, pekko, LARGE, large(run), 3, Goal.J46_LARGE);
  }

  /** Copies a row for each of the ids that {@link EntityCaller} calls as new ones. */
  private static void storeIds(Postgres server, long count) {
    server.sql(
        """
        INSERT INTO vertx_mesh_state SELECT application, name, 'new-' || n, revision, value
          FROM vertx_mesh_state, generate_series(0, %1$s) n WHERE id = 'id-0';
        INSERT INTO durable_state SELECT slice, entity_type, 'wallets|new-' || n, revision,
          db_timestamp, state_ser_id, state_ser_manifest, state_payload
          FROM durable_state, generate_series(0, %1$s) n WHERE persistence_id = 'wallets|id-0'
        """
            .formatted(count));
  }

  /** Returns our result. */
  private Throughput compare(
      Run run,
      List<Peer> ours,
      List<Peer> pekko,
      String name,
      JsonObject load,
      int warmUps,
      Goal goal) {
    Throughput writes = EntitiesJob.contender(ours, load);
    Throughput floor = EntitiesJob.contender(pekko, load);
    Throughput.alternate(run.size(0, warmUps), run.size(1, 7), List.of(writes, floor));
    writes.report(run, id(), name, floor, Optional.of(goal));
    return writes;
  }

  static JsonObject many(Run run) {
    return EntitiesJob.load(run, ShardKeys.COUNT, EntityCaller.IN_FLIGHT);
  }

  static JsonObject large(Run run) {
    return many(run).put("characters", EntitiesJob.LARGE);
  }

  static Throughput transfers(Run run, Peer jvm, String name) {
    JsonObject load = many(run).put("name", name).put("millis", run.size(50, 800));
    return new Throughput(() -> jvm.order(DurableMain.TRANSFER, load), jvm.pid());
  }

  private static Application pekko(Run run, SqlConnectOptions database, int jvms)
      throws IOException {
    Application pekko = run.application(Program.PEKKO_DURABLE, HEAP);
    pekko.set(PekkoDurableMain.CONNECTION + "port", database.getPort());
    pekko.set(PekkoDurableMain.CONNECTION + "password", database.getPassword());
    return pekko.growTo(jvms);
  }

  static void open(Peer jvm, String name, String uri) {
    jvm.order(DurableMain.OPEN, JsonObject.of("name", name, "uri", uri));
  }

  static String uri(String scheme, SqlConnectOptions database) {
    return "%s://%s:%s@%s:%s/%s"
        .formatted(
            scheme,
            database.getUser(),
            database.getPassword(),
            database.getHost(),
            database.getPort(),
            database.getDatabase());
  }
}
