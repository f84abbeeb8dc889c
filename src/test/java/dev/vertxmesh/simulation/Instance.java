package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.simulation.Version.Defect;

/** The ground truth about one incarnation of a rank: a proc or an actor. */
final class Instance {

  private static final long NEVER = Long.MAX_VALUE;

  /** The proc that it is, or that it runs on. */
  final Proc proc;

  /** The request that has started it. */
  final Object request;

  final long startedAt;

  /** When the cluster had last been whole at its start. */
  final long partition;

  final boolean isActor;
  final String mesh;
  final int rank;
  final long epoch;
  final long incarnation;

  /** The fencing token of an actor. Procs have none: theirs is the incarnation. */
  final long token;

  final Version version;

  /** The class of an actor, or the class path entry of a proc. */
  final String type;

  /** Whether it stops because its lease has expired, or its host is gone. */
  boolean isOrphaned;

  /** Of a proc: whether vertx-mesh has sent it a signal. */
  boolean isSignalled;

  /** Of a proc: whether it has given up on a host that is gone. */
  boolean endsWithHost;

  /** Of an actor: whether it was killed, or its proc has announced that it may still run. */
  boolean isAbandoned;

  /** Of an actor: how long its blocked handlers and its stop() can delay its undeployment. */
  long slowMillis;

  private Status status = Status.NOT_EXIST;
  private long readyAt = NEVER;
  private long endedAt = NEVER;

  Instance(Proc proc, SpawnProcs request, int rank, Version version) {
    this.proc = proc;
    this.request = request;
    this.startedAt = proc.world.timeline.now();
    this.partition = proc.world.cluster.wholeAt();
    this.isActor = false;
    this.mesh = request.mesh();
    this.rank = rank;
    this.epoch = request.epoch();
    this.incarnation = request.incarnation();
    this.token = request.incarnation();
    this.type = version.name();
    this.version = version;
  }

  Instance(Proc proc, SpawnActors request, int rank, Version version) {
    this.proc = proc;
    this.request = request;
    this.startedAt = proc.world.timeline.now();
    this.partition = proc.world.cluster.wholeAt();
    this.isActor = true;
    this.mesh = request.mesh();
    this.rank = rank;
    this.epoch = request.epoch();
    this.incarnation = request.incarnation();
    this.token = request.fencingToken();
    this.type = request.type();
    this.version = version;
  }

  /** Moves on to a later status. */
  void enter(Status next) {
    if (status.isTerminated() || next.compareTo(status) <= 0) {
      return;
    }
    Status before = status;
    status = next;
    if (next == Status.RUNNING) {
      readyAt = proc.world.timeline.now();
    } else if (next.isTerminated()) {
      endedAt = proc.world.timeline.now();
    }
    proc.world.instances.onChange(this, before);
  }

  Status status() {
    return status;
  }

  boolean isLive() {
    return !status.isTerminated();
  }

  boolean isRunning() {
    return status == Status.RUNNING;
  }

  boolean hasRun() {
    return readyAt != NEVER;
  }

  long readyAt() {
    return readyAt;
  }

  boolean wasLiveSince(long time) {
    return endedAt >= time;
  }

  Machine machine() {
    return proc.host.machine;
  }

  /** Whether its version, or that of its proc, has {@code defect}. */
  boolean has(Defect defect) {
    return version.defect() == defect || proc.instance.version.defect() == defect;
  }

  boolean cannotStart() {
    return isActor
        ? has(Defect.FAILS_AT_START) || (has(Defect.NEEDS_VARIABLE) && !machine().hasVariable)
        : has(Defect.PROC_FAILS_AT_START)
            || (proc.request.isStandalone() && has(Defect.FAILS_AT_START));
  }

  /** Whether it fails by itself, however often it is restarted. */
  boolean isDoomed() {
    return cannotStart() || has(Defect.PROC_CRASHES) || (isActor && has(Defect.THROWS));
  }

  @Override
  public String toString() {
    String place = isActor ? proc.id + " on " + machine() : machine().name;
    return mesh + "/" + rank + " #" + incarnation + " (" + version + ", " + place + ")";
  }
}
