package examples;

// tag::dashboard[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.http.MeshRouter;
import io.vertx.ext.auth.authentication.AuthenticationProvider;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.BasicAuthHandler;

final class Dashboard {
  static void mount(Router router, Mesh mesh, AuthenticationProvider operators) {
    router.route("/mesh/*").subRouter(MeshRouter.create(mesh, BasicAuthHandler.create(operators)));
  }
}
// end::dashboard[]
