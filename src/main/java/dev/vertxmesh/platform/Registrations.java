package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import io.vertx.core.eventbus.impl.clustered.ClusteredMessage;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.Map;

/** The local consumers of an event bus, as several capabilities need them. */
public final class Registrations {

  private static final VarHandle HANDLERS = PrivateMembers.field(EventBusImpl.class, "handlerMap");
  private static final VarHandle CONTEXT =
      PrivateMembers.field(HandlerRegistration.class, "context");
  private static final Method RECEIVE =
      PrivateMembers.method(HandlerRegistration.class, "receive", 1);

  private Registrations() {}

  /** The consumers of each address. */
  static <T> Map<String, T> of(EventBus bus) {
    return (Map<String, T>) HANDLERS.get((EventBusImpl) bus);
  }

  /** The context on which a consumer, or the handler of a reply, runs. */
  public static Context contextOf(Object consumer) {
    return (Context) CONTEXT.get((HandlerRegistration<?>) consumer);
  }

  /** Queues a message for a consumer. */
  static void receive(Object consumer, Message<?> message) {
    PrivateMembers.call(RECEIVE, consumer, message);
  }

  public static boolean isFromAnotherNode(Message<?> message) {
    return message instanceof ClusteredMessage<?, ?> clustered && clustered.isFromWire();
  }
}
