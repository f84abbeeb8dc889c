package examples;

// tag::durable[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.store.EntityState;
import dev.vertxmesh.store.SqlStore;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;

final class Wallets {
  record Balance(long cents) {}

  static final class Overdrawn extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  interface Wallet {
    Future<Long> balance();

    Future<Void> deposit(long cents);

    Future<Void> pay(String payee, long cents) throws Overdrawn;
  }

  static Future<?> start(Vertx vertx, MeshOptions options, Pool pool) {
    Mesh mesh = Mesh.create(vertx, options.store(new SqlStore(pool)));
    return mesh.onDemand("wallets", Balance.class, Purse::new);
  }

  static final class Purse extends VerticleBase implements Wallet {
    private final EntityState<Balance> state;

    Purse(EntityState<Balance> state) {
      this.state = state;
    }

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Wallet.class, this);
    }

    private long cents() {
      return state.get().map(Balance::cents).orElse(0L);
    }

    @Override
    public Future<Long> balance() {
      return Future.succeededFuture(cents());
    }

    @Override
    public Future<Void> deposit(long cents) {
      state.set(new Balance(cents() + cents));
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> pay(String payee, long cents) {
      if (cents < 0 || cents > cents()) {
        return Future.failedFuture(new Overdrawn());
      }
      state.set(new Balance(cents() - cents));
      return state.send("wallets", Wallet.class, payee).deposit(cents);
    }
  }
}
// end::durable[]
