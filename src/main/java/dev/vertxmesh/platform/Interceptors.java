package dev.vertxmesh.platform;

import io.vertx.core.Handler;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.HandlerHolder;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Hides messages from the interceptors of an event bus, by wrapping each one in place. A bus
 * without interceptors is left as it is: even a no-op interceptor would slow every message, and
 * would turn the exceptions of {@code send} into log lines.
 */
public final class Interceptors {

  private static final VarHandle INBOUND =
      PrivateMembers.field(EventBusImpl.class, "inboundInterceptors");
  private static final VarHandle OUTBOUND =
      PrivateMembers.field(EventBusImpl.class, "outboundInterceptors");

  private static final VarHandle ELEMENT = MethodHandles.arrayElementVarHandle(Object[].class);

  private Interceptors() {}

  /** An interceptor that skips hidden messages. Removing {@code interceptor} removes it too. */
  public static <T> Handler<DeliveryContext<T>> filtered(
      Handler<DeliveryContext<T>> interceptor, Predicate<Message<?>> hidden) {
    return new Filtered<>(interceptor, hidden);
  }

  static boolean isEmpty(EventBus bus) {
    return ((Object[]) INBOUND.getVolatile((EventBusImpl) bus)).length == 0
        && ((Object[]) OUTBOUND.getVolatile((EventBusImpl) bus)).length == 0;
  }

  /** Wraps each registered interceptor that is not filtered yet. */
  public static void filterAll(
      EventBus bus, Predicate<Message<?>> hiddenInbound, Predicate<Message<?>> hiddenOutbound) {
    filterAll((Object[]) INBOUND.getVolatile(bus), hiddenInbound);
    filterAll((Object[]) OUTBOUND.getVolatile(bus), hiddenOutbound);
  }

  private static void filterAll(Object[] interceptors, Predicate<Message<?>> hidden) {
    for (int index = 0; index < interceptors.length; index++) {
      Handler<DeliveryContext<Object>> present =
          (Handler<DeliveryContext<Object>>) ELEMENT.getVolatile(interceptors, index);
      if (!(present instanceof Filtered<?>)) {
        ELEMENT.setVolatile(interceptors, index, filtered(present, hidden));
      }
    }
  }

  /** For a reply that this node is waiting for, the address of the request. */
  public static Optional<String> requestAddress(EventBus bus, Message<?> message) {
    Iterable<?> holders = Registrations.<Iterable<?>>of(bus).get(message.address());
    return holders != null && holders.iterator().next() instanceof HandlerHolder<?> holder
        ? PendingReply.of(holder.getHandler()).map(PendingReply::address)
        : Optional.empty();
  }

  private record Filtered<T>(Handler<DeliveryContext<T>> interceptor, Predicate<Message<?>> hidden)
      implements Handler<DeliveryContext<T>> {

    @Override
    public void handle(DeliveryContext<T> delivery) {
      if (Capability.CODECS.isAvailable()
          && Codecs.sentBody(delivery.message()) instanceof Codecs.Wrapper wrapper) {
        wrapper.setIntercepted(true);
      }
      if (hidden.test(delivery.message())) {
        delivery.next();
      } else if (delivery.body() instanceof Codecs.Wrapper sent) {
        interceptor.handle(new WithBody<>(delivery, sent.body()));
      } else {
        interceptor.handle(delivery);
      }
    }

    /** Vert.x removes an interceptor by asking each one whether it equals the given one. */
    @Override
    public boolean equals(Object other) {
      return this == other || interceptor.equals(other);
    }

    @Override
    public int hashCode() {
      return interceptor.hashCode();
    }
  }

  /** A view of a delivery with another body. */
  private record WithBody<T>(DeliveryContext<T> delivery, Object body)
      implements DeliveryContext<T> {

    @Override
    public Message<T> message() {
      return delivery.message();
    }

    @Override
    public void next() {
      delivery.next();
    }

    @Override
    public boolean send() {
      return delivery.send();
    }

    @Override
    public boolean fail(int code, String text) {
      return delivery.fail(code, text);
    }

    @Override
    public boolean fail(ReplyFailure failure, int code, String text) {
      return delivery.fail(failure, code, text);
    }
  }
}
