package examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.testing.TestMesh;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("the manual's SockJS bridge, with Vert.x's client library for Node")
@EnabledIf(value = "isInstalled", disabledReason = "needs: npm --prefix src/test/bridge ci")
class EventBridgeIT {

  private static final Path SCRIPTS = Path.of("src", "test", "bridge");

  /** A {@link ScoreVerticle} throws if a message has no text. */
  private static final JsonObject NO_TEXT = new JsonObject();

  @TempDir static Path directory;

  private static TestMesh mesh;
  private static String url;

  static boolean isInstalled() {
    return Files.isDirectory(SCRIPTS.resolve("node_modules"));
  }

  @BeforeAll
  static void start() {
    mesh = new TestMesh();
    Router router = Router.router(mesh.vertx());
    EventBridge.mount(mesh.vertx(), router);
    HttpServer server =
        mesh.await(mesh.vertx().createHttpServer().requestHandler(router).listen(0, "127.0.0.1"));
    url = "http://127.0.0.1:" + server.actualPort() + "/eventbus";
  }

  @AfterAll
  static void stop() {
    mesh.close();
  }

  @Test
  void manualShowsTheClient() throws IOException {
    assertThat(Path.of("docs/reference/other-languages.md"))
        .content()
        .contains(Files.readString(SCRIPTS.resolve("watch.js")));
  }

  @Test
  void subscribersReceiveNewAndPastFailures() throws IOException {
    ActorMesh scores = spawn("scores");
    String failure = "scores[0] failed: java.lang.NullPointerException";
    try (Client early = Client.start("watch.js", "scores")) {
      early.awaitOutput("subscribed to scores");
      scores.cast(NO_TEXT);
      early.awaitOutput(failure);
    }
    try (Client late = Client.start("watch.js", "scores")) {
      late.awaitOutput(failure);
    }
  }

  @Test
  void clientAcknowledgesNotices() throws IOException {
    Promise<String> subscriber = Promise.promise();
    EventBus bus = mesh.vertx().eventBus();
    MessageConsumer<JsonObject> controller =
        bus.consumer(
            "mesh.controller.fake",
            request -> subscriber.complete(request.body().getString("address")));
    mesh.await(controller.completion());
    try (Client client = Client.start("watch.js", "fake")) {
      JsonObject heartbeat = JsonObject.of("failures", JsonArray.of());
      Message<JsonObject> reply =
          mesh.await(bus.request(mesh.await(subscriber.future()), heartbeat));
      assertThat(reply.body()).isEmpty();
      assertThat(client.process().isAlive()).isTrue();
    }
  }

  @Test
  void clientNamesAnUnknownMesh() throws IOException {
    try (Client client = Client.start("watch.js", "unknown")) {
      client.awaitOutput("No handlers for address mesh.controller.unknown");
    }
  }

  @Test
  void permitsOnlyEventsAndSubscriptions() throws IOException {
    ActorMesh guarded = spawn("guarded");
    try (Client client = Client.start("permissions.js", "guarded")) {
      client.awaitOutput(
          """
          unsubscribe: accepted
          stop: rejected
          two actions: rejected
          no action: rejected
          text body: rejected
          other subscriber: rejected
          spawn: rejected
          other address: access_denied
          publish: rejected
          listen as controller: access_denied
          listen to events: registered
          """);
      JsonObject answer =
          mesh.await(guarded.ask(0, JsonObject.of("text", "four"), JsonObject.class));
      assertThat(answer.getInteger("score")).isEqualTo(4);

      guarded.cast(NO_TEXT);
      client.awaitOutput("event: failed");
    }
  }

  private static ActorMesh spawn(String name) {
    return mesh.await(mesh.procs(name + "-procs").spawn(ActorSpec.of(name, ScoreVerticle.class)));
  }

  /** A script that runs in Node. */
  private record Client(Process process, Path output) implements AutoCloseable {

    static Client start(String script, String meshName) throws IOException {
      Path output = Files.createTempFile(directory, meshName, ".txt");
      ProcessBuilder node =
          new ProcessBuilder("node", SCRIPTS.resolve(script).toString(), url, meshName);
      return new Client(
          node.redirectErrorStream(true).redirectOutput(output.toFile()).start(), output);
    }

    void awaitOutput(String text) {
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(output).content().contains(text));
    }

    @Override
    public void close() {
      process.destroyForcibly().onExit().join();
    }
  }
}
