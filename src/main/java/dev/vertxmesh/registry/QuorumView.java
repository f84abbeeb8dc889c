package dev.vertxmesh.registry;

import dev.vertxmesh.registry.Membership.Registration;
import java.util.List;
import java.util.Optional;

/** What every user of the {@link Quorum} may know: who votes, and who is reachable or gone. */
public interface QuorumView {

  /** Whether this node has quorum. */
  boolean holds();

  /** Names the hosts that are unreachable; empty if there are none. */
  String reason();

  /** The nodes of the voting hosts that are reachable. */
  List<String> voters();

  /** The names of the voting hosts that are unreachable, as far as this node knows them. */
  default List<String> unreachableHosts() {
    return List.of();
  }

  /**
   * Identifies the voter lists that this host has stored; "" while it is storing them. Absent on a
   * node that does not vote.
   */
  default Optional<String> roster() {
    return Optional.empty();
  }

  /**
   * The id of this node's cluster, followed by the ids of the clusters that it has absorbed. The
   * quorum does not apply to meshes of other clusters. Empty if this node does not distinguish
   * clusters.
   */
  default List<String> clusterIds() {
    return List.of();
  }

  /**
   * Whether there is proof that the host on {@code node} has exited, and so have its procs, except
   * for standalone replicas.
   */
  boolean isDead(String node);

  /** Whether the host on {@code node} has left gracefully or has restarted, and may return. */
  default boolean hasStopped(String node) {
    return false;
  }

  /** Whether the host on {@code node} was declared dead together with all its procs. */
  default boolean isForgotten(String node) {
    return isDead(node);
  }

  /**
   * The nodes whose decisions this host may have missed, because they have been absent since a time
   * when this side had no quorum. They may have formed a majority with hosts that have since
   * restarted, in which case only they know the latest records.
   */
  default List<String> unsyncedNodes() {
    return List.of();
  }

  /** Calls {@code listener} on the caller's context when the quorum state may have changed. */
  Registration watch(Runnable listener);

  /** What outlives all JVMs of an application; empty without an arbiter. */
  default Optional<DurableEntries> durableEntries() {
    return Optional.empty();
  }
}
