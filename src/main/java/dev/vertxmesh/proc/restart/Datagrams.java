package dev.vertxmesh.proc.restart;

import io.netty.channel.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.datagram.DatagramSocket;
import java.lang.ref.WeakReference;
import java.util.concurrent.TimeUnit;

/** The UDP socket of one instance, and its event loop. */
record Datagrams(long incarnation, WeakReference<DatagramSocket> socket, EventLoop loop) {
  /** Completes when its port is free. */
  Future<?> close() {
    DatagramSocket open = socket.get();
    if (open == null) {
      return Future.succeededFuture();
    }
    Promise<Void> free = Promise.promise();
    Runnable report = free::complete;
    // The JDK frees the port at the next selection, and Netty selects before a scheduled task.
    open.close()
        .onComplete(
            closed -> {
              var unused = loop.schedule(report, 1, TimeUnit.NANOSECONDS);
            });
    return free.future();
  }
}
