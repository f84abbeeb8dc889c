package examples.tutorial;

// tag::tutorial-web[]
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpServerRequest;

final class Web extends VerticleBase {
  private final int port;

  Web(int port) {
    this.port = port;
  }

  @Override
  public Future<?> start() {
    return vertx.createHttpServer().requestHandler(this::twice).listen(port, "localhost");
  }

  private void twice(HttpServerRequest request) {
    request.response().end(String.valueOf(2 * Long.parseLong(request.getParam("n"))));
  }
}
// end::tutorial-web[]
