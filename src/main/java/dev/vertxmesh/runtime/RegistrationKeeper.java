package dev.vertxmesh.runtime;

import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an agent's registry entries and event-bus address registered, because the cluster may lose
 * either. Confined to the context that starts it.
 */
public final class RegistrationKeeper {

  private static final Logger LOG = LoggerFactory.getLogger(RegistrationKeeper.class);

  private final String ownerName;
  private final Endpoint consumer;
  private final Transport client;
  private final AgentMetrics meters;
  private final Supplier<Future<Integer>> entries;
  private final Function<Handler<MembershipChange>, Registration> watch;
  private final PeriodicTask rounds;
  private Optional<Registration> watching = Optional.empty();
  private Future<?> checkAfterMerge = Future.succeededFuture();
  private boolean answered = true;
  private long corrections;

  /**
   * The registration of one agent.
   *
   * @param entries corrects the entries in the registry, and returns how many were missing or wrong
   * @param watch calls a handler at each change of the membership
   */
  public RegistrationKeeper(
      Vertx vertx,
      Settings settings,
      String ownerName,
      Endpoint consumer,
      Supplier<Future<Integer>> entries,
      Function<Handler<MembershipChange>, Registration> watch) {
    this(
        Scheduler.of(vertx),
        new EventBusClient(vertx),
        AgentMetrics.of(vertx),
        settings,
        ownerName,
        consumer,
        entries,
        watch);
  }

  public RegistrationKeeper(
      Scheduler scheduler,
      Transport client,
      AgentMetrics meters,
      Settings settings,
      String ownerName,
      Endpoint consumer,
      Supplier<Future<Integer>> entries,
      Function<Handler<MembershipChange>, Registration> watch) {
    Duration interval = settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL);
    this.ownerName = ownerName;
    this.consumer = consumer;
    this.client = client;
    this.meters = meters;
    this.entries = entries;
    this.watch = watch;
    this.rounds =
        new PeriodicTask(
            scheduler, () -> scheduler.coalesced(interval), (due, now) -> checkRegistration());
  }

  public void start() {
    rounds.start();
    watching = Optional.of(watch.apply(this::onMembershipChange));
    reconcile();
  }

  public void stop() {
    rounds.stop();
    watching.ifPresent(Registration::close);
  }

  /** The check of the entries that began when this node last rejoined the cluster. */
  public Future<?> checkAfterMerge() {
    return checkAfterMerge;
  }

  private void onMembershipChange(MembershipChange change) {
    if (change.addressesForgotten()) {
      LOG.info("{} registers its address again", ownerName);
      reopen();
      checkAfterMerge = reconcile();
    } else if (change.entriesForgotten()) {
      reconcile();
    }
  }

  private void checkRegistration() {
    reconcile()
        .compose(known -> client.isListed(consumer.address()))
        .onSuccess(
            listed -> {
              if (!listed && rounds.isRunning()) {
                LOG.warn("the cluster has lost the address of {}", ownerName);
                reopen();
              }
            });
  }

  private Future<Integer> reconcile() {
    return entries
        .get()
        .onSuccess(
            count -> {
              answered = true;
              meters.reconciled(count);
              corrections += count;
              if (count > 0) {
                LOG.warn(
                    "the registry was wrong about {}: {} entries corrected, {} so far",
                    ownerName,
                    count,
                    corrections);
              }
            })
        .onFailure(this::onNoAnswer);
  }

  /** Logs the failure once, until the registry answers again. */
  private void onNoAnswer(Throwable failure) {
    if (answered) {
      LOG.warn("cannot check the registry entries of {}: {}", ownerName, failure.getMessage());
    }
    answered = false;
  }

  private void reopen() {
    if (rounds.isRunning()) {
      consumer
          .reopen()
          .onFailure(
              failure -> LOG.warn("cannot register the address of {} again", ownerName, failure));
    }
  }
}
