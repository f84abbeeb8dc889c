package dev.vertxmesh.suites;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.tests.deployment.DeploymentTest;

/** Vert.x's tests of deployments, through {@code Mesh.deployVerticle}. */
public class MeshDeploymentSuite extends DeploymentTest {

  @Override
  protected Vertx createVertx(VertxOptions options) {
    return MeshVertx.on(super.createVertx(options));
  }
}
