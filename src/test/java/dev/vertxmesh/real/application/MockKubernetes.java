package dev.vertxmesh.real.application;

import dev.vertxmesh.security.KeyFile;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** An API server that lists pods, over TLS and for one service account. */
final class MockKubernetes {

  /** The labels and the selectable fields of each pod. */
  private final Map<String, Map<String, String>> pods = new ConcurrentHashMap<>();

  private final String address;
  private final Path account;
  private final int port;
  private volatile String token = "";

  MockKubernetes(Vertx vertx, String address, Path account) throws IOException {
    this.address = address;
    this.account = account;
    KeyFile keys = KeyFile.read(KeyFile.generate(account.resolve("server.p12"), List.of(address)));
    Files.writeString(account.resolve("ca.crt"), keys.pem());
    Files.writeString(account.resolve("namespace"), "retail");
    issueToken();
    port =
        vertx
            .createHttpServer(
                new HttpServerOptions().setSsl(true).setKeyCertOptions(keys.options()))
            .requestHandler(this::list)
            .listen(0, address)
            .await()
            .actualPort();
  }

  /** The variables with which the sample finds this server. */
  Map<String, String> environment() {
    return Map.of(
        "KUBERNETES_SERVICE_HOST",
        address,
        "KUBERNETES_SERVICE_PORT",
        Integer.toString(port),
        "SERVICE_ACCOUNT",
        account.toString());
  }

  void revokeToken() {
    token = UUID.randomUUID().toString();
  }

  void issueToken() throws IOException {
    revokeToken();
    Files.writeString(account.resolve("token"), token);
  }

  void put(String pod, String app, String phase) {
    pods.put(pod, Map.of("app", app, "status.phase", phase));
  }

  void delete(String pod) {
    pods.remove(pod);
  }

  private void list(HttpServerRequest request) {
    if (!("Bearer " + token).equals(request.getHeader("Authorization"))) {
      request.response().setStatusCode(401).end();
    } else if (!request.path().equals("/api/v1/namespaces/retail/pods")) {
      request.response().setStatusCode(403).end();
    } else {
      String selectors =
          request.getParam("labelSelector") + "," + request.getParam("fieldSelector");
      JsonArray items = new JsonArray();
      pods.forEach(
          (name, fields) -> {
            if (Stream.of(selectors.split(",")).allMatch(selector -> matches(fields, selector))) {
              items.add(JsonObject.of("metadata", JsonObject.of("name", name)));
            }
          });
      request.response().end(JsonObject.of("kind", "PodList", "items", items).encode());
    }
  }

  private static boolean matches(Map<String, String> fields, String selector) {
    String[] sides = selector.split("=", 2);
    return fields.get(sides[0]).equals(sides[1]);
  }
}
