package dev.vertxmesh.controller.watch;

import dev.vertxmesh.controller.event.Subscribers;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.Leases;
import dev.vertxmesh.registry.Remnant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the entry of an owned mesh in {@code mesh.leases}. The entry lists where its ranks run.
 * Nothing waits for these writes, so a failing map delays neither a poll nor a command.
 */
final class Keepalive {

  private static final Logger LOG = LoggerFactory.getLogger(Keepalive.class);

  /** Two suffice, because an entry that expires after a failed write only causes a probe. */
  private static final int RENEWALS_PER_LEASE = 2;

  private final ControllerContext scope;
  private final Subscribers subscribers;
  private Optional<Runnable> cancellation = Optional.empty();
  private Optional<Duration> expiresAt = Optional.empty();
  private List<String> listed = List.of();
  private Supplier<List<Remnant>> remnants = List::of;
  private Set<Remnant> listedRemnants = Set.of();
  private boolean outdated;
  private Future<Void> write = Future.succeededFuture();

  Keepalive(ControllerContext scope, Subscribers subscribers) {
    this.scope = scope;
    this.subscribers = subscribers;
  }

  /**
   * Starts the renewals. A resident mesh needs none, because it fails over instead of expiring; nor
   * does a lease of zero, which never expires.
   */
  void start(Supplier<List<Remnant>> possibleRemnants) {
    if (!scope.resident() && !scope.lease().isZero()) {
      remnants = possibleRemnants;
      Duration interval = scope.lease().dividedBy(RENEWALS_PER_LEASE);
      cancellation = Optional.of(scope.scheduler().every(interval, this::renew));
      renew();
    }
  }

  /** Writes the entry before its next renewal if the subscribers have changed. */
  void updateSubscribers() {
    if (cancellation.isPresent() && (outdated || !listed.equals(remoteSubscribers()))) {
      renew();
    }
  }

  /** Writes the entry before its next renewal if ranks start in a place that it does not list. */
  void updateRemnants() {
    if (cancellation.isPresent() && !listedRemnants.containsAll(remnants.get())) {
      outdated = true;
      renew();
    }
  }

  /** Returns the time until the entry expires, once a write has been confirmed. */
  Optional<Duration> expiresIn() {
    if (cancellation.isEmpty()) {
      return Optional.empty();
    }
    return expiresAt
        .map(time -> time.minus(scope.now()))
        .map(left -> left.isNegative() ? Duration.ZERO : left);
  }

  private void renew() {
    if (cancellation.isEmpty() || !write.isComplete()) {
      return;
    }
    Duration sentAt = scope.now();
    listed = remoteSubscribers();
    List<Remnant> now = remnants.get();
    listedRemnants = Set.copyOf(now);
    outdated = false;
    write = scope.registry().leases().renew(record(scope.lease(), now));
    write.onComplete(
        written -> {
          expiresAt = Optional.of(sentAt.plus(scope.lease()));
          updateSubscribers();
        },
        failure -> LOG.debug("{}: cannot renew its keepalive", scope.mesh(), failure));
  }

  private List<String> remoteSubscribers() {
    String here = scope.registry().membership().localNode();
    return subscribers.all().stream()
        .filter(subscriber -> !subscriber.node().equals(here))
        .map(Subscriber::address)
        .toList();
  }

  private LeaseRecord record(Duration timeToLive, List<Remnant> left) {
    return new LeaseRecord(scope.mesh(), scope.epoch(), timeToLive, listed, left);
  }

  /** Removes the entry, or leaves it to the next spawn for as long as ranks may still run. */
  void stop() {
    if (cancellation.isPresent()) {
      cancellation.get().run();
      cancellation = Optional.empty();
      List<Remnant> left = remnants.get();
      Duration longest =
          left.stream().map(Remnant::left).max(Duration::compareTo).orElse(Duration.ZERO);
      LeaseRecord last = record(longest, left);
      Leases leases = scope.registry().leases();
      write
          .transform(done -> left.isEmpty() ? leases.remove(last) : leases.renew(last))
          .onFailure(
              failure -> LOG.debug("{}: its keepalive is left to expire", scope.mesh(), failure));
    }
  }
}
