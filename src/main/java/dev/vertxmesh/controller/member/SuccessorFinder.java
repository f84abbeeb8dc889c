package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.protocol.LifecycleMessages.FindSuccessors;
import dev.vertxmesh.protocol.LifecycleMessages.Successors;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Answers a proc that holds the inboxes of terminated actors, and asks where those actors will be
 * restarted.
 */
record SuccessorFinder(MeshView mesh, PlanLoop loop, BiFunction<String, Ranks, Ranks> belongingOn) {

  /**
   * How long a query waits for the report of the termination, because the query may arrive first.
   */
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(1);

  /** For actors that run on the proc of their block. */
  static SuccessorFinder onTargets(MeshView mesh, PlanLoop loop, Supplier<List<Target>> targets) {
    return new SuccessorFinder(
        mesh,
        loop,
        (proc, asked) -> asked.intersect(targetedAt(proc, targets.get(), mesh.desired().shape())));
  }

  /** For actors that stay in their JVM unless the reconciler moves them. */
  static SuccessorFinder inPlace(MeshView mesh, PlanLoop loop) {
    return new SuccessorFinder(
        mesh,
        loop,
        (proc, asked) ->
            mesh.slots()
                .ranks(
                    asked,
                    slot ->
                        slot.current().member().name().equals(proc)
                            && (!slot.isMoving() || slot.candidate().isPresent())));
  }

  Future<Successors> find(FindSuccessors query) {
    if (!query.mesh().equals(mesh.scope().mesh()) || query.epoch() != mesh.scope().epoch()) {
      return Future.succeededFuture(new Successors(Ranks.none(), Ranks.none()));
    }
    return loop.watch(query.ranks(), any -> !isUnreported(query), REPORT_TIMEOUT)
        .map(
            reported -> {
              Ranks here = expectedOn(query.proc(), query.ranks());
              return new Successors(here, mesh.pending().intersect(query.ranks()).minus(here));
            });
  }

  private boolean isUnreported(FindSuccessors query) {
    return mesh.slots()
        .contains(
            query.ranks(),
            slot ->
                slot.current().isAlive() && slot.current().incarnation() <= query.incarnation());
  }

  private Ranks expectedOn(String proc, Ranks asked) {
    return mesh.slots()
        .ranks(
            belongingOn.apply(proc, asked),
            slot ->
                slot.current().isAlive()
                    ? slot.current().member().name().equals(proc)
                    : slot.isChanging());
  }

  private static Ranks targetedAt(String proc, List<Target> all, Shape shape) {
    Ranks.Builder targeted = Ranks.builder();

    for (int block = 0; block < all.size(); block++) {
      if (all.get(block).member().name().equals(proc)) {
        targeted.addAll(shape.block(block));
      }
    }
    return targeted.build();
  }
}
