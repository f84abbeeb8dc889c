package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.SequentialTest.Counts;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import dev.vertxmesh.model.verdict.Verdict.Result;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares two versions of a service while both serve. It takes samples of their replicas, decides
 * which version should shed (close) connections so that both get traffic, and gives the verdict.
 * Times are in milliseconds.
 */
public final class Trial {

  /** For how long a trial waits for a new JVM to warm up, unless the service sets a time. */
  private static final long WARM_UP = 30_000;

  /** With fewer requests, a version has had too little traffic for a comparison. */
  private static final int ENOUGH_REQUESTS = 20;

  /**
   * The factors by which a trial may exceed its minimum while it lacks requests or has a suspicion.
   */
  private static final int TRAFFIC_WAIT_FACTOR = 2;

  private static final int PROOF_WAIT_FACTOR = 12;
  private static final long MAX_EXTENSION = 60_000;

  /** The minimum trial duration for further replicas of a proven version. */
  private static final long SHORT_TRIAL_MILLIS = 1_000;

  /**
   * How long only the new version must fail its health path to count as worse. Replicas are not
   * probed at the same moment, so a short difference proves nothing.
   */
  private static final long MIN_UNHEALTHY_MILLIS = 3_000;

  private static final long BALANCE_INTERVAL = 500;

  /** The minimum fraction of its expected request share that each version should receive. */
  private static final double MIN_NEW_SHARE = 0.6;

  private static final double MIN_OLD_SHARE = 0.3;

  /** The share of its connections that a version sheds at first. */
  private static final double INITIAL_SHED_SHARE = 0.15;

  /**
   * The new connections per interval that are needed to test a suspicion; fewer if the fault is
   * harmful.
   */
  private static final int WANTED_CONNECTIONS = 50;

  private static final int WANTED_IF_HARMFUL = 4;
  private static final int MAX_FINDINGS = 10;

  private final Accepted accepted;
  private final Optional<Long> warmUp;
  private final Comparison comparison;
  private final Set<String> warnings = new LinkedHashSet<>();
  private final Set<String> subjects = new HashSet<>(Set.of(Comparison.EVENT_LOOP));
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
  private long recentConnections;
  private long unread;
  private double shedShare = INITIAL_SHED_SHARE;
  private Optional<Long> lastWarmingUpAt = Optional.empty();
  private boolean hasPassed;

  /** The share of their connections that the replicas of each version are to close. */
  public record Shed(double old, double fresh) {

    public static final Shed NONE = new Shed(0, 0);
  }

  /** A trial with the default warm-up. */
  public Trial(Accepted accepted) {
    this(accepted, Optional.empty());
  }

  /**
   * Creates a trial. {@code warmUp} is the warm-up time that the service asks for, or zero if the
   * new version is already warm.
   */
  public Trial(Accepted accepted, Optional<Long> warmUp) {
    this.warmUp = warmUp;
    this.accepted = accepted;
    this.comparison = new Comparison(accepted);
  }

  /** Records simultaneous samples of both versions, and returns the connection shares to close. */
  public Shed observe(List<Sample> oldSamples, List<Sample> newSamples, long time) {
    old = oldSamples;
    fresh = newSamples;
    now = time;
    if (reference.isEmpty() && !old.isEmpty()) {
      reference = Optional.of(Periods.totals(old));
      comparison.begin(reference.get());
    }
    if (fresh.stream().anyMatch(sample -> !firstSeen.containsKey(sample.replica()))) {
      comparison.onNewReplica();
    }
    long youngest =
        fresh.stream()
            .mapToLong(sample -> firstSeen.computeIfAbsent(sample.replica(), any -> now))
            .max()
            .orElse(now);
    Evidence before = oldPeriods.next(old);
    Evidence after = newPeriods.next(fresh);
    comparison.add(
        before,
        after,
        new WarmUp(now - youngest, warmUp.orElse(WARM_UP), warmUp.isPresent()),
        newReplicaShare());
    lastWarmingUpAt = comparison.isWarmingUp() ? Optional.of(now) : lastWarmingUpAt;
    unread += before.unread().orElse(0L) + after.unread().orElse(0L);
    recentConnections += before.connections() + after.connections();
    boolean onlyNew = Periods.unhealthy(fresh).isPresent() && Periods.unhealthy(old).isEmpty();
    unhealthySince = onlyNew ? unhealthySince.or(() -> Optional.of(now)) : Optional.empty();
    return balance(before.httpRequests(), after.httpRequests());
  }

  /**
   * Decides which version sheds connections. Clients keep their connections, so a new replica would
   * otherwise get no requests. Confirming a suspicion needs new connections, so both versions then
   * shed in every round.
   */
  private Shed balance(long before, long after) {
    oldRequests += before;
    newRequests += after;
    recentOld += before;
    recentNew += after;
    if (old.isEmpty() || fresh.isEmpty()) {
      return Shed.NONE;
    }
    boolean suspect = comparison.isSuspect();
    boolean harmful = comparison.isHarmful();
    Shed shed = Shed.NONE;
    if (now - balancedAt >= BALANCE_INTERVAL) {
      shed = towardsFairShares();
      boolean lacking =
          suspect
              ? recentConnections < (harmful ? WANTED_IF_HARMFUL : WANTED_CONNECTIONS)
              : recentNew == 0 && recentOld > 0;
      shedShare =
          lacking ? Math.min(1, 2 * shedShare) : Math.max(INITIAL_SHED_SHARE, shedShare / 2);
      balancedAt = now;
      recentOld = 0;
      recentNew = 0;
      recentConnections = 0;
    }
    return suspect ? new Shed(shedShare, harmful ? 1 : shedShare) : shed;
  }

  /** The probability that a new connection reaches the new version. */
  private double newReplicaShare() {
    return (double) fresh.size() / Math.max(1, old.size() + fresh.size());
  }

  private Shed towardsFairShares() {
    double expectedShare = newReplicaShare();
    long all = recentOld + recentNew;
    if (recentNew < MIN_NEW_SHARE * expectedShare * all) {
      return new Shed(recentNew == 0 ? shedShare : INITIAL_SHED_SHARE, 0);
    }
    return recentOld < MIN_OLD_SHARE * (1 - expectedShare) * all
        ? new Shed(0, INITIAL_SHED_SHARE)
        : Shed.NONE;
  }

  /** The old version's traffic totals at the start of the trial. */
  public Evidence reference() {
    return reference.orElse(Evidence.NONE);
  }

  /**
   * The verdict; empty while it is too early for one.
   *
   * @param elapsed how long the latest replica has been on trial
   * @param minimum the minimum duration of the trial, unless the version is worse
   */
  public Optional<Verdict> verdict(long elapsed, long minimum) {
    return decide(elapsed, minimum, minimum);
  }

  /**
   * Whether a replica has passed, and none has needed a warm-up, which a brief trial would not
   * notice.
   */
  public boolean isProven() {
    return hasPassed && lastWarmingUpAt.isEmpty();
  }

  /**
   * As {@link #verdict}, but a replica of a proven version passes early. A suspicion or a lack of
   * requests extends its trial as far as a full one.
   */
  public Optional<Verdict> earlyVerdict(long elapsed, long minimum) {
    return decide(elapsed, isProven() ? SHORT_TRIAL_MILLIS : minimum, minimum);
  }

  private Optional<Verdict> decide(long elapsed, long earliest, long minimum) {
    List<Finding> findings = new ArrayList<>(comparison.findings());
    if (unhealthySince.filter(since -> now - since >= MIN_UNHEALTHY_MILLIS).isPresent()) {
      findings.add(
          new Finding(Verdict.HEALTH_PATH, "passes", Periods.unhealthy(fresh).orElseThrow()));
    }
    long requests = comparison.requests().newAll();
    List<Finding> missing =
        Listeners.missing(old, fresh, oldRequests >= ENOUGH_REQUESTS && newRequests == 0).stream()
            .filter(finding -> !accepted.covers(finding.subject()))
            .toList();
    // A server may open some time after the application is ready.
    boolean waited = elapsed >= extended(minimum, TRAFFIC_WAIT_FACTOR);
    if (waited) {
      findings.addAll(missing);
    }
    if (!findings.isEmpty()) {
      return Optional.of(
          new Verdict(Result.WORSE, requests, findings.stream().limit(MAX_FINDINGS).toList()));
    }
    boolean lacksTraffic =
        comparison.hasUntriedRoutes()
            || (requests < ENOUGH_REQUESTS && comparison.requests().oldAll() > 0);
    if (elapsed < earliest
        || unhealthySince.isPresent()
        || (!waited && (lacksTraffic || !missing.isEmpty()))
        || needsMoreTime(elapsed, extended(minimum, PROOF_WAIT_FACTOR))) {
      return Optional.empty();
    }
    hasPassed = true;
    return Optional.of(passed(requests));
  }

  /**
   * Whether the trial must continue for a warm-up, a suspicion, or traffic that has not reached the
   * new version. The wait for traffic applies once per update, not once per replica.
   */
  private boolean needsMoreTime(long elapsed, long limit) {
    long begun = firstSeen.values().stream().min(Long::compare).orElse(now);
    boolean justWarm = lastWarmingUpAt.filter(at -> now - at < limit / 2).isPresent();
    return comparison.isWarmingUp()
        || (comparison.isSuspect() && (elapsed < limit || justWarm))
        || (isUnreached() && Math.max(elapsed, now - begun) < limit);
  }

  private boolean isUnreached() {
    Counts compared = comparison.requests();
    return compared.oldAll() >= ENOUGH_REQUESTS && compared.newAll() < ENOUGH_REQUESTS;
  }

  private Verdict passed(long requests) {
    Result result = result(requests);
    List<String> all = new ArrayList<>();
    if (result == Result.NOT_MEASURED) {
      all.add(
          "the new version was not measured, so failing requests may not cause a rollback: "
              + (unread > 0
                  ? "its server or protocol cannot be read"
                  : "too few requests for the routes of the old version reached it"));
    } else if (unread >= ENOUGH_REQUESTS) {
      all.add("a part of the traffic was not measured: its server or protocol cannot be read");
    }
    warnings.addAll(comparison.warnings());
    all.addAll(warnings);
    Stream.concat(old.stream(), fresh.stream()).forEach(this::noteSubjects);
    if (result == Result.NOT_WORSE) {
      accepted
          .unused(subjects)
          .forEach(
              name -> all.add("--accept '" + name + "' matched no route, address or port in use"));
    }
    return new Verdict(
        result, requests, List.of(), Optional.of(all.stream().limit(MAX_FINDINGS).toList()));
  }

  private Result result(long requests) {
    Counts compared = comparison.requests();
    if (requests >= ENOUGH_REQUESTS && compared.hasBoth()) {
      return unread > compared.oldAll() + requests ? Result.NOT_MEASURED : Result.NOT_WORSE;
    }
    return unread > 0 || compared.oldAll() >= ENOUGH_REQUESTS
        ? Result.NOT_MEASURED
        : Result.TOO_LITTLE_TRAFFIC;
  }

  private void noteSubjects(Sample sample) {
    sample.totals().orElse(Evidence.NONE).routes().forEach(route -> subjects.add(route.name()));
    sample.addresses().forEach(address -> subjects.add(Evidence.ADDRESS + address));
    sample.ports().forEach(port -> subjects.add("port " + port));
  }

  private static long extended(long minimum, int factor) {
    return Math.max(minimum, Math.min(factor * minimum, MAX_EXTENSION));
  }
}
