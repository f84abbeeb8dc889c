package dev.vertxmesh.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import java.util.concurrent.atomic.AtomicReference;

/** Forwards connections to a server of the test, and disturbs the next transaction. */
final class CommitTrap implements AutoCloseable {

  /** Where a connection is cut. Neither side learns of it. */
  enum Cut {
    BEFORE_BEGIN,
    BEFORE_COMMIT,
    BEFORE_ANSWER
  }

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final NetClient client = vertx.createNetClient();
  private final AtomicReference<Cut> armed = new AtomicReference<>();
  private final Promise<Runnable> sprung = Promise.promise();
  private final int port;

  CommitTrap(int serverPort) {
    port =
        vertx
            // Each request of the tests then arrives in one piece.
            .createNetServer(new NetServerOptions().setReceiveBufferSize(1 << 16))
            .connectHandler(
                near -> {
                  near.pause();
                  client
                      .connect(serverPort, "127.0.0.1")
                      .onComplete(far -> forward(near, far), refused -> near.close());
                })
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
  }

  private void forward(NetSocket near, NetSocket far) {
    far.handler(near::write).closeHandler(closed -> near.close());
    near.closeHandler(closed -> far.close()).exceptionHandler(reset -> {});
    near.handler(
        request -> {
          String text = request.toString(ISO_8859_1);
          String sign = armed.get() == Cut.BEFORE_BEGIN ? "BEGIN" : "COMMIT(?!TED)";
          Cut cut = text.matches("(?s).*" + sign + ".*") ? armed.getAndSet(null) : null;
          if (cut == null) {
            far.write(request);
            return;
          }
          int end =
              switch (cut) {
                case BEFORE_BEGIN -> 0;
                case BEFORE_COMMIT -> text.lastIndexOf("COMMIT");
                case BEFORE_ANSWER -> request.length();
              };
          Buffer held = request.getBuffer(end, request.length());
          far.handler(lost -> {}).closeHandler(unseen -> {}).write(request.getBuffer(0, end));
          near.handler(held::appendBuffer).closeHandler(unseen -> {});
          sprung.complete(() -> far.write(held).otherwiseEmpty().await());
        });
    near.resume();
  }

  int port() {
    return port;
  }

  /** Completes at the cut, with what delivers the rest of the requests to the server. */
  Future<Runnable> arm(Cut cut) {
    armed.set(cut);
    return sprung.future();
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
