package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.spi.tracing.SpanKind;
import io.vertx.core.spi.tracing.TagExtractor;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingPolicy;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Traces each cast and ask of a batch with the tracer of Vert.x, as if it were sent individually.
 */
public final class MessageSpans {

  private MessageSpans() {}

  public static boolean isEnabled(Context context) {
    return ((ContextInternal) context).tracer() != null;
  }

  /**
   * Starts the sender's span, and adds its trace to {@code headers}.
   *
   * @return finishes the span, given the failure or null
   */
  public static Consumer<Throwable> send(
      Context caller, String name, TracingPolicy policy, MultiMap headers) {
    VertxTracer<?, ?> tracer = ((ContextInternal) caller).tracer();
    return send(tracer, caller, name, policy, headers);
  }

  private static <S> Consumer<Throwable> send(
      VertxTracer<?, S> tracer,
      Context caller,
      String name,
      TracingPolicy policy,
      MultiMap headers) {
    S span =
        tracer.sendRequest(
            caller, SpanKind.RPC, policy, name, name, headers::set, TagExtractor.empty());
    return failure -> {
      if (span != null) {
        tracer.receiveResponse(caller, null, span, failure, TagExtractor.empty());
      }
    };
  }

  /** Runs {@code work} within the receiver's span, which lasts until the work completes. */
  public static void receive(
      Context context, String name, MultiMap headers, Supplier<Future<?>> work) {
    ContextInternal spanContext = ((ContextInternal) context).duplicate();
    VertxTracer<?, ?> tracer = spanContext.tracer();
    spanContext.dispatch(turn -> receive(tracer, spanContext, name, headers, work));
  }

  private static <S> void receive(
      VertxTracer<S, ?> tracer,
      Context spanContext,
      String name,
      MultiMap headers,
      Supplier<Future<?>> work) {
    S span =
        tracer.receiveRequest(
            spanContext,
            SpanKind.RPC,
            TracingPolicy.PROPAGATE,
            name,
            name,
            headers,
            TagExtractor.empty());
    Future<?> done = work.get();
    if (span != null) {
      done.onComplete(
          result ->
              tracer.sendResponse(spanContext, null, span, result.cause(), TagExtractor.empty()));
    }
  }
}
