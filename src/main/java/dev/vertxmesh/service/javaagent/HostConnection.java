package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.ReplicaMessages.AgentOptions;
import dev.vertxmesh.runtime.process.ControlSocket;
import dev.vertxmesh.runtime.process.LogRotation;
import dev.vertxmesh.settings.DurationText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The connection of a replica to its host. When that closes, the replica is detached: it rotates
 * its own logs and reconnects, until a host adopts it or the detached timeout has passed.
 */
final class HostConnection {

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);
  private static final List<String> LOGS = List.of("/proc/self/fd/1", "/proc/self/fd/2");

  private final AgentOptions options;
  private final Consumer<ControlMessage> onMessage;
  private final Supplier<List<ControlMessage>> greeting;
  private final Consumer<String> onAbandoned;
  private Optional<ControlSocket> socket = Optional.empty();
  private volatile Duration timeout;
  private volatile boolean detached;
  private volatile boolean outlivedParent;
  private volatile long detachedAt;

  /**
   * Creates the connection without opening it.
   *
   * @param greeting the messages to send on each connection after the first; must take no lock
   * @param onAbandoned receives the reason once no host is expected any more, and may block
   */
  HostConnection(
      AgentOptions options,
      Consumer<ControlMessage> onMessage,
      Supplier<List<ControlMessage>> greeting,
      Consumer<String> onAbandoned) {
    this.options = options;
    this.onMessage = onMessage;
    this.greeting = greeting;
    this.onAbandoned = onAbandoned;
    this.timeout = options.detachedTimeout();
  }

  /** Connects for the first time. Returns false if there is no host, and none is expected. */
  boolean open() {
    if (tryConnect()) {
      return true;
    }
    if (timeout.isZero()) {
      return false;
    }
    Daemons.start("mesh-reconnect", this::awaitHost);
    return true;
  }

  /**
   * Notes that a host has accepted this replica. {@code nextTimeout} is how long to wait for
   * another host if this one is lost.
   */
  void onAdopted(Duration nextTimeout) {
    timeout = nextTimeout;
    detached = false;
  }

  /**
   * Whether the replica has no host now. Being connected is not enough, because the host may refuse
   * it.
   */
  boolean isDetached() {
    return detached;
  }

  /** Whether the replica has ever waited for a new host, which would need a report of its exit. */
  boolean hasOutlivedParent() {
    return outlivedParent;
  }

  /** Drops the message if no host is connected. */
  void send(Verb verb, String text) {
    socket().ifPresent(open -> open.send(verb, text));
  }

  /** Returns whether all messages were written to a host within the limit. */
  boolean flush(Duration limit) {
    return !detached && socket().filter(open -> open.flush(limit)).isPresent();
  }

  /**
   * Returns the control socket, if there is one. Waits while a connection is being made, so that
   * its first message can be answered.
   */
  private synchronized Optional<ControlSocket> socket() {
    return socket;
  }

  private synchronized boolean tryConnect() {
    try {
      socket =
          ControlSocket.fromEnvironment(
              System.getenv(), options.beat(), onMessage, this::awaitHost);
    } catch (IOException | RuntimeException noHost) {
      return false;
    }
    if (outlivedParent) {
      greeting.get().forEach(message -> send(message.verb(), message.text()));
    }
    return true;
  }

  /**
   * Tries to reconnect until the detached timeout expires. It blocks the thread of the closed
   * socket, which has no other work.
   */
  private void awaitHost() {
    if (!detached) {
      detachedAt = System.nanoTime();
    }
    detached = true;
    while (Duration.ofNanos(System.nanoTime() - detachedAt).compareTo(timeout) < 0) {
      outlivedParent = true;
      rotateLogs();
      Daemons.pause(RETRY_INTERVAL);
      if (tryConnect()) {
        return;
      }
    }
    onAbandoned.accept(
        timeout.isZero()
            ? "its host has gone"
            : "its host has gone, and none has adopted it within "
                + DurationText.formatForDisplay(timeout));
  }

  private void rotateLogs() {
    for (String descriptor : LOGS) {
      try {
        LogRotation.rotate(Path.of(descriptor).toRealPath(), options.logLimit(), length -> {});
      } catch (IOException | RuntimeException | OutOfMemoryError failure) {
        // The application owns the logs, and there is no host to notify. The next round tries
        // again.
      }
    }
  }
}
