package dev.vertxmesh.controller;

import dev.vertxmesh.agent.AgentMetrics.ControllerMetrics;
import dev.vertxmesh.agent.Deadlines;
import dev.vertxmesh.controller.Poller.PollRequest;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState.Place;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Check;
import dev.vertxmesh.reconciler.Observed.Evidence;
import dev.vertxmesh.reconciler.Observed.Followers;
import dev.vertxmesh.reconciler.Observed.Hosts;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Observed.Target;
import dev.vertxmesh.reconciler.Plan;
import dev.vertxmesh.reconciler.Policy;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.reconciler.Stop;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Connects the reconciler to the members of a mesh: hosts, procs, or what is only watched. */
abstract class MeshStrategy {

  final ControllerContext scope;
  final MemberLookup lookup;

  /** Set once the name of the mesh is claimed. */
  ControlledMesh mesh;

  private final Policy policy;

  MeshStrategy(ControllerContext scope, Policy.Kind kind) {
    this.scope = scope;
    this.lookup = new MemberLookup(scope);
    SpawnMesh spec = scope.spec();
    Setting<Duration> stopDeadline =
        kind == Policy.Kind.ACTORS
            ? MeshSettings.ACTOR_STOP_TIMEOUT
            : MeshSettings.PROC_STOP_MAX_IDLE;
    this.policy =
        new Policy(
            kind,
            spec.restart().orElseGet(Restart::never),
            spec.startsFirst(),
            scope.resident(),
            spec.persistent().orElse(false),
            scope.settings().get(MeshSettings.REBALANCE),
            scope.settings().get(stopDeadline).toMillis(),
            scope.pollInterval().toMillis());
  }

  static MeshStrategy of(ControllerContext scope) {
    return switch (scope.spec().kind()) {
      case HOSTS -> new HostStrategy(scope);
      case PROCS ->
          scope.spec().members().isEmpty()
              ? new ProcStrategy(scope)
              : new ExternalProcStrategy(scope);
      case ACTORS -> new ActorStrategy(scope);
    };
  }

  abstract SavedMesh.Members save();

  abstract void restore(SavedMesh.Members saved);

  void attach(ControlledMesh controlled) {
    mesh = controlled;
  }

  /** Adds the handlers that only this kind of mesh has. */
  void serve(Endpoint endpoint) {
    endpoint.on(Action.LEAVE_HOST, LeaveHost.class, request -> Future.succeededFuture(Ack.YES));
  }

  void close() {}

  final Policy policy() {
    return policy;
  }

  final Assignments assignments() {
    return mesh.runner.assignments();
  }

  // Requests

  /** Finds the members of a new mesh; fails with a sentence that says what is missing. */
  abstract Future<Shape> findShape();

  /** Checks that the mesh can have that extent, and returns the homes of its blocks. */
  Future<List<String>> homesFor(Shape present, Shape next) {
    return Future.succeededFuture(List.of());
  }

  /** The health gate for a rolling update to {@code spec}. */
  Future<HealthGate.Rules> gateFor(SpawnMesh spec) {
    return Future.succeededFuture(HealthGate.Rules.of(spec, List.of()));
  }

  /** Why the mesh cannot kill or start its ranks; empty if it can. */
  Optional<String> whyNotKillable() {
    return Optional.empty();
  }

  // What the reconciler observes

  Hosts hosts() {
    return Hosts.UNKNOWN;
  }

  List<Target> targets() {
    return List.of();
  }

  /** A check is used for one plan only. */
  Check check() {
    return Check.NONE;
  }

  /** Present for the procs of a service. */
  Optional<ServiceHealth> health() {
    return Optional.empty();
  }

  Followers followers() {
    return Followers.NONE;
  }

  /** Counts what happens to ranks; a standalone service also does so under its own name. */
  void count(Consumer<ControllerMetrics> update) {
    update.accept(mesh.scope.meters());
  }

  /** Present for the actor mesh of a service. */
  Optional<ServiceFollower> service() {
    return Optional.empty();
  }

  /** Whether everything on a member of a lost node is known to have terminated. */
  boolean isGone(Member member) {
    return false;
  }

  /** Whether the mesh below has terminated, so that no rank can ever run again. */
  boolean isOrphaned() {
    return false;
  }

  /** Runs before the first plan of a new mesh. */
  Future<?> begin() {
    return Future.succeededFuture();
  }

  /** Asks for the reports that the mesh needs beside those of its members. */
  Future<?> prepare() {
    return Future.succeededFuture();
  }

  /** Starts the observations that {@code plan} waits for. */
  void onPlan(Plan plan) {}

  void onRound() {}

  void onMembership() {}

  abstract List<PollRequest> polls();

  abstract void read(StateReport report, Optional<ReportReader.Poll> poll);

  // Steps

  /** Splits ranks into those that one request can start. */
  List<Ranks> startedTogether(Ranks ranks) {
    return List.of(ranks);
  }

  /** Asks a member to start an instance; completes with what its answer shows. */
  abstract Future<List<Report>> start(Placed placed);

  /** Asks a member to stop an instance; completes with what its answer shows. */
  abstract Future<List<Report>> stop(Placed placed);

  /** Whether a successor may send this start again, although it may have been carried out. */
  boolean isRepeatable(Assignments assignments, Placed placed) {
    return false;
  }

  /** What it means that {@code member} has certainly not started an instance. */
  Evidence refusal(Member member, Throwable failure) {
    return Evidence.REFUSED;
  }

  /** Whether members fail starts that take too long by themselves. */
  boolean areStartsLimited() {
    return true;
  }

  /** The slot in which {@code placed} runs beside the current instance, if it does. */
  static Optional<Slot> replacedBy(Assignments assignments, Placed placed) {
    long incarnation = placed.instance().incarnation();
    return assignments
        .slotOf(placed.ranks().first())
        .filter(
            slot ->
                slot.replacement().filter(next -> next.incarnation() == incarnation).isPresent());
  }

  final SpawnMesh specOf(Instance instance) {
    return mesh.runner.versions().get(instance.version()).spec();
  }

  final Duration attemptTimeout() {
    return Collections.min(List.of(StepSender.ATTEMPT, spawnIdle()));
  }

  /** Sends a stop. An agent of the first release only takes one for all incarnations. */
  final Future<List<Report>> sendStop(Placed placed, Action action) {
    Instance instance = placed.instance();
    Stop stop = instance.stop().orElseThrow();
    Duration deadline =
        stop.kill() ? Duration.ZERO : Deadlines.forThoseBelow(Duration.ofMillis(stop.deadline()));
    StopRanks plain =
        new StopRanks(scope.mesh(), scope.epoch(), placed.ranks(), stop.reason(), deadline);
    StopRanks exact =
        new StopRanks(
            plain.mesh(),
            plain.epoch(),
            plain.ranks(),
            plain.reason(),
            deadline,
            Optional.of(instance.incarnation()),
            Optional.of(true).filter(yes -> stop.moving() && policy.kind() == Policy.Kind.PROCS));
    String address = addressOf(instance.member());
    return scope
        .client()
        .tell(address, action, exact, StepSender.ATTEMPT)
        .recover(
            failure ->
                EventBusClient.isOlder(failure)
                    ? scope.client().tell(address, action, plain, StepSender.ATTEMPT)
                    : Future.failedFuture(failure))
        .map(List.of(Reports.of(placed, Status.INITIALIZING)));
  }

  // Members

  abstract String addressOf(Member member);

  /** The host or the proc at which a rank is reached. */
  abstract String agentOf(int rank, Slot slot);

  /** The members that the registry lists for a shape, each for the same number of ranks. */
  List<String> listing(Shape shape) {
    return targets().stream().limit(shape.blocks()).map(target -> target.member().name()).toList();
  }

  /** The type that the registry lists. */
  String type() {
    return scope.spec().type();
  }

  /** Which agent has which ranks. */
  List<Place> places() {
    List<Target> targets = targets();
    return IntStream.range(0, targets.size())
        .mapToObj(
            rank -> {
              Member member = targets.get(rank).member();
              return new Place(member.name(), addressOf(member), Ranks.of(rank));
            })
        .toList();
  }

  /** The members that run instances, may do so, or are about to. */
  final Stream<Member> members() {
    return Stream.of(
            assignments().slots().stream().map(one -> one.slot().current().member()),
            assignments().instances().stream().map(placed -> placed.instance().member()),
            targets().stream().map(Target::member))
        .flatMap(members -> members)
        .filter(Member::exists)
        .distinct();
  }

  /** The nodes whose loss would mean that of ranks. */
  final Stream<String> nodes() {
    return members().map(Member::node).distinct();
  }

  /** The addresses at which {@code node} answers if it still runs. */
  final List<String> agentsOn(String node) {
    return members()
        .filter(member -> member.node().equals(node))
        .map(member -> member.host().isEmpty() ? addressOf(member) : Addresses.host(member.host()))
        .distinct()
        .toList();
  }

  /** The ranks that each reachable member may be running. */
  final Map<Member, Ranks> pollable() {
    Map<Member, Ranks> members = new LinkedHashMap<>();
    assignments()
        .instances()
        .forEach(one -> members.merge(one.instance().member(), one.ranks(), Ranks::union));
    for (Assignment one : assignments().slots()) {
      Ranks unverified = one.ranks().intersect(mesh.runner.unverified());
      if (!unverified.isEmpty()) {
        members.merge(one.slot().current().member(), unverified, Ranks::union);
      }
    }
    members.keySet().removeIf(mesh.lost::contains);
    return members;
  }

  abstract Subject subject(Member member);

  Subject subject(Placed placed) {
    return subject(placed.instance().member());
  }

  static Subject host(String name) {
    return new Subject(Subject.Kind.HOST, "host " + name);
  }

  static Subject proc(String id) {
    return new Subject(Subject.Kind.PROC, "proc " + id);
  }

  // Times

  final Duration spawnIdle() {
    return startTimeout().orElseGet(() -> scope.settings().get(spawnIdleSetting()));
  }

  /** The start timeout of a service that has one. */
  Optional<Duration> startTimeout() {
    return Optional.empty();
  }

  Setting<Duration> spawnIdleSetting() {
    return MeshSettings.PROC_SPAWN_MAX_IDLE;
  }

  final Duration stopDeadline() {
    return Duration.ofMillis((mesh == null ? policy : mesh.runner.policy()).stopDeadline());
  }
}
