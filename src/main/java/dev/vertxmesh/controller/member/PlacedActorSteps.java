package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.keys.KeySource;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Starts the actors that the reconciler has placed on the JVMs of an application. */
final class PlacedActorSteps extends ActorSteps {

  private final BiFunction<SpawnActors, Member, SpawnActors> addressTo;

  private PlacedActorSteps(
      MeshView mesh,
      Predecessors predecessors,
      BiFunction<SpawnActors, Member, SpawnActors> addressTo) {
    super(mesh, Optional.empty(), predecessors, jvm -> {});
    this.addressTo = addressTo;
  }

  /** Each start is valid only in the tenure in which its JVM has made its offer. */
  static PlacedActorSteps fenced(MeshView mesh, Predecessors predecessors) {
    return new PlacedActorSteps(
        mesh, predecessors, (request, jvm) -> request.inTenure(jvm.incarnation()));
  }

  /** The starts go to the controller's own JVM, which needs no quorum. */
  static PlacedActorSteps local(MeshView mesh, Predecessors predecessors) {
    return new PlacedActorSteps(mesh, predecessors, (request, jvm) -> request);
  }

  @Override
  Future<List<Report>> start(SpawnActors request, Placed placed) {
    SpawnActors named =
        mesh.desired().keys().map(table -> KeySource.withKeys(request, table)).orElse(request);
    return send(Action.SPAWN_ACTORS, addressTo.apply(named, placed.instance().member()), placed);
  }

  /** The JVM of a moving rank keeps its plain messages for the successor. */
  @Override
  Optional<Boolean> moving(Placed placed, Stop stop) {
    return mesh.slots().contains(placed.ranks(), SlotState::isMoving)
        ? Optional.of(true)
        : super.moving(placed, stop);
  }

  /** Treats a JVM without quorum as temporarily unavailable. */
  @Override
  public Evidence refusal(Member jvm, Throwable failure) {
    return ErrorCode.UNAVAILABLE.matches(failure)
        ? Evidence.UNAVAILABLE
        : super.refusal(jvm, failure);
  }
}
