package dev.vertxmesh.node;

import dev.vertxmesh.controller.MeshController;
import dev.vertxmesh.controller.MeshSpawnService;
import dev.vertxmesh.http.ApiServer;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.proc.ProcAgent;
import io.vertx.core.Deployable;
import io.vertx.core.Promise;
import io.vertx.core.spi.VerticleFactory;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;

/**
 * Short names for the verticles that an application or a launcher of Vert.x deploys: {@code
 * mesh:host} and so on. Any other name fails the deployment with a list of them.
 */
public final class MeshVerticles implements VerticleFactory {

  /** Found by the service loader. */
  public MeshVerticles() {}

  @Override
  public String prefix() {
    return "mesh";
  }

  @Override
  public void createVerticle2(
      String verticleName,
      ClassLoader classLoader,
      Promise<Callable<? extends Deployable>> promise) {
    Callable<? extends Deployable> verticle =
        Known.VERTICLES.get(VerticleFactory.removePrefix(verticleName));
    if (verticle == null) {
      String known = "mesh:" + String.join(", mesh:", Known.VERTICLES.keySet());
      promise.fail(
          new IllegalArgumentException(
              "no verticle is called '" + verticleName + "'; there are " + known));
    } else {
      promise.complete(verticle);
    }
  }

  /** Loaded on demand, because every Vertx creates this factory, even one that is too old. */
  private static final class Known {
    static final Map<String, Callable<? extends Deployable>> VERTICLES =
        new TreeMap<>(
            Map.of(
                "admin", ApiServer::new,
                "host", HostVerticle::new,
                "home", MeshSpawnService::new,
                "proc", ProcAgent::new,
                "hosts", () -> new MeshController(MeshKind.HOSTS),
                "procs", () -> new MeshController(MeshKind.PROCS),
                "actors", () -> new MeshController(MeshKind.ACTORS)));
  }
}
