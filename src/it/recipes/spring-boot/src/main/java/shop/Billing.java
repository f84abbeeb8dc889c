package shop;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import org.springframework.context.annotation.Scope;
import org.springframework.stereotype.Component;

/** A singleton that takes a while to stop. */
@Component
@Scope("prototype")
class Billing extends VerticleBase {
  @Override
  public Future<?> start() {
    System.out.println("> billing started");
    return Future.succeededFuture();
  }

  @Override
  public Future<?> stop() {
    return vertx.timer(500).onSuccess(later -> System.out.println("> billing stopped"));
  }
}
