package ledger;

import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.Tuple;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * A JVM with entities that save their counts only in stop(). It executes the commands on its input
 * one after another, and prints each with the number of calls that were answered so far.
 */
public final class Tallies {

  public static final String SCHEMA =
      "CREATE TABLE saves (id text, token bigint, loaded bigint, count bigint);"
          + "CREATE INDEX ON saves (id)";

  /** Begins the line about a call that has failed, which continues with its id. */
  public static final String FAILED = "failed call of ";

  private static final String NAME = "tallies";
  private static final String NODE = System.getProperty("ledger.node");
  private static final double SAVE_SECONDS = Integer.getInteger("ledger.save-millis") / 1e3;
  private static final int LANES = 200;
  private static final int ACTIVE_IDS = 50;

  private final Vertx vertx = PlainVertx.join();
  private final Context main = vertx.getOrCreateContext();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().set("mesh.host.name", NODE));
  private final Pool pool =
      Pool.pool(
          vertx,
          PgConnectOptions.fromUri(System.getProperty("ledger.database"))
              .setCachePreparedStatements(true),
          new PoolOptions().setMaxSize(10));
  private final AtomicLong answered = new AtomicLong();
  private final AtomicLong sleepingIds = new AtomicLong();
  private volatile boolean loading;
  private Future<?> load = Future.succeededFuture();

  /** The calls of an entity. */
  public interface Counting {
    /** Answers after that many milliseconds, or never if they are negative. */
    Future<Long> increment(long millis);
  }

  private final class Tally extends VerticleBase implements Counting {
    private final String id;
    private long loaded;
    private long count;

    Tally(String id) {
      this.id = id;
    }

    @Override
    public Future<?> start() {
      return query("SELECT coalesce(max(count), 0) FROM saves WHERE id = $1", Tuple.of(id))
          .map(saved -> count = loaded = saved)
          .compose(ready -> MeshContext.of(context).serve(Counting.class, this));
    }

    @Override
    public Future<Long> increment(long millis) {
      if (millis < 0) {
        return Promise.<Long>promise().future();
      }
      return millis == 0
          ? Future.succeededFuture(++count)
          : vertx.timer(millis).map(due -> ++count);
    }

    @Override
    public Future<?> stop() {
      long token = MeshContext.of(context).fencingToken();
      return query(
          "INSERT INTO saves SELECT $1, $2, $3, $4 FROM pg_sleep($5) RETURNING count",
          Tuple.of(id, token, loaded, count, SAVE_SECONDS));
    }

    /** A worker blocks its thread, as with JDBC. */
    private Future<Long> query(String sql, Tuple values) {
      if (context.threadingModel() == ThreadingModel.WORKER) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        main.runOnContext(
            turn ->
                execute(sql, values).onComplete(result::complete, result::completeExceptionally));
        return Future.succeededFuture(result.join());
      }
      Future<Long> result = execute(sql, values);
      return context.isEventLoopContext() ? result : Future.succeededFuture(result.await());
    }
  }

  private Tallies() {}

  /** Runs until its input is closed. */
  public static void main(String[] arguments) throws IOException {
    Tallies jvm = new Tallies();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> jvm.vertx.close().await()));
    ThreadingModel threading = ThreadingModel.valueOf(System.getProperty("ledger.threading"));
    EntityOptions options =
        new EntityOptions().deployment(new DeploymentOptions().setThreadingModel(threading));
    Optional.ofNullable(Integer.getInteger("ledger.at-most")).ifPresent(options::atMost);
    Optional.ofNullable(Long.getLong("ledger.idle-seconds"))
        .map(Duration::ofSeconds)
        .ifPresent(options::idle);
    jvm.mesh.onDemand(NAME, options, id -> jvm.new Tally(id)).await();
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      jvm.execute(line.split(" ")).await();
      System.out.println("done " + line + ": " + jvm.answered);
    }
    Runtime.getRuntime().halt(0);
  }

  private Future<Long> execute(String sql, Tuple values) {
    return pool.preparedQuery(sql).execute(values).map(rows -> rows.iterator().next().getLong(0));
  }

  private Future<?> execute(String[] command) {
    return switch (command[0]) {
      case "ready" -> ready();
      case "fill" -> fill(command[1], Integer.parseInt(command[2]), 1);
      case "check" -> fill(command[1], Integer.parseInt(command[2]), 2);
      case "load" -> load(Long.parseLong(command[1]));
      case "hang" -> {
        load = Future.join(load, call(command[1], -1));
        yield Future.succeededFuture();
      }
      case "unload" -> {
        loading = false;
        yield load;
      }
      default -> Future.failedFuture("unknown command " + command[0]);
    };
  }

  /** A JVM is ready once it has its share of the shards. */
  private Future<?> ready() {
    return Future.future(mesh.localReadiness())
        .<Void>mapEmpty()
        .recover(notYet -> vertx.timer(200).compose(due -> ready()).mapEmpty());
  }

  private Future<?> call(String id, long millis) {
    return call(id, millis, 1);
  }

  /** A count below {@code atLeast} shows that an earlier one is lost. */
  private Future<?> call(String id, long millis, int atLeast) {
    return mesh.proxy(NAME, Counting.class, id)
        .increment(millis)
        .expecting(count -> count >= atLeast)
        .onSuccess(count -> answered.incrementAndGet())
        .onFailure(failure -> System.out.println(FAILED + id + ": " + failure))
        .otherwiseEmpty();
  }

  private Future<?> fill(String prefix, int count, int atLeast) {
    AtomicInteger next = new AtomicInteger();
    return Future.join(
        IntStream.range(0, LANES)
            .mapToObj(lane -> Future.<Void>future(done -> fill(prefix, count, atLeast, next, done)))
            .toList());
  }

  private void fill(String prefix, int count, int atLeast, AtomicInteger next, Promise<Void> done) {
    int number = next.getAndIncrement();
    if (number < count) {
      call(prefix + "-" + number, 0, atLeast)
          .onComplete(any -> fill(prefix, count, atLeast, next, done));
    } else {
      done.complete();
    }
  }

  /**
   * Makes 50 calls a second to active ids, as many to sleeping ones, and two that take {@code
   * longCall} milliseconds. No call waits for an earlier one.
   */
  private Future<?> load(long longCall) {
    loading = true;
    Promise<Void> over = Promise.promise();
    AtomicInteger open = new AtomicInteger();
    load = over.future();
    vertx.setPeriodic(
        20,
        timer -> {
          if (loading) {
            long number = sleepingIds.incrementAndGet();
            open.incrementAndGet();
            Future.join(
                    call("active-" + number % ACTIVE_IDS, 0),
                    call(NODE + "-sleeping-" + number, number % 25 == 0 ? longCall : 0))
                .onComplete(done -> open.decrementAndGet());
          } else if (open.get() == 0) {
            vertx.cancelTimer(timer);
            over.complete();
          }
        });
    return Future.succeededFuture();
  }
}
