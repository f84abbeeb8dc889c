package dev.vertxmesh.controller;

import dev.vertxmesh.controller.Poller.PollRequest;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Shape;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Procs that an application started itself: they are neither started nor stopped here. */
final class ExternalProcStrategy extends WatchingStrategy {

  ExternalProcStrategy(ControllerContext scope) {
    super(scope);
  }

  @Override
  Future<Shape> findShape() {
    return lookup
        .procs(scope.spec().members(), "it has exited, or has another id")
        .map(
            procs ->
                watch(
                    "procs",
                    procs.stream()
                        .map(proc -> new Member(proc.id(), "", proc.node(), 0, proc.incarnation()))
                        .toList()));
  }

  @Override
  Future<List<Report>> start(Placed placed) {
    return Future.succeededFuture(List.of(Reports.of(placed, Status.RUNNING)));
  }

  @Override
  List<PollRequest> polls() {
    List<PollRequest> polls = new ArrayList<>();
    pollable()
        .forEach(
            (proc, ranks) ->
                polls.add(
                    new PollRequest(
                        "proc " + proc.name(),
                        addressOf(proc),
                        scope.mesh(),
                        false,
                        false,
                        true,
                        ranks,
                        scope.stateTimeout())));
    return polls;
  }

  @Override
  void read(StateReport report, Optional<ReportReader.Poll> poll) {}

  @Override
  Optional<String> whyNotKillable() {
    return Optional.of(
        ("the procs of '%s' were started by an application; stop them there, or stop the mesh,"
                + " which leaves them running")
            .formatted(scope.mesh()));
  }

  @Override
  String addressOf(Member member) {
    return Addresses.proc(member.name());
  }

  @Override
  Subject subject(Member member) {
    return proc(member.name());
  }
}
