package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.real.Lan;
import dev.vertxmesh.real.RealCluster;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.client.HttpResponse;
import io.vertx.ext.web.client.WebClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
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

  static final String JAR = "target/it-sample/shop/target/shop.jar";

  private static final String PASSWORD = UUID.randomUUID().toString();

  private final Map<Node, Integer> ports = new HashMap<>();
  private Path directory;
  private Lan lan;
  private Vertx vertx;
  private WebClient client;

  @BeforeEach
  void createNetwork() throws IOException {
    directory = Fleet.newDirectory("sample");
    lan = Lan.of(1);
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
    Node first = start("first", 8001);
    awaitReady(first);
    Node second = start("second", 8002);
    awaitReady(second);
    assertThat(versions(second)).containsExactly("1", "1");

    assertThat(post(second, "/payments/30"))
        .isEqualTo(JsonObject.of("revenue", 30, "pid", first.process().pid()));
    assertThat(post(first, "/orders/ada")).isEqualTo(JsonObject.of("orders", 1, "rank", 10));
    assertThat(post(second, "/payments/many").getString("error")).contains("NumberFormatException");
    assertThat(post(second, "/payments/5").getLong("revenue")).isEqualTo(35);

    assertThat(post(first, "/sales/tea").getString("error")).contains("tea");
    for (int price : List.of(1, 2)) {
      assertThat(send(second, HttpMethod.PUT, "/products/tea/" + price).statusCode())
          .isEqualTo(200);
      assertThat(post(first, "/sales/tea")).isEqualTo(JsonObject.of("sold", price, "price", price));
    }

    assertThat(post(first, "/carts/ada/coffee").getString("error")).contains("coffee");
    assertThat(post(first, "/carts/ada/tea")).isEqualTo(JsonObject.of("total", 2));

    first.signal("TERM");
    assertThat(post(second, "/carts/ada/tea")).isEqualTo(JsonObject.of("total", 4));
    assertThat(post(second, "/orders/ada")).isEqualTo(JsonObject.of("orders", 2, "rank", 10));
    first.awaitExit();
    assertThat(post(second, "/payments/5"))
        .isEqualTo(JsonObject.of("revenue", 40, "pid", second.process().pid()));
    assertThat(first.output()).doesNotContain("Exception in thread");
    eventually(() -> assertThat(second.output()).contains("The revenue is 40", "Receipt for 30"));

    // On one machine, the younger of two JVMs sees that the older one is dead.
    Node third = start("third", 8001);
    awaitReady(third);
    second.kill();
    awaitBilling(third);
  }

  @Test
  void onTwoMachinesItNeedsOnlyTheDatabaseAndTheKeys() throws IOException {
    try (Postgres postgres = Postgres.start();
        Site site = new Site("sample", 2)) {
      site.variables.put("DATABASE_URL", SeveralMachinesIT.url(site, postgres));
      List<Node> shops = new ArrayList<>();
      for (int index = 0; index < 2; index++) {
        site.lan.machine(index).open(8888);
        shops.add(site.run("shop" + index, index, List.of(Node.JAVA, "-Xmx256m", "-jar", JAR)));
        ports.put(shops.get(index), 8888);
      }
      shops.forEach(this::awaitReady);

      long holder = post(shops.get(0), "/payments/30").getLong("pid");
      assertThat(post(shops.get(1), "/payments/5"))
          .isEqualTo(JsonObject.of("revenue", 35, "pid", holder));
    }
  }

  private void awaitBilling(Node node) {
    eventually(
        () -> assertThat(post(node, "/payments/5").getLong("pid")).isEqualTo(node.process().pid()));
  }

  private Node start(String name, int port) {
    Node node =
        Node.start(
            name,
            lan.machine(0),
            directory,
            Map.of("PORT", String.valueOf(port), "ADMIN_PASSWORD", PASSWORD),
            List.of(Node.JAVA, "-Xmx256m", "-jar", JAR));
    ports.put(node, port);
    return node;
  }

  private void awaitReady(Node node) {
    eventually(() -> assertThat(health(node, "ready")).as(node::tail).startsWith("200"));
  }

  private List<String> versions(Node node) {
    HttpResponse<Buffer> page =
        RealCluster.await(
            client
                .get(ports.get(node), node.machine().address(), "/mesh/api/v1/application")
                .basicAuthentication("ada", PASSWORD)
                .send());
    return page.bodyAsJsonObject().getJsonArray("jvms").stream()
        .map(jvm -> ((JsonObject) jvm).getString("version"))
        .toList();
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

  static void eventually(ThrowingRunnable check) {
    Awaitility.await()
        .atMost(RealCluster.GENEROUS)
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(check);
  }
}
