package dev.vertxmesh.model.verdict;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Decides which replicas of a service run but do not work, and when one of them is replaced. Times
 * are in milliseconds.
 */
public final class Liveness {

  private static final long HEALTH_FAILURE_TIMEOUT = 8_000;
  private static final long FULL_HEAP_TIMEOUT = 15_000;

  /** The usage ratio at which a heap counts as full. */
  public static final double FULL = 0.9;

  /**
   * How long replacements wait when most replicas are unhealthy. The cause is then probably
   * external, and may clear by itself.
   */
  private static final long OUTAGE_GRACE = 60_000;

  private static final long FIRST_BACKOFF = 10_000;
  private static final long MAX_BACKOFF = 600_000;

  private final ToLongFunction<String> blockedLimit;
  private final Periods periods = new Periods();
  private final Map<String, Long> failingSince = new HashMap<>();
  private final Map<String, Long> fullSince = new HashMap<>();
  private final Map<String, String> unhealthy = new LinkedHashMap<>();
  private boolean irreplaceable;
  private int healthy;
  private Optional<Long> outageSince = Optional.empty();
  private long lastUnhealthyAt;
  private long notBefore = Long.MIN_VALUE;
  private long backoff = FIRST_BACKOFF;

  /**
   * The decision to replace a replica. {@code withdraw} is true if the other replicas can take its
   * traffic until its successor runs.
   */
  public record Replacement(String replica, String reason, boolean withdraw) {}

  /**
   * Creates the check. {@code blockedLimit} gives the time for which each replica may block an
   * event loop.
   */
  public Liveness(ToLongFunction<String> blockedLimit) {
    this.blockedLimit = blockedLimit;
  }

  /**
   * Sets whether the service is down while its replica is replaced. A failing health path is then
   * treated as an external outage, for as long as the replica answers any request successfully.
   */
  public void setIrreplaceable(boolean value) {
    irreplaceable = value;
  }

  /** Records one round of samples. A {@code running} replica that did not answer has no sample. */
  public void observe(List<String> running, List<Sample> samples, long now) {
    failingSince.keySet().retainAll(running);
    fullSince.keySet().retainAll(running);
    unhealthy.keySet().retainAll(running);
    healthy = 0;
    int failingCount = 0;
    for (Sample sample : samples) {
      problem(sample, now)
          .ifPresentOrElse(
              why -> unhealthy.put(sample.replica(), why),
              () -> unhealthy.remove(sample.replica()));
      if (sample.unhealthy().isPresent() || unhealthy.containsKey(sample.replica())) {
        failingCount++;
      } else {
        healthy++;
      }
    }
    boolean spared = irreplaceable && samples.stream().anyMatch(this::failsOnlyItsHealthPath);
    boolean outage = spared || (failingCount > 1 && failingCount > healthy);
    if (spared
        && periods.next(samples).routes().stream().anyMatch(route -> route.successes() > 0)) {
      outageSince = Optional.of(now);
    }
    outageSince = outage ? outageSince.or(() -> Optional.of(now)) : Optional.empty();
    lastUnhealthyAt = unhealthy.isEmpty() ? lastUnhealthyAt : now;
    backoff = now - lastUnhealthyAt >= MAX_BACKOFF ? FIRST_BACKOFF : backoff;
  }

  private boolean failsOnlyItsHealthPath(Sample sample) {
    return sample.unhealthy().isPresent() && sample.heap() < FULL && !isBlocked(sample);
  }

  private boolean isBlocked(Sample sample) {
    return sample.blockedMillis() > 0
        && sample.blockedMillis() >= blockedLimit.applyAsLong(sample.replica());
  }

  private Optional<String> problem(Sample sample, long now) {
    long failing = conditionDuration(failingSince, sample, sample.unhealthy().isPresent(), now);
    long full = conditionDuration(fullSince, sample, sample.heap() >= FULL, now);
    if (isBlocked(sample)) {
      return Optional.of("an event loop is blocked");
    }
    if (full >= FULL_HEAP_TIMEOUT) {
      return Optional.of(
          "its heap stays %s %% full after garbage collection: look for a leak, or raise --memory"
              .formatted(Math.round(100 * sample.heap())));
    }
    return failing >= HEALTH_FAILURE_TIMEOUT ? sample.unhealthy() : Optional.empty();
  }

  private static long conditionDuration(
      Map<String, Long> since, Sample sample, boolean holds, long now) {
    if (!holds) {
      since.remove(sample.replica());
      return 0;
    }
    return now - since.computeIfAbsent(sample.replica(), first -> now);
  }

  /** The reason for each unhealthy replica, longest unhealthy first. */
  public Map<String, String> unhealthy() {
    return new LinkedHashMap<>(unhealthy);
  }

  /**
   * Whether the cause seems to be external: most replicas are unhealthy at once, or an
   * irreplaceable replica fails only its health path.
   */
  public boolean isOutage() {
    return outageSince.isPresent();
  }

  /** Returns the replica to replace now, if any. Each replacement doubles the back-off. */
  public Optional<Replacement> next(long now) {
    if (unhealthy.isEmpty()
        || now < notBefore
        || outageSince.filter(since -> now - since < OUTAGE_GRACE).isPresent()) {
      return Optional.empty();
    }
    backoff = isOutage() ? Math.max(backoff, 2 * OUTAGE_GRACE) : backoff;
    notBefore = now + backoff;
    backoff = Math.min(2 * backoff, MAX_BACKOFF);
    String replica = unhealthy.keySet().iterator().next();
    // Move the replica to the end of the queue, so that it does not block the others if it cannot
    // be replaced.
    String reason = unhealthy.remove(replica);
    unhealthy.put(replica, reason);
    return Optional.of(new Replacement(replica, reason, healthy > 0 && !isOutage()));
  }
}
