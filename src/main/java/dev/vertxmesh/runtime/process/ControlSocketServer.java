package dev.vertxmesh.runtime.process;

import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.parsetools.RecordParser;
import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on one Unix-domain socket for all processes of a launcher, and identifies them by their
 * tokens. Runs on the launcher's context.
 */
final class ControlSocketServer {
  private static final Logger LOG = LoggerFactory.getLogger(ControlSocketServer.class);
  private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(5);

  /** The maximum length of a socket path is 107 bytes on Linux, and 103 on other systems. */
  private static final int MAXIMUM_PATH_BYTES = 100;

  private static final Path SHORT_DIRECTORY = Path.of("/tmp");

  /** Newer socket files are never stale: a starting server creates its file before it listens. */
  private static final Duration MIN_STALE_AGE = Duration.ofSeconds(10);

  private final Context context;
  private final Path directory;
  private final Map<String, Connection> expected = new HashMap<>();
  private final Map<Path, NetServer> servers = new HashMap<>();
  private final Map<Path, Future<Path>> takenOver = new HashMap<>();
  private Future<Path> listening = Future.succeededFuture();

  ControlSocketServer(Context context, Path directory) {
    this.context = context;
    this.directory = directory;
  }

  /**
   * Returns the path of the listening socket, which the first call opens. Later calls open a new
   * socket if a tmp cleaner has removed the file. Existing connections stay open.
   */
  Future<Path> listen() {
    listening =
        listening
            .otherwiseEmpty()
            .compose(
                socket ->
                    Blocking.run(context, () -> socket != null && Files.exists(socket))
                        .compose(exists -> exists ? Future.succeededFuture(socket) : open()));
    return listening;
  }

  private Future<Path> open() {
    return Blocking.run(context, () -> newSocket(directory)).compose(this::open);
  }

  private Future<Path> open(Path socket) {
    NetServer server =
        context.owner().createNetServer().connectHandler(one -> new IncomingConnection(one).open());
    servers.put(socket, server);
    return server
        .listen(SocketAddress.domainSocketAddress(socket.toString()))
        .onFailure(failure -> servers.remove(socket))
        .map(socket);
  }

  /**
   * Also listens on the socket of an earlier launcher, to which its processes reconnect. Fails if
   * that launcher still listens.
   */
  Future<Path> takeOver(Path socket) {
    return takenOver.computeIfAbsent(
        socket,
        first -> Blocking.run(context, () -> removeUnusedSocket(socket)).compose(this::open));
  }

  private static Path removeUnusedSocket(Path socket) throws IOException {
    if (!String.valueOf(socket.getFileName()).matches("control-\\w+\\.sock")) {
      throw new LaunchException(socket + " is not a control socket");
    }
    if (isServed(socket)) {
      throw new LaunchException("another host listens on " + socket);
    }
    UserDirectory.make(socket.getParent());
    Files.deleteIfExists(socket);
    return socket;
  }

  /**
   * Chooses a path for a new socket in the {@code run} subdirectory, or below this user's directory
   * in {@code /tmp} if that path would be too long. The name is random, because a killed process
   * leaves its socket file behind and its pid may be reused.
   */
  private static Path newSocket(Path directory) {
    String name = "control-" + UUID.randomUUID().toString().substring(0, 8) + ".sock";
    try {
      Path run = directory.toAbsolutePath().resolve("run");
      if (run.resolve(name).toString().getBytes(StandardCharsets.UTF_8).length
          >= MAXIMUM_PATH_BYTES) {
        run = UserDirectory.claim(SHORT_DIRECTORY).resolve("run");
      }
      removeStale(UserDirectory.make(run));
      return run.resolve(name);
    } catch (IOException e) {
      throw new LaunchException(
          ("Cannot create a private directory for the control socket in %s (%s): give a"
                  + " directory that this user may write to")
              .formatted(directory, e),
          e);
    }
  }

  private static void removeStale(Path directory) throws IOException {
    try (DirectoryStream<Path> sockets = Files.newDirectoryStream(directory, "*.sock")) {
      for (Path socket : sockets) {
        Instant modified = Instant.ofEpochMilli(socket.toFile().lastModified());
        if (modified.isBefore(Instant.now().minus(MIN_STALE_AGE)) && isRefused(socket)) {
          Files.deleteIfExists(socket);
        }
      }
    }
  }

  static boolean isServed(Path socket) {
    return Files.exists(socket) && !isRefused(socket);
  }

  private static boolean isRefused(Path socket) {
    try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.configureBlocking(false);
      channel.connect(UnixDomainSocketAddress.of(socket));
      return false;
    } catch (IOException failure) {
      return failure instanceof ConnectException;
    }
  }

  /** The connection for the process that will send HELLO with this token. */
  Connection expect(String token) {
    Connection connection = new Connection();
    expected.put(token, connection);
    return connection;
  }

  void forget(String token) {
    expected.remove(token);
  }

  Future<Void> close() {
    return listening
        .otherwiseEmpty()
        .compose(
            last ->
                Future.join(List.copyOf(servers.values()).stream().map(NetServer::close).toList()))
        .transform(closed -> Blocking.run(context, this::removeSockets));
  }

  private Void removeSockets() throws IOException {
    for (Path socket : servers.keySet()) {
      Files.deleteIfExists(socket);
    }
    return null;
  }

  /** A connection whose process is not known yet: it has not sent HELLO. */
  private final class IncomingConnection {
    private final NetSocket socket;
    private Connection connection;

    IncomingConnection(NetSocket socket) {
      this.socket = socket;
    }

    void open() {
      long helloTimer =
          context.owner().setTimer(HELLO_TIMEOUT.toMillis(), late -> refuse("it sent no HELLO"));
      RecordParser lines = RecordParser.newDelimited("\n", this::line);
      lines.maxRecordSize(ControlMessage.MAXIMUM_LINE_BYTES);
      lines.exceptionHandler(tooLong -> refuse(tooLong.getMessage()));
      socket.handler(
          bytes -> {
            lines.handle(bytes);
            if (connection != null) {
              context.owner().cancelTimer(helloTimer);
            }
          });
      socket.exceptionHandler(broken -> LOG.debug("A control socket broke", broken));
      socket.closeHandler(
          closed -> {
            context.owner().cancelTimer(helloTimer);
            if (connection != null) {
              connection.detach();
            }
          });
    }

    private void line(Buffer line) {
      try {
        receive(ControlMessage.decode(line.toString()));
      } catch (IllegalArgumentException unreadable) {
        refuse(unreadable.getMessage());
      }
    }

    private void receive(ControlMessage message) {
      if (connection != null) {
        connection.receive(message);
        return;
      }
      Connection claimed = message.verb() == Verb.HELLO ? expected.remove(message.text()) : null;
      if (claimed == null) {
        refuse("it did not begin with a HELLO and a known token");
      } else {
        connection = claimed;
        connection.attach(socket);
      }
    }

    private void refuse(String why) {
      if (connection == null || connection.isOpen()) {
        LOG.warn("Closing a connection to the control socket: {}", why);
      }
      socket.close();
    }
  }

  /**
   * The host's end of the connection to one process. Everything runs on the launcher's context,
   * except {@link #lastBeat()} and {@link #isAttached()}.
   */
  static final class Connection {
    private static final int MAX_QUEUED = 100;

    private final Promise<String> ready = Promise.promise();
    private final Promise<Void> closed = Promise.promise();
    private final Deque<ControlMessage> waiting = new ArrayDeque<>();
    private Handler<ControlMessage> handler = this::hold;
    private volatile NetSocket socket;
    private volatile long lastBeat = System.nanoTime();

    boolean isAttached() {
      return socket != null;
    }

    boolean isOpen() {
      return isAttached() && !closed.future().isComplete();
    }

    private void attach(NetSocket connected) {
      socket = connected;
      lastBeat = System.nanoTime();
    }

    void detach() {
      closed.tryComplete();
    }

    /** Completes when the process has closed it, and all its messages have been delivered. */
    Future<Void> closed() {
      return closed.future();
    }

    Promise<String> ready() {
      return ready;
    }

    long lastBeat() {
      return lastBeat;
    }

    void receive(ControlMessage message) {
      if (message.verb() == Verb.BEAT) {
        lastBeat = System.nanoTime();
        return;
      }
      if (message.verb() == Verb.READY) {
        ready.tryComplete(message.text());
      }
      handler.handle(message);
    }

    void handler(Handler<ControlMessage> next) {
      handler = next;
      while (!waiting.isEmpty()) {
        next.handle(waiting.poll());
      }
    }

    Future<Void> send(ControlMessage message) {
      return isOpen()
          ? socket.write(message.encode() + '\n')
          : Future.failedFuture("the control socket is not open");
    }

    private void hold(ControlMessage message) {
      if (waiting.size() == MAX_QUEUED) {
        waiting.poll();
      }
      waiting.add(message);
    }
  }
}
