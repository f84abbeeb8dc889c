package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.MessageConsumerOptions;
import java.lang.reflect.Method;
import java.util.Objects;

/** The event bus of actors: it tracks their consumers and reports their handlers' exceptions. */
final class SupervisedEventBus {

  private final EventBus bus;
  private final ActorCodecs codecs;
  private final ActorInterceptors inbound;
  private final ActorInterceptors outbound;

  SupervisedEventBus(EventBus bus) {
    this.bus = bus;
    this.codecs = new ActorCodecs(bus);
    this.inbound = ActorInterceptors.inbound(bus);
    this.outbound = ActorInterceptors.outbound(bus);
  }

  /** Creates the event bus of one verticle. */
  EventBus of(OwnedContext owner) {
    return (EventBus)
        new Proxies.Forwarder() {
          @Override
          Object target() {
            return bus;
          }

          @Override
          Object call(Method method, Object[] arguments) throws Exception {
            return switch (method.getName()) {
              case "send", "publish" -> method.invoke(bus, arguments);
              // Another actor would fail the reply when it stops. Any other thread keeps its own
              // context, because the owner may be blocked until that thread has its reply.
              case "request" ->
                  OwnedContext.of(Vertx.currentContext()).isPresent()
                      ? owner.own(() -> method.invoke(bus, arguments))
                      : method.invoke(bus, arguments);
              default -> owner.own(() -> track(method, arguments));
            };
          }
        }.newProxy();
  }

  private Object track(Method method, Object[] arguments) throws ReflectiveOperationException {
    return switch (method.getName()) {
      case "consumer", "localConsumer" -> consumer(method, arguments);
      case "registerCodec", "registerDefaultCodec" -> codecs.register(method, arguments);
      case "unregisterCodec", "unregisterDefaultCodec" -> codecs.unregister(arguments[0]);
      case "addInboundInterceptor" -> inbound.add(Proxies.handler(arguments[0]));
      case "addOutboundInterceptor" -> outbound.add(Proxies.handler(arguments[0]));
      case "removeInboundInterceptor" -> inbound.remove(Proxies.handler(arguments[0]));
      case "removeOutboundInterceptor" -> outbound.remove(Proxies.handler(arguments[0]));
      default -> method.invoke(bus, arguments);
    };
  }

  private Object consumer(Method method, Object[] arguments) throws ReflectiveOperationException {
    Class<?> first = method.getParameterTypes()[0];
    if (first == Context.class) {
      boolean local = ((MessageConsumerOptions) arguments[1]).isLocalOnly();
      return new TrackedConsumer(
              (MessageConsumer<?>) method.invoke(bus, arguments), local, (Context) arguments[0])
          .proxy();
    }
    MessageConsumerOptions options =
        first == String.class
            ? options((String) arguments[0], method.getName().equals("localConsumer"))
            : (MessageConsumerOptions) arguments[0];
    TrackedConsumer tracked =
        new TrackedConsumer(bus.consumer(options), options.isLocalOnly(), Vertx.currentContext());
    if (arguments.length > 1) {
      tracked.handler(Proxies.handler(Objects.requireNonNull(arguments[1], "handler")));
    }
    return tracked.proxy();
  }

  /**
   * Returns the options of a consumer. An inbox gets the largest buffer: the mesh limits it itself,
   * and Vert.x would drop accepted messages while it is paused.
   */
  private static MessageConsumerOptions options(String address, boolean local) {
    MessageConsumerOptions options =
        new MessageConsumerOptions()
            .setAddress(Objects.requireNonNull(address, "address"))
            .setLocalOnly(local);
    return ActorAddress.isInbox(address)
        ? options.setMaxBufferedMessages(SpawnActors.LARGEST_INBOX)
        : options;
  }
}
