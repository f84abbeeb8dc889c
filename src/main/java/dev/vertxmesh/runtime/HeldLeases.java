package dev.vertxmesh.runtime;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The leases of one agent: how long the ranks of each mesh may run without a message from their
 * controller. A lease is a duration that the agent adds to its own clock, so that clocks are never
 * compared.
 *
 * <p>Times are durations since an arbitrary moment, on a monotonic clock.
 */
public final class HeldLeases {

  private static final int CHECKS_PER_LEASE = 4;

  /** Allows for one side noticing a partition later than the other, and for its ranks to stop. */
  private static final Duration MARGIN = Duration.ofSeconds(15);

  public enum Outcome {
    /** The first lease of this mesh, or of a newer epoch. */
    GRANTED,
    RENEWED,
    /** The renewal is too late, and the next check removes the lease. */
    LAPSED,
    /** A newer epoch holds the lease, so the sender's commands must be rejected. */
    STALE
  }

  /**
   * One lease.
   *
   * @param holder the address of the controller
   * @param epoch its term
   * @param length the duration; zero if the lease never expires
   * @param expiresAt the expiry time, on the agent's clock
   * @param extended whether it was extended since its last renewal, because the agent was frozen
   */
  public record Lease(
      String mesh,
      String holder,
      long epoch,
      Duration length,
      Duration expiresAt,
      boolean extended) {

    boolean hasExpired(Duration now) {
      return !length.isZero() && now.compareTo(expiresAt) > 0;
    }

    private Lease until(Duration later, boolean isExtended) {
      return new Lease(mesh, holder, epoch, length, later, isExtended);
    }
  }

  /** The highest epoch of a mesh whose lease is gone, and until when it excludes older epochs. */
  private record FormerLease(long epoch, Duration until) {}

  private final Duration retention;
  private final boolean hasGrace;
  private final Map<String, Lease> leases = new HashMap<>();
  private final Map<String, FormerLease> past = new HashMap<>();
  private Optional<Duration> awakeUntil = Optional.empty();

  /**
   * Creates an empty set of leases.
   *
   * @param retention how long the epoch of a removed lease still excludes older ones; with zero an
   *     older controller could be accepted again after a partition
   * @param hasGrace whether a lease can be renewed after it has expired. Must be false if the ranks
   *     may have been started elsewhere, because the renewal may have waited in a socket during a
   *     freeze
   */
  public HeldLeases(Duration retention, boolean hasGrace) {
    this.retention = retention;
    this.hasGrace = hasGrace;
  }

  /** Grants a lease of {@code length} from {@code now}; a length of zero never expires. */
  public Outcome grant(String mesh, String holder, long epoch, Duration length, Duration now) {
    Lease existing = leases.get(mesh);
    if (epoch < minAcceptedEpoch(mesh, now).orElse(epoch)) {
      return Outcome.STALE;
    }
    boolean renews = existing != null && existing.epoch() == epoch;
    if (renews && !hasGrace && existing.hasExpired(now)) {
      return Outcome.LAPSED;
    }
    past.remove(mesh);
    leases.put(mesh, new Lease(mesh, holder, epoch, length, renewalTime(now).plus(length), false));
    return renews ? Outcome.RENEWED : Outcome.GRANTED;
  }

  /**
   * Sets the due time of the agent's next check; a later check means that the agent was frozen.
   * Without grace, a renewal that is read later counts from {@code time}, because it may have
   * waited in a socket.
   */
  public void awakeUntil(Duration time) {
    awakeUntil = Optional.of(time);
  }

  private Duration renewalTime(Duration now) {
    return awakeUntil.filter(time -> !hasGrace && time.compareTo(now) < 0).orElse(now);
  }

  /** Renews the lease of {@code mesh} on behalf of its holder, unless it has already expired. */
  public void renew(String mesh, Duration now) {
    find(mesh)
        .filter(lease -> !lease.hasExpired(now))
        .ifPresent(
            lease -> leases.put(mesh, lease.until(renewalTime(now).plus(lease.length()), false)));
  }

  /** The lowest epoch that is accepted for {@code mesh}; empty if it had no lease recently. */
  public Optional<Long> minAcceptedEpoch(String mesh, Duration now) {

    return find(mesh)
        .map(Lease::epoch)
        .or(
            () ->
                Optional.ofNullable(past.get(mesh))
                    .filter(one -> now.compareTo(one.until()) <= 0)
                    .map(FormerLease::epoch));
  }

  public Optional<Lease> release(String mesh, Duration now) {
    past.values().removeIf(one -> now.compareTo(one.until()) > 0);
    Optional<Lease> ended = Optional.ofNullable(leases.remove(mesh));
    ended.ifPresent(lease -> past.put(mesh, new FormerLease(lease.epoch(), now.plus(retention))));
    return ended;
  }

  public Optional<Lease> find(String mesh) {
    return Optional.ofNullable(leases.get(mesh));
  }

  /**
   * Extends the leases that expired while the agent was frozen, because renewals may be waiting
   * unread. Each gets a quarter of its length from now, once per renewal, so an orphan stops at
   * most half a lease after the freeze.
   *
   * @return the leases that were extended
   */
  public List<Lease> extendAfterFreeze(Duration now) {
    List<Lease> prolonged =
        leases.values().stream()
            .filter(lease -> lease.hasExpired(now) && !lease.extended())
            .map(lease -> lease.until(now.plus(interval(lease.length())), true))
            .toList();
    prolonged.forEach(lease -> leases.put(lease.mesh(), lease));
    return prolonged;
  }

  /** Removes, and returns, the leases that have expired. */
  public List<Lease> expired(Duration now) {
    List<Lease> lapsed = leases.values().stream().filter(lease -> lease.hasExpired(now)).toList();
    lapsed.forEach(lease -> release(lease.mesh(), now));
    return lapsed;
  }

  /** How often to check: a quarter of the shortest lease; none if no lease can expire. */
  public Optional<Duration> checkInterval() {
    return leases.values().stream()
        .map(Lease::length)
        .filter(length -> !length.isZero())
        .min(Duration::compareTo)
        .map(HeldLeases::interval);
  }

  /**
   * Returns the time after the last possible renewal by which instances with this lease have
   * stopped.
   */
  public static Duration waitAfter(Duration lease) {
    return lease.plus(Collections.max(List.of(lease.dividedBy(2), MARGIN)));
  }

  /** How often to check a lease of that length: a quarter of it. */
  public static Duration interval(Duration length) {
    return length.dividedBy(CHECKS_PER_LEASE);
  }
}
