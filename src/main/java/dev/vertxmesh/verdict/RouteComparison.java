package dev.vertxmesh.verdict;

import dev.vertxmesh.verdict.Evidence.Route;
import dev.vertxmesh.verdict.SequentialTest.Counts;
import dev.vertxmesh.verdict.Verdict.Finding;
import java.util.Optional;
import java.util.function.Predicate;

/** Compares the errors, rejections and latency of one route or address in two versions. */
final class RouteComparison {

  /** How many tests each route has. */
  static final int TESTS = 3;

  /** A request is slow if it takes so many times the old version's p90, and the margin more. */
  private static final int SLOWDOWN = 3;

  private static final long MARGIN_MICROS = 50_000;
  private static final double P90 = 0.9;

  final SequentialTest errors = new SequentialTest(0.02, 3);
  final SequentialTest slow = new SequentialTest(0.25, 4);

  /** Clients cause rejections too, and each client stays with one replica. */
  private final SequentialTest rejections = new SequentialTest(0.3, 3);

  private Route old;
  private Route fresh;

  /** What one period has added to the tests. */
  record Period(Counts errors, Counts slow) {}

  RouteComparison(String name) {
    this.old = Route.idle(name);
    this.fresh = old;
  }

  /** {@code warmUpMicros} is the latency that is excused, because the new JVM is cold. */
  Period add(Route before, Route after, long warmUpMicros) {
    Counts bad = new Counts(before.errors(), before.requests(), after.errors(), after.requests());
    errors.add(bad);
    rejections.add(
        new Counts(before.rejected(), before.requests(), after.rejected(), after.requests()));
    Counts late = Counts.NONE;
    if (old.latency().total() > 0) {
      long limit = SLOWDOWN * old.latency().quantile(P90) + Math.max(MARGIN_MICROS, warmUpMicros);
      late =
          new Counts(
              above(limit, before), all(limit, before), above(limit, after), all(limit, after));
      slow.add(late);
    }
    old = old.plus(before, 1);
    fresh = fresh.plus(after, 1);
    return new Period(bad, late);
  }

  /** A request that is never answered shows as overdue long before it has an outcome. */
  private static long waiting(long limit, Route route) {
    return limit < Evidence.OVERDUE_MICROS ? route.overdue() : 0;
  }

  private static long above(long limit, Route route) {
    return route.latency().above(limit) + waiting(limit, route);
  }

  private static long all(long limit, Route route) {
    return route.requests() + waiting(limit, route);
  }

  Route old() {
    return old;
  }

  Route fresh() {
    return fresh;
  }

  boolean isSuspect() {
    return errors.isSuspect() || rejections.isSuspect() || slow.isSuspect();
  }

  /** {@code exception} is what the new version throws there, or empty. */
  Optional<Finding> finding(Predicate<SequentialTest> isWorse, String exception) {
    if (isWorse.test(errors)) {
      return Optional.of(failing(old, fresh, exception));
    }
    if (isWorse.test(rejections)) {
      return Optional.of(new Finding(old.plus(fresh, 1), rejected(old), rejected(fresh)));
    }
    return isWorse.test(slow) ? Optional.of(slower(old, fresh)) : Optional.empty();
  }

  static Finding failing(Route old, Route fresh, String exception) {
    String how =
        fresh.failed() >= Math.max(fresh.dropped(), fresh.unanswered())
            ? "failed"
            : fresh.dropped() > fresh.unanswered()
                ? "were dropped without a response"
                : "were not answered";
    return new Finding(
        old.plus(fresh, 1),
        "%s of %s failed".formatted(old.errors(), old.requests()),
        "%s of %s %s%s"
            .formatted(
                fresh.errors(),
                fresh.requests(),
                how,
                exception.isEmpty() ? "" : ": " + exception));
  }

  static Finding slower(Route old, Route fresh) {
    return new Finding(
        old.plus(fresh, 1),
        p90(old),
        fresh.overdue() > 2 * fresh.latency().above(Evidence.OVERDUE_MICROS)
            ? fresh.overdue() + " had no response after 1 s"
            : p90(fresh));
  }

  private static String rejected(Route route) {
    return "%s of %s were rejected with 4xx".formatted(route.rejected(), route.requests());
  }

  private static String p90(Route route) {
    long micros = route.latency().quantile(P90);
    return micros < 1_000 ? "p90 under 1 ms" : "p90 " + Math.round(micros / 1_000.0) + " ms";
  }
}
