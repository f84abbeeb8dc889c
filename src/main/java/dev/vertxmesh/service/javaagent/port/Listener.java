package dev.vertxmesh.service.javaagent.port;

import java.io.FileDescriptor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * One listening socket of the application, managed transparently.
 *
 * <p>A socket that is <i>held</i> listens on a private loopback port, known only to this JVM. To
 * <i>open</i> it, the same socket is bound again, to the requested port, so its selectors keep
 * working. When it is <i>withdrawn</i>, it stops listening on that port but is not closed, because
 * the application would treat a close as a failure.
 */
public abstract class Listener {

  /**
   * The address of a held socket. It is always IPv4 loopback, whatever the JVM prefers, because a
   * socket that was bound to ::1 loses IPv4.
   */
  static final InetSocketAddress PRIVATE = new InetSocketAddress(loopback(), 0);

  final FileDescriptor socket;
  final InetSocketAddress wanted;
  volatile boolean shared;
  volatile boolean observed;
  volatile boolean wasHeld;

  /** Whether the application has set {@code SO_REUSEPORT} itself. */
  volatile boolean reusesPort;

  /** Whether another Java agent opened it, say for metrics: it is shared, and otherwise ignored. */
  volatile boolean auxiliary;

  /**
   * Incremented when the socket is rebound or withdrawn, which can make a concurrent accept fail.
   */
  volatile int rebindCount;

  /** Where the socket really listens; null until it does, and once it is withdrawn or closed. */
  private volatile InetSocketAddress actual;

  /** Bound to the wanted port without listening, while the socket is held. */
  private volatile SocketChannel placeholder;

  private volatile List<Probe> probes = new CopyOnWriteArrayList<>();
  private int backlog;

  Listener(FileDescriptor socket, InetSocketAddress wanted) {
    this.socket = socket;
    this.wanted = wanted;
  }

  /** Creates a listener for a socket that the JDK did not open. */
  protected Listener(int descriptor, InetSocketAddress wanted) throws IOException {
    this(Natives.descriptor(descriptor), wanted);
  }

  private static InetAddress loopback() {
    try {
      return InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    } catch (UnknownHostException wrongLength) {
      throw new AssertionError(wrongLength);
    }
  }

  /** Binds the socket in its own address family. */
  protected abstract void bind(InetSocketAddress address) throws IOException;

  /** Whether the application requested a specific port instead of an ephemeral one. */
  public final boolean hasFixedPort() {
    return wanted.getPort() != 0;
  }

  public final int port() {
    InetSocketAddress bound = actual;
    return hasFixedPort() || bound == null ? wanted.getPort() : bound.getPort();
  }

  /** Whether a connection to {@link #probeAddress} may reach another replica. */
  public final boolean isShared() {
    return shared && !isHeld();
  }

  public final boolean isHeld() {
    return placeholder != null;
  }

  public final boolean isListening() {
    return actual != null;
  }

  /** Returns the address at which a local client can currently reach the socket. */
  public final synchronized InetSocketAddress probeAddress() throws IOException {
    if (actual == null) {
      throw new IOException("it is closed");
    }
    return actual.getAddress().isAnyLocalAddress()
        ? new InetSocketAddress(PRIVATE.getAddress(), actual.getPort())
        : actual;
  }

  /** Shares the probes of another listener on the same address, because either may accept them. */
  final void shareProbesWith(Listener other) {
    probes = other.probes;
  }

  final Probe newProbe() {
    Probe probe = new Probe();
    probes.add(probe);
    return probe;
  }

  /** Watches for the connections of one {@link Prober}. */
  final class Probe {
    private volatile SocketAddress source;
    private volatile CountDownLatch arrived = new CountDownLatch(0);

    void expect(SocketAddress from) {
      // An earlier connection that is accepted now must not count for this one.
      source = null;
      arrived = new CountDownLatch(isShared() ? 1 : 0);
      source = from;
    }

    /** Whether the expected connection went to this socket, and to no other replica. */
    boolean hasArrived() {
      return arrived.getCount() == 0;
    }

    /** As {@link #hasArrived}, but waits for the connection for at most {@code limit}. */
    boolean await(Duration limit) {
      try {
        return arrived.await(limit.toNanos(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        return hasArrived();
      }
    }
  }

  final boolean isProbe(InetSocketAddress peer) {
    return peer != null && probes.stream().anyMatch(probe -> peer.equals(probe.source));
  }

  public final void onAccept(InetSocketAddress peer) {
    for (Probe probe : probes) {
      CountDownLatch arrived = probe.arrived;
      if (peer != null && peer.equals(probe.source)) {
        arrived.countDown();
      }
    }
  }

  /**
   * Returns the private address if the socket is held and {@code address} refers to its public
   * port.
   */
  final Optional<InetSocketAddress> heldAddressFor(InetSocketAddress address) {
    InetSocketAddress now = actual;
    return isHeld() && address.getPort() == wanted.getPort() && isOwn(address.getAddress())
        ? Optional.ofNullable(now)
        : Optional.empty();
  }

  private boolean isOwn(InetAddress address) {
    try {
      return wanted.getAddress().isAnyLocalAddress()
          ? address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null
          : wanted.getAddress().equals(address);
    } catch (SocketException unknown) {
      return false;
    }
  }

  /** Claims the wanted port, and fails as a bind would if it is taken. */
  final void hold() throws IOException {
    SocketChannel claim = SocketChannel.open();
    try {
      claim.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      claim.setOption(StandardSocketOptions.SO_REUSEPORT, shared);
      placeholder = claim.bind(wanted);
      wasHeld = true;
    } finally {
      if (placeholder == null) {
        claim.close();
      }
    }
  }

  public final synchronized void onListening(int queueLength) throws IOException {
    backlog = queueLength;
    actual = Natives.localAddress(socket);
  }

  /** Moves a held socket to the wanted port. */
  protected void open() throws IOException {
    synchronized (this) {
      if (isHeld() && isListening()) {
        rebindCount++;
        Natives.stopListening(socket);
        releasePlaceholder();
        if (shared) {
          Natives.reusePort(socket);
        }
        bind(wanted);
        Natives.listen(socket, backlog);
        actual = Natives.localAddress(socket);
      }
    }
  }

  /**
   * Stops listening. With {@code net.ipv4.tcp_migrate_req=1} the kernel hands the connections that
   * wait in the queue to another replica; otherwise it resets them.
   *
   * @return whether the socket was listening
   */
  protected boolean withdraw() throws IOException {
    synchronized (this) {
      if (!isListening()) {
        return false;
      }
      rebindCount++;
      actual = null;
      Natives.stopListening(socket);
      return true;
    }
  }

  /**
   * Notes that the socket is closing. Must be called before the descriptor can be reused for
   * another socket.
   */
  final synchronized void onClose() {
    actual = null;
    releasePlaceholder();
  }

  private synchronized void releasePlaceholder() {
    SocketChannel claim = placeholder;
    placeholder = null;
    try {
      if (claim != null) {
        claim.close();
      }
    } catch (IOException failure) {
      // The placeholder never listened, so a failure to close it is harmless.
    }
  }
}
