package dev.vertxmesh.controller;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The failover of an application's JVM, which recovers only offered meshes, but hundreds of them.
 */
final class ApplicationFailover implements FailoverRole {

  /** How many sweeps read the registry at a time. Further requests share one sweep. */
  private static final int MAX_SWEEPS = 4;

  /** How soon to look again while the choice of a successor may change with the age of a JVM. */
  private static final Duration WARM_UP_RETRY = Duration.ofSeconds(1);

  private final ControllerHost node;
  private final Settings settings;
  private final Seniority seniority;
  private final ControllerBalancer balancer;

  ApplicationFailover(ControllerHost node, Settings settings, Runnable sweep) {
    this.node = node;
    this.settings = settings;
    this.seniority = new Seniority(node);
    this.balancer = new ControllerBalancer(node, seniority, sweep);
  }

  @Override
  public boolean recovers(MeshRecord mesh) {
    return mesh.offerKind().isPresent();
  }

  /** Also notes the voters, because each change of them asks for a sweep. */
  @Override
  public boolean admitsSweep(int running) {
    seniority.review();
    return running < MAX_SWEEPS;
  }

  @Override
  public boolean examinesResuming() {
    return false;
  }

  @Override
  public void onAllControlled() {
    if (settings.get(MeshSettings.REBALANCE)) {
      balancer.review();
    }
  }

  @Override
  public Duration retryDelay(Duration usual) {
    return seniority.hasNewVoters() ? WARM_UP_RETRY : usual;
  }

  @Override
  public List<String> candidates() {
    return seniority.established();
  }

  /** A JVM that still waits for its vote leaves the failover to the others. */
  @Override
  public boolean isConcerned() {
    return node.quorum().voters().contains(node.registry().membership().localNode());
  }

  @Override
  public Duration ranksOutliveFence(SpawnMesh spec) {
    return Duration.ZERO;
  }

  /**
   * Asks another JVM to resume a controller that this one cannot deploy, as while Vert.x closes.
   * The others would wait for its exit, and the exit for that controller.
   */
  @Override
  public Future<Void> onNotResumed(MeshRecord mesh, Throwable failure) {
    Optional<String> other =
        ControllerHandover.successor(
            mesh.name(),
            node.quorum().voters().stream().filter(voter -> !voter.equals(mesh.node())));
    return ErrorCode.of(failure).isEmpty() && other.isPresent()
        ? node.transport(0)
            .tell(
                Addresses.spawn(other.get()),
                Action.TAKE_OVER,
                new MeshQuery(mesh.name()),
                settings.get(MeshSettings.NOTICE_TIMEOUT))
        : Future.failedFuture(failure);
  }

  /** Hands the controllers over, because the node may keep running. */
  @Override
  public Future<?> stop(List<Future<Void>> resuming) {
    return Future.join(balancer.stop(), Future.join(resuming))
        .transform(resumed -> node.controllers().undeployDirect());
  }
}
