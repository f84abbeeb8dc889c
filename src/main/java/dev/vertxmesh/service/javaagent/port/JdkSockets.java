package dev.vertxmesh.service.javaagent.port;

import dev.vertxmesh.service.javaagent.boot.Hooks;
import java.io.FileDescriptor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolFamily;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.util.List;

/** Manages the server sockets of the JDK: channels, asynchronous channels and plain ones. */
public final class JdkSockets implements Hooks.Sockets {

  /**
   * Management and clustering libraries. Their ports identify a single JVM, and they search for a
   * free one, so their sockets are not managed.
   */
  private static final List<String> PEERS =
      List.of("sun.rmi.", "com.hazelcast.", "org.jgroups.", "org.apache.ignite.");

  private static final String AGENT_LAUNCHER = "sun.instrument.InstrumentationImpl";

  private final Ports ports;
  private final Conversations conversations;
  private final boolean minimal;

  /** Throws a {@link LinkageError} on a JDK whose sockets the agent does not know. */
  public JdkSockets(Ports ports, Conversations conversations, boolean minimal) {
    Natives.require();
    this.ports = ports;
    this.minimal = minimal;
    this.conversations = conversations;
  }

  @Override
  public void bind(ProtocolFamily family, FileDescriptor socket, InetSocketAddress address)
      throws IOException {
    List<String> callers = callers();
    if (!isApplicationServer(callers)) {
      Natives.bind(family, socket, address);
      return;
    }
    Listener listener = new JdkListener(family, socket, address);
    listener.auxiliary = callers.contains(AGENT_LAUNCHER);
    try {
      listener.bind(ports.prepare(listener));
    } catch (IOException failure) {
      ports.onBindFailure(listener, failure);
      throw failure;
    }
  }

  private static List<String> callers() {
    return StackWalker.getInstance()
        .walk(frames -> frames.map(StackWalker.StackFrame::getClassName).toList());
  }

  private static boolean isApplicationServer(List<String> callers) {
    return !callers.contains(Socket.class.getName())
        && callers.stream().noneMatch(type -> PEERS.stream().anyMatch(type::startsWith));
  }

  @Override
  public InetSocketAddress destination(InetSocketAddress address) {
    return ports.destination(address);
  }

  @Override
  public void bindDatagram(ProtocolFamily family, FileDescriptor socket, InetSocketAddress address)
      throws IOException {
    try {
      Natives.bind(family, socket, address);
      if (address.getPort() != 0 && isApplicationServer(callers())) {
        ports.onDatagramBound();
      }
    } catch (IOException failure) {
      if (address.getPort() != 0 && isApplicationServer(callers())) {
        ports.onDatagramRefused(address, failure);
      }
      throw failure;
    }
  }

  @Override
  public void listen(FileDescriptor socket, int backlog) throws IOException {
    Listener listener = ports.listener(socket);
    try {
      Natives.listen(socket, backlog);
      if (listener != null) {
        listener.onListening(backlog);
        ports.openIfDue(listener);
      }
    } catch (IOException failure) {
      if (listener != null) {
        ports.onBindFailure(listener, failure);
      }
      throw failure;
    }
  }

  @Override
  public InetSocketAddress localAddress(FileDescriptor socket) throws IOException {
    Listener listener = ports.listener(socket);
    return listener != null && listener.wasHeld ? listener.wanted : Natives.localAddress(socket);
  }

  @Override
  public int accept(FileDescriptor socket, FileDescriptor accepted, InetSocketAddress[] peer)
      throws IOException {
    Listener listener = ports.listener(socket);
    if (listener == null) {
      return Natives.accept(socket, accepted, peer);
    }
    while (true) {
      int moves;
      synchronized (listener) {
        moves = listener.rebindCount;
      }
      try {
        int result = Natives.accept(socket, accepted, peer);
        if (result > 0) {
          listener.onAccept(peer[0]);
          if (!listener.observed && !listener.auxiliary) {
            track(accepted, peer[0], listener);
          }
        }
        return result;
      } catch (IOException failure) {
        if (listener.rebindCount == moves) {
          throw failure;
        }
      }
    }
  }

  private void track(FileDescriptor accepted, InetSocketAddress peer, Listener listener) {
    if (!minimal) {
      Hooks.followTraffic();
      conversations.add(accepted, peer, listener);
    } else if (listener.hasFixedPort()) {
      conversations.unobserved().add(accepted);
    }
  }

  @Override
  public long onRead(
      FileDescriptor socket, long bytes, long address, int length, boolean vectored) {
    return conversations.onRead(socket, bytes, address, length, vectored);
  }

  @Override
  public void onWritten(
      FileDescriptor socket, long bytes, long address, int length, boolean vectored) {
    conversations.onWritten(socket, bytes, address, length, vectored);
  }

  @Override
  public long write(FileDescriptor socket, long address, int length, boolean vectored)
      throws IOException {
    return conversations.write(socket, address, length, vectored);
  }

  @Override
  public void onClose(FileDescriptor socket) {
    conversations.remove(socket);
    Listener listener = ports.listener(socket);
    if (listener != null) {
      ports.onClose(listener);
    }
  }

  private static final class JdkListener extends Listener {
    private final ProtocolFamily family;

    JdkListener(ProtocolFamily family, FileDescriptor socket, InetSocketAddress wanted) {
      super(socket, wanted);
      this.family = family;
    }

    @Override
    protected void bind(InetSocketAddress address) throws IOException {
      Natives.bind(family, socket, address);
    }

    /**
     * Stops listening, and substitutes an idle socket, because the application's accept would fail
     * on the withdrawn one.
     */
    @Override
    protected synchronized boolean withdraw() throws IOException {
      try (SocketChannel spare = SocketChannel.open()) {
        spare.configureBlocking(false);
        FileDescriptor idle = Natives.descriptor(spare);
        Natives.bind(null, idle, PRIVATE);
        Natives.listen(idle, 1);
        boolean wasListening = super.withdraw();
        if (wasListening) {
          Natives.replace(socket, idle);
        }
        return wasListening;
      }
    }
  }
}
