package dev.vertxmesh.verdict;

import dev.vertxmesh.verdict.Verdict.Finding;
import dev.vertxmesh.verdict.Verdict.Result;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The controlled comparison of two versions: it takes samples of the replicas of both, says which
 * should give up connections so that both have traffic, and gives the verdict. Times are in
 * milliseconds.
 */
public final class Trial {

  /** With fewer requests of the new version, the result is "too little traffic". */
  private static final int ENOUGH_REQUESTS = 20;

  /** A trial lasts so many times its minimum while it lacks requests, or has a suspicion. */
  private static final int WAIT_FOR_TRAFFIC = 2;

  private static final int WAIT_FOR_PROOF = 12;
  private static final long LONGEST_EXTENSION = 60_000;

  /** The health paths of two replicas are not probed at the same moment. */
  private static final long UNHEALTHY_FOR = 3_000;

  private static final long BALANCE_INTERVAL = 500;

  /** The part of its fair share of the requests that each version should have at least. */
  private static final double NEW_SHARE = 0.6;

  private static final double HARMFUL_SHARE = 0.15;
  private static final double OLD_SHARE = 0.3;
  private static final int MOST_FINDINGS = 10;

  private final Accepted accepted;
  private final Comparison comparison;
  private final Periods oldPeriods = new Periods();
  private final Periods newPeriods = new Periods();
  private final Map<String, Long> firstSeen = new HashMap<>();
  private List<Sample> old = List.of();
  private List<Sample> fresh = List.of();
  private Optional<Evidence> reference = Optional.empty();
  private Optional<Long> unhealthySince = Optional.empty();
  private long now;
  private long balancedAt;
  private long recentOld;
  private long recentNew;
  private long oldRequests;
  private long newRequests;

  /** Which replicas are to close some of their connections. */
  public enum Shed {
    NONE,
    OLD,
    NEW
  }

  public Trial(Accepted accepted) {
    this.accepted = accepted;
    this.comparison = new Comparison(accepted);
  }

  /** Takes samples of both versions that were asked for at the same time. */
  public Shed observe(List<Sample> oldSamples, List<Sample> newSamples, long time) {
    old = oldSamples;
    fresh = newSamples;
    now = time;
    if (reference.isEmpty() && !old.isEmpty()) {
      reference = Optional.of(Periods.totals(old));
    }
    long youngest =
        fresh.stream()
            .mapToLong(sample -> firstSeen.computeIfAbsent(sample.replica(), any -> now))
            .max()
            .orElse(now);
    Evidence before = oldPeriods.next(old);
    Evidence after = newPeriods.next(fresh);
    comparison.add(before, after, now - youngest);
    boolean onlyNew = Periods.unhealthy(fresh).isPresent() && Periods.unhealthy(old).isEmpty();
    unhealthySince = onlyNew ? unhealthySince.or(() -> Optional.of(now)) : Optional.empty();
    return balance(before.httpRequests(), after.httpRequests());
  }

  /** Clients keep their connections, so a new replica gets no requests by itself. */
  private Shed balance(long before, long after) {
    oldRequests += before;
    newRequests += after;
    recentOld += before;
    recentNew += after;
    if (now - balancedAt < BALANCE_INTERVAL || old.isEmpty() || fresh.isEmpty()) {
      return Shed.NONE;
    }
    double fair = (double) fresh.size() / (old.size() + fresh.size());
    double wanted = fair * (comparison.isHarmful() ? HARMFUL_SHARE : NEW_SHARE);
    long all = recentOld + recentNew;
    Shed shed =
        recentNew < wanted * all
            ? Shed.OLD
            : recentOld < OLD_SHARE * (1 - fair) * all ? Shed.NEW : Shed.NONE;
    balancedAt = now;
    recentOld = 0;
    recentNew = 0;
    return shed;
  }

  /** What the old version had served when the trial began. */
  public Evidence reference() {
    return reference.orElse(Evidence.NONE);
  }

  /**
   * The verdict; empty while it is too early for one.
   *
   * @param elapsed how long the latest replica has been on trial
   * @param minimum how long that must be, unless the version is worse
   */
  public Optional<Verdict> verdict(long elapsed, long minimum) {
    List<Finding> findings = new ArrayList<>(comparison.findings());
    if (unhealthySince.filter(since -> now - since >= UNHEALTHY_FOR).isPresent()) {
      findings.add(
          new Finding(Verdict.HEALTH_PATH, "passes", Periods.unhealthy(fresh).orElseThrow()));
    }
    long requests = comparison.requests().newAll();
    List<Finding> missing =
        Listeners.missing(old, fresh, oldRequests >= ENOUGH_REQUESTS && newRequests == 0).stream()
            .filter(finding -> !accepted.covers(finding.subject()))
            .toList();
    // A server may open some time after the application is ready.
    boolean waited = elapsed >= extended(minimum, WAIT_FOR_TRAFFIC);
    if (waited) {
      findings.addAll(missing);
    }
    if (!findings.isEmpty()) {
      return Optional.of(
          new Verdict(Result.WORSE, requests, findings.stream().limit(MOST_FINDINGS).toList()));
    }
    boolean lacksTraffic =
        comparison.hasUntriedRoutes()
            || (requests < ENOUGH_REQUESTS && comparison.requests().oldAll() > 0);
    if (elapsed < minimum
        || unhealthySince.isPresent()
        || (!waited && (lacksTraffic || !missing.isEmpty()))
        || (comparison.isSuspect() && elapsed < extended(minimum, WAIT_FOR_PROOF))) {
      return Optional.empty();
    }
    boolean enough = requests >= ENOUGH_REQUESTS && comparison.requests().hasBoth();
    return Optional.of(
        new Verdict(enough ? Result.NOT_WORSE : Result.TOO_LITTLE_TRAFFIC, requests, List.of()));
  }

  private static long extended(long minimum, int factor) {
    return Math.max(minimum, Math.min(factor * minimum, LONGEST_EXTENSION));
  }
}
