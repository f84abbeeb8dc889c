package shop;

import io.vertx.core.Future;

/** The calls of the verticle of one product. */
interface Product {

  record Sales(long sold, long price) {}

  Future<Sales> sell(int quantity);
}
