package shop;

import io.vertx.core.Future;

/** The calls of the verticle of one cart. */
interface Cart {

  record Content(long total) {}

  /** Puts one piece of a product into the cart, at its present price. */
  Future<Content> add(String product);

  /** A durable cart is also called by its own reminder. */
  interface Expiring extends Cart {
    Future<Void> expire();
  }
}
