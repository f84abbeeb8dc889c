package examples;

import dev.vertxmesh.MeshContext;
import dev.vertxmesh.store.EntityState;
import examples.Wallets.Wallet;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

/** The durable entity of the README: an account, which may be overdrawn. */
final class Accounts extends VerticleBase implements Wallet {

  private final EntityState<Long> state;

  Accounts(EntityState<Long> state) {
    this.state = state;
  }

  @Override
  public Future<?> start() {
    return MeshContext.of(context).serve(Wallet.class, this);
  }

  @Override
  public Future<Long> balance() {
    return Future.succeededFuture(state.get().orElse(0L));
  }

  @Override
  public Future<Void> deposit(long cents) {
    state.set(state.get().orElse(0L) + cents);
    return Future.succeededFuture();
  }

  @Override
  // tag::readme-durable[]
  public Future<Void> pay(String payee, long cents) {
    state.set(state.get().orElse(0L) - cents);
    return state.send("accounts", Wallet.class, payee).deposit(cents);
  }
  // end::readme-durable[]
}
