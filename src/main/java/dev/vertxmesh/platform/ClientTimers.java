package dev.vertxmesh.platform;

import io.vertx.core.Handler;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * Recognizes the one-shot timers that belong to a client of Vert.x: the timeout of an operation,
 * the reset of a circuit breaker, the expiry of a cached value. Vert.x cancels each with the
 * verticle that happened to be using the client, which breaks that client for all others.
 */
public final class ClientTimers {

  /** Other timers, such as those of RxJava, run a verticle's own code, or repeat for ever. */
  private static final String[] CLIENTS = {
    "io.vertx.core.",
    "io.vertx.sqlclient.impl.pool.",
    "io.vertx.sqlclient.impl.PoolImpl",
    "io.vertx.circuitbreaker.",
    "io.vertx.redis.client.impl.Shared",
    "io.vertx.redis.client.impl.RedisCluster"
  };

  private static final ClassValue<Boolean> OF_CLIENT =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> handler) {
          return isOfClient(handler) && !isRetry(handler);
        }
      };

  private ClientTimers() {}

  /** Whether {@code handler}, which may be null, is that of such a one-shot timer. */
  public static boolean includes(Object handler) {
    return handler != null && OF_CLIENT.get(handler.getClass());
  }

  private static boolean isOfClient(Class<?> handler) {
    return Stream.of(CLIENTS).anyMatch(handler.getName()::startsWith);
  }

  /** The retry of a circuit breaker would run the operation of a stopped verticle. */
  static boolean isRetry(Class<?> handler) {
    return isOfClient(handler)
        && Arrays.stream(handler.getDeclaredFields())
            .anyMatch(captured -> captured.getType() == Handler.class);
  }
}
