package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Optional;

/** Describes keys, without their values, the counts of entities, and the runs of jobs. */
record KeysAndRuns(Cluster cluster) {

  /** How many keys the description of a mesh or an event names. */
  static final int SHOWN = 50;

  /** Adds the first keys or the runs to the description of a mesh, if they can be read. */
  Future<JsonObject> addTo(JsonObject json, MeshRecord mesh, MeshState state) {
    if (mesh.isKeyed()) {
      return find(mesh, SHOWN, Optional.empty())
          .map(keys -> withKeys(json, state, keys))
          .otherwise(json);
    }
    if (mesh.isOnDemand()) {
      return count(mesh).map(counts -> withEntities(json, state, counts)).otherwise(json);
    }
    return mesh.type().equals(OfferKind.SINGLETON.type())
        ? cluster.job(mesh.name()).map(job -> withJob(json, job)).otherwise(json)
        : Future.succeededFuture(json);
  }

  /** Leaves out the JVMs that do not answer. */
  private Future<EntityCounts> count(MeshRecord mesh) {
    return cluster
        .procs()
        .compose(
            procs ->
                Cluster.answers(
                    procs.stream()
                        .filter(proc -> mesh.members().contains(proc.id()))
                        .map(proc -> cluster.describeJvm(proc, mesh.name()))))
        .map(
            reports ->
                reports.stream()
                    .map(report -> report.entitiesOf(mesh.name()))
                    .reduce(EntityCounts.NONE, EntityCounts::plus));
  }

  private static JsonObject withEntities(JsonObject json, MeshState state, EntityCounts counts) {
    return json.put("entities", Json.toJson(counts))
        .put(
            "sentence",
            MeshSummary.of(state, "shards").sentence() + "; active entities: " + counts.active());
  }

  private static JsonObject withKeys(JsonObject json, MeshState state, KeyStates keys) {
    MeshSummary summary = MeshSummary.ofKeys(state, keys.total());
    if (!keys.stopped()) {
      // Ranks without a key count as stopped.
      json.put(
          "ranks",
          ClusterJson.list(
              state.statuses().stream().filter(run -> run.status() != Status.STOPPED).toList(),
              ClusterJson::run));
    }
    return json.put("state", summary.state())
        .put(
            "sentence",
            summary.sentence()
                + keys.readFailure().map(any -> "; the keys cannot be read").orElse(""))
        .put("keys", toJson(keys));
  }

  private static JsonObject withJob(JsonObject json, JobStatus job) {
    String stale = job.stale() ? "; the job does not answer" : "";
    String last = job.lastRun().map(run -> "; " + run).orElse("");
    return json.put("job", Json.toJson(job))
        .put(
            "sentence",
            json.getString("sentence")
                + stale
                + (job.paused() ? "; the job is paused" : "")
                + last);
  }

  /** Lists one key or id, or the keys that contain {@code filter}. Other meshes have none. */
  Future<JsonObject> list(
      MeshRecord mesh, Optional<String> key, int limit, Optional<String> filter) {
    return mesh.isKeyed() || mesh.isOnDemand()
        ? cluster
            .keys(new KeyQuery(mesh.name(), key, Optional.of(limit), filter, Optional.empty()))
            .map(KeysAndRuns::toJson)
        : Future.succeededFuture(JsonObject.of("total", 0, "running", 0, "keys", new JsonArray()));
  }

  /** Adds the key, if there is one, to the description of a rank. */
  Future<JsonObject> addKey(JsonObject json, MeshRecord mesh, int rank) {
    return mesh.isKeyed()
        ? find(mesh, 1, Optional.of(Ranks.of(rank)))
            .map(
                found -> found.keys().isEmpty() ? json : json.put("key", found.keys().get(0).key()))
        : Future.succeededFuture(json);
  }

  /** Fails unless a key runs after its restart. An entity only stops, if it was running. */
  Future<JsonObject> restart(MeshRecord mesh, String key) {
    if (!mesh.isOnDemand()) {
      return cluster
          .restartKey(mesh.name(), key)
          .compose(tried -> stateOf(mesh, key))
          .compose(KeysAndRuns::requireRunning)
          .map(new JsonObject());
    }
    return stateOf(mesh, key)
        .map(before -> before.status() != Status.NOT_EXIST && before.status() != Status.FAILED)
        .compose(
            ran -> cluster.restartKey(mesh.name(), key).map(JsonObject.of("was-running", ran)));
  }

  private Future<KeyState> stateOf(MeshRecord mesh, String key) {
    return cluster
        .keys(new KeyQuery(mesh.name(), Optional.of(key), Optional.empty()))
        .map(found -> found.keys().get(0));
  }

  private static Future<Void> requireRunning(KeyState state) {
    if (state.status() == Status.RUNNING) {
      return Future.succeededFuture();
    }
    String why =
        state
            .cause()
            .filter(cause -> cause.learned() != Cause.DetectedBy.REQUEST)
            .map(CallHistory::explain)
            .orElse("its start has not finished");
    return Future.failedFuture(
        Kind.INTERNAL_ERROR.because(
            "key '%s' does not run after its restart: %s"
                .formatted(LogText.escape(state.key()), why)));
  }

  private Future<KeyStates> find(MeshRecord mesh, int limit, Optional<Ranks> ranks) {
    return cluster.keys(
        new KeyQuery(mesh.name(), Optional.empty(), Optional.of(limit), Optional.empty(), ranks));
  }

  private static JsonObject toJson(KeyStates states) {
    JsonObject json = JsonObject.of("total", states.total(), "running", states.running());
    states.readFailure().ifPresent(failure -> json.put("read-failure", failure));
    return json.put("keys", ClusterJson.list(states.keys(), KeysAndRuns::row));
  }

  private static JsonObject row(KeyState state) {
    return new JsonObject()
        .put("key", state.key())
        .put("rank", state.rank())
        .put("status", state.status().text())
        .put("jvm", state.jvm())
        .put("cause", state.cause().map(Cause::message).orElse(""));
  }
}
