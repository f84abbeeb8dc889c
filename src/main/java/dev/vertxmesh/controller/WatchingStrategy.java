package dev.vertxmesh.controller;

import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Observed.Target;
import dev.vertxmesh.reconciler.Policy;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.reconciler.Slot;
import io.vertx.core.Future;
import java.util.List;

/** Members that ran before the mesh, and keep running when it stops: each is one rank. */
abstract class WatchingStrategy extends MeshStrategy {

  private List<Target> targets = List.of();

  WatchingStrategy(ControllerContext scope) {
    super(scope, Policy.Kind.EXTERNAL);
  }

  final Shape watch(String dimension, List<Member> members) {
    targets = members.stream().map(Target::of).toList();
    return new Shape(Extent.of(dimension, members.size()), members.size(), 1, List.of(), false, "");
  }

  @Override
  final SavedMesh.Members save() {
    return new SavedMesh.Members(List.of(), targets, 0);
  }

  @Override
  final void restore(SavedMesh.Members saved) {
    targets = saved.targets();
  }

  @Override
  final List<Target> targets() {
    return targets;
  }

  @Override
  final boolean isGone(Member member) {
    return true;
  }

  @Override
  final boolean isRepeatable(Assignments assignments, Placed placed) {
    return true;
  }

  @Override
  final Future<List<Report>> stop(Placed placed) {
    String reason = placed.instance().stop().orElseThrow().reason();
    return Future.succeededFuture(
        List.of(Reports.stopped(placed, subject(placed), "no longer watched: " + reason)));
  }

  @Override
  final String agentOf(int rank, Slot slot) {
    return targets.get(rank).member().name();
  }
}
