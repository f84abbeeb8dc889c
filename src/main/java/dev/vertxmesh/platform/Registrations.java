package dev.vertxmesh.platform;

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
 * Stops new messages from being routed to consumers, which still handle messages in flight. Vert.x
 * has no API for that: {@code unregister()} discards them.
 */
public final class Registrations {

  private static final Field HANDLERS = PrivateMembers.field(EventBusImpl.class, "handlerMap");
  private static final Method REMOVE_FROM_CLUSTER =
      PrivateMembers.method(
          EventBusImpl.class, "onLocalUnregistration", HandlerHolder.class, Completable.class);
  private static final Method REMOVE_FROM_NODE =
      PrivateMembers.method(EventBusImpl.class, "removeLocalRegistration", HandlerHolder.class);

  private final EventBus bus;
  private final Map<?, ?> handlers;
  private final List<Future<Void>> removals = new ArrayList<>();

  private Registrations(EventBus bus) {
    this.bus = bus;
    this.handlers = (Map<?, ?>) PrivateMembers.read(HANDLERS, bus);
  }

  /**
   * Completes when the cluster has removed the registrations; senders learn of it a little later.
   */
  public static Future<?> withdraw(EventBus bus, List<? extends MessageConsumer<?>> consumers) {
    Map<String, Set<Object>> byAddress =
        consumers.stream()
            .collect(Collectors.groupingBy(MessageConsumer::address, Collectors.toSet()));
    try {
      Registrations registrations = new Registrations(bus);
      for (Map.Entry<String, Set<Object>> entry : byAddress.entrySet()) {
        registrations.withdraw(entry.getKey(), entry.getValue());
      }
      return Future.join(registrations.removals);
    } catch (ReflectiveOperationException failure) {
      return Future.failedFuture(failure);
    }
  }

  /** Stops other nodes from sending to a consumer, which stays reachable within this JVM. */
  public static Future<?> withdrawFromCluster(MessageConsumer<?> consumer) {
    Registrations registrations = new Registrations(Routes.busOf(consumer));
    if (registrations.handlers.get(consumer.address()) instanceof Iterable<?> registered) {
      for (Object entry : registered) {
        if (entry instanceof HandlerHolder<?> holder && holder.getHandler() == consumer) {
          registrations.removeFromCluster(holder);
        }
      }
    }
    return Future.join(registrations.removals);
  }

  /**
   * Withdraws the given consumers of one address. A consumer stays reachable within this JVM unless
   * another one here can take its messages.
   */
  private void withdraw(String address, Set<Object> consumers) throws ReflectiveOperationException {
    List<HandlerHolder<?>> leaving = new ArrayList<>();
    List<HandlerHolder<?>> staying = new ArrayList<>();
    if (handlers.get(address) instanceof Iterable<?> registered) {
      for (Object entry : registered) {
        HandlerHolder<?> holder = (HandlerHolder<?>) entry;
        if (!Diversion.isDiverted(holder.getHandler())) {
          (consumers.contains(holder.getHandler()) ? leaving : staying).add(holder);
        }
      }
    }
    for (HandlerHolder<?> holder : leaving) {
      if (staying.stream().anyMatch(other -> holder.isLocalOnly() || !other.isLocalOnly())) {
        REMOVE_FROM_NODE.invoke(bus, holder);
        holder
            .getContext()
            .closeFuture()
            .future()
            .onComplete(undeployed -> holder.getHandler().unregister());
      }
      removeFromCluster(holder);
    }
  }

  private void removeFromCluster(HandlerHolder<?> holder) {
    if (!holder.isLocalOnly()) {
      Promise<Void> removed = Promise.promise();
      PrivateMembers.call(REMOVE_FROM_CLUSTER, bus, holder, removed);
      removals.add(removed.future());
    }
  }
}
