package dev.vertxmesh.platform;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Spreads verticles evenly over all event loops. Vert.x's round robin alone does not, because the
 * agents and controllers take turns in it. Thread-safe.
 */
public final class EventLoopShares {

  private final Map<EventLoop, Integer> verticles = new LinkedHashMap<>();

  public EventLoopShares(Vertx vertx) {
    for (EventExecutor loop : ((VertxInternal) vertx).nettyEventLoopGroup()) {
      verticles.put((EventLoop) loop, 0);
    }
  }

  /**
   * Returns a substitute for the context of a verticle, on an event loop with the fewest verticles.
   * Among equals, Vert.x's choice stands. The verticle counts until it is undeployed.
   */
  public Context place(Context given) {
    if (!given.isEventLoopContext()) {
      return given;
    }
    EventLoop loop = take(Contexts.eventLoopOf(given));
    CloseHooks.onClose(given, () -> count(loop, -1));
    return ((ContextInternal) given).toBuilder().withEventLoop(loop).build();
  }

  private synchronized EventLoop take(EventLoop preferred) {
    EventLoop best = preferred;
    for (Map.Entry<EventLoop, Integer> loop : verticles.entrySet()) {
      if (loop.getValue() < verticles.get(best)) {
        best = loop.getKey();
      }
    }
    count(best, 1);
    return best;
  }

  private synchronized void count(EventLoop loop, int change) {
    verticles.put(loop, verticles.get(loop) + change);
  }
}
