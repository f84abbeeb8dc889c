package dev.vertxmesh.javaagent.netty;

import dev.vertxmesh.serving.Call;
import java.time.Duration;
import java.util.function.Consumer;

/** What a connection speaks. Confined to its event loop, unless a method says otherwise. */
interface Protocol {

  /** Returns the request that begins with the message; usually null. */
  default Call onRead(Object message) {
    return null;
  }

  default void onWrite(Object message) {}

  /** See {@link NettyHooks#withCall}. */
  default void withCall(int stream, Consumer<Call> action, Runnable answered) {}

  /** Another protocol takes over. */
  default void onUpgrade() {}

  default void onClose() {}

  /** Whether it was in use since the last call, in which {@code traffic} passed the handler. */
  default boolean pollUse(boolean traffic) {
    return traffic;
  }

  /** From any thread, and then only approximate. */
  int openRequests();

  /**
   * Called in each round of a drain: tells the client to leave, if the protocol can.
   *
   * @param idle whether nothing was open, read or written for the time of the linger
   * @param lingered whether the drain of this connection has lasted that long
   * @return whether to close the connection now
   */
  boolean drain(boolean idle, boolean lingered, Duration left);
}
