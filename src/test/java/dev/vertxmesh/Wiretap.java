package dev.vertxmesh;

import dev.vertxmesh.platform.Interceptors;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.DeliveryContext;

/** Lets a test watch or drop the mesh's own messages, which ordinary interceptors do not see. */
public final class Wiretap {

  private Wiretap() {}

  public static <T> Handler<DeliveryContext<T>> of(Handler<DeliveryContext<T>> interceptor) {
    return Interceptors.filtered(interceptor, message -> false);
  }
}
