package dev.vertxmesh.agent;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** The spawns that an agent has accepted and still checks, so that a stop can cancel them. */
public final class PendingSpawns {

  private final Set<Pending> pending = new HashSet<>();

  private static final class Pending {
    private final String mesh;
    private final long epoch;
    private final long incarnation;
    private final Ranks ranks;
    private Optional<StopRanks> stop = Optional.empty();

    Pending(String mesh, long epoch, long incarnation, Ranks ranks) {
      this.incarnation = incarnation;
      this.mesh = mesh;
      this.epoch = epoch;
      this.ranks = ranks;
    }
  }

  /** What {@code check} says; refused as a conflict if a stop comes before it is done. */
  public <T> Future<T> until(
      String mesh, long epoch, long incarnation, Ranks ranks, Future<T> check) {
    Pending one = new Pending(mesh, epoch, incarnation, ranks);
    pending.add(one);
    return check
        .onComplete(done -> pending.remove(one))
        .map(
            result -> {
              if (one.stop.isPresent()) {
                throw ErrorCode.CONFLICT.because(
                    mesh + " was stopped before it began: " + one.stop.get().reason());
              }
              return result;
            });
  }

  public void stop(StopRanks stop) {
    pending.stream()
        .filter(one -> one.mesh.equals(stop.mesh()) && stop.covers(one.epoch, one.incarnation))
        .filter(one -> one.ranks.intersects(stop.ranks()))
        .forEach(one -> one.stop = Optional.of(stop));
  }
}
