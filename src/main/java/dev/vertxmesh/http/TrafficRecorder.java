package dev.vertxmesh.http;

import dev.vertxmesh.agent.PeriodicTask;
import dev.vertxmesh.agent.PeriodicTask.Ticker;
import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.http.TrafficReport.Query;
import dev.vertxmesh.protocol.ServiceMessages;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link TrafficHistory} of services. Only the host that controls a service samples it
 * all the time, and the others ask that host. If it does not answer, as a host of an earlier
 * release does not, they sample for themselves when they are asked. Used on one context.
 */
final class TrafficRecorder {

  private static final Logger LOG = LoggerFactory.getLogger(TrafficRecorder.class);

  /** A request that comes sooner after a sample takes no new one. */
  private static final long FRESH_MS = 500;

  private final Cluster cluster;
  private final PeriodicTask rounds;
  private final Map<String, Recording> recordings = new HashMap<>();
  private Optional<Runnable> unwatch = Optional.empty();
  private Optional<Runnable> unserve = Optional.empty();

  TrafficRecorder(Vertx vertx, Cluster cluster) {
    this.cluster = cluster;
    this.rounds =
        new PeriodicTask(
            Scheduler.of(vertx),
            () -> Duration.ofMillis(TrafficHistory.STEP_MS),
            (due, now) -> sampleOwn());
  }

  /** Records the services that this host controls; while there is none, no timer runs. */
  void start() {
    unwatch = Optional.of(cluster.watchMeshes(this::wake));
    wake();
  }

  void stop() {
    unwatch.ifPresent(Runnable::run);
    unwatch = Optional.empty();
    rest();
  }

  private void wake() {
    if (unwatch.isPresent() && !rounds.isRunning() && !cluster.ownServices().isEmpty()) {
      unserve = Optional.of(cluster.serveTraffic(this::reportHere));
      rounds.start();
    }
  }

  private void rest() {
    rounds.stop();
    unserve.ifPresent(Runnable::run);
    unserve = Optional.empty();
  }

  private void sampleOwn() {
    List<String> own = cluster.ownServices();
    own.forEach(service -> recording(service).sample());
    if (own.isEmpty()) {
      rest();
    }
  }

  /** The report of a service, from the host that records it if possible. */
  Future<TrafficReport> report(String service, int minutes) {
    wake();
    Query query = new Query(service, minutes);
    return cluster
        .askTraffic(ServiceMessages.procMesh(service), query)
        .recover(
            failure -> {
              LOG.debug("no host reports the traffic of {}", service, failure);
              return reportHere(query);
            });
  }

  private Future<TrafficReport> reportHere(Query query) {
    Recording recording = recording(query.service());
    return recording.sample().map(done -> recording.history.report(query.minutes(), now()));
  }

  private Recording recording(String service) {
    long kept = Duration.ofMinutes(TrafficHistory.MINUTES).toMillis();
    recordings.values().removeIf(one -> now() - one.sampledAt > kept);
    recordings.computeIfPresent(
        service, (name, known) -> cluster.epochOf(name) > known.epoch ? null : known);
    return recordings.computeIfAbsent(service, Recording::new);
  }

  private static long now() {
    return Ticker.system().now().toMillis();
  }

  private final class Recording {

    private final String service;
    private final long epoch;
    private final TrafficHistory history = new TrafficHistory();
    private Future<?> sampling = Future.succeededFuture();
    private long sampledAt = now() - FRESH_MS;

    Recording(String service) {
      this.service = service;
      this.epoch = cluster.epochOf(service);
    }

    /** Takes a sample, unless one is being taken or is fresh. */
    Future<?> sample() {
      if (sampling.isComplete() && now() - sampledAt >= FRESH_MS) {
        long asked = now();
        Instant time = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        sampledAt = asked;
        sampling =
            cluster
                .replicaStates(service)
                .onSuccess(
                    procs -> history.record(MeshDetails.traffic(service, procs), asked, time));
      }
      return sampling;
    }
  }
}
