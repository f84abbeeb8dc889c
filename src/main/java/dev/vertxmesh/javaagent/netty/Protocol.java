package dev.vertxmesh.javaagent.netty;

import java.time.Duration;

/** What a connection speaks. Confined to its event loop, unless a method says otherwise. */
interface Protocol {

  default void onRead(Object message) {}

  default void onWrite(Object message) {}

  default void onRoute(int stream, String template) {}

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
