package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.http.MonitoringRoutes.Check;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.ControllerMessages.Warnings;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Served;
import dev.vertxmesh.protocol.TrafficReport;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.OutputFormat;
import io.vertx.json.schema.Validator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The OpenAPI document and the routes say the same. */
@Tag("slow")
final class ContractTest {
  private static final String BASE = "app://mesh/";

  private final ApiFixture api =
      new ApiFixture(
          true,
          8,
          router -> {
            health(router, Optional.empty());
            new MetricsRelay(
                    () -> Future.succeededFuture(List.of()), target -> Future.failedFuture("none"))
                .mount(router);
            MonitoringRoutes.mountMetrics(router, () -> Future.succeededFuture("up 1\n"));
          });
  private final JsonObject contract = api.get("/openapi.json").json();

  private static void health(Router router, Optional<String> problem) {
    Check agent = new Check("agent", () -> Future.succeededFuture(problem));
    MonitoringRoutes.mountHealth(router, List.of(agent), List.of());
  }

  @AfterEach
  void end() {
    api.close();
  }

  @Test
  @DisplayName("every route is in the contract, and the contract has no other")
  void routes() {
    Set<String> served =
        api.server.router(false).getRoutes().stream()
            .filter(route -> route.methods() != null && route.getPath() != null)
            .filter(route -> !route.getPath().startsWith("/webjars"))
            .filter(route -> !route.getPath().contains("(?!"))
            .flatMap(route -> route.methods().stream().map(method -> text(method, route)))
            .collect(Collectors.toCollection(TreeSet::new));
    // A file beside those of the dashboard; this test has read it.
    served.add("GET /openapi.json");
    Set<String> promised = new TreeSet<>();
    JsonObject paths = contract.getJsonObject("paths");
    for (String path : paths.fieldNames()) {
      paths
          .getJsonObject(path)
          .fieldNames()
          .forEach(method -> promised.add(method.toUpperCase(Locale.ROOT) + " " + path));
    }
    assertThat(served).isEqualTo(promised);
  }

  private static String text(HttpMethod method, Route route) {
    return method.name() + " " + route.getPath().replaceAll(":([a-z]+)", "{$1}");
  }

  @ParameterizedTest
  @CsvSource({
    "cluster,    /api/v1/cluster,                      Cluster",
    "hosts,      /api/v1/hosts,                        Hosts",
    "host,       /api/v1/hosts/alpha,                  Host",
    "procs,      /api/v1/procs,                        Procs",
    "proc,       /api/v1/procs/workers.1.1,            Proc",
    "threads,    /api/v1/procs/workers.1.1/threads,    Threads",
    "meshes,     /api/v1/meshes,                       Meshes",
    "mesh,       /api/v1/meshes/scores,                MeshDetail",
    "rank,       /api/v1/meshes/scores/ranks/1,        Rank",
    "rank-well,  /api/v1/meshes/scores/ranks/0,        Rank",
    "events,     /api/v1/meshes/scores/events,         Events",
    "mesh-logs,  /api/v1/meshes/scores/logs?rank=1,    LogProcs",
    "log,        /api/v1/logs/workers.1.1?stream=err,  Log",
    "exits,      /api/v1/services/shop/exits,          Exits",
    "health,     /health/ready,                        Health",
    "problem,    /api/v1/meshes/scrores,               Problem"
  })
  @DisplayName("each response matches its golden file and its schema (-Dgolden.update=true)")
  void answers(String name, String path, String schema) throws IOException {
    JsonObject answer = api.get(path).json();
    if (name.equals("cluster")) {
      answer.put("version", "0.1.0").put("time", FakeCluster.NOON.toString());
    }
    assertGolden(name, answer);
    assertFits(answer, schema);
  }

  @Test
  @DisplayName("a service shows its version, traffic and ready endpoints, but no secret")
  void service() throws IOException {
    api.cluster.meshes = List.of(FakeCluster.SHOP);
    JsonObject shop = api.get("/api/v1/meshes/shop").json();
    JsonObject evidence = shop.getJsonObject("evidence");
    assertThat(evidence.getLong("period-ms")).isGreaterThanOrEqualTo(60_000);
    evidence.put("period-ms", 60_000);
    assertGolden("service", shop);
    assertFits(shop, "MeshDetail");
    assertThat(shop.encode()).contains("PASSWORD", "orders").doesNotContain("hunter2");
    JsonObject endpoints = api.get("/api/v1/meshes/shop/endpoints").json();
    assertFits(endpoints, "Endpoints");
    assertThat(endpoints.getJsonArray("endpoints"))
        .containsExactly(JsonObject.of("host", "alpha", "address", "127.0.0.1", "port", 8080));

    api.cluster.unhealthy = Optional.of("/health answers 503");
    assertThat(api.get("/api/v1/meshes/shop").json().getString("sentence"))
        .endsWith("; /health answers 503");
    assertThat(api.get("/api/v1/meshes/shop/endpoints").json().getJsonArray("endpoints")).isEmpty();
  }

  @Test
  @DisplayName("the traffic history comes from the controller, and only of a service")
  void trafficHistory() {
    api.cluster.meshes = List.of(FakeCluster.STANDALONE_SHOP, FakeCluster.SCORES);
    TrafficReport.Point point =
        TrafficReport.Point.of(
            FakeCluster.NOON,
            new Served(50, 5, Optional.of(10L)).over(5000),
            FakeCluster.EVIDENCE.routes().get(1).latency());
    TrafficReport sent =
        new TrafficReport(
            5000, List.of(point), Optional.of(TrafficReport.Recent.of(FakeCluster.EVIDENCE, 7)));
    api.cluster.recorded = Optional.of(Json.readLenient(TrafficReport.class, Json.toBuffer(sent)));
    JsonObject history = api.get("/api/v1/meshes/shop/traffic?minutes=15").json();
    assertFits(history, "TrafficHistory");
    assertThat(history.encode())
        .isEqualTo(Json.toJson(sent).encode())
        .contains("\"http-rate\":8.0,\"message-rate\":2.0,\"p50-ms\":14.0");
    assertThat(api.cluster.sampled).isEmpty();
    assertThat(api.get("/api/v1/meshes/shop/traffic?minutes=61").status()).isEqualTo(400);
    assertThat(api.get("/api/v1/meshes/scores/traffic").error().getString("message"))
        .contains("not a service");
  }

  @Test
  @DisplayName("looking up a standalone service by name returns its proc mesh and traffic")
  void standaloneService() {
    api.cluster.meshes = List.of(FakeCluster.STANDALONE_SHOP);
    JsonObject shop = api.get("/api/v1/meshes/shop").json();
    assertFits(shop, "MeshDetail");
    assertThat(shop.getString("mesh")).isEqualTo("shop-procs");
    assertThat(shop.getString("service-name")).isEqualTo("shop");
    assertThat(shop.getString("sentence")).startsWith("1 of 2 replicas running");
    assertThat(shop.getJsonObject("traffic").getJsonArray("ports")).containsExactly(8080, 8081);
    assertThat(api.get("/api/v1/meshes/shop/endpoints").json().getJsonArray("endpoints"))
        .hasSize(1);
  }

  @Test
  @DisplayName(
      "the list of exits names unresponsive hosts, and a log can be limited by age in days")
  void history() {
    assertThat(api.get("/api/v1/services/till/exits").json().getJsonArray("unanswered"))
        .containsExactly("alpha");
    assertThat(api.get("/api/v1/logs/workers.1.1?since=2d").status()).isEqualTo(200);
    assertThat(api.get("/api/v1/logs/workers.1.1?since=yesterday").status()).isEqualTo(400);
    assertThat(api.cluster.orders).containsExactly("log since PT48H");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("mesh commands accept a service name, and a rebalance request reaches the hosts")
  void serviceName(boolean standalone) {
    api.cluster.meshes =
        standalone
            ? List.of(FakeCluster.STANDALONE_SHOP)
            : List.of(FakeCluster.SHOP, FakeCluster.SHOP_PROCS);
    assertThat(api.post("services", "", "{\"service\": \"shop\"}").status()).isEqualTo(401);
    api.post("meshes/shop/scale", "{\"size\": 0}");
    api.post("meshes/shop/roll", "{\"back\": true}");
    api.post("meshes/shop/restart", "{\"ranks\": \"0\"}");
    api.post("meshes/shop/stop", "{\"deadline\": \"5s\"}");
    assertFits(api.post("rebalance", "").json(), "Rebalanced");
    assertThat(api.cluster.orders)
        .map(order -> order.replaceFirst(", at most.*", ""))
        .containsExactly(
            "resize shop, 0, scaled over HTTP",
            "roll shop",
            "restart shop/0, restarted over HTTP, no deadline",
            "stop shop/, stopped over HTTP, PT5S",
            "rebalance alpha");
  }

  @ParameterizedTest
  @CsvSource({
    "stop,    '{\"ranks\": \"0\"}', Stopped",
    "kill,    {},              Killed",
    "restart, {},              Restarted",
    "scale,   '{\"size\": 2}', Spawned"
  })
  @DisplayName("the schema of an answer includes its warnings")
  void warnings(String command, String body, String schema) {
    api.cluster.changed = Optional.of(FakeCluster.unconfirmed(MeshKind.ACTORS).withDroppedCasts(3));

    JsonObject answer = api.post("meshes/scores/" + command, body).json();

    assertThat(answer.fieldNames()).contains("unconfirmed", "dropped-casts");
    assertFits(answer, schema);
  }

  private static void assertGolden(String name, JsonObject answer) throws IOException {
    Path golden = Path.of("src/test/resources/golden/http", name + ".json");
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(golden, answer.encodePrettily() + "\n");
    }
    assertThat(answer.encodePrettily() + "\n").isEqualTo(Files.readString(golden));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          spawned   | meshes              | Spawn | Spawned      | {"mesh": "scores", "kind": "actors", "on": "workers", "type": "com.acme.S"}
          stopped   | meshes/scores/stop  | Stop  | Stopped      | {"deadline": "1s"}
          killed    | meshes/workers/kill | Stop  | Killed       | {"ranks": "0-1"}
          restarted | meshes/scores/restart | Stop | Restarted   | {"ranks": "0-1"}
          rolled    | meshes/workers/roll | Roll  | Rolled       | {"class-path": ["v2"], "at-most": 2}
          scaled    | meshes/scores/scale | Scale | Spawned     | {"size": 4}
          answers   | meshes/scores/ask   | Ask   | Answers      | {"body": {"question": 1}}
          delivered | meshes/scores/cast  | Cast  | Delivered    | {"body": null}
          drill     | meshes/scores/drill | Drill | DrillStarted | {"fault": "kill", "rank": 0}
          deployed  | services            | Deploy | Deployed    | {"service": "shop", "replicas": 2}
          drained   | hosts/alpha/drain   | Drain | Drained      | {"reason": "new kernel"}
          reloading | hosts/alpha/reload  | Reload | Reloading   | {"reason": "new version"}
          """)
  @DisplayName("write requests and responses match their schemas, and responses their golden files")
  void changes(String name, String path, String order, String schema, String body)
      throws IOException {
    api.cluster.meshes = List.of(FakeCluster.SCORES, FakeCluster.WORKERS);
    assertFits(new JsonObject(body), order);
    JsonObject answer = api.post(path, body).json();
    assertGolden(name, answer);
    assertFits(answer, schema);
  }

  @Test
  @DisplayName("the settings match their schema, and metrics are plain text")
  void others() {
    assertFits(api.get("/api/v1/config").json(), "Config");
    ApiFixture.Answer scraped = api.get("/metrics");
    assertThat(scraped.status()).isEqualTo(200);
    assertThat(scraped.headers().get("Content-Type")).startsWith("text/plain");
    assertThat(api.get("/health/live").status()).isEqualTo(200);
    assertFits(api.post("jars/scores.jar", "PK").json(), "Jar");
  }

  @Test
  @DisplayName("an unhealthy host answers 503, as the contract says")
  void unwell() {
    api.close();
    try (ApiFixture sick =
        new ApiFixture(true, 8, router -> health(router, Optional.of("it is blocked")))) {
      ApiFixture.Answer live = sick.get("/health/live");
      assertThat(live.status()).isEqualTo(503);
      assertThat(live.json().encode()).contains("it is blocked");
      assertFits(live.json(), "Health");
      JsonObject answers =
          contract
              .getJsonObject("paths")
              .getJsonObject("/health/live")
              .getJsonObject("get")
              .getJsonObject("responses");
      assertThat(answers.fieldNames()).containsExactly("200", "503");
    }
  }

  @Test
  @DisplayName("docs/reference/http-api.md uses only routes and parameters that exist")
  void page() throws IOException {
    Matcher asked =
        Pattern.compile("http://127.0.0.1:7080(/api[^\\s'?]+)(?:\\?([^\\s']+))?")
            .matcher(Files.readString(Path.of("docs/reference/http-api.md")));
    JsonObject paths = contract.getJsonObject("paths");
    int found = 0;
    while (asked.find()) {
      String path = asked.group(1);
      JsonObject route =
          paths.fieldNames().stream()
              .filter(each -> path.matches(each.replaceAll("\\{[a-z]+}", "[^/]+")))
              .findFirst()
              .map(paths::getJsonObject)
              .orElseThrow(() -> new AssertionError("there is no " + path));
      if (asked.group(2) != null) {
        for (String parameter : asked.group(2).split("&", -1)) {
          String name = parameter.substring(0, parameter.indexOf('='));
          assertThat(route.encode()).as(path).contains("\"name\":\"" + name + "\"");
        }
      }
      found++;
    }
    assertThat(found).isGreaterThan(10);
  }

  @Test
  void meshHasTheWarningsOfItsController() {
    Warnings.Warning warning = new Warnings.Warning(FakeCluster.killed(0), Optional.of("w.0.2"));
    api.cluster.warnings = Optional.of(new Warnings(List.of(warning), Map.of("w.0.2", "boom")));
    JsonObject mesh = api.get("/api/v1/meshes/scores").json();
    assertFits(mesh, "MeshDetail");
    assertThat(mesh.getJsonArray("warnings").getJsonObject(0).getString("proc")).isEqualTo("w.0.2");
    assertThat(mesh.getJsonArray("throwing"))
        .containsExactly(JsonObject.of("proc", "w.0.2", "cause", "boom"));
  }

  private void assertFits(JsonObject answer, String schema) {
    assertThat(validator(schema).validate(answer).getValid()).as(schema).isTrue();
    JsonObject strange = answer.copy().put("surprise", 1);
    assertThat(validator(schema).validate(strange).getValid()).as(schema).isFalse();
  }

  private Validator validator(String schema) {
    String schemas = contract.getJsonObject("components").getJsonObject("schemas").encode();
    JsonObject root =
        new JsonObject()
            .put("$id", BASE + schema)
            .put("$ref", "#/$defs/" + schema)
            .put("$defs", new JsonObject(schemas.replace("#/components/schemas/", "#/$defs/")));
    return Validator.create(
        JsonSchema.of(root),
        new JsonSchemaOptions()
            .setBaseUri(BASE)
            .setDraft(Draft.DRAFT202012)
            .setOutputFormat(OutputFormat.Flag));
  }
}
