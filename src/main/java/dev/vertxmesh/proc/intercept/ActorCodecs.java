package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.restart.Receiver;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageCodec;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The message codecs that actors have registered. A codec outlives its verticle, and Vert.x rejects
 * a second registration, so such a verticle could neither restart nor overlap with its successor.
 */
final class ActorCodecs {

  /** Its users are the contexts of verticles, and the moves that may still receive messages. */
  private record Registration(Class<?> codecType, Set<Object> users) {}

  private final EventBus bus;

  /** The registrations, keyed by message class for a default codec, and otherwise by codec name. */
  private final Map<Object, Registration> registrations = new HashMap<>();

  ActorCodecs(EventBus bus) {
    this.bus = bus;
  }

  /** Shares a codec of the same class that is in use, and replaces one that no verticle uses. */
  synchronized EventBus register(Method method, Object[] arguments)
      throws ReflectiveOperationException {
    MessageCodec<?, ?> codec = (MessageCodec<?, ?>) arguments[arguments.length - 1];
    Object key = arguments.length > 1 ? arguments[0] : codec.name();
    if (caller().isPresent()
        && registrations.containsKey(key)
        && registrations.get(key).users().isEmpty()) {
      remove(key);
    }
    if (!registrations.containsKey(key) || registrations.get(key).codecType() != codec.getClass()) {
      Object[] given = arguments.clone();
      if (Caller.current().filter(Caller::isService).isPresent()) {
        given[given.length - 1] = new ServiceCodec<>(codec);
      }
      method.invoke(bus, given);
      registrations.put(key, new Registration(codec.getClass(), ConcurrentHashMap.newKeySet()));
    }
    Set<Object> users = registrations.get(key).users();
    caller()
        .filter(users::add)
        .ifPresent(user -> CloseHooks.closed(user).onComplete(undeployed -> users.remove(user)));
    return bus;
  }

  /** Removes a codec unless another verticle still uses it, and not before its caller has moved. */
  synchronized EventBus unregister(Object key) {
    Registration known = registrations.get(key);
    if (known == null) {
      remove(key);
      return bus;
    }
    Object move = new Object();
    known.users().add(move);
    caller().ifPresent(known.users()::remove);
    caller()
        .flatMap(SpawnEndpoints::receiverOf)
        .<Future<?>>map(Receiver::moved)
        .orElseGet(Future::succeededFuture)
        .onComplete(moved -> release(key, known, move));
    return bus;
  }

  private synchronized void release(Object key, Registration known, Object user) {
    known.users().remove(user);
    if (known.users().isEmpty()) {
      remove(key);
    }
  }

  private void remove(Object key) {
    registrations.remove(key);
    if (key instanceof Class<?> messageType) {
      bus.unregisterDefaultCodec(messageType);
    } else {
      bus.unregisterCodec((String) key);
    }
  }

  private static Optional<Context> caller() {
    return Optional.ofNullable(Vertx.currentContext()).map(Contexts::unwrap);
  }
}
