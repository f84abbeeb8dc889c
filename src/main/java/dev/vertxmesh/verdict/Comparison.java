package dev.vertxmesh.verdict;

import dev.vertxmesh.verdict.Evidence.Hold;
import dev.vertxmesh.verdict.Evidence.Route;
import dev.vertxmesh.verdict.Evidence.Thrown;
import dev.vertxmesh.verdict.SequentialTest.Counts;
import dev.vertxmesh.verdict.Verdict.Finding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares the traffic that two versions serve at the same time, period by period. */
final class Comparison {

  /** The probability of a false alarm in one comparison; its tests share it equally. */
  static final double FALSE_ALARMS = 1.0 / 2_000;

  static final String ALL = "(all requests)";
  static final String EVENT_LOOP = "event loop";

  /** The latency that is excused in a JVM that is one second old; it falls with the age. */
  private static final long WARM_UP_MICROS = 600_000;

  /** Before this age, latency and held event loops do not count at all. */
  private static final long COLD_MILLIS = 2_000;

  /** The excess of bad requests that matters over all routes, which clients use unevenly. */
  private static final double OVERALL = 0.2;

  private static final int OVERALL_TESTS = 3;

  /** A route is missing if the new version has had none of so many expected requests. */
  private static final int MISSED = 8;

  private static final int FEWEST_HOLDS = 5;
  private static final long SHORTEST_HOLD_MILLIS = 100;
  private static final double HELD_SHARE = 0.15;
  private static final int HELD_FACTOR = 4;

  /** A route with this share of the traffic is waited for, until it has had some requests. */
  private static final double RARE = 0.02;

  private static final int TRIED = 3;

  private final Accepted accepted;
  private final Map<String, RouteComparison> routes = new TreeMap<>();
  private final SequentialTest errors = new SequentialTest(OVERALL, 3);
  private final SequentialTest slow = new SequentialTest(OVERALL, 4);
  private final SequentialTest notFound = new SequentialTest(0.005, 3);

  /** Time, exceptions and holds; the routes are above. */
  private Evidence old = Evidence.NONE;

  private Evidence fresh = Evidence.NONE;

  Comparison(Accepted accepted) {
    this.accepted = accepted;
  }

  /** Adds one period. {@code age} is how long the youngest new replica has served, in ms. */
  void add(Evidence before, Evidence after, long age) {
    long warmUp = age < COLD_MILLIS ? Integer.MAX_VALUE : WARM_UP_MICROS * 1_000 / age;
    Map<String, Route> olds = byName(before);
    Map<String, Route> news = byName(after);
    Counts bad = Counts.NONE;
    Counts late = Counts.NONE;
    for (String name :
        Stream.concat(olds.keySet().stream(), news.keySet().stream()).distinct().toList()) {
      if (!name.equals(Evidence.NOT_FOUND) && !accepted.covers(name)) {
        RouteComparison.Period period =
            routes
                .computeIfAbsent(name, RouteComparison::new)
                .add(
                    olds.getOrDefault(name, Route.idle(name)),
                    news.getOrDefault(name, Route.idle(name)),
                    warmUp);
        bad = bad.plus(period.errors());
        late = late.plus(period.slow());
      }
    }
    errors.add(bad);
    slow.add(late);
    notFound.add(
        new Counts(notFound(olds), before.httpRequests(), notFound(news), after.httpRequests()));
    old = old.plus(withoutRoutes(before, warmUp));
    fresh = fresh.plus(withoutRoutes(after, warmUp));
  }

  private static Map<String, Route> byName(Evidence evidence) {
    Map<String, Route> all = new HashMap<>();
    evidence.routes().forEach(route -> all.put(route.name(), route));
    return all;
  }

  private static long notFound(Map<String, Route> routes) {
    return routes.containsKey(Evidence.NOT_FOUND) ? routes.get(Evidence.NOT_FOUND).requests() : 0;
  }

  private static Evidence withoutRoutes(Evidence evidence, long warmUpMicros) {
    long excused = SHORTEST_HOLD_MILLIS + warmUpMicros / 1_000;
    return new Evidence(
        evidence.millis(),
        List.of(),
        evidence.exceptions(),
        evidence.holds().stream().filter(hold -> hold.millis() >= excused * hold.count()).toList());
  }

  /** How many requests of each version were compared. */
  Counts requests() {
    return errors.total();
  }

  /** In what the new version is worse. */
  List<Finding> findings() {
    double each = FALSE_ALARMS / (RouteComparison.TESTS * routes.size() + OVERALL_TESTS);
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
      findings.addAll(missingRoutes(MISSED));
    }
    if (findings.isEmpty()) {
      overall.ifPresent(findings::add);
    }
    heldLoop(findings.isEmpty() ? FEWEST_HOLDS : 1).ifPresent(findings::add);
    return findings;
  }

  /** Whether something looks worse, and more requests could show it. */
  boolean isSuspect() {
    return isHarmful()
        || routes.values().stream().anyMatch(RouteComparison::isSuspect)
        || (notFound.isSuspect() && !missingRoutes(1).isEmpty());
  }

  /** Whether a large part of the new version's requests looks bad. */
  boolean isHarmful() {
    return (errors.isSuspect() && excess(route -> route.errors) >= OVERALL)
        || (slow.isSuspect() && excess(route -> route.slow) >= OVERALL)
        || heldLoop(2).isPresent();
  }

  /** Whether a route that the old version serves has hardly been tried on the new one. */
  boolean hasUntriedRoutes() {
    double common = Math.max(2 * TRIED, RARE * requests().oldAll());
    return routes.values().stream()
        .anyMatch(route -> route.old().requests() >= common && route.fresh().requests() < TRIED);
  }

  /** Many routes with few requests each only show a fault together. */
  private Optional<Finding> overall(double falseAlarms) {
    if (errors.isWorse(falseAlarms) && excess(route -> route.errors) >= OVERALL) {
      return Optional.of(
          RouteComparison.failing(
              sum(RouteComparison::old),
              sum(RouteComparison::fresh),
              exception(name -> !accepted.covers(name))));
    }
    return slow.isWorse(falseAlarms) && excess(route -> route.slow) >= OVERALL
        ? Optional.of(
            RouteComparison.slower(sum(RouteComparison::old), sum(RouteComparison::fresh)))
        : Optional.empty();
  }

  /** The excess route by route, so that a replica is not blamed for the routes that it gets. */
  private double excess(Function<RouteComparison, SequentialTest> test) {
    List<Counts> all = routes.values().stream().map(test).map(SequentialTest::total).toList();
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
   * A request for an unknown path has no route, so a lost route shows as one that the new version
   * never serves, and about as many more that it does not find. A scanner shows only the second.
   */
  private List<Finding> missingRoutes(int leastExpected) {
    Counts all = notFound.total();
    double scale = (double) all.newAll() / all.oldAll();
    double more = all.excess() * all.newAll();
    String after = "not found: %s of %s requests got 404".formatted(all.newBad(), all.newAll());
    List<Route> unserved =
        routes.values().stream()
            .filter(route -> route.fresh().requests() == 0 && !route.old().isAddress())
            .map(RouteComparison::old)
            .toList();
    List<Finding> missing =
        unserved.stream()
            .filter(route -> scale * route.requests() >= leastExpected)
            .filter(route -> scale * route.requests() <= 2 * more)
            .map(route -> new Finding(route, route.requests() + " were served", after))
            .toList();
    boolean servesNothing = all.newBad() == all.newAll() && all.newAll() >= 2L * leastExpected;
    return missing.isEmpty() && servesNothing && unserved.size() > 1
        ? List.of(new Finding(ALL, "%s of %s got 404".formatted(all.oldBad(), all.oldAll()), after))
        : missing;
  }

  /** Requests that wait for a held event loop are not seen by the JVM, so latency can miss it. */
  private Optional<Finding> heldLoop(int fewest) {
    double before = share(old.holds().stream().mapToLong(Hold::millis).sum(), old);
    return fresh.holds().stream()
        .filter(hold -> hold.count() >= fewest && !accepted.covers(EVENT_LOOP))
        .filter(hold -> share(hold.millis(), fresh) >= Math.max(HELD_SHARE, HELD_FACTOR * before))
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
