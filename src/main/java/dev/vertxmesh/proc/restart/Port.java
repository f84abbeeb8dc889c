package dev.vertxmesh.proc.restart;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A listening socket of supervised servers. Vert.x distributes its connections, except during a
 * restart: then this class steers them to the servers that work. If there is none, it stops
 * accepting, so that clients wait in the kernel's bounded backlog. Thread-safe.
 */
final class Port extends ChannelInboundHandlerAdapter {

  private final Channel listener;
  private final List<Server> servers = new ArrayList<>();
  private final List<Hold> holds = new ArrayList<>();
  private final List<Connection> waiting = new ArrayList<>();
  private int turn;

  /** Keeps the socket open for the successor of one instance. */
  final class Hold extends Held {
    private final Receiver owner;
    private final Supplier<Future<?>> giveUp;

    private Hold(Receiver owner, Supplier<Future<?>> giveUp) {
      this.owner = owner;
      this.giveUp = giveUp;
    }

    @Override
    boolean isClaimed() {
      return false;
    }

    @Override
    Future<?> release() {
      owner.room().remove(this);
      synchronized (Port.this) {
        return holds.remove(this)
            ? giveUp.get().andThen(done -> placeWaiting())
            : Future.succeededFuture();
      }
    }
  }

  private Port(Channel listener) {
    this.listener = listener;
  }

  static synchronized Port of(Channel listener) {
    ChannelPipeline pipeline = listener.pipeline();
    Port known = pipeline.get(Port.class);
    if (known != null) {
      return known;
    }
    Port port = new Port(listener);
    pipeline.addBefore(pipeline.lastContext().name(), null, port);
    listener.closeFuture().addListener(closed -> port.placeWaiting());
    return port;
  }

  // Servers

  /** Adds a server, and returns whether it inherits the socket from a predecessor. */
  synchronized boolean add(Server server) {
    servers.removeIf(Server::isClosed);
    servers.add(server);
    return holds.stream().anyMatch(hold -> server.owner().succeeds(hold.owner))
        || servers.stream().anyMatch(other -> server.owner().succeeds(other.owner()));
  }

  /** Keeps the socket open when {@code server} closes, unless its successor serves already. */
  synchronized void hold(Server server) {
    Receiver owner = server.owner();
    if (!hasSuccessor(owner)
        && holds.stream().noneMatch(hold -> hold.owner.room() == owner.room())) {
      Hold hold = new Hold(owner, server.retainSocket());
      holds.add(hold);
      owner.room().add(hold);
    }
  }

  private boolean hasSuccessor(Receiver owner) {
    return servers.stream().anyMatch(next -> next.isRunning() && next.owner().succeeds(owner));
  }

  /** Called when a server may take connections. */
  synchronized void onServing() {
    holds.stream().filter(hold -> hasSuccessor(hold.owner)).toList().forEach(Hold::release);
    placeWaiting();
  }

  // Connections

  /** The lock keeps the last server in Vert.x's load balancer while that chooses an event loop. */
  @Override
  public synchronized void channelRead(ChannelHandlerContext socket, Object accepted) {
    Connection.onAccepted((Channel) accepted, this, isSteering());
    socket.fireChannelRead(accepted);
  }

  synchronized boolean isSteering() {
    servers.removeIf(Server::isClosed);
    for (Server server : servers) {
      if (!server.isRunning() || server.owner().room().isSuccessorStarting()) {
        return true;
      }
    }
    return !holds.isEmpty();
  }

  synchronized Optional<Server> serverOf(Channel connection) {
    for (Server server : servers) {
      if (server.connections().contains(connection)) {
        return Optional.of(server);
      }
    }
    return Optional.empty();
  }

  /** Finds a server for a connection that has none, or lets it wait for one. */
  synchronized void place(Connection connection) {
    List<Server> running = servers.stream().filter(Server::isRunning).toList();
    List<Server> able =
        running.isEmpty() ? servers.stream().filter(Server::isServing).toList() : running;
    if (!able.isEmpty()) {
      connection.attach(able.get(Math.floorMod(turn++, able.size())));
    } else if (listener.isOpen() && isSteering()) {
      waiting.add(connection);
      updateAccepting();
    } else {
      connection.close();
    }
  }

  synchronized void placeWaiting() {
    if (!waiting.isEmpty()) {
      List<Connection> all = List.copyOf(waiting);
      waiting.clear();
      all.forEach(this::place);
      updateAccepting();
    }
  }

  private void updateAccepting() {
    if (listener.isOpen()) {
      listener.eventLoop().execute(() -> listener.config().setAutoRead(isAccepting()));
    }
  }

  private synchronized boolean isAccepting() {
    return waiting.isEmpty();
  }
}
