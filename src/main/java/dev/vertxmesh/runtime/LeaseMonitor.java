package dev.vertxmesh.runtime;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplicaReview;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.runtime.HeldLeases.Lease;
import dev.vertxmesh.runtime.HeldLeases.Outcome;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Expires the leases of this proc by its own clock, checking four times per shortest lease. A late
 * check means that this JVM was frozen. If leases have grace, the renewals that may be waiting in
 * its sockets are then read first.
 */
public final class LeaseMonitor {

  private static final Logger LOG = StderrLogging.logger(LeaseMonitor.class);
  private static final Duration NEVER = Duration.ofDays(1);

  /** The time allowed for reading the messages that queued up during a freeze. */
  private static final Duration BACKLOG_READ_TIME = Duration.ofSeconds(1);

  private final Scheduler scheduler;
  private final String proc;
  private final LocalHealth.Limits limits;
  private final boolean hasGrace;
  private final Consumer<Lease> onExpired;
  private final HeldLeases leases;
  private final PeriodicTask checks;
  private Duration currentInterval = NEVER;
  private Duration lastCheck = Duration.ZERO;
  private boolean resuming;

  /**
   * Creates a monitor without leases. The clock of {@code scheduler} must keep running while the
   * machine is suspended.
   */
  public LeaseMonitor(
      Scheduler scheduler, Settings settings, String proc, Consumer<Lease> onExpired) {
    this.scheduler = scheduler;
    this.proc = proc;
    this.limits = LocalHealth.Limits.of(settings);
    this.hasGrace = settings.get(MeshSettings.LEASE_GRACE);
    this.onExpired = onExpired;
    this.leases = new HeldLeases(settings.get(MeshSettings.ENDED_RETENTION), hasGrace);
    this.checks = new PeriodicTask(scheduler, this::arm, this::check);
  }

  /** Grants or renews a lease; rejects it with STALE_EPOCH if a later term holds it. */
  public void grant(String mesh, String holder, long epoch, Duration length) {
    Duration now = scheduler.now();
    Optional<Long> before = leases.find(mesh).map(Lease::epoch);
    Outcome outcome = leases.grant(mesh, holder, epoch, length, now);
    if (outcome == Outcome.STALE) {
      throw ErrorCode.STALE_EPOCH.because(
          "epoch %s of %s is outdated on proc %s: it accepts epoch %s"
              .formatted(epoch, mesh, proc, leases.minAcceptedEpoch(mesh, now).orElseThrow()));
    }
    if (outcome == Outcome.GRANTED) {
      LOG.atLevel(levelOf(length))
          .log(
              "lease of {} on proc {}: {} → held by epoch {}: granted by {} {}",
              mesh,
              proc,
              before.map(held -> "held by epoch " + held).orElse("none"),
              epoch,
              holder,
              length.equals(ReplicaReview.KEPT_LEASE)
                  ? "without expiry"
                  : "for " + length.toMillis() + " ms");
    }
    checkSooner(length);
  }

  /**
   * Grants or renews the lease of the actors of {@code mesh}. The actor of a service is kept for as
   * long as its proc is.
   */
  public void grantToActors(String mesh, String holder, long epoch, Duration length) {
    boolean kept =
        leases
            .find(ServiceMessages.procMesh(mesh))
            .filter(own -> own.length().equals(ReplicaReview.KEPT_LEASE))
            .isPresent();
    grant(mesh, holder, epoch, kept ? ReplicaReview.KEPT_LEASE : length);
  }

  public void renew(String mesh) {
    leases.renew(mesh, scheduler.now());
  }

  public static Cause expiryCause(Lease lease) {
    return Cause.of(
        DetectedBy.LEASE,
        "lease expired: no message from controller %s for %s ms"
            .formatted(lease.holder(), lease.length().toMillis()));
  }

  public void release(String mesh) {
    leases
        .release(mesh, scheduler.now())
        .ifPresent(
            lease ->
                LOG.atLevel(levelOf(lease.length()))
                    .log(
                        "lease of {} on proc {}: held by epoch {} → none: the mesh has stopped here",
                        mesh,
                        proc,
                        lease.epoch()));
  }

  /**
   * A mesh without a lease, such as that of an application's own verticles, has the length zero.
   */
  private static Level levelOf(Duration length) {
    return length.isZero() ? Level.DEBUG : Level.INFO;
  }

  /** When the lease of {@code mesh} expires; empty if it has no lease, or one without expiry. */
  public Optional<Duration> deadline(String mesh) {
    return leases.find(mesh).filter(lease -> !lease.length().isZero()).map(Lease::expiresAt);
  }

  public void stop() {
    checks.stop();
  }

  /**
   * Shortens the check interval if a lease of this length needs that. The interval already suits
   * the other leases, and reading them all at each renewal would take quadratic time.
   */
  private void checkSooner(Duration length) {
    Duration wanted = length.isZero() ? NEVER : HeldLeases.interval(length);
    if (!checks.isRunning() || wanted.compareTo(currentInterval) < 0) {
      checks.stop();
      lastCheck = scheduler.now();
      checks.start();
    }
  }

  private Duration arm() {
    currentInterval = leases.checkInterval().orElse(NEVER);
    if (resuming) {
      return Collections.min(List.of(currentInterval, BACKLOG_READ_TIME));
    }
    leases.awakeUntil(lastCheck.plus(currentInterval));
    return currentInterval;
  }

  private void check(Duration due, Duration now) {
    lastCheck = now;
    Duration late = now.minus(due);
    boolean frozen = late.compareTo(limits.lateAtMost(currentInterval).late()) > 0;
    leases.awakeUntil(due);
    resuming = frozen && !hasGrace;
    if (frozen && hasGrace) {
      for (Lease lease : leases.extendAfterFreeze(now)) {
        LOG.warn(
            "proc {}: observer degraded: its own timer was {} ms late; the lease of {}, which"
                + " has expired, is extended by {} ms more",
            proc,
            late.toMillis(),
            lease.mesh(),
            lease.expiresAt().minus(now).toMillis());
      }
    }
    leases.expired(now).forEach(onExpired);
  }
}
