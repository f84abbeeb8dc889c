package dev.vertxmesh.proc.entity;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.StoreMessages.Backlog;
import dev.vertxmesh.protocol.StoreMessages.FailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ListFailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ResolveCall;
import dev.vertxmesh.protocol.StoreMessages.StoreReport;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Function;

/** The stores of durable entities that one Vert.x instance uses, for operators. Thread-safe. */
public final class StoreMonitors implements Shareable {

  private final Vertx vertx;
  private final Set<StoreMonitor> monitors = new CopyOnWriteArraySet<>();

  /** What removes the gauges of each name. Several stores may report the same name. */
  private final Map<String, Runnable> gauges = new HashMap<>();

  private volatile Map<String, StoreReport> byName = Map.of();

  private StoreMonitors(Vertx vertx) {
    this.vertx = vertx;
  }

  public static StoreMonitors of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, StoreMonitors>getLocalMap(StoreMonitors.class.getName())
        .computeIfAbsent("", absent -> new StoreMonitors(vertx));
  }

  synchronized void onChanged(StoreMonitor monitor, boolean isUsed, AgentMetrics metrics) {
    if (isUsed) {
      monitors.add(monitor);
    } else {
      monitors.remove(monitor);
    }
    byName = StoreReport.byName(reports());
    for (String name : List.copyOf(gauges.keySet())) {
      if (!byName.containsKey(name)) {
        gauges.remove(name).run();
      }
    }
    for (String name : byName.keySet()) {
      gauges.computeIfAbsent(name, first -> metrics.storedCalls(name, () -> backlogOf(name)));
    }
  }

  private Optional<Backlog> backlogOf(String name) {
    return Optional.ofNullable(byName.get(name)).flatMap(report -> report.backlogOf(name));
  }

  public List<StoreReport> reports() {
    return monitors.stream().map(StoreMonitor::report).toList();
  }

  public Future<FailingCalls> failing(ListFailingCalls query) {
    return on(query.store(), monitor -> monitor.failing(query.name()));
  }

  public Future<Void> resolve(ResolveCall request) {
    return on(request.store(), monitor -> monitor.resolve(request));
  }

  private <T> Future<T> on(String store, Function<StoreMonitor, Future<T>> task) {
    for (StoreMonitor monitor : monitors) {
      if (monitor.id().equals(store)) {
        return Scheduler.call(
            monitor.loop(), Scheduler.of(vertx).currentExecutor(), () -> task.apply(monitor));
      }
    }
    return Future.failedFuture(ErrorCode.NOT_FOUND.because("this JVM does not use that store"));
  }
}
