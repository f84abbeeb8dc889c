package dev.vertxmesh.protocol;

import io.vertx.core.Future;
import java.util.function.Function;

/** The receiving side of a {@link Transport}: one address, with a handler for each action. */
public interface Endpoint {

  String address();

  /** Adds a handler. Its result is the reply; it throws to reject the request. */
  <T> Endpoint on(Action action, Class<T> type, Function<T, Future<?>> handler);

  /** Starts receiving; completes once every node can find the address. */
  Future<Void> open();

  /** Registers the address again, because the cluster may have lost it. */
  Future<Void> reopen();

  Future<Void> close();
}
