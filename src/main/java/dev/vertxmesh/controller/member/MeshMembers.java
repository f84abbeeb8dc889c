package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.follow.ActorCheck;
import dev.vertxmesh.controller.follow.ProcFollower;
import dev.vertxmesh.controller.follow.ProcWatcher;
import dev.vertxmesh.controller.follow.ServiceActors;
import dev.vertxmesh.controller.health.HealthGate;
import dev.vertxmesh.controller.health.ServiceHealth;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.stored.SavedMesh;
import java.util.Optional;

/**
 * The parts of a controller that differ between meshes of hosts, procs and actors.
 *
 * @param health present for the procs of a service
 * @param procs present for an actor mesh on a proc mesh: tracks the procs on which it runs
 */
public record MeshMembers(
    MemberShape shape,
    MemberObserver observer,
    MemberSteps steps,
    HealthGate gate,
    Optional<ServiceHealth> health,
    Optional<ProcWatcher> procs) {

  public static MeshMembers of(MeshParts parts, SavedMesh.State state, HostSurvey survey) {
    MeshView mesh = parts.mesh();
    PlanLoop loop = parts.loop();
    SavedMesh.Members saved = state.members();
    Optional<String> service = mesh.scope().spec().serviceName();
    Optional<ServiceHealth> health =
        service.map(any -> new ServiceHealth(mesh, loop, parts.publisher(), parts.events()));
    HealthGate gate = new HealthGate(mesh, health, state.baselines());
    ReportReader reader = new ReportReader(mesh, loop, parts.events());
    if (mesh.scope().isOffered()) {
      return new MeshMembers(
          new OfferedShape(mesh, saved.targets()),
          mesh.scope().isDirect()
              ? new OfferObserver(parts, reader)
              : supervising(parts, new SupervisedObserver(mesh, loop, reader, saved.targets())),
          new ActorSteps(mesh, Optional.empty(), proc -> {}),
          gate,
          health,
          Optional.empty());
    }
    return switch (mesh.scope().kind()) {
      case EXTERNAL -> {
        WatchedMembers all = new WatchedMembers(mesh, loop, saved.targets());
        yield new MeshMembers(all, all, all, gate, health, Optional.empty());
      }
      case PROCS -> {
        ActorCheck check = new ActorCheck(mesh, loop, gate);
        Optional<ServiceActors> actors =
            service.map(
                any -> new ServiceActors(mesh, loop, parts.lifecycle(), parts.events().meters()));
        yield new MeshMembers(
            new ProcShape(mesh, survey, check, actors),
            new ProcObserver(
                mesh,
                loop,
                reader,
                survey,
                check,
                actors,
                health,
                service.map(name -> new ReplicaReviewer(mesh, loop, name))),
            new ProcSteps(mesh, survey, actors),
            gate,
            health,
            Optional.empty());
      }
      case ACTORS -> {
        ProcWatcher procs = new ProcWatcher(mesh, loop, saved.procEpoch(), saved.targets());
        ProcFollower follower = new ProcFollower(mesh, loop, parts.publisher(), procs);
        ActorObserver observer = new ActorObserver(parts, reader, procs, follower, gate);
        ActorSteps steps = new ActorSteps(mesh, Optional.of(procs), observer::watch);
        yield new MeshMembers(
            new ActorShape(mesh, procs), observer, steps, gate, health, Optional.of(procs));
      }
    };
  }

  private static MemberObserver supervising(MeshParts parts, SupervisedObserver observer) {
    return parts.mesh().scope().spec().isKeyed()
        ? new LocalKeysObserver(parts, observer)
        : observer;
  }
}
