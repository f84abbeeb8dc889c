package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.Context;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.MessageConsumerOptions;
import java.lang.reflect.Method;
import java.util.Objects;

/** The event bus of actors: it tracks their consumers and reports their handlers' exceptions. */
final class SupervisedEventBus {

  private SupervisedEventBus() {}

  static EventBus of(EventBus bus) {
    ActorCodecs codecs = new ActorCodecs(bus);
    ActorInterceptors inbound = ActorInterceptors.inbound(bus);
    ActorInterceptors outbound = ActorInterceptors.outbound(bus);
    return (EventBus)
        Proxies.of(
            bus,
            (method, arguments) ->
                switch (method.getName()) {
                  case "consumer", "localConsumer" -> consumer(bus, method, arguments);
                  case "registerCodec", "registerDefaultCodec" ->
                      codecs.register(method, arguments);
                  case "unregisterCodec", "unregisterDefaultCodec" ->
                      codecs.unregister(arguments[0]);
                  case "addInboundInterceptor" -> inbound.add(Proxies.handler(arguments[0]));
                  case "addOutboundInterceptor" -> outbound.add(Proxies.handler(arguments[0]));
                  case "removeInboundInterceptor" -> inbound.remove(Proxies.handler(arguments[0]));
                  case "removeOutboundInterceptor" ->
                      outbound.remove(Proxies.handler(arguments[0]));
                  default -> method.invoke(bus, arguments);
                });
  }

  private static Object consumer(EventBus bus, Method method, Object[] arguments)
      throws ReflectiveOperationException {
    Class<?> first = method.getParameterTypes()[0];
    if (first == Context.class) {
      boolean local = ((MessageConsumerOptions) arguments[1]).isLocalOnly();
      return new TrackedConsumer(
              (MessageConsumer<?>) method.invoke(bus, arguments),
              local,
              Caller.of((Context) arguments[0]))
          .proxy();
    }
    MessageConsumerOptions options =
        first == String.class
            ? options((String) arguments[0], method.getName().equals("localConsumer"))
            : (MessageConsumerOptions) arguments[0];
    TrackedConsumer tracked =
        new TrackedConsumer(bus.consumer(options), options.isLocalOnly(), Caller.current());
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
