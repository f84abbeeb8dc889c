package dev.vertxmesh.javaagent;

import dev.vertxmesh.javaagent.port.Listener;
import dev.vertxmesh.javaagent.port.ProbeResponse;
import dev.vertxmesh.javaagent.port.Prober;
import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ReplicaMessages.Note;
import dev.vertxmesh.protocol.ReplicaMessages.Scrape;
import dev.vertxmesh.protocol.ReplicaMessages.Scraped;
import dev.vertxmesh.protocol.ReplicaMessages.ScrapedText;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Requests the application's own metrics from the servers of this JVM, and streams them to the
 * host, because the application's heap may have no room for them.
 */
final class Scraper {

  private static final int OK = 200;
  private static final int QUEUED_PIECES = 8;

  private final Replica replica;
  private final Consumer<Note> send;
  private final Predicate<Duration> flush;
  private final Semaphore idle = new Semaphore(1);
  private final Map<Listener, Prober> probers = new HashMap<>();

  /**
   * The server that first answered a scrape. No other is asked afterwards, because it may have
   * different counters.
   */
  private Optional<Listener> source = Optional.empty();

  /** The request that is being answered. */
  private Scrape request;

  /** How many characters of the current response have been streamed. */
  private int streamed;

  private long pieces;

  /** The text of the current response, for a host before 0.6, which takes no stream. */
  private final List<String> collected = new ArrayList<>();

  /** {@code flush} waits until the host has read what was sent, and returns whether it has. */
  Scraper(Replica replica, Consumer<Note> send, Predicate<Duration> flush) {
    this.replica = replica;
    this.send = send;
    this.flush = flush;
  }

  /** Answers a request of the host. Blocks, but never waits for another scrape. Thread-safe. */
  void scrape(Scrape next, ProbeUrl url) {
    ApplicationMetrics metrics = ApplicationMetrics.failed("the previous scrape has not finished");
    Optional<Integer> length = Optional.empty();
    if (idle.tryAcquire()) {
      try {
        request = next;
        metrics = firstAnswer(url);
        length = Optional.of(streamed).filter(any -> next.isStreamed());
      } finally {
        collected.clear();
        idle.release();
      }
    }
    send.accept(new Scraped(next.question(), metrics, length));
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
          return ApplicationMetrics.of(response.contentType(), String.join("", collected));
        }
        problems.add("port " + listener.port() + ": status " + response.status());
      } catch (IOException failure) {
        problems.add("port " + listener.port() + ": " + failure.getMessage());
      }
    }
    return ApplicationMetrics.failed(url, problems);
  }

  private Prober prober(Listener listener, ProbeUrl url) {
    return new Prober(
        listener, url, ApplicationMetrics.ACCEPT, socket -> read(socket, probers.get(listener)));
  }

  private ProbeResponse read(Socket socket, Prober prober) throws IOException {
    streamed = 0;
    collected.clear();
    return ProbeResponse.read(
        socket,
        ApplicationMetrics.MAX_BYTES,
        piece -> {
          if (prober.isReadingOwnResponse()) {
            relay(piece);
          }
        });
  }

  private void relay(String piece) throws IOException {
    if (!request.isStreamed()) {
      collected.add(piece);
      return;
    }
    send.accept(new ScrapedText(streamed, piece));
    streamed += piece.length();
    if (++pieces % QUEUED_PIECES == 0 && !flush.test(ApplicationMetrics.TIMEOUT)) {
      throw new IOException("the host does not read the response");
    }
  }
}
