package dev.vertxmesh.runtime.process;

import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The launched JVM's side of the control socket to its host. It uses two daemon threads, so it
 * works even while every event loop is blocked: one writes messages and heartbeats, and one reads.
 * When the host is gone, a proc terminates itself and its descendants.
 */
public final class ControlSocket {
  public static final String SOCKET_VARIABLE = "MESH_LIFELINE_SOCKET";

  /** The environment variable that holds the token for the HELLO message. */
  public static final String TOKEN_VARIABLE = "MESH_LIFELINE_TOKEN";

  /** The capacity of the write queue. */
  private static final int CAPACITY = 1_000;

  private final SocketChannel channel;
  private final long beatNanos;
  private final Consumer<ControlMessage> onMessage;
  private final Runnable onClosed;
  private final BlockingQueue<Runnable> queue = new LinkedBlockingQueue<>();
  private final Thread writer = daemon("mesh-lifeline-write", this::writeAll);
  private volatile boolean broken;

  private ControlSocket(
      SocketChannel channel,
      Duration beatPeriod,
      Consumer<ControlMessage> onMessage,
      Runnable onClosed) {
    this.channel = channel;
    this.beatNanos = beatPeriod.toNanos();
    this.onMessage = onMessage;
    this.onClosed = onClosed;
  }

  /**
   * Connects to the socket that the environment names, sends HELLO, and starts both threads.
   *
   * @param environment holds {@link #SOCKET_VARIABLE} and {@link #TOKEN_VARIABLE}, or neither
   * @param beatPeriod above zero; 1 ms means 1,000 lines a second for the host
   * @param onMessage receives the messages of the host; must not block for long
   * @param onClosed runs once, after the last message: the host has gone, or the connection broke
   * @return empty if no host launched this JVM
   * @throws IOException if no host listens there
   */
  public static Optional<ControlSocket> fromEnvironment(
      Map<String, String> environment,
      Duration beatPeriod,
      Consumer<ControlMessage> onMessage,
      Runnable onClosed)
      throws IOException {
    String socket = environment.get(SOCKET_VARIABLE);
    if (socket == null) {
      return Optional.empty();
    }
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      channel.connect(UnixDomainSocketAddress.of(socket));
    } catch (IOException e) {
      channel.close();
      throw new IOException(
          "No host answers on the control socket " + socket + " (" + e.getMessage() + ")", e);
    }
    ControlSocket controlSocket = new ControlSocket(channel, beatPeriod, onMessage, onClosed);
    controlSocket.send(Verb.HELLO, environment.get(TOKEN_VARIABLE));
    controlSocket.writer.start();
    daemon("mesh-lifeline-read", controlSocket::read).start();
    return Optional.of(controlSocket);
  }

  static Thread daemon(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }

  /**
   * Queues a message without blocking. Thread-safe; messages are sent in call order. Text that
   * exceeds one line is truncated and marked. {@link Verb#CLUSTER} messages are neither truncated
   * nor subject to the queue's capacity.
   *
   * @return false if the message is dropped, because the socket is closed or 1,000 messages are
   *     already queued (a frozen host reads nothing)
   * @throws IllegalArgumentException if {@link Verb#CLUSTER} does not fit one line
   */
  public boolean send(Verb verb, String text) {
    ControlMessage message =
        verb == Verb.CLUSTER
            ? new ControlMessage(verb, text)
            : ControlMessage.truncated(verb, text);
    boolean hasRoom = queue.size() < CAPACITY || verb == Verb.CLUSTER;
    return !broken && hasRoom && queue.offer(() -> write(message));
  }

  /**
   * Blocks until all queued messages are written. Returns false on a timeout or a broken socket.
   */
  public boolean flush(Duration limit) {
    CountDownLatch written = new CountDownLatch(1);
    queue.add(written::countDown);
    try {
      return written.await(limit.toNanos(), TimeUnit.NANOSECONDS) && !broken;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void read() {
    ByteBuffer buffer = ByteBuffer.allocate(ControlMessage.MAXIMUM_LINE_BYTES + 1);
    try {
      while (buffer.hasRemaining() && channel.read(buffer) >= 0) {
        buffer.flip();
        deliverLines(buffer);
        buffer.compact();
      }
    } catch (IOException | IllegalArgumentException unusable) {
      // A broken connection or an invalid message counts as the loss of the host.
    } finally {
      broken = true;
      writer.interrupt();
      close();
      onClosed.run();
    }
  }

  private void deliverLines(ByteBuffer buffer) {
    int begin = buffer.position();
    for (int at = begin; at < buffer.limit(); at++) {
      if (buffer.get(at) == '\n') {
        String line = StandardCharsets.UTF_8.decode(buffer.slice(begin, at - begin)).toString();
        begin = at + 1;
        buffer.position(begin);
        onMessage.accept(ControlMessage.decode(line));
      }
    }
  }

  /** Writes queued messages, and a heartbeat whenever one is due. */
  private void writeAll() {
    long beats = 0;
    long nextBeat = System.nanoTime();
    try {
      while (!broken) {
        Runnable work = queue.poll(nextBeat - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (work != null) {
          work.run();
        }
        if (System.nanoTime() - nextBeat >= 0) {
          write(new ControlMessage(Verb.BEAT, Long.toString(++beats)));
          nextBeat = System.nanoTime() + beatNanos;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void write(ControlMessage message) {
    ByteBuffer line = ByteBuffer.wrap((message.encode() + '\n').getBytes(StandardCharsets.UTF_8));
    try {
      while (!broken && line.hasRemaining()) {
        channel.write(line);
      }
    } catch (IOException e) {
      broken = true;
      close();
    }
  }

  /** Closes the channel. The reader thread notices that, and reports it. */
  private void close() {
    try {
      channel.close();
    } catch (IOException alreadyGone) {
      // Nothing else is to be done.
    }
  }
}
