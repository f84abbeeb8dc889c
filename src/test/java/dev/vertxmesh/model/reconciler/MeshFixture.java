package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Desired.RestartRequest;
import dev.vertxmesh.model.reconciler.Desired.StopRequest;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Followers;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Observed.Takeover;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan.Announcement;
import dev.vertxmesh.model.reconciler.Plan.End;
import dev.vertxmesh.model.reconciler.Plan.Failure;
import dev.vertxmesh.model.reconciler.Plan.Waiting;
import dev.vertxmesh.model.reconciler.Rollout.Terms;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One mesh under the reconciler. A test sets what is observed, and moves the clock by hand. */
final class MeshFixture {

  static final long STOP_DEADLINE = 10_000;
  static final long RETRY_DELAY = 3_000;

  private static final int MOST_ROUNDS = 200;

  final Map<String, Host> hosts = new LinkedHashMap<>();
  final Map<String, Drain> drains = new HashMap<>();
  final Map<String, Ranks> lacking = new HashMap<>();
  Observed.Moves moves = Observed.Moves.ANY;
  final Map<Integer, Observed.Requirement> requirements = new HashMap<>();
  final Set<String> lostNodes = new HashSet<>();
  final List<Target> targets = new ArrayList<>();
  final List<Announcement> announcements = new ArrayList<>();
  final List<End> ends = new ArrayList<>();
  final List<Failure> failures = new ArrayList<>();

  /** The instances that fail when they are started. */
  Predicate<Placed> broken = any -> false;

  Optional<String> noQuorum = Optional.empty();
  Takeover takeover = new Takeover(Ranks.none(), 0);
  Check check = Check.NONE;
  boolean proven;
  Followers followers = Followers.NONE;
  boolean freshHosts = true;
  long now = Duration.ofHours(1).toMillis();
  Policy policy;
  Desired desired;
  Assignments assignments;
  Plan plan;

  /** The most ranks that were down, and that were being changed, in any plan since the spawn. */
  int mostDown;

  int mostChanging;

  private MeshFixture(Policy.Kind kind, Restart restart, Shape shape) {
    policy = defaultPolicy(kind, restart, false);
    desired = Desired.of(shape);
    assignments = Assignments.of(shape);
  }

  private static Policy defaultPolicy(Policy.Kind kind, Restart restart, boolean direct) {
    return new Policy(
        kind,
        restart,
        false,
        true,
        false,
        true,
        STOP_DEADLINE,
        RETRY_DELAY,
        Set.of(),
        false,
        direct);
  }

  /** Running stop-first actors on one proc. */
  static MeshFixture actors(int count, Restart restart) {
    return unspawnedActors(1, count, restart).spawn();
  }

  static MeshFixture unspawnedActors(int procs, int each, Restart restart) {
    MeshFixture mesh = new MeshFixture(Policy.Kind.ACTORS, restart, actorShape(procs, each));
    IntStream.range(0, procs).forEach(rank -> mesh.targets.add(Target.of(proc(rank, 1))));
    return mesh;
  }

  /** Running procs, one on each of {@code homes}. */
  static MeshFixture procs(Restart restart, String... homes) {
    MeshFixture mesh = new MeshFixture(Policy.Kind.PROCS, restart, procShape(homes));
    Arrays.stream(homes).forEach(home -> mesh.put(host(home, 0)));
    return mesh.spawn();
  }

  /** Running stop-first actors that are spread over the JVMs of an application. */
  static MeshFixture spread(int count, String... jvms) {
    Restart restart = Restart.always().forever();
    MeshFixture mesh =
        new MeshFixture(
            Policy.Kind.ACTORS,
            restart,
            new Shape(Extent.of("actors", count), count, 1, List.of(), false, "actors"));
    mesh.policy = defaultPolicy(Policy.Kind.ACTORS, restart, true);
    Arrays.stream(jvms).forEach(jvm -> mesh.put(host(jvm, 0)));
    return mesh.spawn();
  }

  static Shape actorShape(int procs, int each) {
    Extent extent = Extent.of("procs", procs).and("actors", each);
    return new Shape(extent, extent.ranks(), each, List.of(), false, "");
  }

  static Shape procShape(String... homes) {
    return new Shape(
        Extent.of("replicas", homes.length), homes.length, 1, List.of(homes), true, "");
  }

  static Member proc(int rank, long incarnation) {
    return new Member(
        "workers." + rank + "." + incarnation, "h" + rank, nodeOf("h" + rank), rank, incarnation);
  }

  /** A host that has long been ready, and runs {@code load} procs of other meshes. */
  static Host host(String name, int load) {
    return new Host(Member.host(name, nodeOf(name)), load, 64, true, false, true, Optional.of(0L));
  }

  static String nodeOf(String host) {
    return "node-" + host;
  }

  // Policy

  MeshFixture startFirst() {
    return with(true, policy.persistent(), policy.rebalances());
  }

  MeshFixture persistent() {
    return with(policy.startFirst(), true, policy.rebalances());
  }

  MeshFixture withoutRebalancing() {
    return with(policy.startFirst(), policy.persistent(), false);
  }

  private MeshFixture with(boolean startFirst, boolean persistent, boolean rebalances) {
    policy =
        new Policy(
            policy.kind(),
            policy.restart(),
            startFirst,
            true,
            persistent,
            rebalances,
            STOP_DEADLINE,
            RETRY_DELAY,
            Set.of(),
            false,
            false);
    return this;
  }

  // Requests

  MeshFixture spawn() {
    settle();
    announcements.clear();
    mostDown = 0;
    mostChanging = 0;
    return this;
  }

  void stop(Ranks ranks) {
    request(
        desired.stop(new StopRequest(ranks, Stop.graceful("not needed", STOP_DEADLINE), false)));
  }

  void restart(Ranks ranks) {
    request(desired.restart(new RestartRequest(ranks, assignments.incarnation(), "test", 0)));
  }

  void scale(Shape shape) {
    request(desired.scale(shape));
  }

  /** Begins an update without a health gate, which halts at a failure. */
  void roll(int version, int budget) {
    roll(version, new Terms(version, "update", budget, 0, 0, false, Optional.empty()));
  }

  void roll(int version, Terms terms) {
    request(desired.roll(rollout().forward(version, assignments.incarnation(), terms)));
  }

  void rollBack() {
    Terms terms = new Terms(desired.generation() + 1, "back", 1, 0, 0, false, Optional.empty());
    request(
        desired.roll(rollout().backward(rollout().backTarget(), assignments.incarnation(), terms)));
  }

  void request(Desired next) {
    desired = next;
    reconcile();
  }

  // What happens in the cluster

  void put(Host host) {
    hosts.put(host.member().name(), host);
  }

  void drain(String host) {
    drains.put(host, new Drain("maintenance", now, now + 60_000, 0));
    reconcile();
  }

  void lose(String host) {
    lostNodes.add(nodeOf(host));
    reconcile(
        assignments.instances().stream()
            .filter(placed -> placed.instance().member().host().equals(host))
            .map(
                placed ->
                    report(placed, Status.FAILED, DetectedBy.MEMBER_LEFT, "lost", Evidence.LOST))
            .toList());
  }

  void fail(Ranks ranks) {
    end(ranks, Status.FAILED, DetectedBy.ESCAPE, "broken");
  }

  /** The current instances of {@code ranks} terminate. */
  void end(Ranks ranks, Status status, DetectedBy detected, String message) {
    reconcile(
        current(ranks)
            .map(placed -> report(placed, status, detected, message, Evidence.REPORTED))
            .toList());
  }

  /** The current instances of {@code ranks} report that they run. */
  void run(Ranks ranks) {
    reconcile(current(ranks).map(placed -> report(placed, Status.RUNNING)).toList());
  }

  /** The start of {@code ranks} is refused by its member. */
  void refuse(Ranks ranks, String message) {
    reconcile(
        List.of(
            report(
                current(ranks).findFirst().orElseThrow(),
                Status.FAILED,
                DetectedBy.START,
                message,
                Evidence.REFUSED)));
  }

  /** One report arrives about an instance, which the assignments need not have. */
  void observe(Ranks ranks, Instance instance, Status status, Evidence evidence) {
    reconcile(
        List.of(report(new Placed(ranks, instance), status, DetectedBy.POLL, "polled", evidence)));
  }

  void after(long millis) {
    now += millis;
    reconcile();
  }

  /** The members carry out the steps of the latest plan, and a check finds no fault. */
  void step() {
    check = new Check(now, assignments.ranks(), List.of(), proven);
    reconcile(
        plannedSteps().stream()
            .filter(placed -> !lostNodes.contains(placed.instance().member().node()))
            .map(this::result)
            .toList());
    check = Check.NONE;
  }

  /** Steps until nothing changes any more. No time passes. */
  void settle() {
    reconcile();
    stepUntil(() -> false);
  }

  void stepUntil(BooleanSupplier reached) {
    for (int round = 0; !reached.getAsBoolean(); round++) {
      assertThat(round).as("rounds without convergence").isLessThan(MOST_ROUNDS);
      Plan before = plan;
      step();
      if (assignments.equals(before.assignments()) && desired.equals(before.desired())) {
        return;
      }
    }
  }

  private Report result(Placed step) {
    if (step.instance().stop().isPresent()) {
      return report(step, Status.STOPPED, DetectedBy.REQUEST, "asked", Evidence.REPORTED);
    }
    return broken.test(step)
        ? report(step, Status.FAILED, DetectedBy.START, "no model", Evidence.REPORTED)
        : report(step, Status.RUNNING);
  }

  static Report report(Placed placed, Status status) {
    return report(placed, status, DetectedBy.ESCAPE, "broken", Evidence.REPORTED);
  }

  static Report report(
      Placed placed, Status status, DetectedBy detected, String message, Evidence evidence) {
    Subject subject = new Subject(Subject.Kind.ACTOR, "scores");
    Optional<MeshEvent> end =
        Optional.of(status)
            .filter(Status::isTerminated)
            .map(
                last -> MeshEvent.ended(subject, last, Cause.of(detected, message), Instant.EPOCH));
    Instance instance = placed.instance();
    return new Report(
        placed.ranks(), instance.member(), instance.incarnation(), status, end, evidence);
  }

  void reconcile() {
    reconcile(List.of());
  }

  void reconcile(List<Report> reports) {
    Hosts known =
        new Hosts(
            hosts.values().stream().map(this::loaded).toList(),
            freshHosts,
            requirements,
            false,
            lacking,
            true,
            moves);
    Observed observed =
        new Observed(
            reports, lostNodes, noQuorum, takeover, known, drains, targets, check, 0, followers);
    plan = Reconciler.reconcile(policy, desired, assignments, observed, now);
    desired = plan.desired();
    assignments = plan.assignments();
    announcements.addAll(plan.announcements());
    ends.addAll(plan.ends());
    failures.addAll(plan.failures());
    mostDown = Math.max(mostDown, assignments.slots().count(SlotState::isPending));
    mostChanging = Math.max(mostChanging, assignments.slots().count(SlotState::isChanging));
  }

  private Host loaded(Host host) {
    int own =
        assignments.instances().stream()
            .filter(placed -> placed.instance().member().equals(host.member()))
            .filter(placed -> placed.instance().status() != Status.NOT_EXIST)
            .mapToInt(placed -> placed.ranks().size())
            .sum();
    return new Host(
        host.member(),
        host.load() + own,
        host.capacity(),
        host.accepting(),
        host.drained(),
        host.equipped(),
        host.readySince(),
        host.heapRoom());
  }

  // State

  Rollout rollout() {
    return desired.rollout();
  }

  Slot slot(int rank) {
    return assignments.slots().get(rank).orElseThrow();
  }

  Stream<Placed> current(Ranks ranks) {
    return assignments.slots().all().stream()
        .filter(one -> one.ranks().intersects(ranks))
        .map(one -> new Placed(one.ranks().intersect(ranks), one.slot().current()));
  }

  Ranks ranks(Predicate<Slot> test) {
    return assignments.slots().select(assignments.ranks(), test);
  }

  List<Placed> plannedSteps() {
    return plan.assignments().stepsOf(Ranks.range(0, Integer.MAX_VALUE));
  }

  Ranks ranks(Outcome outcome) {
    return ranks(slot -> slot.outcome() == outcome);
  }

  /** Makes one plan for these reports, and leaves its steps unanswered. */
  void planFor(List<Report> reports, double jitter) {
    Observed observed =
        new Observed(
            reports,
            Set.of(),
            Optional.empty(),
            takeover,
            new Hosts(List.copyOf(hosts.values()), true),
            Map.of(),
            targets,
            Observed.Check.NONE,
            jitter,
            followers);
    plan = Reconciler.reconcile(policy, desired, assignments, observed, now);
    assignments = plan.assignments();
  }

  Ranks serving() {
    return ranks(slot -> slot.current().isServing());
  }

  /** The ranks that the latest plan starts. */
  Ranks starts() {
    return steps(false);
  }

  Ranks stops() {
    return steps(true);
  }

  private Ranks steps(boolean stops) {
    return plannedSteps().stream()
        .filter(step -> step.instance().stop().isPresent() == stops)
        .map(Placed::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  /** The version that each rank serves; 0 if it is down. */
  List<Integer> versions() {
    return instances().map(one -> one.isServing() ? one.version() : 0).toList();
  }

  /** The host on which each rank serves; "-" if it is down. */
  List<String> placement() {
    return instances().map(one -> one.isServing() ? one.member().host() : "-").toList();
  }

  List<Long> incarnations() {
    return instances().map(Instance::incarnation).toList();
  }

  private Stream<Instance> instances() {
    return assignments.ranks().stream().mapToObj(rank -> slot(rank).current());
  }

  /** The announcements since the spawn, as in "MOVING 0-1". */
  List<String> events() {
    return announcements.stream().map(one -> one.kind() + " " + one.ranks()).toList();
  }

  /** The reasons for which ranks wait in the latest plan. */
  List<String> waiting() {
    return plan.waiting().stream().map(Waiting::reason).toList();
  }
}
