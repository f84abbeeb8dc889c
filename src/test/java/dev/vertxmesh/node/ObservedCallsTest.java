package dev.vertxmesh.node;

import static io.opentelemetry.api.common.AttributeKey.stringKey;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.Threading;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Duplicates;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.tracing.TracingPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an application's own tracer and registry see of its typed calls and its jobs. */
@Tag("slow")
@Timeout(120)
class ObservedCallsTest {

  private static final String PASSWORD = "hunter2hunter2";

  private final RecordedSpans spans = new RecordedSpans();
  private final MeterRegistry meters = new SimpleMeterRegistry();
  private final Vertx vertx = spans.tracedVertx().build();
  private Mesh mesh;

  interface Billing {
    Future<Long> book(long cents) throws IllegalArgumentException;
  }

  @BeforeEach
  void start() {
    MeshMetrics.install(vertx, meters);
    mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private Future<Long> book(long cents) {
    if (cents == 0) {
      throw new ArithmeticException();
    } else if (cents == 1) {
      return Future.failedFuture(new IllegalStateException("", new SecurityException(PASSWORD)));
    }
    return cents < 0
        ? Future.failedFuture(new IllegalArgumentException("negative"))
        : Future.succeededFuture(cents);
  }

  private Deployable billing() {
    return context -> MeshContext.of(context).serve(Billing.class, this::book);
  }

  private KeyedMesh perKey(String name) {
    Map<String, JsonObject> keys = Map.of("ada", JsonObject.of("password", PASSWORD));
    return mesh.perKey(name, () -> Future.succeededFuture(keys), key -> billing()).await();
  }

  /** Runs {@code work} for a traced message, and returns the span of that message. */
  private SpanData inATrace(Supplier<Future<?>> work) {
    vertx
        .eventBus()
        .consumer("front", message -> work.get().onComplete(done -> message.reply(null)));
    DeliveryOptions traced = new DeliveryOptions().setTracingPolicy(TracingPolicy.ALWAYS);
    vertx.eventBus().request("front", null, traced).await();
    return spans.all().stream()
        .filter(span -> "front".equals(tag(span, "messaging.destination.name")))
        .findFirst()
        .orElseThrow();
  }

  private static String tag(SpanData span, String name) {
    return span.getAttributes().get(stringKey(name));
  }

  private long calls(String outcome) {
    return meters
        .get("vertx.mesh.calls")
        .tags("mesh", "billing", "method", "Billing.book", "outcome", outcome)
        .timer()
        .count();
  }

  @Test
  void firstCallByKeyStaysInItsTraceAndNamesMethodAndKey() {
    Billing billing = perKey("billing").proxy(Billing.class, "ada");

    SpanData front = inATrace(() -> billing.book(5));

    SpanData caller = spans.finished("CLIENT Billing.book");
    SpanData callee = spans.finished("SERVER Billing.book");
    assertThat(caller.getTraceId()).isEqualTo(front.getTraceId());
    assertThat(callee.getParentSpanId()).isEqualTo(caller.getSpanId());
    assertThat(List.of(tag(caller, "vertx.mesh.name"), tag(callee, "vertx.mesh.name")))
        .containsOnly("billing");
    assertThat(tag(caller, "vertx.mesh.key")).isEqualTo("ada");
    assertThat(spans.all()).extracting(SpanData::getName).doesNotContain("ask billing");
  }

  @Test
  void callThatWaitsForItsNameStaysInItsTraceUnlessItsOptionsIgnoreThat() {
    DeliveryOptions ignored = new DeliveryOptions().setTracingPolicy(TracingPolicy.IGNORE);
    Billing untraced = mesh.proxy("billing", Billing.class, "ada", ignored);
    Billing billing = mesh.proxy("billing", Billing.class, "ada");
    Map<String, JsonObject> keys = Map.of("ada", new JsonObject());

    SpanData front =
        inATrace(
            () ->
                Future.all(
                    untraced.book(5),
                    billing.book(5),
                    mesh.perKey("billing", () -> Future.succeededFuture(keys), key -> billing())));

    SpanData caller = spans.finished("CLIENT Billing.book");
    assertThat(caller.getTraceId()).isEqualTo(front.getTraceId());
    assertThat(List.of(tag(caller, "vertx.mesh.name"), tag(caller, "vertx.mesh.key")))
        .containsExactly("billing", "ada");
    assertThat(spans.finished("SERVER Billing.book").getParentSpanId())
        .isEqualTo(caller.getSpanId());
    assertThat(spans.all()).extracting(SpanData::getName).doesNotContain("ask billing");
  }

  @ParameterizedTest(name = "typed: {0}")
  @ValueSource(booleans = {false, true})
  void entityAndItsStartContinueTheTraceOfTheCall(boolean typed) {
    Billing last = mesh.supervise("last", this::billing).await().proxy(Billing.class);
    Function<Context, Future<?>> serve =
        context ->
            typed
                ? MeshContext.of(context).serve(Billing.class, last)
                : vertx
                    .eventBus()
                    .localConsumer(
                        MeshContext.of(context).inbox(),
                        call -> last.book(2).onSuccess(call::reply))
                    .completion();
    EntityMesh wallets =
        mesh.onDemand(
                "wallets", id -> context -> last.book(3).compose(paid -> serve.apply(context)))
            .await();

    SpanData front =
        inATrace(
            () ->
                typed
                    ? wallets.proxy(Billing.class, "ada").book(5)
                    : wallets.ask("ada", "book", Long.class));

    assertThat(spans.finished("CLIENT Billing.book", typed ? 3 : 2))
        .extracting(SpanData::getTraceId)
        .containsOnly(front.getTraceId());
    assertThat(spans.finished("SERVER start wallets").getTraceId()).isEqualTo(front.getTraceId());
  }

  @Test
  void eachCallOfAnEntityHasItsOwnLocalsAndOnlyTheStartThoseOfTheFirst() {
    vertx
        .eventBus()
        .addInboundInterceptor(
            delivery -> {
              Optional.ofNullable(delivery.message().headers().get("request"))
                  .ifPresent(id -> Duplicates.locals(Vertx.currentContext()).put("request", id));
              delivery.next();
            });
    Queue<String> seen = new ConcurrentLinkedQueue<>();
    Promise<Context> ofStart = Promise.promise();
    Function<Context, String> describe =
        own ->
            Duplicates.locals(Vertx.currentContext()).get("request")
                + " "
                + MeshContext.of(own).headers().get("request");
    mesh.onDemand(
            "wallets",
            id ->
                context -> {
                  ofStart.complete(Vertx.currentContext());
                  Billing slow =
                      cents ->
                          vertx
                              .timer(20)
                              .onSuccess(due -> seen.add(describe.apply(context)))
                              .map(0L);
                  return slow.book(0)
                      .compose(loaded -> MeshContext.of(context).serve(Billing.class, slow));
                })
        .await();

    Future.all(
            Stream.of("a", "b")
                .map(id -> new DeliveryOptions().addHeader("request", id))
                .map(options -> mesh.proxy("wallets", Billing.class, "ada", options).book(5))
                .toList())
        .await();
    mesh.proxy("wallets", Billing.class, "ada").book(5).await();

    assertThat(seen).containsExactly("a a", "a a", "b b", "null null");
    Context kept = ofStart.future().result();
    assertThat(Contexts.on(kept, () -> Future.succeededFuture(describe.apply(kept))).await())
        .isEqualTo("null null");
  }

  @Test
  void firstAskByKeyStaysInItsTrace() {
    KeyedMesh keyed = perKey("billing");
    DeliveryOptions book = new DeliveryOptions().addHeader("action", "book");

    SpanData front = inATrace(() -> keyed.ask("ada", JsonArray.of(5), Long.class, book));

    assertThat(List.of(spans.finished("CLIENT ask billing"), spans.finished("SERVER ask billing")))
        .extracting(SpanData::getTraceId)
        .containsOnly(front.getTraceId());
    assertThat(book.getHeaders().names()).containsExactly("action");
  }

  @Test
  void concurrentCallsOfOneRequestAreSiblings() {
    Billing billing = mesh.supervise("billing", this::billing).await().proxy(Billing.class);

    inATrace(() -> Future.all(billing.book(2), billing.book(3)).compose(all -> billing.book(4)));

    List<SpanData> callers = spans.finished("CLIENT Billing.book", 3);
    assertThat(callers)
        .extracting(SpanData::getParentSpanId)
        .containsOnly(callers.get(0).getParentSpanId());
    assertThat(spans.finished("SERVER Billing.book", 3))
        .extracting(SpanData::getParentSpanId)
        .containsExactlyInAnyOrderElementsOf(callers.stream().map(SpanData::getSpanId).toList());
    assertThat(tag(callers.get(0), "vertx.mesh.name")).isEqualTo("billing");
  }

  @Test
  void workerVerticleKeepsTheTraceThroughBlockingCode() {
    Billing last = mesh.supervise("last", this::billing).await().proxy(Billing.class);
    Billing blocking = cents -> vertx.executeBlocking(() -> last.book(cents)).compose(call -> call);
    ActorSpec spec =
        ActorSpec.of("first", () -> own -> MeshContext.of(own).serve(Billing.class, blocking));

    mesh.supervise(spec.threading(Threading.WORKER)).await().proxy(Billing.class).book(5).await();

    List<SpanData> callees = spans.finished("SERVER Billing.book", 2);
    assertThat(spans.finished("CLIENT Billing.book", 2).get(0).getParentSpanId())
        .isEqualTo(callees.get(1).getSpanId());
  }

  @Test
  void bothSpansOfAFailedCallHaveItsMaskedException() {
    perKey("billing").proxy(Billing.class, "ada").book(1).otherwiseEmpty().await();

    for (String side : List.of("CLIENT", "SERVER")) {
      assertThat(spans.finished(side + " Billing.book").getEvents())
          .singleElement()
          .extracting(event -> event.getAttributes().get(stringKey("exception.stacktrace")))
          .asString()
          .contains("ObservedCallsTest.book", "(masked:password)")
          .doesNotContain(PASSWORD);
    }
  }

  @Test
  void timerOfAMethodCountsEachOutcomeAcrossRestarts() {
    ActorMesh served = mesh.supervise("billing", this::billing).await();

    for (long cents : List.of(5L, -5L, 1L, 0L, 5L, 5L)) {
      served.proxy(Billing.class).book(cents).otherwiseEmpty().await();
    }
    DeliveryOptions unknown = new DeliveryOptions().addHeader("action", "whatever");
    served.ask(0, null, Object.class, unknown).otherwiseEmpty().await();

    assertThat(List.of(calls("succeeded"), calls("refused"), calls("failed")))
        .containsExactly(3L, 1L, 2L);
    assertThat(meters.get("vertx.mesh.calls").timers()).hasSize(3);
    spans.finished("SERVER Billing.book", 6);
  }

  @Test
  void eachRunOfAJobIsATraceAndIsTimed() {
    Billing billing = mesh.supervise("billing", this::billing).await().proxy(Billing.class);
    AtomicInteger cents = new AtomicInteger(2);
    ScheduledJob job =
        mesh.schedule(
                "fees",
                "0 0 29 2 *",
                run -> vertx.timer(1).compose(due -> billing.book(cents.getAndDecrement())))
            .await();

    inATrace(() -> job.trigger().compose(first -> job.trigger()));

    List<SpanData> runs = spans.finished("CONSUMER run fees", 2);
    assertThat(runs).noneMatch(run -> run.getParentSpanContext().isValid());
    assertThat(runs).extracting(run -> run.getEvents().size()).containsExactly(0, 1);
    assertThat(tag(runs.get(0), "vertx.mesh.name")).isEqualTo("fees");
    assertThat(spans.finished("CLIENT Billing.book", 2))
        .extracting(SpanData::getParentSpanId)
        .containsExactly(runs.get(0).getSpanId(), runs.get(1).getSpanId());
    assertThat(meters.get("vertx.mesh.job.duration").tag("mesh", "fees").timer().count())
        .isEqualTo(2);
  }
}
