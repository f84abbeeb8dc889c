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
import dev.vertxmesh.model.reconciler.Observed.Target;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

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
    ReportReader reader = new ReportReader(mesh, loop, parts.events(), new Predecessors(mesh));
    if (mesh.scope().isOffered()) {
      return offered(parts, reader, saved.targets(), gate);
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
        ActorSteps steps =
            new ActorSteps(mesh, Optional.of(procs), reader.predecessors(), observer::watch);
        yield new MeshMembers(
            new ActorShape(mesh, procs), observer, steps, gate, health, Optional.of(procs));
      }
    };
  }

  private static MeshMembers offered(
      MeshParts parts, ReportReader reader, List<Target> targets, HealthGate gate) {
    MeshView mesh = parts.mesh();
    BiFunction<MemberObserver, MemberSteps, MeshMembers> members =
        (observer, steps) ->
            new MeshMembers(
                new OfferedShape(mesh, targets),
                observer,
                steps,
                gate,
                Optional.empty(),
                Optional.empty());
    if (mesh.scope().failsOver()) {
      return members.apply(
          new OfferObserver(parts, reader), PlacedActorSteps.fenced(mesh, reader.predecessors()));
    }
    SupervisedObserver supervised = new SupervisedObserver(mesh, parts.loop(), reader, targets);
    return mesh.scope().spec().isKeyed()
        ? members.apply(
            new LocalKeysObserver(parts, supervised),
            PlacedActorSteps.local(mesh, reader.predecessors()))
        : members.apply(
            supervised, new ActorSteps(mesh, Optional.empty(), reader.predecessors(), proc -> {}));
  }
}
