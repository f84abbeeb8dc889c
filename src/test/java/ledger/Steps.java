package ledger;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.Tuple;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * A JVM with entities that write each cast to a ledger, at the pace that the ledger sets. It
 * executes the commands on its input one after another, and prints each when it is done.
 */
public final class Steps {

  public static final String SCHEMA =
      "CREATE TABLE steps (position bigserial, id text, step int, node text);"
          + "CREATE TABLE pace (millis bigint)";

  /** Begins the line about a call that has failed. */
  public static final String FAILED = "failed call of ";

  private static final String NODE = System.getProperty("ledger.node");
  private static final int ACTIVE_IDS = 50;

  private final Vertx vertx = PlainVertx.join();
  private final Context main = vertx.getOrCreateContext();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().set("mesh.host.name", NODE));
  private final Pool pool =
      Pool.pool(
          vertx,
          PgConnectOptions.fromUri(System.getProperty("ledger.database")),
          new PoolOptions().setMaxSize(10));
  private final EntityMesh entities =
      mesh.onDemand(
              "steps",
              new EntityOptions()
                  .deployment(new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER)),
              Writer::new)
          .await();
  private final List<Future<?>> calls = new ArrayList<>();
  private long load = -1;

  private final class Writer extends VerticleBase {
    private final String id;

    Writer(String id) {
      this.id = id;
    }

    @Override
    public Future<?> start() {
      query("SELECT millis FROM pace", Tuple.tuple());
      String inbox = MeshContext.of(context).inbox();
      return vertx.eventBus().localConsumer(inbox, this::handle).completion();
    }

    private void handle(Message<Object> message) {
      if (message.body() instanceof Integer step) {
        long begun = System.nanoTime();
        long millis =
            query(
                "INSERT INTO steps (id, step, node) VALUES ($1, $2, $3)"
                    + " RETURNING (SELECT millis FROM pace)",
                Tuple.of(id, step, NODE));
        LockSupport.parkNanos(begun + TimeUnit.MILLISECONDS.toNanos(millis) - System.nanoTime());
      }
      message.reply(NODE);
    }
  }

  private Steps() {}

  /** Runs until its input is closed. */
  public static void main(String[] arguments) throws IOException {
    Steps jvm = new Steps();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> jvm.vertx.close().await()));
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] command = line.split(" ");
      Future.future(
              done ->
                  jvm.main.runOnContext(turn -> jvm.execute(command).mapEmpty().onComplete(done)))
          .await();
      System.out.println("done " + line);
    }
    Runtime.getRuntime().halt(0);
  }

  /** Blocks its thread, as with JDBC. */
  private long query(String sql, Tuple values) {
    CompletableFuture<Long> result = new CompletableFuture<>();
    main.runOnContext(
        turn ->
            pool.preparedQuery(sql)
                .execute(values)
                .map(rows -> rows.iterator().next().getLong(0))
                .onComplete(result::complete, result::completeExceptionally));
    return result.join();
  }

  private Future<?> execute(String[] command) {
    return switch (command[0]) {
      case "ready" -> ready();
      case "cast" ->
          Future.all(
              IntStream.range(0, Integer.parseInt(command[2]))
                  .mapToObj(step -> entities.cast(command[1], step))
                  .toList());
      case "load" -> {
        load = vertx.setPeriodic(40, timer -> callActiveAndSleepingId());
        yield Future.succeededFuture();
      }
      case "unload" -> {
        vertx.cancelTimer(load);
        yield Future.join(calls).otherwiseEmpty();
      }
      default -> Future.failedFuture("unknown command " + command[0]);
    };
  }

  /** A JVM is ready once it has its share of the shards. */
  private Future<Void> ready() {
    return Future.future(mesh.localReadiness())
        .<Void>mapEmpty()
        .recover(notYet -> vertx.timer(200).compose(due -> ready()));
  }

  private void callActiveAndSleepingId() {
    int number = calls.size() / 2;
    for (String id : List.of("active-" + number % ACTIVE_IDS, NODE + "-sleeping-" + number)) {
      calls.add(
          entities
              .ask(id, "where", String.class)
              .onFailure(failure -> System.out.println(FAILED + id + ": " + failure)));
    }
  }
}
