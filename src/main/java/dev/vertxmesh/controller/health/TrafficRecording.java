package dev.vertxmesh.controller.health;

import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.TrafficReport;
import io.vertx.core.Future;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Fills the {@link TrafficHistory} of a service with the states of its replicas. */
public final class TrafficRecording {

  /** A request reuses a sample that is younger than this. */
  private static final long FRESH_MS = 500;

  private final String service;
  private final LongSupplier clock;
  private final Supplier<Future<List<ProcState>>> replicas;
  private final TrafficHistory history = new TrafficHistory();
  private Future<?> sampling = Future.succeededFuture();
  private long sampledAt;

  /** Creates an empty recording. The {@code clock} must be monotonic, and count milliseconds. */
  public TrafficRecording(
      String service, LongSupplier clock, Supplier<Future<List<ProcState>>> replicas) {
    this.service = service;
    this.clock = clock;
    this.replicas = replicas;
    this.sampledAt = clock.getAsLong() - FRESH_MS;
  }

  /** Takes a sample, unless one is being taken or is fresh. */
  Future<?> sample() {
    long now = clock.getAsLong();
    if (sampling.isComplete() && now - sampledAt >= FRESH_MS) {
      Instant time = Instant.now().truncatedTo(ChronoUnit.MILLIS);
      sampledAt = now;
      sampling =
          replicas
              .get()
              .onSuccess(procs -> history.record(ProcState.trafficOf(service, procs), now, time));
    }
    return sampling;
  }

  /** The evidence up to now, and the points of the last {@code minutes}. */
  public Future<TrafficReport> report(int minutes) {
    return sample().map(done -> history.report(minutes, clock.getAsLong()));
  }

  /** Whether its latest sample is too old for any report. */
  public boolean hasExpired() {
    return clock.getAsLong() - sampledAt > TrafficReport.MINUTES * 60_000L;
  }
}
