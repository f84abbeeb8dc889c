package dev.vertxmesh.service;

import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.compat.CompatibleClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Vertx;

/** What the verbs of a service use of the cluster. */
public record ServiceCluster(Scheduler scheduler, Transport transport, MeshRegistry registry) {

  /** The cluster of a clustered Vert.x instance. */
  public static ServiceCluster of(Vertx vertx) {
    return new ServiceCluster(Scheduler.of(vertx), new CompatibleClient(vertx), Registry.of(vertx));
  }
}
