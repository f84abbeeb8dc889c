package dev.vertxmesh.registry;

import dev.vertxmesh.registry.Membership.Registration;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Decides which side of a network partition may start ranks and fail over controllers. */
public interface Quorum {

  /**
   * What this node knows about the hosts of procs. The quorum of an application does not tell that,
   * because it takes every member without a vote in it for fenced.
   */
  default Quorum ofHosts() {
    return this;
  }

  /** Whether this node has quorum. */
  boolean holds();

  /** Whether this node has quorum, and its own vote counts, so that another node may be lost. */
  default boolean hasVote() {
    return holds();
  }

  /**
   * Whether a majority confirms this node after the call, which proves that it was not partitioned
   * when it made its earlier writes.
   */
  default Future<Boolean> confirm() {
    return Future.succeededFuture(holds());
  }

  /** Names the hosts that are unreachable; empty if there are none. */
  String reason();

  /** The nodes of the voting hosts that are reachable. */
  List<String> voters();

  /** The nodes of the reachable hosts that can be part of a majority. */
  default List<String> replicas() {
    return voters();
  }

  /**
   * Identifies the voter lists that this host has stored; "" while it is storing them. Absent while
   * the cluster follows the rule of the first two releases, whose hosts have no replica.
   */
  default Optional<String> roster() {
    return Optional.empty();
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
   * up its vote. The older rule would let its store and controllers act without a majority.
   */
  default Registration keepVotingRules() {
    return () -> {};
  }

  /** The names of the voting hosts that are unreachable, as far as this node knows them. */
  default List<String> unreachableHosts() {
    return List.of();
  }

  /**
   * The nodes whose decisions this host may have missed, because they have been absent since a time
   * when this side had no quorum. They may have formed a majority with hosts that have since
   * restarted, in which case only they know the latest records.
   */
  default List<String> unsyncedNodes() {
    return List.of();
  }

  /**
   * The id of this node's cluster, followed by the ids of the clusters that it has absorbed. The
   * quorum does not apply to meshes of other clusters. Empty if this node does not distinguish
   * clusters.
   */
  default List<String> clusterIds() {
    return List.of();
  }

  /** The name of the application whose JVMs alone form this quorum; otherwise "". */
  default String application() {
    return "";
  }

  /** Reports the meshes that this JVM offers, by which it recognizes its unnamed peers. */
  default void onOffered(Set<String> meshes) {}

  /** Whether {@code id} names another cluster than the one with these {@link #clusterIds}. */
  static boolean isForeign(String id, List<String> clusterIds) {
    return !clusterIds.isEmpty() && !clusterIds.contains(id);
  }

  /**
   * Reports the clusters of the meshes that were on this host's disk at its start. If the disk had
   * no voter list, the meshes are a restored backup, and this cluster absorbs those clusters.
   */
  default void onStoredMeshes(List<String> clusterIds) {}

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

  /**
   * Whether an arbiter has given the application to JVMs that this one cannot reach. Asks then fail
   * at once, with the {@link #reason}. Cheap, and safe from any thread.
   */
  default boolean isStandby() {
    return false;
  }

  /** Reports whether a mesh is down because its verticle keeps failing. A standby may do better. */
  default void onFailing(String mesh, boolean isFailing) {}

  /** What outlives all JVMs of an application; empty without an arbiter. */
  default Optional<DurableEntries> durableEntries() {
    return Optional.empty();
  }

  /** Admits the JVMs that wait to join, because this one is leaving. Succeeds within seconds. */
  default Future<Void> prepareHandover() {
    return Future.succeededFuture();
  }

  /** Refreshes the quorum state from the current membership. */
  Future<?> review();

  /** Calls {@code listener} on the caller's context when the quorum state may have changed. */
  Registration watch(Runnable listener);
}
