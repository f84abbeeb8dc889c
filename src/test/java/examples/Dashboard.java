package examples;

// tag::dashboard[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.http.MeshRouter;
import io.vertx.ext.auth.authorization.AuthorizationProvider;
import io.vertx.ext.auth.authorization.RoleBasedAuthorization;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.AuthenticationHandler;
import io.vertx.ext.web.handler.AuthorizationHandler;

final class Dashboard {
  static void mount(
      Router router, Mesh mesh, AuthenticationHandler login, AuthorizationProvider roles) {
    AuthorizationHandler guard =
        AuthorizationHandler.create(RoleBasedAuthorization.create("operator"))
            .addAuthorizationProvider(roles);
    router.route("/mesh/*").handler(login);
    router.route("/mesh/*").subRouter(MeshRouter.create(mesh, guard));
  }
}
// end::dashboard[]
