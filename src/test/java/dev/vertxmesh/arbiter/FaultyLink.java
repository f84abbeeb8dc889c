package dev.vertxmesh.arbiter;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Forwards connections to a server of the test, and can make them hang or refuse them. */
final class FaultyLink implements AutoCloseable {

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final NetClient client = vertx.createNetClient();
  private final Set<NetSocket> open = ConcurrentHashMap.newKeySet();
  private final Set<NetSocket> hung = ConcurrentHashMap.newKeySet();
  private final int port;
  private volatile boolean down;

  FaultyLink(String loopback, int serverPort) {
    port =
        vertx
            .createNetServer()
            .connectHandler(socket -> accept(socket, serverPort))
            .listen(0, loopback)
            .await()
            .actualPort();
  }

  private void accept(NetSocket near, int serverPort) {
    if (down) {
      near.close();
      return;
    }
    open.add(near);
    near.pause().closeHandler(closed -> open.remove(near));
    client
        .connect(serverPort, "127.0.0.1")
        .onComplete(far -> forward(near, far), refused -> near.close());
  }

  private void forward(NetSocket near, NetSocket far) {
    far.closeHandler(closed -> near.close())
        .handler(
            answer -> {
              if (!hung.contains(near)) {
                near.write(answer);
              }
            });
    near.handler(far::write).endHandler(ended -> far.close()).resume();
  }

  int port() {
    return port;
  }

  /** The present connections lose every answer from now on. New ones work. */
  void loseAnswers() {
    hung.addAll(open);
  }

  boolean hasHungConnection() {
    return open.stream().anyMatch(hung::contains);
  }

  int connections() {
    return open.size();
  }

  /** While the link is down, it closes each new connection. */
  void setDown(boolean down) {
    this.down = down;
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
