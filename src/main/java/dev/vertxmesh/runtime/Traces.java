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
 * The tracing support of agents, which does nothing unless this JVM exports traces. A trace is
 * identified by its W3C {@code traceparent}.
 */
public final class Traces {

  private static final int PARTS = 4;

  private static volatile boolean enabled;

  private Traces() {}

  /** Enables tracing in this JVM. Requires OpenTelemetry on the class path. */
  public static void begin() {
    enabled = true;
  }

  /** The trace of the message that this thread handles, if it has one. */
  public static Optional<String> current() {
    return enabled ? Reporter.current() : Optional.empty();
  }

  /**
   * Records the restart of ranks with their downtime, in the {@code trace} of their termination.
   */
  public static void restarted(
      String mesh, String ranks, Duration downtime, Optional<String> trace) {
    if (enabled) {
      Reporter.restarted(mesh, ranks, downtime, trace);
    }
  }

  /** Load this class only if tracing is enabled. */
  private static final class Reporter {

    static Optional<String> current() {
      SpanContext span = Span.current().getSpanContext();
      return span.isValid()
          ? Optional.of("00-%s-%s-01".formatted(span.getTraceId(), span.getSpanId()))
          : Optional.empty();
    }

    static void restarted(String mesh, String ranks, Duration downtime, Optional<String> trace) {
      long now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
      SpanBuilder span =
          GlobalOpenTelemetry.getTracer("dev.vertxmesh")
              .spanBuilder("restart " + mesh)
              .setAttribute("mesh.ranks", ranks)
              .setStartTimestamp(now - downtime.toNanos(), TimeUnit.NANOSECONDS);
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
