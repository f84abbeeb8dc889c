package dev.vertxmesh.suites;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.tests.deployment.VerticleFactoryTest;

/** Vert.x's tests of verticle factories, through {@code Mesh.deployVerticle}. */
public class MeshVerticleFactorySuite extends VerticleFactoryTest {

  @Override
  protected Vertx createVertx(VertxOptions options) {
    return MeshVertx.on(super.createVertx(options));
  }
}
