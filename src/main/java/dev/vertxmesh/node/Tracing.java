package dev.vertxmesh.node;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.runtime.Traces;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.AutoConfiguredOpenTelemetrySdk;
import io.vertx.core.Context;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.spi.VertxTracerFactory;
import io.vertx.core.spi.tracing.SpanKind;
import io.vertx.core.spi.tracing.TagExtractor;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingOptions;
import io.vertx.core.tracing.TracingPolicy;
import io.vertx.tracing.opentelemetry.OpenTelemetryOptions;
import io.vertx.tracing.opentelemetry.OpenTelemetryTracingFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map.Entry;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.slf4j.Logger;

/**
 * Vert.x's OpenTelemetry tracing, with the spans of actor messages named after their mesh. Load
 * this class only if vertx-opentelemetry is on the class path.
 */
final class Tracing implements VertxTracerFactory {

  /**
   * Makes OpenTelemetry read its usual variables, {@code OTEL_…}, unless the application set it.
   */
  private static final String AUTOCONFIGURE_PROPERTY = "otel.java.global-autoconfigure.enabled";

  private static final String PROTOCOL = "otel.exporter.otlp.protocol";
  private static final String AUTOCONFIGURE =
      "io/opentelemetry/sdk/autoconfigure/AutoConfiguredOpenTelemetrySdk.class";

  /** Where versions of OpenTelemetry look for a gRPC client. */
  private static final List<String> GRPC_SENDERS =
      List.of(
          "META-INF/services/io.opentelemetry.exporter.internal.grpc.GrpcSenderProvider",
          "META-INF/services/io.opentelemetry.sdk.common.export.GrpcSenderProvider");

  private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(3);
  private static final Logger LOG = StderrLogging.logger(Tracing.class);

  private Tracing() {}

  /** Installs the tracer; only a proc can be sure that no application has set OpenTelemetry up. */
  static void install(VertxBuilder builder, VertxOptions options, boolean isProc) {
    preferHttp();
    if (System.getProperty(AUTOCONFIGURE_PROPERTY) == null) {
      if (isProc && isOnClassPath(AUTOCONFIGURE)) {
        OwnSdk.start()
            .ifPresent(
                flush -> Runtime.getRuntime().addShutdownHook(new Thread(flush, "mesh-traces")));
      } else {
        System.setProperty(AUTOCONFIGURE_PROPERTY, "true");
      }
    }
    options.setTracingOptions(new OpenTelemetryOptions());
    builder.withTracer(new Tracing());
    Traces.begin();
  }

  /**
   * Selects the HTTP exporter if no protocol is configured and there is no gRPC client.
   * OpenTelemetry defaults to gRPC, and would export nothing.
   */
  static void preferHttp() {
    if (System.getProperty(PROTOCOL, System.getenv("OTEL_EXPORTER_OTLP_PROTOCOL")) == null
        && GRPC_SENDERS.stream().noneMatch(Tracing::isOnClassPath)) {
      System.setProperty(PROTOCOL, "http/protobuf");
    }
  }

  private static boolean isOnClassPath(String resource) {
    return Tracing.class.getClassLoader().getResource(resource) != null;
  }

  /**
   * The SDK without its shutdown hook, which waits as long for an unresponsive collector as a host
   * waits for its proc. A class of its own, because the SDK is optional.
   */
  static final class OwnSdk {

    private OwnSdk() {}

    /**
     * Sets the global OpenTelemetry, and returns a task that exports the last spans before the
     * exit.
     */
    static Optional<Runnable> start() {
      try {
        OpenTelemetrySdk sdk =
            AutoConfiguredOpenTelemetrySdk.builder()
                .disableShutdownHook()
                .setResultAsGlobal()
                .build()
                .getOpenTelemetrySdk();
        return Optional.of(() -> flush(sdk));
      } catch (RuntimeException invalid) {
        LOG.error("cannot configure OpenTelemetry from the OTEL_ variables", invalid);
        return Optional.empty();
      }
    }

    /**
     * Closes the SDK with a timeout. It uses another thread, because the shutdown of the metric
     * reader blocks.
     */
    private static void flush(OpenTelemetrySdk sdk) {
      CompletableFuture.runAsync(sdk::close, task -> new Thread(task).start())
          .completeOnTimeout(null, FLUSH_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          .join();
    }
  }

  @Override
  public VertxTracer<?, ?> tracer(TracingOptions options) {
    return new Named<>(new OpenTelemetryTracingFactory(GlobalOpenTelemetry.get()).tracer(options));
  }

  private record Named<I, O>(VertxTracer<I, O> tracer) implements VertxTracer<I, O> {

    /** Names a span: "ask scores" for the message to a proc, and "scores" for the actor itself. */
    private static String name(Object request, String operation) {
      if (!(request instanceof Message<?> message) || message.address() == null) {
        return operation;
      }
      if (message.address().startsWith(ActorAddress.PREFIX)) {
        return ActorAddress.parse(message.address()).mesh();
      }
      String mesh = message.headers().get(Headers.MESH);
      return mesh == null ? operation : message.headers().get(Headers.ACTION) + " " + mesh;
    }

    @Override
    public <R> I receiveRequest(
        Context context,
        SpanKind kind,
        TracingPolicy policy,
        R request,
        String operation,
        Iterable<Entry<String, String>> headers,
        TagExtractor<R> tags) {
      String name = name(request, operation);
      return tracer.receiveRequest(context, kind, policy, request, name, headers, tags);
    }

    @Override
    public <R> void sendResponse(
        Context context, R response, I span, Throwable failure, TagExtractor<R> tags) {
      tracer.sendResponse(context, response, span, failure, tags);
    }

    @Override
    public <R> O sendRequest(
        Context context,
        SpanKind kind,
        TracingPolicy policy,
        R request,
        String operation,
        BiConsumer<String, String> headers,
        TagExtractor<R> tags) {
      String name = name(request, operation);
      return tracer.sendRequest(context, kind, policy, request, name, headers, tags);
    }

    @Override
    public <R> void receiveResponse(
        Context context, R response, O span, Throwable failure, TagExtractor<R> tags) {
      tracer.receiveResponse(context, response, span, failure, tags);
    }

    @Override
    public void close() {
      tracer.close();
    }
  }
}
