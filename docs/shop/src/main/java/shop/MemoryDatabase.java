package shop;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import java.util.Map;

/**
 * Lets the shop run without a server. Its clustered data survives the loss of one JVM, but not that
 * of several, or a network partition. It ignores fencing tokens.
 */
final class MemoryDatabase implements Database {

  private final Vertx vertx;

  MemoryDatabase(Vertx vertx) {
    this.vertx = vertx;
  }

  @Override
  public Future<Long> add(String counter, long amount, long token) {
    return vertx.sharedData().getCounter(counter).compose(found -> found.addAndGet(amount));
  }

  @Override
  public Future<Long> get(String counter) {
    return vertx.sharedData().getCounter(counter).compose(Counter::get);
  }

  @Override
  public Future<Void> setPrice(String product, long price) {
    return productMap().compose(map -> map.put(product, JsonObject.of("price", price)));
  }

  @Override
  public Future<Map<String, JsonObject>> products() {
    return productMap().compose(AsyncMap::entries);
  }

  private Future<AsyncMap<String, JsonObject>> productMap() {
    return vertx.sharedData().getAsyncMap("products");
  }
}
