package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.MeshState.Place;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.Deadlines;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The members of a mesh that starts none: hosts, or procs that an application has started. They ran
 * before the mesh, and keep running when it stops, except for owned hosts that a user stops. Each
 * is one rank. A host reports its own status, and a proc only has to answer polls.
 */
final class WatchedMembers implements MemberShape, MemberObserver, MemberSteps {

  private final MeshView mesh;
  private final PlanLoop loop;
  private final ControllerContext scope;
  private final List<Target> targets;
  private final boolean hosts;

  /**
   * The latest generation of each host's state. A host runs again after a drain, so its status
   * alone does not order its reports.
   */
  private final Map<String, Long> generations = new HashMap<>();

  /**
   * The owned hosts that a user has stopped. They are not stored, so that neither a failover nor a
   * restored record can shut a host down.
   */
  private Ranks toShutDown = Ranks.none();

  private Ranks unconfirmedShutdowns = Ranks.none();

  WatchedMembers(MeshView mesh, PlanLoop loop, List<Target> targets) {
    this.mesh = mesh;
    this.loop = loop;
    this.scope = mesh.scope();
    this.targets = targets;
    this.hosts = scope.spec().kind() == MeshKind.HOSTS;
  }

  // Shape

  @Override
  public SavedMesh.Members save() {
    return new SavedMesh.Members(List.of(), targets, 0);
  }

  @Override
  public Future<List<String>> homesFor(Shape present, Shape next) {
    return Future.succeededFuture(List.of());
  }

  @Override
  public String agentOf(int rank, Slot slot) {
    return nameOf(rank);
  }

  @Override
  public List<String> listing(Shape shape) {
    return targets.stream().map(target -> target.member().name()).toList();
  }

  @Override
  public List<Place> places() {
    List<Place> places = new ArrayList<>();
    for (Target target : targets) {
      Member member = target.member();
      places.add(new Place(member.name(), scope.addressOf(member), Ranks.of(places.size())));
    }
    return places;
  }

  // Observation

  @Override
  public void serve(Endpoint endpoint) {
    endpoint.on(Action.LEAVE_HOST, LeaveHost.class, request -> Future.succeededFuture(Ack.YES));
  }

  @Override
  public List<Target> targets() {
    return targets;
  }

  @Override
  public boolean isGone(Member member) {
    return true;
  }

  @Override
  public List<PollRequest> polls() {
    List<PollRequest> polls = new ArrayList<>();
    PollRequest.pollable(mesh).forEach((member, ranks) -> polls.add(poll(member, ranks)));
    return polls;
  }

  private PollRequest poll(Member member, Ranks ranks) {
    String agent = scope.subjectOf(member).name();
    String about = hosts ? InternalNames.hostItself(member.name()) : scope.mesh();
    return new PollRequest(
        agent, scope.addressOf(member), about, false, hosts, true, ranks, scope.stateTimeout());
  }

  @Override
  public void read(StateReport report, Optional<ReportReader.Poll> poll) {
    readShutdown(report);
    for (Placed placed : mesh.assignments().instances()) {
      // A poll must not take the place of the start, which subscribes to the host's reports.
      boolean early = poll.isPresent() && placed.instance().status() == Status.NOT_EXIST;
      if (!early
          && report.mesh().equals(InternalNames.hostItself(placed.instance().member().name()))) {
        loop.observe(read(placed, report));
      }
    }
  }

  private List<Report> read(Placed host, StateReport report) {
    List<Report> reports = new ArrayList<>();
    for (RankReport one : report.states()) {
      ResourceState state = one.state();
      if (generations.merge(report.mesh(), state.generation(), Math::max) == state.generation()) {
        Optional<MeshEvent> end = Reports.terminationEvent(state, () -> mesh.subjectOf(host));
        Status status = end.map(MeshEvent::status).orElse(state.status());
        reports.add(Reports.of(host, status, end, Evidence.REPORTED));
      }
    }
    return reports;
  }

  /** A host that has missed the deadline stays a failed rank, but may still report its shutdown. */
  private void readShutdown(StateReport report) {
    if (report.states().stream().anyMatch(one -> one.state().status() == Status.STOPPED)) {
      unconfirmedShutdowns.stream()
          .filter(rank -> report.mesh().equals(InternalNames.hostItself(nameOf(rank))))
          .forEach(rank -> confirmShutdown(Ranks.of(rank)));
    }
  }

  private String nameOf(int rank) {
    return targets.get(rank).member().name();
  }

  // Steps

  @Override
  public List<Ranks> startedTogether(Ranks ranks) {
    return List.of(ranks);
  }

  @Override
  public Future<List<Report>> start(Placed placed) {
    if (!hosts) {
      return Future.succeededFuture(List.of(Reports.of(placed, Status.RUNNING)));
    }
    Member host = placed.instance().member();
    StreamStates request = new StreamStates(InternalNames.hostItself(host.name()), scope.address());
    return scope
        .client()
        .ask(
            scope.addressOf(host),
            Action.STREAM_STATES,
            request,
            StateReport.class,
            scope.stateTimeout())
        .map(report -> read(placed, report));
  }

  @Override
  public Future<List<Report>> stop(Placed placed) {
    Stop stop = placed.instance().stop().orElseThrow();
    if (toShutDown.containsAll(placed.ranks())) {
      return shutDown(placed, stop).map(List::of);
    }
    String message = "no longer watched: " + stop.reason();
    return Future.succeededFuture(
        List.of(Reports.stopped(placed, mesh.subjectOf(placed), message)));
  }

  @Override
  public void onStopRequested(Ranks ranks) {
    if (scope.spec().owned().isPresent()) {
      toShutDown = toShutDown.union(ranks);
    }
  }

  /** Asks a host to shut down, and reports the outcome before the deadline of the stop. */
  private Future<Report> shutDown(Placed host, Stop stop) {
    Duration timeout = Deadlines.forNextLevel(Duration.ofMillis(stop.deadline()));
    StopAll request = StopAll.shuttingDown(stop.reason(), Deadlines.forAnswers(timeout));
    String address = scope.addressOf(host.instance().member());
    Subject subject = mesh.subjectOf(host);
    unconfirmedShutdowns = unconfirmedShutdowns.union(host.ranks());
    return scope
        .client()
        .tell(address, Action.STOP_HOST, request, timeout)
        .onSuccess(done -> confirmShutdown(host.ranks()))
        .map(done -> Reports.stopped(host, subject, "it shuts down: " + stop.reason()))
        .otherwise(
            failure -> {
              String message =
                  "it has not confirmed its shutdown: " + ReplyFailures.describe(failure);
              return Reports.failed(
                  host, subject, Cause.of(DetectedBy.REQUEST, message), Evidence.REPORTED);
            });
  }

  private void confirmShutdown(Ranks ranks) {
    unconfirmedShutdowns = unconfirmedShutdowns.minus(ranks);
  }

  @Override
  public Ranks unconfirmedShutdowns() {
    return unconfirmedShutdowns;
  }

  @Override
  public boolean isRepeatable(Placed placed) {
    return true;
  }

  @Override
  public Evidence refusal(Member member, Throwable failure) {
    return Evidence.REFUSED;
  }

  @Override
  public Duration startLimit() {
    return scope.settings().get(scope.startLimit());
  }

  @Override
  public Optional<String> whyNotKillable() {
    String why =
        hosts
            ? "'%s' is a mesh of hosts, which cannot be killed; stop it, which leaves them running unless it owns them, or drain them, which stops their procs"
            : "the procs of '%s' were started by an application; stop them there, or stop the mesh, which leaves them running";
    return Optional.of(why.formatted(scope.mesh()));
  }
}
