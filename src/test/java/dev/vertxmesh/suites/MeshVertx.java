package dev.vertxmesh.suites;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.proc.intercept.Proxies;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Objects;

/** A Vertx whose methods {@code deployVerticle} are those of {@link Mesh}. */
final class MeshVertx {

  private MeshVertx() {}

  static Vertx on(Vertx plain) {
    Mesh mesh = Mesh.create(plain);
    Object proxy =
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
    // A verticle gets a proxy too, which equals the plain Vertx, but not the other way round.
    InvocationHandler handler = Proxy.getInvocationHandler(proxy);
    return (Vertx)
        Proxy.newProxyInstance(
            Vertx.class.getClassLoader(),
            proxy.getClass().getInterfaces(),
            (self, method, arguments) ->
                method.getName().equals("equals")
                    ? (Object) (self == arguments[0] || Objects.equals(arguments[0], plain))
                    : handler.invoke(self, method, arguments));
  }
}
