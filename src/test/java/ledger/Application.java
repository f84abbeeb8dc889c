package ledger;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.pgclient.PgConnectOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ledger.Entry.Kind;

/** Makes the three calls, puts their meshes under load, and executes the commands on its input. */
public final class Application {

  /** The port of the command {@code serve}, on the machine of this JVM. */
  public static final int HTTP_PORT = 8080;

  private final Vertx vertx;
  private final Ledger ledger;
  private final Mesh mesh;
  private final Map<String, ActorMesh> meshes = new LinkedHashMap<>();
  private final Map<String, String> health = new ConcurrentHashMap<>();
  private String load = "";

  /** Takes its options from the system properties that begin with {@code ledger.}. */
  public Application(Vertx vertx, Ledger ledger) {
    this(vertx, ledger, new MeshOptions());
  }

  /** Adds the options from the system properties to the given ones. */
  public Application(Vertx vertx, Ledger ledger, MeshOptions options) {
    this.vertx = vertx;
    this.ledger = ledger;
    options.set("mesh.host.name", ledger.node());
    String nodes = System.getProperty("ledger.nodes");
    if (nodes != null) {
      options.nodes(
          () ->
              vertx
                  .fileSystem()
                  .readFile(nodes)
                  .map(names -> names.toString().lines().collect(Collectors.toSet())));
    }
    String arbiter = System.getProperty("ledger.arbiter", "");
    if (!arbiter.isEmpty()) {
      Arbitrated.configure(vertx, options, arbiter);
    }
    mesh = Mesh.create(vertx, options);
  }

  /** A class of its own, so that the application also runs on release 0.6. */
  private static final class Arbitrated {

    /** Takes the URI of a database, or the path of a file with the current URI. */
    static void configure(Vertx vertx, MeshOptions options, String database) {
      options.application("shop");
      if (database.startsWith("/")) {
        options.arbiter(
            new SqlArbiter(
                () ->
                    vertx
                        .fileSystem()
                        .readFile(database)
                        .map(uri -> PgConnectOptions.fromUri(uri.toString()))));
      } else {
        options.arbiter(new SqlArbiter(PgConnectOptions.fromUri(database)));
      }
    }
  }

  /**
   * Runs in a cluster, unless {@code ledger.unclustered} is set. With {@code ledger.client}, it
   * only calls the meshes that hosts run.
   */
  public static void main(String[] arguments) throws IOException {
    Ledger ledger = new Ledger();
    Vertx vertx = Boolean.getBoolean("ledger.unclustered") ? Vertx.vertx() : join();
    Application application = new Application(vertx, ledger);
    if (Boolean.getBoolean("ledger.client")) {
      application.runAsClient();
    } else {
      application.run(() -> new Counter(ledger));
    }
  }

  /** Joins through {@link ClusteredVertx} if it has keys, and otherwise as plain Vert.x does. */
  private static Vertx join() {
    String keys = System.getProperty("ledger.keys");
    if (keys == null) {
      return PlainVertx.join();
    }
    return ClusteredVertx.start(
            new ClusterOptions()
                .configFile(Path.of("cluster-config", "lan.xml"))
                .clusterName(PlainVertx.CLUSTER)
                .members(PlainVertx.MEMBERS)
                .networkInterface(PlainVertx.ADDRESS)
                .joinDeadline(Duration.ofMinutes(2))
                .keys(Path.of(keys)))
        .await();
  }

  /** Runs until the command {@code return}, or halts the JVM when its input is closed. */
  public void run(Supplier<Counter> counters) throws IOException {
    meshes.put("orders", mesh.supervise("orders", counters).await());
    for (String name : System.getProperty("ledger.singletons", "billing").split(",", -1)) {
      meshes.put(name, mesh.singleton(name, counters).await());
    }
    meshes.put("feeds", mesh.spread("feeds", Integer.getInteger("ledger.ranks"), counters).await());
    executeCommands();
  }

  private void runAsClient() throws IOException {
    for (String name : List.of("billing", "feeds")) {
      meshes.put(name, mesh.findActors(name).await());
    }
    executeCommands();
  }

  private void executeCommands() throws IOException {
    vertx.setPeriodic(
        500,
        timer -> {
          probe("readiness", mesh.readiness());
          probe("liveness", mesh.liveness());
        });
    ledger.write(Kind.DONE, "start", "");

    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      if (line.equals("return")) {
        return;
      }
      execute(line);
    }
    Runtime.getRuntime().halt(0);
  }

  private void probe(String name, Handler<Promise<Void>> check) {
    Future.future(check)
        .onComplete(
            result -> {
              String problem = result.succeeded() ? "" : result.cause().toString();
              if (!problem.equals(health.put(name, problem))) {
                ledger.write(result.succeeded() ? Kind.HEALTHY : Kind.UNHEALTHY, name, problem);
              }
            });
  }

  private void execute(String command) {
    List<String> words = List.of(command.split(" ", 2));
    switch (words.get(0)) {
      case "load" -> load = vertx.deployVerticle(new Load(ledger, meshes)).await();
      case "unload" -> vertx.undeploy(load).await();
      case "throw" -> meshes.get(words.get(1)).cast(0, "throw").await();
      case "block-one" -> blockEventLoops(1);
      case "block-all" -> blockEventLoops(VertxOptions.DEFAULT_EVENT_LOOP_POOL_SIZE);
      case "serve" -> serve();
      case "leave" -> mesh.leave().await();
      case "close" -> vertx.close().await();
      case "leave-and-close" -> Future.all(mesh.leave(), vertx.close()).await();
      case "close-and-leave" -> Future.all(vertx.close(), mesh.leave()).await();
      case "at-exit" ->
          Runtime.getRuntime().addShutdownHook(new Thread(() -> execute(words.get(1))));
      default -> throw new IllegalArgumentException("unknown command: " + command);
    }
    ledger.write(Kind.DONE, command, "");
  }

  /** Deploys a server that answers at {@link #HTTP_PORT} with the name of this node. */
  private void serve() {
    mesh.deployVerticle(
            () ->
                context ->
                    vertx
                        .createHttpServer()
                        .requestHandler(request -> request.response().end(ledger.node()))
                        .listen(HTTP_PORT, System.getProperty("ledger.address")),
            new DeploymentOptions())
        .await();
  }

  /** Deploys unsupervised verticles that each block their event loop for 30 s. */
  private void blockEventLoops(int count) {
    CompletableFuture<String> release =
        new CompletableFuture<String>().completeOnTimeout("", 30, TimeUnit.SECONDS);
    vertx
        .deployVerticle(
            () -> context -> Future.succeededFuture(release.join()),
            new DeploymentOptions().setInstances(count))
        .await();
  }
}
