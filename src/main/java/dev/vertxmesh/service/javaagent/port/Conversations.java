package dev.vertxmesh.service.javaagent.port;

import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.service.serving.Shedding;
import java.io.FileDescriptor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Tracks the accepted connections of servers that are not built on Netty, to record and drain their
 * requests. Thread-safe.
 */
public final class Conversations {

  /** The result of a read or a write after which the JDK waits for the socket, and tries again. */
  private static final int UNAVAILABLE = -2;

  private final Map<FileDescriptor, Conversation> open = new ConcurrentHashMap<>();
  private final Map<Integer, List<Conversation>> byPeerPort = new ConcurrentHashMap<>();
  private final Set<Object> unobserved = ConcurrentHashMap.newKeySet();
  private final Shedding shedding = new Shedding();
  private final Recorder recorder;
  private final Consumer<String> warn;
  private int polls;

  public Conversations(Recorder recorder, Consumer<String> warn) {
    this.recorder = recorder;
    this.warn = warn;
  }

  public Shedding shedding() {
    return shedding;
  }

  /**
   * The open connections of a minimal agent, on any transport. Their requests are unknown, so a
   * drain waits until they are closed.
   */
  public Set<Object> unobserved() {
    return unobserved;
  }

  void add(FileDescriptor socket, InetSocketAddress peer, Listener listener) {
    Conversation conversation = new Conversation(socket, peer, listener, recorder, shedding);
    open.put(socket, conversation);
    index(conversation);
  }

  private void index(Conversation conversation) {
    byPeerPort.merge(
        conversation.peer.getPort(),
        List.of(conversation),
        (others, entry) -> Stream.concat(others.stream(), entry.stream()).toList());
  }

  private void removeFromIndex(Conversation conversation, int peerPort) {
    byPeerPort.computeIfPresent(
        peerPort,
        (port, all) ->
            all.size() == 1 ? null : all.stream().filter(entry -> entry != conversation).toList());
  }

  void remove(FileDescriptor socket) {
    unobserved.remove(socket);
    Conversation closed = open.remove(socket);
    if (closed != null) {
      removeFromIndex(closed, closed.peer.getPort());
      try {
        closed.onClose();
      } catch (RuntimeException | LinkageError failure) {
        onFailure(closed, failure);
      }
    }
  }

  /**
   * Finds a connection by the client's port and address. Returns null unless exactly one matches.
   */
  public Conversation of(int peerPort, Supplier<String> peerAddress) {
    List<Conversation> found = byPeerPort.getOrDefault(peerPort, List.of());
    if (found.size() > 1) {
      // Jetty puts an IPv6 address in brackets.
      String address = peerAddress.get().replace("[", "").replace("]", "");
      found =
          found.stream()
              .filter(entry -> entry.peer.getAddress().getHostAddress().equals(address))
              .toList();
    }
    return found.size() == 1 ? found.get(0) : null;
  }

  /** Observes a read into {@link Memory}, and returns the result that the JDK gets. */
  long onRead(FileDescriptor socket, long bytes, long address, int length, boolean vectored) {
    Conversation conversation = open.get(socket);
    if (conversation == null) {
      return bytes;
    }
    int peerPort = conversation.peer.getPort();
    try {
      long admitted = conversation.onRead(new Memory(address, length, vectored), bytes);
      return admitted > 0 ? admitted : UNAVAILABLE;
    } catch (RuntimeException | LinkageError | StackOverflowError failure) {
      onFailure(conversation, failure);
      return bytes;
    } finally {
      if (conversation.peer.getPort() != peerPort) {
        removeFromIndex(conversation, peerPort);
        index(conversation);
      }
    }
  }

  /** Observes a write from {@link Memory}. {@code address} is 0 for bytes from a file. */
  void onWritten(FileDescriptor socket, long bytes, long address, int length, boolean vectored) {
    Conversation conversation = open.get(socket);
    if (conversation != null) {
      try {
        conversation.onWritten(address == 0 ? null : new Memory(address, length, vectored), bytes);
      } catch (RuntimeException | LinkageError | StackOverflowError failure) {
        onFailure(conversation, failure);
      }
    }
  }

  /**
   * Performs the server's write if it completes the head of the connection's last response, as
   * {@link LastResponse} describes. Otherwise returns 0.
   */
  long write(FileDescriptor socket, long address, int length, boolean vectored) throws IOException {
    Conversation conversation = open.get(socket);
    if (conversation == null) {
      return 0;
    }
    try {
      LastResponse last = conversation.takeOver(address, length, vectored);
      if (last == null) {
        return 0;
      }
      long written = last.write(new SocketWrite(socket, new Memory(address, length, vectored)));
      if (written == 0) {
        return UNAVAILABLE;
      }
      onWritten(socket, written, address, length, vectored);
      return written;
    } catch (RuntimeException | LinkageError | OutOfMemoryError failure) {
      warn.accept("The agent cannot ask a client to close its connection: " + failure);
      return 0;
    }
  }

  private void onFailure(Conversation conversation, Throwable failure) {
    warn.accept("The agent cannot read the requests of a connection: " + failure);
    conversation.giveUp();
  }

  /**
   * Advances the drain, and returns whether all requests are answered and all clients are
   * disconnected or idle. A client that keeps sending requests is left to the application's own
   * shutdown. Must be called from a single thread.
   *
   * @param lingerPolls the number of polls without traffic after which a connection is idle
   */
  public boolean poll(int lingerPolls) {
    boolean lingerElapsed = ++polls > lingerPolls + 1;
    boolean drained = unobserved.isEmpty();
    for (Conversation conversation : open.values()) {
      drained &= conversation.poll(lingerPolls, lingerElapsed);
    }
    return drained;
  }

  public int openRequests() {
    return open.values().stream().mapToInt(Conversation::openRequests).sum();
  }
}
