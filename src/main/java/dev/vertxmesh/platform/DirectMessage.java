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
import io.vertx.core.eventbus.impl.MessageImpl;
import io.vertx.core.spi.metrics.EventBusMetrics;
import io.vertx.core.spi.metrics.MetricsProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A message that goes straight into the queue of a local consumer, and whose reply is a method
 * call. That saves the timer and the temporary consumer of an ordinary request. Thread-safe.
 */
public final class DirectMessage extends MessageImpl<Codecs.Wrapper, Object>
    implements LocalMessage {

  private static final AtomicLong REPLY_ADDRESSES = new AtomicLong();

  private final Context context;
  private final Request request;
  private MessageConsumer<Object> replies;
  private boolean closed;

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
  }

  /** The local consumers of an address, or null. Each change of them yields another object. */
  public static Iterable<?> consumersOf(EventBus bus, String address) {
    return Registrations.<Iterable<?>>of(bus).get(address);
  }

  /** The consumers in a result of {@link #consumersOf}. */
  public static List<MessageConsumer<?>> in(Iterable<?> holders) {
    List<MessageConsumer<?>> consumers = new ArrayList<>();
    for (Object holder : holders) {
      if (((HandlerHolder<?>) holder).getHandler() instanceof MessageConsumer<?> consumer) {
        consumers.add(consumer);
      }
    }
    return consumers;
  }

  /** The context of the first consumer in a result of {@link #consumersOf}. */
  public static Context contextOf(Iterable<?> holders) {
    return Registrations.contextOf(((HandlerHolder<?>) holders.iterator().next()).getHandler());
  }

  /** Whether the event bus would do no more for a message than {@link #deliverTo} does. */
  public static boolean canReach(Context context, Iterable<?> consumers) {
    Iterator<?> each = consumers.iterator();
    each.next();
    return !each.hasNext()
        && !MessageSpans.isEnabled(context)
        && Capability.INTERCEPTORS.isAvailable()
        && Interceptors.isEmpty(context.owner().eventBus());
  }

  @Override
  public boolean expectsReply() {
    return request.expectsReply();
  }

  @Override
  public void deliverTo(Iterable<?> consumers) {
    MetricsProvider provider = bus;
    if (provider.getMetrics() instanceof EventBusMetrics<?> metrics) {
      metrics.messageSent(address, false, true, false);
      metrics.messageReceived(address, false, true, 1);
    }
    HandlerHolder<?> only = (HandlerHolder<?>) consumers.iterator().next();
    Registrations.receive(only.getHandler(), this);
  }

  @Override
  public Object body() {
    return request.body();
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
      accept(
          body instanceof Codecs.Reply ready
              ? ready
              : new Codecs.Reply(new Codecs(bus).localFor(body, options.getCodecName()), body));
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
