package dev.vertxmesh.node;

import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.tracing.opentelemetry.OpenTelemetryTracingFactory;
import java.time.Duration;
import java.util.List;

/** An application's own OpenTelemetry SDK, which keeps its spans in memory. */
final class RecordedSpans {

  private final InMemorySpanExporter exporter = InMemorySpanExporter.create();

  VertxBuilder tracedVertx() {
    OpenTelemetrySdk sdk =
        OpenTelemetrySdk.builder()
            .setTracerProvider(
                SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                    .build())
            .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
            .build();
    return Vertx.builder().withTracer(new OpenTelemetryTracingFactory(sdk));
  }

  List<SpanData> all() {
    return exporter.getFinishedSpanItems();
  }

  /** The kind and the name, as in "CLIENT Billing.book". */
  static String title(SpanData span) {
    return span.getKind() + " " + span.getName();
  }

  /** Waits until that many spans with this title have finished. */
  List<SpanData> finished(String title, int count) {
    return await(title)
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> all().stream().filter(span -> title(span).equals(title)).toList(),
            found -> found.size() == count);
  }

  SpanData finished(String title) {
    return finished(title, 1).get(0);
  }
}
