package examples;

import dev.vertxmesh.Mesh;
import examples.Payments.Billing;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;

/** The application of the README. */
final class Shop {

  /** Stands in for a database pool: each running verticle has an entry in it. */
  private final Collection<String> pool;

  Shop(Collection<String> pool) {
    this.pool = pool;
  }

  void start(Vertx vertx) {
    // tag::readme-calls[]
    Mesh mesh = Mesh.create(vertx);
    Billing billing = mesh.proxy("billing", Billing.class); // your own interface
    Future.all(
            mesh.deployVerticle(() -> new Web(pool, billing)), // was vertx.deployVerticle
            mesh.supervise("orders", () -> new Orders(pool)), // one in this JVM
            mesh.singleton("billing", () -> new Books(pool)), // one in the cluster
            mesh.spread("feeds", 12, () -> new Feed(pool)), // twelve over all JVMs
            mesh.perKey("devices", this::loadDevices, key -> new Device(key, pool)),
            mesh.schedule("purge", "0 3 * * *", run -> purge(run.plannedTime())))
        .onFailure(Throwable::printStackTrace);
    // end::readme-calls[]
  }

  private Future<Map<String, JsonObject>> loadDevices() {
    return Future.succeededFuture(Map.of("scanner", new JsonObject()));
  }

  private Future<?> purge(Instant before) {
    return Future.succeededFuture(pool.add("purged before " + before));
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

  private static final class Web extends Part {
    private final Billing billing;

    Web(Collection<String> pool, Billing billing) {
      super("web", pool);
      this.billing = billing;
    }

    @Override
    public Future<?> start() {
      vertx.eventBus().consumer("pay", order -> Usage.typedCall(billing).onSuccess(order::reply));
      return super.start();
    }
  }

  private static final class Device extends Part {
    Device(String key, Collection<String> pool) {
      super(key, pool);
    }
  }

  private static final class Orders extends Part {
    Orders(Collection<String> pool) {
      super("orders", pool);
    }
  }

  private static final class Books extends Part {
    Books(Collection<String> pool) {
      super("billing", pool);
    }
  }

  private static final class Feed extends Part {
    Feed(Collection<String> pool) {
      super("feed", pool);
    }
  }
}
