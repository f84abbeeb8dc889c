package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks the spawn requests that an agent is still validating, so that a stop can cancel them. A
 * stop that names an incarnation also cancels a spawn of that incarnation which arrives after it.
 */
public final class PendingSpawns {

  private static final int REMEMBERED_STOPS = 1_000;

  /** The pending spawns, each with the latest stop that cancels it. */
  private final Map<Pending, Optional<StopRanks>> pending = new LinkedHashMap<>();

  private final Deque<StopRanks> stops = new ArrayDeque<>();

  private record Pending(
      String mesh, long epoch, long incarnation, Ranks ranks, Promise<Void> settled) {
    boolean isCancelledBy(StopRanks stop) {
      return mesh.equals(stop.mesh())
          && stop.covers(epoch, incarnation)
          && ranks.intersects(stop.ranks());
    }
  }

  /** Returns the result of {@code check}, or a conflict if a stop arrives before it completes. */
  public <T> Future<T> until(
      String mesh, long epoch, long incarnation, Ranks ranks, Future<T> check) {
    Pending one = new Pending(mesh, epoch, incarnation, ranks, Promise.promise());
    pending.put(one, stops.stream().filter(one::isCancelledBy).reduce((earlier, later) -> later));
    Promise<T> outcome = Promise.promise();
    check.onComplete(
        (result, failure) -> {
          Optional<StopRanks> stop = pending.remove(one);
          if (failure == null && stop.isPresent()) {
            outcome.fail(
                ErrorCode.CONFLICT.because(
                    mesh + " was stopped before it started: " + stop.get().reason()));
          } else {
            outcome.complete(result, failure);
          }
          one.settled.complete();
        });
    return outcome.future();
  }

  /** Completes once the pending spawns of {@code mesh} have begun or were refused. */
  public Future<?> settled(String mesh) {
    return pending.isEmpty()
        ? Future.succeededFuture()
        : Future.join(
            pending.keySet().stream()
                .filter(one -> one.mesh.equals(mesh))
                .map(one -> one.settled.future())
                .toList());
  }

  public void stop(StopRanks stop) {
    pending.replaceAll((one, earlier) -> one.isCancelledBy(stop) ? Optional.of(stop) : earlier);
    if (stop.incarnation().isPresent()) {
      stops.addLast(stop);
      if (stops.size() > REMEMBERED_STOPS) {
        stops.removeFirst();
      }
    }
  }
}
