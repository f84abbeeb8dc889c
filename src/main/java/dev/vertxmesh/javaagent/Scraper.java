package dev.vertxmesh.javaagent;

import dev.vertxmesh.javaagent.port.Listener;
import dev.vertxmesh.javaagent.port.ProbeResponse;
import dev.vertxmesh.javaagent.port.Prober;
import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.protocol.ApplicationMetrics;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/** Requests the application's own metrics from the servers of this JVM. */
final class Scraper {

  private static final int OK = 200;

  private final Replica replica;
  private final Semaphore idle = new Semaphore(1);
  private final Map<Listener, Prober> probers = new HashMap<>();

  /**
   * The server that first answered a scrape. No other is asked afterwards, because it may have
   * different counters.
   */
  private Optional<Listener> source = Optional.empty();

  Scraper(Replica replica) {
    this.replica = replica;
  }

  /** Requests the metrics. Blocks, but never waits for another scrape. Thread-safe. */
  ApplicationMetrics scrape(ProbeUrl url) {
    if (!idle.tryAcquire()) {
      return ApplicationMetrics.failed("the previous scrape has not finished");
    }
    try {
      return firstAnswer(url);
    } finally {
      idle.release();
    }
  }

  private ApplicationMetrics firstAnswer(ProbeUrl url) {
    List<Listener> listeners = new ArrayList<>(replica.httpListeners(url));
    listeners.sort(Comparator.comparingInt(Listener::port));
    probers.keySet().retainAll(listeners);
    List<String> problems = new ArrayList<>();
    for (Listener listener : source.filter(listeners::contains).map(List::of).orElse(listeners)) {
      try {
        ProbeResponse response =
            probers
                .computeIfAbsent(listener, any -> prober(listener, url))
                .get((int) ApplicationMetrics.TIMEOUT.toMillis());
        if (response.status() == OK) {
          source = Optional.of(listener);
          return ApplicationMetrics.of(response.contentType(), response.body());
        }
        problems.add("port " + listener.port() + ": status " + response.status());
      } catch (IOException failure) {
        problems.add("port " + listener.port() + ": " + failure.getMessage());
      }
    }
    return ApplicationMetrics.failed(url, problems);
  }

  private static Prober prober(Listener listener, ProbeUrl url) {
    return new Prober(
        listener,
        url,
        ApplicationMetrics.ACCEPT,
        socket -> ProbeResponse.read(socket, ApplicationMetrics.MAX_BYTES));
  }
}
