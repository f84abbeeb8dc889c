package ledger;

import com.hazelcast.core.Hazelcast;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshException;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import ledger.BackEnd.Books;
import ledger.Entry.Kind;

/**
 * Calls a {@link BackEnd} through proxies by name, and runs nothing. Each call is named {@code
 * NODE/NAME/KEY NUMBER}.
 */
public final class FrontEnd {

  public static final int FLOOD = 300_000;

  private static final DeliveryOptions PATIENTLY = new DeliveryOptions().setSendTimeout(180_000);
  private static final DeliveryOptions BRIEFLY = new DeliveryOptions().setSendTimeout(3_000);

  private final Vertx vertx = PlainVertx.join();
  private final Mesh mesh = Mesh.create(vertx);
  private final Ledger ledger;
  private String load = "";

  private FrontEnd(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Executes the commands on its input, and halts the JVM when that is closed. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    FrontEnd application = new FrontEnd(new Ledger());
    Runtime.getRuntime().addShutdownHook(new Thread(() -> application.vertx.close().await()));
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      application.ledger.write(Kind.DONE, line, application.execute(line.split(" ", -1)));
    }
    Runtime.getRuntime().halt(0);
  }

  private String execute(String[] words) throws InterruptedException {
    return switch (words[0]) {
      case "load" -> {
        load = vertx.deployVerticle(new Calls()).await();
        yield "";
      }
      case "unload" -> vertx.undeploy(load).map("").await();
      case "call" ->
          mesh.proxy(words[1], Books.class, words[2], BRIEFLY)
              .book("single 0")
              .otherwise(FrontEnd::describe)
              .await();
      case "hang" -> {
        mesh.proxy("devices", Books.class, "k0", PATIENTLY)
            .book("hang")
            .onFailure(failure -> ledger.write(Kind.FAILED, "hang", describe(failure)));
        yield "";
      }
      case "flood" -> flood().encode();
      default -> throw new IllegalArgumentException("unknown command: " + words[0]);
    };
  }

  private static String describe(Throwable failure) {
    MeshException known = (MeshException) failure;
    return "%s %s %s: %s"
        .formatted(
            known.kind(),
            known.code(),
            known.mayHaveBeenProcessed() ? "uncertain" : "unprocessed",
            known.getMessage());
  }

  /** Calls a missing name with more than this JVM's heap can hold, each time with a new proxy. */
  private JsonObject flood() throws InterruptedException {
    Map<String, Object> counts = new ConcurrentHashMap<>();
    CountDownLatch open = new CountDownLatch(FLOOD);
    long listings = listings();
    long begun = System.nanoTime();
    for (int call = 0; call < FLOOD; call++) {
      mesh.proxy("missing", Books.class, BRIEFLY)
          .book("x".repeat(1_000))
          .onFailure(
              failure -> {
                String kind = ((MeshException) failure).kind().name();
                counts.merge(kind, 1, (all, one) -> (Integer) all + 1);
                open.countDown();
              });
    }
    open.await();
    return new JsonObject(counts)
        .put("listings", listings() - listings)
        .put("millis", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
  }

  private static long listings() {
    return Hazelcast.getAllHazelcastInstances()
        .iterator()
        .next()
        .getMap("mesh.meshes")
        .getLocalMapStats()
        .getValuesCallCount();
  }

  /** Calls each name and key ten times a second, without retries, and records every outcome. */
  private final class Calls extends VerticleBase {

    private final Set<Future<?>> open = new HashSet<>();
    private int number;
    private long timer;

    @Override
    public Future<?> start() {
      Books billing = mesh.proxy("billing", Books.class, PATIENTLY);
      timer =
          vertx.setPeriodic(
              100,
              tick -> {
                number++;
                call(billing, "billing", "");
                for (String key : BackEnd.KEYS) {
                  call(mesh.proxy("feeds", Books.class, key, PATIENTLY), "feeds", key);
                  call(mesh.proxy("devices", Books.class, key, PATIENTLY), "devices", key);
                }
              });
      return Future.succeededFuture();
    }

    private void call(Books books, String name, String key) {
      String call = "%s/%s/%s %s".formatted(ledger.node(), name, key, number);
      String expected = name.equals("devices") ? key : "";
      Future<String> answer = books.book(call);
      open.add(answer);
      answer.onComplete(
          (answeredBy, failure) -> {
            open.remove(answer);
            if (failure != null) {
              ledger.write(Kind.FAILED, name, call + " " + describe(failure));
            } else if (answeredBy.equals(expected)) {
              ledger.write(Kind.ANSWERED, name, call);
            } else {
              ledger.write(Kind.FAILED, name, call + " has reached " + answeredBy);
            }
          });
    }

    /** Waits for the outcome of every call. */
    @Override
    public Future<?> stop() {
      vertx.cancelTimer(timer);
      return Future.join(List.copyOf(open)).otherwiseEmpty();
    }
  }
}
