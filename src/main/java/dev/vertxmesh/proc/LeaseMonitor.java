package dev.vertxmesh.proc;

import dev.vertxmesh.agent.LocalHealth;
import dev.vertxmesh.agent.PeriodicTask;
import dev.vertxmesh.agent.PeriodicTask.Ticker;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.proc.HeldLeases.Lease;
import dev.vertxmesh.proc.HeldLeases.Outcome;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.settings.MeshSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;

/**
 * Checks the leases of this proc, by its own clock, at a quarter of the shortest. If a check is
 * late, this JVM was frozen: renewals may be waiting in its sockets, and are read first.
 */
final class LeaseMonitor {

  private static final Logger LOG = StderrLogging.logger(LeaseMonitor.class);
  private static final Duration NEVER = Duration.ofDays(1);

  private final AgentContext agent;
  private final Ticker ticker;
  private final Consumer<Lease> onLapse;
  private final HeldLeases leases;
  private final PeriodicTask checks;
  private Duration armed = NEVER;

  /** {@code ticker} goes on while the machine is suspended: the lease does as well. */
  LeaseMonitor(AgentContext agent, Ticker ticker, Consumer<Lease> onLapse) {
    this.agent = agent;
    this.ticker = ticker;
    this.onLapse = onLapse;
    this.leases =
        new HeldLeases(
            agent.settings().get(MeshSettings.ENDED_RETENTION),
            agent.settings().get(MeshSettings.LEASE_GRACE));
    this.checks = new PeriodicTask(agent.vertx(), ticker, this::arm, this::check);
  }

  /** Grants or renews a lease; rejects it with STALE_EPOCH if a later term holds it. */
  void grant(String mesh, String holder, long epoch, Duration length) {
    Duration now = ticker.now();
    Optional<Long> before = leases.find(mesh).map(Lease::epoch);
    Outcome outcome = leases.grant(mesh, holder, epoch, length, now);
    if (outcome == Outcome.STALE) {
      throw ErrorCode.STALE_EPOCH.because(
          "epoch %s of %s is over on proc %s: it accepts epoch %s"
              .formatted(epoch, mesh, agent.proc(), leases.obeyed(mesh, now).orElseThrow()));
    }
    if (outcome == Outcome.GRANTED) {
      LOG.info(
          "lease of {} on proc {}: {} → held by epoch {}: granted by {} for {} ms",
          mesh,
          agent.proc(),
          before.map(held -> "held by epoch " + held).orElse("none"),
          epoch,
          holder,
          length.toMillis());
    }
    checkSooner(length);
  }

  void renew(String mesh) {
    leases.renew(mesh, ticker.now());
  }

  static Cause lapsed(Lease lease) {
    return Cause.of(
        DetectedBy.LEASE,
        "lease expired: no message from controller %s for %s ms"
            .formatted(lease.holder(), lease.length().toMillis()));
  }

  void end(String mesh) {
    leases
        .end(mesh, ticker.now())
        .ifPresent(
            lease ->
                LOG.info(
                    "lease of {} on proc {}: held by epoch {} → none: the mesh has stopped here",
                    mesh,
                    agent.proc(),
                    lease.epoch()));
  }

  void stop() {
    checks.stop();
  }

  /** The other leases are covered already; reading them at each renewal would be quadratic. */
  private void checkSooner(Duration length) {
    Duration wanted = length.isZero() ? NEVER : HeldLeases.interval(length);
    if (!checks.isRunning() || wanted.compareTo(armed) < 0) {
      checks.stop();
      checks.start();
    }
  }

  private Duration arm() {
    armed = leases.checkInterval().orElse(NEVER);
    return armed;
  }

  private void check(Duration due, Duration now) {
    Duration late = now.minus(due);
    Duration limit = LocalHealth.Limits.of(agent.settings()).lateAtMost(armed).late();
    if (late.compareTo(limit) > 0 && agent.settings().get(MeshSettings.LEASE_GRACE)) {
      for (Lease lease : leases.excuse(now)) {
        LOG.warn(
            "proc {}: observer degraded: its own timer was {} ms late; the lease of {}, which"
                + " has expired, is extended by {} ms more",
            agent.proc(),
            late.toMillis(),
            lease.mesh(),
            lease.lapsesAt().minus(now).toMillis());
      }
    }
    for (Lease lapsed : leases.expired(now)) {
      onLapse.accept(lapsed);
    }
  }
}
