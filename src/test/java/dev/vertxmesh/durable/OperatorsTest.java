package dev.vertxmesh.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.http.MeshRouter;
import dev.vertxmesh.http.MeshRouterOptions;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.StoreMessages.FailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ListFailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ResolveCall;
import dev.vertxmesh.protocol.StoreMessages.StoreReport;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.store.StoreSession.Verdict;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** What the page's routes and the metrics show of durable entities, and what an operator can do. */
@Tag("slow")
@Timeout(120)
class OperatorsTest extends Notebooks {

  private static final String FAILING = "vertx.mesh.stored.calls.failing";
  private static final String OVERDUE = "vertx.mesh.stored.calls.overdue";

  /** The interface of a version whose argument has another type. */
  interface Earlier {
    Future<Void> add(List<String> secret);
  }

  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final HttpClient client = HttpClient.newHttpClient();
  private int port;

  @BeforeEach
  void mount() {
    MeshMetrics.install(vertx, registry);
    Handler<RoutingContext> guard =
        request -> {
          if (request.request().getHeader("Stranger") == null) {
            request.next();
          } else {
            request.fail(403);
          }
        };
    Router router = Router.router(vertx);
    router.route("/view/*").subRouter(MeshRouter.create(mesh, guard));
    router
        .route("/mesh/*")
        .subRouter(MeshRouter.create(mesh, guard, new MeshRouterOptions().actions(true)));
    port =
        vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1").await().actualPort();
    start();
  }

  private HttpResponse<String> send(String method, String path, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .version(HttpClient.Version.HTTP_1_1)
            .method(method, HttpRequest.BodyPublishers.noBody());
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
  }

  private int command(String call, String verb, String... headers) {
    return send("POST", "/mesh/api/v1/stored-calls/" + call + "/" + verb, headers).statusCode();
  }

  private String application() {
    return send("GET", "/mesh/api/v1/application").body();
  }

  private Optional<JsonObject> card(String name) {
    return new JsonObject(application())
        .getJsonArray("calls").stream()
            .map(JsonObject.class::cast)
            .filter(call -> call.getString("name").equals(name))
            .findFirst();
  }

  private JsonObject storedCalls(String name) {
    return card(name).map(card -> card.getJsonObject("stored-calls")).orElseGet(JsonObject::new);
  }

  private JsonArray awaitListed(String name, int count) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> storedCalls(name).getJsonArray("calls", new JsonArray()),
            calls -> calls.size() == count);
  }

  private Optional<Double> gauge(String metric, String name) {
    return Optional.ofNullable(registry.find(metric).tag("mesh", name).gauge()).map(Gauge::value);
  }

  private long writes(String outcome) {
    return registry.get("vertx.mesh.entity.writes").tag("outcome", outcome).timer().count();
  }

  private static void eventually(ThrowingRunnable check) {
    await().atMost(Duration.ofMinutes(1)).untilAsserted(check);
  }

  @Test
  void writesAreCountedAndAStoreThatIsAwayIsUnknown() {
    assertThat(card(NAME).orElseThrow().getJsonObject("writes").fieldNames())
        .doesNotContain("latency-ms");
    book("a").add("one").await();
    book("a").add("two").await();
    linesOf("a");
    store.onWrite = (changes, write) -> FaultyStore.all(changes, Verdict.LOCKED);
    failureOf(book("b").add("one"));

    JsonObject writes = card(NAME).orElseThrow().getJsonObject("writes");
    assertThat(writes.getMap()).containsEntry("stored", 2).containsEntry("failed", 1);
    assertThat(writes.getDouble("latency-ms")).isPositive();
    assertThat(List.of(writes("stored"), writes("failed"))).containsExactly(2L, 1L);
    assertThat(storedCalls(NAME).getMap())
        .containsEntry("failing", 0)
        .containsEntry("oldest-due-ms", 0);
    assertThat(gauge(FAILING, NAME)).contains(0.0);
    assertThat(store.listings).hasValue(0);

    store.away = true;
    eventually(() -> assertThat(gauge(FAILING, NAME)).contains(Double.NaN));
    assertThat(gauge(OVERDUE, NAME)).contains(Double.NaN);
    assertThat(storedCalls(NAME)).isEqualTo(JsonObject.of("unknown", "connection refused"));

    mesh.withdraw(NAME).await();
    eventually(() -> assertThat(gauge(FAILING, NAME)).isEmpty());
    assertThat(registry.find("vertx.mesh.entity.writes").timers()).isEmpty();
  }

  @Test
  void failingCallsAreListedWithoutArgumentsAndCanBeRetriedOrDiscarded() {
    scripts.put("secret 1", book -> Future.failedFuture("out of ink"));
    turn(
            "a",
            book ->
                Future.all(
                    book.append("secret 0"),
                    book.to("<b>").add("secret 1"),
                    book.state.send(NAME, Earlier.class, "c").add(List.of("secret 2")),
                    book.state.send("archive", Notebook.class, "d").add("secret 3")))
        .await();
    // Afterwards only a retry, or a whole minute, brings the next attempt.
    while (failing().isEmpty() || failing().get(0).attempts() < 8) {
      advance(Duration.ofMinutes(1));
    }
    eventually(() -> assertThat(gauge(FAILING, "archive")).contains(1.0));
    assertThat(gauge(OVERDUE, "archive").orElseThrow()).isGreaterThan(60);
    assertThat(gauge(FAILING, NAME)).contains(2.0);
    assertThat(store.listings).as("queries while nobody looks").hasValue(0);

    JsonObject ink = awaitListed(NAME, 2).getJsonObject(0);
    JsonObject unserved = awaitListed("archive", 1).getJsonObject(0);
    assertThat(ink.getString("id")).isEqualTo("<b>");
    assertThat(ink.getString("cause")).contains("out of ink");
    assertThat(unserved.getString("cause")).contains("no JVM runs");
    assertThat(card("archive").orElseThrow().getBoolean("undeclared")).isTrue();
    assertThat(application()).doesNotContain("secret");

    String call = unserved.getString("call");
    assertThat(command(call, "discard", "Stranger", "yes")).isEqualTo(403);
    assertThat(command(call, "discard", "Sec-Fetch-Site", "same-site")).isEqualTo(403);
    assertThat(send("POST", "/view/api/v1/stored-calls/" + call + "/discard").statusCode())
        .isEqualTo(403);
    assertThat(command("3", "discard")).isEqualTo(400);
    assertThat(command(call + "9".repeat(18), "discard")).isEqualTo(404);
    assertThat(command("00000000-3", "discard")).isEqualTo(404);
    store.away = true;
    assertThat(command(call, "discard")).isEqualTo(503);
    store.away = false;
    assertThat(failing()).hasSize(3);

    List<String> audit =
        audited(
            () -> {
              assertThat(command(call, "discard")).isEqualTo(200);
              assertThat(command(call, "discard")).isEqualTo(404);
            });
    assertThat(audit)
        .satisfiesExactly(
            line -> assertThat(line).matches("discard of stored call " + call + ", by .*: done"),
            line -> assertThat(line).contains("failed: no such call"));
    eventually(() -> assertThat(card("archive")).isEmpty());
    eventually(() -> assertThat(gauge(FAILING, "archive")).isEmpty());

    scripts.remove("secret 1");
    assertThat(command(ink.getString("call"), "retry")).isEqualTo(200);
    advance(Duration.ZERO);
    assertThat(linesOf("<b>")).containsExactly("secret 1");
  }

  interface Strict {
    Future<Void> count(int number);

    Future<Void> day(DayOfWeek day);

    Future<Void> date(LocalDate date);

    Future<Void> id(UUID id);

    Future<Void> stock(Map<Integer, Integer> byItem);
  }

  interface Loose {
    Future<Void> count(String number);

    Future<Void> day(String day);

    Future<Void> date(String date);

    Future<Void> id(String id);

    Future<Void> stock(Map<String, Integer> byItem);
  }

  @Test
  void argumentThatCannotBeReadIsNotQuoted() {
    Strict unreached =
        (Strict)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Strict.class},
                (proxy, method, arguments) -> Future.succeededFuture());
    mesh.onDemand(
            "strict",
            Page.class,
            state -> context -> MeshContext.of(context).serve(Strict.class, unreached))
        .compose(EntityMesh::running)
        .await();

    turn(
            "a",
            book -> {
              Loose to = book.state.send("strict", Loose.class, "b");
              return Future.all(
                  to.count("secret"),
                  to.day("secret"),
                  to.date("secret"),
                  to.id("secret"),
                  to.stock(Map.of("secret", 1)));
            })
        .await();
    advance(Duration.ZERO);

    assertThat(failing())
        .hasSize(5)
        .allSatisfy(
            call ->
                assertThat(call.cause())
                    .contains("Strict." + call.method())
                    .doesNotContain("secret"));
    assertThat(failing().get(0).cause()).endsWith("cannot be decoded: the JSON is no int");
    assertThat(application()).doesNotContain("secret");
  }

  @Test
  void procAgentAnswersThePageOfAnotherJvm() {
    scripts.put("fails", book -> Future.failedFuture("out of ink"));
    turn("a", book -> book.to("b").add("fails")).await();
    advance(Duration.ZERO);

    StoreReport report =
        ask(Action.DESCRIBE_JVM, new DescribeJvm(""), JvmReport.class)
            .stores()
            .orElseThrow()
            .get(0);
    FailingCalls listed =
        ask(
            Action.LIST_FAILING_CALLS,
            new ListFailingCalls(report.store(), NAME),
            FailingCalls.class);
    ask(
        Action.RESOLVE_CALL,
        new ResolveCall(report.store(), listed.calls().get(0).number(), true),
        Ack.class);

    assertThat(report.writes().get(NAME).stored()).isOne();
    assertThat(report.backlogOf(NAME)).isPresent();
    assertThat(failing()).isEmpty();
  }

  private <T> T ask(Action action, Object message, Class<T> reply) {
    String agent = Registry.of(vertx).procs().list().await().get(0).address();
    return new EventBusClient(vertx)
        .ask(agent, action, message, reply, Duration.ofMinutes(1))
        .await();
  }

  private static List<String> audited(Runnable commands) {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.list = new CopyOnWriteArrayList<>();
    Logger logger = (Logger) LoggerFactory.getLogger("dev.vertxmesh.audit");
    Level before = logger.getLevel();
    logger.setLevel(Level.INFO);
    lines.start();
    logger.addAppender(lines);
    try {
      commands.run();
      return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(before);
    }
  }
}
