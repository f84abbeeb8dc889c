package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduleOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.Wiretap;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.ext.web.handler.CSRFHandler;
import io.vertx.ext.web.handler.CorsHandler;
import io.vertx.ext.web.handler.HttpException;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The page in an application's own router, without a cluster. */
@Tag("slow")
@Timeout(120)
class MeshRouterTest {

  private static final String API = "/mesh/api/v1";
  private static final MeshRouterOptions ACTIONS = new MeshRouterOptions().actions(true);
  private static final List<String> ACTION_PATHS =
      List.of(
          "/jobs/purge/trigger",
          "/jobs/purge/pause",
          "/jobs/purge/resume",
          "/meshes/devices/restart-key",
          "/meshes/billing/restart");

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh =
      Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()).version("f00d"));
  private final Router router = Router.router(vertx);
  private final HttpClient client = HttpClient.newHttpClient();
  private final AtomicInteger starts = new AtomicInteger();
  private final AtomicInteger runs = new AtomicInteger();
  private int port =
      vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1").await().actualPort();

  /** Decides in a later turn, as a guard with a database does. */
  private final Handler<RoutingContext> guard =
      SimpleAuthenticationHandler.create()
          .authenticate(
              request ->
                  vertx
                      .timer(5)
                      .compose(
                          due ->
                              request.request().getHeader("Stranger") == null
                                  ? Future.succeededFuture(User.fromName("ada"))
                                  : Future.failedFuture(new HttpException(401))));

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private void mount(MeshRouterOptions options) {
    router.route("/mesh/*").subRouter(MeshRouter.create(mesh, guard, options));
  }

  private Deployable counting() {
    return context -> Future.succeededFuture(starts.incrementAndGet());
  }

  private ScheduledJob declare() {
    ActorMesh billing = mesh.singleton("billing", this::counting).await();
    billing.running().await();
    Map<String, JsonObject> keys = Map.of("a/../b", JsonObject.of("password", "hunter2"));
    mesh.perKey("devices", () -> Future.succeededFuture(keys), key -> counting())
        .await()
        .running()
        .await();
    ScheduledJob job =
        mesh.schedule("purge", "0 0 29 2 *", run -> Future.succeededFuture(runs.incrementAndGet()))
            .await();
    job.running().await();
    return job;
  }

  private HttpResponse<String> send(String method, String path, String body, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .version(HttpClient.Version.HTTP_1_1)
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
  }

  private HttpResponse<String> get(String path, String... headers) {
    return send("GET", path, "", headers);
  }

  private HttpResponse<String> post(String path, String body, String... headers) {
    return send("POST", API + path, body, headers);
  }

  private JsonObject call(String name) {
    return new JsonObject(get(API + "/application").body())
        .getJsonArray("calls").stream()
            .map(JsonObject.class::cast)
            .filter(call -> call.getString("name").equals(name))
            .findFirst()
            .orElseThrow();
  }

  @Test
  void pageShowsTheVersionOfTheJvm() {
    mount(ACTIONS);
    declare();

    JsonObject page = new JsonObject(get(API + "/application").body());

    assertThat(page.getJsonArray("jvms").getJsonObject(0).getString("version")).isEqualTo("f00d");
  }

  @Test
  void withoutTheGuardsConsentNoRouteAnswers() {
    mount(ACTIONS);
    declare();

    for (String path :
        List.of("", "/", "/js/application.js", "/openapi.json", "/nothing", "/api/v1/events")) {
      assertThat(get("/mesh" + path, "Stranger", "yes").statusCode()).as(path).isEqualTo(401);
    }
    for (String path : List.of("/application", "/meshes", "/meshes/billing/events?follow=true")) {
      assertThat(get(API + path, "Stranger", "yes").statusCode()).as(path).isEqualTo(401);
    }
    ACTION_PATHS.forEach(
        path -> assertThat(post(path, "{}", "Stranger", "yes").statusCode()).isEqualTo(401));
    assertThat(runs).hasValue(0);
    assertThat(get(API + "/meshes/devices").body()).contains("a/../b").doesNotContain("hunter2");
  }

  @Test
  void actionsAreOffByDefaultWhateverTheApplicationDoesWithFailures() {
    router.route().failureHandler(request -> request.response().setStatusCode(500).end());
    router.route("/mesh/*").subRouter(MeshRouter.create(mesh, guard));

    for (String path : ACTION_PATHS) {
      HttpResponse<String> refused = post(path, "{}");
      assertThat(refused.statusCode()).isEqualTo(403);
      assertThat(refused.body()).contains("MeshRouterOptions.actions(true)");
    }
  }

  @Test
  void noRouteRunsCodeOrSendsAMessage() {
    mount(ACTIONS);

    for (String path : List.of("/meshes", "/services", "/jars/a.jar", "/rebalance")) {
      assertThat(post(path, "{}").statusCode()).as(path).isEqualTo(404);
    }
    for (String verb : List.of("ask", "cast", "drill", "roll", "scale", "stop", "kill")) {
      assertThat(post("/meshes/billing/" + verb, "{}").body()).contains("has no route");
    }
  }

  @Test
  void actionsRefuseOtherOriginsAndAreLoggedWithTheirUser() {
    mount(ACTIONS);
    ScheduledJob job = declare();
    List<String> audit = new CopyOnWriteArrayList<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            audit.add(event.getFormattedMessage());
          }
        };
    Logger logger = (Logger) LoggerFactory.getLogger("dev.vertxmesh.audit");
    Level before = logger.getLevel();
    logger.setLevel(Level.INFO);
    appender.start();
    logger.addAppender(appender);
    try {
      String trigger = "/jobs/purge/trigger";
      assertThat(post(trigger, "", "Origin", "http://127.0.0.1:1").statusCode()).isEqualTo(403);
      assertThat(post(trigger, "", "Origin", "null").statusCode()).isEqualTo(403);
      assertThat(post(trigger, "", "Sec-Fetch-Site", "same-site").statusCode()).isEqualTo(403);
      assertThat(runs).hasValue(0);

      assertThat(post(trigger, "", "Origin", "http://127.0.0.1:" + port).body())
          .contains("succeeded");
      assertThat(post("/jobs/purge/pause", "").statusCode()).isEqualTo(200);
      assertThat(job.status().await().paused()).isTrue();
      assertThat(post("/jobs/purge/resume", "").body()).contains("\"paused\":false");
      assertThat(post("/meshes/devices/restart-key", "{\"key\": \"a/../b\"}").statusCode())
          .isEqualTo(200);
      assertThat(post("/meshes/billing/restart", "").statusCode()).isEqualTo(200);
      assertThat(starts).hasValue(4);

      assertThat(post("/meshes/devices/restart-key", "{\"key\": \"c\"}").statusCode())
          .isEqualTo(404);
      assertThat(post("/meshes/billing/restart-key", "{\"key\": \"c\"}").body())
          .contains("has no keys");
      assertThat(post("/jobs/billing/pause", "").body()).contains("no JVM has a job called");
      assertThat(audit)
          .anyMatch(line -> line.matches("trigger of job purge, by user ada at .*: done"))
          .anyMatch(line -> line.startsWith("restart of key 'a/../b' of devices, by user ada"));
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(before);
    }
  }

  @Test
  void worksBelowAnyPathAndBehindABodyHandler() {
    mesh.supervise("printer", this::counting).await();
    router.route().handler(BodyHandler.create(false));
    Map<String, String> mounts = Map.of("/a/b/*", "/a/b", "/t/:tenant/ops/*", "/t/7/ops");
    mounts.keySet().forEach(path -> router.route(path).subRouter(MeshRouter.create(mesh, guard)));
    router.route("/*").subRouter(MeshRouter.create(mesh, guard, ACTIONS));

    for (String base : List.of("/a/b", "/t/7/ops", "")) {
      assertThat(get(base + "/").body()).as(base).contains("js/application.js");
      assertThat(get(base + "/js/application.js").statusCode()).as(base).isEqualTo(200);
      assertThat(get(base + "/api/v1/application").body()).as(base).contains("printer");
    }
    assertThat(get("/a/b").headers().firstValue("Location")).contains("./b/");
    assertThat(send("POST", "/api/v1/meshes/printer/restart", "{}").statusCode()).isEqualTo(200);
    assertThat(starts).hasValue(2);
  }

  @Test
  void headIsAnsweredLikeGetBehindTheGuard() {
    mount(ACTIONS);
    mesh.supervise("printer", this::counting).await();

    for (String path :
        List.of("/", "/api/v1/events", "/api/v1/application", "/js/application.js")) {
      HttpResponse<String> head = send("HEAD", "/mesh" + path, "");
      assertThat(head.statusCode()).as(path).isEqualTo(200);
      assertThat(head.headers().firstValue("Content-Type")).as(path).isPresent();
      assertThat(send("HEAD", "/mesh" + path, "", "Stranger", "yes").statusCode()).isEqualTo(401);
    }
    assertThat(send("HEAD", API + "/meshes/printer/restart", "").statusCode()).isEqualTo(404);
    assertThat(get(API + "/application").body()).contains("printer");
  }

  @Test
  void bodyIsJsonWhateverTypeCurlDeclares() {
    mount(ACTIONS);
    String longKey = "y".repeat(200) + "&=%zz";
    Map<String, JsonObject> keys = Map.of("x=50%", new JsonObject(), longKey, new JsonObject());
    mesh.perKey("devices", () -> Future.succeededFuture(keys), key -> counting())
        .compose(KeyedMesh::running)
        .await();

    for (String key : keys.keySet()) {
      String body = JsonObject.of("key", key).encode();
      String form = "application/x-www-form-urlencoded";
      assertThat(post("/meshes/devices/restart-key", body, "Content-Type", form).statusCode())
          .isEqualTo(200);
    }
    assertThat(starts).hasValue(4);
  }

  @Test
  void corsHandlerForAnotherSitePassesTheOwnOriginAloneAndCsrfStillApplies() {
    mesh.supervise("printer", this::counting).await();
    router.route().handler(CorsHandler.create().addOrigin("https://partner.example"));
    router.route().handler(BodyHandler.create(false));
    router.route().handler(CSRFHandler.create(vertx, "secret").setHeaderName("X-Csrf"));
    mount(ACTIONS);
    String own = "http://127.0.0.1:" + port;
    String restart = "/meshes/printer/restart";

    HttpResponse<String> script = get("/mesh/js/application.js", "Origin", own);
    assertThat(script.statusCode()).isEqualTo(200);
    assertThat(get(API + "/application?filter=a%26b", "Origin", own).statusCode()).isEqualTo(200);
    assertThat(get("/mesh/", "Origin", own, "Stranger", "yes").statusCode()).isEqualTo(401);
    assertThat(get("/mesh/", "Origin", "https://other.example").statusCode()).isEqualTo(403);

    String[] token = script.headers().firstValue("Mesh-CSRF").orElseThrow().split("=", 2);
    String cookie = "XSRF-TOKEN=" + token[1];
    assertThat(post(restart, "{}", "Origin", own, "Cookie", cookie).statusCode()).isEqualTo(403);
    for (String origin : List.of("https://partner.example", own)) {
      assertThat(
              post(restart, "{}", "Origin", origin, "Cookie", cookie, token[0], token[1])
                  .statusCode())
          .isEqualTo(origin.equals(own) ? 200 : 403);
    }
    assertThat(starts).hasValue(2);
  }

  @Test
  void keepsTheLastTwentyRunsAndAsksNothingBetweenRequests() {
    ScheduledJob job = declare();
    for (int run = 0; run < 22; run++) {
      job.trigger().await();
    }
    AtomicInteger questions = countQuestions();
    mount(new MeshRouterOptions());

    assertThat(call("purge").getJsonArray("runs"))
        .hasSize(20)
        .allMatch(run -> ((JsonObject) run).containsKey("finished-at"));
    await()
        .atMost(Duration.ofSeconds(10))
        .during(Duration.ofMillis(1500))
        .until(() -> questions.get() == 3);
  }

  /** Counts how often the page asks a controller. */
  private AtomicInteger countQuestions() {
    AtomicInteger questions = new AtomicInteger();
    vertx
        .eventBus()
        .addOutboundInterceptor(
            Wiretap.of(
                delivery -> {
                  if (Action.GET_EVENTS.text().equals(delivery.message().headers().get("action"))) {
                    questions.incrementAndGet();
                  }
                  delivery.next();
                }));
    return questions;
  }

  @Test
  void amongManyJobsFewAreAskedAndEachChangeShowsInTheNextAnswer() {
    mount(ACTIONS);
    Promise<Void> work = Promise.promise();
    List<ScheduledJob> jobs =
        IntStream.range(0, 40)
            .mapToObj(number -> mesh.schedule("job-" + number, "0 0 29 2 *", run -> work.future()))
            .toList()
            .stream()
            .map(job -> job.await())
            .toList();
    jobs.forEach(job -> job.running().await());
    ActorMesh billing = mesh.singleton("billing", this::counting).await();
    billing.running().await();
    AtomicInteger questions = countQuestions();
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> {
              questions.set(0);
              call("billing");
              assertThat(questions).hasValue(10);
            });

    // Each changed name has just been read, so it is not the next to be refreshed.
    jobs.get(7).pause().await();
    assertThat(answered("job-7").getJsonObject("job").getBoolean("paused")).isTrue();
    jobs.get(7).resume().await();
    assertThat(answered("job-7").getJsonObject("job").getBoolean("paused")).isFalse();

    Future<?> run = jobs.get(7).trigger();
    await().until(() -> jobs.get(7).status().await().lastRun().isPresent());
    assertThat(answered("job-7").getJsonArray("runs").encode()).contains("running");
    work.fail("the table is locked");
    run.otherwiseEmpty().await();
    assertThat(answered("job-7").getJsonArray("runs").encode()).contains("the table is locked");

    assertThat(post("/meshes/billing/restart", "").statusCode()).isEqualTo(200);
    assertThat(answered("billing").getJsonArray("events")).isNotEmpty();
    billing.stop("a test", Duration.ofSeconds(10)).await();
    assertThat(answered("billing").getInteger("running")).isZero();
  }

  /** The first description that is not unknown, as one is if a busy machine delays an answer. */
  private JsonObject answered(String name) {
    return await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> call(name), described -> !described.containsKey("unknown"));
  }

  @Test
  void triggeredRunsOfTheSameMillisecondAreShownOnceEach() {
    mount(new MeshRouterOptions());
    ScheduleOptions frozen =
        new ScheduleOptions().clock(Clock.fixed(Instant.now(), ZoneOffset.UTC));
    ScheduledJob job =
        mesh.schedule(
                "purge",
                "0 0 29 2 *",
                frozen,
                run ->
                    runs.incrementAndGet() < 3
                        ? Future.succeededFuture()
                        : Future.failedFuture("the table is locked"))
            .await();
    for (int run = 0; run < 3; run++) {
      job.trigger().otherwiseEmpty().await();
    }

    assertThat(call("purge").getJsonArray("runs"))
        .extracting(run -> ((JsonObject) run).getString("outcome"))
        .containsExactly("failed", "succeeded", "succeeded");
  }

  @Test
  void localKeyShowsItsExceptionWithoutItsValueAndIsRestarted() {
    mount(ACTIONS);
    Map<String, JsonObject> keys = Map.of("tty0", JsonObject.of("password", "hunter2-secret"));
    KeyOptions options = new KeyOptions().local().onEscape(EscapeAction.ISOLATE);
    KeyedMesh ports =
        mesh.perKey("ports", () -> Future.succeededFuture(keys), options, key -> leaking()).await();
    ports.ask("tty0", "read", String.class).otherwiseEmpty().await();

    await().until(() -> !call("ports").getJsonArray("exceptions").isEmpty());
    JsonObject shown = call("ports");
    assertThat(shown.getString("call")).isEqualTo("perKey");
    assertThat(shown.getInteger("running")).isEqualTo(1);
    assertThat(shown.getJsonArray("exceptions").encode()).contains("tty0", "was refused");
    assertThat(shown.encode()).doesNotContain("hunter2");
    String restart = "/meshes/" + shown.getString("mesh") + "/restart-key";
    assertThat(post(restart, "{\"key\": \"tty0\"}").statusCode()).isEqualTo(200);
    assertThat(starts).hasValue(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void exceptionsOfARouterAreShownUnlessItRefusesTheRequest(boolean supervised) {
    mount(ACTIONS);
    Router shop = Router.router(vertx);
    Router inner = Router.router(vertx);
    shop.get("/thrown").handler(request -> Long.parseLong("thrown"));
    shop.get("/blocking").blockingHandler(request -> Long.parseLong("blocking"));
    inner.get("/later").respond(request -> vertx.timer(1).map(due -> Long.parseLong("later")));
    shop.route("/inner/*").subRouter(inner);
    shop.get("/refused").handler(request -> request.fail(new HttpException(400)));
    shop.get("/mapped")
        .handler(request -> Long.parseLong("mapped"))
        .failureHandler(request -> request.response().setStatusCode(404).end());
    Promise<HttpServer> server = Promise.promise();
    class Web implements Deployable {
      @Override
      public Future<?> deploy(Context context) {
        starts.incrementAndGet();
        HttpServer own = context.owner().createHttpServer().requestHandler(shop);
        return own.listen(0, "127.0.0.1").onComplete(server);
      }
    }
    (supervised ? mesh.supervise("shop", Web::new) : mesh.deployVerticle(Web::new)).await();
    int page = port;

    port = server.future().await().actualPort();
    assertThat(Stream.of("/refused", "/mapped", "/nothing", "/thrown", "/blocking", "/inner/later"))
        .map(path -> get(path).statusCode())
        .containsExactly(400, 404, 404, 500, 500, 500);
    port = page;

    await()
        .untilAsserted(
            () ->
                assertThat(get(API + "/application").body())
                    .contains("\\\"thrown\\\"", "\\\"blocking\\\"", "\\\"later\\\"")
                    .doesNotContain("mapped", "HttpException"));
    assertThat(starts).hasValue(1);
  }

  private Deployable leaking() {
    return context -> {
      starts.incrementAndGet();
      return vertx
          .eventBus()
          .localConsumer(
              MeshContext.of(context).inbox(),
              ask -> {
                throw new IllegalStateException(
                    context.config().getString("password") + " was refused");
              })
          .completion();
    };
  }

  @Test
  void adminVerticleServesTheSamePageWithoutACluster() {
    mesh.supervise("printer", this::counting).await();
    ApiServer admin = new ApiServer();
    vertx
        .deployVerticle(
            admin, new DeploymentOptions().setConfig(JsonObject.of("mesh.admin.port", 0)))
        .await();
    port = URI.create(admin.url().orElseThrow()).getPort();

    assertThat(get("/").body()).contains("js/application.js");
    assertThat(get("/api/v1/application").body()).contains("printer", "\"actions\":false");
    assertThat(get("/api/v1/cluster").statusCode()).isEqualTo(200);
  }

  /** Makes the six calls, and exits. */
  public static final class WithoutPage {
    public static void main(String[] arguments) {
      Vertx vertx = Vertx.vertx();
      Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
      mesh.deployVerticle(WithoutPage::idle).await();
      mesh.supervise("a", WithoutPage::idle).await();
      mesh.singleton("b", WithoutPage::idle).await();
      mesh.spread("c", 2, WithoutPage::idle).await();
      mesh.perKey("d", () -> Future.succeededFuture(Map.of()), key -> idle()).await();
      mesh.schedule("e", "0 0 * * *", run -> Future.succeededFuture()).await().trigger().await();
      vertx.close().await();
    }

    private static Deployable idle() {
      Object own = new Object();
      return context -> Future.succeededFuture(own);
    }
  }

  @Test
  void applicationWithoutThePageLoadsNoClassOfVertxWeb(@TempDir Path folder) throws Exception {
    Path log = folder.resolve("classes.log");
    Process application =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-verbose:class",
                "-cp",
                System.getProperty("java.class.path"),
                WithoutPage.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(application.waitFor(100, TimeUnit.SECONDS)).isTrue();
      assertThat(application.exitValue()).isZero();
      assertThat(Files.readAllLines(log))
          .anyMatch(line -> line.contains("dev.vertxmesh.runtime.Journal"))
          .noneMatch(line -> line.contains(" io.vertx.ext.web."));
    } finally {
      application.destroyForcibly();
    }
  }
}
