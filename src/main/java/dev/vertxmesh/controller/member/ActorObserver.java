package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.follow.ProcFollower;
import dev.vertxmesh.controller.follow.ProcWatcher;
import dev.vertxmesh.controller.health.HealthGate;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.InstanceState;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.LifecycleMessages.FindSuccessors;
import dev.vertxmesh.protocol.ProcListing;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Observes an actor mesh. Procs report the states of their actors, and hosts report the exits of
 * those procs.
 */
final class ActorObserver implements MemberObserver {

  private static final Logger LOG = LoggerFactory.getLogger(ActorObserver.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MeshLifecycle lifecycle;
  private final ControllerContext scope;
  private final ReportReader reader;
  private final ProcWatcher procs;
  private final ProcFollower follower;
  private final HealthGate gate;
  private final String procMeshName;
  private final Set<Member> streamed = new HashSet<>();
  private Check check = Check.NONE;
  private boolean checking;

  ActorObserver(
      MeshParts parts,
      ReportReader reader,
      ProcWatcher procs,
      ProcFollower follower,
      HealthGate gate) {
    this.mesh = parts.mesh();
    this.loop = parts.loop();
    this.lifecycle = parts.lifecycle();
    this.scope = mesh.scope();
    this.reader = reader;
    this.procs = procs;
    this.follower = follower;
    this.gate = gate;
    this.procMeshName = scope.spec().on().orElseThrow();
  }

  @Override
  public void serve(Endpoint endpoint) {
    endpoint
        .on(Action.FOLLOW_PROCS, ProcListing.class, follower::onListing)
        .on(
            Action.FIND_SUCCESSORS,
            FindSuccessors.class,
            SuccessorFinder.onTargets(mesh, loop, this::targets)::find)
        .on(Action.LEAVE_HOST, LeaveHost.class, follower::onLeaveHost);
  }

  @Override
  public Future<HealthGate.Rules> gateFor(SpawnMesh spec) {
    return gate.prepare(HealthGate.Rules.of(spec, List.of()));
  }

  @Override
  public List<Target> targets() {
    return procs.targets();
  }

  @Override
  public Check check() {
    Check latest = check;
    check = Check.NONE;
    return latest;
  }

  @Override
  public boolean isGone(Member proc) {
    return procs.hasExited(proc);
  }

  /** Asks the hosts to report the exits of the procs. */
  @Override
  public Future<?> prepare() {
    List<Member> hosted = mesh.members(targets()).filter(proc -> !proc.host().isEmpty()).toList();
    streamed.addAll(hosted);
    return Future.all(hosted.stream().map(Member::host).distinct().map(this::stream).toList());
  }

  /** Asks the host of {@code proc} to report its exit, unless it has been asked. */
  void watch(Member proc) {
    if (!proc.host().isEmpty() && streamed.add(proc)) {
      stream(proc.host())
          .onFailure(
              failure ->
                  LOG.debug(
                      "{}: cannot subscribe to the reports of {}",
                      scope.mesh(),
                      proc.host(),
                      failure));
    }
  }

  private Future<Void> stream(String host) {
    StreamStates request = new StreamStates(procMeshName, scope.address());
    Duration limit = procs.startTimeout().orElseGet(() -> scope.settings().get(scope.startLimit()));
    return scope
        .client()
        .tell(Addresses.host(host), Action.STREAM_STATES, request, limit)
        .recover(failure -> Future.failedFuture(Reports.refusal(Reports.host(host), failure)));
  }

  @Override
  public void onPlan(Plan plan) {
    follower.onPlan(plan);
    procs.onPlan(plan);
    if (!checking && plan.assignments().slots().anyMatch(slot -> slot.is(Stage.VERIFYING))) {
      checking = true;
      gate.check(mesh.now())
          .onSuccess(
              result -> {
                check = result;
                loop.run();
                scope.after(
                    CHECK_INTERVAL,
                    () -> {
                      checking = false;
                      loop.run();
                    });
              });
    }
  }

  @Override
  public void onRound() {
    streamed.retainAll(mesh.members(targets()).toList());
    procs.onRound();
    // The proc mesh may have stopped without reaching this controller.
    if (scope.followsService() && mesh.phase() == Phase.RUNNING && procs.hasServiceStopped()) {
      lifecycle.stop("its service has stopped", mesh.stopDeadline());
    }
  }

  @Override
  public List<PollRequest> polls() {
    Map<Member, Ranks> members = PollRequest.pollable(mesh);
    addProcsOfRestarts(members);
    Map<String, Ranks> hosts = new LinkedHashMap<>();
    members.forEach((proc, ranks) -> hosts.merge(proc.host(), ranks, Ranks::union));
    hosts.remove("");
    List<PollRequest> polls = new ArrayList<>();
    hosts.forEach(
        (host, ranks) ->
            polls.add(PollRequest.ofHost(host, procMeshName, ranks, scope.stateTimeout())));
    members.forEach((proc, ranks) -> polls.add(PollRequest.ofActors(scope, proc.name(), ranks)));
    return polls;
  }

  /**
   * Also polls the procs of restarting ranks: an unrecorded actor there would block every restart.
   */
  private void addProcsOfRestarts(Map<Member, Ranks> members) {
    for (Group<SlotState> one : mesh.slots().states()) {
      Member proc = one.state().current().member();
      if (one.state().is(Reason.FAILURE)
          && !mesh.isLost(proc)
          && targets().stream()
              .anyMatch(target -> target.isUsable() && target.member().equals(proc))) {
        members.merge(proc, one.ranks(), Ranks::union);
      }
    }
  }

  @Override
  public void read(StateReport report, Optional<ReportReader.Poll> poll) {
    if (report.mesh().equals(procMeshName)) {
      readHost(report, poll);
    } else {
      reader.read(report, poll);
    }
  }

  /**
   * Reads a host's report. The actors on a proc that is stopping or has exited get the status of
   * that proc.
   */
  private void readHost(StateReport report, Optional<ReportReader.Poll> poll) {
    if (report.known() && report.epoch().filter(epoch -> epoch < procs.epoch()).isPresent()) {
      return;
    }
    Set<Member> polled = new HashSet<>();
    poll.ifPresent(sent -> polled.addAll(membersOf(sent.assignments())));
    Map<Member, ResourceState> stopping = new LinkedHashMap<>();
    mesh.members(targets())
        .filter(proc -> proc.host().equals(report.agent()) && !mesh.isLost(proc))
        .forEach(
            proc ->
                stateOf(proc, report, polled.contains(proc) && !scope.hasLeft(proc))
                    .filter(state -> state.status().isTerminating())
                    .ifPresent(state -> stopping.put(proc, state)));
    if (stopping.isEmpty()) {
      return;
    }
    stopping.keySet().forEach(procs::exits);
    List<Report> reports = new ArrayList<>();
    Ranks affected =
        mesh.assignments().ranksWithInstance(actor -> stopping.containsKey(actor.member()));
    for (Placed placed : mesh.assignments().instancesOf(affected)) {
      Member proc = placed.instance().member();
      ResourceState state = stopping.get(proc);
      if (state != null) {
        Optional<MeshEvent> end = Reports.terminationEvent(state, () -> scope.subjectOf(proc));
        reports.add(Reports.of(placed, state.status(), end, Evidence.REPORTED));
      }
    }
    // Report replacements first, so that one that has terminated too is not promoted.
    reports.sort(Comparator.comparingLong(Report::incarnation).reversed());
    loop.verify(
        proc -> stopping.containsKey(proc) && stopping.get(proc).status().isTerminated(), reports);
  }

  /** The state of {@code proc} that its host's report gives, or implies by omitting it. */
  private Optional<ResourceState> stateOf(Member proc, StateReport report, boolean polled) {
    if (report.known() && !report.isOf(procs.epoch())) {
      return Optional.of(vanished(proc, ProcWatcher.spawnedAgain(procMeshName)));
    }
    List<ResourceState> states =
        report.all().stream()
            .filter(one -> one.ranks().contains(proc.rank()))
            .map(RankReport::state)
            .toList();
    Optional<ResourceState> own =
        states.stream().filter(state -> state.incarnation() == proc.incarnation()).findFirst();
    if (own.isPresent()) {
      return own;
    }
    if (states.stream().anyMatch(state -> state.incarnation() > proc.incarnation())) {
      return Optional.of(vanished(proc, "its process has exited and was started again"));
    }
    return polled
        ? Optional.of(
            vanished(proc, "it exited some time ago: its host no longer has a record of it"))
        : Optional.empty();
  }

  private static ResourceState vanished(Member proc, String message) {
    Cause cause = Cause.of(DetectedBy.POLL, message);
    MeshEvent end = MeshEvent.ended(Reports.proc(proc.name()), Status.FAILED, cause, Instant.now());
    return new ResourceState(Status.FAILED, proc.incarnation(), 0, Optional.of(end));
  }

  @Override
  public void close() {
    procs.close();
  }

  private static List<Member> membersOf(Assignments assignments) {
    return Stream.concat(
            assignments.instanceStates().stream().map(Group::state),
            assignments.slots().states().stream().map(one -> one.state().current()))
        .map(InstanceState::member)
        .toList();
  }
}
