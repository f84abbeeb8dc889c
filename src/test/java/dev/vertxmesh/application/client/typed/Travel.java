package dev.vertxmesh.application.client.typed;

import dev.vertxmesh.application.client.typed.TypedInterface.Operation;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.Payloads;
import io.vertx.core.Vertx;

/** Carries the values of a typed call as the event bus does, within a JVM or between two. */
final class Travel implements AutoCloseable {

  enum Route {
    LOCAL,
    REMOTE,
    /** Between two JVMs, of which the receiving one has an interceptor or a tracer. */
    OBSERVED
  }

  private final Vertx vertx = Vertx.vertx();
  private final Payloads payloads = new Payloads(vertx);

  /** What the method receives for its only argument. */
  Object argument(Operation operation, Route route, Object value) {
    Object body = operation.encodeArguments(new Object[] {value});
    return operation.decodeArguments(carry(route, body), Peer.PROXY)[0];
  }

  /** What the caller receives for a result. */
  Object result(Operation operation, Route route, Object value) {
    return operation.decodeResult(carry(route, operation.encodeResult(value, Peer.PROXY)));
  }

  Object carry(Route route, Object body) {
    Object sent =
        route == Route.LOCAL ? payloads.snapshot(body, null) : payloads.encode(body, null);
    if (sent instanceof Payload payload) {
      return route == Route.OBSERVED ? payloads.decode(payload) : payloads.decodeTyped(payload);
    }
    return sent;
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
