package shop;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Proxy;

/** A verticle whose methods return their only argument. */
final class Served<T> implements AutoCloseable {

  private final Vertx vertx = Vertx.vertx();
  private final Class<T> type;
  private final ActorMesh mesh;

  /** If it is set, the methods return this instead. */
  volatile Object result;

  Served(Class<T> type) {
    Object target =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                Future.succeededFuture(result == null ? arguments[0] : result));
    this.type = type;
    this.mesh =
        Mesh.create(vertx)
            .supervise(
                "echo", () -> context -> MeshContext.of(context).serve(type, type.cast(target)))
            .await();
  }

  T proxy() {
    return mesh.proxy(type);
  }

  /** What a JSON caller gets if the method returns {@code value}. */
  JsonObject show(String method, Object value) {
    result = value;
    DeliveryOptions options = new DeliveryOptions().addHeader("action", method);
    return mesh.ask(0, new JsonArray().addNull(), JsonObject.class, options).await();
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
