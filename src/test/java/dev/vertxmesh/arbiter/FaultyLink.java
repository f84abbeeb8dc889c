package dev.vertxmesh.arbiter;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Forwards connections to a server of the test, and can delay, hang, close or refuse them. */
final class FaultyLink implements AutoCloseable {

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final NetClient client = vertx.createNetClient();
  private final Set<NetSocket> open = ConcurrentHashMap.newKeySet();
  private final Set<NetSocket> hung = ConcurrentHashMap.newKeySet();
  private final Set<NetSocket> servers = ConcurrentHashMap.newKeySet();
  private final int port;
  private volatile boolean down;
  private volatile Duration loginDelay = Duration.ZERO;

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
    vertx
        .timer(loginDelay.toMillis() + 1)
        .compose(delayed -> client.connect(serverPort, "127.0.0.1"))
        .onComplete(far -> forward(near, far), refused -> near.close());
  }

  private void forward(NetSocket near, NetSocket far) {
    servers.add(far);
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

  /** The present connections keep their answers back until {@link #deliverAnswers}. */
  void holdAnswers() {
    servers.forEach(NetSocket::pause);
  }

  void deliverAnswers() {
    servers.forEach(NetSocket::resume);
  }

  /** New connections reach the server only after that time. */
  void delayLogins(Duration delay) {
    loginDelay = delay;
  }

  void closeConnections() {
    Future.join(open.stream().map(NetSocket::close).toList()).await();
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
