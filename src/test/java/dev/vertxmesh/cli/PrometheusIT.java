package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.FreePorts;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real Prometheus scrapes replicas that share their ports, on two hosts and in both runtimes. */
@Tag("full")
final class PrometheusIT {

  private static final Path PROMETHEUS = Path.of("/usr/bin/prometheus");
  private static final String STANDALONE =
      """
      import com.sun.net.httpserver.HttpServer;
      import java.net.InetSocketAddress;

      public class Plain {
        static int scrapes;

        public static void main(String[] arguments) throws Exception {
          HttpServer shop = HttpServer.create(new InetSocketAddress("127.0.0.1", SHOP), 0);
          shop.createContext("/", exchange -> exchange.sendResponseHeaders(500, -1));
          shop.start();
          HttpServer admin = HttpServer.create(new InetSocketAddress("127.0.0.1", ADMIN), 0);
          admin.createContext("/own", exchange -> {
            String host = exchange.getRequestHeaders().getFirst("Host");
            exchange.sendResponseHeaders(host.equals("shop.invalid:ADMIN") ? 200 : 421, 0);
            exchange.getResponseBody().write((TEXT).getBytes());
            exchange.close();
          });
          admin.start();
        }
      }
      """;
  private static final String CLUSTERED =
      """
      import io.vertx.core.Future;

      public class Shop extends io.vertx.core.VerticleBase {
        static int scrapes;

        @Override
        public Future<?> start() {
          return Future.all(
              vertx.createHttpServer()
                  .requestHandler(request -> request.response().setStatusCode(500).end())
                  .listen(SHOP, "127.0.0.1"),
              vertx.createHttpServer()
                  .requestHandler(request -> request.response()
                      .setStatusCode(request.getHeader("Host").equals("shop.invalid:ADMIN") ? 200 : 421)
                      .end(TEXT))
                  .listen(ADMIN, "127.0.0.1"));
        }
      }
      """;

  /** It needs several lines of the control socket. */
  private static final String TEXT =
      """
      "#\\n".repeat(25_000) + "shop_total " + ++scrapes + "\\nshop_pid " + ProcessHandle.current().pid() + "\\n"
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster("alpha", "beta");
  private final Path folder = cluster.folder();
  private final int shop = FreePorts.one();
  private final int admin = FreePorts.one();
  private final int web = FreePorts.one();

  @Test
  void eachSeriesStaysWithOneJvmThroughAnUpdate() throws IOException {
    assumeTrue(Files.isExecutable(PROMETHEUS), "Debian's package prometheus is not installed");
    int alpha = startHost("alpha");
    int beta = startHost("beta");
    String url = "http://shop.invalid:" + admin + "/own";

    try (MeshProcess prometheus = startPrometheus(alpha, beta)) {
      cluster.mesh(
          0,
          "deploy",
          jar("Plain", STANDALONE),
          "--name=shop",
          "--standalone",
          "--main=Plain",
          "--replicas=3",
          "--min-healthy=0s",
          "--watch=0s",
          "--health=" + url,
          "--metrics=" + url);
      awaitSeries(3, prometheus);
      List<JsonObject> first = query("shop_pid[1h]");
      assertThat(labels(first, "service")).containsOnly("shop");
      assertThat(labels(first, "replica")).containsExactlyInAnyOrder("0", "1", "2");
      assertThat(labels(first, "host")).containsOnly("alpha", "beta");

      cluster.mesh(
          0,
          "deploy",
          jar("Shop", CLUSTERED),
          "--name=shop",
          "--clustered",
          "--verticle=Shop",
          "--watch=0s");
      awaitSeries(6, prometheus);

      assertThat(values("resets(shop_total[1h])")).hasSize(6).containsOnly("0");
      assertThat(values("changes(shop_pid[1h])")).containsOnly("0");
      assertThat(values("last_over_time(shop_pid[1h])")).doesNotHaveDuplicates();
      assertThat(values("count by (version) (last_over_time(shop_pid[1h]))"))
          .containsExactly("3", "3");
      assertThat(HttpLoad.once(alpha, "/metrics/targets") + HttpLoad.once(beta, "/metrics/targets"))
          .doesNotContain(labels(first, "instance").stream().map(id -> id + '"').toList());
    }
  }

  private int startHost(String name) {
    int port = FreePorts.one();
    cluster.up(name, "mesh.admin.enabled=true", "mesh.admin.port=" + port);
    return port;
  }

  private MeshProcess startPrometheus(int alpha, int beta) throws IOException {
    String config =
        """
        scrape_configs:
          - job_name: services
            scrape_interval: 1s
            http_sd_configs:
              - {url: "http://127.0.0.1:%s/metrics/targets", refresh_interval: 1s}
              - {url: "http://127.0.0.1:%s/metrics/targets", refresh_interval: 1s}
        """
            .formatted(alpha, beta);
    return MeshProcess.run(
        folder,
        List.of(
            PROMETHEUS.toString(),
            "--config.file=" + Files.writeString(folder.resolve("prometheus.yml"), config),
            "--storage.tsdb.path=" + folder.resolve("series"),
            "--web.listen-address=127.0.0.1:" + web));
  }

  private void awaitSeries(int count, MeshProcess prometheus) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(
            () ->
                assertThat(query("count_over_time(shop_total[1h]) >= 4"))
                    .as(() -> HttpLoad.once(web, "/api/v1/targets") + prometheus.remarks())
                    .hasSize(count));
  }

  private List<JsonObject> query(String expression) {
    String answer =
        HttpLoad.once(
            web, "/api/v1/query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
    assertThat(answer).startsWith("200 ");
    JsonObject data = new JsonObject(answer.substring("200 ".length())).getJsonObject("data");
    return data.getJsonArray("result").stream().map(JsonObject.class::cast).toList();
  }

  private List<String> values(String expression) {
    return query(expression).stream().map(one -> one.getJsonArray("value").getString(1)).toList();
  }

  private static List<String> labels(List<JsonObject> series, String name) {
    return series.stream().map(one -> one.getJsonObject("metric").getString(name)).toList();
  }

  private String jar(String type, String source) throws IOException {
    String text =
        source.replace("TEXT", TEXT).replace("SHOP", "" + shop).replace("ADMIN", "" + admin);
    Path classes = UserJar.compile(folder.resolve(type + ".java"), text, folder.resolve(type));
    return UserJar.pack(classes, folder.resolve(type + ".jar")).toString();
  }
}
