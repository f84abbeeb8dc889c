package dev.vertxmesh.simulation;

import dev.vertxmesh.agent.PeriodicTask;
import dev.vertxmesh.proc.HeldLeases;
import dev.vertxmesh.proc.HeldLeases.Lease;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import java.util.function.Consumer;

/** Checks the leases of a simulated proc as the lease monitor of a real one does. */
final class ProcLeases {

  private static final Duration NEVER = Duration.ofDays(1);

  private final Jvm jvm;
  private final HeldLeases leases;
  private final PeriodicTask checks;
  private final Consumer<Lease> onLapse;
  private final Duration lateLimit;
  private final boolean hasGrace;
  private Duration interval = NEVER;

  /** With {@code hasGrace}, leases that lapsed during a freeze hold for one more check. */
  ProcLeases(Jvm jvm, Settings settings, boolean hasGrace, Consumer<Lease> onLapse) {
    this.jvm = jvm;
    this.leases = new HeldLeases(settings.get(MeshSettings.ENDED_RETENTION), hasGrace);
    this.checks = new PeriodicTask(jvm, this::nextInterval, this::check);
    this.onLapse = onLapse;
    this.lateLimit = settings.get(MeshSettings.OBSERVER_LATE_LIMIT);
    this.hasGrace = hasGrace;
  }

  /** The time between two checks. */
  Duration interval() {
    return interval;
  }

  void grant(String mesh, String holder, long epoch, Duration length) {
    if (leases.grant(mesh, holder, epoch, length, jvm.now()) == HeldLeases.Outcome.STALE) {
      throw ErrorCode.STALE_EPOCH.because("epoch " + epoch + " of " + mesh + " is over");
    }
    if (!length.isZero() && length.toMillis() / 4 < interval.toMillis()) {
      checks.stop();
      checks.start();
    }
  }

  void renew(String mesh) {
    leases.renew(mesh, jvm.now());
  }

  void end(String mesh) {
    leases.end(mesh, jvm.now());
  }

  private Duration nextInterval() {
    interval = leases.checkInterval().orElse(NEVER);
    return interval;
  }

  private void check(Duration due, Duration now) {
    if (hasGrace && now.minus(due).compareTo(lateLimit) > 0) {
      leases.excuse(now);
    }
    leases.expired(now).forEach(onLapse);
  }
}
