package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.application.DeployedVerticles;
import dev.vertxmesh.http.MeshRouter;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Without a cluster, {@code deployVerticle} has no controller until something needs one. */
@Tag("slow")
@Timeout(120)
class LazyControllerTest {

  private static final String LOOPBACK = "127.0.0.1";
  private static final String FIRST_FAILURE = "the first failure follows";

  /** Longer than the delay after which a watched deployment gets its controller. */
  private static final long QUIET_MS = 1500;

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx);
  private final HttpClient client = vertx.createHttpClient();
  private final int port = FreePorts.one();
  private final AtomicInteger instances = new AtomicInteger();

  interface Numbered {
    Future<Integer> number();
  }

  /** Answers with its number. It throws at "/throw", and declares itself broken at "/fail". */
  private static final class Web extends VerticleBase implements Numbered {

    private final int port;
    private final int number;

    Web(int port, int number) {
      this.port = port;
      this.number = number;
    }

    @Override
    public Future<?> start() {
      return MeshContext.of(context)
          .serve(Numbered.class, this)
          .compose(
              served ->
                  vertx.createHttpServer().requestHandler(this::handle).listen(port, LOOPBACK));
    }

    private void handle(HttpServerRequest request) {
      if (request.path().equals("/throw")) {
        throw new IllegalStateException("a bad request");
      }
      if (request.path().equals("/fail")) {
        MeshContext.of(context).fail(new IOException("the connection is lost"));
      }
      request.response().end("" + number);
    }

    @Override
    public Future<Integer> number() {
      return Future.succeededFuture(number);
    }
  }

  /** Serves, and then breaks its verticle. Fails unless each request is answered meanwhile. */
  public static final class Application {
    public static void main(String[] arguments) {
      int port = Integer.parseInt(arguments[0]);
      Vertx vertx = Vertx.vertx();
      try {
        Mesh mesh = Mesh.create(vertx);
        AtomicInteger instances = new AtomicInteger();
        HttpClient client = vertx.createHttpClient();
        mesh.deployVerticle(() -> new Web(port, instances.incrementAndGet())).await();
        vertx.undeploy(mesh.deployVerticle(() -> own -> Future.succeededFuture()).await()).await();
        get(client, port, "/");
        Future.<Void>future(mesh.readiness()).await();
        Future.<Void>future(mesh.liveness()).await();
        vertx.timer(QUIET_MS).await();
        System.out.println(FIRST_FAILURE);
        String answer = get(client, port, "/fail");
        while (answer.equals("1")) {
          answer = get(client, port, "/");
        }
        System.out.println("answered by instance " + answer);
      } finally {
        vertx.close().await();
      }
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private static String get(HttpClient client, int port, String path) {
    return client
        .request(HttpMethod.GET, port, LOOPBACK, path)
        .compose(request -> request.send().compose(HttpClientResponse::body))
        .await()
        .toString();
  }

  private String deploy() {
    return mesh.deployVerticle(() -> new Web(port, instances.incrementAndGet())).await();
  }

  private List<MeshRecord> controlled() {
    return Registry.of(vertx).meshes().cached();
  }

  @Test
  void controllerIsLoadedAtTheFirstFailureAndHealsItUnderTraffic(@TempDir Path folder)
      throws Exception {
    Path log = folder.resolve("classes.log");
    Process application =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-verbose:class",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName(),
                "" + port)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(application.waitFor(100, TimeUnit.SECONDS)).isTrue();
    } finally {
      application.destroyForcibly();
    }

    String output = Files.readString(log);
    assertThat(output.lines().filter(line -> !line.contains("class,load")))
        .contains("answered by instance 2")
        .anyMatch(line -> line.contains("the connection is lost"));
    assertThat(output.lines().takeWhile(line -> !line.contains(FIRST_FAILURE)))
        .filteredOn(line -> line.matches(".* dev\\.vertxmesh\\.(controller|model\\.reconciler).*"))
        .isEmpty();
  }

  @Test
  void firstExceptionIsPublished() {
    deploy();
    List<String> events = new CopyOnWriteArrayList<>();
    vertx
        .eventBus()
        .consumer(
            "mesh.events." + DeployedVerticles.meshName(vertx, "Web").orElseThrow(),
            notice -> events.add(notice.body().toString()));

    get(client, port, "/throw");

    await().until(() -> events.toString().contains("a bad request"));
    assertThat(instances).hasValue(1);
  }

  @Test
  void handleHasTheStateAndTheEvents() {
    deploy();
    assertThat(controlled()).isEmpty();

    ActorMesh web = mesh.findActors("Web").await();
    List<String> causes = new CopyOnWriteArrayList<>();
    web.onFailure(event -> causes.add(event.cause().message())).await();
    assertThat(web.states().await().get(0)).isEqualTo(Status.RUNNING);
    get(client, port, "/fail");

    await().until(() -> causes.toString().contains("the connection is lost"));
  }

  @Test
  void callByNameIsServedByTheFirstInstance() {
    Numbered web = mesh.proxy("Web", Numbered.class);
    deploy();

    assertThat(web.number().await()).isOne();
  }

  @Test
  void pageShowsTheDeployment() {
    deploy();
    int page =
        vertx
            .createHttpServer()
            .requestHandler(MeshRouter.create(mesh, RoutingContext::next))
            .listen(0, LOOPBACK)
            .await()
            .actualPort();

    assertThat(get(client, page, "/api/v1/application")).contains("\"Web\"", "running");
  }

  @Test
  void procIsListed() {
    deploy();

    assertThat(mesh.procList().await()).hasSize(1);
  }

  @Test
  void registryOfMetersGetsTheStatesUnasked() {
    MeterRegistry meters = new SimpleMeterRegistry();
    MeshMetrics.install(vertx, meters);

    deploy();

    await().until(() -> meters.find("vertx.mesh.ranks").gauge() != null);
    assertThat(controlled()).hasSize(1);
  }

  @Test
  void undeploymentFreesNameAndPortWithAndWithoutAController() {
    vertx.undeploy(deploy()).await();
    String second = deploy();
    assertThat(mesh.findActors("Web").await().proxy(Numbered.class).number().await()).isEqualTo(2);

    vertx.undeploy(second).await();
    deploy();

    await().until(() -> controlled().stream().anyMatch(record -> !record.hasEnded()));
    assertThat(get(client, port, "/")).isEqualTo("3");
    assertThat(mesh.proxy("Web", Numbered.class).number().await()).isEqualTo(3);
  }
}
