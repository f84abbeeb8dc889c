package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/** Builds the specification of a resident mesh, as a user would send it. */
final class Spec {

  static final String POOL = "pool";

  private final JsonObject json;

  private Spec(String mesh, String kind) {
    this.json = new JsonObject().put("mesh", mesh).put("kind", kind).put("restart", "on-failure");
  }

  /** One proc on each of {@code hosts} hosts, in version 1 and with a restart policy. */
  static Spec procs(String mesh, int hosts) {
    return new Spec(mesh, "procs").with("hosts", hosts).classPath(Version.good(1));
  }

  static Spec pool(int hosts) {
    return procs(POOL, hosts);
  }

  /** One actor on each proc of the pool, in version 1 and with a restart policy. */
  static Spec actors(String mesh) {
    return new Spec(mesh, "actors").with("on", POOL).type(Version.good(1));
  }

  /** So many of the hosts that run already. */
  static Spec hosts(String mesh, int hosts) {
    return new Spec(mesh, "hosts").without("restart").with("hosts", hosts);
  }

  Spec with(String field, Object value) {
    json.put(field, value);
    return this;
  }

  Spec without(String field) {
    json.remove(field);
    return this;
  }

  Spec classPath(Version version) {
    return with("class-path", new JsonArray().add(version.name()));
  }

  Spec type(Version version) {
    return with("type", version.name());
  }

  /** Sets how many ranks there are on each host or proc. */
  Spec each(String dimension, int size) {
    return with("extent", dimension + "=" + size);
  }

  /** Sets an owner that must renew the mesh within {@code leaseMillis}, unless that is 0. */
  Spec ownedBy(Inbox owner, int leaseMillis) {
    return ownedBy(owner.address, leaseMillis);
  }

  Spec ownedBy(String address, int leaseMillis) {
    return with("owner", new JsonObject().put("address", address).put("lease-ms", leaseMillis));
  }

  Spec ownedBy(Inbox owner) {
    return ownedBy(owner, 0);
  }

  /** The restart policy of a singleton. */
  Spec forever() {
    return with("restart", Restart.always().forever().toString());
  }

  Spec startFirst() {
    return with("update-order", "start-first");
  }

  Spec persistent() {
    return with("persistent", true);
  }

  Spec fastFailover() {
    return with("fast-failover", true);
  }

  SpawnMesh build() {
    return Json.read(SpawnMesh.class, json);
  }

  @Override
  public String toString() {
    return json.encode();
  }
}
