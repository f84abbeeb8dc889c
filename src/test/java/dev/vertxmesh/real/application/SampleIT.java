package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.Lan;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.security.KeyFile;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.client.HttpResponse;
import io.vertx.ext.web.client.WebClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Runs the jar that Maven builds from {@code docs/shop}. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class SampleIT {

  private static final String JAR = "target/it-sample/shop/target/shop.jar";

  private final Map<Node, Integer> ports = new HashMap<>();
  private Path directory;
  private Lan lan;
  private Vertx vertx;
  private WebClient client;

  @BeforeEach
  void createNetwork() throws IOException {
    directory = Fleet.newDirectory("sample");
    lan = Lan.of(3);
    vertx = Vertx.vertx();
    client = WebClient.create(vertx);
  }

  @AfterEach
  void close() {
    ports.keySet().forEach(Node::kill);
    vertx.close().await();
    lan.close();
  }

  @Test
  void onOneMachineItDoesWhatTheTutorialSays() {
    Node first = start("first", 0, Map.of("PORT", "8001"));
    awaitReady(first);
    Node second = start("second", 0, Map.of("PORT", "8002"));
    awaitReady(second);

    assertThat(post(second, "/payments/30"))
        .isEqualTo(JsonObject.of("revenue", 30, "pid", first.process().pid()));
    assertThat(post(first, "/orders/ada")).isEqualTo(JsonObject.of("orders", 1, "rank", 10));
    assertThat(post(second, "/payments/many").getString("error")).contains("NumberFormatException");
    assertThat(post(second, "/payments/5").getLong("revenue")).isEqualTo(35);

    first.signal("TERM");
    assertThat(post(second, "/orders/ada")).isEqualTo(JsonObject.of("orders", 2, "rank", 10));
    first.awaitExit();
    assertThat(post(second, "/payments/5"))
        .isEqualTo(JsonObject.of("revenue", 40, "pid", second.process().pid()));
    assertThat(first.output()).doesNotContain("Exception in thread");
    eventually(() -> assertThat(second.output()).contains("The revenue is 40"));

    // On one machine, the younger of two JVMs sees that the older one is dead.
    Node third = start("third", 0, Map.of("PORT", "8001"));
    awaitReady(third);
    second.kill();
    awaitBilling(third);
  }

  @Test
  void theLastPodRecoversOnceKubernetesConfirmsThatTheOthersAreGone() throws IOException {
    MockKubernetes kubernetes = new MockKubernetes(vertx, lan.here(), directory.resolve("account"));
    kubernetes.put("postgres-0", "postgres", "Running");
    kubernetes.put("shop-unscheduled", "shop", "Pending");
    Map<String, String> environment = new HashMap<>(kubernetes.environment());
    environment.put("POD_SELECTOR", "app=shop");
    environment.put("CLUSTER_CONFIG", clusterFile().toString());
    environment.put("CLUSTER_KEYS", KeyFile.generate(directory.resolve("keys.p12")).toString());
    Node[] pods = new Node[3];
    for (int index = 0; index < pods.length; index++) {
      String name = "shop-" + index;
      kubernetes.put(name, "shop", "Running");
      environment.put("MESH_HOST_NAME", name);
      pods[index] = start(name, index, environment);
    }
    List.of(pods).forEach(this::awaitReady);
    Node survivor = pods[2];
    assertThat(post(survivor, "/payments/30").getLong("revenue")).isEqualTo(30);

    kubernetes.revokeToken();
    pods[0].kill();
    pods[1].kill();
    kubernetes.delete("shop-0");
    kubernetes.put("shop-1", "shop", "Failed");
    eventually(() -> assertThat(health(survivor, "ready")).startsWith("503").contains("quorum"));
    assertThat(health(survivor, "live")).startsWith("200");

    kubernetes.issueToken();
    awaitReady(survivor);
    awaitBilling(survivor);
  }

  private void awaitBilling(Node node) {
    eventually(
        () -> assertThat(post(node, "/payments/5").getLong("pid")).isEqualTo(node.process().pid()));
  }

  /** A list of members takes the place of the DNS of Kubernetes. */
  private Path clusterFile() throws IOException {
    String text = Files.readString(Path.of("cluster-config", "lan.xml"));
    for (int index = 0; index < 3; index++) {
      text = text.replace("192.168.1.1" + index, lan.machine(index).address() + ":5701");
    }
    return Files.writeString(
        directory.resolve("cluster.xml"),
        text.replace("192.168.1.*", lan.here().replaceAll("\\d+$", "*")));
  }

  private Node start(String name, int machine, Map<String, String> variables) {
    Node node =
        Node.start(
            name,
            lan.machine(machine),
            directory,
            variables,
            List.of(Node.JAVA, "-Xmx256m", "-jar", JAR));
    ports.put(node, Integer.parseInt(variables.getOrDefault("PORT", "8888")));
    return node;
  }

  private void awaitReady(Node node) {
    eventually(() -> assertThat(health(node, "ready")).as(node::tail).startsWith("200"));
  }

  private String health(Node node, String check) {
    HttpResponse<Buffer> response = send(node, HttpMethod.GET, "/health/" + check);
    return response.statusCode() + " " + response.bodyAsString();
  }

  private JsonObject post(Node node, String path) {
    return send(node, HttpMethod.POST, path).bodyAsJsonObject();
  }

  private HttpResponse<Buffer> send(Node node, HttpMethod method, String path) {
    return RealCluster.await(
        client.request(method, ports.get(node), node.machine().address(), path).send());
  }

  private static void eventually(ThrowingRunnable check) {
    Awaitility.await()
        .atMost(RealCluster.GENEROUS)
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(check);
  }
}
