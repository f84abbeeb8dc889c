package dev.vertxmesh.cli;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.runtime.process.ControlSocket;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** One JVM of the application that {@link ApplicationDemo} shows: a web server and a singleton. */
final class DemoApplication {

  static final String LOOPBACK = "127.0.0.1";
  private static final long PROBE_MILLIS = 100;

  private DemoApplication() {}

  /**
   * Takes the name of this JVM, that of its cluster, and the members to join. Exits with the demo.
   */
  public static void main(String[] arguments) throws IOException {
    Runnable exit = () -> Runtime.getRuntime().halt(1);
    ControlSocket demo =
        ControlSocket.fromEnvironment(System.getenv(), Duration.ofSeconds(1), message -> {}, exit)
            .orElseThrow();
    try {
      ClusterOptions cluster =
          new ClusterOptions()
              .clusterName(arguments[1])
              .ephemeralPort()
              .members(List.of(arguments).subList(2, arguments.length));
      demo.send(Verb.READY, start(arguments[0], ClusteredVertx.start(cluster).await()).encode());
    } catch (Exception failure) {
      StderrLogging.logger(DemoApplication.class).error("The application cannot start", failure);
      exit.run();
    }
  }

  /** Returns the addresses of this JVM, once it is ready. */
  private static JsonObject start(String name, Vertx vertx) {
    Promise<Integer> port = Promise.promise();
    Mesh mesh = Mesh.create(vertx, new MeshOptions().nodeName(name));
    ActorMesh billing = mesh.singleton("billing", () -> new Billing(name)).await();
    mesh.deployVerticle(() -> new Web(billing, port)).await();
    while (Future.future(mesh.localReadiness()).map(false).otherwise(true).await()) {
      vertx.timer(PROBE_MILLIS).await();
    }
    return JsonObject.of(
        "port", port.future().await(), "member", ClusteredVertx.memberAddresses(vertx).get(0));
  }

  /** Answers each payment with the name of its JVM. */
  private static final class Billing extends VerticleBase {
    private final String jvm;

    Billing(String jvm) {
      this.jvm = jvm;
    }

    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), payment -> payment.reply(jvm))
          .completion();
    }
  }

  /** Passes payments on to billing, and throws if the amount is no number. */
  private static final class Web extends VerticleBase {
    private final ActorMesh billing;
    private final Promise<Integer> port;

    Web(ActorMesh billing, Promise<Integer> port) {
      this.billing = billing;
      this.port = port;
    }

    @Override
    public Future<?> start() {
      return vertx
          .createHttpServer()
          .requestHandler(this::pay)
          .listen(0, LOOPBACK)
          .onSuccess(server -> port.tryComplete(server.actualPort()));
    }

    private void pay(HttpServerRequest request) {
      billing
          .ask(0, Long.parseLong(request.getParam("amount")), String.class)
          .onComplete(
              jvm -> request.response().end(jvm),
              cause -> request.response().setStatusCode(503).end(cause.getMessage()));
    }
  }
}
