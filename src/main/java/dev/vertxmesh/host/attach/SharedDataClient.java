package dev.vertxmesh.host.attach;

import dev.vertxmesh.host.attach.SharedDataMessages.Operation;
import dev.vertxmesh.host.attach.SharedDataMessages.Payload;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.InternalMessages;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.tracing.TracingPolicy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Sends a proc's map and counter operations to its host, in order. Only a bounded amount is in
 * flight, so that a burst neither fills the host's memory nor delays the leases and reports that
 * share the connection.
 */
final class SharedDataClient {

  /** How many requests may be in flight; a large one counts once more for each 64 KiB. */
  private static final int WINDOW = 256;

  private static final int BYTES_PER_SLOT = 64 * 1024;

  /** Equals the time that Hazelcast itself waits for an unresponsive member. */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Vertx vertx;
  private final String address;
  private final Context context;
  private final Queue<Call> waiting = new ArrayDeque<>();
  private int slotsInUse;

  private record Call(Operation operation, String name, Buffer body, Promise<Buffer> reply) {

    int slots() {
      return 1 + body.length() / BYTES_PER_SLOT;
    }

    void fail(Throwable cause) {
      String message = "Clustered data '%s': %s through the host failed: %s";
      reply.fail(new VertxException(message.formatted(name, operation, cause.getMessage()), cause));
    }
  }

  SharedDataClient(Vertx vertx, String address) {
    this.vertx = vertx;
    this.address = address;
    this.context = Contexts.eventBus(vertx);
  }

  /** Sends an operation to the host. Thread-safe; completes on the caller's context. */
  Future<Payload> call(Operation operation, String name, Payload arguments) {
    Call call = new Call(operation, name, arguments.encode(), Contexts.promise(vertx));
    context.runOnContext(
        turn -> {
          waiting.add(call);
          sendWaiting();
        });
    return call.reply().future().map(Payload::decode);
  }

  /**
   * Binds a future to the caller's context. A future without one runs its handlers on any thread,
   * and reports their exceptions to nobody.
   */
  <T> Future<T> onCallersContext(Future<T> future) {
    Promise<T> bound = Contexts.promise(vertx);
    future.onComplete(bound);
    return bound.future();
  }

  private void sendWaiting() {
    while (slotsInUse < WINDOW && !waiting.isEmpty()) {
      send(waiting.remove());
    }
  }

  private void send(Call call) {
    DeliveryOptions options =
        new DeliveryOptions()
            .addHeader(SharedDataMessages.OPERATION, call.operation().name())
            .addHeader(SharedDataMessages.NAME, call.name())
            .setTracingPolicy(TracingPolicy.IGNORE)
            .setSendTimeout(TIMEOUT.toMillis());
    slotsInUse += call.slots();
    InternalMessages.bus(vertx)
        .<Buffer>request(address, call.body(), options)
        .onComplete(reply -> call.reply().complete(reply.body()), call::fail)
        .onComplete(
            done -> {
              slotsInUse -= call.slots();
              sendWaiting();
            });
  }
}
