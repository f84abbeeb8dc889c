package shop;

import io.vertx.core.Future;

/** The calls of the singleton that books payments. */
interface Billing {

  record Receipt(long revenue, long pid) {}

  Future<Receipt> book(String amount);
}
