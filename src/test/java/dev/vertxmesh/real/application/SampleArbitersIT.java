package dev.vertxmesh.real.application;

import static dev.vertxmesh.arbiter.ControlPlane.PODS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.arbiter.ControlPlane;
import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.client.HttpResponse;
import io.vertx.ext.web.client.WebClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs two replicas of the sample shop on loopback, with each of its arbiters on a real server. */
@Tag("full")
class SampleArbitersIT {

  private record Shop(String name, Process process, int port) {}

  private final List<Shop> shops = new ArrayList<>();
  private final Vertx vertx = Vertx.vertx();
  private final WebClient client = WebClient.create(vertx);
  private Map<String, String> cluster;
  private Path directory;

  @BeforeEach
  void configureCluster() throws IOException {
    directory = Fleet.newDirectory("sample");
    String config =
        Files.readString(Path.of("cluster-config", "loopback.xml"))
            .replace(">5701<", ">" + FreePorts.firstOf(20) + "<");
    cluster =
        Map.of(
            "MESH_CLUSTER_NAME", "shop-" + UUID.randomUUID(),
            "MESH_CLUSTER_CONFIG",
                Files.writeString(directory.resolve("cluster.xml"), config).toString(),
            "MESH_CLUSTER_KEYS", KeyFile.generate(directory.resolve("keys.p12")).toString());
  }

  @AfterEach
  void close() {
    shops.forEach(SampleArbitersIT::kill);
    vertx.close().await();
  }

  @Test
  void theManifestRunsTwoPodsOfWhichOneIsEnough() throws IOException, GeneralSecurityException {
    try (ControlPlane kubernetes = ControlPlane.start(directory, FreePorts::one)) {
      kubernetes.apply(Path.of("docs", "shop", "kubernetes.yaml"));
      kubernetes.startControllers();
      SampleIT.eventually(() -> assertThat(kubernetes.get(PODS).getJsonArray("items")).hasSize(2));
      Map<Shop, JsonObject> containers = new HashMap<>();
      for (Object pod : kubernetes.get(PODS).getJsonArray("items")) {
        String name = ((JsonObject) pod).getJsonObject("metadata").getString("name");
        Shop shop = start(name, kubernetes.environmentOfPod(name));
        containers.put(shop, ControlPlane.running("shop", Instant.now()));
        kubernetes.report(name, containers.get(shop));
      }

      Shop killed = killBilling();
      kubernetes.report(
          killed.name(),
          ControlPlane.terminated(containers.get(killed), "OOMKilled", Instant.now()));

      Shop survivor = awaitSurvivor();
      assertThat(post(survivor, "/payments/5").getLong("revenue")).isEqualTo(35);
      assertThat(kubernetes.get(ControlPlane.LEASES + "/vertx-mesh-shop").encode())
          .contains(survivor.name())
          .doesNotContain(killed.name());
    }
  }

  @Test
  void postgresKeepsTheDataAndRejectsAnOutdatedToken() throws IOException {
    try (Postgres postgres = Postgres.start()) {
      start("first", variablesOf(postgres));
      start("second", variablesOf(postgres));

      killBilling();
      long firstToken = token(postgres);

      Shop survivor = awaitSurvivor();
      assertThat(token(postgres)).isGreaterThan(firstToken);
      assertThat(send(survivor, HttpMethod.PUT, "/products/tea/4").statusCode()).isEqualTo(200);
      assertThat(post(survivor, "/sales/tea")).isEqualTo(JsonObject.of("sold", 1, "price", 4));

      // This is what a frozen instance finds when it resumes.
      postgres.sql("UPDATE counters SET token = token + 1");
      assertThat(post(survivor, "/payments/5").getString("error")).contains("a newer instance");
      assertThat(postgres.sql("SELECT total FROM counters WHERE name = 'revenue'")).isEqualTo("30");
    }
  }

  @Test
  void cartInPostgresSurvivesAKillAndExpiresByItsReminder() throws IOException {
    try (Postgres postgres = Postgres.start()) {
      Shop first = startReady("first", postgres);
      assertThat(send(first, HttpMethod.PUT, "/products/tea/4").statusCode()).isEqualTo(200);
      assertThat(post(first, "/carts/ada/coffee").getString("error")).contains("coffee");
      assertThat(post(first, "/carts/ada/tea")).isEqualTo(JsonObject.of("total", 4));

      kill(first);
      Shop second = startReady("second", postgres);
      assertThat(post(second, "/carts/ada/tea")).isEqualTo(JsonObject.of("total", 8));
      assertThat(postgres.sql("SELECT id, value FROM vertx_mesh_state"))
          .isEqualTo("ada|{\"total\":8}");
      String hours = "round((due / 1000 - extract(epoch FROM now())) / 3600)";
      assertThat(postgres.sql("SELECT label, " + hours + " FROM vertx_mesh_calls"))
          .isEqualTo("expiry|24");

      postgres.sql("UPDATE vertx_mesh_calls SET due = due - 86400000, place = place - 86400000");
      SampleIT.eventually(() -> assertThat(postgres.sql("TABLE vertx_mesh_state")).isEmpty());
      assertThat(post(second, "/carts/ada/tea")).isEqualTo(JsonObject.of("total", 4));
    }
  }

  private Shop startReady(String name, Postgres postgres) throws IOException {
    Shop shop = start(name, variablesOf(postgres));
    SampleIT.eventually(
        () -> assertThat(send(shop, HttpMethod.GET, "/health/ready").statusCode()).isEqualTo(200));
    return shop;
  }

  private static Map<String, String> variablesOf(Postgres postgres) {
    return Map.of(
        "DATABASE_URL",
        "postgresql://postgres:%s@127.0.0.1:%s/postgres"
            .formatted(postgres.options().getPassword(), postgres.options().getPort()));
  }

  private static long token(Postgres postgres) {
    return Long.parseLong(postgres.sql("SELECT token FROM counters WHERE name = 'revenue'"));
  }

  /** Pays 30 once both replicas serve, and kills the one that has booked it. */
  private Shop killBilling() {
    for (Shop shop : shops) {
      SampleIT.eventually(
          () -> {
            assertThat(send(shop, HttpMethod.GET, "/health/ready").statusCode()).isEqualTo(200);
            assertThat(post(shop, "/payments/0").getLong("revenue")).isZero();
          });
    }
    long pid = post(shops.get(0), "/payments/30").getLong("pid");
    Shop holder =
        shops.stream().filter(shop -> shop.process().pid() == pid).findAny().orElseThrow();
    kill(holder);
    shops.remove(holder);
    return holder;
  }

  private Shop awaitSurvivor() {
    Shop survivor = shops.get(0);
    SampleIT.eventually(
        () ->
            assertThat(post(survivor, "/payments/0").getLong("pid"))
                .isEqualTo(survivor.process().pid()));
    assertThat(send(survivor, HttpMethod.GET, "/health/ready").statusCode()).isEqualTo(200);
    return survivor;
  }

  private Shop start(String name, Map<String, String> variables) throws IOException {
    int port = FreePorts.one();
    ProcessBuilder builder =
        new ProcessBuilder(Node.JAVA, "-Xmx256m", "-jar", SampleIT.JAR)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(name + ".log").toFile());
    builder.environment().keySet().retainAll(List.of("JAVA_TOOL_OPTIONS"));
    builder.environment().putAll(cluster);
    builder.environment().putAll(variables);
    builder.environment().putAll(Map.of("MESH_HOST_NAME", name, "PORT", String.valueOf(port)));
    Shop shop = new Shop(name, builder.start(), port);
    shops.add(shop);
    return shop;
  }

  private static void kill(Shop shop) {
    shop.process().destroyForcibly().onExit().join();
  }

  private JsonObject post(Shop shop, String path) {
    return send(shop, HttpMethod.POST, path).bodyAsJsonObject();
  }

  private HttpResponse<Buffer> send(Shop shop, HttpMethod method, String path) {
    return RealCluster.await(client.request(method, shop.port(), "127.0.0.1", path).send());
  }
}
