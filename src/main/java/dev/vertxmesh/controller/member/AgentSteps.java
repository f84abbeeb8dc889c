package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.runtime.Deadlines;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** The base class for sending agents the requests to start and stop procs or actors. */
abstract class AgentSteps implements MemberSteps {

  final MeshView mesh;
  final ControllerContext scope;

  AgentSteps(MeshView mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope();
  }

  /** The start timeout of a service that has one. */
  abstract Optional<Duration> startTimeout();

  @Override
  public final Duration startLimit() {
    return startTimeout().orElseGet(() -> scope.settings().get(scope.startLimit()));
  }

  /** The slot in which {@code placed} runs beside the current instance, if it does. */
  final Optional<Slot> replacedBy(Placed placed) {
    long incarnation = placed.instance().incarnation();
    return mesh.slots()
        .get(placed.ranks().first())
        .filter(
            slot ->
                slot.replacement().filter(next -> next.incarnation() == incarnation).isPresent());
  }

  final SpawnMesh specOf(Instance instance) {
    return mesh.versions().get(instance.version()).spec();
  }

  final Duration attemptTimeout() {
    return Collections.min(List.of(ATTEMPT, startLimit()));
  }

  final Future<List<Report>> sendStop(Placed placed, Action action) {
    Instance instance = placed.instance();
    Stop stop = instance.stop().orElseThrow();
    Optional<Boolean> moving = moving(placed, stop);
    Duration whole = Duration.ofMillis(stop.deadline());
    // Only its JVM limits the stop of a rank that moves between those of an application.
    Duration deadline =
        scope.kind() == Policy.Kind.ACTORS && moving.orElse(false)
            ? whole
            : Deadlines.forNextLevel(whole);
    StopRanks request =
        new StopRanks(
            scope.mesh(),
            scope.epoch(),
            placed.ranks(),
            stop.reason(),
            stop.kill() ? Duration.ZERO : deadline,
            Optional.of(instance.incarnation()),
            moving);
    return scope
        .client()
        .tell(scope.addressOf(instance.member()), action, request, ATTEMPT)
        .map(List.of(Reports.of(placed, Status.INITIALIZING)));
  }

  /** Whether the successors of stopping ranks start elsewhere; empty if the agent need not know. */
  Optional<Boolean> moving(Placed placed, Stop stop) {
    if (scope.kind() == Policy.Kind.PROCS) {
      return stop.moving() ? Optional.of(true) : Optional.empty();
    }
    Ranks restarting =
        mesh.slots()
            .ranks(placed.ranks(), slot -> slot.is(Reason.REQUEST) || slot.is(Reason.FAILURE));
    return restarting.equals(placed.ranks()) ? Optional.of(false) : Optional.empty();
  }
}
