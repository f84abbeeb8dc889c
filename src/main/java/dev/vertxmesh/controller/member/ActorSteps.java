package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.follow.ProcWatcher;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.RequestOutcome;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Sends procs the requests to start and stop actors. */
class ActorSteps extends AgentSteps {

  /** Empty for an offered mesh, which has no proc mesh. */
  private final Optional<ProcWatcher> procs;

  private final Predecessors predecessors;
  private final Consumer<Member> beforeStart;

  ActorSteps(
      MeshView mesh,
      Optional<ProcWatcher> procs,
      Predecessors predecessors,
      Consumer<Member> beforeStart) {
    super(mesh);
    this.procs = procs;
    this.predecessors = predecessors;
    this.beforeStart = beforeStart;
  }

  @Override
  public Optional<Duration> startTimeout() {
    return procs.flatMap(ProcWatcher::startTimeout);
  }

  @Override
  public List<Ranks> startedTogether(Ranks ranks) {
    return ranks.runs().stream().map(run -> Ranks.range(run.start(), run.end())).toList();
  }

  @Override
  public Future<List<Report>> start(Placed placed) {
    Instance actor = placed.instance();
    Member proc = actor.member();
    beforeStart.accept(proc);
    Optional<Duration> stopDeadline =
        replacedInPlace(placed)
            .map(slot -> slot.change().orElseThrow().stopDeadline())
            .map(millis -> millis > 0 ? Duration.ofMillis(millis) : mesh.stopDeadline());
    SpawnActors request =
        specOf(actor)
            .spawnActors(
                scope.epoch(),
                scope.address(),
                scope.lease(),
                mesh.assignments().extent(),
                placed.ranks(),
                actor.incarnation(),
                stopDeadline);
    return start(request.after(predecessors.of(placed)), placed);
  }

  Future<List<Report>> start(SpawnActors request, Placed placed) {
    if (replacedInPlace(placed).isPresent()) {
      return send(Action.REPLACE_ACTORS, request, placed);
    }
    // After a start from an outdated disk, the proc may run a replica that no record names.
    return send(Action.SPAWN_ACTORS, request, placed)
        .recover(
            failure ->
                ErrorCode.CONFLICT.matches(failure) && mesh.policy().keepsReplicas()
                    ? send(Action.REPLACE_ACTORS, request, placed)
                    : Future.failedFuture(failure));
  }

  final Future<List<Report>> send(Action action, SpawnActors request, Placed placed) {
    Status accepted = action == Action.REPLACE_ACTORS ? Status.RUNNING : Status.INITIALIZING;
    return scope
        .client()
        .tell(scope.addressOf(placed.instance().member()), action, request, attemptTimeout())
        .map(List.of(Reports.of(placed, accepted)));
  }

  private Optional<Slot> replacedInPlace(Placed placed) {
    return replacedBy(placed)
        .filter(slot -> slot.current().member().equals(placed.instance().member()));
  }

  /**
   * Only a replacement in place may be sent again. The proc does not report the new actor while it
   * starts, and remembers the outcome of the request.
   */
  @Override
  public boolean isRepeatable(Placed placed) {
    return replacedInPlace(placed).isPresent();
  }

  @Override
  public Future<List<Report>> stop(Placed placed) {
    boolean kill = placed.instance().stop().orElseThrow().kill();
    return sendStop(placed, kill ? Action.KILL_ACTORS : Action.STOP_ACTORS);
  }

  /**
   * Treats a proc that is shutting down or has just exited as temporarily unavailable, because its
   * own mesh replaces it.
   */
  @Override
  public Evidence refusal(Member proc, Throwable failure) {

    boolean leaves =
        ReplyFailures.hasNoConsumer(failure)
            || ErrorCode.outcomeOf(failure).equals(Optional.of(RequestOutcome.PROC_CLOSED));
    return leaves
            && (!proc.host().isEmpty()
                || procs.filter(ProcWatcher::waitsForProcsToRejoin).isPresent())
        ? Evidence.UNAVAILABLE
        : Evidence.REFUSED;
  }
}
