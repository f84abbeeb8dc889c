package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** What the caller, the log and the page show of a typed call that has failed. */
@Tag("slow")
@Timeout(120)
class CallFailuresTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.vertxmesh");
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final AtomicInteger starts = new AtomicInteger();

  static final class OutOfStock extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final String item;

    OutOfStock(String item) {
      super("no " + item + " is left");
      this.item = item;
    }
  }

  interface Stock {
    Future<Void> reserve(String item) throws OutOfStock;
  }

  @BeforeEach
  void listen() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
  }

  @AfterEach
  void close() {
    vertx.close().await();
    logger.detachAppender(log);
  }

  private Deployable serving(Stock stock) {
    return context -> {
      starts.incrementAndGet();
      return MeshContext.of(context).serve(Stock.class, stock);
    };
  }

  private Stock supervise(String name, Stock stock) {
    return mesh.supervise(name, () -> serving(stock)).await().proxy(Stock.class);
  }

  private Stock supervise(EscapeAction action, Stock stock) {
    ActorSpec spec = ActorSpec.of("stock", () -> serving(stock)).onEscape(action);
    return mesh.supervise(spec).await().proxy(Stock.class);
  }

  private static MeshException failure(Future<?> call) {
    return catchThrowableOfType(MeshException.class, call::await);
  }

  private static int countLetters(String item) {
    return item.length();
  }

  private static Future<Void> buggy(String item) {
    return Future.succeededFuture(item).map(CallFailuresTest::countLetters).mapEmpty();
  }

  private static void assertShowsTheBug(MeshException failure) {
    assertThat(failure.getCause()).hasMessageStartingWith("java.lang.NullPointerException");
    StackTraceElement line = failure.getCause().getStackTrace()[0];
    assertThat(line.getClassName()).isEqualTo(CallFailuresTest.class.getName());
    assertThat(line.getMethodName()).isEqualTo("countLetters");
    assertThat(line.getLineNumber()).isPositive();
  }

  private static void assertOutOfTea(MeshException failure) {
    assertThat(failure.getCause())
        .hasMessage("no tea is left")
        .isInstanceOfSatisfying(
            OutOfStock.class, missing -> assertThat(missing.item).isEqualTo("tea"));
  }

  private List<ILoggingEvent> loggedCalls() {
    return log.list.stream()
        .filter(entry -> entry.getFormattedMessage().contains("Stock.reserve"))
        .toList();
  }

  private List<Cause> onThePage() {
    return Journal.of(vertx).history("").exceptions().stream().map(one -> one.cause()).toList();
  }

  @ParameterizedTest(name = "thrown: {0}")
  @ValueSource(booleans = {false, true})
  void declaredExceptionArrivesAsItsOwnTypeAndIsNoBug(boolean isThrown) {
    Stock stock =
        supervise(
            "stock",
            item -> {
              if (isThrown) {
                throw new OutOfStock(item);
              }
              return Future.failedFuture(new OutOfStock(item));
            });

    MeshException refused = failure(stock.reserve("tea"));

    assertThat(refused).hasMessage("no tea is left");
    assertThat(refused.kind()).isEqualTo(FailureKind.REFUSED);
    assertThat(refused.code()).isEqualTo(500);
    assertOutOfTea(refused);
    assertThat(loggedCalls()).isEmpty();
    assertThat(onThePage()).isEmpty();
    assertOutOfTea(failure(stock.reserve("tea")));
    assertThat(starts).hasValue(1);
  }

  @Test
  void bugInACallbackReachesTheCallerTheLogAndThePageAndRestartsNothing() {
    Stock stock = supervise("stock", CallFailuresTest::buggy);

    for (int call = 0; call < 50; call++) {
      MeshException refused = failure(stock.reserve(null));
      assertThat(refused.code()).isEqualTo(500);
      assertShowsTheBug(refused);
    }

    assertThat(loggedCalls()).hasSizeBetween(3, 20);
    ILoggingEvent entry = loggedCalls().get(0);
    assertThat(entry.getFormattedMessage())
        .startsWith("stock has failed a call of Stock.reserve: java.lang.NullPointerException");
    assertThat(ThrowableProxyUtil.asString(entry.getThrowableProxy())).contains("countLetters");
    assertThat(onThePage())
        .singleElement()
        .satisfies(
            cause -> {
              assertThat(cause.message()).contains("Stock.reserve");
              assertThat(cause.thrown().orElseThrow().stack().get(0)).contains("countLetters");
            });
    assertThat(starts).hasValue(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"ISOLATE", "FAIL"})
  void thrownExceptionKeepsItsKindAndHasACause(EscapeAction action) {
    Stock stock = supervise(action, item -> Future.succeededFuture(countLetters(item)).mapEmpty());

    MeshException bug = failure(stock.reserve(null));

    assertThat(bug.kind()).isEqualTo(FailureKind.THREW);
    assertShowsTheBug(bug);
    assertThat(loggedCalls()).as("it is logged as an uncaught exception").isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"ISOLATE", "FAIL"})
  void exceptionThatEscapesFromALaterCallbackHasACause(EscapeAction action) {
    Stock stock =
        supervise(
            action,
            item -> {
              Vertx.currentContext().runOnContext(later -> countLetters(item));
              return Promise.<Void>promise().future();
            });

    MeshException threw = failure(stock.reserve(null));

    assertThat(threw.kind()).isEqualTo(FailureKind.THREW);
    assertShowsTheBug(threw);
  }

  @Test
  void codeAndCauseSurviveFurtherHopsAndOnlyTheFirstLogs() {
    Stock last =
        supervise(
            "last",
            item ->
                item == null
                    ? buggy(null)
                    : Future.failedFuture(
                        item.equals("tea")
                            ? new OutOfStock(item)
                            : new ReplyException(ReplyFailure.RECIPIENT_FAILURE, 404, "unknown")));
    Stock middle =
        supervise(
            "middle",
            item -> {
              CompletableFuture<Void> wrapping =
                  last.reserve(item).toCompletionStage().toCompletableFuture().copy();
              return Future.fromCompletionStage(wrapping);
            });
    Stock first = supervise("first", middle);

    assertThat(failure(first.reserve("coal")).code()).isEqualTo(404);
    assertOutOfTea(failure(first.reserve("tea")));
    assertShowsTheBug(failure(first.reserve(null)));
    assertThat(loggedCalls()).singleElement().asString().contains("last has failed");
  }

  @Test
  void noTextOfAFailureHasTheValueOfItsKey() {
    String password = "hunter2hunter2";
    Map<String, JsonObject> keys = Map.of("pump", JsonObject.of("password", password));
    Stock leaking =
        way -> {
          RuntimeException failure =
              way.contains("declared")
                  ? new OutOfStock(password)
                  : new IllegalStateException(password);
          if (way.startsWith("throws")) {
            throw failure;
          } else if (way.equals("later")) {
            Vertx.currentContext()
                .runOnContext(
                    later -> {
                      throw failure;
                    });
            return Promise.<Void>promise().future();
          }
          return Future.failedFuture(failure);
        };
    Stock stock =
        mesh.perKey("devices", () -> Future.succeededFuture(keys), key -> serving(leaking))
            .await()
            .proxy(Stock.class, "pump");

    for (String way : List.of("fails", "fails declared", "throws", "throws declared", "later")) {
      MeshException failure = failure(stock.reserve(way));

      assertThat(failure.getCause() instanceof OutOfStock)
          .as(way)
          .isEqualTo(way.contains("declared"));
      assertThat(List.of(failure.getMessage(), failure.getCause().getMessage()))
          .as(way)
          .allSatisfy(
              text -> assertThat(text).contains("(masked:password)").doesNotContain(password));
    }
  }

  @Test
  void failureOfSeveralKeysNamesOnlyThatOfTheCaller() {
    Map<String, JsonObject> keys = Map.of("acme", new JsonObject(), "globex", new JsonObject());
    KeyedMesh tenants =
        mesh.perKey(
                "tenants",
                () -> Future.succeededFuture(keys),
                key -> serving(item -> Future.succeededFuture()))
            .await();
    tenants.running().await();
    tenants.stop("maintenance").await();

    MeshException stopped = failure(tenants.proxy(Stock.class, "acme").reserve("tea"));

    assertThat(stopped)
        .hasMessageContainingAll("acme", "maintenance")
        .hasMessageNotContaining("globex");
    assertThat(stopped.events())
        .singleElement()
        .satisfies(event -> assertThat(event.keysByRank().values()).containsExactly("acme"));

    DeliveryOptions brief = new DeliveryOptions().setSendTimeout(500);
    Future<Void> first = mesh.proxy("tenants", Stock.class, "acme", brief).reserve("tea");
    Future<Void> second = mesh.proxy("tenants", Stock.class, "globex", brief).reserve("tea");
    assertThat(failure(first)).hasMessageNotContaining("globex");
    assertThat(failure(second)).hasMessageNotContaining("acme");
  }

  @Test
  void valuesOfAKeyAreMaskedAndAJsonClientGetsOnlyTextAndCode() {
    Map<String, JsonObject> keys = Map.of("pump", JsonObject.of("password", "hunter2hunter2"));
    Stock refused =
        item ->
            Future.failedFuture(
                new IllegalStateException(
                    "no login", new SecurityException("hunter2hunter2 is wrong")));
    Stock stock =
        mesh.perKey("devices", () -> Future.succeededFuture(keys), key -> serving(refused))
            .await()
            .proxy(Stock.class, "pump");

    assertThat(failure(stock.reserve("tea")))
        .hasRootCauseMessage("java.lang.SecurityException: (masked:password) is wrong");
    assertThat(ThrowableProxyUtil.asString(loggedCalls().get(0).getThrowableProxy()))
        .contains("(masked:password)")
        .doesNotContain("hunter2");
    assertThat(onThePage().get(0).thrown().orElseThrow().root().message())
        .isEqualTo("(masked:password) is wrong");

    JsonObject request =
        JsonObject.of("mesh", "devices", "key", "pump", "method", "reserve", "body", List.of("a"));
    DeliveryOptions askKey = new DeliveryOptions().addHeader("action", "ask-key");
    assertThat(vertx.eventBus().request("mesh.controller.devices", request, askKey).await().body())
        .isEqualTo(
            JsonObject.of(
                "problem",
                "no login",
                "kind",
                "refused",
                "code",
                500,
                "may-have-been-processed",
                true));
  }
}
