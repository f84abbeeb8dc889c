package dev.vertxmesh.host;

import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.runtime.Fence;
import dev.vertxmesh.runtime.Scheduler;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Kills the procs with fast failover when the quorum of their host expires. It also sends them the
 * deadline, so that they exit in time while the host itself is frozen.
 */
final class ProcFencer {

  private final Scheduler scheduler;
  private final Procs procs;
  private final BiConsumer<LaunchedProc, String> kill;
  private final BiConsumer<LaunchedProc, QuorumLease> send;
  private final Fence fence;
  private long timer = Scheduler.NO_TIMER;

  /** {@code scheduler} must have the clock of the quorum. */
  ProcFencer(
      Scheduler scheduler,
      Procs procs,
      BiConsumer<LaunchedProc, String> kill,
      BiConsumer<LaunchedProc, QuorumLease> send) {
    this.scheduler = scheduler;
    this.procs = procs;
    this.kill = kill;
    this.send = send;
    this.fence = new Fence(scheduler, this::killAll);
  }

  void onLease(QuorumLease lease) {
    fence.extend(lease.deadline());
    arm();
    procs.live().stream()
        .filter(proc -> proc.plan().fastFailover() || !lease.failingOver().isEmpty())
        .forEach(proc -> send.accept(proc, lease));
  }

  /** Gives a proc its first deadline. Must precede the report that it is running. */
  void onReady(LaunchedProc proc) {
    if (proc.plan().fastFailover()) {
      fence
          .check()
          .ifPresentOrElse(
              deadline -> send.accept(proc, new QuorumLease(deadline, List.of())), this::killAll);
    }
  }

  /** Rejects procs that would be killed at once. */
  void requireQuorum(SpawnProcs request) {
    if (request.fastFailover().orElse(false) && fence.check().isEmpty()) {
      throw ErrorCode.UNAVAILABLE.because(
          "host %s has no quorum, and starts no procs with fast failover: see `mesh hosts`"
              .formatted(procs.host()));
    }
  }

  void stop() {
    scheduler.cancel(timer);
  }

  private void arm() {
    scheduler.cancel(timer);
    fence.check().ifPresent(due -> timer = scheduler.after(due.minus(scheduler.now()), this::arm));
  }

  private void killAll() {
    String reason = "host " + procs.host() + " has lost quorum, and its mesh uses fast failover";
    for (LaunchedProc proc : procs.live()) {
      if (proc.plan().fastFailover() && !proc.isGivenUp()) {
        proc.giveUp();
        procs.failed(proc, Cause.of(DetectedBy.LEASE, "it was killed: " + reason));
        kill.accept(proc, reason);
      }
    }
  }
}
