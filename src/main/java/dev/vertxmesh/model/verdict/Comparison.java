package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.Accepted.Kind;
import dev.vertxmesh.model.verdict.Evidence.Hold;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.model.verdict.RouteComparison.Pair;
import dev.vertxmesh.model.verdict.RouteComparison.Share;
import dev.vertxmesh.model.verdict.SequentialTest.Counts;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/** Compares the traffic that two versions serve at the same time, period by period. */
final class Comparison {

  /** The probability of a false alarm in one comparison; its tests share it equally. */
  static final double FALSE_ALARMS = 1.0 / 2_000;

  static final String ALL = Evidence.ALL;
  static final String EVENT_LOOP = "event loop";

  /**
   * The minimum increase in the share of bad requests over all routes. It is high because clients
   * use the routes unevenly.
   */
  private static final double MIN_OVERALL_INCREASE = 0.2;

  private static final int OVERALL_TESTS = 3;

  /**
   * A route counts as missing if the new version should have had at least this many requests for
   * it, and had none.
   */
  private static final int MIN_EXPECTED_REQUESTS = 8;

  private static final int MIN_HOLDS = 5;
  private static final long MIN_HOLD_MILLIS = 100;
  private static final double MIN_HELD_SHARE = 0.15;
  private static final int HELD_FACTOR = 4;

  /**
   * The trial waits for each route with at least this share of the traffic, until the new version
   * has served it a few times.
   */
  private static final double MIN_ROUTE_SHARE = 0.02;

  private static final int MIN_ROUTE_REQUESTS = 3;
  private static final Pair IDLE = new Pair(Route.idle(ALL), Route.idle(ALL));

  private final Accepted accepted;
  private final Map<String, RouteComparison> routes = new TreeMap<>();
  private final Symptom errors = new Symptom(MIN_OVERALL_INCREASE, 3);
  private final Symptom slow = new Symptom(MIN_OVERALL_INCREASE, 4);
  private final Symptom notFound = new Symptom(0.005, 3);
  private Trend latencyTrend = new Trend();
  private Counts requests = Counts.NONE;
  private Counts missingFiles = Counts.NONE;
  private Route oldFirstRequests = Route.idle(ALL);
  private WarmUp warmUp = WarmUp.NONE;
  private boolean cold;
  private final Sessions sessions = new Sessions();

  /**
   * The observed time, exceptions and event-loop holds of each version. The routes are tracked
   * separately.
   */
  private Evidence old = Evidence.NONE;

  private Evidence fresh = Evidence.NONE;

  Comparison(Accepted accepted) {
    this.accepted = accepted;
  }

  /** Records the old version's traffic before the comparison as the baseline. */
  void begin(Evidence reference) {
    sessions.begin(reference);
  }

  /** Restarts the warm-up tracking, because another replica of the new version has become ready. */
  void onNewReplica() {
    routes.values().forEach(RouteComparison::onNewReplica);
    slow.onNewReplica();
    latencyTrend = new Trend();
  }

  /**
   * Adds the traffic of the old ({@code before}) and the new version ({@code after}) in one period.
   */
  void add(Evidence before, Evidence after, WarmUp current, double newReplicaShare) {
    warmUp = current;
    Map<String, Pair> served = pairs(before.routes(), after.routes());
    Map<String, Pair> firsts = pairs(before.byConnection(), after.byConnection());
    Share sum = Share.NONE;
    for (Map.Entry<String, Pair> route : served.entrySet()) {
      String name = route.getKey();
      if (Evidence.isRoute(name) && !accepted.covers(name)) {
        Pair pair = route.getValue();
        RouteComparison comparison =
            routes.computeIfAbsent(name, first -> new RouteComparison(name, accepted));
        sum =
            sum.plus(
                comparison.add(pair, firsts.getOrDefault(name, IDLE), warmUp, newReplicaShare));
        requests = requests.plus(pair.errors());
      }
    }
    Pair connections = firsts.getOrDefault(ALL, IDLE);
    cold = routes.values().stream().anyMatch(RouteComparison::isColdAsBefore);
    addOverall(sum, connections, newReplicaShare);
    long oldAll = before.httpRequests();
    long newAll = after.httpRequests();
    notFound.add(
        part(served, Evidence.NOT_FOUND, oldAll, newAll),
        part(
            firsts,
            Evidence.NOT_FOUND,
            connections.before().requests(),
            connections.after().requests()),
        newReplicaShare);
    missingFiles = missingFiles.plus(part(served, Evidence.FILE_NOT_FOUND, oldAll, newAll));

    sessions.add(before, after);
    boolean logins = sessions.areRenewed();
    routes.values().forEach(route -> route.weigh(warmUp, cold, logins));
    long margin = excusesHolds() ? Integer.MAX_VALUE : warmUp.marginMicros();
    old = old.plus(withoutRoutes(before, margin));
    fresh = fresh.plus(withoutRoutes(after, margin));
  }

  private void addOverall(Share sum, Pair connections, double newReplicaShare) {
    oldFirstRequests = oldFirstRequests.plus(connections.before(), 1);
    errors.add(sum.errors(), connections.errors(), newReplicaShare);
    slow.add(
        sum.slow(),
        connections.slowerThan(RouteComparison.slowFrom(oldFirstRequests, warmUp)),
        newReplicaShare);
    latencyTrend.add(sum.latency());
    slow.status(
        warmUp.judge(latencyTrend.hasPassed(slow.tolerated()), cold, latencyTrend.isSteady()));
  }

  /**
   * Whether a held event loop is excused as warm-up, because an application may fill a cache on the
   * event loop.
   */
  private boolean excusesHolds() {
    return (warmUp.configured() && !warmUp.isOver())
        || (cold && routes.values().stream().noneMatch(RouteComparison::isSlowBeyondWarmUp));
  }

  private static Map<String, Pair> pairs(List<Route> before, List<Route> after) {
    Map<String, Pair> all = new HashMap<>();
    before.forEach(route -> all.put(route.name(), new Pair(route, IDLE.after())));
    after.forEach(
        route ->
            all.put(route.name(), new Pair(all.getOrDefault(route.name(), IDLE).before(), route)));
    return all;
  }

  /** Counts the requests of that name as bad, out of the given totals. */
  private static Counts part(Map<String, Pair> pairs, String name, long oldAll, long newAll) {
    long before = pairs.getOrDefault(name, IDLE).before().requests();
    long after = pairs.getOrDefault(name, IDLE).after().requests();
    return new Counts(before, Math.max(before, oldAll), after, Math.max(after, newAll));
  }

  private static Evidence withoutRoutes(Evidence evidence, long warmUpMicros) {
    long excused = MIN_HOLD_MILLIS + warmUpMicros / 1_000;
    return new Evidence(
        evidence.millis(),
        List.of(),
        evidence.exceptions(),
        evidence.holds().stream().filter(hold -> hold.millis() >= excused * hold.count()).toList());
  }

  /** How many requests of each version were compared. */
  Counts requests() {
    return requests;
  }

  private double falseAlarmRatePerTest() {
    return FALSE_ALARMS / (RouteComparison.TESTS * routes.size() + OVERALL_TESTS);
  }

  /** The ways in which the new version is worse. */
  List<Finding> findings() {
    double each = falseAlarmRatePerTest();
    Optional<Finding> overall = overall(each);
    List<Finding> findings = new ArrayList<>();
    routes.forEach(
        (name, route) ->
            route
                .finding(
                    test -> test.isWorse(each) || (overall.isPresent() && test.isLikelyWorse()),
                    exception(name::equals))
                .ifPresent(findings::add));
    if (notFound.isWorse(each)) {
      findings.addAll(missingRoutes(MIN_EXPECTED_REQUESTS));
    }
    if (findings.isEmpty()) {
      overall.ifPresent(findings::add);
    }
    heldLoop(findings.isEmpty() ? MIN_HOLDS : 1).ifPresent(findings::add);
    return findings;
  }

  /** Differences that do not justify a rollback. They never include a client-chosen path. */
  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (sessions.areLost()) {
      warnings.add(
          "the new version answered more requests with 401 or 403: if sessions are kept in memory, each update logs their users out");
    }
    if (missingFiles.newBad() > 0
        && missingFiles.excess()
            > (double) missingFiles.oldBad() / Math.max(1, missingFiles.oldAll())) {
      warnings.add(
          "the new version answered requests for static files with 404: if they were renamed, pages that are still open cannot load them");
    }
    double each = falseAlarmRatePerTest();
    for (RouteComparison route : routes.values()) {
      String name = route.old().declared().orElse(false) ? route.old().name() : "a route";
      if (route.isColdAsBefore() && route.slow.isUnproven(each)) {
        warnings.add(
            name
                + " was still slow after the warm-up, as it was when the old version started: raise --warm-up to wait longer");
      } else if (route.has(symptom -> symptom.isSuspect() && symptom.isUnproven(each))) {
        warnings.add(
            name
                + " did worse in the new version, but on too few connections to blame the version");
      }
    }
    return warnings;
  }

  /** Whether the new version has a symptom that may disappear once its replica has warmed up. */
  boolean isWarmingUp() {
    return slow.isAwaited()
        || routes.values().stream().anyMatch(route -> route.has(Symptom::isAwaited));
  }

  /** Whether the new version looks worse in some way that more requests could confirm. */
  boolean isSuspect() {
    return isHarmful()
        || routes.values().stream().anyMatch(route -> route.has(Symptom::isSuspect))
        || (notFound.isSuspect() && !missingRoutes(1).isEmpty());
  }

  /** Whether a large part of the new version's requests looks bad. */
  boolean isHarmful() {
    return (errors.isSuspect() && excess(route -> route.errors) >= MIN_OVERALL_INCREASE)
        || (slow.isSuspect() && excess(route -> route.slow) >= MIN_OVERALL_INCREASE)
        || heldLoop(2).isPresent();
  }

  /** Whether a common route of the old version has had too few requests on the new one. */
  boolean hasUntriedRoutes() {
    double common = Math.max(2 * MIN_ROUTE_REQUESTS, MIN_ROUTE_SHARE * requests().oldAll());
    return routes.values().stream()
        .anyMatch(
            route ->
                route.old().requests() >= common && route.fresh().requests() < MIN_ROUTE_REQUESTS);
  }

  /**
   * Tests all routes together, which finds a fault that is spread over many routes with few
   * requests each.
   */
  private Optional<Finding> overall(double falseAlarms) {
    if (errors.isWorse(falseAlarms) && excess(route -> route.errors) >= MIN_OVERALL_INCREASE) {
      return Optional.of(
          RouteComparison.failing(
              sum(RouteComparison::old),
              sum(RouteComparison::fresh),
              exception(name -> !accepted.covers(name, Kind.ERRORS))));
    }
    return slow.isWorse(falseAlarms) && excess(route -> route.slow) >= MIN_OVERALL_INCREASE
        ? Optional.of(
            RouteComparison.slower(sum(RouteComparison::old), sum(RouteComparison::fresh)))
        : Optional.empty();
  }

  /**
   * The rise in the share of bad requests. It is computed per route and then averaged, so that a
   * replica is not blamed for its mix of routes.
   */
  private double excess(Function<RouteComparison, Symptom> test) {
    List<Counts> all = routes.values().stream().map(test).map(Symptom::total).toList();
    return all.stream().mapToDouble(counts -> counts.excess() * counts.newAll()).sum()
        / Math.max(1, all.stream().filter(Counts::hasBoth).mapToLong(Counts::newAll).sum());
  }

  private Route sum(Function<RouteComparison, Route> side) {
    return routes.values().stream().map(side).reduce(Route.idle(ALL), (a, b) -> a.plus(b, 1));
  }

  private String exception(Predicate<String> route) {
    return fresh.exceptions().stream()
        .filter(thrown -> route.test(thrown.route()))
        .max(Comparator.comparingLong(Thrown::count))
        .map(Thrown::summary)
        .orElse("");
  }

  /**
   * Finds routes that the new version no longer has. Requests for them are recorded only as not
   * found, so two signs are required: the new version never serves the route, and has about as many
   * additional 404 responses. A scanner causes only the second sign.
   */
  private List<Finding> missingRoutes(int minExpected) {
    Counts all = notFound.total();
    double scale = (double) all.newAll() / all.oldAll();
    double more = all.excess() * all.newAll();
    String after = "not found: %s of %s requests got 404".formatted(all.newBad(), all.newAll());
    List<Route> unserved =
        routes.values().stream()
            .filter(route -> route.fresh().requests() == 0 && !route.old().isAddress())
            .filter(route -> route.compares(Kind.REJECTIONS))
            .map(RouteComparison::old)
            .toList();
    List<Finding> missing =
        unserved.stream()
            .filter(route -> scale * route.requests() >= minExpected)
            .filter(route -> scale * route.requests() <= 2 * more)
            .map(route -> new Finding(route, route.requests() + " were served", after))
            .toList();
    boolean servesNothing = all.newBad() == all.newAll() && all.newAll() >= 2L * minExpected;
    return missing.isEmpty() && servesNothing && unserved.size() > 1
        ? List.of(new Finding(ALL, "%s of %s got 404".formatted(all.oldBad(), all.oldAll()), after))
        : missing;
  }

  /**
   * Finds code that holds an event loop much more in the new version. The latency can miss that,
   * because the JVM does not see the requests that wait meanwhile.
   */
  private Optional<Finding> heldLoop(int minHolds) {
    double before = share(old.holds().stream().mapToLong(Hold::millis).sum(), old);
    return fresh.holds().stream()
        .filter(hold -> hold.count() >= minHolds && !accepted.covers(EVENT_LOOP, Kind.LATENCY))
        .filter(
            hold -> share(hold.millis(), fresh) >= Math.max(MIN_HELD_SHARE, HELD_FACTOR * before))
        .max(Comparator.comparingLong(Hold::millis))
        .map(
            hold ->
                new Finding(
                    EVENT_LOOP,
                    "held %s %% of the time".formatted(Math.round(100 * before)),
                    "held %s %% of the time at %s"
                        .formatted(Math.round(100 * share(hold.millis(), fresh)), hold.frame())));
  }

  private static double share(long millis, Evidence evidence) {
    return (double) millis / Math.max(1, evidence.millis());
  }
}
