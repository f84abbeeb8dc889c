package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.serving.Call;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Records and drains the requests of one connection in one protocol. Confined to its event loop,
 * unless a method says otherwise.
 */
interface Protocol {

  /** Returns the request that begins with the message; usually null. */
  default Call onRead(Object message) {
    return null;
  }

  default void onWrite(Object message) {}

  /** See {@link NettyHooks#withCall}. */
  default void withCall(int stream, Consumer<Call> action, Runnable answered) {}

  /** Called when the connection switches to another protocol. */
  default void onUpgrade() {}

  default void onClose() {}

  /**
   * Whether the connection was used since the last call. {@code traffic} says whether any data has
   * passed the handler in that time.
   */
  default boolean pollUse(boolean traffic) {
    return traffic;
  }

  /**
   * Counts the open requests. It may be called from any thread, but is exact only on the event
   * loop.
   */
  int openRequests();

  /**
   * Called in each round of a drain. Asks the client to disconnect, if the protocol supports that.
   *
   * @param idle whether there was no open request and no traffic for the linger period
   * @param lingered whether this connection has been draining for longer than the linger period
   * @return whether to close the connection now
   */
  boolean drain(boolean idle, boolean lingered, Duration left);
}
