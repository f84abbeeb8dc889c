package ledger;

import com.zaxxer.hikari.HikariDataSource;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.JdbcArbiter;
import dev.vertxmesh.arbiter.KubernetesArbiter;
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import examples.ShopCluster;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ledger.Entry.Kind;

/**
 * A replica that knows only the URL of its database and its keys. It runs a singleton and keys, and
 * keeps calling all of them.
 */
public final class Replica {

  public static final int KEYS = 6;

  private static final DeliveryOptions BRIEFLY = new DeliveryOptions().setSendTimeout(3_000);

  /** What each verticle serves. */
  public interface Place {
    Future<String> where();
  }

  private final Vertx vertx;
  private final Mesh mesh;
  private final Ledger ledger;

  private Replica(Vertx vertx, Ledger ledger) {
    this.vertx = vertx;
    this.mesh = Mesh.create(vertx);
    this.ledger = ledger;
  }

  /** Halts the JVM when its input is closed. */
  public static void main(String[] arguments) throws IOException {
    Vertx vertx = join(System.getenv("DATABASE_URL"));
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    new Replica(vertx, new Ledger()).start();
    System.in.transferTo(OutputStream.nullOutputStream());
    Runtime.getRuntime().halt(0);
  }

  /** The system property {@code ledger.cluster} chooses how the JVM finds its cluster. */
  private static Vertx join(String url) {
    String cluster = System.getProperty("ledger.cluster", "");
    if (cluster.isEmpty()) {
      String keys = System.getProperty("ledger.keys");
      return keys != null
          ? ShopCluster.join(SqlConnectOptions.fromUri(url), Path.of(keys))
          : ClusteredVertx.start(new ClusterOptions().arbiter("shop", arbiter(url))).await();
    }
    ClusterOptions options = new ClusterOptions().clusterName("shop");
    if (cluster.startsWith("members ")) {
      options.members(List.of(cluster.substring("members ".length())));
    }
    Vertx vertx = cluster.equals("none") ? Vertx.vertx() : ClusteredVertx.start(options).await();
    if (!Boolean.getBoolean("ledger.front-end")) {
      Mesh.create(vertx, new MeshOptions().application("shop").arbiter(arbiter(url)));
    }
    return vertx;
  }

  private static Arbiter arbiter(String url) {
    if (url == null) {
      return new KubernetesArbiter();
    }
    if (!url.startsWith("jdbc:")) {
      SqlArbiter arbiter = new SqlArbiter(SqlConnectOptions.fromUri(url));
      String schema = System.getProperty("ledger.schema");
      return schema == null ? arbiter : arbiter.schema(schema);
    }
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setMaximumPoolSize(2);
    return new JdbcArbiter(pool);
  }

  private void start() {
    ledger.write(Kind.DONE, "join", "");
    if (!Boolean.getBoolean("ledger.caller")) {
      mesh.singleton("billing", () -> new Worker("billing", 0)).await();
      mesh.perKey("devices", Replica::keys, key -> new Worker("devices", Integer.parseInt(key)))
          .await();
    }
    callAll();
    vertx.setPeriodic(
        500,
        due ->
            Future.future(mesh.localReadiness())
                .onSuccess(ready -> ledger.write(Kind.HEALTHY, "ready", ""))
                .onFailure(cause -> ledger.write(Kind.UNHEALTHY, "ready", cause.getMessage())));
  }

  private static Future<Map<String, JsonObject>> keys() {
    return Future.succeededFuture(
        IntStream.range(0, KEYS)
            .boxed()
            .collect(Collectors.toMap(String::valueOf, key -> new JsonObject())));
  }

  /** Records the JVMs that have answered. */
  private void callAll() {
    List<Future<String>> calls = new ArrayList<>();
    calls.add(mesh.proxy("billing", Place.class, BRIEFLY).where());
    for (int key = 0; key < KEYS; key++) {
      calls.add(mesh.proxy("devices", Place.class, String.valueOf(key), BRIEFLY).where());
    }
    Future.join(calls)
        .map(all -> calls.stream().skip(1).map(Future::result).distinct().sorted().toList())
        .onSuccess(nodes -> ledger.write(Kind.ANSWERED, "all", String.join(" ", nodes)))
        .onFailure(failure -> ledger.write(Kind.FAILED, "all", failure.toString()))
        .onComplete(done -> vertx.setTimer(500, due -> callAll()));
  }

  private final class Worker extends VerticleBase implements Place {

    private final String name;
    private final int key;

    Worker(String name, int key) {
      this.name = name;
      this.key = key;
    }

    @Override
    public Future<?> start() {
      write(Kind.STARTED);
      this.vertx.setPeriodic(250, tick -> write(Kind.WORKED));
      return MeshContext.of(context).serve(Place.class, this);
    }

    @Override
    public Future<String> where() {
      write(Kind.WORKED);
      return Future.succeededFuture(ledger.node());
    }

    private void write(Kind kind) {
      ledger.write(kind, name, key, MeshContext.of(context).fencingToken(), "");
    }
  }
}
