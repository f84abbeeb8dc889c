package dev.vertxmesh.controller;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.HeldLeases;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/** The failover of a host, which recovers all meshes but those that applications offer. */
record HostFailover(ControllerHost node, Settings settings) implements FailoverRole {

  static final FailoverRole.Factory FACTORY =
      (node, settings, sweep) -> new HostFailover(node, settings);

  @Override
  public boolean recovers(MeshRecord mesh) {
    return !mesh.failsOver();
  }

  @Override
  public boolean admitsSweep(int running) {
    return true;
  }

  @Override
  public boolean examinesResuming() {
    return true;
  }

  @Override
  public void onAllControlled() {}

  @Override
  public Duration retryDelay(Duration usual) {
    return usual;
  }

  @Override
  public List<String> candidates() {
    return node.quorum().voters();
  }

  @Override
  public boolean isConcerned() {
    return true;
  }

  @Override
  public Duration ranksOutliveFence(SpawnMesh spec) {
    return spec.fastFailover().orElse(false) || spec.startsFirst()
        ? Duration.ZERO
        : HeldLeases.waitAfter(spec.lease().orElse(settings.get(MeshSettings.ORPHAN_TIMEOUT)));
  }

  @Override
  public Future<Void> onNotResumed(MeshRecord mesh, Throwable failure) {
    return Future.failedFuture(failure);
  }

  @Override
  public Future<?> stop(List<Future<Void>> resuming) {
    return Future.succeededFuture();
  }
}
