package ledger.wallets;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.store.SqlStore;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;

/** One JVM of the bank, with the default settings. It runs until its input is closed. */
public final class Branch {

  /** It prints this once it has joined. With {@code ledger.held}, it then waits for a line. */
  public static final String JOINED = "The branch has joined";

  /** It prints this with the cause before it exits, if it cannot run its wallets. */
  public static final String REFUSED = "The branch cannot open: ";

  static final String NODE = System.getProperty("ledger.node");
  static final int VERSION = Integer.getInteger("ledger.version", 1);

  private Branch() {}

  public static void main(String[] arguments) throws IOException {
    System.setProperty("mesh.host.name", NODE);
    ClusterOptions cluster =
        new ClusterOptions()
            .arbiter("bank", new SqlArbiter(database("ledger.arbiter")))
            .keys(Path.of(System.getProperty("ledger.keys")))
            .joinDeadline(Duration.ofMinutes(2));
    Vertx vertx = ClusteredVertx.start(cluster).await();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    System.out.println(JOINED);

    Pool pool = Pool.pool(vertx, database("ledger.store"), new PoolOptions().setMaxSize(10));
    Mesh mesh =
        Mesh.create(vertx, new MeshOptions().version("" + VERSION).store(new SqlStore(pool)));
    if (Boolean.getBoolean("ledger.held")) {
      System.in.read();
    }
    EntityMesh wallets;
    try {
      wallets =
          VERSION == 1
              ? offer(mesh, Purse.Balance.class, Purse.Balance::new).await()
              : offer(mesh, Purse.CountingBalance.class, Purse.CountingBalance::new).await();
    } catch (RuntimeException refused) {
      System.out.println(REFUSED + refused.getMessage());
      System.exit(1);
      return;
    }
    vertx.deployVerticle(new Teller(mesh, wallets)).await();
    System.in.transferTo(OutputStream.nullOutputStream());
    Runtime.getRuntime().halt(0);
  }

  private static SqlConnectOptions database(String property) {
    return SqlConnectOptions.fromUri(System.getProperty(property));
  }

  private static <T extends Purse.Balance> Future<EntityMesh> offer(
      Mesh mesh, Class<T> type, Supplier<T> opening) {
    ThreadingModel threading =
        ThreadingModel.valueOf(System.getProperty("ledger.threading", "EVENT_LOOP"));
    EntityOptions options =
        new EntityOptions().deployment(new DeploymentOptions().setThreadingModel(threading));
    return mesh.onDemand(Wallet.NAME, type, options, state -> new Purse<>(state, opening));
  }
}
