package dev.vertxmesh.platform;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.BodyReadStream;
import io.vertx.core.eventbus.impl.MessageConsumerImpl;
import io.vertx.core.streams.ReadStream;
import java.lang.invoke.VarHandle;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The handlers of consumers that no proxy has seen. Vert.x 5.2 keeps a handler as a processor,
 * which returns a future; this class adapts the handlers of earlier versions to that form.
 */
public final class Consumers {

  private static final VarHandle HANDLER =
      PrivateMembers.field(MessageConsumerImpl.class, "processor|handler");

  private Consumers() {}

  /** Replaces the handler of a consumer, and returns false if it has none. */
  public static boolean wrap(
      MessageConsumer<?> consumer, UnaryOperator<Function<Message<Object>, Future<?>>> wrapper) {
    synchronized (consumer) {
      if ((Object) HANDLER.get(consumer) == null) {
        return false;
      }
      if (HANDLER.varType() == Function.class) {
        HANDLER.set(
            consumer, wrapper.apply((Function<Message<Object>, Future<?>>) HANDLER.get(consumer)));
        return true;
      }
      Handler<Message<Object>> present = (Handler<Message<Object>>) HANDLER.get(consumer);
      Function<Message<Object>, Future<?>> wrapped =
          wrapper.apply(
              message -> {
                present.handle(message);
                return Future.succeededFuture();
              });
      Handler<Message<Object>> handler =
          message -> {
            var unused = wrapped.apply(message);
          };
      HANDLER.set(consumer, handler);
      return true;
    }
  }

  /** Keeps Vert.x from logging the messages that {@code consumer} drops when it is unregistered. */
  public static void discardSilently(MessageConsumer<?> consumer) {
    onDiscarded(consumer, dropped -> {});
  }

  /** Passes the messages that {@code consumer} drops to {@code handler}, instead of the log. */
  public static <T> void onDiscarded(MessageConsumer<T> consumer, Handler<Message<T>> handler) {
    if (consumer instanceof MessageConsumerImpl<T> ofVertx) {
      ofVertx.discardHandler(handler);
    }
  }

  /** The body stream of a consumer that is not Vert.x's own. */
  public static <T> ReadStream<T> bodyStream(MessageConsumer<T> consumer) {
    return new BodyReadStream<>(consumer);
  }
}
