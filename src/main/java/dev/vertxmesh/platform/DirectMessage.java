package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.HandlerHolder;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import io.vertx.core.eventbus.impl.MessageImpl;
import io.vertx.core.spi.metrics.EventBusMetrics;
import io.vertx.core.spi.metrics.MetricsProvider;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A message that goes straight into the queue of a local consumer, and whose reply is a method
 * call. That saves the timer and the temporary consumer of an ordinary request. Thread-safe.
 */
public final class DirectMessage extends MessageImpl<Codecs.Wrapper, Object>
    implements LocalMessage {

  private static final VarHandle HANDLERS = PrivateMembers.handle(EventBusImpl.class, "handlerMap");
  private static final Method RECEIVE =
      PrivateMembers.method(HandlerRegistration.class, "receive", MessageImpl.class);
  private static final AtomicLong REPLY_ADDRESSES = new AtomicLong();

  private final Context context;
  private final Request request;
  private MessageConsumer<Object> replies;
  private boolean closed;

  /** The sender's side of a message. */
  public interface Request extends Codecs.Wrapper {

    boolean expectsReply();

    /** Takes the first reply, whose body may change once this returns. */
    void onReply(Codecs.Reply reply);
  }

  /**
   * Creates a message.
   *
   * @param context belongs to no verticle
   * @param headers null if there are none
   */
  public DirectMessage(Context context, String address, MultiMap headers, Request request) {
    super(address, headers, request, null, true, (EventBusImpl) context.owner().eventBus());
    this.context = context;
    this.request = request;
    this.receivedBody = request.body();
  }

  /** The local consumers of an address, or null. Each change of them yields another object. */
  public static Iterable<?> consumersOf(EventBus bus, String address) {
    return (Iterable<?>) ((Map<?, ?>) HANDLERS.get((EventBusImpl) bus)).get(address);
  }

  /** Whether the event bus would do no more for a message than {@link #deliverTo} does. */
  public static boolean canReach(Context context, Iterable<?> consumers) {
    Iterator<?> each = consumers.iterator();
    each.next();
    return !each.hasNext()
        && !MessageSpans.isEnabled(context)
        && Interceptors.isEmpty(context.owner().eventBus());
  }

  /** Whether any message is a request. This is cheaper than {@link #replyAddress}. */
  public static boolean expectsReply(Message<?> message) {
    return message instanceof DirectMessage direct
        ? direct.request.expectsReply()
        : message.replyAddress() != null;
  }

  @Override
  public void deliverTo(Iterable<?> consumers) {
    MetricsProvider provider = bus;
    if (provider.getMetrics() instanceof EventBusMetrics<?> metrics) {
      metrics.messageSent(address, false, true, false);
      metrics.messageReceived(address, false, true, 1);
    }
    HandlerHolder<?> only = (HandlerHolder<?>) consumers.iterator().next();
    PrivateMembers.call(RECEIVE, only.getHandler(), this);
  }

  @Override
  public Object body() {
    return receivedBody;
  }

  /** Registers the reply address at the first call, since few handlers need it. */
  @Override
  public synchronized String replyAddress() {
    if (replyAddress == null && request.expectsReply()) {
      replyAddress = "__vertx.reply.mesh-" + REPLY_ADDRESSES.incrementAndGet();
      if (!closed) {
        Contexts.callAs(
            context,
            replyAddress,
            own -> replies = bus.localConsumer(own, reply -> accept(Codecs.Reply.of(reply))));
      }
    }
    return replyAddress;
  }

  @Override
  public void reply(Object body, DeliveryOptions options) {
    if (request.expectsReply()) {
      accept(new Codecs.Reply(new Codecs(bus).localFor(body, options.getCodecName()), body));
    }
  }

  @Override
  public <R> Future<Message<R>> replyAndRequest(Object body, DeliveryOptions options) {
    if (!request.expectsReply()) {
      throw new IllegalStateException("a cast takes no reply");
    }
    return bus.request(replyAddress(), body, new DeliveryOptions(options).setLocalOnly(true));
  }

  private void accept(Codecs.Reply reply) {
    if (close()) {
      request.onReply(reply);
    }
  }

  @Override
  public synchronized boolean close() {
    if (closed) {
      return false;
    }
    closed = true;
    if (replies != null) {
      replies.unregister();
    }
    return true;
  }
}
