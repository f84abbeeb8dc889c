package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.LifecycleMessages.FindSuccessors;
import java.util.List;
import java.util.Optional;

/** Observes a verticle that is supervised in the controller's own JVM. */
record SupervisedObserver(MeshView mesh, PlanLoop loop, ReportReader reader, List<Target> targets)
    implements MemberObserver {

  @Override
  public void serve(Endpoint endpoint) {
    endpoint.on(
        Action.FIND_SUCCESSORS,
        FindSuccessors.class,
        SuccessorFinder.onTargets(mesh, loop, this::targets)::find);
  }

  @Override
  public List<PollRequest> polls() {
    return List.of(
        PollRequest.ofActors(
            mesh.scope(), targets.get(0).member().name(), mesh.assignments().ranks()));
  }

  @Override
  public void read(StateReport report, Optional<ReportReader.Poll> poll) {
    reader.read(report, poll);
  }
}
