package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.Accepted.Kind;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.SequentialTest.Counts;
import dev.vertxmesh.model.verdict.Trend.Totals;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Compares the errors, rejections and latency of one route or address in two versions. */
final class RouteComparison {

  /** How many tests each route has. */
  static final int TESTS = 4;

  /** A request is slow if it exceeds this multiple of the old version's p90, plus the margin. */
  private static final int SLOWDOWN = 3;

  private static final long MARGIN_MICROS = 50_000;
  private static final double P90 = 0.9;

  /**
   * During its warm-up, a new replica may be this many times slower than an old replica was at the
   * same request count.
   */
  private static final int COLD_FACTOR = 2;

  /**
   * After this many repeated denials (401 or 403) on existing connections, logging in again is
   * assumed not to help.
   */
  private static final int REPEATED_DENIALS = 8;

  final Symptom errors = new Symptom(0.02, 3);
  final Symptom slow = new Symptom(0.25, 4);
  private final Symptom rejections = new Symptom(0.3, 3);
  private final Symptom denials = new Symptom(0.3, 3);
  private final Set<Kind> compared = EnumSet.allOf(Kind.class);
  private Trend latencyTrend = new Trend();
  private Trend denialTrend = new Trend();
  private long repeatedDenials;
  private boolean matchesOldWarmUp;
  private Route old;
  private Route fresh;

  /**
   * One route's traffic in one period, in the old ({@code before}) and the new version ({@code
   * after}).
   */
  record Pair(Route before, Route after) {

    Counts errors() {
      return new Counts(before.errors(), before.requests(), after.errors(), after.requests());
    }

    /**
     * Counts either the new version's denials (401 and 403) or its other 4xx responses. For the old
     * version all 4xx responses count, because it may not report denials separately.
     */
    Counts rejected(boolean denied) {
      long denials = after.denied().orElse(0L);
      return new Counts(
          before.rejected(),
          before.requests(),
          denied ? denials : after.rejected() - denials,
          after.requests());
    }

    Counts slowerThan(long limit) {
      return new Counts(
          above(limit, before), all(limit, before), above(limit, after), all(limit, after));
    }
  }

  /** This route's contribution to the overall tests for one period. */
  record Share(Counts errors, Counts slow, Totals latency) {

    static final Share NONE = new Share(Counts.NONE, Counts.NONE, Totals.NONE);

    Share plus(Share other) {
      return new Share(
          errors.plus(other.errors), slow.plus(other.slow), latency.plus(other.latency, 1));
    }
  }

  RouteComparison(String name, Accepted accepted) {
    this.old = Route.idle(name);
    this.fresh = old;
    compared.removeIf(kind -> accepted.covers(name, kind));
  }

  /**
   * Adds the requests of one period. {@code firsts} has only the first request of each connection.
   */
  Share add(Pair requests, Pair firsts, WarmUp warmUp, double newReplicaShare) {
    Counts bad = Counts.NONE;
    if (compares(Kind.ERRORS)) {
      bad = requests.errors();
      errors.add(bad, firsts.errors(), newReplicaShare);
    }
    if (compares(Kind.REJECTIONS)) {
      Counts denied = requests.rejected(true);
      rejections.add(requests.rejected(false), firsts.rejected(false), newReplicaShare);
      denials.add(denied, firsts.rejected(true), newReplicaShare);
      denialTrend.add(new Totals(denied.newAll(), denied.newBad(), denied.newBad()));
      repeatedDenials += denied.newBad() - firsts.rejected(true).newBad();
    }
    Counts late = Counts.NONE;
    Totals latency = Totals.NONE;
    if (compares(Kind.LATENCY) && old.latency().total() > 0) {
      long limit = slowFrom(old, warmUp);
      late = requests.slowerThan(limit);
      slow.add(late, firsts.slowerThan(limit), newReplicaShare);
      latency = latency(requests.after(), slowFrom(old, WarmUp.NONE));
      latencyTrend.add(latency);
    }
    old = old.plus(requests.before(), 1);
    fresh = fresh.plus(requests.after(), 1);
    matchesOldWarmUp = warmUp.limit() > 0 && followsOldWarmUp();
    return new Share(bad, late, latency);
  }

  boolean compares(Kind kind) {
    return compared.contains(kind);
  }

  /**
   * Decides whether latency and denials currently count against the new version.
   *
   * @param cold whether any route is warming up as the old version did; a rare route may share its
   *     cache
   * @param logins whether clients log in again
   */
  void weigh(WarmUp warmUp, boolean cold, boolean logins) {
    boolean steady = latencyTrend.isSteady();
    slow.status(
        warmUp.judge(
            latencyTrend.hasPassed(slow.tolerated()),
            matchesOldWarmUp || (cold && !steady),
            steady));
    boolean lockedOut =
        denialTrend.isAllBad()
            && (repeatedDenials >= REPEATED_DENIALS || denialTrend.total().all() >= Trend.MANY);
    denials.status(
        warmUp.judge(
            denialTrend.hasPassed(denials.tolerated()),
            logins && !(lockedOut && warmUp.isOver()),
            lockedOut));
  }

  void onNewReplica() {
    slow.onNewReplica();
    denials.onNewReplica();
    latencyTrend = new Trend();
    denialTrend = new Trend();
    repeatedDenials = 0;
  }

  /** Whether the new version is slow, but not much slower than the old one was at its own start. */
  boolean isColdAsBefore() {
    return matchesOldWarmUp && latencyTrend.total().bad() > (1 - P90) * latencyTrend.total().all();
  }

  boolean isSlowBeyondWarmUp() {
    return !matchesOldWarmUp && 2 * latencyTrend.total().bad() > latencyTrend.total().all();
  }

  private boolean followsOldWarmUp() {
    List<Long> means = old.warmUp().orElse(List.of(0L));
    Totals served = latencyTrend.total();
    int step = 0;
    while (step + 1 < means.size() && Evidence.FIRST_WARM_UP_STEP * (2L << step) <= served.all()) {
      step++;
    }
    // Quick requests finish first, so a later mean may be the higher one.
    long oldWarmUpMean = Collections.max(means.subList(step, means.size()));
    return served.mean() <= COLD_FACTOR * oldWarmUpMean
        && oldWarmUpMean > COLD_FACTOR * old.latency().quantile(0.5);
  }

  /** Returns the latency threshold for a slow request, in microseconds. */
  static long slowFrom(Route old, WarmUp warmUp) {
    // A control replica that has just started has finished only its quick requests.
    long open = old.overdue() - old.latency().above(Evidence.OVERDUE_MICROS);
    long p90 =
        open > (1 - P90) * old.requests() ? Evidence.STALLED_MICROS : old.latency().quantile(P90);
    return SLOWDOWN * p90 + Math.max(MARGIN_MICROS, warmUp.marginMicros());
  }

  private static Totals latency(Route route, long limit) {
    long waited = waiting(limit, route) * Math.max(limit, Evidence.OVERDUE_MICROS);
    return new Totals(all(limit, route), above(limit, route), route.latency().sum() + waited);
  }

  /**
   * Counts the open requests that have waited longer than the limit. They reveal a hanging route
   * long before they have an outcome.
   */
  private static long waiting(long limit, Route route) {
    if (limit < Evidence.OVERDUE_MICROS) {
      return route.overdue();
    }
    return limit < Evidence.STALLED_MICROS ? route.stalled().orElse(0L) : 0;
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

  boolean has(Predicate<Symptom> test) {
    return test.test(errors) || test.test(rejections) || test.test(denials) || test.test(slow);
  }

  /**
   * Describes the first symptom that is worse, if any. {@code exception} describes the new
   * version's exception on this route, and may be empty.
   */
  Optional<Finding> finding(Predicate<Symptom> isWorse, String exception) {
    if (isWorse.test(errors)) {
      return Optional.of(failing(old, fresh, exception));
    }
    if (isWorse.test(rejections) || isWorse.test(denials)) {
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
                : p90(fresh))
        .ofKind(Kind.LATENCY);
  }

  private static String rejected(Route route) {
    return "%s of %s were rejected with 4xx".formatted(route.rejected(), route.requests());
  }

  private static String p90(Route route) {
    long micros = route.latency().quantile(P90);
    return micros < 1_000 ? "p90 under 1 ms" : "p90 " + Math.round(micros / 1_000.0) + " ms";
  }
}
