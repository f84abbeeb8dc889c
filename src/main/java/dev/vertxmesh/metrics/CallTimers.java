package dev.vertxmesh.metrics;

import dev.vertxmesh.metrics.MeshMetric.Label;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.AgentMetrics.CallMetrics;
import dev.vertxmesh.runtime.AgentMetrics.CallOutcome;
import dev.vertxmesh.settings.UserText;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The timers of typed calls in one registry. The verticles of a name share them. They outlive the
 * last one for a while, so that a restart does not hide the call that has caused it. Thread-safe.
 */
final class CallTimers {

  private static final Duration RETENTION = Duration.ofMinutes(1);

  private final MeterRegistry registry;
  private final Map<String, OfName> byName = new HashMap<>();

  CallTimers(MeterRegistry registry) {
    this.registry = registry;
  }

  CallMetrics open(Vertx vertx, String name) {
    return open(name, task -> Contexts.after(Contexts.eventBus(vertx), RETENTION, task));
  }

  /** Counts one more verticle of that name, which must close the result once. */
  synchronized CallMetrics open(String name, Executor afterRetention) {
    OfName timers = byName.computeIfAbsent(name, first -> new OfName(name, afterRetention));
    timers.verticles++;
    timers.opened++;
    return timers;
  }

  private final class OfName implements CallMetrics {

    private final String name;
    private final Executor afterRetention;
    private final MeterGroup group;
    private final Map<String, Map<CallOutcome, Timer>> byMethod = new ConcurrentHashMap<>();

    // Guarded by the enclosing instance
    private int verticles;
    private long opened;
    private boolean expiring;

    OfName(String name, Executor afterRetention) {
      this.name = name;
      this.afterRetention = afterRetention;
      this.group = new MeterGroup(registry, Tags.of(Label.MESH.text(), name));
    }

    @Override
    public void record(String method, CallOutcome outcome, long nanos) {
      Map<CallOutcome, Timer> timers = byMethod.get(method);
      Timer timer = (timers == null ? register(method) : timers).get(outcome);
      if (timer != null) {
        timer.record(nanos, TimeUnit.NANOSECONDS);
      }
    }

    /** Returns no timers for a call that completes after they were removed. */
    private Map<CallOutcome, Timer> register(String method) {
      synchronized (CallTimers.this) {
        return byName.get(name) == this ? byMethod.computeIfAbsent(method, this::timers) : Map.of();
      }
    }

    private Map<CallOutcome, Timer> timers(String method) {
      Map<CallOutcome, Timer> timers = new EnumMap<>(CallOutcome.class);
      for (CallOutcome outcome : CallOutcome.values()) {
        timers.put(
            outcome,
            group.timer(
                MeshMetric.CALLS,
                Label.METHOD.text(),
                method,
                Label.OUTCOME.text(),
                UserText.of(outcome)));
      }
      return timers;
    }

    @Override
    public void close() {
      synchronized (CallTimers.this) {
        verticles--;
        expireIfUnused();
      }
    }

    private void expireIfUnused() {
      if (verticles == 0 && !expiring) {
        expiring = true;
        long openedBefore = opened;
        afterRetention.execute(() -> onExpired(openedBefore));
      }
    }

    private void onExpired(long openedBefore) {
      synchronized (CallTimers.this) {
        expiring = false;
        if (opened == openedBefore) {
          byName.remove(name);
          group.removeAll();
        } else {
          expireIfUnused();
        }
      }
    }
  }
}
