package shop;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Prints receipts. It stands for a device of this JVM, which only one instance may have open. */
final class Printer extends VerticleBase {

  static final String ADDRESS = "receipts";
  private static final Logger LOG = LoggerFactory.getLogger(Printer.class);

  @Override
  public Future<?> start() {
    return vertx
        .eventBus()
        .localConsumer(ADDRESS, receipt -> LOG.info("Receipt for {}", receipt.body()))
        .completion();
  }
}
