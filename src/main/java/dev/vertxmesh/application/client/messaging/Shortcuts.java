package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;

/**
 * Decides whether a caller may fill an inbox in this JVM from its own thread. Such a message must
 * not overtake a routed one, so each routed call occupies the lane of its rank or its key until it
 * has an outcome. Thread-safe.
 */
final class Shortcuts {

  private static final int LANES = 1024;

  /** The lane of the calls that may reach any rank. */
  private static final int ANY_RANK = 0;

  private final AtomicIntegerArray routed = new AtomicIntegerArray(1 + LANES);

  /** By what the calls in the lanes have chosen their ranks. */
  private record Basis(ActorMessenger mesh, long era, int size) {}

  private volatile Basis basis = new Basis(null, 0, 0);

  /**
   * The lane of a call. After a change of the mesh, an earlier key may reach another rank.
   *
   * @param mesh null if it is unknown
   * @param keyId null unless the mesh has a table of keys
   */
  int laneOf(ActorMessenger mesh, Ranks ranks, String keyId) {
    if (mesh == null || (keyId == null && ranks.size() != 1)) {
      return ANY_RANK;
    }
    Basis known = basis;
    int size = mesh.destination().size();
    if (known.mesh() != mesh || known.era() != mesh.era() || known.size() != size) {
      if (IntStream.rangeClosed(1, LANES).anyMatch(lane -> routed.get(lane) > 0)) {
        return ANY_RANK;
      }
      basis = new Basis(mesh, mesh.era(), size);
    }
    return 1 + Math.floorMod(keyId == null ? ranks.first() : keyId.hashCode(), LANES);
  }

  boolean isFree(int lane) {
    return lane != ANY_RANK && routed.get(lane) == 0 && routed.get(ANY_RANK) == 0;
  }

  void enter(int lane) {
    routed.incrementAndGet(lane);
  }

  void leave(int lane) {
    routed.decrementAndGet(lane);
  }
}
