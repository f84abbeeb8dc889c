package dev.vertxmesh.runtime;

import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * What agents have to do with traces: nothing, unless this JVM reports them. A trace is named as in
 * W3C's header {@code traceparent}.
 */
public final class Traces {

  private static final int PARTS = 4;

  private static volatile boolean reported;

  private Traces() {}

  /** From now on there are traces in this JVM, which needs OpenTelemetry on its class path. */
  public static void begin() {
    reported = true;
  }

  /** The trace of the message that this thread handles, if it has one. */
  public static Optional<String> current() {
    return reported ? Reporter.current() : Optional.empty();
  }

  /**
   * Ranks of that mesh run again, and were away for so long; {@code trace} is that of their end.
   */
  public static void restarted(String mesh, String ranks, Duration away, Optional<String> trace) {
    if (reported) {
      Reporter.restarted(mesh, ranks, away, trace);
    }
  }

  /** Touch this class only where there are traces. */
  private static final class Reporter {

    static Optional<String> current() {
      SpanContext span = Span.current().getSpanContext();
      return span.isValid()
          ? Optional.of("00-%s-%s-01".formatted(span.getTraceId(), span.getSpanId()))
          : Optional.empty();
    }

    static void restarted(String mesh, String ranks, Duration away, Optional<String> trace) {
      long now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
      SpanBuilder span =
          GlobalOpenTelemetry.getTracer("dev.vertxmesh")
              .spanBuilder("restart " + mesh)
              .setAttribute("mesh.ranks", ranks)
              .setStartTimestamp(now - away.toNanos(), TimeUnit.NANOSECONDS);
      trace
          .map(text -> text.split("-", PARTS))
          .map(
              part ->
                  SpanContext.createFromRemoteParent(
                      part[1], part[2], TraceFlags.getSampled(), TraceState.getDefault()))
          .ifPresent(end -> span.setParent(Context.root().with(Span.wrap(end))));
      span.startSpan().end(now, TimeUnit.NANOSECONDS);
    }
  }
}
