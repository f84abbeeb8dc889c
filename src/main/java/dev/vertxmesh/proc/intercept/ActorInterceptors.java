package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Interceptors;
import dev.vertxmesh.protocol.InternalMessages;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.EventBus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The inbound or the outbound interceptors of actors. Vert.x would keep them for ever, so each
 * restart would add another copy; here they are removed with their actor.
 */
final class ActorInterceptors {

  private final EventBus bus;
  private final boolean inbound;
  private final Map<Caller, List<Handler<DeliveryContext<Object>>>> byActor = new HashMap<>();

  private ActorInterceptors(EventBus bus, boolean inbound) {
    this.bus = bus;
    this.inbound = inbound;
  }

  static ActorInterceptors inbound(EventBus bus) {
    return new ActorInterceptors(bus, true);
  }

  static ActorInterceptors outbound(EventBus bus) {
    return new ActorInterceptors(bus, false);
  }

  synchronized EventBus add(Handler<DeliveryContext<Object>> interceptor) {
    Objects.requireNonNull(interceptor);
    Handler<DeliveryContext<Object>> filtered =
        Capability.INTERCEPTORS.isAvailable()
            ? Interceptors.filtered(
                interceptor, inbound ? InternalMessages.inbound(bus) : InternalMessages::isOutbound)
            : interceptor;
    if (inbound) {
      bus.addInboundInterceptor(filtered);
    } else {
      bus.addOutboundInterceptor(filtered);
    }
    Caller.current().ifPresent(actor -> remember(actor, filtered));
    return bus;
  }

  private void remember(Caller actor, Handler<DeliveryContext<Object>> filtered) {
    boolean first = !byActor.containsKey(actor);
    byActor.computeIfAbsent(actor, absent -> new ArrayList<>()).add(filtered);
    if (first) {
      CloseHooks.onClose(actor.context(), () -> removeAll(actor));
    }
  }

  /**
   * Removes an interceptor. If several actors have added the same handler, the caller's own
   * registration is removed.
   */
  synchronized EventBus remove(Handler<DeliveryContext<Object>> interceptor) {
    List<Handler<DeliveryContext<Object>>> own =
        Caller.current().map(byActor::get).orElse(List.of());
    for (int index = 0; index < own.size(); index++) {
      if (own.get(index).equals(interceptor)) {
        return removeFromBus(own.remove(index));
      }
    }
    return removeFromBus(interceptor);
  }

  private synchronized void removeAll(Caller actor) {
    byActor.remove(actor).forEach(this::removeFromBus);
  }

  private EventBus removeFromBus(Handler<DeliveryContext<Object>> interceptor) {
    return inbound
        ? bus.removeInboundInterceptor(interceptor)
        : bus.removeOutboundInterceptor(interceptor);
  }
}
