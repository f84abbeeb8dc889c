package dev.vertxmesh.application.client;

import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/**
 * A recent list of the cluster's meshes, so that a thousand missing names cost as many reads as
 * one. Confined to one context.
 */
public final class MeshListing {

  /** The shortest time between two reads. */
  public static final Duration INTERVAL = Duration.ofMillis(100);

  /**
   * The result of a read.
   *
   * @param callable the names that this JVM can call, as their applications have given them
   */
  public record Listed(List<MeshRecord> meshes, List<String> callable) {

    /** Ends the message about a name that was not found. */
    public String describe() {
      return callable.isEmpty()
          ? "this JVM can reach no verticle"
          : "there are: " + String.join(", ", callable);
    }
  }

  private final Registry registry;
  private Future<Listed> latest = Future.succeededFuture();
  private long nextRead = System.nanoTime();

  MeshListing(Registry registry) {
    this.registry = registry;
  }

  public Future<Listed> get() {
    if (latest.isComplete() && System.nanoTime() - nextRead >= 0) {
      nextRead = System.nanoTime() + INTERVAL.toNanos();
      latest = registry.meshes().list().map(all -> new Listed(all, callable(all)));
    }
    return latest;
  }

  private List<String> callable(List<MeshRecord> all) {
    return all.stream()
        .filter(mesh -> mesh.kind() == MeshKind.ACTORS && !mesh.hasEnded())
        .filter(this::isWithinReach)
        .map(MeshListing::givenName)
        .toList();
  }

  /** A mesh whose name has the id of a JVM can be called by name only there. */
  private boolean isWithinReach(MeshRecord mesh) {
    return givenName(mesh).equals(mesh.name())
        ? registry.membership().isPresent(mesh.node())
        : mesh.node().equals(registry.membership().localNode());
  }

  private static String givenName(MeshRecord mesh) {
    return OfferKind.givenName(mesh.type(), mesh.name());
  }
}
