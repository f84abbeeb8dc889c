package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.controller.MeshController;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.testing.TestMesh;
import examples.ScoreVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Tag("slow")
@DisplayName("mistakes in the JSON of a controller's configuration, or of an ask")
class JsonMistakesTest {

  private static final Logger CONTROLLERS = (Logger) LoggerFactory.getLogger(MeshController.class);

  private static TestMesh test;
  private static String proc;

  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeAll
  static void start() {
    test = new TestMesh();
    test.procs("pool");
    proc = test.await(test.mesh().procList()).get(0).id();
    deploy("mesh:actors", actors("scores"));
  }

  @AfterAll
  static void close() {
    test.close();
  }

  @BeforeEach
  void listen() {
    log.start();
    CONTROLLERS.addAppender(log);
  }

  @AfterEach
  void stopListening() {
    CONTROLLERS.detachAppender(log);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          mesh:hosts                              | {"mesh":"machines"}
          mesh:procs                              | "extent":"procs=2"
          mesh:actors                             | "on":"pool"
          dev.vertxmesh.ActorMeshController       | "on":"pool"
          dev.vertxmesh.controller.MeshController | "kind":"procs"
          """)
  void emptyConfigurationIsAnsweredWithAnExample(String controller, String example) {
    assertThatThrownBy(() -> deploy(controller, new JsonObject()))
        .hasMessageContainingAll("no field 'mesh'", "-conf", example);
  }

  @Test
  void spawnWithoutAHostSaysHowToStartOne() {
    assertThatThrownBy(() -> deploy("mesh:procs", JsonObject.of("mesh", "early")))
        .hasMessageContainingAll("no host in the cluster", "mesh up", "mesh:host");
  }

  @Test
  void soundConfigurationCausesNoWarning() {
    deploy("mesh:actors", actors("sound").put("kind", "actors").put("persistent", false));
    assertThat(warnings()).isEmpty();
  }

  @Test
  void persistentMeshIsRefused() {
    assertThatThrownBy(() -> deploy("mesh:actors", actors("kept").put("persistent", true)))
        .hasMessageContainingAll("'kept'", "cannot be persistent", "mesh spawn --persistent");
  }

  @Test
  void anotherKindIsRefused() {
    JsonObject config =
        JsonObject.of("mesh", "odd", "kind", "procs", "members", JsonArray.of(proc));
    assertThatThrownBy(() -> deploy("mesh:actors", config))
        .hasMessageContainingAll("odd", "'kind'", "mesh:procs");
  }

  @Test
  void nameOfAStandaloneServiceIsRefused() {
    register(ServiceMessages.procMesh("shop"), MeshKind.PROCS, ServiceMessages.STANDALONE_TYPE);
    assertThatThrownBy(() -> deploy("mesh:actors", actors("shop")))
        .hasMessageContaining("taken by a service");
  }

  @ParameterizedTest
  @CsvSource({
    "ask,  scoers, 0,   404, no actor mesh 'scoers'",
    "cast, scoers, 0,   404, no actor mesh 'scoers'",
    "ask,  pool,   0,   404, no actor mesh 'pool'",
    "ask,  scores, 9,   400, 9 is outside of mesh 'scores'",
    "cast, scores, 1-2, 400, whose last rank is 0"
  })
  void messageToRanksThatExistNowhereFails(
      String action, String mesh, String ranks, int code, String reason) {
    assertThatThrownBy(() -> send(action, mesh, ranks))
        .isInstanceOfSatisfying(
            ReplyException.class, refusal -> assertThat(refusal.failureCode()).isEqualTo(code))
        .hasMessageContaining(reason);
  }

  @Test
  void ranksThatMayHaveMovedAreReportedAsMissed() {
    register("elsewhere", MeshKind.ACTORS, ScoreVerticle.class.getName());
    assertThat(send("ask", "elsewhere", "1-9").getString("missed")).isEqualTo("1-9");
  }

  @Test
  void ranksThatExistAnswerBesideThoseThatDoNot() {
    JsonObject reply = send("ask", "scores", "0-9");
    assertThat(reply.getJsonArray("replies")).hasSize(1);
    assertThat(reply.getString("missed")).isEqualTo("1-9");
  }

  @Test
  void meshThatHasJustStoppedIsReportedWithItsCause() {
    test.await(test.vertx().undeploy(deploy("mesh:actors", actors("brief"))));
    JsonObject ended = send("ask", "brief", "0").getJsonArray("ended").getJsonObject(0);
    assertThat(ended.getJsonObject("event").getString("status")).isEqualTo("stopped");
  }

  private List<String> warnings() {
    return log.list.stream()
        .filter(event -> event.getLevel() == Level.WARN)
        .map(ILoggingEvent::getFormattedMessage)
        .toList();
  }

  private static JsonObject actors(String name) {
    return JsonObject.of("mesh", name, "on", "pool", "type", ScoreVerticle.class.getName());
  }

  private static String deploy(String verticle, JsonObject config) {
    return test.await(
        test.vertx().deployVerticle(verticle, new DeploymentOptions().setConfig(config)));
  }

  /** Registers a mesh of two ranks that run on other procs. */
  private static void register(String name, MeshKind kind, String type) {
    Registry registry = Registry.of(test.vertx());
    MeshRecord record =
        new MeshRecord(
            name,
            kind,
            1,
            registry.membership().localNode(),
            "",
            Extent.of("procs", 2),
            "",
            List.of("first", "second"),
            1,
            type,
            "running",
            Instant.now(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    assertThat(test.await(registry.meshes().claim(record))).isTrue();
  }

  private static JsonObject send(String action, String mesh, String ranks) {
    DeliveryOptions headers =
        new DeliveryOptions()
            .addHeader("action", action)
            .addHeader("mesh", mesh)
            .addHeader("ranks", ranks);
    JsonObject body = JsonObject.of("text", "hello");
    return test.await(
            test.vertx().eventBus().<JsonObject>request("mesh.proc." + proc, body, headers))
        .body();
  }
}
