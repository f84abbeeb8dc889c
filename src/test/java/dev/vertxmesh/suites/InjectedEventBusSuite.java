package dev.vertxmesh.suites;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.tests.eventbus.LocalEventBusTest;

/** Vert.x's tests of the local event bus, on one that is injected into an actor. */
public class InjectedEventBusSuite extends LocalEventBusTest {

  @Override
  protected Vertx createVertx(VertxOptions options) {
    return ActorVertx.withInjectedEventBus(super.createVertx(options));
  }
}
