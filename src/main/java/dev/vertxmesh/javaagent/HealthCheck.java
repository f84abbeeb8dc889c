package dev.vertxmesh.javaagent;

import dev.vertxmesh.javaagent.port.Listener;
import dev.vertxmesh.javaagent.port.ProbeResponse;
import dev.vertxmesh.javaagent.port.Prober;
import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.serving.HealthVerdict;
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
   * The number of rounds in which a new port may still be identified as that of a plain TCP server.
   */
  private static final int IDENTIFYING_ROUNDS = 5;

  private final Replica replica;
  private final ProbeUrl url;
  private final Map<Listener, Server> servers = new HashMap<>();
  private volatile Optional<String> failure;

  /** The sockets that the latest round has taken into account. */
  private volatile List<Listener> considered = List.of();

  HealthCheck(Replica replica, ProbeUrl url) {
    this.replica = replica;
    this.url = url;
    this.failure = failed("no response yet");
  }

  /** Why the latest round failed; from any thread. */
  Optional<String> failure() {
    return failure;
  }

  /** Like {@link #failure}, but also fails while one of these listeners has not been probed. */
  Optional<String> failureOf(List<Listener> listeners) {
    boolean complete = considered.containsAll(listeners);
    return failure.or(() -> complete ? Optional.empty() : failed("no response yet"));
  }

  /**
   * Probes once, and blocks. A port that gave no HTTP response is retried only if there is no
   * other. A port that has passed before must keep answering, regardless of the others.
   *
   * @param counts asked afterwards whether the verdict is still wanted
   */
  void probe(BooleanSupplier counts) {
    List<Listener> all = new ArrayList<>(replica.ports().listeners());
    List<Integer> tcpPorts = replica.tcpPorts();
    List<Listener> listeners = replica.httpListeners(url);
    servers.keySet().retainAll(listeners);
    boolean pathFound = servers.values().stream().anyMatch(server -> server.knowsPath);
    List<Integer> statuses = new ArrayList<>();
    boolean silent = false;
    String problem = "the application has " + url.missingServer() + " yet";
    for (Listener listener : listeners) {
      Server server = servers.computeIfAbsent(listener, Server::new);
      boolean identified = server.rounds++ >= IDENTIFYING_ROUNDS || !tcpPorts.contains(0);
      if (server.prober.hasAnswered() || (server.tried ? !pathFound : identified)) {
        try {
          int status = server.status();
          server.knowsPath = status != NOT_FOUND;
          server.passed |= status / 100 == 2;
          statuses.add(status);
        } catch (IOException unanswered) {
          problem = silent ? problem : "port " + listener.port() + ": " + unanswered.getMessage();
          silent |= server.passed;
        }
      } else if (!server.tried) {
        all.remove(listener);
      }
    }
    if (counts.getAsBoolean()) {
      failure =
          silent || statuses.isEmpty()
              ? failed(problem)
              : HealthVerdict.failure(statuses).flatMap(this::failed);
      considered = all;
    }
  }

  private Optional<String> failed(String reason) {
    return Optional.of("GET " + url.path() + ": " + reason);
  }

  private final class Server {
    private final Prober prober;
    private long rounds;
    private boolean tried;
    private boolean knowsPath;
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
