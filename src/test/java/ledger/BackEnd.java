package ledger;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.pgclient.PgConnectOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import ledger.Entry.Kind;

/** Serves a {@link FrontEnd} with a singleton, spread verticles and keys. It runs on 0.8 too. */
public final class BackEnd {

  private static final List<String> NAMES = List.of("billing", "feeds", "devices");
  static final List<String> KEYS = List.of("k0", "k1", "k2", "k3");

  /** What each verticle serves. */
  public interface Books {
    /** Answers with the key of the verticle, or "" if it has none. It never answers "hang". */
    Future<String> book(String call);
  }

  private final Vertx vertx = PlainVertx.join();
  private final Ledger ledger;
  private final Mesh mesh;

  /** Each declaration lists the keys in another order, which gives them other ranks. */
  private final AtomicInteger rotation;

  private BackEnd(Ledger ledger) {
    this.ledger = ledger;
    this.rotation = new AtomicInteger(ledger.node().length());
    MeshOptions options =
        new MeshOptions().application("shop").set("mesh.host.name", ledger.node());
    Optional.ofNullable(System.getProperty("ledger.arbiter"))
        .ifPresent(uri -> options.arbiter(new SqlArbiter(PgConnectOptions.fromUri(uri))));
    Optional.ofNullable(System.getProperty("ledger.nodes"))
        .ifPresent(file -> options.nodes(() -> readNodes(vertx, file)));
    mesh = Mesh.create(vertx, options);
  }

  /** Executes the commands on its input, and halts the JVM when that is closed. */
  public static void main(String[] arguments) throws IOException {
    BackEnd application = new BackEnd(new Ledger());
    Runtime.getRuntime().addShutdownHook(new Thread(() -> application.vertx.close().await()));
    application.execute("declare");
    application.recordReadiness();
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .forEach(application::execute);
    Runtime.getRuntime().halt(0);
  }

  private void execute(String command) {
    switch (command) {
      case "declare" -> {
        rotation.incrementAndGet();
        mesh.singleton("billing", () -> new Bookkeeper("")).await();
        mesh.spread("feeds", Integer.getInteger("ledger.ranks"), () -> new Bookkeeper("")).await();
        mesh.perKey("devices", this::readKeys, Bookkeeper::new).await();
      }
      case "withdraw" -> NAMES.forEach(name -> mesh.withdraw(name).await());
      default -> throw new IllegalArgumentException("unknown command: " + command);
    }
    ledger.write(Kind.DONE, command, Counter.library());
  }

  static Future<Set<String>> readNodes(Vertx vertx, String file) {
    return vertx
        .fileSystem()
        .readFile(file)
        .map(names -> Set.copyOf(names.toString().lines().toList()));
  }

  private Future<Map<String, JsonObject>> readKeys() {
    Map<String, JsonObject> rows = new LinkedHashMap<>();
    for (int index = 0; index < KEYS.size(); index++) {
      rows.put(KEYS.get((index + rotation.get()) % KEYS.size()), new JsonObject());
    }
    return Future.succeededFuture(rows);
  }

  private void recordReadiness() {
    AtomicReference<String> last = new AtomicReference<>();
    vertx.setPeriodic(
        250,
        tick ->
            Future.future(mesh.readiness())
                .map("")
                .otherwise(Throwable::getMessage)
                .onSuccess(
                    problem -> {
                      if (!problem.equals(last.getAndSet(problem))) {
                        ledger.write(
                            problem.isEmpty() ? Kind.HEALTHY : Kind.UNHEALTHY,
                            "readiness",
                            problem);
                      }
                    }));
  }

  private final class Bookkeeper extends VerticleBase implements Books {

    private final String key;
    private MeshContext own;

    Bookkeeper(String key) {
      this.key = key;
    }

    @Override
    public Future<?> start() {
      own = MeshContext.of(context);
      write(Kind.STARTED, key);
      return own.serve(Books.class, this);
    }

    @Override
    public Future<String> book(String call) {
      write(Kind.WORKED, call);
      return call.equals("hang") ? Promise.<String>promise().future() : Future.succeededFuture(key);
    }

    @Override
    public Future<?> stop() {
      write(Kind.STOPPED, key);
      return Future.succeededFuture();
    }

    private void write(Kind kind, String text) {
      ledger.write(kind, own.meshName(), own.rank(), own.fencingToken(), text);
    }
  }
}
