package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Requests that wait until the ranks of a mesh reach a status, or one of them has terminated. */
public final class StatusWaiters {

  private record PendingStatus(Status minimum, Promise<StateReport> answer) {}

  private final Scheduler scheduler;
  private final Function<String, StateReport> present;
  private final Map<String, List<PendingStatus>> waiters = new HashMap<>();

  public StatusWaiters(Scheduler scheduler, Function<String, StateReport> present) {
    this.scheduler = scheduler;
    this.present = present;
  }

  /** Completes with the mesh's states once they satisfy the request, or fails at its timeout. */
  public Future<StateReport> await(WaitStatus question) {
    StateReport now = present.apply(question.mesh());
    if (isSatisfied(now, question.status())) {
      return Future.succeededFuture(now);
    }
    PendingStatus waiter = new PendingStatus(question.status(), Promise.promise());
    waiters.computeIfAbsent(question.mesh(), first -> new ArrayList<>()).add(waiter);
    long timer = scheduler.after(question.timeout(), () -> onTimeout(question, waiter));
    return waiter.answer().future().onComplete(done -> scheduler.cancel(timer));
  }

  /** Answers the requests whose wait for {@code mesh} is over; called after each change. */
  public void changed(String mesh) {
    if (waiters.containsKey(mesh)) {
      StateReport now = present.apply(mesh);
      List<PendingStatus> over =
          waiters.get(mesh).stream().filter(waiter -> isSatisfied(now, waiter.minimum())).toList();
      over.forEach(waiter -> remove(mesh, waiter));
      over.forEach(waiter -> waiter.answer().tryComplete(now));
    }
  }

  private void onTimeout(WaitStatus question, PendingStatus waiter) {
    remove(question.mesh(), waiter);
    String message =
        "mesh '%s' did not reach %s here within %s ms"
            .formatted(question.mesh(), question.status().text(), question.timeout().toMillis());
    waiter.answer().tryFail(ErrorCode.UNAVAILABLE.because(message));
  }

  private void remove(String mesh, PendingStatus waiter) {
    waiters.computeIfPresent(
        mesh,
        (name, all) -> {
          all.remove(waiter);
          return all.isEmpty() ? null : all;
        });
  }

  private static boolean isSatisfied(StateReport now, Status least) {
    boolean anyTerminated =
        now.states().stream().anyMatch(rank -> rank.state().status().isTerminated());
    boolean allReached =
        now.states().stream()
            .map(rank -> rank.state().status())
            .allMatch(status -> status.reaches(least) || status.isTerminated());
    return !now.known() || allReached || (anyTerminated && !least.isTerminating());
  }
}
