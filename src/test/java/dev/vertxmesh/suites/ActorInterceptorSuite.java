package dev.vertxmesh.suites;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.tests.eventbus.EventBusInterceptorTest;

/** Vert.x's tests of interceptors, on the Vertx of an actor. */
public class ActorInterceptorSuite extends EventBusInterceptorTest {

  @Override
  protected Vertx createVertx(VertxOptions options) {
    return ActorVertx.on(super.createVertx(options));
  }
}
