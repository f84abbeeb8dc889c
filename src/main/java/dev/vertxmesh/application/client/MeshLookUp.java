package dev.vertxmesh.application.client;

import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.application.DeployedVerticles;
import dev.vertxmesh.application.client.MeshListing.Listed;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.service.Service;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the mesh that a name means, for handles, proxies and HTTP: what this JVM supervises under
 * it, or else the replicas of a service, or else the mesh of that name.
 */
public record MeshLookUp(MeshClient client, Registry registry, MeshListing listing) {

  /**
   * What {@code name} means on {@code node}, among all meshes of the cluster. If nothing else has
   * that name, it may be the only verticle that any JVM supervises under it.
   */
  public static Optional<MeshRecord> resolve(String name, String node, List<MeshRecord> all) {
    Optional<MeshRecord> own = own(name, node, all);
    return own.filter(mesh -> !mesh.hasEnded()).or(() -> Service.resolve(name, all)).or(() -> own);
  }

  /** Finds a mesh of any kind, and otherwise fails with the names that exist. */
  public Future<MeshRecord> find(String name) {
    Checks.line("name", name);
    // A verticle that this JVM has withdrawn does not hide a mesh of the cluster.
    boolean isHere =
        ApplicationNode.offered(client.vertx(), name).isPresent()
            || DeployedVerticles.meshName(client.vertx(), name).isPresent();
    return DeployedVerticles.listed(client.vertx())
        .compose(listed -> read(name, mesh -> isHere || !mesh.hasEnded()))
        .compose(
            found ->
                found.isPresent()
                    ? Future.succeededFuture(found.get())
                    : registry.meshes().list().map(all -> require(name, all)));
  }

  private MeshRecord require(String name, List<MeshRecord> all) {
    String names = all.stream().map(MeshRecord::name).collect(Collectors.joining(", "));
    String others = names.isEmpty() ? "the cluster has no meshes" : "there are: " + names;
    return resolve(name, registry.membership().localNode(), all)
        .orElseThrow(() -> client.failures().of("no mesh is called '" + name + "'; " + others));
  }

  /**
   * Finds a mesh for calls that wait. A name that this JVM neither supervises nor offers is read
   * only once the shared listing has it. Confined to the context of that listing.
   *
   * @param missing the message of the failure if no mesh suits
   */
  public Future<MeshRecord> find(
      String name, Predicate<MeshRecord> suits, Function<Listed, String> missing) {
    if (own(name).isEmpty()) {
      DeployedVerticles.onCall(client.vertx(), name);
    }
    Future<Optional<MeshRecord>> none = Future.succeededFuture(Optional.empty());
    Function<Listed, Future<MeshRecord>> readListed =
        listed ->
            (listed.meshes().stream().anyMatch(suits.and(mesh -> mesh.name().equals(name)))
                    ? read(name, suits)
                    : none)
                .map(found -> found.orElseThrow(() -> client.failures().of(missing.apply(listed))));
    return (own(name).or(() -> awaited(name)).isPresent() ? read(name, suits) : none)
        .compose(
            found ->
                found
                    .map(Future::succeededFuture)
                    .orElseGet(() -> listing.get().compose(readListed)));
  }

  /** Reads the record afresh, because an outdated one would set the handles back. */
  private Future<Optional<MeshRecord>> read(String name, Predicate<MeshRecord> suits) {
    Optional<MeshRecord> own = own(name).filter(suits);
    if (own.isPresent()) {
      return Future.succeededFuture(own);
    }
    boolean isOffered = awaited(name).isPresent();
    return registry
        .meshes()
        .get(isOffered ? Set.of(name) : Set.of(name, ServiceMessages.procMesh(name)))
        .map(named -> Service.resolve(name, named).or(() -> awaited(name)).filter(suits));
  }

  private Optional<MeshRecord> own(String name) {
    return own(name, registry.membership().localNode(), registry.local().meshes().cached());
  }

  private static Optional<MeshRecord> own(String name, String node, List<MeshRecord> meshes) {
    String supervised = name + "." + OfferKind.shortId(node);
    return meshes.stream().filter(mesh -> mesh.name().equals(supervised)).findAny();
  }

  /** What stands for a mesh that this JVM offers, while the registry does not list it. */
  private Optional<MeshRecord> awaited(String name) {
    Optional<MeshRecord> known =
        Optional.ofNullable(client.opened(name)).map(MeshClientState::record);
    return ApplicationNode.offered(client.vertx(), name)
        .map(MeshRecord::awaited)
        .filter(MeshRecord::isAwaited)
        .map(known::orElse);
  }
}
