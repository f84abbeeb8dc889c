package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.proc.ProcAgent;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class TracingTest {

  private final InMemorySpanExporter spans = InMemorySpanExporter.create();
  private Vertx vertx;

  /** Answers, unless it is told to throw. */
  public static class Echo extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(
              MeshContext.of(context).inbox(),
              message -> {
                if (message.body().equals("throw")) {
                  throw new IllegalStateException("told to");
                }
                message.reply(message.body());
              })
          .completion();
    }
  }

  @BeforeEach
  void start() throws TimeoutException {
    GlobalOpenTelemetry.resetForTest();
    OpenTelemetrySdk.builder()
        .setTracerProvider(
            SdkTracerProvider.builder().addSpanProcessor(SimpleSpanProcessor.create(spans)).build())
        .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
        .buildAndRegisterGlobal();
    ClusterOptions options =
        new ClusterOptions()
            .clusterName("traced-" + UUID.randomUUID())
            .ephemeralPort()
            .members(List.of())
            .networkInterface("127.0.0.1");
    options.tracing = true;
    vertx = await(ClusteredVertx.start(options));
    JsonObject name = new JsonObject().put("mesh.proc.name", "traced");
    await(vertx.deployVerticle(new ProcAgent(), new DeploymentOptions().setConfig(name)));
  }

  @AfterEach
  void close() throws TimeoutException {
    await(vertx.close());
    GlobalOpenTelemetry.resetForTest();
  }

  private static <T> T await(Future<T> future) throws TimeoutException {
    return future.await(60, TimeUnit.SECONDS);
  }

  @Test
  @DisplayName("asks and casts create spans named after their mesh, which propagate to the actor")
  void messages() throws TimeoutException {
    ActorMesh scores =
        await(
            Mesh.create(vertx)
                .procs("pool", "traced")
                .compose(pool -> pool.spawn(ActorSpec.of("scores", Echo.class))));
    await(scores.ask("hello"));
    await(scores.cast("hello"));
    Awaitility.await().untilAsserted(() -> assertThat(names()).hasSize(8));
    assertThat(names())
        .containsExactlyInAnyOrder(
            "CLIENT ask scores",
            "SERVER ask scores",
            "CLIENT scores",
            "SERVER scores",
            "CLIENT cast scores",
            "SERVER cast scores",
            "CLIENT scores",
            "SERVER scores");
    assertThat(spans.getFinishedSpanItems())
        .extracting(SpanData::getTraceId)
        .as("one trace for the ask, one for the cast")
        .containsOnly(traceOf("ask scores"), traceOf("cast scores"));
  }

  @Test
  @DisplayName("a failure names the trace in which it happened, and the restart belongs to it")
  void failure() throws TimeoutException {
    BlockingQueue<MeshEvent> failures = new LinkedBlockingQueue<>();
    ActorMesh scores =
        await(
            Mesh.create(vertx)
                .procs("pool", "traced")
                .compose(
                    pool ->
                        pool.spawn(
                            ActorSpec.of("scores", Echo.class)
                                .restart(Restart.onFailure())
                                .onFailure(failures::add))));
    await(scores.cast("throw"));
    Awaitility.await().untilAsserted(() -> assertThat(names()).contains("INTERNAL restart scores"));
    String trace = failures.remove().cause().trace().orElseThrow();
    assertThat(trace).contains(traceOf("cast scores"));
    assertThat(spans.getFinishedSpanItems())
        .filteredOn(span -> span.getName().equals("restart scores"))
        .singleElement()
        .satisfies(
            restart -> {
              assertThat(trace).contains(restart.getTraceId(), restart.getParentSpanId());
              assertThat(restart.getEndEpochNanos()).isGreaterThan(restart.getStartEpochNanos());
            });
  }

  private String traceOf(String name) {
    return spans.getFinishedSpanItems().stream()
        .filter(span -> span.getName().equals(name) && span.getKind() == SpanKind.CLIENT)
        .findFirst()
        .orElseThrow()
        .getTraceId();
  }

  private List<String> names() {
    return spans.getFinishedSpanItems().stream()
        .map(span -> span.getKind() + " " + span.getName())
        .toList();
  }
}
