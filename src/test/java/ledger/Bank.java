package ledger;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * A JVM with {@link Account}s on demand, which calls them as its HTTP clients command. It appends
 * each confirmed booking to the file {@code confirmed}, which all JVMs share.
 */
public final class Bank extends VerticleBase {

  /** The load calls this many accounts, each of which calls one of as many others. */
  public static final int ACCOUNTS = 50;

  private static final String NAME = "accounts";
  private static final String NODE = System.getProperty("ledger.node");
  private static final Path CONFIRMED =
      Path.of(System.getProperty("ledger.directory"), "confirmed");
  private static final int LANES = 8;
  private static final int PAUSE_MILLIS = 50;

  private final Mesh mesh;
  private final EntityMesh accounts;
  private final Random random = new Random();
  private final List<String> failures = new ArrayList<>();
  private Future<?> load = Future.succeededFuture();
  private boolean loading;
  private long bookings;
  private long flooded;

  private Bank(Mesh mesh, EntityMesh accounts) {
    this.mesh = mesh;
    this.accounts = accounts;
  }

  /** Runs until its input is closed. */
  public static void main(String[] arguments) throws IOException {
    Vertx vertx = PlainVertx.join();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    MeshOptions options = new MeshOptions().set("mesh.host.name", NODE);
    Optional.ofNullable(System.getProperty("ledger.arbiter"))
        .map(uri -> new SqlArbiter(PgConnectOptions.fromUri(uri)))
        .ifPresent(arbiter -> options.application("bank").arbiter(arbiter));
    Mesh mesh = Mesh.create(vertx, options);
    PgConnectOptions database = PgConnectOptions.fromUri(System.getProperty("ledger.database"));
    Pool pool = Pool.pool(vertx, database, new PoolOptions());
    EntityMesh accounts =
        mesh.onDemand(NAME, id -> new Account(id, pool, other -> proxy(mesh, other, 60_000)))
            .await();
    vertx.deployVerticle(new Bank(mesh, accounts)).await();
    System.in.transferTo(OutputStream.nullOutputStream());
    Runtime.getRuntime().halt(0);
  }

  private static Bookings proxy(Mesh mesh, String id, long timeoutMillis) {
    return mesh.proxy(
        NAME, Bookings.class, id, new DeliveryOptions().setSendTimeout(timeoutMillis));
  }

  @Override
  public Future<?> start() {
    Router router = Router.router(vertx);
    router
        .get("/book/:id/:count/:timeout")
        .respond(
            request ->
                book(
                    request.pathParam("id"),
                    Integer.parseInt(request.pathParam("count")),
                    Integer.parseInt(request.pathParam("timeout"))));
    router.get("/jvms").respond(request -> jvms().otherwise(new JsonObject()));
    router.get("/load").respond(request -> load());
    router.get("/unload").respond(request -> unload());
    router
        .get("/flood/:prefix/:count/:seconds")
        .respond(
            request ->
                flood(
                    request.pathParam("prefix"),
                    Integer.parseInt(request.pathParam("count")),
                    Integer.parseInt(request.pathParam("seconds"))));
    router.get("/heap").respond(request -> vertx.executeBlocking(Bank::heap));
    return vertx
        .createHttpServer()
        .requestHandler(router)
        .listen(Application.HTTP_PORT, PlainVertx.ADDRESS);
  }

  private String nextBooking() {
    return NODE + "-" + ++bookings;
  }

  /** Makes all calls at once, and answers the highest balance, or else the first failure. */
  private Future<JsonObject> book(String id, int count, int timeoutMillis) {
    Bookings account = proxy(mesh, id, timeoutMillis);
    return Future.join(
            IntStream.range(0, count)
                .mapToObj(call -> nextBooking())
                .map(booking -> account.book(booking).onSuccess(sum -> confirm(booking)))
                .toList())
        .map(all -> JsonObject.of("balance", all.<Long>list().stream().reduce(0L, Math::max)))
        .otherwise(failure -> JsonObject.of("failure", failure.toString()));
  }

  /** Once this JVM is ready, counts in which JVMs the accounts of the load have their shards. */
  private Future<JsonObject> jvms() {
    return Future.future(mesh.localReadiness()).compose(ready -> countByJvm());
  }

  private Future<JsonObject> countByJvm() {
    JsonObject counts = new JsonObject();
    return Future.all(
            IntStream.range(0, ACCOUNTS)
                .mapToObj(index -> accounts.state("payer-" + index))
                .map(
                    state ->
                        state.onSuccess(
                            one -> counts.put(one.jvm(), counts.getInteger(one.jvm(), 0) + 1)))
                .toList())
        .map(counts);
  }

  private Future<JsonObject> load() {
    loading = true;
    load =
        Future.all(
            IntStream.range(0, LANES).mapToObj(lane -> Future.future(this::transfer)).toList());
    return Future.succeededFuture(new JsonObject());
  }

  private void transfer(Promise<Void> done) {
    if (!loading) {
      done.complete();
      return;
    }
    String booking = nextBooking();
    proxy(mesh, "payer-" + random.nextInt(ACCOUNTS), 60_000)
        .bookWith(booking, "payee-" + random.nextInt(ACCOUNTS))
        .onSuccess(sum -> confirm(booking + "\n" + booking + "+"))
        .onFailure(failure -> failures.add(failure.toString()))
        .onComplete(any -> vertx.setTimer(PAUSE_MILLIS, due -> transfer(done)));
  }

  private Future<JsonObject> unload() {
    loading = false;
    return load.map(done -> JsonObject.of("failures", failures));
  }

  /** Calls that many new ids evenly over the time, and answers once all calls have been made. */
  private Future<JsonObject> flood(String prefix, int count, int seconds) {
    flooded = 0;
    Promise<JsonObject> sent = Promise.promise();
    long begin = System.nanoTime();
    vertx.setPeriodic(
        PAUSE_MILLIS,
        timer -> {
          double due = Math.min(count, count * (System.nanoTime() - begin) / (seconds * 1e9));
          while (flooded < due) {
            String booking = nextBooking();
            proxy(mesh, prefix + "-" + NODE + "-" + flooded++, 30_000)
                .book(booking)
                .onSuccess(sum -> confirm(booking));
          }
          if (flooded == count) {
            vertx.cancelTimer(timer);
            sent.complete(new JsonObject());
          }
        });
    return sent.future();
  }

  private static JsonObject heap() {
    System.gc();
    long used = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    return JsonObject.of("percent", 100 * used / Runtime.getRuntime().maxMemory());
  }

  private static void confirm(String bookings) {
    try {
      Files.writeString(
          CONFIRMED, bookings + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
