package dev.vertxmesh.suites;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.tests.deployment.DeploymentTest;

/** Vert.x's tests of deployments, on the Vertx of an actor. */
public class ActorDeploymentSuite extends DeploymentTest {

  @Override
  protected Vertx createVertx(VertxOptions options) {
    return ActorVertx.on(super.createVertx(options));
  }
}
