package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.protocol.LogLines;
import dev.vertxmesh.protocol.typed.TypedInterface;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A method whose types cannot travel gets one warning, and does not run. */
@Timeout(120)
class UnsuitableTypesTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx);
  private final List<String> called = new CopyOnWriteArrayList<>();

  interface Discount {}

  record Line(Discount discount) {}

  record Order(List<Line> lines) {}

  record Sku(String code) {}

  interface Shop {
    Future<Order> book();

    Future<Map<Sku, Long>> stock();

    Future<Void> add(Line line);

    <T> Future<T> get(String key, Class<T> type);

    <T> Future<Void> log(T anything);
  }

  interface Store<T> {
    Future<Void> put(T item);
  }

  interface Cache<V> extends Store<List<V>> {}

  interface Skus extends Cache<Sku> {}

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private <T> ActorMesh serve(Class<T> type) {
    Object target =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              called.add(method.getName());
              return Future.succeededFuture();
            });
    return mesh.supervise(
            type.getSimpleName(),
            () -> context -> MeshContext.of(context).serve(type, type.cast(target)))
        .await();
  }

  private static void assertNotProcessed(Future<?> call, String... message) {
    MeshException failure = catchThrowableOfType(MeshException.class, call::await);
    assertThat(failure).hasMessageContainingAll(message);
    assertThat(failure.kind()).isEqualTo(FailureKind.CODEC);
    assertThat(failure.mayHaveBeenProcessed()).isFalse();
  }

  @Test
  void warningNamesTheMethodThePathAndTheRemedy() {
    try (LogLines log = LogLines.of(TypedInterface.class)) {
      ActorMesh served = serve(Shop.class);
      Shop shop = served.proxy(Shop.class);

      assertNotProcessed(shop.book(), "Shop.book", "at /lines/*/discount", "seal it");
      assertNotProcessed(shop.stock(), "Shop.stock", "Sku cannot be the key of a map");
      assertNotProcessed(shop.add(new Line(new Discount() {})), "Shop.add", "at /discount");
      assertNotProcessed(shop.get("a", Sku.class), "Shop.get", "type variable T");
      DeliveryOptions book = new DeliveryOptions().addHeader("action", "book");
      Future<Object> fromJsonClient = served.ask(0, new JsonArray(), Object.class, book);
      assertThat(catchThrowableOfType(MeshException.class, fromJsonClient::await).code())
          .isEqualTo(400);
      assertThat(called).isEmpty();

      shop.log("text").await();
      shop.add(new Line(null)).await();
      assertThat(called).containsExactly("log", "add");
      assertThat(log.lines())
          .hasSize(4)
          .anyMatch(line -> line.matches("WARN Shop.book .* at /lines/\\*/discount: .* seal it.*"))
          .anyMatch(line -> line.matches("WARN calls of Shop.add .* argument 1 .*"));
    }
  }

  @Test
  void genericInterfaceNeedsASubtypeThatBindsItsVariable() {
    Store<?> store = serve(Store.class).proxy(Store.class);
    Cache<?> cache = serve(Cache.class).proxy(Cache.class);

    assertNotProcessed(store.put(null), "Store.put", "extend the interface");
    assertNotProcessed(cache.put(List.of()), "Cache.put", "extend the interface");
    assertThat(called).isEmpty();

    serve(Skus.class).proxy(Skus.class).put(List.of(new Sku("a"))).await();
    assertThat(called).containsExactly("put");
  }
}
