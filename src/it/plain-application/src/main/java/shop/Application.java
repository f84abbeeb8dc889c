package shop;

import com.hazelcast.config.ClasspathXmlConfig;
import com.hazelcast.config.Config;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.MeshEvent;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Runs a verticle in a JVM of its own, kills that JVM, hears of it, and reads what the host serves.
 */
public final class Application {

  private Application() {}

  public static void main(String[] libraries) throws Exception {
    String classPath = System.getProperty("java.class.path");
    for (String library : libraries) {
      if (!classPath.contains(library)) {
        throw new IllegalStateException("no " + library + " in " + classPath);
      }
    }
    Config hazelcast = new ClasspathXmlConfig("cluster-config/loopback.xml");
    hazelcast.setClusterName("shop-" + UUID.randomUUID());
    Vertx vertx =
        Vertx.builder()
            .withClusterManager(new HazelcastClusterManager(hazelcast))
            .buildClustered()
            .await();
    try {
      Promise<MeshEvent> failure = Promise.promise();
      int port = freePort();
      // The application's own Hazelcast admits every user of this machine.
      JsonObject config = JsonObject.of("mesh.admin.port", port, "mesh.cluster.insecure", true);
      vertx.deployVerticle("mesh:host", new DeploymentOptions().setConfig(config)).await();
      Mesh mesh = Mesh.create(vertx);
      ProcMesh procs = mesh.spawn(1, ProcSpec.named("workers")).await();
      ActorMesh greeters =
          procs
              .spawn(ActorSpec.of("greeters", Greeter.class).onFailure(failure::tryComplete))
              .await();
      System.out.println(greeters.ask(0, "shop").await());

      long pid = mesh.procList().await().get(0).pid();
      ProcessHandle.of(pid).orElseThrow().destroyForcibly();
      System.out.println(failure.future().await(30, TimeUnit.SECONDS));

      URI host = URI.create("http://127.0.0.1:" + port + "/");
      Browser browser = new Browser();
      Set<URI> page = browser.open(host);
      if (page.stream().noneMatch(address -> address.getPath().endsWith("/lit-html.js"))) {
        throw new IllegalStateException("the page does not import what draws it: " + page);
      }
      System.out.println(browser.load(host.resolve("health/ready")));
      if (!browser.load(host.resolve("metrics")).contains("vertx_mesh_failures_total{")) {
        throw new IllegalStateException("the host does not count the failure");
      }
    } finally {
      vertx.close().await();
    }
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }
}
