package examples;

import dev.vertxmesh.Mesh;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.Collection;

/** The application of the README. */
final class Shop {

  private Shop() {}

  /** {@code pool} stands in for a database pool: each running verticle has an entry in it. */
  static void start(Vertx vertx, Collection<String> pool) {
    // tag::three-calls[]
    Mesh mesh = Mesh.create(vertx);
    mesh.supervise("orders", () -> new Orders(pool)); // one in this JVM
    mesh.singleton("billing", () -> new Billing(pool)); // one in the cluster
    mesh.spread("feeds", 12, () -> new Feed(pool)); // twelve over all JVMs
    // end::three-calls[]
  }

  static void printEvents(Vertx vertx) {
    // tag::plain-consumer[]
    vertx.eventBus().consumer("mesh.events.billing", notice -> System.out.println(notice.body()));
    // end::plain-consumer[]
  }

  /** Replies with the number that it is sent as text, and throws at any other text. */
  private abstract static class Part extends VerticleBase {
    private final String name;
    private final Collection<String> pool;

    Part(String name, Collection<String> pool) {
      this.name = name;
      this.pool = pool;
    }

    @Override
    public Future<?> start() {
      pool.add(name);
      return vertx
          .eventBus()
          .<String>consumer(name, message -> message.reply(Integer.parseInt(message.body())))
          .completion();
    }

    @Override
    public Future<?> stop() {
      pool.remove(name);
      return Future.succeededFuture();
    }
  }

  private static final class Orders extends Part {
    Orders(Collection<String> pool) {
      super("orders", pool);
    }
  }

  private static final class Billing extends Part {
    Billing(Collection<String> pool) {
      super("billing", pool);
    }
  }

  private static final class Feed extends Part {
    Feed(Collection<String> pool) {
      super("feed", pool);
    }
  }
}
