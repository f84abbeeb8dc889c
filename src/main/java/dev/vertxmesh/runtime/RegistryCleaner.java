package dev.vertxmesh.runtime;

import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.RecordMap;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the records of hosts and procs whose nodes have left. Every host runs one; they can
 * safely run concurrently.
 */
public final class RegistryCleaner extends VerticleBase {

  private static final Logger LOG = LoggerFactory.getLogger(RegistryCleaner.class);

  private final Registry registry;
  private final LocalHealthMonitor health;
  private final PeriodicTask rounds;

  private long nextSweep = Scheduler.NO_TIMER;
  private Optional<Registration> watch = Optional.empty();

  /** Creates a cleaner for the registry of {@code node}, on which it must be deployed. */
  public RegistryCleaner(Vertx node, Settings settings) {
    Scheduler scheduler = Scheduler.of(node);
    LocalHealth.Limits limits = LocalHealth.Limits.of(settings);
    Duration interval = settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL);
    this.registry = Registry.of(node);

    this.health =
        new LocalHealthMonitor(scheduler, "registry cleaner", limits, (change, reason) -> {});
    health.mute();
    this.rounds = new PeriodicTask(scheduler, () -> interval, (due, now) -> sweep());
  }

  @Override
  public Future<?> start() {
    health.start();
    watch = Optional.of(registry.membership().watch(this::onMembership));
    rounds.start();
    return sweep().otherwiseEmpty();
  }

  @Override
  public Future<?> stop() {
    vertx.cancelTimer(nextSweep);
    rounds.stop();
    watch.ifPresent(Registration::close);
    health.stop();
    return Future.succeededFuture();
  }

  /**
   * Ignores joins: they leave no stale records, and a sweep would query the starting member too.
   */
  private void onMembership(MembershipChange change) {
    if (change.kind() == MembershipChange.Kind.MERGED) {
      health.merged();
    }
    if (change.kind() != MembershipChange.Kind.JOINED) {
      sweep();
    }
  }

  /** Removes stale records, and completes when it has removed all that it can. */
  private Future<?> sweep() {
    Future<List<HostRecord>> hosts = registry.hosts().list();
    Future<List<ProcRecord>> procs = registry.procs().list();

    return Future.all(hosts, procs)
        .compose(read -> registry.nodes())
        .compose(
            nodes -> {
              if (health.maySeeDepartures()) {
                return Future.join(
                    remove(registry.hosts(), hosts, host -> !nodes.contains(host.node())),
                    remove(registry.procs(), procs, proc -> !nodes.contains(proc.node())));
              }
              // This node was frozen or partitioned, so live nodes can appear to have left.
              vertx.cancelTimer(nextSweep);
              nextSweep = vertx.setTimer(health.limits().hold().toMillis(), fired -> sweep());
              return Future.succeededFuture();
            })
        .onFailure(failure -> LOG.warn("the registry could not be cleaned", failure));
  }

  private static <R> Future<Void> remove(
      RecordMap<R> map, Future<List<R>> records, Predicate<R> isLeft) {
    List<R> left = records.result().stream().filter(isLeft).toList();
    return left.isEmpty() ? Future.succeededFuture() : map.removeAll(left);
  }
}
