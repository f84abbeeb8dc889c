package dev.vertxmesh.runtime;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Platform;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;

/**
 * The base class of verticles that run on a context from {@link Contexts} instead of the one that
 * Vert.x assigns.
 */
public abstract class AgentVerticle implements Deployable {

  protected Vertx vertx;

  /** The context on which the verticle does all its work; set at deployment. */
  protected Context context;

  protected abstract Future<?> start();

  protected abstract Future<?> stop();

  @Override
  public final Future<?> deploy(Context own) {
    Platform.requireVertx();
    vertx = own.owner();
    context = Contexts.inPlaceOf(own);
    return Contexts.on(context, this::start);
  }

  @Override
  public final Future<?> undeploy(Context own) {
    return Contexts.on(context, this::stop);
  }

  protected final JsonObject config() {
    return context.config();
  }

  protected final String deploymentID() {
    return context.deploymentID();
  }
}
