package dev.vertxmesh.agent;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Platform;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;

/** A verticle that works on the {@link Contexts} of its node. */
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
