package dev.vertxmesh.real;

import static dev.vertxmesh.real.SharedCluster.CLUSTER;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.http.ApiServer;
import dev.vertxmesh.http.ApiSocket;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** The HTTP API of a cluster of real processes. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class HttpApiIT {
  private static final String TOKEN = "a token of a test";

  private static ProcMesh procs;
  private static String url;
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @BeforeAll
  static void start() {
    procs =
        RealCluster.await(
            RealCluster.await(MESH.hosts("host-1"))
                .spawn(ProcSpec.named("observed").perHost(Extent.of("procs", 2))));
    ActorMesh actors =
        RealCluster.await(
            procs.spawn(
                ActorSpec.of("scores", RealActors.Obedient.class).perProc(Extent.of("actors", 2))));
    assertThat(actors.ranks()).isEqualTo(4);
    Map<String, String> settings = new HashMap<>(CLUSTER.settings());
    settings.put("mesh.admin.port", "0");
    settings.put("mesh.admin.writes", "true");
    settings.put("mesh.admin.token", TOKEN);
    ApiServer server = deploy(settings);
    url = server.url().orElseThrow();
  }

  private static ApiServer deploy(Map<String, String> settings) {
    ApiServer server = new ApiServer();
    JsonObject config = JsonObject.mapFrom(settings);
    RealCluster.await(VERTX.deployVerticle(server, new DeploymentOptions().setConfig(config)));
    return server;
  }

  @AfterAll
  static void end() {
    RealCluster.await(procs.stop("the test is over"));
  }

  @Test
  @Order(1)
  @DisplayName("the HTTP API and the library return the same mesh, rank and log")
  void same() {
    assertThat(json("hosts").getJsonArray("hosts")).hasSize(2);
    assertThat(json("procs").getJsonArray("procs")).hasSizeGreaterThanOrEqualTo(4);
    JsonObject scores = json("meshes/scores");
    assertThat(scores.getJsonObject("lease").getJsonArray("left")).hasSize(2);
    assertThat(scores.getJsonArray("ranks").getJsonObject(0).getString("ranks")).isEqualTo("0-3");
    assertThat(scores.getJsonArray("places")).hasSize(2);
    JsonObject rank = json("meshes/scores/ranks/3");
    assertThat(rank.getString("status")).isEqualTo("running");
    assertThat(rank.getString("proc")).startsWith("observed.1.");
    assertThat(rank.getString("host")).isEqualTo("host-1");
    assertThat(json("meshes/scores/logs?rank=3").getJsonArray("procs"))
        .containsExactly(rank.getString("proc"));
    assertThat(json("logs/" + rank.getString("proc")).encode()).contains("takes actors at");
  }

  @Test
  @Order(1)
  @DisplayName("a launched host serves on its socket; actors are spawned, asked and killed there")
  void socket() {
    List<Path> sockets = ApiSocket.find(Optional.of(MESH.clusterName()));
    assertThat(sockets).contains(ApiSocket.of(MESH.clusterName(), "host-1"));
    JsonObject spawned =
        local(
            "meshes",
            new JsonObject()
                .put("mesh", "resident")
                .put("kind", "actors")
                .put("on", "observed")
                .put("type", RealActors.Obedient.class.getName()));
    assertThat(spawned.getInteger("ranks")).as(spawned.encode()).isEqualTo(2);
    JsonObject asked =
        local("meshes/resident/ask", new JsonObject().put("ranks", "1").put("body", "ping"));
    assertThat(asked.getJsonArray("answers").getJsonObject(0).getInteger("rank")).isEqualTo(1);
    assertThat(asked.getJsonArray("answers").getJsonObject(0).containsKey("body"))
        .as(asked.encode())
        .isTrue();
    JsonObject cast = local("meshes/resident/cast", new JsonObject().put("body", "ping"));
    assertThat(cast.getString("delivered")).as(cast.encode()).isEqualTo("0-1");
    JsonObject killed = local("meshes/resident/kill", new JsonObject().put("ranks", "0"));
    assertThat(killed.getString("ranks")).as(killed.encode()).isEqualTo("0");
    assertThat(killed.getString("left")).isEmpty();
    local("meshes/resident/stop", new JsonObject());
  }

  private static JsonObject local(String path, JsonObject body) {
    Path socket = ApiSocket.of(MESH.clusterName(), "host-1");
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.domainSocketAddress(socket.toString()))
            .setHost("host")
            .setMethod(HttpMethod.POST)
            .setURI("/api/v1/" + path);
    HttpClientAgent client = VERTX.createHttpClient();
    Buffer answer =
        RealCluster.await(
            client
                .request(options)
                .compose(request -> request.send(body.toBuffer()))
                .compose(HttpClientResponse::body));
    RealCluster.await(client.close());
    return answer.toJsonObject();
  }

  private static JsonObject json(String path) {
    return new JsonObject(get("api/v1/" + path).body());
  }

  @Test
  @Order(2)
  @DisplayName("requests get 503 while the maximum number are waiting for a frozen proc")
  void busy() {
    Map<String, String> settings = new HashMap<>(CLUSTER.settings());
    settings.put("mesh.admin.port", "0");
    settings.put("mesh.admin.concurrency", "2");
    ApiServer narrow = deploy(settings);
    ProcRecord frozen = ProcessList.of(MESH, "observed").get(0);
    String threads = narrow.url().orElseThrow() + "api/v1/procs/" + frozen.id() + "/threads";
    HttpRequest question = HttpRequest.newBuilder(URI.create(threads)).build();
    HttpRequest other =
        HttpRequest.newBuilder(URI.create(narrow.url().orElseThrow() + "api/v1/cluster")).build();
    assertThat(send(other).statusCode()).isEqualTo(200);
    ProcessList.signal("STOP", frozen.pid());
    List<CompletableFuture<HttpResponse<String>>> waiting = new ArrayList<>();
    try {
      RealCluster.eventually(
          () -> {
            waiting.add(CLIENT.sendAsync(question, BodyHandlers.ofString()));
            HttpResponse<String> refused = send(other);
            assertThat(refused.statusCode()).as(refused.body()).isEqualTo(503);
            assertThat(refused.headers().firstValue("Retry-After")).contains("1");
            assertThat(refused.body()).contains("2 questions already");
          });
    } finally {
      ProcessList.signal("CONT", frozen.pid());
    }
    waiting.forEach(CompletableFuture::join);
    assertThat(send(other).statusCode()).isEqualTo(200);
  }

  @Test
  @Order(3)
  @DisplayName("a killed proc is reported at once")
  void killed() {
    List<String> heard = new CopyOnWriteArrayList<>();
    CompletableFuture<?> listening = listen(heard);
    RealCluster.eventually(() -> assertThat(heard.contains("event: hello")).isTrue());
    ProcessList.kill(ProcessList.of(MESH, "observed").get(1).pid());
    RealCluster.eventually(
        () -> assertThat(data(heard, "failure").anyMatch(HttpApiIT::isOfScores)).isTrue());
    JsonObject failure = data(heard, "failure").filter(HttpApiIT::isOfScores).findFirst().get();
    assertThat(failure.getString("ranks")).isEqualTo("2-3");
    assertThat(failure.getInteger("signal")).isEqualTo(9);
    RealCluster.eventually(
        () -> assertThat(data(heard, "mesh").anyMatch(HttpApiIT::isOfScores)).isTrue());
    RealCluster.eventually(
        () -> assertThat(data(heard, "proc-gone").findAny().isPresent()).isTrue());
    listening.cancel(true);
    JsonObject rank = json("meshes/scores/ranks/3");
    assertThat(rank.getString("status")).isEqualTo("failed");
    assertThat(rank.getString("host")).isEqualTo("host-1");
    assertThat(rank.getJsonObject("event").getJsonObject("post-mortem")).isNotNull();
  }

  @Test
  @Order(4)
  @DisplayName("a mesh is stopped with the token, and not without")
  void stop() {
    assertThat(post("scores", "wrong").statusCode()).isEqualTo(401);
    assertThat(json("meshes/scores/ranks/0").getString("status")).isEqualTo("running");
    HttpResponse<String> stopped = post("scores", TOKEN);
    assertThat(stopped.statusCode()).as(stopped.body()).isEqualTo(200);
    assertThat(new JsonObject(stopped.body()).getString("left")).isEmpty();
  }

  @Test
  @Order(5)
  @DisplayName("a thread dump comes while event loops of the proc are blocked, and says where")
  void threads() {
    ActorMesh stuck =
        RealCluster.await(
            procs
                .at("procs", 0)
                .spawn(
                    ActorSpec.of("stuck", RealActors.Obedient.class)
                        .perProc(Extent.of("actors", 4))));
    RealCluster.await(stuck.cast("block"));
    String proc = json("meshes/stuck/ranks/0").getString("proc");
    RealCluster.eventually(
        () ->
            assertThat(
                    json("procs/" + proc + "/threads").getJsonArray("lines").stream()
                        .map(String::valueOf))
                .anyMatch(line -> line.contains("RealActors$Obedient.block"))
                .anyMatch(line -> line.startsWith("\"mesh-lifeline-read\"")));
    assertThat(get("api/v1/procs/nobody.0.1/threads").statusCode()).isEqualTo(404);
  }

  private static boolean isOfScores(JsonObject event) {
    return event.getString("mesh").equals("scores");
  }

  private static HttpResponse<String> get(String path) {
    return send(HttpRequest.newBuilder(URI.create(url + path)).build());
  }

  private static HttpResponse<String> post(String name, String token) {
    return send(
        HttpRequest.newBuilder(URI.create(url + "api/v1/meshes/" + name + "/stop"))
            .header("Authorization", "Bearer " + token)
            .POST(HttpRequest.BodyPublishers.ofString("{\"deadline\": \"20s\"}"))
            .build());
  }

  private static HttpResponse<String> send(HttpRequest request) {
    try {
      return CLIENT.send(request, BodyHandlers.ofString());
    } catch (IOException failure) {
      throw new AssertionError(failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new AssertionError(interrupted);
    }
  }

  private static CompletableFuture<?> listen(List<String> heard) {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + "api/v1/events"));
    return CLIENT
        .sendAsync(request.build(), BodyHandlers.ofLines())
        .thenAcceptAsync(answer -> answer.body().forEach(heard::add));
  }

  private static Stream<JsonObject> data(List<String> heard, String type) {
    List<JsonObject> found = new ArrayList<>();
    List<String> lines = List.copyOf(heard);
    for (int at = 0; at + 1 < lines.size(); at++) {
      if (lines.get(at).equals("event: " + type)) {
        found.add(new JsonObject(lines.get(at + 1).substring("data: ".length())));
      }
    }
    return found.stream();
  }
}
