package shop;

import io.vertx.core.Future;

/** The calls of the verticles that share the customers. */
interface Customers {

  record Orders(long orders, int rank) {}

  Future<Orders> order(String customer);
}
