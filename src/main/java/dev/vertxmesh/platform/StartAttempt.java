package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.function.Function;

/**
 * Deploys a verticle whose start may fail any number of times. Vert.x keeps each failed deployment
 * until it closes, so it is told that the start has succeeded, and then to undeploy what is left.
 */
public final class StartAttempt implements Deployable {

  private final Deployable verticle;

  /** Null unless the start has failed. */
  private volatile Throwable failure;

  private StartAttempt(Deployable verticle) {
    this.verticle = verticle;
  }

  /** As {@link Vertx#deployVerticle}, on a context that belongs to no verticle. */
  public static Future<String> deploy(Vertx vertx, Deployable verticle, DeploymentOptions options) {
    return deploy(vertx, verticle, attempt -> vertx.deployVerticle(attempt, options));
  }

  /** The same, with a {@code deployer} in place of {@link Vertx#deployVerticle}. */
  public static Future<String> deploy(
      Vertx vertx, Deployable verticle, Function<Deployable, Future<String>> deployer) {
    StartAttempt attempt = new StartAttempt(verticle);
    return deployer
        .apply(attempt)
        .compose(
            id ->
                attempt.failure == null
                    ? Future.succeededFuture(id)
                    : vertx.undeploy(id).transform(gone -> Future.failedFuture(attempt.failure)));
  }

  @Override
  public Future<?> deploy(Context given) {
    Future<?> started;
    try {
      started = verticle.deploy(given);
    } catch (Exception thrown) {
      started = Future.failedFuture(thrown);
    }
    return Deployments.forVertx(
        given,
        started.otherwise(
            cause -> {
              failure = cause;
              return null;
            }));
  }

  @Override
  public Future<?> undeploy(Context given) throws Exception {
    return failure == null ? verticle.undeploy(given) : Future.succeededFuture();
  }
}
