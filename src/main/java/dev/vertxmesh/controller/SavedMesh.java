package dev.vertxmesh.controller;

import dev.vertxmesh.controller.Subscribers.Subscriber;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import java.util.List;

/**
 * What a controller leaves to its successor, beside what their agents know.
 *
 * @param running whether it had come up, and was not being stopped
 * @param released the ranks that are not to run any more
 */
record SavedMesh(
    MeshOrder.Saved order,
    boolean running,
    MeshStrategy.Saved where,
    List<RankReport> states,
    RestartPolicy.Saved restarts,
    Ranks released,
    List<Subscriber> subscribers,
    EventLog.Saved events) {

  static SavedMesh of(ControllerRecord record) {
    return Json.readNews(SavedMesh.class, record.state());
  }

  SpawnMesh spec() {
    return order.latest().order();
  }

  ControllerRecord toRecord(Term term) {
    return new ControllerRecord(
        spec().mesh(), term.epoch(), term.takeovers(), spec(), Json.toJson(this));
  }
}
