package dev.vertxmesh.controller;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/** How the {@link Failover} of a host differs from that of an application's JVM. */
interface FailoverRole {

  interface Factory {

    /** {@code sweep} makes the failover look for lost controllers. */
    FailoverRole create(ControllerHost node, Settings settings, Runnable sweep);
  }

  /**
   * Whether this kind of node recovers the mesh. Any node may remove the record of a supervised
   * verticle.
   */
  boolean recovers(MeshRecord mesh);

  /** Whether a sweep may begin beside the {@code running} ones. Otherwise it follows them. */
  boolean admitsSweep(int running);

  /** Whether a sweep also examines the meshes that are being resumed. */
  boolean examinesResuming();

  /** Called when a sweep has found no lost controller. */
  void onAllControlled();

  /** How soon to look again for the controllers that a sweep has found lost. */
  Duration retryDelay(Duration usual);

  /** The voters that are preferred as successors. */
  List<String> candidates();

  /** Whether a failover that lacks quorum is worth a warning on this node. */
  boolean isConcerned();

  /** For how long ranks may run on a node after it is fenced. */
  Duration ranksOutliveFence(SpawnMesh spec);

  /** Reacts to the failure to resume a controller that this node itself has abandoned. */
  Future<Void> onNotResumed(MeshRecord mesh, Throwable failure);

  /** Called when the failover stops, with the takeovers that are in progress. */
  Future<?> stop(List<Future<Void>> resuming);
}
