package dev.vertxmesh.simulation;

import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.runtime.LeaseMonitor;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/** What a host does for a standalone replica: it answers at its address, and holds its lease. */
final class FakeStandaloneReplica {

  private final Proc proc;
  private final Jvm host;
  private final SpawnProcs request;
  private final LeaseMonitor leases;
  private final Endpoint endpoint;

  /** An adopted replica keeps the deadline that it has until a controller renews its lease. */
  FakeStandaloneReplica(Proc proc, boolean adopted) {
    this.proc = proc;
    this.host = proc.host.jvm;
    this.request = proc.request;
    this.leases =
        new LeaseMonitor(
            host, proc.world.settingsWith(request.settings()), proc.id, lease -> proc.onFenced());
    this.endpoint =
        proc.host
            .transport(0)
            .endpoint(Addresses.proc(proc.id), Long.MAX_VALUE)
            .on(Action.GET_STATES, GetStates.class, this::onGetStates)
            .on(Action.STREAM_STATES, StreamStates.class, stream -> states(stream.mesh()))
            .on(Action.DESCRIBE_PROC, DescribeProc.class, this::describe)
            .on(
                Action.SPAWN_ACTORS,
                Object.class,
                any ->
                    Future.failedFuture(
                        ErrorCode.CONFLICT.because("it runs a standalone application")));
    if (!adopted) {
      leases.grant(request.mesh(), request.controller(), request.epoch(), request.lease());
      sendDeadline();
    }
    endpoint.open();
  }

  private Future<StateReport> onGetStates(GetStates query) {
    query
        .renewal()
        .filter(any -> query.mesh().equals(request.mesh()))
        .ifPresent(
            renewal -> {
              leases.grant(
                  request.mesh(),
                  renewal.holder(request.mesh()),
                  renewal.epoch(),
                  renewal.effectiveLease());
              sendDeadline();
            });
    return states(query.mesh());
  }

  private Future<StateReport> states(String mesh) {
    Status status = proc.instance.isLive() ? proc.instance.status() : Status.STOPPING;
    RankReport state =
        new RankReport(
            Ranks.of(proc.instance.rank), ResourceState.of(status, request.incarnation(), 1));
    return Future.succeededFuture(
        mesh.equals(request.mesh())
            ? new StateReport(mesh, proc.id, true, List.of(state))
            : StateReport.unknown(mesh, proc.id));
  }

  /** Its application gets no requests. */
  private Future<ProcState> describe(DescribeProc question) {
    if (!proc.jvm.isResponsive()) {
      throw ErrorCode.UNAVAILABLE.because("replica " + proc.id + " does not answer");
    }
    Traffic traffic =
        new Traffic(
            ServiceMessages.serviceOf(request.mesh()),
            List.of(),
            List.of(),
            0,
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.of(Evidence.NONE).filter(any -> question.evidence()),
            Optional.empty(),
            Optional.empty());
    return Future.succeededFuture(
        new ProcState(proc.id, List.of(), Optional.empty(), List.of(traffic)));
  }

  void onLease(QuorumLease lease) {
    if (lease.failingOver().contains(request.mesh())
        && host.now().compareTo(lease.deadline()) < 0) {
      leases.renew(request.mesh());
      sendDeadline();
    }
  }

  private void sendDeadline() {
    leases.deadline(request.mesh()).ifPresent(proc::extendLease);
  }

  void close() {
    leases.stop();
    endpoint.close();
  }
}
