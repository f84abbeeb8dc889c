package dev.vertxmesh.controller.event;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh.Owner;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.settings.MeshSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends notices to the owner of a mesh until it acknowledges them, and checks its lease. */
public final class OwnerNotifier {

  private static final Logger LOG = LoggerFactory.getLogger(OwnerNotifier.class);

  private final ControllerContext scope;
  private final LocalHealthMonitor health;
  private final Runnable onGone;
  private final Optional<Owner> owner;
  private final Duration lease;
  private final PeriodicTask leaseCheck;
  private final Map<Runnable, Long> retryTimers = new HashMap<>();
  private Duration renewedAt;
  private boolean closed;

  public OwnerNotifier(ControllerContext scope, LocalHealthMonitor health, Runnable onGone) {
    this.scope = scope;
    this.health = health;
    this.onGone = onGone;
    this.owner = scope.spec().owner();
    this.lease = owner.map(Owner::lease).orElse(Duration.ZERO);
    this.renewedAt = scope.now();
    this.leaseCheck =
        new PeriodicTask(
            scope.scheduler(), () -> lease.dividedBy(4), (due, now) -> checkLease(now));
  }

  /** Starts checking the owner's lease. Called once the mesh runs. */
  public void start() {
    renewedAt = scope.now();
    if (!lease.isZero()) {
      leaseCheck.start();
    }
  }

  /**
   * Stops checking the owner's lease, because the mesh has terminated. Unacknowledged notices are
   * still retried.
   */
  public void meshEnded() {
    leaseCheck.stop();
  }

  public void close() {
    closed = true;
    leaseCheck.stop();
    retryTimers.values().forEach(scope.scheduler()::cancel);
    retryTimers.clear();
  }

  Ack renew() {
    renewedAt = scope.now();
    return Ack.YES;
  }

  private void checkLease(Duration now) {
    Duration silence = now.minus(renewedAt);
    if (silence.compareTo(lease) > 0 && health.canDetectFailures()) {
      leaseCheck.stop();
      LOG.warn(
          "{}: owner {} has not renewed the mesh for {} ms",
          scope.mesh(),
          owner.map(Owner::address).orElse(""),
          silence.toMillis());
      onGone.run();
    }
  }

  public void send(Notice notice) {
    scope.owner().ifPresent(handler -> notice.failures().forEach(handler::handle));
    owner.ifPresent(one -> send(one.address(), notice.id(), new EncodedMessage(notice), 0));
  }

  private void send(String address, String id, EncodedMessage notice, int retries) {
    Duration timeout = scope.settings().get(MeshSettings.NOTICE_TIMEOUT);
    scope
        .client()
        .send(address, Action.NOTICE, notice.json(), timeout)
        .onFailure(
            failure -> {
              if (closed) {
                LOG.debug("{}: notice {} was not acknowledged", scope.mesh(), id);
              } else if (retries >= scope.settings().get(MeshSettings.OWNER_RETRIES)) {
                scope.meters().ownerGivenUp();
                LOG.error(
                    "{}: owner {} did not acknowledge notice {} in {} attempts; giving up",
                    scope.mesh(),
                    address,
                    id,
                    retries + 1,
                    failure);
              } else {
                retryLater(() -> send(address, id, notice, retries + 1));
              }
            });
  }

  private void retryLater(Runnable attempt) {
    Duration delay = scope.settings().get(MeshSettings.OWNER_RETRY_DELAY);
    retryTimers.put(
        attempt,
        scope.after(
            delay,
            () -> {
              retryTimers.remove(attempt);
              attempt.run();
            }));
  }
}
