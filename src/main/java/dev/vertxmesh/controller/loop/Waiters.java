package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.PlanLoop.Condition;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The callers that wait for a condition of a mesh. */
public final class Waiters {

  private record Waiter(
      Condition condition, List<Plan.Failure> failures, Promise<Boolean> result) {}

  private final Scheduler scheduler;
  private final Map<Promise<Boolean>, Waiter> waiters = new LinkedHashMap<>();
  private Optional<Throwable> referral = Optional.empty();
  private boolean closed;

  Waiters(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  Future<Boolean> add(Condition condition, Duration deadline) {
    if (referral.isPresent()) {
      return Future.failedFuture(referral.get());
    }
    Waiter waiter = new Waiter(condition, new ArrayList<>(), Promise.promise());
    if (closed) {
      finish(waiter);
      return waiter.result().future();
    }
    waiters.put(waiter.result(), waiter);
    long timer = scheduler.after(deadline, () -> finish(waiter));
    return waiter
        .result()
        .future()
        .andThen(
            done -> {
              scheduler.cancel(timer);
              waiters.remove(waiter.result());
            });
  }

  void add(List<Plan.Failure> failures) {
    waiters.values().forEach(waiter -> waiter.failures().addAll(failures));
  }

  void check() {
    List.copyOf(waiters.values()).forEach(Waiters::check);
  }

  private static void check(Waiter waiter) {
    try {
      if (waiter.condition().holds(waiter.failures())) {
        waiter.result().tryComplete(true);
      }
    } catch (RequestRejectedException rejected) {
      waiter.result().tryFail(rejected);
    }
  }

  private static void finish(Waiter waiter) {
    check(waiter);
    waiter.result().tryComplete(false);
  }

  /** Fails all current and future waiters. */
  public void failAll(Throwable cause) {
    referral = Optional.of(cause);
    List.copyOf(waiters.values()).forEach(waiter -> waiter.result().tryFail(cause));
  }

  void close() {
    closed = true;
    List.copyOf(waiters.values()).forEach(Waiters::finish);
  }
}
