package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.PemTrustOptions;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** A client of the API server, with the pod's service account. */
final class KubernetesApi {

  /** A response of any status. */
  record Response(int status, Buffer body) {

    boolean succeeded() {
      return status / 100 == 2;
    }

    /** Returns the object, or throws the server's error. */
    JsonObject object() {
      if (succeeded()) {
        return body.toJsonObject();
      }
      throw switch (status) {
        case 401 ->
            new ArbiterConfigurationException(
                "the token of the service account was rejected. Check that the account exists,"
                    + " and that the token has not expired");
        case 403 ->
            new ArbiterConfigurationException(error() + ". Check the service account's Role");
        case 400, 404, 413, 422 -> new ArbiterConfigurationException(error());
        default -> new VertxException(error(), true);
      };
    }

    Optional<JsonObject> objectIfFound() {
      return status == 404 ? Optional.empty() : Optional.of(object());
    }

    private String error() {
      try {
        return "status " + status + ": " + body.toJsonObject().getValue("message");
      } catch (DecodeException fromProxy) {
        return "status " + status;
      }
    }
  }

  /** Limits {@code Retry-After}, so that one wrong answer does not stop singletons for hours. */
  private static final long LONGEST_PAUSE_SECONDS = 60;

  private final Vertx vertx;
  private final HostAndPort server;
  private final ServiceAccount account;
  private final String namespace;
  private final HttpClient client;

  private KubernetesApi(Vertx vertx, Map<String, String> environment) {
    this.vertx = vertx;
    server = server(environment);
    account = ServiceAccount.of(environment);
    namespace = account.namespace();
    PemTrustOptions trust = new PemTrustOptions().addCertValue(account.authority());
    client = vertx.createHttpClient(new HttpClientOptions().setSsl(true).setTrustOptions(trust));
  }

  static Future<KubernetesApi> open(Vertx vertx, Map<String, String> environment) {
    return vertx.executeBlocking(() -> new KubernetesApi(vertx, environment));
  }

  private static HostAndPort server(Map<String, String> environment) {
    String host =
        environment.getOrDefault("KUBERNETES_SERVICE_HOST", "").replaceAll("[\\[\\]\\s]", "");
    String port = environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443").strip();
    if (host.isEmpty()) {
      throw new ArbiterConfigurationException(
          "KUBERNETES_SERVICE_HOST is not set, so this JVM is not in a pod. Outside of Kubernetes,"
              + " use SqlArbiter, or Arbiter.alone() for a single JVM");
    }
    if (!port.matches("[1-9][0-9]{0,4}") || Integer.parseInt(port) > 65_535) {
      throw new ArbiterConfigurationException(
          "KUBERNETES_SERVICE_PORT must be a port number, but is '" + port + "'");
    }
    return HostAndPort.create(host.contains(":") ? "[" + host + "]" : host, Integer.parseInt(port));
  }

  String namespace() {
    return namespace;
  }

  Future<Optional<JsonObject>> podOfToken() {
    return vertx.executeBlocking(account::pod);
  }

  /** Reads a pod from the server's cache, which spares etcd and may be out of date. */
  Future<Optional<JsonObject>> pod(String name) {
    return get(
        "/api/v1/namespaces/%s/pods/%s?resourceVersion=0"
            .formatted(namespace, URLEncoder.encode(name, UTF_8)));
  }

  Future<Optional<JsonObject>> get(String path) {
    return exchange(HttpMethod.GET, path, Buffer.buffer()).map(Response::objectIfFound);
  }

  Future<Response> send(HttpMethod method, String path, JsonObject body) {
    return exchange(method, path, body.toBuffer());
  }

  /** Reads the token for each request, because the kubelet rotates it. */
  private Future<Response> exchange(HttpMethod method, String path, Buffer body) {
    RequestOptions options =
        new RequestOptions()
            .setHost(server.host())
            .setPort(server.port())
            .setMethod(method)
            .setURI(path)
            .putHeader("Accept", "application/json")
            .putHeader("Content-Type", "application/json")
            .putHeader("User-Agent", "vertx-mesh");
    return vertx
        .executeBlocking(account::token)
        .compose(token -> client.request(options.putHeader("Authorization", "Bearer " + token)))
        .compose(request -> complete(request, body));
  }

  private static Future<Response> complete(HttpClientRequest request, Buffer body) {
    // The future reports a broken connection, which Vert.x would otherwise log as well.
    request.connection().exceptionHandler(reported -> {});
    return request
        .send(body)
        .compose(response -> response.body().map(all -> unlessThrottled(response, all)));
  }

  private static Response unlessThrottled(HttpClientResponse head, Buffer body) {
    Response response = new Response(head.statusCode(), body);
    String retryAfter = head.headers().get("Retry-After");
    if (response.status() != 429 && (response.status() < 500 || retryAfter == null)) {
      return response;
    }
    long seconds =
        retryAfter != null && retryAfter.matches("[0-9]{1,18}") ? Long.parseLong(retryAfter) : 1;
    throw new TryLater(
        response.error(), Duration.ofSeconds(Math.min(seconds, LONGEST_PAUSE_SECONDS)));
  }

  void close() {
    client.close();
  }
}
