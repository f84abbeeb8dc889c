package dev.vertxmesh.proc.restart;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Binding;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Servers;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.NetServer;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;

/** An HTTP or TCP server of one instance, whichever Vertx has created it. Thread-safe. */
public final class Server {

  private static final Logger LOG = StderrLogging.logger(Server.class);
  private static final long POLL_MS = 25;

  private final Binding binding;
  private final Receiver owner;
  private final Port port;
  private final ChannelGroup connections;
  private volatile boolean ready;
  private volatile boolean handingOver;

  /** Whether idle connections may move. A shutdown would wait for those that move during it. */
  private volatile boolean releasesConnections;

  private Server(Binding binding, Receiver owner, Channel listener) {
    this.binding = binding;
    this.owner = owner;
    this.port = Port.of(listener, binding.withoutFirstServer());
    this.connections = binding.connections();
    // With io_uring, a read is always pending on the event loop that a connection would leave.
    this.releasesConnections =
        binding.isPlainHttp() && !listener.getClass().getPackageName().endsWith(".uring");
  }

  /** Adds a server to its port once it listens. */
  static Future<Server> attach(Binding binding, Receiver owner) {
    return binding.listener().map(listener -> new Server(binding, owner, listener).join());
  }

  private Server join() {
    owner.room().onPort(port);
    // A successor that fails to start must leave the keys as they are.
    Future<?> keys =
        port.add(this)
            ? owner
                .running()
                .compose(started -> binding.loadKeys().onFailure(this::onOldKeys).mapEmpty())
            : Future.succeededFuture();
    loop().execute(() -> connections.forEach(this::connection));
    owner
        .ready()
        .eventually(() -> owner.running().isComplete() ? keys.mapEmpty() : Future.succeededFuture())
        .onSuccess(
            now -> {
              ready = true;
              port.onServing();
              owner.running().onSuccess(started -> port.onServing());
            });
    return this;
  }

  private void onOldKeys(Throwable failure) {
    LOG.warn("Port {} keeps its earlier TLS keys: {}", tcp().actualPort(), failure.toString());
  }

  /** The TCP server, which for HTTP lies beneath the application's server. */
  public NetServer tcp() {
    return binding.server();
  }

  public ChannelGroup connections() {
    return connections;
  }

  // Leaving

  void holdPort() {
    port.hold(this);
  }

  Binding.Retention retainSocket() {
    return binding.retainSocket(Contexts.eventLoopOf(owner.agent()));
  }

  /** Saves the idle connections of a terminated instance from the close of this server. */
  void evict() {
    if (releasesConnections) {
      List<Channel> all = List.copyOf(connections);
      all.forEach(connections::remove);
      loop().execute(() -> all.forEach(this::moveOrClose));
    }
  }

  private void moveOrClose(Channel channel) {
    if (channel.isOpen() && channel.eventLoop().inEventLoop()) {
      Connection.of(channel, port, this).leaveNow(this);
    }
  }

  /**
   * Gives new connections to the successor, and each HTTP/1 connection after its current request.
   * Completes on the agent's context when only other connections are left, or after {@code limit}.
   */
  public Future<Void> handOver(Duration limit) {
    holdPort();
    handingOver = true;
    Promise<Void> done = Contexts.promiseOn(owner.agent());
    loop().execute(() -> moveIdle(limit.toMillis() / POLL_MS, done));
    return done.future();
  }

  private void moveIdle(long pollsLeft, Promise<Void> done) {
    connections.forEach(channel -> connection(channel).leaveIfIdle());
    if (pollsLeft > 0
        && connections.stream().map(this::connection).anyMatch(Connection::mayLeave)) {
      Runnable again = () -> moveIdle(pollsLeft - 1, done);
      Context agent = owner.agent();
      agent.runOnContext(turn -> agent.owner().setTimer(POLL_MS, due -> loop().execute(again)));
    } else {
      releasesConnections = false;
      connections.forEach(LastResponse::announce);
      done.complete();
    }
  }

  private Connection connection(Channel channel) {
    return Connection.of(channel, port, this);
  }

  // State

  boolean isLeaving() {
    return handingOver || !owner.admitsWork();
  }

  boolean releasesConnections() {
    return releasesConnections;
  }

  /** Whether it may take connections, if only because the start of its verticle takes long. */
  boolean isServing() {
    return ready && !isLeaving() && !isClosed();
  }

  boolean isRunning() {
    return isServing() && owner.running().succeeded();
  }

  boolean isClosed() {
    return Servers.isClosed(tcp());
  }

  Receiver owner() {
    return owner;
  }

  EventLoop loop() {
    return binding.loop();
  }

  void accept(Channel connection) {
    binding.accept(connection);
  }
}
