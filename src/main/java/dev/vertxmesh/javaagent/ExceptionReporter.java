package dev.vertxmesh.javaagent;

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

  private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();
  private static final int MAX_WAITING = 1000;
  private static final int MAX_PLACES = 20;

  private final BlockingQueue<Throwable> waiting = new LinkedBlockingQueue<>(MAX_WAITING);
  private final Consumer<Cause> report;
  private final Map<ExceptionInfo, Place> places = new LinkedHashMap<>();
  private long pauseEnd = System.nanoTime();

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

  /** Reports what is due, or with {@code atOnce} everything. Calls the exceptions' own methods. */
  synchronized void poll(boolean atOnce) {
    List<Throwable> exceptions = new ArrayList<>();
    waiting.drainTo(exceptions);
    for (Throwable exception : exceptions) {
      Cause cause = Cause.thrown(DetectedBy.ESCAPE, exception);
      ExceptionInfo thrown = cause.thrown().orElseThrow();
      ExceptionInfo place = new ExceptionInfo(thrown.type(), "", thrown.stack(), List.of());
      if (places.size() < MAX_PLACES || places.containsKey(place)) {
        places.merge(place, new Place(cause, 1), (old, one) -> new Place(old.first, old.count + 1));
      }
    }
    if (!places.isEmpty() && (atOnce || System.nanoTime() - pauseEnd >= 0)) {
      for (Place place : places.values()) {
        String times = place.count == 1 ? "" : " (" + place.count + " times)";
        report.accept(place.first.says(place.first.message() + times));
      }
      places.clear();
      pauseEnd = System.nanoTime() + PAUSE_NANOS;
    }
  }
}
