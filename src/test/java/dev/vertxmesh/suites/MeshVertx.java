package dev.vertxmesh.suites;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.proc.intercept.Proxies;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;

/** A Vertx whose methods {@code deployVerticle} are those of {@link Mesh}. */
final class MeshVertx {

  private MeshVertx() {}

  static Vertx on(Vertx plain) {
    Mesh mesh = Mesh.create(plain);
    return (Vertx)
        Proxies.of(
            plain,
            (method, arguments) -> {
              if (!method.getName().equals("deployVerticle")) {
                return method.invoke(plain, arguments);
              }
              if (arguments[0] instanceof Deployable verticle) {
                return arguments.length == 1
                    ? mesh.deployVerticle(() -> verticle)
                    : mesh.deployVerticle(() -> verticle, (DeploymentOptions) arguments[1]);
              }
              return Mesh.class
                  .getMethod(method.getName(), method.getParameterTypes())
                  .invoke(mesh, arguments);
            });
  }
}
