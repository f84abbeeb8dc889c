package ledger;

import dev.vertxmesh.JobRun;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduleOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlResult;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.SynchronousQueue;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ledger.Entry.Kind;

/** Declares the jobs and keys that its input names, with PostgreSQL as its database and arbiter. */
public final class JobsOnPostgres {

  private static final DateTimeFormatter DAILY =
      DateTimeFormatter.ofPattern("s m H * * ?").withZone(ZoneOffset.UTC);

  private final Vertx vertx =
      Boolean.getBoolean("ledger.unclustered") ? Vertx.vertx() : PlainVertx.join();
  private final Map<String, JsonObject> localTable = new ConcurrentHashMap<>();
  private final Map<String, ScheduledJob> jobs = new ConcurrentHashMap<>();
  private final Ledger ledger;
  private final Pool pool;
  private final Mesh mesh;
  private final Promise<Map<String, JsonObject>> hanging = Promise.promise();
  private volatile String reads = "work";
  private volatile KeyedMesh keys;

  private JobsOnPostgres(Ledger ledger) {
    this.ledger = ledger;
    PgConnectOptions database = PgConnectOptions.fromUri(System.getProperty("ledger.arbiter"));
    pool = Pool.pool(vertx, database, new PoolOptions().setMaxSize(4));
    mesh =
        Mesh.create(
            vertx,
            new MeshOptions()
                .application("shop")
                .set("mesh.host.name", ledger.node())
                .arbiter(new SqlArbiter(database)));
  }

  /** Executes the commands on its input, and halts the JVM when that is closed. */
  public static void main(String[] arguments) throws IOException {
    JobsOnPostgres application = new JobsOnPostgres(new Ledger());
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .forEach(application::execute);
    Runtime.getRuntime().halt(0);
  }

  private void execute(String command) {
    String[] words = command.split(" ", -1);
    Future<?> result =
        switch (words[0]) {
          case "ready" -> Future.future(mesh.readiness());
          case "daily" -> daily(words[1], Instant.parse(words[2]), run -> Future.succeededFuture());
          case "minute" -> daily(words[1], Instant.parse(words[2]), run -> vertx.timer(60_000));
          case "every" -> every(words[1], Integer.parseInt(words[2]));
          case "pause" -> jobs.get(words[1]).pause();
          case "many" ->
              thousand(
                  words[1],
                  name -> daily(name, Instant.parse(words[2]), run -> Future.succeededFuture()));
          case "once" -> thousand(words[1], this::runOnce);
          case "withdraw" -> thousand(words[1], mesh::withdraw);
          case "chain" -> timingOut("chain", run -> recorded(run, this::queryUntilCancelled));
          case "blocking" -> timingOut("blocking", this::blockUntilInterrupted);
          case "own" -> ownKeys(new KeyOptions());
          case "reads" -> setReads(words[1]);
          case "keys" -> perKey(mesh.perKey("devices", this::loadDevices, Device::new));
          case "local" -> ownKeys(new KeyOptions().local());
          case "put" -> Future.succeededFuture(localTable.put(words[1], new JsonObject()));
          case "crash" -> keys.cast(words[1], "crash");
          case "refresh" -> keys.refresh();
          case "query" -> pool.query("SELECT 1").execute();
          default -> throw new IllegalArgumentException("unknown command: " + command);
        };
    result
        .map("")
        .otherwise(Throwable::getMessage)
        .onSuccess(text -> ledger.write(Kind.DONE, command, text));
  }

  private Future<ScheduledJob> daily(String name, Instant time, Function<JobRun, Future<?>> work) {
    return mesh.schedule(name, DAILY.format(time), run -> recorded(run, work));
  }

  private Future<?> every(String name, int seconds) {
    return mesh.schedule(
            name,
            Duration.ofSeconds(seconds),
            new ScheduleOptions().catchUp(),
            run -> recorded(run, any -> Future.succeededFuture()))
        .onSuccess(job -> jobs.put(name, job));
  }

  private static Future<?> thousand(String prefix, Function<String, Future<?>> call) {
    return Future.all(
        IntStream.range(0, 1_000).mapToObj(index -> prefix + "-" + index).map(call).toList());
  }

  private Future<?> runOnce(String name) {
    return daily(name, Instant.now().plusSeconds(10), run -> Future.succeededFuture());
  }

  private Future<?> timingOut(String name, Function<JobRun, Future<?>> job) {
    ScheduleOptions options = new ScheduleOptions().timeout(Duration.ofSeconds(2));
    return mesh.schedule(name, Duration.ofSeconds(1), options, job);
  }

  /** The thread itself writes the ledger. */
  private Future<?> blockUntilInterrupted(JobRun run) {
    return vertx.executeBlocking(() -> recorded(run, any -> block()).succeeded());
  }

  private static <T> Future<T> block() {
    try {
      return new SynchronousQueue<Future<T>>().take();
    } catch (InterruptedException interrupted) {
      return Future.failedFuture(interrupted);
    }
  }

  private Future<?> queryUntilCancelled(JobRun run) {
    if (run.cancelled().isComplete()) {
      return Future.failedFuture("cancelled");
    }
    return pool.query("SELECT pg_sleep(0.25)")
        .execute()
        .compose(rows -> queryUntilCancelled(run).mapEmpty());
  }

  private Future<?> recorded(JobRun run, Function<JobRun, Future<?>> work) {
    ledger.write(Kind.STARTED, run.name(), 0, run.fencingToken(), run.plannedTime().toString());
    return work.apply(run)
        .andThen(
            done ->
                ledger.write(
                    done.succeeded() ? Kind.STOPPED : Kind.FAILED,
                    run.name(),
                    0,
                    run.fencingToken(),
                    ""));
  }

  private Future<?> perKey(Future<KeyedMesh> call) {
    return call.map(handle -> keys = handle);
  }

  private Future<?> ownKeys(KeyOptions options) {
    return perKey(
        mesh.perKey("ports", this::loadOwn, options.interval(Duration.ofSeconds(1)), Device::new));
  }

  private Future<?> setReads(String behaviour) {
    reads = behaviour;
    if (behaviour.equals("work")) {
      hanging.tryFail("the connection was closed");
    }
    return Future.succeededFuture();
  }

  private Future<Map<String, JsonObject>> loadOwn() {
    return switch (reads) {
      case "fail" -> Future.failedFuture("the table is away");
      case "hang" -> hanging.future();
      case "block" -> block();
      default -> Future.succeededFuture(localTable);
    };
  }

  private Future<Map<String, JsonObject>> loadDevices() {
    return pool.query("SELECT * FROM devices")
        .collecting(Collectors.toMap(row -> row.getString("id"), row -> row.toJson()))
        .execute()
        .map(SqlResult::value);
  }

  private final class Device extends VerticleBase {

    private final String key;

    Device(String key) {
      this.key = key;
    }

    @Override
    public Future<?> start() {
      ledger.write(Kind.STARTED, key, "");
      return this.vertx
          .eventBus()
          .localConsumer(
              MeshContext.of(context).inbox(),
              message -> {
                throw new IllegalStateException("it has crashed");
              })
          .completion();
    }

    @Override
    public Future<?> stop() {
      ledger.write(Kind.STOPPED, key, "");
      return Future.succeededFuture();
    }
  }
}
