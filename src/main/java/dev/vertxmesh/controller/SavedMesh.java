package dev.vertxmesh.controller;

import dev.vertxmesh.controller.Subscribers.Subscriber;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * What a controller leaves to its successor, beside what their agents know.
 *
 * <p>Format 2 is the field {@code state}. Format 1 is what {@link ReleasedState} reads, and is
 * written beside it, so that a host of an earlier release can still take over.
 */
record SavedMesh(State state, List<Subscriber> subscribers, EventLog.Saved events) {

  private static final int FORMAT = 2;

  /**
   * The state of a mesh without its events.
   *
   * @param revision rises with each write
   */
  record State(
      long revision,
      PlanRunner.Saved plan,
      MeshStrategy.Saved members,
      List<HealthGate.Baseline> baselines,
      boolean exhausted) {

    State at(long other) {
      return new State(other, plan, members, baselines, exhausted);
    }
  }

  static SavedMesh of(ControllerRecord record) {
    JsonObject json = record.state();
    int format = json.getInteger("format", 1);
    if (format > FORMAT) {
      throw ErrorCode.UNAVAILABLE.because(
          "mesh '%s' is stored in format %s, and this host reads up to %s: upgrade it"
              .formatted(record.mesh(), format, FORMAT));
    }
    SavedMesh saved = Json.readNews(SavedMesh.class, json);
    return format == FORMAT
        ? saved
        : new SavedMesh(ReleasedState.read(record), saved.subscribers, saved.events);
  }

  SpawnMesh spec() {
    return state.plan().spec();
  }

  ControllerRecord toRecord(Term term) {
    JsonObject json = Json.toJson(this).put("format", FORMAT).mergeIn(ReleasedState.write(state));
    return new ControllerRecord(
        spec().mesh(), term.epoch(), term.takeovers(), spec(), json, state.revision());
  }
}
