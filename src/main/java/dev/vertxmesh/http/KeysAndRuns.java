package dev.vertxmesh.http;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.KeyState;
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

/** Describes the keys of {@code perKey}, without their values, and the runs of {@code schedule}. */
record KeysAndRuns(Cluster cluster) {

  /** How many keys the description of a mesh or an event names. */
  static final int SHOWN = 50;

  /** Adds the first keys or the runs to the description of a mesh, if they can be read. */
  Future<JsonObject> addTo(JsonObject json, MeshRecord mesh, MeshState state) {
    if (mesh.isKeyed()) {
      return find(mesh, SHOWN, Optional.empty(), Optional.empty())
          .map(keys -> withKeys(json, state, keys))
          .otherwise(json);
    }
    return mesh.type().equals(OfferKind.SINGLETON.type())
        ? cluster.job(mesh.name()).map(job -> withJob(json, job)).otherwise(json)
        : Future.succeededFuture(json);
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

  /** Lists the keys that contain {@code filter}. Other meshes have none. */
  Future<JsonObject> list(MeshRecord mesh, int limit, Optional<String> filter) {
    return mesh.isKeyed()
        ? find(mesh, limit, filter, Optional.empty()).map(KeysAndRuns::toJson)
        : Future.succeededFuture(JsonObject.of("total", 0, "running", 0, "keys", new JsonArray()));
  }

  /** Adds the key, if there is one, to the description of a rank. */
  Future<JsonObject> addKey(JsonObject json, MeshRecord mesh, int rank) {
    return mesh.isKeyed()
        ? find(mesh, 1, Optional.empty(), Optional.of(Ranks.of(rank)))
            .map(
                found -> found.keys().isEmpty() ? json : json.put("key", found.keys().get(0).key()))
        : Future.succeededFuture(json);
  }

  private Future<KeyStates> find(
      MeshRecord mesh, int limit, Optional<String> filter, Optional<Ranks> ranks) {
    return cluster.keys(
        new KeyQuery(mesh.name(), Optional.empty(), Optional.of(limit), filter, ranks));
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
