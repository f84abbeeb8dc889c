package dev.vertxmesh.controller.watch;

import dev.vertxmesh.controller.member.MemberObserver;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.runtime.HeldLeases;
import dev.vertxmesh.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks the nodes that have left the cluster or lost its quorum, and decides when their instances
 * have certainly terminated. That is the case once the host is proven dead, once it has fenced
 * itself (only in a mesh with fast failover), or else after the lease and a margin.
 *
 * <p>Time in which this node was frozen or had no quorum does not count, because another controller
 * may have renewed the leases meanwhile.
 *
 * <p>The lease of a service's start-first replica never expires, and a standalone replica can
 * outlive its host. Such replicas count as terminated only when the restarted host says so, or the
 * host is forgotten.
 */
public final class LostNodes {

  /**
   * The longest that this node needs after a freeze to learn whether another controller has taken
   * over.
   */
  private static final Duration FREEZE_RECOVERY_TIME = Duration.ofSeconds(10);

  /**
   * How long start-first instances on a lost host are tracked. They may keep serving, and are
   * stopped if their host returns within this time.
   */
  private static final Duration START_FIRST_RETENTION = Duration.ofHours(1);

  /** How long the standalone replicas of a host that is reloading stay assigned to it. */
  private static final Duration RELOAD_LIMIT = Duration.ofMinutes(2);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MemberObserver observer;
  private final Poller poller;
  private final ControllerContext scope;
  private final RestartedHosts restarted;

  private final Map<String, Duration> since = new LinkedHashMap<>();
  private long timer = Scheduler.NO_TIMER;

  LostNodes(MeshView mesh, PlanLoop loop, MemberObserver observer, Poller poller) {
    this.mesh = mesh;
    this.loop = loop;
    this.observer = observer;
    this.poller = poller;
    this.scope = mesh.scope();
    this.restarted = new RestartedHosts(mesh, this::onRestarted);
  }

  private void onRestarted() {
    if (mesh.phase() != Phase.ENDED) {
      loop.run();
      poller.pollNow(address -> true);
    }
  }

  private Duration memory() {
    return mesh.policy().startFirst() ? START_FIRST_RETENTION : HeldLeases.waitAfter(scope.lease());
  }

  public Set<String> nodes() {
    return since.keySet();
  }

  public boolean contains(Member member) {
    return since.containsKey(member.node());
  }

  /** The nodes on which ranks depend. The proc of a supervised verticle has none. */
  Stream<String> used() {
    return mesh.members(observer.targets())
        .map(Member::node)
        .filter(node -> !node.isEmpty())
        .distinct();
  }

  void add(String node) {
    add(node, scope.now());
  }

  /** Adds a node on which no lease has been renewed since {@code time}. */
  void add(String node, Duration time) {
    since.putIfAbsent(node, time);
  }

  /** Finds the hosts that have returned, and those that are still members but have no quorum. */
  void review() {
    Set<String> used = used().collect(Collectors.toCollection(LinkedHashSet::new));
    boolean returned = since.keySet().removeIf(node -> isPresent(node) && !isFenced(node));
    since.keySet().retainAll(used);
    restarted.retain(since.keySet());
    used.stream().filter(this::isFenced).forEach(this::add);
    if (returned) {
      poller.pollNow(address -> true);
    }
  }

  private boolean isPresent(String node) {
    return scope.registry().membership().isPresent(node);
  }

  private boolean isFenced(String node) {
    ControllerQuorum quorum = scope.memberQuorum();
    return quorum.fencesItself(node) && quorum.fencedFor(node).isPresent();
  }

  /** Records that this node has just been frozen for the given time. */
  void frozen(Duration late) {
    Duration wait = memory();
    Duration earliest =
        scope.now().minus(wait).plus(Collections.min(List.of(FREEZE_RECOVERY_TIME, wait)));
    since.replaceAll((node, time) -> Collections.max(List.of(time.plus(late), earliest)));
  }

  /**
   * The inferred reports for instances on lost nodes, and for ranks that may have instances there.
   */
  public List<Report> reports() {
    if (since.isEmpty()) {
      return List.of();
    }
    if (mesh.noQuorum().isPresent()) {
      since.replaceAll((node, time) -> scope.now());
    }

    List<Report> reports = new ArrayList<>();
    List<Placed> assigned = new ArrayList<>();
    Ranks affected =
        mesh.ranks(slot -> contains(slot.latest().member()) && slot.replacement().isPresent())
            .union(
                mesh.ranks(slot -> contains(slot.current().member()) && slot.current().isAlive()))
            .union(
                mesh.slots().ranks(mesh.unverified(), slot -> contains(slot.current().member())));
    for (Assignment one : mesh.slots().of(affected)) {
      Instance current = one.slot().current();
      Ranks ranks = current.isAlive() ? one.ranks() : one.ranks().intersect(mesh.unverified());
      one.slot().replacement().ifPresent(next -> assigned.add(new Placed(one.ranks(), next)));
      assigned.add(new Placed(ranks, current));
    }
    assigned.removeIf(one -> !contains(one.instance().member()) || one.ranks().isEmpty());
    assigned.forEach(placed -> addLost(placed, reports));
    boolean waits = !assigned.isEmpty();
    for (Placed leftover : mesh.assignments().leftovers().select(one -> contains(one.member()))) {
      Placed rest = withoutAdopted(leftover, reports);
      if (!rest.ranks().isEmpty() && hasTerminated(rest.instance())) {
        reports.add(Reports.vanished(rest, mesh.subjectOf(rest), "its host was lost"));
        addLaunchedAgain(rest, reports);
      } else {
        waits = true;
      }
    }
    if (waits && timer == Scheduler.NO_TIMER && mesh.phase() != Phase.ENDED) {
      timer = scope.after(CHECK_INTERVAL, this::check);
    }
    return reports;
  }

  private void check() {
    timer = Scheduler.NO_TIMER;
    review();
    if (scope.isService()) {
      mesh.members(List.of()).filter(this::contains).toList().forEach(restarted::lookFor);
    }
    loop.run();
  }

  /** Reports the ranks that the restarted host has adopted, and returns the others. */
  private Placed withoutAdopted(Placed placed, List<Report> reports) {
    Optional<Placed> adopted =
        placed.instance().isAlive() ? restarted.adopted(placed) : Optional.empty();
    adopted.ifPresent(
        one ->
            reports.add(
                Reports.of(one, one.instance().status(), Optional.empty(), Evidence.ADOPTED)));
    return new Placed(
        placed.ranks().minus(adopted.map(Placed::ranks).orElse(Ranks.none())), placed.instance());
  }

  /**
   * Whether the replica's host is reloading. A host that shuts down reports its replicas as stopped
   * before it leaves, so a host that has stopped without doing so is expected back.
   */
  private boolean isReloading(Instance instance) {
    Member host = instance.member();
    return mesh.serviceRules().isStandalone(instance)
        && scope.memberQuorum().hasStopped(host.node())
        && !restarted.hasAnswered(host)
        && scope.now().minus(since.get(host.node())).compareTo(RELOAD_LIMIT) < 0;
  }

  private void addLost(Placed all, List<Report> reports) {
    Placed placed = withoutAdopted(all, reports);
    Member member = placed.instance().member();
    if (placed.ranks().isEmpty() || isReloading(placed.instance())) {
      return;
    }
    boolean external = member.host().isEmpty();
    Subject subject = external ? Reports.proc(member.name()) : Reports.host(member.host());
    String message = external ? "its JVM left the cluster" : "it left the cluster unexpectedly";
    Evidence evidence = hasTerminated(placed.instance()) ? Evidence.REPORTED : Evidence.LOST;
    reports.add(
        Reports.failed(placed, subject, Cause.of(DetectedBy.MEMBER_LEFT, message), evidence));
    addLaunchedAgain(placed, reports);
  }

  /**
   * Reports the procs that the restarted host has launched with the same incarnation. These reports
   * follow that of the termination, so the procs count as instances that serve no rank.
   */
  private void addLaunchedAgain(Placed terminated, List<Report> reports) {
    restarted
        .launchedAgain(terminated)
        .ifPresent(
            one ->
                reports.add(
                    Reports.of(one, Status.INITIALIZING, Optional.empty(), Evidence.CURRENT)));
  }

  private boolean hasTerminated(Instance instance) {
    ControllerQuorum quorum = scope.memberQuorum();
    Member member = instance.member();
    String node = member.node();
    boolean kept = mesh.serviceRules().isKept(instance);
    boolean answered = restarted.hasAnswered(member);
    boolean mayOutlive =
        mesh.serviceRules().isStandalone(instance) && !answered && !quorum.isForgotten(node);
    // Only a host that has the state directory of its predecessor can prove that a stop-first rank
    // has stopped.
    if (observer.isGone(member) || (quorum.isDead(node) && !mayOutlive) || (kept && answered)) {
      return true;
    }
    Duration wait = kept ? START_FIRST_RETENTION : memory();
    Duration lost = scope.now().minus(since.get(node));
    if (!quorum.fencesItself(node)) {
      return !scope.lease().isZero() && lost.compareTo(wait) >= 0;
    }
    return quorum
        .fencedFor(node)
        .filter(
            fenced ->
                scope.spec().fastFailover().orElse(false)
                    || (!scope.lease().isZero()
                        && Collections.min(List.of(fenced, lost)).compareTo(wait) >= 0))
        .isPresent();
  }

  void close() {
    scope.scheduler().cancel(timer);
  }
}
