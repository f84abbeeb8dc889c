package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The servers and consumers of {@code Mesh.deployVerticle}, at rest and through restarts. */
@Tag("slow")
@Timeout(90)
class StartFirstServersTest {

  private final Vertx vertx = Vertx.vertx();
  private final Echo echo = new Echo();

  @BeforeEach
  void listen() {
    echo.listens = true;
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void instancesShareAPortThatNobodyElseCanBind(boolean supervised) throws IOException {
    String id = deploy(supervised, echo::create, new DeploymentOptions().setInstances(3));

    Set<String> answering = new HashSet<>();
    await()
        .until(
            () ->
                answering.add(EchoClient.postOnce(echo.httpPort, "good")) && answering.size() == 3);
    assertThatThrownBy(this::bindWithReusePort).isInstanceOf(BindException.class);

    vertx.undeploy(id).await();
    assertPortIsFreed();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void routerStaysAsItIsAndAHandlerClosesWithItsServer(boolean supervised) throws IOException {
    Router router = Router.router(vertx);
    router.post("/").handler(request -> request.end("routed"));
    Routing handler = new Routing(router, Promise.promise());
    Deployable web =
        context ->
            context
                .owner()
                .createHttpServer()
                .requestHandler(handler)
                .listen(echo.httpPort, Echo.HOST);
    String id = deploy(supervised, () -> web, new DeploymentOptions());

    assertThat(EchoClient.postOnce(echo.httpPort, "good")).isEqualTo("routed");
    vertx.undeploy(id).await();

    assertThat(router.getRoutes()).hasSize(1);
    assertThat(handler.closed().future().succeeded())
        .as("closed, as Vert.x does since 5.1")
        .isEqualTo(!Vertx.class.getPackage().getImplementationVersion().startsWith("5.0."));
  }

  private record Routing(Router router, Promise<Void> closed)
      implements Handler<HttpServerRequest>, Closeable {
    @Override
    public void handle(HttpServerRequest request) {
      router.handle(request);
    }

    @Override
    public void close(Completable<Void> done) {
      closed.complete();
      done.succeed();
    }
  }

  @Test
  void redeploymentOnPlainVertxBreaksAKeptAliveConnection() throws IOException {
    String old = deploy(false, echo::create, new DeploymentOptions());
    try (EchoClient kept = new EchoClient(echo.httpPort)) {
      kept.post("good");

      deploy(false, echo::create, new DeploymentOptions());
      vertx.undeploy(old).await();

      assertThatThrownBy(() -> kept.post("good")).isInstanceOf(IOException.class);
    }
  }

  @ParameterizedTest
  @CsvSource({"EVENT_LOOP, 1, false", "EVENT_LOOP, 3, true", "WORKER, 2, false"})
  void restartsUnderLoadLoseNothing(ThreadingModel threading, int instances, boolean injected)
      throws IOException {
    echo.injected = injected;
    echo.local = injected;
    String id =
        deploy(
            true,
            echo::create,
            new DeploymentOptions().setThreadingModel(threading).setInstances(instances));

    try (Bystanders others = new Bystanders(vertx, echo, "good", "slow");
        EchoClient idle = new EchoClient(echo.httpPort)) {
      others.awaitAnswersFrom(1);
      for (int round = 1; round <= 2; round++) {
        restartAll(round * instances);
        others.awaitAnswersFrom(round * instances + 1);
      }
      assertThat(Integer.parseInt(idle.post("good"))).isGreaterThan(2 * instances);
    }

    assertThat(echo.violations).hasValue(0);
    vertx.undeploy(id).await();
    assertPortIsFreed();
  }

  @Test
  void successorGetsNoTrafficBeforeItRunsAndItsFailedStartCostsNothing() throws IOException {
    Promise<Void> listening = Promise.promise();
    Promise<Void> start = Promise.promise();
    echo.start =
        number ->
            number == 2 && listening.tryComplete() ? start.future() : Future.succeededFuture();
    deploy(true, echo::create, new DeploymentOptions());

    try (Bystanders others = new Bystanders(vertx, echo, "good", "slow")) {
      vertx.eventBus().send(echo.name, "break");
      listening.future().await();
      for (int n = 0; n < 4; n++) {
        assertThat(EchoClient.postOnce(echo.httpPort, "slow")).isEqualTo("1");
        assertThat(vertx.eventBus().request(echo.name, "slow").await().body()).isEqualTo("1");
      }
      start.fail("planted");
      others.awaitAnswersFrom(3);
    }
  }

  @Test
  void restartLosesNothingOverTlsOrHttp2AndLoadsNewKeys(@TempDir Path folder) throws IOException {
    useNewKeys(folder.resolve("first.p12"));
    deploy(true, echo::create, new DeploymentOptions());
    KeyFile renewed = useNewKeys(folder.resolve("second.p12"));

    try (Bystanders others = new Bystanders()) {
      for (HttpVersion version : List.of(HttpVersion.HTTP_1_1, HttpVersion.HTTP_2)) {
        HttpClient client =
            vertx.createHttpClient(tls().setTrustAll(true).setProtocolVersion(version));
        others.add(version.name(), () -> post(client, "slow"));
      }
      others.awaitAnswersFrom(1);
      restartAll(1);
      others.awaitAnswersFrom(2);
    }

    PemTrustOptions trust = new PemTrustOptions().addCertValue(Buffer.buffer(renewed.pem()));
    HttpClient strict = vertx.createHttpClient(tls().setTrustOptions(trust));
    assertThat(post(strict, "good")).isEqualTo("2");
    strict.close().await();
  }

  private KeyFile useNewKeys(Path file) throws IOException {
    KeyFile keys = KeyFile.read(KeyFile.generate(file, List.of(Echo.HOST)));
    echo.httpOptions =
        new HttpServerOptions().setSsl(true).setUseAlpn(true).setKeyCertOptions(keys.options());
    return keys;
  }

  private static HttpClientOptions tls() {
    return new HttpClientOptions().setSsl(true).setUseAlpn(true);
  }

  /** Runs on an event loop, where no response can arrive before its handler is set. */
  private String post(HttpClient client, String body) {
    Promise<Buffer> answer = Promise.promise();
    vertx.runOnContext(
        turn ->
            client
                .request(HttpMethod.POST, echo.httpPort, Echo.HOST, "/")
                .compose(request -> request.send(body).compose(HttpClientResponse::body))
                .onComplete(answer));
    return answer.future().await().toString();
  }

  private String deploy(
      boolean supervised, Supplier<Deployable> verticle, DeploymentOptions options) {
    return (supervised
            ? Mesh.create(vertx).deployVerticle(verticle, options)
            : vertx.deployVerticle(verticle, options))
        .await();
  }

  private void restartAll(int stopsAfterwards) {
    vertx.eventBus().publish(echo.name, "break");
    await().until(() -> echo.stops.get() == stopsAfterwards);
  }

  /** The JDK closes a socket only when its selector has noticed. */
  private void assertPortIsFreed() {
    await().ignoreException(BindException.class).untilAsserted(this::bindWithReusePort);
  }

  private void bindWithReusePort() throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), echo.httpPort));
    }
  }
}
