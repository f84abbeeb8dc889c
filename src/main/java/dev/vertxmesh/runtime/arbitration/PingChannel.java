package dev.vertxmesh.runtime.arbitration;

import io.vertx.core.Future;
import java.util.function.Consumer;

/** Carries the pings of one application. All calls and results are on the loop of its quorum. */
public interface PingChannel {

  /** Starts receiving, or registers this JVM again after the cluster has lost its address. */
  Future<Void> listen(Consumer<Ping> receiver);

  /** Sends a ping, which may be lost. */
  void send(String node, Ping ping);

  Future<Void> close();
}
