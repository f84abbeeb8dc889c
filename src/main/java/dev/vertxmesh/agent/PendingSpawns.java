package dev.vertxmesh.agent;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The spawns that an agent has accepted and still checks, so that a stop can cancel them. A stop
 * that names an incarnation also cancels its spawn if that arrives later.
 */
public final class PendingSpawns {

  private static final int REMEMBERED_STOPS = 1_000;

  private final Set<Pending> pending = new LinkedHashSet<>();
  private final Deque<StopRanks> stops = new ArrayDeque<>();

  private static final class Pending {
    private final String mesh;
    private final long epoch;
    private final long incarnation;
    private final Ranks ranks;
    private final Promise<Void> settled = Promise.promise();
    private Optional<StopRanks> stop = Optional.empty();

    Pending(String mesh, long epoch, long incarnation, Ranks ranks) {
      this.incarnation = incarnation;
      this.mesh = mesh;
      this.epoch = epoch;
      this.ranks = ranks;
    }

    void apply(StopRanks request) {
      if (mesh.equals(request.mesh())
          && request.covers(epoch, incarnation)
          && ranks.intersects(request.ranks())) {
        stop = Optional.of(request);
      }
    }
  }

  /** What {@code check} says; refused as a conflict if a stop comes before it is done. */
  public <T> Future<T> until(
      String mesh, long epoch, long incarnation, Ranks ranks, Future<T> check) {
    Pending one = new Pending(mesh, epoch, incarnation, ranks);
    stops.forEach(one::apply);
    pending.add(one);
    Promise<T> outcome = Promise.promise();
    check.onComplete(
        (result, failure) -> {
          pending.remove(one);
          if (failure == null && one.stop.isPresent()) {
            outcome.fail(
                ErrorCode.CONFLICT.because(
                    mesh + " was stopped before it began: " + one.stop.get().reason()));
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
            pending.stream()
                .filter(one -> one.mesh.equals(mesh))
                .map(one -> one.settled.future())
                .toList());
  }

  public void stop(StopRanks stop) {
    pending.forEach(one -> one.apply(stop));
    if (stop.incarnation().isPresent()) {
      stops.addLast(stop);
      if (stops.size() > REMEMBERED_STOPS) {
        stops.removeFirst();
      }
    }
  }
}
