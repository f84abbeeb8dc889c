package dev.vertxmesh.host;

import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.HostState.Proc.Usage;
import dev.vertxmesh.runtime.AgentMetrics.ProcSample;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.ProcessGroup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the processor time, the memory and the threads of the procs, periodically and on
 * request. Belongs to the agent's context; files are read on worker threads.
 */
final class ProcUsage {

  private static final Logger LOG = LoggerFactory.getLogger(ProcUsage.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** The number of samples kept, which covers three minutes. */
  private static final int KEPT = 36;

  private static final Duration SAMPLE_TIMEOUT = Duration.ofSeconds(2);
  private static final String RESIDENT = "VmRSS:";
  private static final String THREADS = "Threads:";
  private static final int BYTES_PER_UNIT = 1024;

  private final Vertx vertx;
  private final Procs procs;
  private final Path machine;
  private final PeriodicTask rounds;

  /** The latest measurement of each pid. */
  private Map<Long, Measured> last = Map.of();

  private boolean busy;

  /** The cumulative usage of a process. {@code time} is monotonic, with an arbitrary origin. */
  private record Measured(Duration time, Duration processor, long memory, int threads) {

    int percentSince(Measured earlier) {
      long elapsed = Math.max(1, time.minus(earlier.time).toNanos());
      return (int) Math.round(100.0 * processor.minus(earlier.processor).toNanos() / elapsed);
    }
  }

  /** Reads {@code /proc} relative to the root directory {@code machine}. */
  ProcUsage(Vertx vertx, Procs procs, Path machine) {
    this.vertx = vertx;
    this.procs = procs;
    this.machine = machine;
    this.rounds = new PeriodicTask(Scheduler.of(vertx), () -> INTERVAL, (due, now) -> round());
  }

  void start() {
    rounds.start();
  }

  void stop() {
    rounds.stop();
  }

  private void round() {
    if (!busy) {
      busy = true;
      List<Long> pids =
          procs.live().stream()
              .flatMap(proc -> proc.process().stream())
              .map(LaunchedProcess::pid)
              .toList();
      Blocking.run(vertx, () -> measure(pids))
          .onSuccess(this::recordSamples)
          .onFailure(failure -> LOG.warn("cannot measure the resource usage of the procs", failure))
          .onComplete(done -> busy = false);
    }
  }

  private Map<Long, Measured> measure(List<Long> pids) {
    Map<Long, Measured> all = new HashMap<>();
    for (long pid : pids) {
      Optional<Long> memory = residentBytes(pid);
      Optional<Long> threads = status(pid, THREADS);
      Optional<Duration> processor =
          ProcessHandle.of(pid).flatMap(process -> process.info().totalCpuDuration());
      if (memory.isPresent() && threads.isPresent() && processor.isPresent()) {
        Duration now = Ticker.system().now();
        all.put(pid, new Measured(now, processor.get(), memory.get(), threads.get().intValue()));
      }
    }
    return all;
  }

  private void recordSamples(Map<Long, Measured> now) {
    for (LaunchedProc proc : procs.live()) {
      long pid = proc.process().map(LaunchedProcess::pid).orElse(0L);
      Measured before = last.get(pid);
      Measured current = now.get(pid);
      if (before != null && current != null) {
        Usage known = proc.usage().orElse(new Usage(List.of(), List.of(), 0));
        proc.recordUsage(
            new Usage(
                appendSample(known.cpuPercent(), current.percentSince(before)),
                appendSample(known.memoryBytes(), current.memory),
                current.threads));
      }
    }
    last = now;
  }

  private static <T> List<T> appendSample(List<T> earlier, T newest) {
    int first = Math.max(0, earlier.size() + 1 - KEPT);
    return Stream.concat(earlier.stream().skip(first), Stream.of(newest)).toList();
  }

  /**
   * The memory of all procs, for the metrics; from any thread. Fails if the agent's loop does not
   * answer.
   */
  Future<List<ProcSample>> samples(Context context) {
    Future<List<HostState.Proc>> known =
        Contexts.on(context, () -> Future.succeededFuture(procs.describe()));
    return Deadlines.within(vertx, SAMPLE_TIMEOUT, "asking the host agent", known)
        .compose(found -> Blocking.run(vertx, () -> found.stream().map(this::sample).toList()));
  }

  private ProcSample sample(HostState.Proc proc) {
    return new ProcSample(
        proc.mesh(),
        proc.rank(),
        proc.status(),
        proc.status().isTerminated()
            ? OptionalLong.empty()
            : proc.pid()
                .flatMap(this::residentBytes)
                .map(OptionalLong::of)
                .orElse(OptionalLong.empty()));
  }

  private Optional<Long> residentBytes(long pid) {
    return status(pid, RESIDENT).map(kibibytes -> kibibytes * BYTES_PER_UNIT);
  }

  /** Reads a numeric field of {@code /proc/<pid>/status}; empty if the process has exited. */
  private Optional<Long> status(long pid, String field) {
    return ProcessGroup.number(machine.resolve("proc/" + pid + "/status"), field);
  }
}
