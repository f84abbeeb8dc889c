package dev.vertxmesh.http;

import dev.vertxmesh.http.Jvms.Jvm;
import dev.vertxmesh.protocol.JvmMessages.Declared;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Describes an application in its own terms: JVMs, and the names that they have declared. It is one
 * answer, so that it is consistent behind a load balancer. Nothing is asked between requests.
 */
record ApplicationView(Cluster cluster, KnownCalls known) {

  /**
   * Reads the state.
   *
   * @param filter selects names, whose history is then complete, and keys
   */
  Future<JsonObject> describe(String filter) {
    Future<List<HostRecord>> hosts = promptly(cluster.hosts());
    Future<List<ProcRecord>> procs = promptly(cluster.procs());
    Future<List<MeshRecord>> meshes = promptly(cluster.meshes());
    JsonObject json = new JsonObject();
    return Future.join(hosts, procs, meshes)
        .otherwise(
            failure -> {
              json.put("problem", Cluster.unanswered("the cluster's registry", failure));
              return null;
            })
        .compose(
            read ->
                Jvms.ask(
                    cluster,
                    hosts.succeeded() ? hosts.result() : cluster.cachedHosts(),
                    procs.succeeded() ? procs.result() : cluster.cachedProcs(),
                    filter))
        .compose(
            jvms ->
                calls(jvms, meshes.succeeded() ? meshes.result() : cluster.cachedMeshes(), filter)
                    .compose(new StoreView(cluster, jvms)::addTo)
                    .map(calls -> complete(json, jvms, calls)));
  }

  private static <T> Future<T> promptly(Future<T> reading) {
    return reading.timeout(Cluster.PAGE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  private JsonObject complete(JsonObject json, Jvms jvms, List<JsonObject> calls) {
    return json.put("time", Instant.now().truncatedTo(ChronoUnit.MILLIS).toString())
        .put("application", jvms.own().application())
        .put("clustered", cluster.isShared())
        .put("jvm", jvms.own().name())
        .put("jvms", jvms.toJson())
        .put("calls", new JsonArray(calls));
  }

  /** A standby has only its own declarations, and a silent JVM only its records. */
  private Future<List<JsonObject>> calls(Jvms jvms, List<MeshRecord> meshes, String filter) {
    Map<String, CallView> byMesh = new TreeMap<>();
    for (MeshRecord mesh : meshes) {
      if (!mesh.hasEnded() && belongsTo(jvms, mesh)) {
        byMesh.put(mesh.name(), new CallView(cluster, jvms, declared(mesh), owner(jvms, mesh)));
      }
    }
    for (Jvm jvm : jvms.all()) {
      for (Declared call : jvm.report().map(JvmReport::calls).orElse(List.of())) {
        Optional<Jvm> owner = call.mesh().equals(call.name()) ? Optional.empty() : Optional.of(jvm);
        byMesh.put(call.mesh(), new CallView(cluster, jvms, call, owner));
      }
    }
    return known.describe(byMesh, filter);
  }

  private static boolean belongsTo(Jvms jvms, MeshRecord mesh) {
    return mesh.offerKind()
        .filter(
            kind ->
                kind.failsOver()
                    ? Jvms.isOf(jvms.own().application(), mesh.application().orElse(""))
                    : owner(jvms, mesh).isPresent())
        .isPresent();
  }

  /** The JVM of a verticle that does not fail over. */
  private static Optional<Jvm> owner(Jvms jvms, MeshRecord mesh) {
    return mesh.offerKind()
        .filter(kind -> !kind.failsOver())
        .flatMap(kind -> jvms.ofNode(mesh.node()));
  }

  /** What a record reveals of its call. It does not tell a job from a singleton. */
  private static Declared declared(MeshRecord mesh) {
    OfferKind kind = mesh.offerKind().orElseThrow();
    boolean isDeployed =
        mesh.members().stream().anyMatch(proc -> proc.startsWith(OfferKind.DEPLOYMENTS_PREFIX));
    String call =
        switch (kind) {
          case SUPERVISED -> isDeployed ? "deployVerticle" : "supervise";
          case SINGLETON -> "singleton";
          case SPREAD -> mesh.isOnDemand() ? "onDemand" : "spread";
        };
    return new Declared(
        kind.offeredName(mesh.name()), mesh.isKeyed() ? "perKey" : call, mesh.name());
  }
}
