package dev.vertxmesh.controller.watch;

import dev.vertxmesh.agent.Scheduler;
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
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Evidence;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.registry.Quorum;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nodes that have left the cluster or lost its quorum, and when the instances there have
 * certainly terminated: with proof of the host's death, when it has fenced itself in a mesh with
 * fast failover, and otherwise after their lease and a margin.
 *
 * <p>Time in which this node was frozen or had no quorum does not count, because another controller
 * may have renewed the leases meanwhile.
 */
public final class LostNodes {

  /** How long it takes at most to learn who has taken over during a freeze. */
  private static final Duration AWAKE = Duration.ofSeconds(10);

  /** One side of a partition notices it so much later at most, and its ranks need time to stop. */
  private static final Duration MARGIN = Duration.ofSeconds(15);

  /** Start-first instances may keep serving; they are stopped if their host returns within this. */
  private static final Duration START_FIRST_MEMORY = Duration.ofHours(1);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MemberObserver observer;
  private final Poller poller;
  private final ControllerContext scope;
  private final Quorum quorum;

  private final Map<String, Duration> since = new LinkedHashMap<>();
  private long timer = Scheduler.NO_TIMER;

  LostNodes(MeshView mesh, PlanLoop loop, MemberObserver observer, Poller poller) {
    this.mesh = mesh;
    this.loop = loop;
    this.observer = observer;
    this.poller = poller;
    this.scope = mesh.scope();
    this.quorum = scope.node().quorum();
  }

  private Duration memory() {
    return mesh.policy().startFirst() ? START_FIRST_MEMORY : waitAfter(scope.lease());
  }

  /** When instances with this lease have stopped, counted from the last possible renewal. */
  public static Duration waitAfter(Duration lease) {
    return lease.plus(Collections.max(List.of(lease.dividedBy(2), MARGIN)));
  }

  public Set<String> nodes() {
    return since.keySet();
  }

  public boolean contains(Member member) {
    return since.containsKey(member.node());
  }

  /** The nodes whose loss would mean that of ranks. */
  Stream<String> used() {
    return mesh.members(observer.targets()).map(Member::node).distinct();
  }

  void add(String node) {
    since.putIfAbsent(node, scope.now());
  }

  /** Finds the hosts that have returned, and those that are still members but have no quorum. */
  void review() {
    Set<String> used = used().collect(Collectors.toCollection(LinkedHashSet::new));
    boolean returned = since.keySet().removeIf(node -> isPresent(node) && !isFenced(node));
    since.keySet().retainAll(used);
    used.stream().filter(this::isFenced).forEach(this::add);
    if (returned) {
      poller.pollNow(address -> true);
    }
  }

  private boolean isPresent(String node) {
    return scope.registry().membership().isPresent(node);
  }

  private boolean isFenced(String node) {
    return quorum.fencesItself(node) && quorum.fencedFor(node).isPresent();
  }

  /** This node was frozen for so long until now. */
  void frozen(Duration late) {
    Duration wait = memory();
    Duration earliest = scope.now().minus(wait).plus(Collections.min(List.of(AWAKE, wait)));
    since.replaceAll((node, time) -> Collections.max(List.of(time.plus(late), earliest)));
  }

  /** What follows for the instances on lost nodes, and for ranks that may have some there. */
  public List<Report> reports() {
    if (since.isEmpty()) {
      return List.of();
    }
    if (mesh.noQuorum().isPresent()) {
      since.replaceAll((node, time) -> scope.now());
    }
    Assignments assignments = mesh.assignments();
    List<Report> reports = new ArrayList<>();
    for (Assignment one : assignments.slots()) {
      Instance current = one.slot().current();
      Ranks ranks = current.isAlive() ? one.ranks() : one.ranks().intersect(mesh.unverified());
      one.slot().replacement().ifPresent(next -> addLost(new Placed(one.ranks(), next), reports));
      addLost(new Placed(ranks, current), reports);
    }
    boolean waits = !reports.isEmpty();
    for (Placed leftover : assignments.leftovers()) {
      Member member = leftover.instance().member();
      if (contains(member) && isOver(member)) {
        reports.add(Reports.vanished(leftover, mesh.subjectOf(leftover), "its host was lost"));
      } else {
        waits |= contains(member);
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
    loop.run();
  }

  private void addLost(Placed placed, List<Report> reports) {
    Member member = placed.instance().member();
    if (!contains(member) || placed.ranks().isEmpty()) {
      return;
    }
    boolean external = member.host().isEmpty();
    Subject subject = external ? Reports.proc(member.name()) : Reports.host(member.host());
    String message = external ? "its JVM left the cluster" : "it left the cluster unexpectedly";
    Evidence evidence = isOver(member) ? Evidence.REPORTED : Evidence.LOST;
    reports.add(
        Reports.failed(placed, subject, Cause.of(DetectedBy.MEMBER_LEFT, message), evidence));
  }

  private boolean isOver(Member member) {
    String node = member.node();
    if (observer.isGone(member) || quorum.isDead(node)) {
      return true;
    }
    Duration wait = memory();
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
