package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.BodyReadStream;
import io.vertx.core.eventbus.impl.HandlerHolder;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import io.vertx.core.eventbus.impl.MessageConsumerImpl;
import io.vertx.core.eventbus.impl.clustered.ClusteredMessage;
import io.vertx.core.streams.ReadStream;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The private state of event-bus consumers. Vert.x 5.2 keeps a consumer's handler as a processor,
 * which returns a future; this class adapts the handlers of earlier versions to that form.
 */
public final class Consumers {

  private static final Optional<Method> SET_PROCESSOR =
      Arrays.stream(MessageConsumer.class.getMethods())
          .filter(method -> method.getName().equals("processor"))
          .findAny();

  private static final Method SET_HANDLER =
      PrivateMembers.method(MessageConsumer.class, "handler", Handler.class);
  private static final VarHandle HANDLER =
      PrivateMembers.handle(
          MessageConsumerImpl.class, SET_PROCESSOR.isPresent() ? "processor" : "handler");
  private static final VarHandle LOCAL_ONLY =
      PrivateMembers.handle(MessageConsumerImpl.class, "localOnly");
  private static final VarHandle CONTEXT =
      PrivateMembers.handle(HandlerRegistration.class, "context");

  private static final VarHandle WIRE_BUFFER =
      PrivateMembers.handle(ClusteredMessage.class, "wireBuffer");

  /** Marks a processor that was set through this class. */
  private record Marked(Function<Message<Object>, Future<?>> processor)
      implements Function<Message<Object>, Future<?>>, Handler<Message<Object>> {

    @Override
    public Future<?> apply(Message<Object> message) {
      return processor.apply(message);
    }

    @Override
    public void handle(Message<Object> message) {
      apply(message);
    }
  }

  private Consumers() {}

  /** Keeps Vert.x from logging the messages that {@code consumer} drops when it is unregistered. */
  public static void discardSilently(MessageConsumer<?> consumer) {
    ((MessageConsumerImpl<?>) consumer).discardHandler(dropped -> {});
  }

  /** Sets the handler of {@code consumer}, and registers it if necessary. */
  public static void setProcessor(
      MessageConsumer<?> consumer, Function<Message<Object>, Future<?>> processor) {
    try {
      SET_PROCESSOR.orElse(SET_HANDLER).invoke(consumer, new Marked(processor));
    } catch (ReflectiveOperationException failure) {
      throw failure.getCause() instanceof RuntimeException thrown
          ? thrown
          : new IllegalStateException("cannot consume " + consumer.address(), failure);
    }
  }

  /**
   * The handler of a consumer that is being registered, unless {@link #setProcessor} has set it.
   */
  public static Optional<Function<Message<Object>, Future<?>>> foreignProcessor(
      MessageConsumer<?> consumer) {
    if (!(consumer instanceof MessageConsumerImpl<?>) || HANDLER.get(consumer) instanceof Marked) {
      return Optional.empty();
    }
    return SET_PROCESSOR.isPresent()
        ? Optional.ofNullable((Function<Message<Object>, Future<?>>) HANDLER.get(consumer))
        : Optional.ofNullable((Handler<Message<Object>>) HANDLER.get(consumer))
            .map(Consumers::asProcessor);
  }

  public static Function<Message<Object>, Future<?>> asProcessor(Handler<Message<Object>> handler) {
    return message -> {
      handler.handle(message);
      return Future.succeededFuture();
    };
  }

  /** The consumers in a result of {@link DirectMessage#consumersOf}. */
  public static List<MessageConsumer<?>> in(Iterable<?> holders) {
    List<MessageConsumer<?>> consumers = new ArrayList<>();
    for (Object holder : holders) {
      if (((HandlerHolder<?>) holder).getHandler() instanceof MessageConsumer<?> consumer) {
        consumers.add(consumer);
      }
    }
    return consumers;
  }

  /** Keeps the messages that fail {@code admitted} from the present handler of a consumer. */
  public static void filter(MessageConsumer<?> consumer, Predicate<Message<?>> admitted) {
    synchronized (consumer) {
      Optional<Function<Message<Object>, Future<?>>> present =
          HANDLER.get(consumer) instanceof Marked marked
              ? Optional.of(marked)
              : foreignProcessor(consumer);
      present.ifPresent(
          processor ->
              setProcessor(
                  consumer,
                  message ->
                      admitted.test(message)
                          ? processor.apply(message)
                          : Future.succeededFuture()));
    }
  }

  /** The context on which the handler of {@code consumer} runs. */
  public static Context contextOf(MessageConsumer<?> consumer) {
    return (Context) CONTEXT.get(consumer);
  }

  public static boolean isLocalOnly(MessageConsumer<?> consumer) {
    return (boolean) LOCAL_ONLY.get(consumer);
  }

  /** The body stream of a consumer that is not Vert.x's own. */
  public static <T> ReadStream<T> bodyStream(MessageConsumer<T> consumer) {
    return new BodyReadStream<>(consumer);
  }

  public static boolean isFromAnotherNode(Message<?> message) {
    return message instanceof ClusteredMessage<?, ?> clustered && clustered.isFromWire();
  }

  /** The size of a message from another node, without decoding it. */
  public static int sizeOnWire(Message<?> message) {
    return ((Buffer) WIRE_BUFFER.get(message)).length();
  }
}
