package dev.vertxmesh.suites;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.tests.eventbus.LocalEventBusTest;

/** Vert.x's tests of the local event bus, on the Vertx of an actor. */
public class ActorEventBusSuite extends LocalEventBusTest {

  @Override
  protected Vertx createVertx(VertxOptions options) {
    return ActorVertx.on(super.createVertx(options));
  }
}
