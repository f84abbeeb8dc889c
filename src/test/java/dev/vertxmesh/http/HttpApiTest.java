package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.http.ApiFixture.Answer;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.LogLines;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.Assertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class HttpApiTest {
  private ApiFixture api = new ApiFixture(true, 2);

  /** Kept: Vert.x closes the connections of a client that is garbage. */
  private final List<HttpClient> clients = new ArrayList<>();

  @AfterEach
  void end() {
    api.close();
  }

  private void again(boolean writes) {
    api.close();
    api = new ApiFixture(writes, 2);
  }

  /** Closes connections, and fails requests, that take longer than two seconds. */
  private void impatient() {
    api.close();
    SettingsLayer timeout = SettingsLayer.commandLine(Map.of("mesh.admin.timeout", "2s"));
    api = new ApiFixture(ApiFixture.settings(true, 2).with(timeout), router -> {});
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /api/v1/nothing                          | 404 | not_found          | /openapi.json
          /api/v2/hosts                            | 404 | not_found          | /openapi.json
          /api/v1/hosts/beta                       | 404 | not_found          | There are: alpha
          /api/v1/procs/nobody                     | 404 | not_found          | workers.0.1
          /api/v1/meshes/scrores                   | 404 | not_found          | scores
          /api/v1/meshes/scrores/events            | 404 | not_found          | scores
          /api/v1/meshes/scrores/events?follow=true| 404 | not_found          | scores
          /api/v1/events?mesh=scrores              | 404 | not_found          | scores
          /api/v1/logs/nobody                      | 404 | not_found          | nobody
          /api/v1/logs/nobody?follow=true          | 404 | not_found          | nobody
          /api/v1/meshes/scores/ranks/2            | 404 | not_found          | 0 to 1
          /api/v1/meshes/scores/ranks/two          | 400 | bad_request        | 'rank' is 'two'
          /api/v1/meshes/scores/ranks/-1           | 400 | bad_request        | give a number
          /api/v1/meshes/scores/events?limit=0     | 400 | bad_request        | 'limit' is '0'
          /api/v1/meshes/scores/events?before=last | 400 | bad_request        | 'before'
          /api/v1/meshes/scores/logs?rank=x        | 400 | bad_request        | 'rank'
          /api/v1/logs/workers.0.1?lines=0         | 400 | bad_request        | from 1 to
          /api/v1/logs/workers.0.1?lines=9999999999| 400 | bad_request        | 'lines'
          /api/v1/logs/workers.0.1?lines=1&lines=2 | 400 | bad_request        | twice
          /api/v1/logs/workers.0.1?stream=middle   | 400 | bad_request        | out, err
          /api/v1/logs/workers.0.1?previous=maybe  | 400 | bad_request        | true or false
          /api/v1/logs/workers.0.1?line=3          | 400 | bad_request        | stream, lines
          /api/v1/logs/workers.0.1?follow=true&previous=true | 400 | bad_request | cannot be followed
          /api/v1/hosts?x=1                        | 400 | bad_request        | accepts nothing
          /api/v1/meshes/scores/stop               | 405 | method_not_allowed | does not take GET
          """)
  @DisplayName("an invalid request gets an error envelope that names the problem")
  void refusals(String path, int status, String code, String words) {
    Answer answer = api.get(path);
    assertThat(answer.status()).as(answer.body().toString()).isEqualTo(status);
    assertThat(answer.error().getString("code")).isEqualTo(code);
    assertThat(answer.error().getString("message")).contains(words);
  }

  @ParameterizedTest
  @ValueSource(strings = {"POST", "PUT", "DELETE", "PATCH"})
  @DisplayName("a route that only reads takes no other method")
  void wrongMethod(String method) {
    Answer answer = api.send(api.options(HttpMethod.valueOf(method), "/api/v1/hosts"), "");
    assertThat(answer.status()).isEqualTo(405);
    assertThat(answer.error().getString("code")).isEqualTo("method_not_allowed");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELETE | /api/v1/hosts              | GET, HEAD
          DELETE | /api/v1/meshes             | GET, HEAD, POST
          GET    | /api/v1/meshes/scores/stop | POST
          HEAD   | /api/v1/meshes/scores/stop | POST
          POST   | /                          | GET, HEAD
          """)
  @DisplayName("a 405 response lists the allowed methods")
  void allowed(String method, String path, String methods) {
    Answer answer = api.send(api.options(HttpMethod.valueOf(method), path), "");
    assertThat(answer.status()).isEqualTo(405);
    assertThat(answer.headers().get("Allow").split(", "))
        .containsExactlyInAnyOrder(methods.split(", "));
  }

  @ParameterizedTest
  @CsvSource({
    "/,200",
    "/index.html,200",
    "/health/live,503",
    "/metrics,200",
    "/api/v1/hosts,200",
    "/api/v1/hosts?x=1,400",
    "/api/v1/hosts/beta,404",
    "/api/v1/events,200",
    "/api/v1/logs/workers.1.1?follow=true,200"
  })
  @DisplayName("HEAD is answered as GET is, without the body, and the connection continues")
  void head(String path, int status) {
    api.close();
    api =
        new ApiFixture(
            false,
            2,
            router -> {
              Future<Optional<String>> unwell =
                  Future.succeededFuture(Optional.of("it is blocked"));
              MonitoringRoutes.mountHealth(
                  router, List.of(new MonitoringRoutes.Check("agent", () -> unwell)), List.of());
              MonitoringRoutes.mountMetrics(router, () -> Future.succeededFuture("up 1\n"));
            });
    String requests =
        "HEAD %s HTTP/1.1\r\nHost: localhost\r\n\r\n".formatted(path)
            + "GET /api/v1/procs/nobody HTTP/1.1\r\nHost: localhost\r\n\r\n";
    assertThat(ApiFixture.await(exchange(requests, "nobody")))
        .matches("(?s)HTTP/1.1 " + status + " .*?\r\n\r\nHTTP/1.1 404 .*nobody.*");
  }

  /** What the server answers to requests as they go over the wire, up to the last word. */
  private Future<String> exchange(String requests, String last) {
    Promise<String> answers = Promise.promise();
    Buffer heard = Buffer.buffer();
    return api.sockets
        .connect(api.port(), "127.0.0.1")
        .compose(
            socket -> {
              socket.handler(
                  part -> {
                    if (heard.appendBuffer(part).toString().contains(last)) {
                      answers.tryComplete(heard.toString());
                    }
                  });
              socket.closeHandler(closed -> answers.tryComplete(heard.toString()));
              return socket.write(requests);
            })
        .compose(sent -> answers.future());
  }

  @ParameterizedTest
  @CsvSource({
    "/mesh/,200",
    "/mesh/js/main.js,200",
    "/mesh/api/v1/hosts,200",
    "/mesh/api/v1/hosts?x=1,400",
    "/x/..//mesh/api/v1/hosts,200",
    "/mesh,302",
    "/api/v1/hosts,200",
    "/meshes/,404",
    "/mesh/nothing.js,404"
  })
  @DisplayName("the API is served both under the path of its published address and at the root")
  void publishedPath(String path, int status) {
    api.close();
    SettingsLayer published =
        SettingsLayer.commandLine(Map.of("mesh.admin.url", "https://ops.example/mesh/"));
    api = new ApiFixture(ApiFixture.settings(true, 2).with(published), router -> {});
    Answer answer = api.send(api.options(HttpMethod.GET, path).setHost("ops.example"), "");
    assertThat(answer.status()).isEqualTo(status);
    if (status == 302) {
      assertThat(answer.headers().get("Location")).isEqualTo("/mesh/");
    }
    Answer stop =
        api.send(
            api.options(HttpMethod.POST, "/mesh/api/v1/meshes/scores/stop")
                .putHeader("Authorization", "Bearer " + ApiFixture.TOKEN),
            "{\"ranks\": \"0\"}");
    assertThat(stop.status()).isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource({
    "localhost,200",
    "127.0.0.1,200",
    "[::1],200",
    "192.168.3.4,200",
    "mesh.evil.example,403",
    "localhost.evil.example,403",
    "127.0.0.1.evil.example,403"
  })
  @DisplayName("a foreign Host header is refused, which prevents DNS rebinding")
  void hostHeader(String host, int status) {
    Answer answer = api.send(api.options(HttpMethod.GET, "/api/v1/hosts").setHost(host), "");
    assertThat(answer.status()).isEqualTo(status);
  }

  @Test
  @DisplayName("response headers forbid framing, content sniffing, cross-origin reads and caching")
  void headers() {
    Answer answer = api.get("/api/v1/hosts");
    assertThat(answer.headers().get("Content-Security-Policy")).contains("default-src 'self'");
    assertThat(answer.headers().get("X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(answer.headers().get("Cache-Control")).isEqualTo("no-store");
    assertThat(answer.headers().contains("Access-Control-Allow-Origin")).isFalse();
    assertThat(answer.headers().get("Content-Type")).startsWith("application/json");
  }

  @Test
  @DisplayName("requests beyond the concurrency limit get 503, and later requests succeed")
  void busy() {
    Promise<List<HostRecord>> slow = Promise.promise();
    api.cluster.slowly = Optional.of(slow.future());
    var first = api.vertx.executeBlocking(() -> api.get("/api/v1/hosts"), false);
    var second = api.vertx.executeBlocking(() -> api.get("/api/v1/hosts"), false);
    Awaitility.await().until(() -> api.cluster.polls.get() == 2);
    Answer third = api.get("/api/v1/procs");
    assertThat(third.status()).isEqualTo(503);
    assertThat(third.error().getString("code")).isEqualTo("service_unavailable");
    assertThat(third.headers().get("Retry-After")).isEqualTo("1");
    slow.complete(List.of());
    assertThat(ApiFixture.await(first).status()).isEqualTo(200);
    assertThat(ApiFixture.await(second).status()).isEqualTo(200);
    assertThat(api.get("/api/v1/procs").status()).isEqualTo(200);
  }

  @Test
  @DisplayName("a request that the cluster does not answer in time fails")
  void late() {
    impatient();
    api.cluster.slowly = Optional.of(Promise.<List<HostRecord>>promise().future());
    Answer answer = api.get("/api/v1/hosts");
    assertThat(answer.status()).isEqualTo(504);
    assertThat(answer.error().getString("code")).isEqualTo("gateway_timeout");
  }

  @Test
  @DisplayName("an internal failure returns 500 in the error envelope, without a stack trace")
  void broken() {
    api.cluster.slowly =
        Optional.of(io.vertx.core.Future.failedFuture(new IllegalStateException("broken inside")));
    Answer answer = api.get("/api/v1/hosts");
    assertThat(answer.status()).isEqualTo(500);
    assertThat(answer.error().getString("code")).isEqualTo("internal_error");
    assertThat(answer.body().toString()).contains("broken inside").doesNotContain("at dev.");
  }

  @Test
  @DisplayName("an authorized stop is carried out, and reports the forced ranks")
  void stop() {
    Answer answer =
        api.post(
            "meshes/scores/stop",
            "{\"ranks\": \"0-1\", \"reason\": \"enough\", \"deadline\": \"500ms\"}");
    assertThat(answer.status()).as(answer.body().toString()).isEqualTo(200);
    assertThat(answer.json().encode()).isEqualTo("{\"left\":\"\",\"forced\":\"1\"}");
    assertThat(api.cluster.orders).containsExactly("stop scores/0-1, enough, PT0.5S");
    api.post("meshes/scores/stop", "bearer " + ApiFixture.TOKEN, "");
    assertThat(api.cluster.orders).contains("stop scores/, stopped over HTTP, PT10S");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Bearer",
        "Bearer ",
        "Bearer wrong",
        "Basic czNjcmV0",
        "s3cret",
        "Bearer s3cre"
      })
  @DisplayName("without the token nothing changes")
  void noToken(String authorization) {
    Answer answer = api.post("meshes/scores/stop", authorization, "{}");
    assertThat(answer.status()).isEqualTo(401);
    assertThat(answer.error().getString("code")).isEqualTo("unauthorized");
    assertThat(answer.headers().get("WWW-Authenticate")).isEqualTo("Bearer");
    assertThat(api.cluster.orders).isEmpty();
  }

  @Test
  @DisplayName("a change leaves one line in the audit log: what, from where, and its outcome")
  void audit() {
    try (LogLines log = LogLines.ofLogger("dev.vertxmesh.audit")) {
      api.post("meshes/scores/stop", "{\"reason\": \"enough\"}");
      api.post("meshes/nobody/kill", "{}");
      api.post("meshes/scores/cast", "{\"ranks\": \"0\", \"body\": 1}");
      Awaitility.await().until(() -> log.lines().size() == 3);
      assertThat(log.lines().get(0))
          .matches("INFO stop of mesh scores \\(enough\\), by 127.0.0.1:\\d+ with the token: done");
      assertThat(log.lines().get(1)).contains("kill of mesh nobody", "failed: ");
      assertThat(log.lines().get(2)).startsWith("INFO cast to mesh scores, rank 0, by ");
    }
  }

  @Test
  @DisplayName("a stop fails if a proc on an unreachable host is left, and names that host")
  void unconfirmedStop() {
    api.cluster.changed = Optional.of(FakeCluster.unconfirmed(MeshKind.PROCS));

    Answer answer = api.post("meshes/scores/stop", "{}");

    assertThat(answer.status()).isEqualTo(500);
    assertThat(answer.json().encode()).contains("rank 1 of scores may still run; host ");
  }

  @Test
  @DisplayName("while writes are disabled, even the token permits no change")
  void writesOff() {
    again(false);
    Answer answer = api.post("meshes/scores/stop", "{}");
    assertThat(answer.status()).isEqualTo(403);
    assertThat(answer.error().getString("message")).contains("mesh.admin.writes");
    assertThat(api.cluster.orders).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {oops                     | not a JSON object
          []                        | not a JSON object
          "stop"                    | not a JSON object
          null                      | not a JSON object
          {"ranks": 3}              | 'ranks' is not a string
          {"ranks": "three"}        | are not valid ranks
          {"reason": {}}            | 'reason' is not a string
          {"deadline": "10"}        | is not a duration
          {"deadline": "2h"}        | at most
          {"rank": "1"}             | 'rank' is not known
          """)
  @DisplayName("an invalid body stops nothing")
  void badBody(String body, String words) {
    Answer answer = api.post("meshes/scores/stop", body);
    assertThat(answer.status()).as(answer.body().toString()).isEqualTo(400);
    assertThat(answer.error().getString("message"))
        .contains(words.equals("at most") ? "the maximum is an hour" : words);
    assertThat(api.cluster.orders).isEmpty();
  }

  @Test
  @DisplayName("a huge body stops nothing")
  void hugeBody() {
    Answer answer =
        api.post(
            "meshes/scores/stop",
            "{\"reason\": \"" + "x".repeat(2 * WriteRoutes.MAX_BODY_BYTES) + "\"}");
    assertThat(answer.status()).isEqualTo(413);
    assertThat(answer.error().getString("message")).contains("at most 1048576 bytes");
    assertThat(api.cluster.orders).isEmpty();
  }

  @Test
  @DisplayName("a jar is streamed to the host, and uploading needs write access")
  void jar() {
    Answer answer =
        api.post("jars/scores.jar?modified=2026-01-02T03:04:05Z", "x".repeat(3_000_000));
    assertThat(answer.status()).as(answer.body().toString()).isEqualTo(201);
    assertThat(answer.json().encode()).isEqualTo("{\"jar\":\"scores.jar@0123456789abcdef\"}");
    String order = "jar scores.jar, 3000000, 2026-01-02T03:04:05Z";
    assertThat(api.cluster.orders).containsExactly(order);

    assertThat(api.post("jars/scores.jar", "", "x").status()).isEqualTo(401);
    Answer noTime = api.post("jars/scores.jar?modified=today", "x");
    assertThat(noTime.error().getString("message")).contains("'modified' is not a timestamp");
    again(false);
    assertThat(api.post("jars/scores.jar", "x").status()).isEqualTo(403);
    assertThat(api.cluster.orders).isEmpty();
  }

  @Test
  @DisplayName("an oversized jar is refused before its body is sent")
  void refusedJar() {
    RequestOptions options =
        api.options(HttpMethod.POST, "/api/v1/jars/scores.jar")
            .putHeader("Authorization", "Bearer " + ApiFixture.TOKEN)
            .putHeader("Expect", "100-continue")
            .putHeader("Content-Length", Integer.toString(FakeCluster.MAX_JAR + 1));
    int status =
        ApiFixture.await(
            api.client()
                .request(options)
                .compose(
                    request -> {
                      Future<HttpClientResponse> response = request.response();
                      return request.writeHead().compose(sent -> response);
                    })
                .map(HttpClientResponse::statusCode));
    assertThat(status).isEqualTo(400);
  }

  @Test
  @DisplayName("a stop of an unknown mesh is 404")
  void stopUnknown() {
    assertThat(api.post("meshes/scrores/stop", "").status()).isEqualTo(404);
  }

  @Test
  @DisplayName("enabling writes requires a token, and also TLS on a non-loopback interface")
  void unsafeWrites() {
    Map<String, String> writes = new HashMap<>(Map.of("mesh.admin.writes", "true"));
    assertRefused(writes, "mesh.admin.token");

    writes.put("mesh.admin.token", ApiFixture.TOKEN);
    ApiServer.requireSafeWrites(settings(writes));
    for (String open : List.of("10.0.0.1", "0.0.0.0", "::", "host.example.com")) {
      writes.put("mesh.admin.interface", open);
      assertRefused(writes, "mesh.admin.keys");
    }
    writes.put("mesh.admin.keys", "keys.p12");
    ApiServer.requireSafeWrites(settings(writes));
  }

  private static void assertRefused(Map<String, String> options, String missing) {
    assertThatThrownBy(() -> ApiServer.requireSafeWrites(settings(options)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("set " + missing);
  }

  private static Settings settings(Map<String, String> options) {
    return Settings.of(SettingsLayer.commandLine(options));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          meshes                | {"mesh": "w", "kind": "procs", "on": "machines"} | spawn w on machines
          meshes/scores/ask     | {"ranks": "1", "body": {"a": 1}, "timeout": "2s"}| ask scores/1, {"a":1}, PT2S
          meshes/scores/ask     | {"body": null}                                   | ask scores/0-1, null, PT10S
          meshes/scores/cast    | {"body": "go"}                                   | cast scores/0-1, go
          meshes/scores/cast    | {"body": "go", "key": ""}                        | cast scores/0, go
          meshes/scores/ask     | {"body": "go", "key": "b"}                       | ask scores/0, go, PT10S
          meshes/scores/kill    | {"reason": "test"}                               | kill scores/0, test, PT10S
          meshes/workers/kill   | {"ranks": "0-1", "deadline": "1s"}               | kill workers/0, killed over HTTP, PT1S
          meshes/scores/drill   | {"fault": "freeze", "rank": 1, "for": "3s"}      | drill scores/1, FREEZE, PT3S
          hosts/alpha/drain     | {"reason": "new kernel", "deadline": "1m"}       | drain alpha, new kernel, PT1M
          """)
  @DisplayName("a command is carried out as given")
  void commands(String path, String body, String order) {
    api.cluster.meshes = List.of(FakeCluster.SCORES, FakeCluster.WORKERS);
    Answer answer = api.post(path, body);
    assertThat(answer.status()).as(answer.body().toString()).isBetween(200, 201);
    assertThat(api.cluster.orders).containsExactly(order);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          meshes               | {"mesh": "w"}                       | 400 | 'kind'
          meshes               | {"mesh": "w", "kind": "procs", "x": 1} | 400 | 'x'
          meshes               | {"mesh": "w", "kind": "procs", "owner": {"address": "a", "lease-ms": 1}} | 400 | 'owner'
          meshes               | {"mesh": "w", "kind": "actors", "on": "p", "type": "T", "extent": "actors=30000000000"} | 400 | 30000000000 is too large
          meshes               | {"mesh": "w", "kind": "actors", "on": "p", "type": "T", "slice": "30000000000+a=1/1"}   | 400 | 30000000000 is too large
          meshes               | {"mesh": "w", "kind": "actors", "on": "p", "type": "T", "config": {"limit": 1e999}}      | 400 | 1e999 cannot be delivered as it is
          meshes               | {"mesh": "w", "kind": "actors", "on": "p", "type": "T", "config": {"a": 1, "a": 2}}      | 400 | Duplicate field 'a'
          meshes               | {"mesh": "w", "kind": "actors", "on": "p", "type": "T", "class-path": ["lib"]}           | 400 | 'class-path' would have no effect
          meshes/scores/ask    | {}                                  | 400 | 'body' is missing
          meshes/scores/ask    | {"body": 1, "body": 2}              | 400 | Duplicate field 'body'
          meshes/scores/ask    | {"body": {"cents": 76543210987654321.07}} | 400 | 76543210987654321.07 cannot be delivered as it is
          meshes/scores/ask    | {"body": 1, "ranks": "30000000000"} | 400 | 30000000000 is too large
          meshes/scores/ask    | {"body": 1, "ranks": "2"}           | 400 | has the ranks 0-1, not 2
          meshes/scores/ask    | {"body": 1, "ranks": "1", "key": "a"} | 400 | either 'key' or 'ranks'
          meshes/scores/cast   | {"body": 1, "key": 7}               | 400 | 'key' is not a string
          meshes/workers/cast  | {"body": 1}                         | 400 | only actors receive messages
          meshes/scrores/cast  | {"body": 1}                         | 404 | scores
          meshes/scrores/kill  | {}                                  | 404 | scores
          meshes/scores/kill   | {"ranks": "5"}                      | 400 | has the ranks 0-1
          meshes/scores/drill  | {"rank": 0}                         | 400 | 'fault' is missing
          meshes/scores/drill  | {"rank": 0, "fault": null}          | 400 | 'fault' is missing
          meshes/scores/drill  | {"rank": null, "fault": "kill"}     | 400 | 'rank' is missing
          meshes/scores/drill  | {"rank": 0, "fault": "burn"}        | 400 | kill, freeze
          meshes/scores/drill  | {"rank": 7, "fault": "kill"}        | 400 | has the ranks 0-1
          hosts/beta/drain     | {}                                  | 404 | alpha
          meshs                | {"mesh": "w", "kind": "procs"}      | 404 | there is no /api/v1/meshs
          hosts/alpha/drain    | {"ranks": "0"}                      | 400 | reason, deadline
          """)
  @DisplayName("an invalid command is refused, and changes nothing")
  void badCommands(String path, String body, int status, String words) {
    api.cluster.meshes = List.of(FakeCluster.SCORES, FakeCluster.WORKERS);
    Answer answer = api.post(path, body);
    assertThat(answer.status()).as(answer.body().toString()).isEqualTo(status);
    assertThat(answer.error().getString("message")).contains(words);
    assertThat(api.cluster.orders).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "application/x-www-form-urlencoded",
        "application/x-www-form-urlencoded; charset=utf-8",
        "multipart/form-data; boundary=x",
        "multipart/form-data",
        "text/plain",
        "nonsense"
      })
  @DisplayName("a body is parsed as JSON whatever its content type, because curl sends a form type")
  void claimedType(String type) {
    for (String text : List.of("5 %, a&b=c;d", "%zz" + "y".repeat(200_000), "=".repeat(2000))) {
      api.cluster.orders.clear();
      Answer answer =
          api.send(
              api.options(HttpMethod.POST, "/api/v1/meshes/scores/cast")
                  .putHeader("Authorization", "Bearer " + ApiFixture.TOKEN)
                  .putHeader("Content-Type", type),
              new JsonObject().put("body", text).encode());
      assertThat(answer.status()).as(answer.body().toString()).isEqualTo(200);
      assertThat(api.cluster.orders).containsExactly("cast scores/0-1, " + text);
    }
  }

  @Test
  @DisplayName("a deeply nested body is accepted up to the nesting limit")
  void nested() {
    String deep = "[".repeat(950) + "]".repeat(950);
    api.post("meshes/scores/cast", "{\"body\": " + deep + "}");
    assertThat(api.cluster.orders).containsExactly("cast scores/0-1, " + deep);
    Answer deeper = api.post("meshes/scores/cast", "{\"body\": [" + deep + deep + "]}");
    assertThat(deeper.status()).isEqualTo(400);
  }

  @Test
  @DisplayName("a kill of procs names the actors that died with them")
  void killedAlong() {
    api.cluster.meshes = List.of(FakeCluster.SCORES, FakeCluster.WORKERS);
    JsonObject killed = api.post("meshes/workers/kill", "").json();
    assertThat(killed.getJsonArray("procs")).hasSize(1);
    assertThat(killed.getJsonArray("along").encode())
        .isEqualTo("[{\"mesh\":\"scores\",\"ranks\":\"0\"}]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"scores", "workers"})
  @DisplayName("the details of an actor or proc rank include its proc and host")
  void rankPlace(String mesh) {
    api.cluster.meshes = List.of(FakeCluster.SCORES, FakeCluster.WORKERS);
    JsonObject rank = api.get("/api/v1/meshes/" + mesh + "/ranks/1").json();
    assertThat(rank.getString("proc")).isEqualTo("workers.1.1");
    assertThat(rank.getString("host")).isEqualTo("alpha");
  }

  @Test
  @DisplayName("past events come in pages, restarts too; without a page size all come at once")
  void events() {
    api.cluster.past = FakeCluster.restarts(1, 700);
    JsonObject all = api.get("/api/v1/meshes/scores/events").json();
    assertThat(all.getJsonArray("events")).hasSize(2100);
    assertThat(all.containsKey("earlier")).isFalse();
    JsonArray read = new JsonArray();
    String query = "?limit=400";
    for (int pages = 1; !query.isEmpty(); pages++) {
      JsonObject page = api.get("/api/v1/meshes/scores/events" + query).json();
      read = page.getJsonArray("events").addAll(read);
      assertThat(page.containsKey("earlier")).isEqualTo(pages < 6);
      query = pages < 6 ? "?limit=400&before=" + page.getLong("earlier") : "";
    }
    assertThat(read).isEqualTo(all.getJsonArray("events"));
    assertThat(read.getJsonObject(0).getString("next")).isEqualTo("restarting");
    assertThat(read.getJsonObject(2).getString("event")).isEqualTo("restarted");
    JsonObject mesh = api.get("/api/v1/meshes/scores").json();
    assertThat(mesh.getJsonArray("events")).hasSize(100);
    assertThat(mesh.getLong("earlier")).isEqualTo(2001);
  }

  @Test
  @DisplayName("the termination of a rank is found, however old it is")
  void rankThatEndedLongAgo() {
    List<MeshEvent> past = new ArrayList<>(List.of(FakeCluster.killed(0)));
    past.addAll(FakeCluster.restarts(1, 700));
    api.cluster.past = past;
    JsonObject ended = api.get("/api/v1/meshes/scores/ranks/0").json().getJsonObject("event");
    assertThat(ended.getString("event") + " " + ended.getString("ranks")).isEqualTo("failed 0");
    JsonObject restarted = api.get("/api/v1/meshes/scores/ranks/1").json().getJsonObject("event");
    assertThat(restarted.getLong("incarnation")).isEqualTo(700);
  }

  @Test
  void errorForAnOrphanedMeshSaysWhenItsKeepaliveExpires() {
    api.cluster.orphanExpiry = Optional.of(Duration.ofSeconds(41));
    assertThat(api.get("/api/v1/meshes/scores").body().toString())
        .contains("service_unavailable", "no answer. The keepalive of the mesh expires in 41 s");
  }

  @Test
  @DisplayName("the config endpoint masks the token")
  void tokenIsSecret() {
    Answer config = api.get("/api/v1/config");
    assertThat(config.status()).isEqualTo(200);
    assertThat(config.body().toString())
        .contains("mesh.admin.token", "********")
        .doesNotContain(ApiFixture.TOKEN);
  }

  @Test
  @DisplayName("the values of system properties and agent arguments in JVM options are masked")
  void optionsAreSecret() {
    Map<String, String> given =
        Map.of(
            "mesh.host.jvm-options.small",
            "-Xmx64m -Ddb.password=s3=cret -javaagent:/a.jar=key=s3cret -Dflag");
    String shown = Settings.of(SettingsLayer.commandLine(given)).shown().toString();
    assertThat(shown)
        .contains("-Xmx64m -Ddb.password=******** -javaagent:/a.jar=******** -Dflag")
        .doesNotContain("cret");
  }

  @Test
  @DisplayName("the dashboard comes from the jar, never from the working directory")
  void workingDirectory() throws IOException {
    Path directory = Path.of("webroot").toAbsolutePath();
    boolean isNew = Files.notExists(directory);
    Path planted =
        Files.createDirectories(directory).resolve("planted-" + UUID.randomUUID() + ".js");
    try {
      Files.writeString(planted, "alert(1)");
      assertThat(api.get("/" + planted.getFileName()).status()).isEqualTo(404);
    } finally {
      Files.delete(planted);
      if (isNew) {
        Files.delete(directory);
      }
    }
    Answer page = api.get("/");
    assertThat(page.body().toString()).contains("<html");
    assertThat(page.headers().get("Content-Type")).isEqualTo("text/html; charset=utf-8");
    assertThat(api.get("/js/view/lit.js").headers().get("Content-Type")).contains("javascript");
    assertThat(api.get("/webjars/lit-html/3.3.1/lit-html.js").status()).isEqualTo(200);
    assertThat(api.get("/js").status()).isEqualTo(404);
    assertThat(api.get("/%2e%2e/openapi.js").status()).isEqualTo(404);
  }

  @Test
  @DisplayName("a client with an incomplete request is disconnected, but a streaming client is not")
  void halfSent() {
    impatient();
    List<Future<Void>> all = new ArrayList<>();
    ApiFixture.Listening listening = api.listen("/api/v1/events");
    for (String half :
        List.of(
            "",
            "GET /api/v1/hosts HTTP/1.1\r\nHost: ",
            "POST /api/v1/meshes HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n{")) {
      Promise<Void> closed = Promise.promise();
      ApiFixture.await(
          api.sockets
              .connect(api.port(), "127.0.0.1")
              .compose(
                  socket -> {
                    socket.closeHandler(closed::complete);
                    return half.isEmpty() ? Future.succeededFuture() : socket.write(half);
                  }));
      all.add(closed.future());
    }
    all.forEach(ApiFixture::await);
    assertThat(api.server.streams.open.size()).isEqualTo(1);
    listening.leave();
  }

  @Test
  @DisplayName("at the connection limit, the longest-idle connection is closed, if there is one")
  void connections() throws IOException {
    ClientConnections two = new ClientConnections(2, Duration.ofHours(1));
    AtomicInteger opened = new AtomicInteger();
    List<String> closed = new CopyOnWriteArrayList<>();
    List<HttpServerRequest> served = new CopyOnWriteArrayList<>();
    HttpServer server =
        ApiFixture.await(
            api.vertx
                .createHttpServer(new HttpServerOptions().setHttp2ClearTextEnabled(false))
                .connectionHandler(connection -> two.opened(connection, opened.incrementAndGet()))
                .requestHandler(
                    request -> {
                      two.onRequest(request, opened.get());
                      if (request.path().equals("/served")) {
                        served.add(request);
                      } else {
                        request.response().end().onFailure(Assertions::fail);
                      }
                    })
                .listen(0, "127.0.0.1"));
    for (String name : List.of("first", "second", "third")) {
      clients.add(
          api.vertx
              .httpClientBuilder()
              .withConnectHandler(connection -> connection.closeHandler(gone -> closed.add(name)))
              .build());
      assertThat(ApiFixture.await(ask(server, "/"))).isTrue();
    }
    Awaitility.await().until(() -> closed.equals(List.of("first")));
    Future<Boolean> one = askAnew(server, "/served");
    Future<Boolean> another = askAnew(server, "/served");
    Awaitility.await().until(() -> served.size() == 2);
    try (Socket refused = new Socket(InetAddress.getLoopbackAddress(), server.actualPort())) {
      refused.setSoTimeout(60_000);
      assertThat(refused.getInputStream().read()).as("the server has closed it").isEqualTo(-1);
    }
    served.forEach(request -> request.response().end().onFailure(Assertions::fail));
    assertThat(ApiFixture.await(one) && ApiFixture.await(another)).isTrue();
    assertThat(ApiFixture.await(askAnew(server, "/"))).isTrue();
  }

  private Future<Boolean> askAnew(HttpServer server, String path) {
    clients.add(api.vertx.createHttpClient());
    return ask(server, path);
  }

  /** The last client asks; its connection stays open. */
  private Future<Boolean> ask(HttpServer server, String path) {
    return clients
        .get(clients.size() - 1)
        .request(HttpMethod.GET, server.actualPort(), "127.0.0.1", path)
        .compose(request -> request.send())
        .map(answer -> true)
        .otherwise(false);
  }

  @Test
  @DisplayName("a log is followed line by line to its end")
  void followLog() {
    ApiFixture.Listening listening = api.listen("/api/v1/logs/workers.0.1?follow=true");
    Awaitility.await().until(() -> listening.frames().size() == 2);
    assertThat(listening.frames())
        .containsExactly("event: line\ndata: loading model", "event: end\ndata: {}");
  }

  @Test
  @DisplayName("streaming clients are notified when the host stops")
  void followStoppingHost() {
    ApiFixture.Listening listening = api.listen("/api/v1/meshes/scores/events?follow=true");
    Awaitility.await().until(() -> listening.frames().size() == 1);
    api.onServer(api.server.streams::close);
    Awaitility.await().until(() -> listening.frames().size() == 2);
    assertThat(listening.frames().get(1)).startsWith("event: problem").contains("is stopping");
  }

  @Test
  @DisplayName("following an empty log sends the response headers at once")
  void followSilentLog() {
    Future<?> asked =
        api.client()
            .request(api.options(HttpMethod.GET, "/api/v1/logs/workers.1.1?follow=true"))
            .compose(HttpClientRequest::send);
    Awaitility.await().until(() -> !api.cluster.followers.isEmpty());
    Promise<Boolean> begun = Promise.promise();
    api.onServer(() -> begun.complete(api.server.streams.open.iterator().next().hasBegun()));
    assertThat(ApiFixture.await(begun.future())).isTrue();
    ApiFixture.await(asked);
  }

  @Test
  @DisplayName("following a mesh delivers past events, new events and its termination")
  void followMesh() {
    ApiFixture.Listening listening = api.listen("/api/v1/meshes/scores/events?follow=true");
    Awaitility.await().until(() -> listening.frames().size() == 1);
    FakeCluster.Follower told = api.cluster.followers.get(0);
    api.onServer(() -> told.handler.handle(FakeCluster.killed(0)));
    Awaitility.await().until(() -> listening.frames().size() == 2);
    api.onServer(() -> told.end.fail("the cluster is lost"));
    Awaitility.await().until(() -> listening.frames().size() == 3);
    assertThat(listening.frames().get(2)).startsWith("event: problem").contains("is lost");
    Awaitility.await().until(() -> told.cancelled);
  }
}
