package examples;

import io.vertx.core.Future;
import java.util.Set;

final class Orders {

  // tag::declared-exception[]
  static final class OutOfStock extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final String item;

    OutOfStock(String item) {
      super("no " + item + " is left");
      this.item = item;
    }

    String item() {
      return item;
    }
  }

  interface Stock {
    Future<String> reserve(String item) throws OutOfStock;
  }

  // end::declared-exception[]

  record Shelf(Set<String> items) implements Stock {
    // tag::fail-a-call[]
    @Override
    public Future<String> reserve(String item) {
      return items.remove(item)
          ? Future.succeededFuture("reserved " + item)
          : Future.failedFuture(new OutOfStock(item));
    }
    // end::fail-a-call[]
  }

  private Orders() {}

  static Future<String> orderTea(Stock stock) {
    // tag::recover[]
    return stock
        .reserve("tea")
        .recover(
            failure ->
                failure.getCause() instanceof OutOfStock missing
                    ? reorder(missing.item())
                    : Future.failedFuture(failure));
    // end::recover[]
  }

  private static Future<String> reorder(String item) {
    return Future.succeededFuture("reordered " + item);
  }
}
