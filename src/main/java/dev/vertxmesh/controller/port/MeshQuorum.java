package dev.vertxmesh.controller.port;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.TokenCeiling;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/**
 * The quorum as it applies to one controller. A partitioned host may join a cluster that was formed
 * separately; the quorum of that cluster does not count for the meshes that the host already
 * controlled.
 */
public final class MeshQuorum {

  private final ControllerQuorum quorum;
  private Optional<String> clusterId;

  /** The cluster under which the mesh stays listed, although this node may be in another by now. */
  private Optional<String> pinned = Optional.empty();

  public MeshQuorum(ControllerQuorum quorum) {
    this.quorum = quorum;
    this.clusterId = quorum.clusterIds().stream().findFirst();
  }

  /**
   * Keeps the mesh listed under {@code cluster}, so that a successor also sees a change of cluster.
   */
  public void pin(Optional<String> cluster) {
    pinned = cluster;
  }

  /** The cluster that the mesh's listing names. */
  public Optional<String> listedCluster() {
    return pinned.filter(quorum.clusterIds()::contains).or(this::clusterId);
  }

  /**
   * The id of the mesh's cluster. It follows this node's cluster, unless the node has changed to a
   * cluster that has not absorbed the old one.
   */
  public Optional<String> clusterId() {
    List<String> ids = quorum.clusterIds();
    if (!isForeignTo(ids)) {
      clusterId = ids.isEmpty() ? Optional.empty() : Optional.of(ids.get(0));
    }
    return clusterId;
  }

  /** The named application to which the mesh belongs. */
  public Optional<String> application() {
    return Optional.of(quorum.application()).filter(name -> !name.isEmpty());
  }

  public boolean isForeign() {
    return clusterId.isPresent() && isForeignTo(quorum.clusterIds());
  }

  /** Other nodes see only the listed cluster, so that is the one which they absorb. */
  private boolean isForeignTo(List<String> ids) {
    return clusterId.filter(id -> Quorum.isForeign(id, ids)).isPresent()
        && pinned.filter(ids::contains).isEmpty();
  }

  public boolean holds() {
    return quorum.holds() && !isForeign();
  }

  /** Whether the quorum is missing although all voters are reachable, as under overload. */
  public boolean awaitsConfirmation() {
    return !quorum.holds() && !isForeign() && quorum.unreachableHosts().isEmpty();
  }

  /** The source of fencing tokens; empty without an arbiter. */
  public Optional<TokenCeiling> tokenCeiling() {
    return quorum.tokenCeiling();
  }

  /** What outlives all JVMs of an application; empty without an arbiter. */
  public Optional<DurableEntries> durableEntries() {
    return quorum.durableEntries();
  }

  String reason() {
    return isForeign() ? "this host has left cluster " + clusterId.orElseThrow() : quorum.reason();
  }

  /** Fails unless this node has quorum. */
  public Future<Void> require() {
    return holds()
        ? Future.succeededFuture()
        : Future.failedFuture(ErrorCode.noQuorum("no quorum, " + reason()));
  }

  /**
   * Fails unless a majority confirms this node, because a minority's writes are lost in a merge.
   */
  public Future<Void> confirm() {
    return quorum
        .confirm()
        .compose(
            confirmed ->
                confirmed && !isForeign()
                    ? Future.succeededFuture()
                    : Future.failedFuture("no quorum, " + reason()));
  }
}
