package dev.vertxmesh.proc;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;

/**
 * Registers an external proc in the cluster's registry. A launched proc is registered by its host
 * instead.
 *
 * @param isExposed whether other machines can reach this node
 */
record ProcRegistration(Optional<Registry> registry, boolean isExposed) {

  private static final String NONE = "";

  /** Uses the registry of the cluster; throws if the Vertx is not clustered by Hazelcast. */
  static ProcRegistration of(Vertx vertx) {
    return in(Registry.ofCluster(vertx));
  }

  /** A registration for the agent of singletons, which with an arbiter need no cluster. */
  static ProcRegistration ofApplication(Vertx vertx) {
    return in(Registry.of(vertx));
  }

  /** A registration for the agent of supervised verticles, which never waits for the cluster. */
  static ProcRegistration local(Vertx vertx) {
    return in(Registry.of(vertx).local());
  }

  private static ProcRegistration in(Registry registry) {
    return new ProcRegistration(Optional.of(registry), !registry.membership().isLoopback());
  }

  /** A registration that writes nothing, for a proc that its host registers. */
  static ProcRegistration ofHost(Vertx vertx) {
    return new ProcRegistration(Optional.empty(), !Registry.of(vertx).membership().isLoopback());
  }

  static ProcRegistration none() {
    return new ProcRegistration(Optional.empty(), false);
  }

  Registration watch(Handler<MembershipChange> handler) {
    return registry.map(cluster -> cluster.membership().watch(handler)).orElse(() -> {});
  }

  /** Fails if another proc has that id: each would get some of the messages for the other. */
  Future<Void> requireFree(String id) {
    return ifExternal(cluster -> cluster.procs().get(id), Optional.<ProcRecord>empty())
        .map(found -> found.filter(other -> registry.get().membership().isPresent(other.node())))
        .compose(found -> found.isEmpty() ? Future.succeededFuture() : taken(found.get()));
  }

  private <T> Future<T> ifExternal(Function<Registry, Future<T>> call, T otherwise) {
    return registry.map(call).orElseGet(() -> Future.succeededFuture(otherwise));
  }

  private static Future<Void> taken(ProcRecord other) {
    return Future.failedFuture(
        "The proc name '%s' is taken by process %s, node %s: give this proc another name with %s"
            .formatted(other.id(), other.pid(), other.node(), MeshSettings.PROC_NAME));
  }

  /** Registers the proc of that id; its agent is not deployed before this has completed. */
  Future<Void> register(String id) {
    return ifExternal(cluster -> cluster.registerProc(record(cluster, id)), null);
  }

  private static ProcRecord record(Registry registry, String id) {
    ProcessHandle self = ProcessHandle.current();
    Instant startedAt = self.info().startInstant().orElseGet(Instant::now);
    String node = registry.membership().localNode();
    return new ProcRecord(id, NONE, 0, 1, NONE, node, Addresses.proc(id), self.pid(), startedAt);
  }

  /** Removes its record, unless another node wrote that. */
  Future<Void> unregister(String id) {
    return ifExternal(
            cluster -> cluster.procs().remove(record(cluster, id)).eventually(cluster::flush),
            false)
        .mapEmpty();
  }

  /** Writes the proc again if its record is missing or wrong; returns the number of corrections. */
  Future<Integer> reconcile(String id) {
    if (registry.isEmpty()) {
      return Future.succeededFuture(0);
    }
    Registry cluster = registry.get();
    String own = cluster.membership().localNode();
    return cluster
        .procs()
        .get(id)
        .map(found -> found.filter(proc -> proc.node().equals(own)).isPresent())
        .compose(registered -> registered ? Future.succeededFuture(0) : register(id).map(1));
  }
}
