package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.proc.restart.Receiver;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.service.serving.Examiner;
import dev.vertxmesh.service.serving.Heap;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.service.serving.Recorder.Totals;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The {@link Endpoints} of the actors of one spawn, by rank, and their health probes. */
public final class SpawnEndpoints {

  private static final int MAX_LISTED = 100;

  private final Vertx vertx;
  private final Optional<ProbeUrl> healthPath;
  private final Optional<ProbeUrl> metricsPath;
  private final Duration startTimeout;
  private final Secrets secrets;
  private final IntFunction<Receiver> receivers;
  private final BiConsumer<Integer, Throwable> reporter;
  private final Map<Integer, Endpoints> endpoints = new ConcurrentHashMap<>();
  private final Map<Integer, HealthProbe> probes;
  private final Recorder recorder;
  private final int first;

  /** By rank, counted from {@link #first}. */
  private final BitSet deployed = new BitSet();

  private Optional<Scraper> scraper = Optional.empty();
  private volatile boolean withdrawn;

  public SpawnEndpoints(
      Vertx vertx,
      Settings settings,
      Optional<ServiceDefinition> service,
      Secrets secrets,
      int first,
      Recorder recorder,
      IntFunction<Receiver> receivers,
      BiConsumer<Integer, Throwable> reporter) {
    this.vertx = vertx;
    // A method reference would load the table of options even without a service.
    this.healthPath = service.flatMap(own -> OptionTable.HEALTH.of(own)).flatMap(ProbeUrl::parse);
    this.metricsPath = service.flatMap(own -> OptionTable.METRICS.of(own)).flatMap(ProbeUrl::parse);
    // The cause must reach the controller before it gives up on the spawn.
    Duration byDefault = Deadlines.forAnswers(settings.get(MeshSettings.ACTOR_SPAWN_MAX_IDLE));
    this.startTimeout = service.flatMap(own -> OptionTable.START_TIMEOUT.of(own)).orElse(byDefault);
    this.probes = healthPath.isPresent() ? new HashMap<>() : Map.of();
    this.secrets = secrets;
    this.first = first;
    this.recorder = recorder;
    this.receivers = receivers;
    this.reporter = reporter;
  }

  /**
   * Returns the endpoints of a rank, and creates them at first use. Unlike the other methods, it
   * may be called on any thread.
   */
  public Endpoints of(int rank) {
    return endpoints.computeIfAbsent(rank, this::create);
  }

  /** Thread-safe. */
  public Optional<Endpoints> existing(int rank) {
    return Optional.ofNullable(endpoints.get(rank));
  }

  private Endpoints create(int rank) {
    synchronized (deployed) {
      return new Endpoints(
          deployed.get(rank - first),
          healthPath.isPresent(),
          recorder,
          receivers.apply(rank),
          failure -> reporter.accept(rank, failure));
    }
  }

  /** Creates endpoints that belong to no rank, for an entity. Thread-safe. */
  public Endpoints separate(Receiver receiver, int shard) {
    return new Endpoints(
        true, false, recorder, receiver, failure -> reporter.accept(shard, failure));
  }

  Map<Integer, Endpoints> existing(Ranks ranks) {
    return endpoints.isEmpty()
        ? Map.of()
        : ranks.stream()
            .filter(endpoints::containsKey)
            .boxed()
            .collect(Collectors.toMap(rank -> rank, endpoints::get));
  }

  /** The ranks whose oldest plain or HTTP request is the same as at the previous call. */
  public Ranks busyRanks() {
    return Ranks.of(
        endpoints.entrySet().stream()
            .filter(actor -> actor.getValue().keepsItsOldestRequest())
            .mapToInt(Map.Entry::getKey)
            .toArray());
  }

  /** The receiver of the actor that owns {@code context}. Thread-safe. */
  public static Optional<Receiver> receiverOf(Context context) {
    return Caller.of(context).map(actor -> actor.endpoints().receiver());
  }

  /** Notes that the graceful stop which follows is part of a restart in this JVM. */
  public void expectSuccessors(Ranks ranks) {
    existing(ranks).values().forEach(actor -> actor.receiver().expectSuccessor());
  }

  /** Notes that the graceful stop which follows is part of a move to another JVM. */
  public void expectMoves(Ranks ranks) {
    existing(ranks).values().forEach(actor -> actor.receiver().expectMove());
  }

  /** Keeps the addresses that wait for a successor, which an undeployment would unregister. */
  public void beforeUndeploy(Ranks ranks) {
    existing(ranks).values().forEach(Endpoints::holdIfMoving);
    existing(ranks).values().forEach(actor -> actor.receiver().passOnBuffers());
    existing(ranks).values().stream()
        .filter(actor -> actor.receiver().expectsSuccessor())
        .forEach(actor -> actor.receiver().hold(actor.plainConsumers(any -> true)));
  }

  /** Saves the messages and connections of terminated actors; {@code current} were not replaced. */
  public void onTerminated(Ranks ranks, Ranks current) {
    existing(ranks)
        .forEach(
            (rank, actor) ->
                actor
                    .receiver()
                    .onTerminated(actor.plainConsumers(any -> true), current.contains(rank)));
  }

  /** Completes, on any thread, when a deployed actor serves requests and its health path passes. */
  public Future<?> ready(int rank, boolean needsServer) {
    synchronized (deployed) {
      deployed.set(rank - first);
    }
    Future<Void> serving =
        endpoints.containsKey(rank) ? of(rank).ready(needsServer) : Future.succeededFuture();
    if (healthPath.isEmpty()) {
      return serving;
    }
    HealthProbe probe = new HealthProbe(vertx, of(rank), healthPath.get());
    probes.put(rank, probe);
    return Future.all(serving, probe.start(startTimeout)).compose(healthy -> of(rank).release());
  }

  private Optional<String> unhealthy() {
    return probes.values().stream()
        .flatMap(probe -> probe.failure().stream())
        .findFirst()
        .or(() -> withdrawn ? Optional.of(Examiner.WITHDRAWN) : Optional.empty());
  }

  /** Requests the metrics path from one of these ranks; empty if the service has none. */
  public Optional<Future<ApplicationMetrics>> scrape(Ranks ranks) {
    List<TrackedServer> servers =
        existing(ranks).values().stream().flatMap(actor -> actor.servers().stream()).toList();
    scraper = scraper.or(() -> metricsPath.map(url -> new Scraper(vertx, url)));
    return scraper.map(present -> present.scrape(servers));
  }

  /** The traffic recorder shared by these actors. Thread-safe. */
  public Recorder recorder() {
    return recorder;
  }

  public void shed(double share) {
    endpoints.values().forEach(actor -> actor.servers().forEach(server -> server.shed(share)));
  }

  /**
   * Stops probing, and reports the actors as unhealthy from now on. The latest probe results are
   * kept.
   */
  public void withdraw() {
    withdrawn = true;
    probes.values().forEach(HealthProbe::close);
  }

  public void stopProbes(Ranks ranks) {
    scraper.ifPresent(Scraper::close);
    scraper = Optional.empty();
    List.copyOf(probes.keySet()).stream()
        .filter(ranks::contains)
        .map(probes::remove)
        .forEach(HealthProbe::close);
  }

  /**
   * Aggregates the traffic of the given ranks over the spawns of a mesh.
   *
   * @param blocked returns how long a recorder's actors have been blocking an event loop
   */
  public static Traffic traffic(
      String mesh,
      Map<SpawnEndpoints, Ranks> spawns,
      boolean withEvidence,
      Function<Recorder, Optional<Duration>> blocked) {
    List<Recorder> recorders =
        spawns.keySet().stream().map(SpawnEndpoints::recorder).distinct().toList();
    List<Endpoints> actors = new ArrayList<>();
    spawns.forEach((spawn, ranks) -> actors.addAll(spawn.existing(ranks).values()));
    List<Integer> ports =
        actors.stream()
            .flatMap(
                actor ->
                    Stream.concat(
                        actor.servers().stream().map(TrackedServer::port),
                        actor.fixedPorts().stream()))
            .filter(port -> port > 0)
            .distinct()
            .sorted()
            .limit(MAX_LISTED)
            .toList();
    List<String> addresses =
        actors.stream()
            .flatMap(actor -> actor.consumers().stream())
            .filter(known -> !known.isLocal())
            .map(known -> known.consumer().address())
            .filter(address -> !ActorAddress.isInbox(address))
            .distinct()
            .sorted()
            .limit(MAX_LISTED)
            .toList();
    List<Totals> totals = recorders.stream().map(Recorder::totals).toList();
    long failures = totals.stream().mapToLong(one -> one.failed() + one.uncaught()).sum();
    long requests = totals.stream().mapToLong(Totals::requests).sum();
    Stream<String> notListening =
        actors.stream().flatMap(actor -> actor.listenFailure().stream()).map(Throwable::toString);
    // All spawns of a mesh in one proc run the same version of its service.
    Secrets secrets =
        spawns.keySet().stream().map(spawn -> spawn.secrets).findAny().orElse(Secrets.NONE);
    return new Traffic(
            mesh,
            ports,
            addresses,
            Math.max(requests, failures),
            failures,
            Stream.concat(
                    spawns.keySet().stream().flatMap(spawn -> spawn.unhealthy().stream()),
                    notListening)
                .findFirst(),
            Optional.empty(),
            withEvidence
                ? recorders.stream().map(Recorder::evidence).reduce(Evidence::plus)
                : Optional.empty(),
            Heap.live(),
            recorders.stream()
                .map(blocked)
                .flatMap(Optional::stream)
                .max(Comparator.naturalOrder()))
        .masked(secrets);
  }
}
