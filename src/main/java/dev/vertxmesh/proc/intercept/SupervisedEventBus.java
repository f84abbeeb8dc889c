package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.MessageConsumerOptions;
import java.util.Objects;
import java.util.Optional;

/** The event bus of actors: it tracks their consumers and reports what their handlers throw. */
final class SupervisedEventBus {

  private SupervisedEventBus() {}

  static EventBus of(EventBus bus) {
    ActorCodecs codecs = new ActorCodecs(bus);
    return (EventBus)
        Proxies.of(
            bus,
            (method, arguments) ->
                switch (method.getName()) {
                  case "consumer" -> consumer(bus, arguments, false);
                  case "localConsumer" -> consumer(bus, arguments, true);
                  case "registerCodec", "registerDefaultCodec" ->
                      codecs.register(method, arguments);
                  case "unregisterCodec", "unregisterDefaultCodec" ->
                      codecs.unregister(arguments[0]);
                  default -> method.invoke(bus, arguments);
                });
  }

  private static Object consumer(EventBus bus, Object[] arguments, boolean local)
      throws ReflectiveOperationException {
    MessageConsumerOptions options =
        arguments[0] instanceof MessageConsumerOptions given
            ? given
            : options((String) arguments[0], local);
    MessageConsumer<Object> consumer = bus.consumer(options);
    // The router already waits for the asks in an inbox; only a health gate needs them counted.
    Optional<Endpoints> endpoints =
        Caller.current()
            .filter(actor -> actor.startsFirst() || !ActorAddress.isInbox(consumer.address()))
            .map(Caller::endpoints);
    TrackedConsumer tracked = new TrackedConsumer(consumer, options.isLocalOnly(), endpoints);
    if (arguments.length > 1) {
      tracked.setHandler(Objects.requireNonNull(arguments[1], "handler"));
    }
    return tracked.proxy();
  }

  /** The mesh limits an inbox itself; Vert.x would drop what a paused one has accepted. */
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
