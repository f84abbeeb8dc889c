package dev.vertxmesh.proc;

import dev.vertxmesh.agent.Contexts;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;

/**
 * Deploys one verticle of a user, unmodified, and detects exceptions on its context. It does not
 * detect failed futures without a handler, exceptions on threads that the verticle started, nor any
 * exception after the verticle has replaced its context's exception handler.
 */
final class SupervisedActor implements Deployable {

  private final int rank;
  private final SpawnedActors actors;
  private Context context;
  private Deployable verticle;

  SupervisedActor(int rank, SpawnedActors actors) {
    this.rank = rank;
    this.actors = actors;
  }

  @Override
  public Future<?> deploy(Context own) throws Exception {
    context = Contexts.avoidEventBus(own);
    return SupervisedVertx.call(own, context, this::start);
  }

  private Future<?> start() throws Exception {
    context.exceptionHandler(failure -> actors.onEscape(rank, failure));
    actors.onStart(rank, context);
    verticle = actors.type().create();
    Future<?> started = actors.vertx().start(verticle, context);
    if (started == null) {
      return returnedNull("start");
    }
    Future<?> awaited = actors.untilAbandoned(rank, started);
    started.onSuccess(
        up -> {
          if (awaited.failed()) {
            // It started too late, and Vert.x has given it up: nobody else would stop it.
            context.runOnContext(late -> stop());
          }
        });
    return awaited;
  }

  @Override
  public Future<?> undeploy(Context own) throws Exception {
    return SupervisedVertx.call(own, context, this::stop);
  }

  private Future<?> stop() {
    actors.onStop(rank);
    Future<?> stopped;
    try {
      stopped = verticle.undeploy(context);
    } catch (Exception | LinkageError | StackOverflowError | AssertionError failure) {
      stopped = Future.failedFuture(failure);
    }
    Future<?> outcome = stopped == null ? returnedNull("stop") : stopped;
    actors.onStopCalled(rank, outcome);
    return actors.untilAbandoned(rank, outcome);
  }

  private Future<?> returnedNull(String method) {
    return Future.failedFuture(
        new NullPointerException(
            method + " of " + actors.type().name() + " returned null; it must return a Future"));
  }
}
