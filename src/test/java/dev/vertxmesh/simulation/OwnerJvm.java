package dev.vertxmesh.simulation;

import dev.vertxmesh.controller.SimulatedControllers;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.util.List;

/** One run of an application that owns meshes. It holds a copy of the registry, and has no vote. */
final class OwnerJvm implements SimulatedControllers.Environment {

  final Machine machine;
  final Jvm jvm;
  final Member member;

  private final World world;
  private final RegistryClient registry;
  private final Majority quorum;
  private final SimulatedControllers controllers;

  OwnerJvm(World world, Machine machine, String node) {
    this.world = world;
    this.machine = machine;
    this.jvm = new Jvm(world.timeline, node);
    this.member = new Member(node, machine, jvm);
    this.registry = new RegistryClient(world.timeline, world.cluster, member, this::store);
    this.quorum = new Majority(member, registry.voters());
    this.controllers = new SimulatedControllers(this, world.settings);
    world.history.step("start owner " + node + " on " + machine);
    world.cluster.join(member);
  }

  private ControllerStore store() {
    return new ControllerStore.InMemory(registry.controllerMap());
  }

  /** Spawns the meshes one after the other. */
  Future<Void> spawn(Spec... meshes) {
    world.history.step("spawn on " + this + ": " + List.of(meshes));
    return jvm.main.call(
        () -> {
          Future<?> spawned = Future.succeededFuture();
          for (Spec mesh : meshes) {
            spawned = spawned.compose(before -> controllers.spawnOwned(mesh.build()));
          }
          return spawned;
        });
  }

  /** Stops its meshes, and exits. */
  void shutDown() {
    world.history.step("shut down owner " + this);
    jvm.execute(() -> controllers.stop().onComplete(stopped -> crash()));
  }

  void crash() {
    world.history.step("owner " + this + " exits");
    jvm.exit();
    world.cluster.onExit(member);
  }

  /** Exits without closing a connection, so that it remains a member for a while. */
  void powerOff() {
    world.history.step("power off owner " + this);
    jvm.exit();
  }

  @Override
  public Scheduler scheduler() {
    return jvm;
  }

  @Override
  public Transport transport(long takeovers) {
    return new SimulatedTransport(world.network, jvm, member, takeovers, true);
  }

  @Override
  public MeshRegistry storage() {
    return registry;
  }

  @Override
  public Quorum quorum() {
    return quorum;
  }

  @Override
  public Context newDeployment() {
    return new Context(world.timeline, jvm);
  }

  @Override
  public String toString() {
    return member.localNode();
  }
}
