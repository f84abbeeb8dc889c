package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.service.javaagent.port.Listener;
import dev.vertxmesh.service.javaagent.port.ProbeResponse;
import dev.vertxmesh.service.javaagent.port.Prober;
import dev.vertxmesh.service.serving.HealthVerdict;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Requests the health path from the servers of this JVM. */
final class HealthCheck {

  private static final int TIMEOUT_MS = 5000;

  /**
   * The timeout for a port that has never answered. It is short, because the port may not speak
   * HTTP at all.
   */
  private static final int FIRST_TIMEOUT_MS = 1000;

  private static final int NOT_FOUND = 404;

  /**
   * How many rounds to delay the first probe of a new port that may belong to a plain TCP server.
   */
  private static final int IDENTIFYING_ROUNDS = 5;

  private final Replica replica;
  private final ProbeUrl url;
  private final Map<Listener, Server> servers = new HashMap<>();
  private volatile Optional<String> failure;

  /** The listeners covered by the latest round. */
  private volatile List<Listener> checkedListeners = List.of();

  HealthCheck(Replica replica, ProbeUrl url) {
    this.replica = replica;
    this.url = url;
    this.failure = failed("no response yet");
  }

  /** Returns the failure of the latest round, if any. Thread-safe. */
  Optional<String> failure() {
    return failure;
  }

  /** Like {@link #failure}, but also fails while one of these listeners has not been probed. */
  Optional<String> failureOf(List<Listener> listeners) {
    boolean complete = checkedListeners.containsAll(listeners);
    return failure.or(() -> complete ? Optional.empty() : failed("no response yet"));
  }

  /**
   * Probes once, and blocks. A port that gave no HTTP response is retried only while no other port
   * serves the path. A port that has passed before must keep answering, regardless of the others.
   *
   * @param stillWanted checked after the probe; if false, the result is discarded
   */
  void probe(BooleanSupplier stillWanted) {
    List<Listener> all = new ArrayList<>(replica.ports().listeners());
    List<Integer> tcpPorts = replica.tcpPorts();
    List<Listener> listeners = replica.httpListeners(url);
    servers.keySet().retainAll(listeners);
    boolean pathFound = servers.values().stream().anyMatch(server -> server.servesPath);
    List<Integer> statuses = new ArrayList<>();
    boolean stoppedAnswering = false;
    String problem = "the application has " + url.missingServer() + " yet";
    for (Listener listener : listeners) {
      Server server = servers.computeIfAbsent(listener, Server::new);
      boolean identified = server.rounds++ >= IDENTIFYING_ROUNDS || !tcpPorts.contains(0);
      if (server.prober.hasAnswered() || (server.tried ? !pathFound : identified)) {
        try {
          int status = server.status();
          server.servesPath = status != NOT_FOUND;
          server.passed |= status / 100 == 2;
          statuses.add(status);
        } catch (IOException unanswered) {
          problem =
              stoppedAnswering
                  ? problem
                  : "port " + listener.port() + ": " + unanswered.getMessage();
          stoppedAnswering |= server.passed;
        }
      } else if (!server.tried) {
        all.remove(listener);
      }
    }
    if (stillWanted.getAsBoolean()) {
      failure =
          stoppedAnswering || statuses.isEmpty()
              ? failed(problem)
              : HealthVerdict.failure(statuses).flatMap(this::failed);
      checkedListeners = all;
    }
  }

  private Optional<String> failed(String reason) {
    return Optional.of("GET " + url.path() + ": " + reason);
  }

  private final class Server {
    private final Prober prober;
    private long rounds;
    private boolean tried;
    private boolean servesPath;
    private boolean passed;

    Server(Listener listener) {
      this.prober = new Prober(listener, url, "*/*", ProbeResponse::readStatus);
    }

    int status() throws IOException {
      int timeoutMs = tried ? TIMEOUT_MS : FIRST_TIMEOUT_MS;
      tried = true;
      return prober.get(timeoutMs).status();
    }
  }
}
