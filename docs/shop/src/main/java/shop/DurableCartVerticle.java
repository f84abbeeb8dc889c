package shop;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.store.EntityState;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.time.Duration;
import java.time.Instant;

/** One customer's cart in PostgreSQL. It is emptied a day after its latest product was added. */
final class DurableCartVerticle extends VerticleBase implements Cart.Expiring {

  private static final Duration LIFETIME = Duration.ofDays(1);

  private final EntityState<Content> state;

  DurableCartVerticle(EntityState<Content> state) {
    this.state = state;
  }

  @Override
  public Future<?> start() {
    return MeshContext.of(context).serve(Cart.Expiring.class, this);
  }

  @Override
  public Future<Content> add(String product) {
    return Mesh.create(vertx)
        .proxy("products", Product.class, product)
        .sell(1)
        .compose(sales -> store(state.get().map(Content::total).orElse(0L) + sales.price()));
  }

  /** The total and the reminder, which replaces the previous one, are stored together. */
  private Future<Content> store(long total) {
    Content content = new Content(total);
    state.set(content);
    Instant expiry = Instant.now().plus(LIFETIME);
    return state.remind("expiry", expiry, Cart.Expiring.class).expire().map(content);
  }

  @Override
  public Future<Void> expire() {
    state.delete();
    return Future.succeededFuture();
  }
}
