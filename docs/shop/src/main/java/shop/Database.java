package shop;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.Map;

/** What the shop stores: counters, and the prices of its products. */
interface Database {

  /** Adds to a counter on behalf of the verticle with that fencing token, and returns the sum. */
  Future<Long> add(String counter, long amount, long token);

  Future<Long> get(String counter);

  Future<Void> setPrice(String product, long price);

  /** Returns the configuration of each product, by its name. */
  Future<Map<String, JsonObject>> products();
}
