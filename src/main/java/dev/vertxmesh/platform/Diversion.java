package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import io.vertx.core.eventbus.impl.MessageConsumerImpl;
import io.vertx.core.eventbus.impl.MessageImpl;
import io.vertx.core.eventbus.impl.clustered.ClusteredMessage;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.EventExecutor;
import io.vertx.core.internal.concurrent.InboundMessageQueue;
import io.vertx.core.tracing.TracingPolicy;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Puts a consumer of ours in the place of another, whose registration then outlives {@code
 * unregister()} and the undeployment. The messages go to a {@link Sink}, ahead of inbound
 * interceptors and tracing. The cluster notices nothing. Thread-safe.
 */
public final class Diversion {

  private static final VarHandle REMOVAL =
      PrivateMembers.field(HandlerRegistration.class, "registered");
  private static final Constructor<?> CONSUMER =
      PrivateMembers.constructor(MessageConsumerImpl.class.getName(), ContextInternal.class);

  private static final VarHandle BUFFER =
      PrivateMembers.field(MessageConsumerImpl.class, "pending");

  private static final Consumer<Promise<Void>> KEEP = Promise::complete;

  /** Where a stand-in is registered for the event bus and its metrics. Nothing is sent there. */
  private static final String STAND_INS = "mesh.held";

  private final Consumer<Promise<Void>> removal;
  private final MessageConsumer<?> standIn;
  private final OnSender onSender;

  /** Receives the messages of a diverted consumer. */
  public interface Sink {
    /** Called on the consumer's thread, with an earlier message that Vert.x would discard. */
    void onDiscarded(Message<?> message);

    /** Called on the sender's thread, because that of the consumer may be blocked or gone. */
    void onSent(Message<?> message);
  }

  /** Decides about the messages for which a paused consumer has no room, on its thread. */
  public interface Surplus {
    /** Whether the consumer buffers the message all the same. */
    boolean admits(MessageConsumer<?> consumer, Message<?> message);

    /** Called in place of Vert.x's warning. Vert.x still fails a request. */
    void onDiscarded(MessageConsumer<?> consumer, boolean registered);
  }

  private Diversion(MessageConsumer<?> consumer, Sink sink) {
    removal = (Consumer<Promise<Void>>) REMOVAL.get(consumer);
    REMOVAL.set(consumer, KEEP);
    ((MessageConsumerImpl<?>) consumer).discardHandler(late -> sink.onDiscarded(rescue(late)));

    Context neutral = Contexts.eventBus(Registrations.contextOf(consumer).owner());
    onSender = new OnSender(neutral, sink::onSent);
    Object context =
        Proxy.newProxyInstance(
            ContextInternal.class.getClassLoader(),
            new Class<?>[] {ContextInternal.class},
            onSender);
    Object[] arguments = {
      context, neutral.owner().eventBus(), STAND_INS, true, Integer.MAX_VALUE, TracingPolicy.IGNORE
    };
    standIn =
        (MessageConsumer<?>)
            PrivateMembers.create(CONSUMER, Arrays.copyOf(arguments, CONSUMER.getParameterCount()));
    standIn.handler(neverCalled -> {});
    ((MessageConsumerImpl<?>) standIn).discardHandler(new Discarding<>(onSender));
  }

  /** Diverts a consumer; empty if it is not registered, or was diverted before. */
  public static Optional<Diversion> of(
      MessageConsumer<?> consumer, Sink sink, Routes.Scope scope, Routes.Claim claim) {
    synchronized (consumer) {
      if (!consumer.isRegistered() || (Object) REMOVAL.get(consumer) == KEEP) {
        return Optional.empty();
      }
      Diversion diversion = new Diversion(consumer, sink);
      Routes.divert(consumer, diversion.standIn, scope, claim);
      return Optional.of(diversion);
    }
  }

  /** Keeps Vert.x from failing a discarded request. */
  private static Message<?> rescue(Message<?> discarded) {
    if (discarded.replyAddress() == null) {
      return discarded;
    }
    MessageImpl<?, ?> original = (MessageImpl<?, ?>) discarded;
    Message<?> copy =
        original instanceof ClusteredMessage<?, ?> clustered
            ? new Copy<>(clustered, isLocalOnly(clustered))
            : original.copyBeforeReceive();
    original.setReplyAddress(null);
    return copy;
  }

  static boolean isLocalOnly(Message<?> message) {
    return message instanceof Copy<?, ?> copy && copy.localOnly;
  }

  /** Lets the buffer of a consumer grow beyond its size, unless that consumer is diverted. */
  public static <T> void onOverflow(MessageConsumer<T> consumer, Surplus surplus) {
    synchronized (consumer) {
      if ((Object) REMOVAL.get(consumer) != KEEP) {
        ((MessageConsumerImpl<T>) consumer).discardHandler(new Overflowing<>(consumer, surplus));
      }
    }
  }

  /** Removes the registration from this node and from the cluster. */
  public Future<Void> unregister() {
    // The queue of the stand-in is not thread-safe, so it must not close during a receipt.
    return Future.future(removal::accept).andThen(done -> onSender.execute(standIn::unregister));
  }

  /** Queues a message for a consumer. Returns false if its worker context is closed. */
  public static boolean deliver(MessageConsumer<?> consumer, Message<?> message) {
    return unlessClosed(() -> Registrations.receive(consumer, message));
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

  /** A copy of a received message. That of Vert.x loses a body that is already decoded. */
  static final class Copy<U, V> extends ClusteredMessage<U, V> {

    private final ClusteredMessage<U, V> original;
    private final boolean localOnly;

    Copy(ClusteredMessage<U, V> original, boolean localOnly) {
      super(original);
      this.original = original;
      this.localOnly = localOnly;
    }

    @Override
    public V body() {
      return original.body();
    }
  }

  /** Puts a message that Vert.x is about to discard at the end of the buffer of its consumer. */
  private static final class Overflowing<T> implements Handler<Message<T>> {

    private final MessageConsumer<T> consumer;
    private final Surplus surplus;
    private boolean writing;

    Overflowing(MessageConsumer<T> consumer, Surplus surplus) {
      this.consumer = consumer;
      this.surplus = surplus;
    }

    @Override
    public void handle(Message<T> message) {
      // A buffer closes before its consumer is unregistered, and then returns what it gets.
      boolean registered = !writing && consumer.isRegistered();
      if (registered && surplus.admits(consumer, message)) {
        writing = true;
        try {
          ((InboundMessageQueue<Message<?>>) BUFFER.get(consumer)).write(rescue(message));
        } finally {
          writing = false;
        }
      } else {
        surplus.onDiscarded(consumer, registered);
      }
    }
  }

  /** Saves the message of a sender that has chosen a stand-in just before its removal. */
  private record Discarding<T>(OnSender standIn) implements Handler<T> {
    @Override
    public void handle(T late) {
      standIn.take(late, true);
    }
  }

  /** The context of a stand-in. It takes each message on the thread that has sent it. */
  private static final class OnSender implements InvocationHandler, EventExecutor {

    private final Context neutral;
    private final Handler<Message<?>> sink;
    private Message<?> taken;

    OnSender(Context neutral, Handler<Message<?>> sink) {
      this.neutral = neutral;
      this.sink = sink;
    }

    @Override
    public Object invoke(Object self, Method method, Object[] arguments) {
      return switch (method.getName()) {
        case "executor" -> this;
        case "duplicate" -> self;
        case "inThread" -> true;
        case "tracer" -> null;
        case "dispatch" ->
            take(arguments[0], arguments[arguments.length - 1] instanceof Discarding);
        default -> PrivateMembers.call(method, neutral, arguments);
      };
    }

    private Object take(Object event, boolean discarded) {
      if (event instanceof DeliveryContext<?> intercepted) {
        intercepted.next();
      } else if (event instanceof Message<?> message) {
        taken = discarded ? rescue(message) : message;
      }
      return null;
    }

    @Override
    public boolean inThread() {
      return true;
    }

    @Override
    public void execute(Runnable receipt) {
      Message<?> message;
      synchronized (this) {
        receipt.run();
        message = taken;
        taken = null;
      }
      if (message != null) {
        sink.handle(message);
      }
    }
  }
}
