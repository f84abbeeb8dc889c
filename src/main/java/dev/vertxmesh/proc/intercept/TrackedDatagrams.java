package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.restart.Receiver;
import io.netty.channel.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.datagram.DatagramSocket;

/** Moves a UDP port to a successor. Two instances cannot share it, as they do a TCP port. */
final class TrackedDatagrams {

  private TrackedDatagrams() {}

  static Object proxy(Vertx vertx, DatagramSocket socket, Receiver owner) {
    EventLoop loop = Contexts.eventLoopOf(vertx.getOrCreateContext());
    return Proxies.of(
        socket,
        (method, arguments) -> {
          if (!method.getName().equals("listen")) {
            return method.invoke(socket, arguments);
          }
          int port = (int) arguments[0];
          Future<?> freed = owner.takeDatagramPort(port, socket, loop);
          return freed.isComplete()
              ? method.invoke(socket, arguments)
              : Contexts.<Object>future(
                      vertx.getOrCreateContext(), free -> freed.onComplete(done -> free.complete()))
                  .compose(free -> socket.listen(port, (String) arguments[1]));
        });
  }
}
