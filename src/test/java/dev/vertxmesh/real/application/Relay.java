package dev.vertxmesh.real.application;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Lets the machines of a {@link Fleet} reach a database on loopback, and disturbs that way. */
final class Relay {

  /** Only the write of a store in PostgreSQL has this text. */
  private static final String WRITE = "WITH turns AS";

  private final NetClient client;
  private final int serverPort;
  private final int port;
  private final Set<NetSocket> connections = ConcurrentHashMap.newKeySet();
  private final AtomicInteger answersToLose = new AtomicInteger();
  private volatile boolean closesOnLoss;
  private volatile boolean away;

  Relay(Vertx vertx, String address, int serverPort) {
    this.client = vertx.createNetClient();
    this.serverPort = serverPort;
    port =
        vertx
            .createNetServer()
            .connectHandler(this::accept)
            .listen(0, address)
            .await()
            .actualPort();
  }

  int port() {
    return port;
  }

  /** While it is away, it closes each connection. */
  void setAway(boolean away) {
    this.away = away;
    connections.stream().filter(socket -> away).forEach(NetSocket::close);
  }

  /**
   * Passes the next commits of writes to the server, but not their answers.
   *
   * @param close whether their connections are then closed; otherwise they stay silent
   */
  void loseAnswers(int commits, boolean close) {
    closesOnLoss = close;
    answersToLose.set(commits);
  }

  int answersToLose() {
    return answersToLose.get();
  }

  private void accept(NetSocket machine) {
    if (away) {
      machine.close();
      return;
    }
    machine.pause();
    client
        .connect(serverPort, "127.0.0.1")
        .onComplete(server -> new Link(machine, server).open(), refused -> machine.close());
  }

  private final class Link {
    private final NetSocket machine;
    private final NetSocket server;
    private boolean writing;

    Link(NetSocket machine, NetSocket server) {
      this.machine = machine;
      this.server = server;
    }

    void open() {
      connections.add(machine);
      server.handler(machine::write).exceptionHandler(reset -> {});
      server.closeHandler(closed -> machine.close());
      machine.handler(this::onRequest).exceptionHandler(reset -> {});
      machine.endHandler(end -> server.close());
      machine.closeHandler(closed -> connections.remove(machine)).resume();
    }

    private void onRequest(Buffer request) {
      if (answersToLose.get() > 0) {
        String text = request.toString(ISO_8859_1);
        writing |= text.contains(WRITE);
        if (writing && text.contains("; COMMIT") && answersToLose.getAndDecrement() > 0) {
          server.handler(this::loseAnswer);
        }
      }
      server.write(request);
    }

    private void loseAnswer(Buffer answer) {
      if (closesOnLoss && answer.toString(ISO_8859_1).contains("COMMIT")) {
        machine.close();
      }
    }
  }
}
