package dev.vertxmesh.platform;

import io.vertx.core.Future;
import io.vertx.core.internal.CloseableResource;
import io.vertx.core.internal.ServiceResource;

/** The counted references through which Vert.x 5.2 closes clients and servers. */
final class Resources {

  private Resources() {}

  static boolean isResource(Object hook) {
    return hook instanceof CloseableResource<?>;
  }

  /** Whether a close hook closes a bound socket, which may also be one for UDP or QUIC. */
  static boolean isService(Object hook) {
    return isResource(hook) && isPartOfService(get(hook).getClass());
  }

  static boolean isPartOfService(Class<?> type) {
    return type.getNestHost() == ServiceResource.class;
  }

  static Object get(Object reference) {
    return ((CloseableResource<?>) reference).get();
  }

  static Future<Void> close(Object reference) {
    return ((CloseableResource<?>) reference).close();
  }
}
