package shop;

import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.KubernetesArbiter;
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.store.SqlStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts one JVM of the shop. All of them run this same code. */
public final class Main {

  private static final Logger LOG = LoggerFactory.getLogger(Main.class);

  private Main() {}

  public static void main(String[] arguments) {
    try {
      start();
    } catch (Exception failure) {
      // The threads of Vert.x would keep the JVM running.
      LOG.error("The shop cannot start", failure);
      System.exit(1);
    }
  }

  private static void start() {
    int port = variable("PORT").map(Integer::parseInt).orElse(8888);

    Optional<PgConnectOptions> postgres = variable("DATABASE_URL").map(PgConnectOptions::fromUri);

    // tag::shop-arbiter[]
    ClusterOptions cluster = new ClusterOptions().joinDeadline(Duration.ofSeconds(100));
    if (postgres.isPresent()) {
      cluster.arbiter("shop", new SqlArbiter(postgres.get()));
    } else if (variable("KUBERNETES_SERVICE_HOST").isPresent()) {
      cluster.arbiter("shop", new KubernetesArbiter());
    } else {
      cluster.clusterName("shop"); // on this machine only
    }
    Vertx vertx = ClusteredVertx.start(cluster).await();
    // end::shop-arbiter[]
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));

    // With the version from the jar, a rolling update moves each verticle once.
    String version = Objects.toString(Main.class.getPackage().getImplementationVersion(), "");
    MeshOptions options = new MeshOptions().application("shop").version(version);
    Optional<Pool> pool = postgres.map(server -> Pool.pool(vertx, server, new PoolOptions()));
    pool.map(SqlStore::new).ifPresent(options::store);
    Mesh mesh = Mesh.create(vertx, options);
    Database database =
        pool.isPresent() ? PostgresDatabase.open(pool.get()).await() : new MemoryDatabase(vertx);

    // A proxy needs no start order: its calls wait for the name.
    Billing billing = mesh.proxy("billing", Billing.class);
    Function<String, Customers> customers = name -> mesh.proxy("customers", Customers.class, name);

    // With ISOLATE, a bad payment does not fail the others that billing has begun.
    ActorSpec billingSpec = ActorSpec.of("billing", () -> new BillingVerticle(database));
    mesh.singleton(billingSpec.onEscape(EscapeAction.ISOLATE)).await();
    mesh.spread("customers", 12, () -> new CustomersVerticle(database)).await();
    KeyedMesh products =
        mesh.perKey("products", database::products, name -> new ProductVerticle(name, database))
            .await();
    if (pool.isPresent()) {
      mesh.onDemand("carts", Cart.Content.class, DurableCartVerticle::new).await();
    } else {
      mesh.onDemand("carts", customer -> new CartVerticle(customer, database)).await();
    }
    mesh.schedule("report", "*/10 * * * * *", run -> report(database)).await();
    mesh.supervise("printer", Printer::new).await();
    mesh.deployVerticle(() -> new Web(port, database, billing, customers, products)).await();
  }

  private static Future<?> report(Database database) {
    return database.get("revenue").onSuccess(revenue -> LOG.info("The revenue is {}", revenue));
  }

  private static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name));
  }
}
