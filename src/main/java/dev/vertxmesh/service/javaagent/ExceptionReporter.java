package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/**
 * Reports uncaught exceptions. The first is reported at once; repeats from the same code location
 * are combined into one report per second.
 */
final class ExceptionReporter {

  private static final long REPORT_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
  private static final int MAX_QUEUED = 1000;
  private static final int MAX_LOCATIONS = 20;

  private final BlockingQueue<Throwable> waiting = new LinkedBlockingQueue<>(MAX_QUEUED);
  private final Consumer<Cause> report;
  private final Map<ExceptionInfo, Place> places = new LinkedHashMap<>();
  private long nextReportAt = System.nanoTime();

  private record Place(Cause first, int count) {}

  ExceptionReporter(Consumer<Cause> report) {
    this.report = report;
  }

  /**
   * Queues an exception, at almost no cost to the application's thread. Drops it if the queue is
   * full.
   */
  void add(Throwable exception) {
    waiting.offer(exception);
  }

  /**
   * Reports the pending exceptions if the report interval has passed or {@code atOnce} is set.
   * Calls methods of the exceptions, which may be application code.
   */
  synchronized void poll(boolean atOnce) {
    List<Throwable> exceptions = new ArrayList<>();
    waiting.drainTo(exceptions);
    for (Throwable exception : exceptions) {
      Cause cause = Cause.thrown(DetectedBy.ESCAPE, exception);
      ExceptionInfo thrown = cause.thrown().orElseThrow();
      ExceptionInfo location = new ExceptionInfo(thrown.type(), "", thrown.stack(), List.of());
      if (places.size() < MAX_LOCATIONS || places.containsKey(location)) {
        places.merge(
            location, new Place(cause, 1), (old, one) -> new Place(old.first, old.count + 1));
      }
    }
    if (!places.isEmpty() && (atOnce || System.nanoTime() - nextReportAt >= 0)) {
      for (Place location : places.values()) {
        String times = location.count == 1 ? "" : " (" + location.count + " times)";
        report.accept(location.first.says(location.first.message() + times));
      }
      places.clear();
      nextReportAt = System.nanoTime() + REPORT_INTERVAL_NANOS;
    }
  }
}
