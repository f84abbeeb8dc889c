package dev.vertxmesh.subscription;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The cluster state that subscriptions depend on. Tests replace it. */
interface ClusterView {

  String node();

  boolean isPresent(String node);

  /**
   * Whether this is a lite node: it holds no data, and loses the cluster when the last host leaves.
   */
  boolean isLite();

  /** Whether this is a lite node that sees no data member; false once it has left the cluster. */
  boolean isLost();

  /**
   * The node whose loss would terminate the mesh's controller; empty if the mesh is unknown, or its
   * controller can fail over.
   */
  Future<Optional<String>> controllerNode(String mesh);

  /** The addresses at which hosts, procs and controllers of other nodes listen. */
  Future<Set<String>> addresses();

  /** Calls the handler at each change, on the current context. */
  void watch(Handler<MembershipChange> handler);

  static ClusterView of(Registry registry) {
    return new Registered(registry, registry.membership(), registry.membership().localNode());
  }

  record Registered(Registry registry, Membership membership, String node) implements ClusterView {

    @Override
    public boolean isPresent(String other) {
      return membership.isPresent(other);
    }

    @Override
    public boolean isLite() {
      return membership.isLite();
    }

    @Override
    public boolean isLost() {
      try {
        return isLite() && !membership.hasData();
      } catch (IllegalStateException left) {
        return false;
      }
    }

    @Override
    public Future<Optional<String>> controllerNode(String mesh) {
      return registry
          .meshes()
          .get(mesh)
          .map(found -> found.filter(record -> record.takeovers().isEmpty()).map(MeshRecord::node));
    }

    @Override
    public Future<Set<String>> addresses() {
      Future<List<HostRecord>> hosts = registry.hosts().list();
      Future<List<ProcRecord>> procs = registry.procs().list();
      Future<List<MeshRecord>> meshes = registry.meshes().list();
      return Future.all(hosts, procs, meshes)
          .map(
              read -> {
                Set<String> addresses = new HashSet<>(Set.of(Addresses.spawn()));
                hosts.result().stream()
                    .filter(host -> !host.node().equals(node))
                    .forEach(host -> addresses.add(host.address()));
                procs.result().stream()
                    .filter(proc -> !proc.node().equals(node))
                    .forEach(proc -> addresses.add(proc.address()));
                meshes.result().stream()
                    .filter(mesh -> !mesh.node().equals(node))
                    .forEach(mesh -> addresses.add(Addresses.controller(mesh.name())));
                return addresses;
              });
    }

    @Override
    public void watch(Handler<MembershipChange> handler) {
      membership.watch(handler);
    }
  }
}
