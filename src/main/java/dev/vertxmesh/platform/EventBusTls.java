package dev.vertxmesh.platform;

import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.eventbus.impl.clustered.ClusteredEventBus;
import java.lang.invoke.VarHandle;

/** Reads whether a clustered event bus uses TLS. */
public final class EventBusTls {

  private static final VarHandle OPTIONS = PrivateMembers.field(ClusteredEventBus.class, "options");

  private EventBusTls() {}

  public static boolean isEnabled(Vertx vertx) {
    return vertx.eventBus() instanceof ClusteredEventBus bus
        && ((EventBusOptions) OPTIONS.get(bus)).isSsl();
  }
}
