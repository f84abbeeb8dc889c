package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.application.client.typed.TypedInterface;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.protocol.LogLines;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A method whose types cannot travel gets one warning, and fails only where it must. */
@Timeout(120)
class UnsuitableTypesTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx);
  private final List<String> called = new CopyOnWriteArrayList<>();

  private final Map<String, Object> results = new ConcurrentHashMap<>();

  interface Discount {}

  record Line(Discount discount) {}

  record Order(List<Line> lines) {}

  record Sku(String code) {}

  /** Only its value shows whether it can travel. */
  static final class Quote {
    LongSupplier price = () -> 1200;

    static Quote of(long cents) {
      Quote quote = new Quote();
      quote.price = () -> cents;
      return quote;
    }
  }

  interface Shop {
    Future<Order> book();

    Future<Map<Sku, Long>> stock();

    Future<Void> add(Line line);

    Future<Quote> quote();

    Future<BitSet> shelves();

    Future<Void> accept(List<Quote> quotes);

    <T> Future<T> get(String key);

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
              return Future.succeededFuture(results.get(method.getName()));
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

      assertNotProcessed(shop.add(new Line(new Discount() {})), "Shop.add", "at /discount");
      assertNotProcessed(shop.shelves(), "Shop.shelves", "BitSet would arrive empty");
      assertNotProcessed(shop.accept(List.of(Quote.of(5))), "Shop.accept", "would stay behind");
      assertThat(called).isEmpty();

      results.putAll(
          Map.of("book", new Order(List.of(new Line(null))), "get", "a", "stock", Map.of()));
      Quote open = new Quote();
      open.price = null;
      results.put("quote", open);
      assertThat(shop.quote().await().price).isNull();
      shop.log("text").await();
      shop.add(new Line(null)).await();
      assertThat(shop.book().await()).isEqualTo(results.get("book"));
      assertThat(shop.stock().await()).isEmpty();
      assertThat(shop.<String>get("key").await()).isEqualTo("a");

      results.putAll(
          Map.of(
              "book",
              new Order(List.of(new Line(new Discount() {}))),
              "stock",
              Map.of(new Sku("a"), 1L)));
      results.put("quote", Quote.of(5));
      MeshException lost = catchThrowableOfType(MeshException.class, shop.quote()::await);
      assertThat(lost).hasMessageContainingAll("Shop.quote", "the field price");
      assertThat(lost.kind()).isEqualTo(FailureKind.CODEC);
      assertThat(lost.mayHaveBeenProcessed()).isTrue();
      assertThatThrownBy(shop.book()::await).hasMessageContainingAll("Shop.book", "seal it");
      assertThatThrownBy(shop.stock()::await)
          .hasMessageContaining("Sku cannot be the key of a map");
      assertThat(log.lines())
          .hasSize(5)
          .anyMatch(
              line ->
                  line.matches("WARN calls of Shop.book .* at /lines/\\*/discount: .* seal it.*"))
          .anyMatch(line -> line.matches("WARN calls of Shop.get .* type variable .*"))
          .anyMatch(line -> line.matches("WARN calls of Shop.add .* argument 1 .*"));
    }
  }

  @Test
  void genericInterfaceGetsAWarningUnlessASubtypeBindsItsVariable() {
    try (LogLines log = LogLines.of(TypedInterface.class)) {
      Store<?> store = serve(Store.class).proxy(Store.class);
      Cache<?> cache = serve(Cache.class).proxy(Cache.class);

      store.put(null).await();
      cache.put(List.of()).await();
      serve(Skus.class).proxy(Skus.class).put(List.of(new Sku("a"))).await();

      assertThat(called).containsExactly("put", "put", "put");
      assertThat(log.lines())
          .satisfiesExactly(
              line -> assertThat(line).contains("Store.put", "extend the interface"),
              line -> assertThat(line).contains("Cache.put", "extend the interface"));
    }
  }
}
