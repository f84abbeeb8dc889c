package dev.vertxmesh.platform;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import io.vertx.core.eventbus.impl.MessageConsumerImpl;
import io.vertx.core.eventbus.impl.MessageImpl;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.EventExecutor;
import io.vertx.core.internal.concurrent.InboundMessageQueue;
import io.vertx.core.spi.metrics.EventBusMetrics;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Takes over the registration of a consumer, which then outlives {@code unregister()} and the
 * undeployment. Its messages go to a {@link Sink}, ahead of inbound interceptors and tracing. The
 * cluster notices nothing. Thread-safe.
 */
public final class Diversion {

  private static final Field CONTEXT = PrivateMembers.field(HandlerRegistration.class, "context");
  private static final Field QUEUE = PrivateMembers.field(MessageConsumerImpl.class, "pending");
  private static final VarHandle TYPED_QUEUE =
      PrivateMembers.handle(MessageConsumerImpl.class, "pending");
  private static final VarHandle FULL = PrivateMembers.handle(MessageConsumerImpl.class, "full");
  private static final VarHandle REMOVAL =
      PrivateMembers.handle(HandlerRegistration.class, "registered");
  private static final VarHandle METRIC =
      PrivateMembers.handle(HandlerRegistration.class, "metric");
  private static final VarHandle METRICS = PrivateMembers.handle(EventBusImpl.class, "metrics");
  private static final Method RECEIVE =
      PrivateMembers.method(HandlerRegistration.class, "receive", MessageImpl.class);
  private static final Method RECEIVE_NOW =
      PrivateMembers.method(HandlerRegistration.class, "doReceive", Message.class);

  private static final ThreadLocal<Boolean> IN_SEND = ThreadLocal.withInitial(() -> false);
  private static final EventExecutor ON_SENDER = new OnSender();

  private final MessageConsumer<?> consumer;
  private final ContextInternal context;
  private final InboundMessageQueue<Message<?>> buffer;
  private final Consumer<Promise<Void>> removal;

  /** Receives the messages of a diverted consumer. */
  public interface Sink {
    /** Called on the consumer's thread, with a message that was sent before the diversion. */
    void onQueued(Message<?> message);

    /** Called on the sender's thread, because that of the consumer may be blocked or gone. */
    void onSent(Message<?> message);
  }

  private Diversion(MessageConsumer<?> consumer, Sink sink) {
    this.consumer = consumer;
    context = (ContextInternal) Consumers.contextOf(consumer);
    buffer = (InboundMessageQueue<Message<?>>) TYPED_QUEUE.get(consumer);
    removal = (Consumer<Promise<Void>>) REMOVAL.get(consumer);
    Consumer<Promise<Void>> keep = Promise::complete;
    REMOVAL.set(consumer, keep);
    PrivateMembers.write(QUEUE, consumer, new Bypass(consumer, sink));
    FULL.setVolatile(consumer, false);
    PrivateMembers.write(CONTEXT, consumer, executingOnSender(context));
  }

  /** Diverts a consumer; empty if it is not registered, or was diverted before. */
  public static Optional<Diversion> of(MessageConsumer<?> consumer, Sink sink) {
    synchronized (consumer) {
      return consumer.isRegistered() && !isDiverted(consumer)
          ? Optional.of(new Diversion(consumer, sink))
          : Optional.empty();
    }
  }

  public static boolean isDiverted(Object consumer) {
    return consumer instanceof MessageConsumerImpl<?>
        && TYPED_QUEUE.get(consumer) instanceof Bypass;
  }

  /** Passes to the consumer's handler what it has buffered while it was paused. */
  public void resume() {
    unlessClosed(() -> buffer.fetch(Long.MAX_VALUE));
  }

  /** Queues a diverted message for the consumer's own handler after all. */
  public boolean deliverAnyway(Message<?> message) {
    return unlessClosed(() -> context.executor().execute(() -> deliverAnywayNow(message)));
  }

  /** Passes a diverted message to the consumer's own handler, on the consumer's thread. */
  public void deliverAnywayNow(Message<?> message) {
    countAsPending(consumer, message);
    buffer.write(message);
  }

  /** Removes the registration from this node and from the cluster. */
  public Future<Void> unregister() {
    return Future.future(removal::accept);
  }

  /** Queues a diverted message for a consumer. Returns false if its worker context is closed. */
  public static boolean deliver(MessageConsumer<?> consumer, Message<?> message) {
    return unlessClosed(() -> PrivateMembers.call(RECEIVE, consumer, message));
  }

  /** Passes a diverted message to a consumer whose context is the current one. */
  public static void deliverNow(MessageConsumer<?> consumer, Message<?> message) {
    countAsPending(consumer, message);
    PrivateMembers.call(RECEIVE_NOW, consumer, message);
  }

  /** Runs a call that queues a task. Returns false if a closed worker context has rejected it. */
  public static boolean unlessClosed(Runnable call) {
    try {
      call.run();
      return true;
    } catch (RejectedExecutionException closed) {
      return false;
    }
  }

  private static void countAsPending(MessageConsumer<?> consumer, Message<?> message) {
    boolean local = !Consumers.isFromAnotherNode(message);
    metrics(consumer).ifPresent(metrics -> metrics.scheduleMessage(METRIC.get(consumer), local));
  }

  private static Optional<EventBusMetrics<Object>> metrics(MessageConsumer<?> consumer) {
    return Optional.ofNullable((EventBusMetrics<Object>) METRICS.get(Routes.busOf(consumer)));
  }

  private static Object executingOnSender(ContextInternal context) {
    return Proxy.newProxyInstance(
        ContextInternal.class.getClassLoader(),
        new Class<?>[] {ContextInternal.class},
        (proxy, method, arguments) ->
            method.getName().equals("executor")
                ? ON_SENDER
                : PrivateMembers.call(method, context, arguments));
  }

  private static final class OnSender implements EventExecutor {
    @Override
    public boolean inThread() {
      return true;
    }

    @Override
    public void execute(Runnable receipt) {
      // A thread that sees the new context of a consumer must see its new queue too.
      VarHandle.acquireFence();
      IN_SEND.set(true);
      try {
        receipt.run();
      } finally {
        IN_SEND.set(false);
      }
    }
  }

  /** A closed queue keeps no state, and disposes of each message on the thread that adds it. */
  private static final class Bypass extends InboundMessageQueue<Object> {

    private final MessageConsumer<?> consumer;
    private final Sink sink;

    Bypass(MessageConsumer<?> consumer, Sink sink) {
      super(ON_SENDER, ON_SENDER);
      this.consumer = consumer;
      this.sink = sink;
      close();
    }

    @Override
    protected void handleDispose(Object added) {
      Message<?> message = (Message<?>) added;
      boolean local = !Consumers.isFromAnotherNode(message);
      metrics(consumer).ifPresent(metrics -> metrics.messageDelivered(METRIC.get(consumer), local));
      if (IN_SEND.get()) {
        sink.onSent(message);
      } else {
        sink.onQueued(message);
      }
    }
  }
}
