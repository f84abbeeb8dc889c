package dev.vertxmesh.registry;

import dev.vertxmesh.registry.Membership.Registration;
import java.util.Collection;
import java.util.List;

/** What the store asks of the {@link Quorum}, and reports to it. */
public interface StoreQuorum extends QuorumView {

  /** The nodes of the reachable hosts that can be part of a majority. */
  default List<String> replicas() {
    return voters();
  }

  /** Whether these nodes are a majority of every voter list in force. */
  default boolean isMajority(Collection<String> nodes) {
    List<String> voters = voters();
    return voters.stream().filter(nodes::contains).count()
        >= Math.min(voters.size(), (voters.size() + unreachableHosts().size()) / 2 + 1);
  }

  /** Whether a change of the voter list waits for {@link #onCaughtUp}. */
  default boolean awaitsCatchUp() {
    return false;
  }

  /**
   * Reports that this host has stored all revisions read from a majority under the given {@link
   * #roster}.
   */
  default void onCaughtUp(String roster) {}

  /** Reports whether this host's disk fails. Such a host is not chosen to break ties. */
  default void onDiskState(boolean failing) {}

  /**
   * Keeps the rules of a voter in force until the registration is closed, even if this host gives
   * up its vote. The rule of a node without a vote would let its store and controllers act without
   * a majority.
   */
  default Registration keepVotingRules() {
    return () -> {};
  }

  /**
   * Reports the clusters of the meshes that were on this host's disk at its start. If the disk had
   * no voter list, the meshes are a restored backup, and this cluster absorbs those clusters.
   */
  default void onStoredMeshes(List<String> clusterIds) {}
}
