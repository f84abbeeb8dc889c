package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ByRank;
import dev.vertxmesh.controller.port.PlanLoop.Condition;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The callers that wait for a condition of a mesh. */
public final class Waiters {

  private record Waiter(Condition condition, List<Plan.Failure> failures, Promise<Boolean> result) {

    Waiter(Condition condition) {
      this(condition, new ArrayList<>(), Promise.promise());
    }
  }

  private final Scheduler scheduler;
  private final Map<Promise<Boolean>, Waiter> waiters = new LinkedHashMap<>();

  /** The commands, which may depend on anything. */
  private final Set<Promise<Boolean>> commands = new LinkedHashSet<>();

  private final ByRank<Promise<Boolean>> queries = new ByRank<>();

  /** The queries whose ranks have changed since the last check. */
  private final Set<Promise<Boolean>> concerned = new LinkedHashSet<>();

  private Optional<Throwable> referral = Optional.empty();
  private boolean closed;

  Waiters(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  Future<Boolean> add(Condition condition, Duration deadline) {
    return add(new Waiter(condition), deadline, commands::add);
  }

  /** Adds a query about {@code ranks}. It is answered only from a state that is {@code stored}. */
  Future<Boolean> add(Ranks ranks, Condition condition, Duration deadline, boolean stored) {
    if (stored && referral.isEmpty() && condition.holds(List.of())) {
      return Future.succeededFuture(true);
    }
    return add(
        new Waiter(condition),
        deadline,
        result -> {
          queries.add(result, ranks);
          concerned.add(result);
        });
  }

  private Future<Boolean> add(Waiter waiter, Duration deadline, Consumer<Promise<Boolean>> index) {
    if (referral.isPresent()) {
      return Future.failedFuture(referral.get());
    }
    if (closed) {
      finish(waiter);
      return waiter.result().future();
    }
    waiters.put(waiter.result(), waiter);
    index.accept(waiter.result());
    long timer = scheduler.after(deadline, () -> finish(waiter));
    return waiter
        .result()
        .future()
        .andThen(
            done -> {
              scheduler.cancel(timer);
              waiters.remove(waiter.result());
              commands.remove(waiter.result());
              queries.remove(waiter.result());
              concerned.remove(waiter.result());
            });
  }

  int size() {
    return waiters.size();
  }

  void onPlan(Ranks changed, List<Plan.Failure> failures) {
    commands.forEach(result -> waiters.get(result).failures().addAll(failures));
    concerned.addAll(queries.of(changed));
  }

  void check() {
    List<Waiter> due =
        Stream.concat(commands.stream(), concerned.stream()).map(waiters::get).toList();
    concerned.clear();
    due.forEach(Waiters::check);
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
