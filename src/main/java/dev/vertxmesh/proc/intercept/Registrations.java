package dev.vertxmesh.proc.intercept;

import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.HandlerHolder;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Stops new messages from being routed to consumers, which still handle those on their way. Vert.x
 * has no API for that: {@code unregister()} discards them.
 */
final class Registrations {

  private final EventBus bus;
  private final Map<?, ?> handlers;
  private final Method removeFromCluster =
      Proxies.method(
          EventBusImpl.class, "onLocalUnregistration", HandlerHolder.class, Completable.class);
  private final Method removeFromNode =
      Proxies.method(EventBusImpl.class, "removeLocalRegistration", HandlerHolder.class);
  private final List<Future<Void>> removals = new ArrayList<>();

  private Registrations(EventBus bus) throws ReflectiveOperationException {
    Field handlerMap = EventBusImpl.class.getDeclaredField("handlerMap");
    handlerMap.setAccessible(true);
    this.bus = bus;
    this.handlers = (Map<?, ?>) handlerMap.get(bus);
  }

  /**
   * Completes when the cluster has removed the registrations; senders learn of it a little later.
   */
  static Future<?> withdraw(EventBus bus, List<TrackedConsumer> consumers) {
    Map<String, Set<Object>> byAddress =
        consumers.stream()
            .map(TrackedConsumer::consumer)
            .collect(Collectors.groupingBy(MessageConsumer::address, Collectors.toSet()));
    try {
      Registrations registrations = new Registrations(bus);
      for (Map.Entry<String, Set<Object>> entry : byAddress.entrySet()) {
        registrations.withdraw(entry.getKey(), entry.getValue());
      }
      return Future.join(registrations.removals);
    } catch (ReflectiveOperationException | IllegalStateException unsupportedVersion) {
      return Future.failedFuture(unsupportedVersion);
    }
  }

  /** A consumer stays reachable within this JVM unless another one here can take its messages. */
  private void withdraw(String address, Set<Object> consumers) throws ReflectiveOperationException {
    List<HandlerHolder<?>> leaving = new ArrayList<>();
    List<HandlerHolder<?>> staying = new ArrayList<>();
    if (handlers.get(address) instanceof Iterable<?> registered) {
      for (Object entry : registered) {
        HandlerHolder<?> holder = (HandlerHolder<?>) entry;
        (consumers.contains(holder.getHandler()) ? leaving : staying).add(holder);
      }
    }
    for (HandlerHolder<?> holder : leaving) {
      if (staying.stream().anyMatch(other -> holder.isLocalOnly() || !other.isLocalOnly())) {
        removeFromNode.invoke(bus, holder);
        holder
            .getContext()
            .closeFuture()
            .future()
            .onComplete(undeployed -> holder.getHandler().unregister());
      }
      if (!holder.isLocalOnly()) {
        Promise<Void> removed = Promise.promise();
        removeFromCluster.invoke(bus, holder, removed);
        removals.add(removed.future());
      }
    }
  }
}
