package dev.vertxmesh.platform;

import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.HandlerHolder;
import io.vertx.core.eventbus.impl.MessageImpl;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Hides messages from the interceptors of an event bus, by wrapping each one in place. A bus
 * without interceptors is left as it is: even a no-op interceptor would slow every message, and
 * would turn the exceptions of {@code send} into log lines.
 */
public final class Interceptors {

  private static final VarHandle INBOUND =
      PrivateMembers.handle(EventBusImpl.class, "inboundInterceptors");
  private static final VarHandle OUTBOUND =
      PrivateMembers.handle(EventBusImpl.class, "outboundInterceptors");
  private static final VarHandle BUS = PrivateMembers.handle(MessageImpl.class, "bus");
  private static final VarHandle HANDLERS = PrivateMembers.handle(EventBusImpl.class, "handlerMap");
  private static final Field REPLIED_ADDRESS =
      PrivateMembers.field(replyHandlerClass(), "repliedAddress");
  private static final VarHandle ELEMENT = MethodHandles.arrayElementVarHandle(Object[].class);

  /** Called by reflection, because a proxy has no generic type. */
  private static final Method HANDLE = PrivateMembers.method(Handler.class, "handle", Object.class);

  private Interceptors() {}

  private static Class<?> replyHandlerClass() {
    try {
      return Class.forName(EventBusImpl.class.getPackageName() + ".ReplyHandler");
    } catch (ClassNotFoundException missing) {
      throw new LinkageError(missing.getMessage(), missing);
    }
  }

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

  /** Vert.x's own event bus, even if {@code vertx} is a wrapper. */
  public static EventBus busOf(Vertx vertx) {
    return vertx.eventBus() instanceof EventBusImpl bus
        ? bus
        : vertx.getOrCreateContext().owner().eventBus();
  }

  /** The event bus that has delivered {@code message}; empty for a wrapped message. */
  public static Optional<EventBus> busOf(Message<?> message) {
    return message instanceof MessageImpl<?, ?>
        ? Optional.of((EventBus) BUS.get(message))
        : Optional.empty();
  }

  /** For a reply that this node is waiting for, the address of the request. */
  public static Optional<String> requestAddress(Message<?> message) {
    Map<?, ?> handlers = (Map<?, ?>) HANDLERS.get((EventBusImpl) BUS.get(message));
    return handlers.get(message.address()) instanceof Iterable<?> holders
            && holders.iterator().next() instanceof HandlerHolder<?> holder
            && REPLIED_ADDRESS.getDeclaringClass().isInstance(holder.getHandler())
        ? Optional.of((String) PrivateMembers.read(REPLIED_ADDRESS, holder.getHandler()))
        : Optional.empty();
  }

  private record Filtered<T>(Handler<DeliveryContext<T>> interceptor, Predicate<Message<?>> hidden)
      implements Handler<DeliveryContext<T>> {

    @Override
    public void handle(DeliveryContext<T> delivery) {
      if (Codecs.sentBody(delivery.message()) instanceof Codecs.Wrapper wrapper) {
        wrapper.setIntercepted(true);
      }
      if (hidden.test(delivery.message())) {
        delivery.next();
      } else if (delivery.body() instanceof Codecs.Wrapper sent) {
        PrivateMembers.call(HANDLE, interceptor, withBody(delivery, sent.body()));
      } else {
        interceptor.handle(delivery);
      }
    }

    /**
     * Returns a view of the delivery with another body. It is a proxy, because the methods of
     * {@link DeliveryContext} differ between versions.
     */
    private static Object withBody(DeliveryContext<?> delivery, Object body) {
      return Proxy.newProxyInstance(
          DeliveryContext.class.getClassLoader(),
          new Class<?>[] {DeliveryContext.class},
          (proxy, method, arguments) ->
              method.getName().equals("body")
                  ? body
                  : PrivateMembers.call(method, delivery, arguments));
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
}
