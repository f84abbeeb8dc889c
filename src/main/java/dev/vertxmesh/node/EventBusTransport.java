package dev.vertxmesh.node;

import dev.vertxmesh.proc.intercept.Listeners;
import dev.vertxmesh.proc.intercept.Proxies;
import io.netty.bootstrap.ServerBootstrap;
import io.vertx.core.transport.Transport;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The default Vert.x transport, with a guarded event bus. That is the first server of a clustered
 * Vertx; its other servers stay open to all, and those of actors are managed by {@link Listeners}.
 */
final class EventBusTransport implements Transport {

  private final AtomicBoolean hasEventBus = new AtomicBoolean();
  private final io.vertx.core.spi.transport.Transport implementation;

  EventBusTransport(BusAccess access) {
    implementation =
        access.guard(
            (io.vertx.core.spi.transport.Transport) Proxies.of(NIO.implementation(), this::call));
  }

  /** Delegates to the default transport, and configures each server before it listens. */
  private Object call(Method method, Object[] arguments) throws ReflectiveOperationException {
    if (method.getName().equals("configure")
        && arguments[arguments.length - 1] instanceof ServerBootstrap server
        && hasEventBus.getAndSet(true)) {
      Listeners.configure(server);
    }
    if (method.getName().equals("serverChannelFactory") && arguments[0].equals(false)) {
      return Listeners.channelFactory();
    }
    return method.invoke(NIO.implementation(), arguments);
  }

  @Override
  public String name() {
    return NIO.name();
  }

  @Override
  public boolean available() {
    return NIO.available();
  }

  @Override
  public Throwable unavailabilityCause() {
    return NIO.unavailabilityCause();
  }

  @Override
  public io.vertx.core.spi.transport.Transport implementation() {
    return implementation;
  }
}
