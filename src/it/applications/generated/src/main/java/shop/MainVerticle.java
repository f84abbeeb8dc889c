package shop;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.ext.web.Router;

/** Answers each request through the event bus, with a message that cannot leave the JVM. */
public final class MainVerticle extends VerticleBase {

  private record Order(String path) {}

  private static final class LocalCodec implements MessageCodec<Order, Order> {
    @Override
    public void encodeToWire(Buffer buffer, Order order) {
      throw new UnsupportedOperationException("an order is local");
    }

    @Override
    public Order decodeFromWire(int position, Buffer buffer) {
      throw new UnsupportedOperationException("an order is local");
    }

    @Override
    public Order transform(Order order) {
      return order;
    }

    @Override
    public String name() {
      return "order";
    }

    @Override
    public byte systemCodecID() {
      return -1;
    }
  }

  @Override
  public Future<?> start() {
    String identity = setting("version", "VERSION", "1") + " " + ProcessHandle.current().pid();
    vertx.eventBus().registerDefaultCodec(Order.class, new LocalCodec());
    vertx.eventBus().<Order>consumer("orders", order -> order.reply(identity));
    Router router = Router.router(vertx);
    router
        .route()
        .handler(
            request ->
                vertx
                    .eventBus()
                    .<String>request("orders", new Order(request.normalizedPath()))
                    .onSuccess(reply -> request.end(reply.body()))
                    .onFailure(request::fail));
    return vertx
        .createHttpServer()
        .requestHandler(router)
        .listen(Integer.parseInt(setting("port", "PORT", "8080")));
  }

  private String setting(String key, String variable, String fallback) {
    return config().getString(key, System.getenv().getOrDefault(variable, fallback));
  }
}
