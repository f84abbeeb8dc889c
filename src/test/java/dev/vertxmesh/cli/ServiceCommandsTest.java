package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import dev.vertxmesh.model.verdict.Verdict.Result;
import dev.vertxmesh.protocol.MeshState.DesiredState;
import dev.vertxmesh.protocol.MeshState.VersionSummary;
import dev.vertxmesh.protocol.MeshState.Waiting;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the command prints about services. */
final class ServiceCommandsTest {

  private static final String FOREIGN_WORDS = "(?i)\\b(ranks?|procs?|actors?|class path)\\b";
  private static final Finding CHECKOUT =
      new Finding(
          "POST /checkout",
          "0 of 41 failed",
          "12 of 12 failed: NullPointerException at Cart.total(Cart.java:88)");
  private static final Finding ITEMS = new Finding("GET /items/:id", "p90 14 ms", "p90 610 ms");

  private FakeApi api;
  private JsonObject shop;

  @BeforeEach
  void start() throws IOException {
    api = new FakeApi();
    shop = new JsonObject(FakeApi.golden("service"));
    shop.getJsonObject("traffic")
        .put("request-rate", 19.3)
        .put("http-rate", 10.0)
        .put("message-rate", 9.3);
    api.answer("meshes", JsonObject.of("meshes", JsonArray.of(shop)).encode());
    versions(version(1, "shop-1.4.jar", "current", Optional.empty()));
  }

  @AfterEach
  void stop() {
    api.close();
  }

  private static VersionSummary version(
      int number, String jar, String outcome, Optional<Verdict> verdict) {
    Ranks ranks = outcome.equals("current") ? Ranks.range(0, 2) : Ranks.none();
    String description = jar + "@0123456789abcdef, standalone";
    return new VersionSummary(
        number,
        description,
        Instant.EPOCH,
        outcome,
        "",
        ranks,
        verdict,
        Optional.empty(),
        Optional.empty());
  }

  private void versions(VersionSummary... versions) {
    Optional<List<Waiting>> unhealthy =
        Optional.of(List.of(new Waiting(Ranks.of(0), "/health answers 503")));
    DesiredState desired =
        new DesiredState(
            1,
            2,
            1,
            1,
            1,
            List.of(),
            List.of(versions),
            unhealthy,
            Optional.empty(),
            Optional.empty());
    shop.put("desired", dev.vertxmesh.protocol.Json.toJson(desired));
    api.answer("meshes/shop", shop.encode());
  }

  private void rolledBack(String before, String after, Finding... findings) {
    Verdict worse = new Verdict(Result.WORSE, 53, List.of(findings));
    versions(
        version(1, before, "current", Optional.empty()),
        version(2, "shop-0.jar", "rolled back", Optional.empty()),
        version(3, after, "rolled back", Optional.of(worse)));
    refuse(
        "services",
        JsonObject.of(
            "message",
            "the update was rolled back: the new version is worse",
            "outcome",
            "rolled-back"));
  }

  private void refuse(String path, String message) {
    refuse(path, JsonObject.of("message", message));
  }

  private void refuse(String path, JsonObject error) {
    api.answer(path, JsonObject.of("error", error.put("code", "internal_error")).encode());
  }

  @Test
  void helpBeginsWithServicesAndHasEveryCommand() {
    assertThat(api.runAlone("--help")).isZero();
    assertThat(api.stdout())
        .containsSubsequence("Services:\n  deploy ", "Hosts:\n  up ", "Meshes of", "Example:")
        .contains("./launcher/mesh help COMMAND");
    Main.COMMANDS.forEach(
        name -> assertThat(api.stdout()).containsPattern("\n  " + name + " +\\w"));
    assertThat(api.stdout().lines()).allMatch(line -> line.length() <= 100);
  }

  @Test
  void servicesListsRequestsAndMessagesSeparately() {
    assertThat(api.run("services")).isZero();
    assertThat(api.stdout().replaceAll(" +", " "))
        .isEqualTo(
            """
            SERVICE VERSION RUNTIME READY STATE PORTS REQUESTS/S MESSAGES/S ERRORS/S
            shop 1 (shop.jar) clustered 1/2 restarting 8080,8081 10.0 9.3 0.0
            """);
  }

  @Test
  void servicesAsJsonIncludeOneWhoseControllerDoesNotAnswer() {
    JsonObject till = JsonObject.of("service-name", "till", "status", "running");
    JsonObject gone = JsonObject.of("service-name", "gone", "status", "ended");
    api.answer("meshes", JsonObject.of("meshes", JsonArray.of(till, shop, gone)).encode());
    assertThat(api.run("services", "--json")).isZero();
    JsonArray rows = new JsonArray(api.stdout());
    assertThat(rows).hasSize(2);
    assertThat(rows.getJsonObject(0).getMap())
        .containsEntry("service", "shop")
        .containsEntry("ready", 1)
        .containsEntry("replicas", 2)
        .containsEntry("message-rate", 9.3);
    assertThat(rows.getJsonObject(1).getString("state")).isEqualTo("unknown");
  }

  @Test
  void aRollbackPrintsItsEvidence() {
    rolledBack("shop-1.4.jar", "shop-1.5.jar", CHECKOUT, ITEMS);
    assertThat(api.run("deploy", "--name=shop")).isEqualTo(1);
    assertThat(api.stderr())
        .endsWith(
            """
            Rolled back shop to shop-1.4.jar: the new version is worse.
                               1.4                1.5
            POST /checkout     0 of 41 failed     12 of 12 failed: NullPointerException at Cart.total(Cart.java:88)
            GET /items/:id     p90 14 ms          p90 610 ms
            mesh: the update was rolled back. If the change is intended, deploy with --accept 'POST /checkout' \
            --accept 'GET /items/:id', or skip the comparison with --min-healthy 0s, which later deployments keep.
            """);
  }

  @ParameterizedTest
  @CsvSource({
    "shop.jar, shop.jar, to version 1 (shop.jar), version 1 version 3",
    "shop-1.0-SNAPSHOT-fat.jar, shop-v2.tar.gz, to shop-1.0-SNAPSHOT-fat.jar, 1.0-SNAPSHOT 2"
  })
  void versionsAreDistinguishable(String before, String after, String target, String titles) {
    rolledBack(before, after, ITEMS);
    assertThat(api.run("deploy", "--name=shop")).isEqualTo(1);
    assertThat(api.stderr().replaceAll(" +", " ")).contains(target + ":", "\n " + titles + "\n");
  }

  @Test
  void unrelatedFailureDoesNotPrintAnEarlierVerdict() {
    rolledBack("shop-1.4.jar", "shop-1.5.jar", ITEMS);
    refuse("meshes/shop/roll", "it is back already, because its last update was rolled back");
    assertThat(api.run("roll", "shop", "--back")).isEqualTo(1);
    assertThat(api.stderr()).contains("it is back already").doesNotContain("worse");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          address orders | deploy with --accept 'orders', or skip
          port 8081      | deploy with --accept '8081', or skip
          health path    | skip
          """)
  void adviceAfterARollbackDependsOnTheKindOfRegression(String subject, String remedy) {
    rolledBack("shop-1.4.jar", "shop-1.5.jar", new Finding(subject, "good", "bad"));
    assertThat(api.run("deploy", "--name=shop")).isEqualTo(1);
    assertThat(api.stderr()).contains("intended, " + remedy + " the comparison");
  }

  @ParameterizedTest
  @CsvSource({
    "NOT_WORSE, 1234, 'not worse in 1,234 requests'",
    "TOO_LITTLE_TRAFFIC, 1, too little traffic to compare (1 request)"
  })
  void successfulUpdatePrintsItsVerdict(Result result, long requests, String words)
      throws IOException {
    Verdict verdict = new Verdict(result, requests, List.of());
    versions(version(2, "shop-1.5.jar", "current", Optional.of(verdict)));
    api.answer("services", FakeApi.golden("deployed").replace("created", "updated"));
    assertThat(api.run("deploy", "--name=shop")).isZero();
    assertThat(api.stdout()).contains("Verdict:  " + words + "\n");
  }

  @Test
  @DisplayName("describe shows unhealthy replicas, rollbacks, failing routes and exceptions")
  void describeShowsWhatIsWrong() throws IOException {
    shop.put("events", new JsonArray());
    shop.put(
        "evidence",
        new JsonObject(
            """
        {"millis": 60000,
         "routes": [
           {"name": "GET /", "requests": 900, "failed": 0, "rejected": 0, "dropped": 0,
            "unanswered": 0, "p50-ms": 0.25, "p90-ms": 1, "p99-ms": 2},
           {"name": "POST /checkout", "requests": 40, "failed": 12, "rejected": 0, "dropped": 1,
            "unanswered": 2, "p50-ms": 14.21, "p90-ms": 610.3, "p99-ms": 10000}],
         "exceptions": [{"type": "java.lang.NullPointerException", "frame": "Cart.total(Cart.java:88)",
           "message": "no cart", "route": "POST /checkout", "count": 12}],
         "holds": [{"frame": "Tax.load(Tax.java:7)", "count": 3, "millis": 900, "longest-millis": 450}]}
        """));
    rolledBack("shop-1.4.jar", "shop-1.5.jar", ITEMS);
    api.answer("services/shop/exits", FakeApi.golden("exits"));
    assertThat(api.run("describe", "shop")).as(api::stderr).isZero();
    assertThat(api.stdout().replaceAll(" +", " "))
        .containsSubsequence(
            "8080,8081 10.0 9.3 0.0 orders",
            "0 unhealthy 1 alpha 18 ",
            "/health answers 503",
            "rolled back shop-1.5.jar worse",
            "GET /items/:id p90 14 ms p90 610 ms",
            "POST /checkout 40 12 1 2\n\nSlowest",
            "POST /checkout 40 14.2 ms 610 ms 10000 ms\nGET / 900 0.25 ms",
            "12 NullPointerException at Cart.total(Cart.java:88) POST /checkout no cart",
            "Tax.load(Tax.java:7) 450 ms 3",
            "1 alpha shop-1.4.jar out of memory",
            "logs shop --previous")
        .doesNotContainPattern(FOREIGN_WORDS);
  }

  @Test
  void controlCharactersInPathsAndMessagesAreEscaped() {
    String path = "GET /\u001b[31m\u001b]0;title\u0007'$(id)\nfaked";
    rolledBack("shop-1.4.jar", "shop-1.5.jar", new Finding(path, path, path));
    assertThat(api.run("deploy", "--name=shop")).isEqualTo(1);
    assertThat(api.run("describe", "shop")).isZero();
    String colours = "\u001b[31m\u001b[\u001b[0m32m";
    refuse("services", "replica 0 failed: " + colours);
    assertThat(api.run("deploy", "--name=shop")).isEqualTo(1);
    JsonObject event =
        JsonObject.of(
            "time", "t", "event", "threw", "sentence", path, "output", JsonArray.of(colours));
    event.put("time", Instant.EPOCH.toString());
    api.answer("meshes/shop/events", JsonObject.of("events", JsonArray.of(event)).encode())
        .answer("meshes/shop-procs/events", "{}");
    assertThat(api.run("events", "shop", "--full")).isZero();
    assertThat(api.stdout() + api.stderr())
        .doesNotContain("\u001b", "\u0007", "\nfaked")
        .contains("--accept 'GET /\\u001b[31m\\u001b]0;title\\u0007'\\''$(id)\\nfaked'");
  }

  @Test
  @DisplayName("events prints thread dumps only with --full")
  void dumpsAreOnlyShownInFull() {
    String time = "2026-01-02T12:00:00Z";
    JsonObject event =
        JsonObject.of("time", time, "event", "moving", "sentence", "shop: replica 0 is unhealthy")
            .put("cause", "unhealthy\nfor a minute");
    JsonObject dumps =
        event
            .copy()
            .put("event", "restarting")
            .put("learned", "ping")
            .put("output", JsonArray.of("Threads:", "\"main\" BLOCKED"));
    JsonArray events = JsonArray.of(event, event);
    api.answer("meshes/shop/events", JsonObject.of("events", events).encode())
        .answer("meshes/shop-procs/events", JsonObject.of("events", JsonArray.of(dumps)).encode())
        .answer("meshes/shop", shop.put("events", events).encode());
    assertThat(api.run("events", "shop")).isZero();
    assertThat(api.stdout()).isEqualTo((time + " shop: replica 0 is unhealthy\n").repeat(2));
    assertThat(api.run("describe", "shop")).isZero();
    assertThat(api.stdout()).contains("is unhealthy (2 times)").doesNotContain("for a minute");
    assertThat(api.run("events", "shop", "--full")).isZero();
    assertThat(api.stdout()).contains("    for a minute\n", "    \"main\" BLOCKED\n");
  }

  @Test
  void commandOutputRefersToReplicas() {
    api.answer("meshes/shop/stop", "{\"left\": \"\", \"forced\": \"1\"}")
        .answer("meshes/shop/restart", "{\"away\": \"0-1\"}")
        .answer("meshes/shop/scale", "{\"service-name\": \"shop\", \"ranks\": 0}");
    assertThat(api.run("stop", "shop/1")).isZero();
    assertThat(api.run("scale", "shop", "0")).isZero();
    assertThat(api.run("restart", "shop")).isEqualTo(1);
    assertThat(api.stdout())
        .isEqualTo(
            """
            Stopped replica 1 of service shop.
            Terminated by force: replica 1.
            Service shop has 0 replicas now.
            """);
    assertThat(api.stderr()).contains("replicas 0-1 of service shop did not run in time");
  }

  @ParameterizedTest
  @CsvSource({
    "shop,                  a3 b1 now",
    "shop --previous,       a1 a2 a3 b1",
    "shop/1 --previous,     b1",
    "shop --since 3d,       a0 a1 a2 a3 b1 now",
    "shop --since 90m,      a3 b1 now"
  })
  void logsIncludeReplicasThatHaveExited(String arguments, String printed) {
    JsonArray exits =
        JsonArray.of(
            exit("a0", 0, 48, true),
            exit("a1", 0, 24, true),
            exit("a2", 0, 2, false),
            exit("a3", 2, 1, true),
            exit("b1", 1, 0, true));
    shop.put("started", Instant.EPOCH.toString());
    api.answer("meshes", JsonObject.of("meshes", JsonArray.of(shop)).encode())
        .answer(
            "services/shop/exits",
            JsonObject.of("exits", exits, "unanswered", JsonArray.of()).encode())
        .answer("meshes/shop/logs", "{\"procs\": [\"shop-procs.0.enow\"]}")
        .answer("logs/shop-procs.0.enow", "{\"lines\": [\"now\"]}");
    assertThat(api.run(("logs --stream out " + arguments).split(" "))).isZero();
    assertThat(api.stdout().replaceAll("shop/\\d: ", "").lines())
        .containsExactly(printed.split(" "));
    assertThat(api.stderr()).contains("replica 1 (shop.jar on alpha) crashed at ", ": cause b1");
  }

  private JsonObject exit(String name, int replica, int hoursAgo, boolean failed) {
    String proc = "shop-procs." + replica + ".e" + name;
    api.answer("logs/" + proc, JsonObject.of("lines", JsonArray.of(name)).encode());
    return JsonObject.of("proc", proc, "replica", replica, "host", "alpha", "jar", "shop.jar@1")
        .put("ended", Instant.now().minus(Duration.ofHours(hoursAgo)).toString())
        .put("failed", failed)
        .put("cause", "cause " + name);
  }
}
