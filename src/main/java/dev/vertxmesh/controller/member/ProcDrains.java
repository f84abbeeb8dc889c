package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Plan.Waiting;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/** Moves the procs of a mesh away from a host that is being drained. */
record ProcDrains(MeshView mesh, PlanLoop loop, HostSurvey survey) {

  /** Replies once the procs have left the host. Fails if some could have migrated, but did not. */
  Future<Ack> onLeaveHost(LeaveHost request) {
    if (!mesh.policy().relocates() || !request.mesh().equals(mesh.scope().mesh())) {
      return Future.succeededFuture(Ack.YES);
    }
    // The host must have the answer before its own deadline.
    Duration timeout = request.deadline().minus(request.deadline().dividedBy(20));
    long now = mesh.now();
    Drain drain =
        new Drain(
            request.reason(), now, now + timeout.toMillis(), request.stopDeadline().toMillis());
    loop.beginDrain(request.host(), drain);
    survey.invalidate();
    return loop.await(
            failures ->
                remaining(request.host()).minus(blocked(false)).isEmpty()
                    && !mayReinstate(request.host()),
            timeout)
        .map(
            over -> {
              // A partitioned controller considers the host lost, although its ranks still run.
              if (mesh.noQuorum().isPresent() && hasLost(request.host())) {
                throw ErrorCode.STALE_EPOCH.because(
                    "another host takes over mesh " + request.mesh());
              }
              Ranks left = remaining(request.host()).minus(blocked(true));
              if (!left.isEmpty() && mesh.phase() == Phase.RUNNING) {
                throw ErrorCode.CONFLICT.because(
                    "mesh %s, %s: %s"
                        .formatted(request.mesh(), left.named(), whyNotMigrated(left)));
              }
              return Ack.YES;
            })
        .andThen(
            done ->
                loop.endDrains((host, one) -> host.equals(request.host()) && one.equals(drain)));
  }

  /**
   * Whether procs on this host may still be reinstated. After a merge, they count as failed until
   * the host has answered a poll.
   */
  private boolean mayReinstate(String host) {
    return mesh.assignments().leftovers().all().stream()
        .map(Placed::instance)
        .anyMatch(
            lost ->
                lost.stop().isEmpty()
                    && lost.member().name().equals(host)
                    && !mesh.scope().hasLeft(lost.member()));
  }

  private boolean hasLost(String host) {
    return mesh.members(List.of()).anyMatch(one -> one.name().equals(host) && mesh.isLost(one));
  }

  private Ranks remaining(String host) {
    return mesh.ranks(
        slot ->
            slot.current().isAlive()
                && slot.current().stop().isEmpty()
                && slot.current().member().name().equals(host));
  }

  /**
   * The ranks that no other host can take. If {@code alone} is true, only the ranks for which there
   * is no other host at all.
   */
  private Ranks blocked(boolean alone) {
    return mesh.waiting().stream()
        .filter(
            one ->
                one.obstacle() == Obstacle.NO_HOST
                    || (!alone && one.obstacle() == Obstacle.UNSUITABLE))
        .map(Waiting::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  private String whyNotMigrated(Ranks left) {
    return mesh.waiting().stream()
        .filter(one -> one.ranks().intersects(left))
        .map(Waiting::reason)
        .findFirst()
        .orElse("the migration did not complete in time; try a longer deadline");
  }
}
