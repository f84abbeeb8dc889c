package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.health.MonitoredService.Replica;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.verdict.Liveness;
import dev.vertxmesh.model.verdict.Liveness.Replacement;
import dev.vertxmesh.model.verdict.Sample;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.service.OptionTable;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.event.Level;

/** Requests the replacement of replicas that are running but unhealthy. */
final class LivenessMonitor implements Sampler.Monitor {

  private static final Duration INTERVAL = Duration.ofSeconds(3);

  private final MonitoredService service;
  private final Sampler sampler;
  private final Liveness liveness;
  private boolean closed;

  /**
   * Creates a monitor that examines a blocked replica before {@code hangTimeout} terminates its
   * JVM. A timeout of zero disables that check.
   */
  LivenessMonitor(MonitoredService service, Sampler sampler, Duration hangTimeout) {
    this.service = service;
    this.sampler = sampler;
    this.liveness = new Liveness(proc -> blockedLimit(proc, hangTimeout));
  }

  private long blockedLimit(String proc, Duration byDefault) {
    Duration timeout =
        service.replicas().stream()
            .filter(replica -> replica.proc().equals(proc))
            .findAny()
            .flatMap(replica -> service.option(OptionTable.HANG_TIMEOUT, replica.version()))
            .orElse(byDefault);
    return timeout.isZero() ? Long.MAX_VALUE : timeout.toMillis() / 2;
  }

  @Override
  public Optional<Duration> pause() {
    return service.replicas().isEmpty() ? Optional.empty() : Optional.of(INTERVAL);
  }

  @Override
  public Future<?> read() {
    List<Replica> replicas = service.replicas();
    boolean irreplaceable = replicas.size() == 1 && !service.startsFirst(replicas.get(0).version());
    liveness.setIrreplaceable(irreplaceable);
    return sampler
        .sample(
            replicas,
            new DescribeProc(false, irreplaceable && liveness.isOutage(), 0),
            Sampler.TICK)
        .compose(samples -> closed ? Future.succeededFuture() : observe(replicas, samples));
  }

  private Future<Void> observe(List<Replica> replicas, List<Sample> samples) {
    Map<String, String> before = liveness.unhealthy();
    liveness.observe(replicas.stream().map(Replica::proc).toList(), samples, sampler.time());
    Map<String, String> after = liveness.unhealthy();
    for (Replica replica : replicas) {
      String name = "replica " + replica.rank();
      if (after.containsKey(replica.proc()) && !before.containsKey(replica.proc())) {
        service.log(Level.WARN, name + " is unhealthy: " + reason(replica));
      } else if (before.containsKey(replica.proc()) && !after.containsKey(replica.proc())) {
        service.log(Level.INFO, name + " is healthy again");
      }
    }
    return service.isAtRest()
        ? liveness
            .next(sampler.time())
            .map(next -> replace(replicas, next))
            .orElseGet(Future::succeededFuture)
        : Future.succeededFuture();
  }

  private Future<Void> replace(List<Replica> replicas, Replacement next) {
    Replica replica =
        replicas.stream().filter(one -> one.proc().equals(next.replica())).findAny().orElseThrow();
    return sampler
        .examine(replica, next.withdraw())
        .compose(
            evidence ->
                closed
                    ? Future.succeededFuture()
                    : service.replace(replica, "it is unhealthy: " + next.reason(), evidence));
  }

  private String reason(Replica replica) {
    String outage =
        service.replicas().size() == 1
            ? "; it is the only replica, and the cause may be external"
            : "; most replicas are unhealthy, so the cause is probably external";
    return liveness.unhealthy().get(replica.proc()) + (liveness.isOutage() ? outage : "");
  }

  /** The replicas that are unhealthy now, and why. */
  List<MeshState.Waiting> unhealthy() {
    Map<String, String> all = liveness.unhealthy();
    return service.replicas().stream()
        .filter(replica -> all.containsKey(replica.proc()))
        .map(replica -> new MeshState.Waiting(Ranks.of(replica.rank()), reason(replica)))
        .toList();
  }

  void close() {
    closed = true;
  }
}
