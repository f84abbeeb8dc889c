package dev.vertxmesh;

import dev.vertxmesh.application.client.typed.TypedInterface.Operation;
import dev.vertxmesh.metrics.ApplicationMeters;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.protocol.RemoteFailure;
import dev.vertxmesh.runtime.AgentMetrics.CallMetrics;
import dev.vertxmesh.runtime.AgentMetrics.CallOutcome;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Shows the typed calls that one verticle serves to the application's tracer and registry. */
final class CallMonitor {

  /** One call that has begun. */
  interface Observation {

    Observation NONE = (outcome, failure) -> {};

    /** Ends the call, on any thread. The failure is null if there is none to show. */
    void end(CallOutcome outcome, Throwable failure);
  }

  private final Caller actor;
  private final boolean traced;
  private final CallMetrics metrics;

  private CallMonitor(Caller actor, boolean traced, CallMetrics metrics) {
    this.actor = actor;
    this.traced = traced;
    this.metrics = metrics;
  }

  /** The monitor of a verticle until it is undeployed; empty without a tracer or a registry. */
  static Optional<CallMonitor> of(Context context, Caller actor) {
    Vertx vertx = context.owner();
    CallMetrics metrics = ApplicationMeters.of(vertx).calls(vertx, actor.givenName());
    if (metrics != CallMetrics.NONE) {
      CloseHooks.onClose(context, metrics::close);
    }
    boolean traced = MessageSpans.isEnabled(context);
    return traced || metrics != CallMetrics.NONE
        ? Optional.of(new CallMonitor(actor, traced, metrics))
        : Optional.empty();
  }

  /** Begins a call on the context of its message, whose further work then belongs to its span. */
  Observation begin(Operation operation, Message<?> message) {
    String method = operation.toString();
    Consumer<Throwable> span =
        traced
            ? MessageSpans.serve(
                method, Map.of(MessageSpans.NAME, actor.givenName()), message.headers())
            : null;
    long began = System.nanoTime();
    return (outcome, failure) -> {
      metrics.record(method, outcome, System.nanoTime() - began);
      if (span != null) {
        span.accept(failure == null ? null : masked(failure));
      }
    };
  }

  private Throwable masked(Throwable failure) {
    Secrets secrets = actor.secrets();
    return secrets == Secrets.NONE
        ? failure
        : new RemoteFailure(RemoteFailure.describe(failure, secrets));
  }
}
