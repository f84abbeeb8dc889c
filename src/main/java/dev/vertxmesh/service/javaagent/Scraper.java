package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ReplicaMessages.Note;
import dev.vertxmesh.protocol.ReplicaMessages.Scrape;
import dev.vertxmesh.protocol.ReplicaMessages.Scraped;
import dev.vertxmesh.protocol.ReplicaMessages.ScrapedPiece;
import dev.vertxmesh.service.javaagent.port.Listener;
import dev.vertxmesh.service.javaagent.port.ProbeResponse;
import dev.vertxmesh.service.javaagent.port.Prober;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.zip.DeflaterOutputStream;

/**
 * Requests the application's own metrics from the servers of this JVM, and streams them to the
 * host, because the application's heap may have no room for them. They are compressed first: each
 * message is copied several times, and in a nearly full heap that garbage causes one full
 * collection after another.
 */
final class Scraper {

  private static final int OK = 200;
  private static final int PIECE_BYTES = 16 * 1024;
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

  /** How many characters of the current response have been streamed. */
  private int streamed;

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
        metrics = firstAnswer(url);
        length = Optional.of(streamed);
      } finally {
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
          return ApplicationMetrics.of(response.contentType(), "");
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
    try (OutputStream body = compressing(new Relay(prober))) {
      return ProbeResponse.read(socket, ApplicationMetrics.MAX_BYTES, body);
    }
  }

  private static OutputStream compressing(OutputStream sink) {
    return new DeflaterOutputStream(
        Base64.getEncoder().wrap(new BufferedOutputStream(sink, PIECE_BYTES)));
  }

  /** Sends each write to the host as one piece, and waits while too many pieces are queued. */
  private final class Relay extends OutputStream {
    private final Prober prober;
    private int pieces;

    Relay(Prober prober) {
      this.prober = prober;
    }

    @Override
    public void write(int character) throws IOException {
      write(new byte[] {(byte) character});
    }

    @Override
    public void write(byte[] base64, int offset, int length) throws IOException {
      if (!prober.isReadingOwnResponse()) {
        return;
      }
      String piece = new String(base64, offset, length, StandardCharsets.US_ASCII);
      send.accept(new ScrapedPiece(streamed, piece));
      streamed += length;
      if (++pieces % QUEUED_PIECES == 0 && !flush.test(ApplicationMetrics.TIMEOUT)) {
        throw new IOException("the host does not read the response");
      }
    }
  }
}
