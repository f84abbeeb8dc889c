package dev.vertxmesh.suites;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.tests.deployment.AbstractVerticleTest;

/** Vert.x's tests of a verticle's fields, through {@code Mesh.deployVerticle}. */
public class MeshAbstractVerticleSuite extends AbstractVerticleTest {

  @Override
  protected Vertx createVertx(VertxOptions options) {
    return MeshVertx.on(super.createVertx(options));
  }
}
