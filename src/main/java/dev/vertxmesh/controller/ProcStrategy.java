package dev.vertxmesh.controller;

import dev.vertxmesh.agent.AgentMetrics.ControllerMetrics;
import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.controller.Poller.PollRequest;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.MeshState.Place;
import dev.vertxmesh.protocol.ProcListing;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Check;
import dev.vertxmesh.reconciler.Observed.Drain;
import dev.vertxmesh.reconciler.Observed.Evidence;
import dev.vertxmesh.reconciler.Observed.Followers;
import dev.vertxmesh.reconciler.Observed.Host;
import dev.vertxmesh.reconciler.Observed.Hosts;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Placer;
import dev.vertxmesh.reconciler.Plan;
import dev.vertxmesh.reconciler.Plan.Obstacle;
import dev.vertxmesh.reconciler.Plan.Waiting;
import dev.vertxmesh.reconciler.Policy;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Procs on hosts, which report them; the procs themselves are polled only to renew their lease. */
final class ProcStrategy extends MeshStrategy {

  /** On a host of an earlier release, a JVM starts and its actors move within one request. */
  private static final Duration LONGEST_REPLACEMENT = Duration.ofMinutes(10);

  private static final Duration SURVEY_RETRY = Duration.ofSeconds(1);

  private final HostSurvey survey;
  private List<String> allowed = List.of();
  private ReportReader reader;
  private ProcPublisher publisher;
  private ActorCheck actors;
  private Optional<ServiceActors> service = Optional.empty();
  private Optional<BeforeUpdateRunner> beforeUpdate = Optional.empty();
  private Optional<ServiceHealth> health = Optional.empty();

  ProcStrategy(ControllerContext scope) {
    super(scope, Policy.Kind.PROCS);
    this.survey = new HostSurvey(scope, () -> mesh == null ? 0 : mesh.runner.now());
  }

  @Override
  SavedMesh.Members save() {
    return new SavedMesh.Members(allowed, List.of(), 0);
  }

  @Override
  void restore(SavedMesh.Members saved) {
    allowed = saved.hosts();
  }

  @Override
  void attach(ControlledMesh controlled) {
    super.attach(controlled);
    reader = new ReportReader(controlled);
    publisher = new ProcPublisher(controlled);
    actors = new ActorCheck(controlled, publisher);
    service = scope.spec().serviceName().map(name -> new ServiceActors(controlled, name));
    beforeUpdate = service.map(any -> new BeforeUpdateRunner(controlled));
    health = scope.spec().serviceName().map(name -> new ServiceHealth(controlled, name));
  }

  @Override
  void close() {
    actors.close();
    service.ifPresent(ServiceActors::close);
    beforeUpdate.ifPresent(BeforeUpdateRunner::close);
    health.ifPresent(ServiceHealth::close);
  }

  // Shapes

  @Override
  Future<Shape> findShape() {
    SpawnMesh spec = scope.spec();
    if (spec.on().isEmpty()) {
      return lookup.hosts(spec.hosts()).compose(enough -> shapeOn(Optional.empty(), enough));
    }
    return lookup
        .meshBelow(spec.on().get(), MeshKind.HOSTS)
        .compose(
            below -> {
              Region slice = lookup.slice(below);
              allowed = MemberLookup.membersIn(slice, below);
              return lookup
                  .hosts(allowed)
                  .compose(hosts -> shapeOn(Optional.of(slice.extent()), hosts));
            });
  }

  private Future<Shape> shapeOn(Optional<Extent> slice, List<HostRecord> hosts) {
    SpawnMesh spec = scope.spec();
    if (spec.replicas().isPresent()) {
      return spread(spec.replicas().get());
    }
    Extent extent = slice.orElse(Extent.of("hosts", hosts.size())).concat(spec.extent());
    int each = spec.extent().ranks();
    Function<List<String>, Shape> shape =
        homes -> new Shape(extent, extent.ranks(), each, homes, false, "");
    if (spec.hosts() == 0) {
      survey.assume(hosts);
      return Future.succeededFuture(shape.apply(hosts.stream().map(HostRecord::name).toList()));
    }
    // A host without room is still asked if there are no others, because it can say why.
    return survey
        .refresh(allowed, spec)
        .map(
            all ->
                Stream.concat(
                        Placer.homes(all, List.of(), hosts.size(), each, true).stream(),
                        all.stream().map(host -> host.member().name()))
                    .distinct()
                    .limit(hosts.size())
                    .sorted()
                    .toList())
        .map(homes -> shape.apply(require(homes, hosts.size(), "hosts")));
  }

  private Future<Shape> spread(int replicas) {
    if (replicas == 0) {
      throw ErrorCode.BAD_REQUEST.because(
          "a new mesh needs at least 1 replica; it can be scaled to 0 afterwards");
    }
    Extent extent = Extent.of("replicas", replicas);
    return survey
        .refresh(allowed, scope.spec())
        .map(all -> require(Placer.homes(all, List.of(), replicas, 1, false), replicas, "procs"))
        .map(homes -> new Shape(extent, replicas, 1, homes, true, ""));
  }

  private static List<String> require(List<String> homes, int count, String what) {
    if (homes.size() < count) {
      throw noRoom(count + " " + what, homes.size());
    }
    return homes;
  }

  private static RuntimeException noRoom(String needed, int available) {
    return ErrorCode.UNAVAILABLE.because(
        "it needs %s, and can use %s: start more hosts, or raise %s"
            .formatted(needed, available, MeshSettings.HOST_MAX_PROCS));
  }

  @Override
  Future<List<String>> homesFor(Shape present, Shape next) {
    if (next.size() <= present.size()) {
      List<String> kept = present.homes().stream().limit(next.size() / next.blockSize()).toList();
      return requireUnused(present.ranks().minus(next.ranks())).map(kept);
    }
    return survey
        .refresh(allowed, mesh.spec())
        .map(
            hosts -> {
              int room =
                  hosts.stream()
                      .filter(Host::accepting)
                      .mapToInt(host -> Math.max(0, host.capacity() - host.load()))
                      .sum();
              int more = next.size() - present.size();
              if (more > room) {
                throw noRoom(more + " more procs", room);
              }
              int blocks = next.blocks() - present.homes().size();
              List<String> added =
                  Placer.homes(hosts, present.homes(), blocks, next.blockSize(), !next.spread());
              require(added, blocks, next.spread() ? "more procs" : "more hosts");
              return Stream.concat(present.homes().stream(), added.stream()).toList();
            });
  }

  /** Actors would stop with their procs. */
  private Future<Void> requireUnused(Ranks surplus) {
    List<String> ids = surplus.stream().mapToObj(rank -> id(rank, 1)).toList();
    Predicate<String> isSurplus =
        proc -> ids.stream().anyMatch(id -> proc.equals(id) || proc.startsWith(id + "."));
    return actors
        .meshes()
        .map(
            meshes -> {
              for (MeshRecord other : meshes) {
                if (!other.status().equals(Phase.ENDED.text())
                    && other.perMember() > 0
                    && service.filter(own -> own.leads(other)).isEmpty()
                    && other.members().stream().anyMatch(isSurplus)) {
                  throw ErrorCode.CONFLICT.because(
                      "mesh '"
                          + other.name()
                          + "' runs on procs that would stop: scale that first");
                }
              }
              return null;
            });
  }

  @Override
  Future<HealthGate.Rules> gateFor(SpawnMesh spec) {
    return actors.rules(spec);
  }

  // Observations

  @Override
  Hosts hosts() {
    return survey.hosts();
  }

  @Override
  Check check() {
    Check check = actors.take();
    return health.map(own -> own.judge(check)).orElse(check);
  }

  @Override
  Optional<ServiceHealth> health() {
    return health;
  }

  @Override
  void count(Consumer<ControllerMetrics> update) {
    super.count(update);
    service.map(ServiceActors::meters).ifPresent(update);
  }

  @Override
  Followers followers() {
    return service.map(ServiceActors::followers).orElse(Followers.NONE);
  }

  @Override
  void onRound() {
    service.ifPresent(ServiceActors::onRound);
  }

  @Override
  void onPlan(Plan plan) {
    actors.onPlan(publisher.update());
    beforeUpdate.ifPresent(BeforeUpdateRunner::onPlan);
    service.ifPresent(ServiceActors::onPlan);
    health.ifPresent(ServiceHealth::onPlan);
    if (plan.needsHosts() && !survey.hosts().fresh() && !survey.isPending()) {
      survey
          .refresh(allowed, mesh.spec())
          .onComplete(
              hosts -> mesh.runner.run(), failure -> scope.after(SURVEY_RETRY, mesh.runner::run));
    }
  }

  @Override
  void onMembership() {
    survey.invalidate();
    service.ifPresent(ServiceActors::onMembership);
  }

  @Override
  List<PollRequest> polls() {
    List<PollRequest> polls = new ArrayList<>();
    Duration timeout = scope.stateTimeout();
    pollable()
        .forEach(
            (host, ranks) ->
                polls.add(
                    PollRequest.ofHost(
                        host.name(), addressOf(host), scope.mesh(), ranks, timeout)));
    // A lease begins with the JVM, which a host of an earlier release reports late.
    long overdue = mesh.runner.now() - scope.lease().toMillis() / 3;
    for (Assignment one : assignments().slots()) {
      Slot slot = one.slot();
      boolean slow = slot.change().filter(change -> change.since() < overdue).isPresent();
      // A standalone replica holds its lease while its application starts, which may take minutes.
      boolean starts =
          slot.current().status() == Status.INITIALIZING && isStandalone(slot.current());
      renew(one.ranks(), slot.current(), !starts, starts && slow, polls);
      slot.replacement().ifPresent(next -> renew(one.ranks(), next, false, slow, polls));
    }
    for (Placed leftover : assignments().leftovers()) {
      if (outlastsItsLease(leftover.instance())) {
        renew(leftover.ranks(), leftover.instance(), false, false, polls);
      }
    }
    return polls;
  }

  private boolean isStandalone(Instance proc) {
    return mesh.runner.serviceRules().isStandalone(proc);
  }

  /** A replaced replica finishes its requests for as long as the stop timeout of its service. */
  private boolean outlastsItsLease(Instance proc) {
    return proc.stop().isPresent()
        && !mesh.lost.contains(proc.member())
        && mesh.spec().startsFirst()
        && mesh.runner.serviceRules().stopDeadline().isPresent();
  }

  private void renew(
      Ranks ranks, Instance proc, boolean decides, boolean always, List<PollRequest> polls) {
    boolean up = proc.status() == Status.RUNNING || proc.status() == Status.STOPPING;
    if (!proc.isAlive() || !(up || always)) {
      return;
    }
    for (int rank : ranks.stream().toArray()) {
      String id = id(rank, proc.incarnation());
      polls.add(
          new PollRequest(
              "proc " + id,
              Addresses.proc(id),
              scope.mesh(),
              true,
              false,
              decides,
              Ranks.of(rank),
              scope.stateTimeout()));
    }
  }

  @Override
  void read(StateReport report, Optional<ReportReader.Poll> poll) {
    reader.read(report, poll);
  }

  // Steps

  @Override
  Future<List<Report>> start(Placed placed) {
    return service
        .map(own -> own.admit(placed.instance()).compose(admitted -> launch(placed)))
        .orElseGet(() -> launch(placed));
  }

  private Future<List<Report>> launch(Placed placed) {
    Instance proc = placed.instance();
    SpawnProcs request =
        SpawnProcs.of(
            specOf(proc),
            scope.epoch(),
            scope.address(),
            scope.lease(),
            assignments().extent(),
            placed.ranks(),
            proc.incarnation(),
            settings());
    String host = addressOf(proc.member());
    List<Report> accepted = List.of(Reports.of(placed, Status.INITIALIZING));
    Supplier<Future<Void>> spawn =
        () -> scope.client().tell(host, Action.SPAWN_PROCS, request, attemptTimeout());
    Optional<Slot> replaced = replacedBy(assignments(), placed);
    if (replaced.isEmpty()) {
      return spawn.get().map(accepted);
    }
    return scope
        .client()
        .tell(host, Action.SPAWN_BESIDE, request, attemptTimeout())
        .recover(
            failure -> {
              if (!EventBusClient.isOlder(failure)) {
                return Future.failedFuture(failure);
              }
              return replaced.get().current().member().equals(proc.member())
                  ? scope.client().tell(host, Action.REPLACE_PROCS, request, LONGEST_REPLACEMENT)
                  : spawn.get();
            })
        .map(accepted);
  }

  /** A host of an earlier release must get each replacement in a request of its own. */
  @Override
  List<Ranks> startedTogether(Ranks ranks) {
    return mesh.phase() == Phase.STARTING
        ? List.of(ranks)
        : ranks.stream().mapToObj(Ranks::of).toList();
  }

  /**
   * Procs that may be started elsewhere exit at once when they resume after their lease. Those that
   * are restarted also exit if an event loop is blocked, or memory has run out: the next actors
   * would suffer from it too.
   */
  private Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>();
    if (policy().relocates()) {
      settings.put(MeshSettings.LEASE_GRACE.name(), "false");
    }
    if (policy().restart().isEnabled()) {
      settings.put(MeshSettings.HANG_ACTION.name(), "end-proc");
    }
    String limit = MeshSettings.PROC_SPAWN_MAX_IDLE.name();
    Optional.ofNullable(scope.settings().explicit().get(limit))
        .ifPresent(text -> settings.put(limit, text));
    settings.putAll(scope.spec().settings());
    return settings;
  }

  @Override
  Future<List<Report>> stop(Placed placed) {
    boolean kill = placed.instance().stop().orElseThrow().kill();
    Action action = kill ? Action.KILL_PROCS : Action.STOP_PROCS;
    return service
        .map(own -> own.release(placed).compose(released -> sendStop(released, action)))
        .orElseGet(() -> sendStop(placed, action));
  }

  /** A conflict is a host that is stopping or full. */
  @Override
  Evidence refusal(Member host, Throwable failure) {
    survey.invalidate();
    ErrorCode code = ErrorCode.of(failure).orElse(ErrorCode.UNAVAILABLE);
    return code == ErrorCode.UNAVAILABLE || code == ErrorCode.CONFLICT
        ? Evidence.UNAVAILABLE
        : Evidence.REFUSED;
  }

  // Members

  private String id(int rank, long incarnation) {
    return InternalNames.proc(scope.mesh(), rank, scope.epoch(), Math.max(1, incarnation));
  }

  @Override
  String addressOf(Member member) {
    return Addresses.host(member.name());
  }

  @Override
  String agentOf(int rank, Slot slot) {
    return id(rank, ProcPublisher.listed(slot).incarnation());
  }

  @Override
  List<String> listing(Shape shape) {
    return IntStream.range(0, shape.extent().ranks())
        .mapToObj(
            rank ->
                mesh == null
                    ? id(rank, 1)
                    : agentOf(rank, assignments().slotOf(rank).orElseThrow()))
        .toList();
  }

  @Override
  String type() {
    if (scope.spec().serviceName().isEmpty()) {
      return "";
    }
    return (mesh == null ? scope.spec() : mesh.spec()).isStandalone()
        ? ServiceMessages.STANDALONE_TYPE
        : ServiceMessages.CLUSTERED_TYPE;
  }

  @Override
  Optional<Duration> startTimeout() {
    return service.flatMap(any -> mesh.runner.serviceRules().startTimeout());
  }

  @Override
  List<Place> places() {
    return assignments().ranks().stream()
        .mapToObj(
            rank -> {
              String id = agentOf(rank, assignments().slotOf(rank).orElseThrow());
              return new Place(id, Addresses.proc(id), Ranks.of(rank));
            })
        .toList();
  }

  @Override
  Subject subject(Member member) {
    return host(member.name());
  }

  @Override
  Subject subject(Placed placed) {
    return proc(id(placed.ranks().first(), placed.instance().incarnation()));
  }

  @Override
  void serve(Endpoint endpoint) {
    endpoint
        .on(Action.LIST_PROCS, ProcListing.Query.class, publisher::onQuery)
        .on(Action.LEAVE_HOST, LeaveHost.class, this::onLeaveHost);
  }

  // Drains

  /** Answered once the procs have left the host; refused if some could, and did not. */
  private Future<Ack> onLeaveHost(LeaveHost request) {
    if (!policy().relocates() || !request.mesh().equals(scope.mesh())) {
      return Future.succeededFuture(Ack.YES);
    }
    // The host must have the answer before its own deadline.
    Duration patience = request.deadline().minus(request.deadline().dividedBy(20));
    long now = mesh.runner.now();
    Drain drain =
        new Drain(
            request.reason(), now, now + patience.toMillis(), request.stopDeadline().toMillis());
    mesh.runner.drains().put(request.host(), drain);
    survey.invalidate();
    return mesh.runner
        .await(failures -> remaining(request.host()).minus(blocked(false)).isEmpty(), patience)
        .map(
            over -> {
              Ranks left = remaining(request.host()).minus(blocked(true));
              if (!left.isEmpty() && mesh.phase() == Phase.RUNNING) {
                throw ErrorCode.CONFLICT.because(
                    "mesh %s, %s: %s".formatted(scope.mesh(), left.named(), whyLeft(left)));
              }
              return Ack.YES;
            })
        .andThen(done -> mesh.runner.drains().remove(request.host(), drain));
  }

  private Ranks remaining(String host) {
    return assignments()
        .ranks(
            slot ->
                slot.current().isAlive()
                    && slot.current().stop().isEmpty()
                    && slot.current().member().name().equals(host));
  }

  /** The ranks that have nowhere to go; if {@code alone}, only because there is no other host. */
  private Ranks blocked(boolean alone) {
    return mesh.runner.waiting().stream()
        .filter(
            one ->
                one.obstacle() == Obstacle.NO_HOST
                    || (!alone && one.obstacle() == Obstacle.UNSUITABLE))
        .map(Waiting::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  private String whyLeft(Ranks left) {
    return mesh.runner.waiting().stream()
        .filter(one -> one.ranks().intersects(left))
        .map(Waiting::reason)
        .findFirst()
        .orElse("the migration did not complete in time; try a longer deadline");
  }
}
