package dev.vertxmesh.service;

import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.function.Supplier;

/** What the verbs of a service use of the cluster. */
public interface ServiceCluster {

  Scheduler scheduler();

  Transport transport();

  Records<HostRecord> hosts();

  Records<MeshRecord> meshes();

  /** Sends a request to the controller of {@code mesh}, and repeats it for a successor. */
  <T> Future<T> askController(String mesh, Duration patience, Supplier<Future<T>> ask);

  /** The cluster of a clustered Vert.x instance. */
  static ServiceCluster of(Vertx vertx) {
    return new ServiceCluster() {
      @Override
      public Scheduler scheduler() {
        return Scheduler.of(vertx);
      }

      @Override
      public Transport transport() {
        return new EventBusClient(vertx);
      }

      @Override
      public Records<HostRecord> hosts() {
        return Registry.of(vertx).hosts();
      }

      @Override
      public Records<MeshRecord> meshes() {
        return Registry.of(vertx).meshes();
      }

      @Override
      public <T> Future<T> askController(String mesh, Duration patience, Supplier<Future<T>> ask) {
        return Registry.of(vertx).askController(mesh, patience, ask);
      }
    };
  }
}
