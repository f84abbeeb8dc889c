package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.spi.tracing.SpanKind;
import io.vertx.core.spi.tracing.TagExtractor;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingPolicy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Creates spans with the tracer of Vert.x: for each cast and ask of a batch, as if it were sent
 * individually, and for typed calls and the runs of jobs. A method that starts a span returns the
 * task that finishes it, given the failure or null.
 */
public final class MessageSpans {

  /** The tag with the name that the application has given to a mesh. */
  public static final String NAME = "vertx.mesh.name";

  public static final String KEY = "vertx.mesh.key";

  private record Tags(List<Map.Entry<String, String>> entries) implements TagExtractor<String> {

    Tags(Map<String, String> tags) {
      this(List.copyOf(tags.entrySet()));
    }

    @Override
    public int len(String request) {
      return entries.size();
    }

    @Override
    public String name(String request, int index) {
      return entries.get(index).getKey();
    }

    @Override
    public String value(String request, int index) {
      return entries.get(index).getValue();
    }
  }

  private MessageSpans() {}

  public static boolean isEnabled(Context context) {
    return tracerOf(context) != null;
  }

  private static VertxTracer<?, ?> tracerOf(Context context) {
    return ((ContextInternal) context).tracer();
  }

  /**
   * Starts the sender's span before a message is routed, which may continue on another context. It
   * changes {@code options}, so that they carry the trace and start no second span.
   */
  public static Consumer<Throwable> send(
      Context caller, String name, Map<String, String> tags, DeliveryOptions options) {
    MultiMap headers = MultiMap.caseInsensitiveMultiMap();
    Optional.ofNullable(options.getHeaders()).ifPresent(headers::addAll);
    TracingPolicy policy =
        Objects.requireNonNullElse(options.getTracingPolicy(), TracingPolicy.PROPAGATE);
    options.setHeaders(headers).setTracingPolicy(TracingPolicy.IGNORE);
    return policy == TracingPolicy.IGNORE
        ? failure -> {}
        : send(tracerOf(caller), caller, name, new Tags(tags), policy, headers);
  }

  private static <S> Consumer<Throwable> send(
      VertxTracer<?, S> tracer,
      Context caller,
      String name,
      Tags tags,
      TracingPolicy policy,
      MultiMap headers) {
    S span = tracer.sendRequest(caller, SpanKind.RPC, policy, name, name, headers::set, tags);
    return failure -> {
      if (span != null) {
        tracer.receiveResponse(caller, null, span, failure, TagExtractor.empty());
      }
    };
  }

  /** Runs {@code work} within the receiver's span, which lasts until the work completes. */
  public static void receive(
      Context context, String name, MultiMap headers, Supplier<Future<?>> work) {
    ((ContextInternal) context)
        .duplicate()
        .dispatch(
            turn -> {
              Consumer<Throwable> span = serve(name, Map.of(), headers);
              work.get().onComplete(result -> span.accept(result.cause()));
            });
  }

  /** Starts the receiver's span on the current context, which must belong to this message alone. */
  public static Consumer<Throwable> serve(String name, Map<String, String> tags, MultiMap headers) {
    Context unit = Vertx.currentContext();
    return receive(
        tracerOf(unit), unit, SpanKind.RPC, TracingPolicy.PROPAGATE, name, new Tags(tags), headers);
  }

  /** Starts a new trace on the current context, which must belong to this work alone. */
  public static Consumer<Throwable> beginTrace(String name, Map<String, String> tags) {
    Context unit = Vertx.currentContext();
    return receive(
        tracerOf(unit),
        unit,
        SpanKind.MESSAGING,
        TracingPolicy.ALWAYS,
        name,
        new Tags(tags),
        List.of());
  }

  private static <S> Consumer<Throwable> receive(
      VertxTracer<S, ?> tracer,
      Context unit,
      SpanKind kind,
      TracingPolicy policy,
      String name,
      Tags tags,
      Iterable<Map.Entry<String, String>> headers) {
    S span = tracer.receiveRequest(unit, kind, policy, name, name, headers, tags);
    return failure -> {
      if (span != null) {
        tracer.sendResponse(unit, null, span, failure, TagExtractor.empty());
      }
    };
  }
}
