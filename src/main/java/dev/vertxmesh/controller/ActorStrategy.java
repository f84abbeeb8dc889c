package dev.vertxmesh.controller;

import dev.vertxmesh.controller.Poller.PollRequest;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState.Place;
import dev.vertxmesh.protocol.ProcListing;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ServiceControl.FollowService;
import dev.vertxmesh.protocol.ServiceDefinition;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Change.Stage;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Check;
import dev.vertxmesh.reconciler.Observed.Evidence;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Observed.Target;
import dev.vertxmesh.reconciler.Plan;
import dev.vertxmesh.reconciler.Policy;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Actors on procs: their agents report them, and the hosts report the exits of the procs. */
final class ActorStrategy extends MeshStrategy {

  private static final Logger LOG = LoggerFactory.getLogger(ActorStrategy.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  private final String below;
  private final ProcWatcher procs;
  private final Set<Member> streamed = new HashSet<>();
  private ReportReader reader;
  private ProcFollower follower;
  private Optional<ServiceFollower> service = Optional.empty();
  private Check check = Check.NONE;
  private boolean checking;

  ActorStrategy(ControllerContext scope) {
    super(scope, Policy.Kind.ACTORS);
    this.below = scope.spec().on().orElseThrow();
    this.procs = new ProcWatcher(scope, lookup);
  }

  @Override
  SavedMesh.Members save() {
    return new SavedMesh.Members(List.of(), procs.listed(), procs.epoch());
  }

  @Override
  void restore(SavedMesh.Members saved) {
    procs.begin(saved.procEpoch(), saved.targets());
  }

  @Override
  void attach(ControlledMesh controlled) {
    super.attach(controlled);
    procs.attach(controlled);
    reader = new ReportReader(controlled);
    follower = new ProcFollower(controlled, procs);
    service = isService() ? Optional.of(new ServiceFollower(controlled, procs)) : Optional.empty();
  }

  private boolean isService() {
    return scope.spec().type().equals(ServiceDefinition.ACTOR_TYPE)
        && below.equals(ServiceMessages.procMesh(scope.mesh()));
  }

  @Override
  Optional<ServiceFollower> service() {
    return service;
  }

  @Override
  Optional<Duration> startTimeout() {
    return procs.service().flatMap(ProcListing.Service::startTimeout);
  }

  @Override
  void serve(Endpoint endpoint) {
    endpoint
        .on(Action.FOLLOW_PROCS, ProcListing.class, follower::onListing)
        .on(Action.LEAVE_HOST, LeaveHost.class, follower::onLeaveHost);
    service.ifPresent(
        own -> endpoint.on(Action.FOLLOW_SERVICE, FollowService.class, own::onFollow));
  }

  @Override
  void close() {
    procs.close();
  }

  // Shapes

  @Override
  Future<Shape> findShape() {
    return lookup
        .meshBelow(below, MeshKind.PROCS)
        .compose(
            procMesh ->
                isService() && procMesh.serviceName().isPresent()
                    ? shapeOfService(procMesh)
                    : shapeOn(procMesh));
  }

  /** The procs of a service need not run yet: it may be changing its runtime. */
  private Future<Shape> shapeOfService(MeshRecord procMesh) {
    ProcListing.Query query = new ProcListing.Query(below, -1, 0, Duration.ZERO);
    Extent extent = procMesh.extent();
    return scope
        .client()
        .ask(
            Addresses.controller(below),
            Action.LIST_PROCS,
            query,
            ProcListing.class,
            StepSender.ATTEMPT)
        .map(
            listing -> {
              if (listing.procs().size() < extent.ranks()) {
                throw ErrorCode.UNAVAILABLE.because("mesh '" + below + "' is being scaled");
              }
              procs.begin(
                  listing.epoch(), listing.procs().stream().map(ProcListing.Proc::target).toList());
              return new Shape(extent, extent.ranks(), 1, List.of(), false, "");
            });
  }

  private Future<Shape> shapeOn(MeshRecord procMesh) {
    Region slice = lookup.slice(procMesh);
    Extent extent = slice.extent().concat(scope.spec().extent());
    return lookup
        .procs(
            MemberLookup.membersIn(slice, procMesh),
            "mesh '" + below + "' has lost it: spawn on others")
        .compose(records -> lookup.members(records, slice::baseRank))
        .map(
            members -> {
              procs.begin(procMesh.epoch(), members.stream().map(Target::of).toList());
              return new Shape(
                  extent, extent.ranks(), scope.spec().extent().ranks(), List.of(), false, "");
            });
  }

  @Override
  Future<List<String>> homesFor(Shape present, Shape next) {
    int blocks = next.size() / next.blockSize();
    int before = present.size() / present.blockSize();
    if (blocks <= before) {
      return Future.succeededFuture(List.of());
    }
    return lookup
        .meshBelow(below, MeshKind.PROCS)
        .compose(
            procMesh -> {
              int all = procMesh.perMember() == 0 ? 0 : procMesh.members().size();
              if (blocks > scope.spec().slice().map(Region::ranks).orElse(all)) {
                throw ErrorCode.UNAVAILABLE.because(
                    "it needs %s more procs than the %s that it has, and mesh '%s' has %s: scale that first"
                        .formatted(blocks - before, before, below, all));
              }
              return procs.extend(procMesh);
            })
        .map(List.of());
  }

  @Override
  Future<HealthGate.Rules> gateFor(SpawnMesh spec) {
    return super.gateFor(spec).compose(mesh.gate::prepare);
  }

  // Observations

  @Override
  List<Target> targets() {
    return procs.targets();
  }

  @Override
  Check check() {
    Check latest = check;
    check = Check.NONE;
    return latest;
  }

  @Override
  boolean isGone(Member proc) {
    return procs.hasExited(proc);
  }

  @Override
  boolean isOrphaned() {
    return procs.isOrphaned();
  }

  /** The proc mesh may have begun a replacement without knowing of this mesh. */
  @Override
  Future<?> begin() {
    return procs.refresh();
  }

  /** Asks the hosts to report the exits of the procs. */
  @Override
  Future<?> prepare() {
    List<Member> hosted = members().filter(proc -> !proc.host().isEmpty()).toList();
    streamed.addAll(hosted);
    return Future.all(hosted.stream().map(Member::host).distinct().map(this::stream).toList());
  }

  private Future<Void> stream(String host) {
    StreamStates request = new StreamStates(below, scope.address());
    return scope
        .client()
        .tell(Addresses.host(host), Action.STREAM_STATES, request, spawnIdle())
        .recover(failure -> Future.failedFuture(StartupBarrier.refusal(host(host), failure)));
  }

  @Override
  void onPlan(Plan plan) {
    follower.onPlan(plan);
    procs.onPlan(plan);
    if (!checking && plan.assignments().anyMatch(slot -> slot.is(Stage.VERIFYING))) {
      checking = true;
      mesh.gate
          .check(mesh.runner.now())
          .onSuccess(
              result -> {
                check = result;
                mesh.runner.run();
                scope.after(
                    CHECK_INTERVAL,
                    () -> {
                      checking = false;
                      mesh.runner.run();
                    });
              });
    }
  }

  @Override
  void onRound() {
    streamed.retainAll(members().toList());
    procs.onRound();
    service.ifPresent(ServiceFollower::onRound);
  }

  @Override
  List<PollRequest> polls() {
    Map<Member, Ranks> members = pollable();
    Map<String, Ranks> hosts = new LinkedHashMap<>();
    members.forEach((proc, ranks) -> hosts.merge(proc.host(), ranks, Ranks::union));
    hosts.remove("");
    List<PollRequest> polls = new ArrayList<>();
    hosts.forEach(
        (host, ranks) ->
            polls.add(
                PollRequest.ofHost(
                    host, Addresses.host(host), below, ranks, scope.stateTimeout())));
    Duration timeout = scope.withinLease(scope.settings().get(MeshSettings.ACTOR_STATE_MAX_IDLE));
    members.forEach(
        (proc, ranks) ->
            polls.add(
                new PollRequest(
                    "proc " + proc.name(),
                    addressOf(proc),
                    scope.mesh(),
                    true,
                    true,
                    true,
                    ranks,
                    timeout)));
    return polls;
  }

  @Override
  void read(StateReport report, Optional<ReportReader.Poll> poll) {
    if (report.mesh().equals(below)) {
      readHost(report, poll);
    } else {
      reader.read(report, poll);
    }
  }

  /** A proc that stops or exits takes its actors with it. */
  private void readHost(StateReport report, Optional<ReportReader.Poll> poll) {
    if (report.known() && report.epoch().filter(epoch -> epoch < procs.epoch()).isPresent()) {
      return;
    }
    Set<Member> polled = new HashSet<>();
    poll.ifPresent(sent -> polled.addAll(membersOf(sent.assignments())));
    Map<Member, ResourceState> stopping = new LinkedHashMap<>();
    members()
        .filter(proc -> proc.host().equals(report.agent()) && !mesh.lost.contains(proc))
        .forEach(
            proc ->
                stateOf(proc, report, polled.contains(proc) && !mesh.lost.hasLeft(proc))
                    .filter(state -> state.status().isTerminating())
                    .ifPresent(state -> stopping.put(proc, state)));
    if (stopping.isEmpty()) {
      return;
    }
    stopping.keySet().forEach(procs::exits);
    List<Report> reports = new ArrayList<>();
    for (Placed placed : assignments().instances()) {
      Member proc = placed.instance().member();
      ResourceState state = stopping.get(proc);
      if (state != null) {
        Optional<MeshEvent> end = Reports.end(state, () -> subject(proc));
        reports.add(Reports.of(placed, state.status(), end, Evidence.REPORTED));
      }
    }
    // A replacement comes first: it must not take over if it has terminated too.
    reports.sort(Comparator.comparingLong(Report::incarnation).reversed());
    mesh.runner.verify(
        proc -> stopping.containsKey(proc) && stopping.get(proc).status().isTerminated(), reports);
  }

  private static List<Member> membersOf(Assignments assignments) {
    return Stream.concat(
            assignments.instances().stream().map(Placed::instance),
            assignments.slots().stream().map(one -> one.slot().current()))
        .map(Instance::member)
        .toList();
  }

  /** What a report of its host says about {@code proc}, also by not naming it. */
  private Optional<ResourceState> stateOf(Member proc, StateReport report, boolean polled) {
    if (report.known() && !report.isOf(procs.epoch())) {
      return Optional.of(vanished(proc, ProcWatcher.spawnedAgain(below)));
    }
    List<ResourceState> states =
        report.all().stream()
            .filter(one -> one.ranks().contains(proc.rank()))
            .map(RankReport::state)
            .toList();
    Optional<ResourceState> own =
        states.stream().filter(state -> state.incarnation() == proc.incarnation()).findFirst();
    if (own.isPresent() || procs.isPinned(proc)) {
      return own;
    }
    if (states.stream().anyMatch(state -> state.incarnation() > proc.incarnation())) {
      return Optional.of(vanished(proc, "its process has exited and was started again"));
    }
    return Optional.of(vanished(proc, "it exited some time ago: its host has forgotten it"))
        .filter(state -> polled);
  }

  private static ResourceState vanished(Member proc, String message) {
    Cause cause = Cause.of(DetectedBy.POLL, message);
    MeshEvent end = MeshEvent.ended(proc(proc.name()), Status.FAILED, cause, Instant.now());
    return new ResourceState(Status.FAILED, proc.incarnation(), 0, Optional.of(end));
  }

  // Steps

  @Override
  List<Ranks> startedTogether(Ranks ranks) {
    return ranks.runs().stream().map(run -> Ranks.range(run.start(), run.end())).toList();
  }

  @Override
  Future<List<Report>> start(Placed placed) {
    Instance actor = placed.instance();
    Member proc = actor.member();
    if (!proc.host().isEmpty() && streamed.add(proc)) {
      stream(proc.host())
          .onFailure(
              failure -> LOG.debug("{}: {} does not report", scope.mesh(), proc.host(), failure));
    }
    SpawnActors request =
        SpawnActors.of(
            specOf(actor),
            scope.epoch(),
            scope.address(),
            scope.lease(),
            assignments().extent(),
            placed.ranks(),
            actor.incarnation());
    Optional<Slot> replaced = replacedInPlace(assignments(), placed);
    if (replaced.isEmpty()) {
      return scope
          .client()
          .tell(addressOf(proc), Action.SPAWN_ACTORS, request, attemptTimeout())
          .map(List.of(Reports.of(placed, Status.INITIALIZING)));
    }
    long deadline = replaced.get().change().orElseThrow().stopDeadline();
    return scope
        .client()
        .tell(
            addressOf(proc),
            Action.REPLACE_ACTORS,
            request.withStopDeadline(deadline > 0 ? Duration.ofMillis(deadline) : stopDeadline()),
            attemptTimeout())
        .map(List.of(Reports.of(placed, Status.RUNNING)));
  }

  private static Optional<Slot> replacedInPlace(Assignments assignments, Placed placed) {
    return replacedBy(assignments, placed)
        .filter(slot -> slot.current().member().equals(placed.instance().member()));
  }

  /** A proc does not report such an actor while it starts, and remembers the outcome. */
  @Override
  boolean isRepeatable(Assignments assignments, Placed placed) {
    return replacedInPlace(assignments, placed).isPresent();
  }

  @Override
  Future<List<Report>> stop(Placed placed) {
    boolean kill = placed.instance().stop().orElseThrow().kill();
    return sendStop(placed, kill ? Action.KILL_ACTORS : Action.STOP_ACTORS);
  }

  /** A proc that is shutting down, or has just exited, is replaced by its own mesh. */
  @Override
  Evidence refusal(Member proc, Throwable failure) {
    boolean leaves =
        EventBusClient.isNobodyThere(failure)
            || String.valueOf(failure.getMessage()).contains(" takes no actors: ");
    return leaves && !proc.host().isEmpty() ? Evidence.UNAVAILABLE : Evidence.REFUSED;
  }

  @Override
  boolean areStartsLimited() {
    return false;
  }

  // Members

  @Override
  String addressOf(Member member) {
    return Addresses.proc(member.name());
  }

  @Override
  String agentOf(int rank, Slot slot) {
    Member proc = slot.current().member();
    int block = mesh.runner.desired().shape().blockOf(rank);
    return proc.exists() || block >= targets().size()
        ? proc.name()
        : targets().get(block).member().name();
  }

  @Override
  List<String> listing(Shape shape) {
    if (mesh == null) {
      return super.listing(shape);
    }
    return IntStream.range(0, shape.blocks())
        .map(block -> block * shape.blockSize())
        .mapToObj(rank -> agentOf(rank, assignments().slotOf(rank).orElseThrow()))
        .toList();
  }

  @Override
  List<Place> places() {
    Shape shape = mesh.runner.desired().shape();
    Map<String, Ranks> byProc = new HashMap<>();
    for (Assignment one : assignments().slots()) {
      for (Ranks left = one.ranks(); !left.isEmpty(); ) {
        Ranks part =
            one.slot().current().member().exists()
                ? left
                : left.intersect(shape.block(shape.blockOf(left.first())));
        byProc.merge(agentOf(part.first(), one.slot()), part, Ranks::union);
        left = left.minus(part);
      }
    }
    return byProc.entrySet().stream()
        .map(entry -> new Place(entry.getKey(), Addresses.proc(entry.getKey()), entry.getValue()))
        .sorted(Comparator.comparing(place -> place.ranks().first()))
        .toList();
  }

  @Override
  Subject subject(Member member) {
    return proc(member.name());
  }

  @Override
  Subject subject(Placed placed) {
    int rank = placed.ranks().first();
    Extent extent = assignments().extent();
    String place = rank < extent.ranks() ? " " + extent.place(rank) : "";
    return new Subject(Subject.Kind.ACTOR, scope.mesh() + "[" + rank + "]" + place);
  }

  @Override
  Setting<Duration> spawnIdleSetting() {
    return MeshSettings.ACTOR_SPAWN_MAX_IDLE;
  }
}
