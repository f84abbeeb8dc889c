package shop;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.ext.web.client.WebClient;
import io.vertx.ext.web.client.WebClientOptions;
import java.util.Set;
import java.util.stream.Collectors;

/** Lists the application's pods through the Kubernetes API, with the pod's service account. */
final class Pods {

  private static final String ACCOUNT =
      Main.variable("SERVICE_ACCOUNT").orElse("/var/run/secrets/kubernetes.io/serviceaccount");

  /** This includes the pods that are not ready, unreachable or terminating, as it must. */
  private static final String RUNNING =
      "status.phase=Running";

  private final Vertx vertx;
  private final String labels;
  private final String namespace;
  private final WebClient client;

  Pods(Vertx vertx, String labels) {
    this.vertx = vertx;
    this.labels = labels;
    namespace = vertx.fileSystem().readFileBlocking(ACCOUNT + "/namespace").toString().strip();
    WebClientOptions options =
        new WebClientOptions()
            .setDefaultHost(System.getenv("KUBERNETES_SERVICE_HOST"))
            .setDefaultPort(Integer.parseInt(System.getenv("KUBERNETES_SERVICE_PORT")))
            .setSsl(true)
            .setTrustOptions(new PemTrustOptions().addCertPath(ACCOUNT + "/ca.crt"));
    client = WebClient.create(vertx, options);
  }

  /** Reads the token each time, because Kubernetes rotates it. */
  Future<Set<String>> names() {
    return vertx
        .fileSystem()
        .readFile(ACCOUNT + "/token")
        .compose(token -> list(token.toString().strip()));
  }

  private Future<Set<String>> list(String token) {
    return client
        .get("/api/v1/namespaces/" + namespace + "/pods")
        .addQueryParam("labelSelector", labels)
        .addQueryParam("fieldSelector", RUNNING)
        .bearerTokenAuthentication(token)
        .timeout(5_000)
        .send()
        .expecting(HttpResponseExpectation.SC_OK)
        .map(response -> namesIn(response.bodyAsJsonObject()));
  }

  private static Set<String> namesIn(JsonObject list) {
    return list.getJsonArray("items").stream()
        .map(pod -> ((JsonObject) pod).getJsonObject("metadata").getString("name"))
        .collect(Collectors.toSet());
  }
}
