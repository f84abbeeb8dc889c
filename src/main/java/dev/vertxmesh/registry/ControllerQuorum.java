package dev.vertxmesh.registry;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;

/** What controllers ask of the {@link Quorum}: whether they may act, and which nodes are fenced. */
public interface ControllerQuorum extends QuorumView {

  /** Whether this node has quorum, and its own vote counts, so that another node may be lost. */
  default boolean hasVote() {
    return holds();
  }

  /**
   * What this node knows about the hosts of procs. The quorum of an application does not tell that,
   * because it takes every member without a vote in it for fenced.
   */
  default ControllerQuorum ofHosts() {
    return this;
  }

  /**
   * Whether a majority confirms this node after the call, which proves that it was not partitioned
   * when it made its earlier writes.
   */
  default Future<Boolean> confirm() {
    return Future.succeededFuture(holds());
  }

  /** The name of the application whose JVMs alone form this quorum; otherwise "". */
  default String application() {
    return "";
  }

  /**
   * For how long the host on {@code node} has certainly been without quorum: its procs with fast
   * failover are dead, and its controllers renew no lease. Empty if that is not certain.
   */
  Optional<Duration> fencedFor(String node);

  /**
   * Whether the host on {@code node} is known to kill its procs with fast failover when its quorum
   * expires. If not, their leases have to expire before they are replaced.
   */
  default boolean fencesItself(String node) {
    return false;
  }

  /** Whether controllers on {@code node} may still act, although it has left the cluster. */
  default boolean mayStillControl(String node) {
    return false;
  }

  /** The source of fencing tokens; empty without an arbiter. */
  default Optional<TokenCeiling> tokenCeiling() {
    return Optional.empty();
  }

  /** Reports whether a mesh is down because its verticle keeps failing. A standby may do better. */
  default void onFailing(String mesh, boolean isFailing) {}

  /** Refreshes the quorum state from the current membership. */
  Future<?> review();
}
