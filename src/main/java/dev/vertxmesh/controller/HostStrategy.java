package dev.vertxmesh.controller;

import dev.vertxmesh.controller.Poller.PollRequest;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Evidence;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Shape;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Hosts, each of which reports itself. */
final class HostStrategy extends WatchingStrategy {

  /** A host runs again after a drain, so only this number orders its states. */
  private final Map<String, Long> generations = new HashMap<>();

  HostStrategy(ControllerContext scope) {
    super(scope);
  }

  @Override
  Future<Shape> findShape() {
    List<String> names = scope.spec().members();
    return (names.isEmpty() ? lookup.hosts(scope.spec().hosts()) : lookup.hosts(names))
        .map(
            hosts ->
                watch(
                    "hosts",
                    hosts.stream().map(host -> Member.host(host.name(), host.node())).toList()));
  }

  @Override
  Future<List<Report>> start(Placed placed) {
    Member host = placed.instance().member();
    StreamStates request = new StreamStates(InternalNames.hostItself(host.name()), scope.address());
    return scope
        .client()
        .ask(
            addressOf(host), Action.STREAM_STATES, request, StateReport.class, scope.stateTimeout())
        .map(report -> read(placed, report));
  }

  @Override
  List<PollRequest> polls() {
    List<PollRequest> polls = new ArrayList<>();
    pollable()
        .forEach(
            (host, ranks) ->
                polls.add(
                    new PollRequest(
                        "host " + host.name(),
                        addressOf(host),
                        InternalNames.hostItself(host.name()),
                        false,
                        true,
                        true,
                        ranks,
                        scope.stateTimeout())));
    return polls;
  }

  @Override
  void read(StateReport report, Optional<ReportReader.Poll> poll) {
    for (Placed placed : assignments().instances()) {
      if (report.mesh().equals(InternalNames.hostItself(placed.instance().member().name()))) {
        mesh.runner.observe(read(placed, report));
      }
    }
  }

  private List<Report> read(Placed host, StateReport report) {
    List<Report> reports = new ArrayList<>();
    for (RankReport one : report.states()) {
      ResourceState state = one.state();
      if (generations.merge(report.mesh(), state.generation(), Math::max) == state.generation()) {
        Optional<MeshEvent> end = Reports.end(state, () -> subject(host));
        Status status = end.map(MeshEvent::status).orElse(state.status());
        reports.add(Reports.of(host, status, end, Evidence.REPORTED));
      }
    }
    return reports;
  }

  @Override
  Optional<String> whyNotKillable() {
    return Optional.of(
        ("'%s' is a mesh of hosts, which cannot be killed; stop it, which leaves them running, or"
                + " drain them, which stops their procs")
            .formatted(scope.mesh()));
  }

  @Override
  String addressOf(Member member) {
    return Addresses.host(member.name());
  }

  @Override
  Subject subject(Member member) {
    return host(member.name());
  }
}
