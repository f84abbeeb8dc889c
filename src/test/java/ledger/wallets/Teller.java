package ledger.wallets;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import ledger.Application;

/**
 * Calls the wallets as its HTTP clients command. It appends a line to the file {@link #LEDGER}
 * before each transfer, and one after it. All JVMs share that file.
 */
public final class Teller extends VerticleBase {

  public static final String LEDGER = "transfers";

  /** What a caller knows of its transfer. */
  public enum Outcome {
    ASKED,
    CONFIRMED,
    NOT_PROCESSED,
    UNCERTAIN
  }

  private static final int WALLETS = Integer.getInteger("ledger.wallets", 0);
  private static final int PAUSE_MILLIS = 40;
  private static final int LANES = 200;
  private static final int SAMPLES = 64;

  private final Mesh mesh;
  private final EntityMesh wallets;
  private final Random random = new Random();
  private final Set<Future<?>> open = new HashSet<>();
  private OutputStream ledger;
  private long transfers;
  private long load = -1;

  Teller(Mesh mesh, EntityMesh wallets) {
    this.mesh = mesh;
    this.wallets = wallets;
  }

  /** The id of one of the wallets between which the load makes transfers. */
  public static String id(int index) {
    return "w" + index;
  }

  @Override
  public Future<?> start() throws IOException {
    ledger =
        new FileOutputStream(
            Path.of(System.getProperty("ledger.directory"), LEDGER).toFile(), true);
    Router router = Router.router(vertx);
    serve(router, "/jvms", request -> jvms());
    serve(router, "/open", request -> repeat(WALLETS, index -> wallet(id(index)).open()));
    serve(router, "/load", request -> load());
    serve(router, "/unload", request -> unload());
    serve(router, "/sweep", request -> sweep());
    serve(router, "/balances", request -> balances());
    serve(router, "/heap", request -> vertx.executeBlocking(Teller::heapPercent));
    serve(router, "/pay/:id/:to", request -> pay(request.pathParam("id"), request.pathParam("to")));
    serve(router, "/cents/:id", request -> wallet(request.pathParam("id")).cents());
    serve(
        router,
        "/memo/:id/:character/:count",
        request ->
            wallet(request.pathParam("id"))
                .setMemo(
                    Wallet.PRIVATE
                        + Character.toString((int) number(request, "character"))
                            .repeat((int) number(request, "count"))));
    serve(
        router,
        "/alarms/:time",
        request -> repeat(WALLETS, index -> wallet(id(index)).setAlarm(number(request, "time"))));
    serve(
        router,
        "/look-up/:count",
        request ->
            repeat(
                (int) number(request, "count"),
                index -> wallet(Branch.NODE + "-" + index).cents().expecting(cents -> cents == 0)));
    serve(
        router,
        "/letters/:to/:length/:until",
        request ->
            sendLetters(
                request.pathParam("to"),
                (int) number(request, "length"),
                number(request, "until")));
    return vertx.createHttpServer().requestHandler(router).listen(Application.HTTP_PORT);
  }

  private static void serve(Router router, String path, Function<RoutingContext, Future<?>> work) {
    router
        .get(path)
        .respond(
            request ->
                work.apply(request)
                    .map(result -> JsonObject.of("result", result))
                    .otherwise(failure -> JsonObject.of("failure", failure.toString())));
  }

  private static long number(RoutingContext request, String name) {
    return Long.parseLong(request.pathParam(name));
  }

  private Wallet wallet(String id) {
    return mesh.proxy(Wallet.NAME, Wallet.class, id);
  }

  /** Once this JVM is ready, counts in which JVMs some of the wallets have their shards. */
  private Future<JsonObject> jvms() {
    JsonObject counts = new JsonObject();
    IntFunction<Future<?>> count =
        index ->
            wallets
                .state(id(index))
                .onSuccess(one -> counts.put(one.jvm(), counts.getInteger(one.jvm(), 0) + 1));
    return Future.future(mesh.localReadiness())
        .compose(ready -> repeat(SAMPLES, count))
        .map(counts);
  }

  // Transfers

  /** It does not wait for answers, so transfers pile up in an outage. */
  private Future<Void> load() {
    vertx.cancelTimer(load);
    load = vertx.setPeriodic(PAUSE_MILLIS, timer -> pay(anyId(), anyId()));
    return Future.succeededFuture();
  }

  private Future<Void> unload() {
    vertx.cancelTimer(load);
    return Future.join(open.stream().toList()).otherwiseEmpty().mapEmpty();
  }

  /** Makes a transfer from each wallet, whatever becomes of the others. */
  private Future<Integer> sweep() {
    return repeat(WALLETS, index -> pay(id(index), anyId()).otherwiseEmpty());
  }

  private String anyId() {
    return id(random.nextInt(WALLETS));
  }

  private Future<Integer> pay(String payer, String payee) {
    String transfer = "%s-%s-%s".formatted(Wallet.PRIVATE, Branch.NODE, ++transfers);
    long cents = random.nextLong(1, 100);
    record(transfer, Outcome.ASKED, String.join(" ", Branch.NODE, payer, payee, "" + cents));
    Future<Integer> paid = wallet(payer).pay(transfer, payee, cents);
    open.add(paid);
    return paid.andThen(
        (version, failure) -> {
          open.remove(paid);
          if (failure == null) {
            record(transfer, Outcome.CONFIRMED, "" + version);
          } else {
            boolean never = failure instanceof MeshException known && !known.mayHaveBeenProcessed();
            record(transfer, never ? Outcome.NOT_PROCESSED : Outcome.UNCERTAIN, "" + failure);
          }
        });
  }

  private void record(String transfer, Outcome outcome, String details) {
    String line =
        "%s %s %s %s\n"
            .formatted(transfer, outcome, System.currentTimeMillis(), details.replace('\n', ' '));
    try {
      ledger.write(line.getBytes(UTF_8));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  // Other calls

  private Future<JsonArray> balances() {
    Long[] cents = new Long[WALLETS];
    return repeat(WALLETS, index -> wallet(id(index)).cents().onSuccess(sum -> cents[index] = sum))
        .map(all -> JsonArray.of((Object[]) cents));
  }

  /** Has all wallets in turn send letters to one, and answers their number. */
  private Future<Integer> sendLetters(String receiver, int length, long until) {
    String letter = Wallet.PRIVATE + "x".repeat(length);
    return new Repetition(
            index -> System.currentTimeMillis() < until,
            index -> wallet(id(index % WALLETS)).post(receiver, letter))
        .run();
  }

  private static Future<Integer> repeat(int count, IntFunction<Future<?>> call) {
    return new Repetition(index -> index < count, call).run();
  }

  /** Keeps a fixed number of calls open while a condition holds, and counts them. */
  private static final class Repetition {
    private final IntPredicate condition;
    private final IntFunction<Future<?>> call;
    private int count;

    Repetition(IntPredicate condition, IntFunction<Future<?>> call) {
      this.condition = condition;
      this.call = call;
    }

    Future<Integer> run() {
      return Future.all(
              IntStream.range(0, LANES).mapToObj(lane -> Future.future(this::next)).toList())
          .map(all -> count);
    }

    private void next(Promise<Void> lane) {
      if (condition.test(count)) {
        Future<?> made = call.apply(count++);
        // A call that is refused at once would otherwise deepen the stack.
        made.onComplete(
            answer -> Vertx.currentContext().runOnContext(turn -> next(lane)), lane::fail);
      } else {
        lane.complete();
      }
    }
  }

  private static long heapPercent() {
    System.gc();
    long used = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    return 100 * used / Runtime.getRuntime().maxMemory();
  }
}
