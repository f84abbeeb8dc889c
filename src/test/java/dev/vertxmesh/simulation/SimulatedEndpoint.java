package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.LatestControllers;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Dispatches and rejects requests as {@link dev.vertxmesh.protocol.ActionConsumer} does. */
final class SimulatedEndpoint implements Endpoint {

  private final SimulatedTransport transport;
  private final String address;
  private final Map<Action, Route<?>> routes = new EnumMap<>(Action.class);
  private final LatestControllers controllers = new LatestControllers();
  private Context context;
  private boolean open;

  private record Route<T>(Class<T> type, Function<T, Future<?>> handler) {}

  SimulatedEndpoint(SimulatedTransport transport, String address) {
    this.transport = transport;
    this.address = address;
  }

  SimulatedTransport transport() {
    return transport;
  }

  Context context() {
    return context;
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public <T> Endpoint on(Action action, Class<T> type, Function<T, Future<?>> handler) {
    routes.put(action, new Route<>(type, handler));
    return this;
  }

  @Override
  public Future<Void> open() {
    open = true;
    context = transport.jvm().context();
    context.onClose(this::close);
    transport.network().register(this);
    Promise<Void> registered = Promise.promise();
    context.execute(registered::complete);
    return registered.future();
  }

  @Override
  public Future<Void> reopen() {
    return Future.succeededFuture();
  }

  @Override
  public Future<Void> close() {
    if (open) {
      open = false;
      transport.network().unregister(this);
    }
    return Future.succeededFuture();
  }

  /** A request that arrives after the endpoint was closed is lost, as on the event bus. */
  void receive(Action action, Object body, long takeovers, Handler<AsyncResult<?>> reply) {
    if (open) {
      transport
          .network()
          .onReceived
          .apply(
              new Network.Request(address, action, body, () -> dispatch(action, body, takeovers)))
          .onComplete(
              done ->
                  reply.handle(
                      done.succeeded() ? done : Future.failedFuture(rejection(done.cause()))));
    }
  }

  private Future<?> dispatch(Action action, Object body, long takeovers) {
    Route<?> route = routes.get(action);
    if (route == null) {
      String known = routes.keySet().stream().map(Action::text).collect(Collectors.joining(", "));
      return Future.failedFuture(
          ErrorCode.BAD_REQUEST.because(
              "the message asks for '" + action.text() + "'; known here: " + known));
    }
    try {
      return handle(route, body, takeovers);
    } catch (RuntimeException failure) {
      return Future.failedFuture(failure);
    }
  }

  private <T> Future<?> handle(Route<T> route, Object body, long takeovers) {
    Class<T> type = route.type();
    T request =
        type.isInstance(body)
            ? type.cast(body)
            : Json.read(type, body instanceof JsonObject ? body : Json.toJson(body));
    controllers.require(request, takeovers == 0 ? null : Long.toString(takeovers));
    return route.handler().apply(request);
  }

  private Throwable rejection(Throwable failure) {
    transport.jvm().requireExpected(failure);
    ErrorCode fallback =
        failure instanceof IllegalArgumentException ? ErrorCode.BAD_REQUEST : ErrorCode.FAILED;
    return ErrorCode.of(failure).orElse(fallback).because(String.valueOf(failure.getMessage()));
  }
}
