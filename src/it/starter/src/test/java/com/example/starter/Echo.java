package com.example.starter;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

/** Answers each message with its label. */
final class Echo extends VerticleBase {

  private final String label;

  Echo(String label) {
    this.label = label;
  }

  @Override
  public Future<?> start() {
    return vertx
        .eventBus()
        .consumer(MeshContext.of(context).inbox(), message -> message.reply(label))
        .completion();
  }
}
