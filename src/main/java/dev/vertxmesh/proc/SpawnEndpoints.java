package dev.vertxmesh.proc;

import dev.vertxmesh.agent.Deadlines;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ServiceDefinition;
import dev.vertxmesh.serving.Examiner;
import dev.vertxmesh.serving.Recorder;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** The {@link Endpoints} of the actors of one spawn, by rank, and their health probes. */
final class SpawnEndpoints {

  private final AgentContext agent;
  private final Optional<String> healthPath;
  private final Optional<Duration> startTimeout;
  private final BiConsumer<Integer, Throwable> reporter;
  private final Map<Integer, Endpoints> endpoints = new ConcurrentHashMap<>();
  private final Map<Integer, HealthProbe> probes = new HashMap<>();
  private final Recorder recorder = new Recorder();
  private final BitSet deployed = new BitSet();
  private volatile boolean withdrawn;

  SpawnEndpoints(
      AgentContext agent,
      Optional<ServiceDefinition> service,
      BiConsumer<Integer, Throwable> reporter) {
    this.agent = agent;
    this.healthPath = service.flatMap(ServiceDefinition::health);
    this.startTimeout = service.flatMap(ServiceDefinition::startTimeout);
    this.reporter = reporter;
  }

  /** Creates them at first use. Unlike the other methods, it may be called on any thread. */
  Endpoints of(int rank) {
    return endpoints.computeIfAbsent(rank, this::create);
  }

  private Endpoints create(int rank) {
    synchronized (deployed) {
      return new Endpoints(
          deployed.get(rank),
          healthPath.isPresent(),
          recorder,
          failure -> reporter.accept(rank, failure));
    }
  }

  Map<Integer, Endpoints> existing(Ranks ranks) {
    return endpoints.isEmpty()
        ? Map.of()
        : ranks.stream()
            .filter(endpoints::containsKey)
            .boxed()
            .collect(Collectors.toMap(rank -> rank, endpoints::get));
  }

  /** Completes, on any thread, when a deployed actor serves requests and its health path passes. */
  Future<?> ready(int rank) {
    synchronized (deployed) {
      deployed.set(rank);
    }
    Future<Void> serving =
        endpoints.containsKey(rank) ? of(rank).ready() : Future.succeededFuture();
    if (healthPath.isEmpty()) {
      return serving;
    }
    HealthProbe probe = new HealthProbe(agent.vertx(), of(rank), healthPath.get());
    probes.put(rank, probe);
    // The cause must reach the controller before it gives up on the spawn.
    Duration limit =
        startTimeout.orElseGet(
            () -> Deadlines.forAnswers(agent.settings().get(MeshSettings.ACTOR_SPAWN_MAX_IDLE)));
    return Future.all(serving, probe.start(limit)).compose(healthy -> of(rank).release());
  }

  Optional<String> unhealthy() {
    return probes.values().stream()
        .flatMap(probe -> probe.failure().stream())
        .findFirst()
        .or(() -> Optional.of(Examiner.WITHDRAWN).filter(any -> withdrawn));
  }

  /** What all these actors have served; for any thread. */
  Recorder recorder() {
    return recorder;
  }

  Optional<Duration> blocked() {
    return agent.loops().blocked(recorder);
  }

  void shed(double share) {
    endpoints.values().forEach(actor -> actor.servers().forEach(server -> server.shed(share)));
  }

  /** Stops probing, keeps the latest verdicts, and is unhealthy from now on. */
  void withdraw() {
    withdrawn = true;
    probes.values().forEach(HealthProbe::close);
  }

  void stopProbes(Ranks ranks) {
    List.copyOf(probes.keySet()).stream()
        .filter(ranks::contains)
        .map(probes::remove)
        .forEach(HealthProbe::close);
  }
}
