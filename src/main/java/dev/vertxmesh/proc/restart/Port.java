package dev.vertxmesh.proc.restart;

import dev.vertxmesh.platform.Binding;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * A listening socket of supervised servers. Vert.x distributes its connections, except during a
 * restart: then this class steers them to the servers that work. If there is none, it stops
 * accepting, so that clients wait in the kernel's bounded backlog. Thread-safe.
 */
final class Port extends ChannelInboundHandlerAdapter {

  private static final AtomicLong NUMBERS = new AtomicLong();

  private final long number = NUMBERS.incrementAndGet();
  private final Channel listener;
  private final Consumer<Runnable> withoutFirstServer;
  private final List<Server> servers = new ArrayList<>();
  private final List<Hold> holds = new ArrayList<>();
  private final List<Connection> waiting = new ArrayList<>();
  private int turn;

  /** Whether only servers that are not supervised are left, to which Vert.x gives connections. */
  private boolean leftToOthers;

  /** Keeps the socket open for the successor of one instance. */
  final class Hold extends Held {
    private final Receiver owner;
    private final Binding.Retention socket;

    private Hold(Receiver owner, Binding.Retention socket) {
      this.owner = owner;
      this.socket = socket;
    }

    @Override
    boolean isClaimed() {
      return false;
    }

    @Override
    void onTick() {
      onServerClosed();
    }

    @Override
    void onServerClosed() {
      synchronized (Port.this) {
        if (holds.equals(List.of(this))
            && servers.stream().allMatch(Server::isClosed)
            && socket.hasServer()
            && owner.room().joining().get() == 0) {
          leftToOthers = true;
          release();
        }
      }
    }

    @Override
    Future<?> release() {
      owner.room().remove(this);
      synchronized (Port.this) {
        Promise<Object> released = Promise.promise();
        if (!holds.remove(this)) {
          return Future.succeededFuture();
        }
        withoutFirstServer(() -> socket.release().onComplete(done -> released.complete()));
        return released.future().andThen(done -> placeWaiting());
      }
    }
  }

  private Port(Channel listener, Consumer<Runnable> withoutFirstServer) {
    this.listener = listener;
    this.withoutFirstServer = withoutFirstServer;
  }

  static synchronized Port of(Channel listener, Consumer<Runnable> withoutFirstServer) {
    ChannelPipeline pipeline = listener.pipeline();
    Port known = pipeline.get(Port.class);
    if (known != null) {
      return known;
    }
    Port port = new Port(listener, withoutFirstServer);
    pipeline.addBefore(pipeline.lastContext().name(), null, port);
    port.onClose(port::placeWaiting);
    return port;
  }

  /** The order in which the locks of several ports are taken. */
  long number() {
    return number;
  }

  void onClose(Runnable task) {
    listener.closeFuture().addListener(closed -> task.run());
  }

  /** Runs a call that joins or closes this socket. */
  void withoutFirstServer(Runnable call) {
    withoutFirstServer.accept(call);
  }

  // Servers

  /** Adds a server, and returns whether it inherits the socket from a predecessor. */
  synchronized boolean add(Server server) {
    servers.removeIf(Server::isClosed);
    servers.add(server);
    leftToOthers = false;
    return holds.stream().anyMatch(hold -> server.owner().succeeds(hold.owner))
        || servers.stream().anyMatch(other -> server.owner().succeeds(other.owner()));
  }

  /** Keeps the socket open when {@code server} closes, unless its successor serves already. */
  synchronized void hold(Server server) {
    Receiver owner = server.owner();
    if (!hasSuccessor(owner)
        && holds.stream().noneMatch(hold -> hold.owner.room() == owner.room())) {
      leftToOthers = false;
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
    if (leftToOthers) {
      return false;
    }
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
    } else if (listener.isOpen() && leftToOthers) {
      connection.acceptAgain(listener.pipeline().context(this));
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
