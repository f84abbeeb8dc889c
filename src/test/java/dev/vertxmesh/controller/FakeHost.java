package dev.vertxmesh.controller;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.InternalNames;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A host agent that does as the test says. Unless told otherwise its workers start and stop. */
public final class FakeHost extends FakeAgent {

  private final ActionConsumer door;
  private final ProcStart procStart;
  private final List<SpawnProcs> spawns = new ArrayList<>();
  private final List<StopAll> ends = new ArrayList<>();
  private Optional<String> stopRefusal = Optional.empty();

  /** Makes a worker reachable. */
  interface ProcStart {
    Future<FakeProc> start(FakeHost host, String id, String mesh, int rank, long incarnation);
  }

  FakeHost(Vertx vertx, String name, ProcStart procStart) {
    super(vertx, name);
    this.procStart = procStart;
    this.door =
        agentDoor(Addresses.host(name))
            .on(Action.SPAWN_PROCS, SpawnProcs.class, this::onSpawnProcs)
            .on(Action.STOP_PROCS, StopRanks.class, this::onStop)
            .on(Action.STOP_HOST, StopAll.class, this::onStopHost);
    holds(itself(), Ranks.of(0));
  }

  @Override
  ActionConsumer door() {
    return door;
  }

  /** The mesh that this host itself is. */
  public String itself() {
    return InternalNames.hostItself(name());
  }

  /** The spawns that it was asked for. */
  public synchronized List<SpawnProcs> spawns() {
    return List.copyOf(spawns);
  }

  /** How often it was asked to end itself. */
  public synchronized int ends() {
    return ends.size();
  }

  /** How often it was asked to shut down. */
  synchronized int shutdowns() {
    return (int) ends.stream().filter(request -> request.shutDown().isPresent()).count();
  }

  synchronized void refusesToStop(String reason) {
    stopRefusal = Optional.of(reason);
  }

  /** Reports the end of a process that nobody asked for, by the rules of real hosts. */
  public void sawExit(String procMesh, int rank, String proc, int code) {
    Exit exit = new Exit(code);
    String how = exit.signal().isPresent() ? "was " + exit : exit.toString();
    Status status = exit.isClean() ? Status.STOPPED : Status.FAILED;
    Cause cause = Cause.exit("the process " + how, exit, List.of("its last line"));
    Subject subject = new Subject(Subject.Kind.PROC, "proc " + proc);
    says(
        procMesh,
        Ranks.of(rank),
        MeshEvent.ended(subject, status, cause, Instant.parse("2026-01-02T03:04:05Z")));
  }

  private synchronized Future<?> onSpawnProcs(SpawnProcs request) {
    spawns.add(request);
    tellsEpoch(request.mesh(), request.epoch());
    return onSpawn(
        request.mesh(),
        request.controller(),
        request.ranks(),
        request.incarnation(),
        () -> request.ranks().stream().forEach(rank -> start(request, rank)));
  }

  private void start(SpawnProcs request, int rank) {
    String id = InternalNames.proc(request.mesh(), rank, request.epoch(), request.incarnation());
    procStart
        .start(this, id, request.mesh(), rank, request.incarnation())
        .onSuccess(up -> report(request.mesh(), Ranks.of(rank), Status.RUNNING, Optional.empty()));
  }

  private synchronized Future<?> onStopHost(StopAll request) {
    if (stopRefusal.isPresent()) {
      throw ErrorCode.CONFLICT.because(stopRefusal.get());
    }
    ends.add(request);
    return onStop(new StopRanks(itself(), 0, Ranks.of(0), request.reason(), request.deadline()));
  }
}
