package com.example.starter;

import dev.vertxmesh.Mesh;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

public class MainVerticle extends VerticleBase {

  @Override
  public Future<?> start() {
    return Mesh.create(vertx).deployVerticle(Web::new, new DeploymentOptions().setInstances(2));
  }
}
