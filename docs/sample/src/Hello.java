import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;

/** An ordinary Vert.x application with its own main. It knows nothing of vertx-mesh. */
public final class Hello {

  public static void main(String[] arguments) {
    int port = Integer.parseInt(System.getenv().getOrDefault("PORT", "8888"));
    Vertx vertx = Vertx.vertx();
    Router router = Router.router(vertx);
    router.get("/health").handler(request -> request.end("up\n"));
    router.get("/").handler(request -> request.end(greeting() + ", world\n"));
    vertx
        .createHttpServer()
        .requestHandler(router)
        .listen(port, "127.0.0.1")
        .onFailure(
            failure -> {
              failure.printStackTrace();
              vertx.close();
            });
  }

  private static String greeting() {
    return "Hello";
  }
}
