package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Records;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Keeps the traffic history of a service. It reads every proc of the service that the registry
 * lists, because one that drains, or that a host has restarted by itself, serves requests too. The
 * history is not stored: after a failover, it begins again.
 */
final class TrafficMonitor implements Sampler.Monitor {

  /** How long a report waits for a replica. */
  private static final Duration REPLICA_TIMEOUT = Duration.ofSeconds(1);

  /** The maximum age of an answer that is reused. An older one would distort the rates. */
  private static final Duration MAX_REUSE_AGE = Duration.ofMillis(50);

  private final ControllerContext scope;
  private final Sampler sampler;
  private final TrafficRecording recording;

  TrafficMonitor(MeshView mesh, Sampler sampler) {
    this.scope = mesh.scope();
    this.sampler = sampler;
    this.recording = new TrafficRecording(scope.service().orElseThrow(), mesh::now, this::states);
  }

  @Override
  public Optional<Duration> pause() {
    return Optional.of(Duration.ofMillis(TrafficHistory.STEP_MS));
  }

  /** Completes at once, so that a slow replica does not lengthen the steps of the history. */
  @Override
  public Future<?> read() {
    recording.sample();
    return Future.succeededFuture();
  }

  Future<TrafficReport> onQuery(TrafficReport.Query query) {
    return recording.report(query.minutes());
  }

  private Future<List<ProcState>> states() {
    // The cache is filled some time after the first read, and then kept up to date.
    Records<ProcRecord> procs = scope.registry().procs();
    List<ProcRecord> known = procs.cached();
    return (known.isEmpty() ? procs.list() : Future.succeededFuture(known)).compose(this::states);
  }

  private Future<List<ProcState>> states(List<ProcRecord> procs) {
    DescribeProc question = new DescribeProc(false, true, 0);
    List<Future<ProcState>> answers =
        procs.stream()
            .filter(proc -> proc.mesh().equals(scope.mesh()))
            .map(proc -> sampler.describe(proc.id(), question, MAX_REUSE_AGE))
            .toList();
    return scope
        .scheduler()
        .within(REPLICA_TIMEOUT, "a sample", Future.join(answers))
        .otherwiseEmpty()
        .map(over -> answers.stream().filter(Future::succeeded).map(Future::result).toList());
  }
}
