package shop;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

/** A singleton that answers at a plain address. */
class Billing extends VerticleBase {
  @Override
  public Future<?> start() {
    return vertx.eventBus().consumer("billing", message -> message.reply("booked")).completion();
  }
}
