package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.follow.ActorCheck;
import dev.vertxmesh.controller.follow.ServiceActors;
import dev.vertxmesh.controller.health.HealthGate;
import dev.vertxmesh.controller.health.ServiceHealth;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Followers;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ProcListing;
import dev.vertxmesh.protocol.ReplicaReview;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Observes a proc mesh. Hosts report the states of their procs; the procs themselves are polled
 * only to renew their leases.
 */
record ProcObserver(
    MeshView mesh,
    PlanLoop loop,
    ReportReader reader,
    HostSurvey survey,
    ActorCheck actors,
    Optional<ServiceActors> service,
    Optional<ServiceHealth> health,
    Optional<ReplicaReviewer> reviewer)
    implements MemberObserver {

  private static final Duration SURVEY_RETRY = Duration.ofSeconds(1);

  @Override
  public void serve(Endpoint endpoint) {
    endpoint
        .on(Action.LIST_PROCS, ProcListing.Query.class, actors.publisher()::onQuery)
        .on(Action.LEAVE_HOST, LeaveHost.class, new ProcDrains(mesh, loop, survey)::onLeaveHost);
    health.ifPresent(own -> own.serve(endpoint));
    reviewer.ifPresent(
        own -> endpoint.on(Action.REVIEW_REPLICAS, ReplicaReview.class, own::onReview));
  }

  @Override
  public Future<HealthGate.Rules> gateFor(SpawnMesh spec) {
    return actors.rules(spec);
  }

  @Override
  public Hosts hosts() {
    return survey.hosts(mesh.versions());
  }

  @Override
  public Check check() {
    Check check = actors.take();
    return health.map(own -> own.judge(check)).orElse(check);
  }

  @Override
  public Followers followers() {
    return service.map(ServiceActors::followers).orElse(Followers.NONE);
  }

  @Override
  public void onRound() {
    service.ifPresent(ServiceActors::onRound);
  }

  @Override
  public void onPlan(Plan plan) {
    actors.onPlan();

    service.ifPresent(ServiceActors::onPlan);
    health.ifPresent(ServiceHealth::onPlan);
    reviewer.ifPresent(ReplicaReviewer::onPlan);
    if (plan.needsHosts() && !survey.isFresh() && !survey.isPending()) {
      survey
          .refresh(mesh.spec(), mesh::now)
          .onComplete(hosts -> loop.run(), failure -> mesh.scope().after(SURVEY_RETRY, loop::run));
    }
  }

  @Override
  public void onMembership() {
    survey.invalidate();
    service.ifPresent(ServiceActors::onMembership);
  }

  @Override
  public List<PollRequest> polls() {
    List<PollRequest> polls = new ArrayList<>();
    Duration timeout = mesh.scope().stateTimeout();
    PollRequest.pollable(mesh)
        .forEach(
            (host, ranks) ->
                polls.add(
                    PollRequest.ofHost(host.name(), mesh.scope().mesh(), ranks, timeout)
                        .keeping(service.map(any -> mesh.policy().startFirst()))));
    // Renew slow starts too: a lease begins when the JVM starts, and its report may be late.
    long overdue = mesh.now() - mesh.scope().lease().toMillis() / 3;
    for (Assignment one : mesh.slots().all()) {
      Slot slot = one.slot();
      boolean slow = slot.change().filter(change -> change.since() < overdue).isPresent();
      // A standalone replica holds its lease while its application starts, which may take minutes.
      boolean starts =
          slot.current().status() == Status.INITIALIZING
              && mesh.serviceRules().isStandalone(slot.current());
      renew(one.ranks(), slot.current(), !starts, starts && slow, polls);
      slot.replacement().ifPresent(next -> renew(one.ranks(), next, false, slow, polls));
    }
    for (Placed leftover : mesh.assignments().leftovers().all()) {
      if (outlastsItsLease(leftover.instance())) {
        renew(leftover.ranks(), leftover.instance(), false, false, polls);
      }
    }
    return polls;
  }

  /**
   * Whether a replaced replica still needs renewals, because it may finish its requests for the
   * whole stop timeout of its service.
   */
  private boolean outlastsItsLease(Instance proc) {
    return proc.stop().isPresent()
        && !mesh.isLost(proc.member())
        && mesh.spec().startsFirst()
        && mesh.serviceRules().stopDeadline().isPresent();
  }

  private void renew(
      Ranks ranks, Instance proc, boolean decides, boolean always, List<PollRequest> polls) {
    boolean up = proc.status() == Status.RUNNING || proc.status() == Status.STOPPING;
    // The wait for a lost host counts from its loss, so no lease there is renewed until the
    // restarted host has adopted the proc.
    if (!proc.isAlive() || !(up || always) || mesh.isLost(proc.member())) {
      return;
    }
    for (int rank : ranks.stream().toArray()) {
      String id = mesh.scope().procId(rank, proc.incarnation());
      polls.add(
          PollRequest.ofProc(
                  id,
                  mesh.scope().mesh(),
                  false,
                  decides,
                  Ranks.of(rank),
                  mesh.scope().stateTimeout())
              .keeping(service.map(any -> mesh.serviceRules().isKept(proc))));
    }
  }

  @Override
  public void read(StateReport report, Optional<ReportReader.Poll> poll) {
    reader.read(report, poll);
  }

  @Override
  public void close() {
    actors.close();
    service.ifPresent(ServiceActors::close);

    health.ifPresent(ServiceHealth::close);
    reviewer.ifPresent(ReplicaReviewer::close);
  }
}
