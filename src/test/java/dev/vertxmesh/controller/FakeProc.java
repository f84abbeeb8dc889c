package dev.vertxmesh.controller;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A proc agent that does as the test says. Unless told otherwise its actors start and stop. */
public final class FakeProc extends FakeAgent {

  private final ActionConsumer door;
  private final List<SpawnActors> spawns = new ArrayList<>();

  FakeProc(Vertx vertx, String id) {
    super(vertx, id);
    this.door =
        agentDoor(Addresses.proc(id))
            .on(Action.SPAWN_ACTORS, SpawnActors.class, this::onSpawnActors)
            .on(Action.STOP_ACTORS, StopRanks.class, this::onStop);
  }

  @Override
  ActionConsumer door() {
    return door;
  }

  /** The spawns that it was asked for. */
  public synchronized List<SpawnActors> spawns() {
    return List.copyOf(spawns);
  }

  private synchronized Future<?> onSpawnActors(SpawnActors request) {
    spawns.add(request);
    tellsEpoch(request.mesh(), request.epoch());
    return onSpawn(
        request.mesh(),
        request.controller(),
        request.ranks(),
        request.incarnation(),
        () -> report(request.mesh(), request.ranks(), Status.RUNNING, Optional.empty()));
  }
}
