package dev.vertxmesh.host.notification;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.service.Service;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks for changes of state once a second, and posts those that no other host has posted. */
public final class Notifier extends VerticleBase {

  private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

  /** If the record of a service is lost, versions older than this are not reported again. */
  private static final Duration MAX_VERSION_AGE = Duration.ofHours(1);

  /** A host that cannot launch procs starts a trial process at each check. */
  private static final Duration LAUNCH_INTERVAL = Duration.ofSeconds(10);

  private static final String HOSTS = "hosts";

  private final URI url;
  private final String host;
  private final Quorum quorum;
  private final Supplier<Future<Optional<String>>> launchProblem;
  private final Registry registry;
  private final Scheduler scheduler;
  private final EventBusClient client;
  private final Ledger ledger;
  private final String node;
  private final Instant startedAt = Instant.now();

  /** The keys whose last comparison has not completed. */
  private final Set<String> checksInProgress = new HashSet<>();

  private Webhook webhook;
  private Runnable cancel = () -> {};
  private ReportedQuorum reportedQuorum = ReportedQuorum.INITIAL;
  private Runnable cancelLaunchChecks = () -> {};
  private boolean cannotLaunch;
  private boolean stopped;

  /**
   * The notifier of {@code host}, to be deployed on {@code vertx}.
   *
   * @param launchProblem returns why the host cannot launch procs, and fails if that is unknown
   */
  public Notifier(
      Vertx vertx,
      URI url,
      String host,
      Quorum quorum,
      Supplier<Future<Optional<String>>> launchProblem) {
    this.url = url;
    this.host = host;
    this.quorum = quorum;
    this.launchProblem = launchProblem;
    this.registry = Registry.of(vertx);
    this.scheduler = Scheduler.of(vertx);
    this.client = new EventBusClient(vertx);
    this.ledger = new Ledger(vertx, quorum::confirm);
    this.node = registry.membership().localNode();
  }

  @Override
  public Future<?> start() {
    webhook = new Webhook(url, HttpsProxy.of(url, System.getenv()), context, TIMEOUT, INTERVAL);
    cancel = scheduler.every(INTERVAL, this::checkForChanges);
    cancelLaunchChecks = scheduler.every(LAUNCH_INTERVAL, () -> once("launch", this::checkLaunch));
    return Future.succeededFuture();
  }

  @Override
  public Future<?> stop() {
    stopped = true;
    cancel.run();
    cancelLaunchChecks.run();
    webhook.close();
    return scheduler
        .within(STOP_TIMEOUT, "signing off", deregisterHost())
        .onFailure(failure -> LOG.debug("host {} may be reported as lost", host, failure))
        .otherwiseEmpty();
  }

  private Future<?> deregisterHost() {
    return ledger
        .advance(
            HOSTS,
            ReportedHosts.class,
            before ->
                Future.succeededFuture(
                    new Step<>(before.orElse(ReportedHosts.NONE).without(node), List.of())))
        .compose(
            stored -> stored.isPresent() ? Future.succeededFuture() : deregisterHost().mapEmpty());
  }

  private void checkForChanges() {
    boolean holds = quorum.holds();
    boolean isFirst = quorum.voters().stream().allMatch(other -> node.compareTo(other) <= 0);
    Step<ReportedQuorum> step =
        reportedQuorum.compare(
            new ReportedQuorum.View(host, holds, isFirst, quorum.reason()), scheduler.now());
    reportedQuorum = step.reported();
    step.changes().forEach(this::post);
    if (holds) {
      once(HOSTS, this::checkHosts);
      once("services", this::checkServices);
    }
  }

  /**
   * Runs {@code work} unless the previous run for {@code key} is unfinished, so that work does not
   * pile up behind a slow cluster.
   */
  private void once(String key, Supplier<Future<?>> work) {
    if (checksInProgress.add(key)) {
      Future.succeededFuture()
          .compose(begin -> work.get())
          .onFailure(failure -> LOG.debug("cannot check {} at present", key, failure))
          .onComplete(done -> checksInProgress.remove(key));
    }
  }

  /**
   * Only this host knows whether it can launch procs, so it needs neither quorum nor the ledger.
   */
  private Future<?> checkLaunch() {
    return Future.fromCompletionStage(launchProblem.get().toCompletionStage(), context)
        .onSuccess(
            problem -> {
              if (!stopped && problem.isPresent() != cannotLaunch) {
                cannotLaunch = problem.isPresent();
                String text =
                    problem
                        .map(
                            why ->
                                " cannot start procs, so it restarts no replica."
                                    + ChatText.details(why))
                        .orElse(" can start procs again.");
                post(
                    new Change(
                        cannotLaunch ? Change.Event.CANNOT_LAUNCH : Change.Event.RECOVERED,
                        Map.of("host", host),
                        "Host " + ChatText.quote(host) + text));
              }
            });
  }

  private Future<?> checkHosts() {
    return ledger
        .advance(
            HOSTS,
            ReportedHosts.class,
            before ->
                stopped
                    ? Future.failedFuture("this host is stopping")
                    : Future.succeededFuture(
                        before
                            .orElse(ReportedHosts.NONE)
                            .compare(host, node, registry.membership().nodes())))
        .onSuccess(this::post);
  }

  private Future<?> checkServices() {
    List<MeshRecord> known = registry.meshes().cached();
    return (known.isEmpty() ? registry.meshes().list() : Future.succeededFuture(known))
        .onSuccess(
            meshes ->
                meshes.stream()
                    .flatMap(mesh -> mesh.serviceName().stream())
                    .distinct()
                    .flatMap(name -> Service.of(name, meshes).stream())
                    .filter(service -> service.procs().node().equals(node))
                    .forEach(service -> once(key(service), () -> checkService(service))));
  }

  /**
   * Returns the ledger key of a service. It includes the epoch, so a service that is created again
   * gets a new record.
   */
  private static String key(Service service) {
    return "service " + service.name() + " " + service.procs().epoch();
  }

  private Future<?> checkService(Service service) {
    if (!service.procs().isRunning()) {
      return service.procs().hasEnded() ? ledger.remove(key(service)) : Future.succeededFuture();
    }
    return ledger
        .advance(
            key(service),
            ReportedService.class,
            before -> stateOf(service).map(state -> compare(before, state)))
        .onSuccess(this::post);
  }

  private Step<ReportedService> compare(Optional<ReportedService> before, ServiceState state) {
    Instant now = Instant.now();
    Instant since = Collections.max(List.of(startedAt, now.minus(MAX_VERSION_AGE)));
    return ReportedService.compare(before, state, since, now);
  }

  private Future<ServiceState> stateOf(Service service) {
    MeshRecord procs = service.procs();
    Optional<MeshRecord> actors = service.actors().filter(MeshRecord::isRunning);
    long takeovers =
        procs.term().takeovers() + actors.map(one -> one.term().takeovers()).orElse(0L);
    Future<MeshState> ofProcs = stateOf(procs);
    Future<Optional<MeshState>> ofActors =
        actors.isPresent()
            ? stateOf(actors.get()).map(Optional::of)
            : Future.succeededFuture(Optional.empty());
    boolean clustered = !procs.isStandalone();
    return Future.all(ofProcs, ofActors)
        .map(
            both ->
                new ServiceState(
                    service.name(), clustered, ofProcs.result(), ofActors.result(), takeovers));
  }

  private Future<MeshState> stateOf(MeshRecord mesh) {
    return client.ask(
        Addresses.controller(mesh.name()),
        Action.GET_STATE,
        new MeshQuery(mesh.name()),
        MeshState.class,
        TIMEOUT);
  }

  private void post(Optional<List<Change>> changes) {
    changes.orElse(List.of()).forEach(this::post);
  }

  private void post(Change change) {
    String cluster = registry.membership().clusterName();
    JsonObject message =
        new JsonObject()
            .put("text", ChatText.quote(cluster) + ": " + change.text())
            .put("event", UserText.of(change.event()))
            .put("cluster", cluster)
            .put("time", Instant.now().toString())
            .put("id", UUID.randomUUID().toString());
    change.fields().forEach(message::put);
    webhook.post(message);
  }
}
