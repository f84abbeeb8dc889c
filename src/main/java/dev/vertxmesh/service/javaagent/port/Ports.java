package dev.vertxmesh.service.javaagent.port;

import dev.vertxmesh.service.serving.PortBookings;
import java.io.FileDescriptor;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The listening sockets of the application, on whichever transport. Safe from any thread. */
public final class Ports {

  private static final int MAX_LISTED = 100;

  private final String mesh;
  private final Path temporary;
  private final Consumer<Throwable> onBindFailure;
  private final Consumer<String> warn;
  private volatile boolean lacksDatagramPort;
  private final Map<FileDescriptor, Listener> sockets = new ConcurrentHashMap<>();
  private final BooleanSupplier shouldHold;
  private volatile boolean opened;

  /**
   * Creates the ports of one replica.
   *
   * @param temporary the host's directory for temporary files, which has the port bookings
   * @param shouldHold whether a socket that is bound now gets no traffic until {@link #open}
   */
  public Ports(
      String mesh,
      Path temporary,
      BooleanSupplier shouldHold,
      Consumer<Throwable> onBindFailure,
      Consumer<String> warn) {
    this.mesh = mesh;
    this.temporary = temporary;
    this.shouldHold = shouldHold;
    this.onBindFailure = onBindFailure;
    this.warn = warn;
  }

  /**
   * Prepares a socket for its bind, and returns the address to bind it to. Either {@link
   * Listener#onListening} or {@link #onBindFailure} must follow, and at last {@link #onClose}.
   *
   * @throws IOException if the port is taken
   */
  public InetSocketAddress prepare(Listener listener) throws IOException {
    sockets.put(listener.socket, listener);
    if (!listener.hasFixedPort()) {
      return listener.wanted;
    }
    listener.reusesPort = Natives.reusesPort(listener.socket);
    Optional<Listener> earlier =
        listeners().stream().filter(other -> other.wanted.equals(listener.wanted)).findAny();
    boolean duplicate = earlier.isPresent() && !(earlier.get().reusesPort && listener.reusesPort);
    earlier.ifPresent(listener::shareProbesWith);
    boolean holding = !opened && !listener.auxiliary && shouldHold.getAsBoolean();
    if (duplicate && holding) {
      throw new BindException("Address already in use");
    }
    // Without a booking the socket is exclusive, so the kernel reports any conflict.
    listener.shared = !duplicate && book(listener.port());
    if (holding && canHold()) {
      listener.hold();
      return Listener.PRIVATE;
    }
    if (listener.shared) {
      Natives.reusePort(listener.socket);
    }
    return listener.wanted;
  }

  private boolean book(int port) {
    // An interrupt would close the file, and with it every booking of this port.
    boolean interrupted = Thread.interrupted();
    try {
      return PortBookings.book(temporary, port, mesh);
    } catch (IOException | RuntimeException failure) {
      warn.accept("Cannot book port " + port + ", so no other replica can share it: " + failure);
      return false;
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Tests on a spare socket whether the kernel allows rebinding, as Linux does. */
  private boolean canHold() {
    try (SocketChannel spare = SocketChannel.open()) {
      FileDescriptor socket = Natives.descriptor(spare);
      for (int round = 0; round < 2; round++) {
        Natives.bind(null, socket, Listener.PRIVATE);
        Natives.listen(socket, 1);
        Natives.stopListening(socket);
      }
      return true;
    } catch (IOException unsupported) {
      warn.accept("On this system a replica gets traffic before it is ready");
      return false;
    }
  }

  public void onBindFailure(Listener listener, Throwable failure) {
    onClose(listener);
    reportBindFailure("TCP", listener.wanted, failure);
  }

  void onDatagramRefused(InetSocketAddress address, Throwable failure) {
    lacksDatagramPort = true;
    reportBindFailure("UDP", address, failure);
  }

  void onDatagramBound() {
    lacksDatagramPort = false;
  }

  /** Whether the latest attempt to bind a fixed UDP port has failed. */
  public boolean lacksDatagramPort() {
    return lacksDatagramPort;
  }

  private void reportBindFailure(String protocol, InetSocketAddress address, Throwable failure) {
    if (address.getPort() != 0) {
      onBindFailure.accept(bindException(protocol, address, failure));
    }
  }

  private static BindException bindException(
      String protocol, InetSocketAddress address, Throwable failure) {
    String host = address.getAddress().isAnyLocalAddress() ? "" : " of " + address.getHostString();
    BindException bindException =
        new BindException(
            "cannot bind %s port %s%s: %s%s"
                .formatted(
                    protocol,
                    address.getPort(),
                    host,
                    failure.getMessage(),
                    PortBookings.describeHolder(address.getPort())));
    bindException.setStackTrace(failure.getStackTrace());
    return bindException;
  }

  public void onClose(Listener listener) {
    if (sockets.remove(listener.socket, listener)) {
      listener.onClose();
      if (listener.shared) {
        PortBookings.release(listener.wanted.getPort());
      }
    }
  }

  /**
   * Notes that the agent observes the requests on a port directly, and need not infer them from
   * socket traffic.
   */
  public void markObserved(int port) {
    listeners().stream()
        .filter(listener -> listener.port() == port)
        .forEach(listener -> listener.observed = true);
  }

  /**
   * Redirects a connection to a held socket's private address, so that a starting application can
   * call itself.
   */
  InetSocketAddress destination(InetSocketAddress address) {
    return opened
        ? address
        : listeners().stream()
            .flatMap(listener -> listener.heldAddressFor(address).stream())
            .findFirst()
            .orElse(address);
  }

  Listener listener(FileDescriptor socket) {
    return sockets.get(socket);
  }

  /** The sockets that listen, held or open. */
  public List<Listener> listeners() {
    return sockets.values().stream().filter(one -> one.isListening() && !one.auxiliary).toList();
  }

  public List<Integer> numbers() {
    return listeners().stream().map(Listener::port).distinct().sorted().limit(MAX_LISTED).toList();
  }

  /** Whether a connection from {@code peer} is this replica's own health probe. */
  public boolean isProbe(InetSocketAddress peer) {
    return sockets.values().stream().anyMatch(listener -> listener.isProbe(peer));
  }

  /** Moves the held sockets to their public ports. Sockets bound later are not held. */
  public void open() throws IOException {
    opened = true;
    for (Listener listener : listeners()) {
      open(listener);
    }
  }

  /**
   * Opens a new listener if the other sockets were opened meanwhile. Call it after {@link
   * Listener#onListening}.
   */
  public void openIfDue(Listener listener) throws IOException {
    if (opened) {
      open(listener);
    }
  }

  private static void open(Listener listener) throws IOException {
    try {
      if (listener.isHeld()) {
        listener.open();
      }
    } catch (IOException bindFailure) {
      throw bindException("TCP", listener.wanted, bindFailure);
    }
  }

  /**
   * Stops listening on the fixed ports. Ephemeral ports stay open, because requests in flight may
   * need them, for example for an event bus.
   */
  public void withdraw() {
    for (Listener listener : listeners()) {
      try {
        if (listener.hasFixedPort()) {
          listener.withdraw();
        }
      } catch (IOException failure) {
        warn.accept("Cannot close port " + listener.port() + " before the stop: " + failure);
      }
    }
  }
}
