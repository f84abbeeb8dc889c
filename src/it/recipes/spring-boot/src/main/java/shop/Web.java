package shop;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import org.springframework.context.annotation.Scope;
import org.springframework.stereotype.Component;

/** Holds a port, which the next instance of the application needs. */
@Component
@Scope("prototype")
class Web extends VerticleBase {
  @Override
  public Future<?> start() {
    return vertx
        .createHttpServer()
        .requestHandler(request -> request.response().end())
        .listen(Integer.getInteger("port"), "localhost");
  }
}
