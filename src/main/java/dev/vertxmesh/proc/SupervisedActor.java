package dev.vertxmesh.proc;

import dev.vertxmesh.agent.AgentMetrics;
import dev.vertxmesh.agent.Contexts;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ServiceDefinition;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import java.util.Optional;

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

  SpawnedActors spawn() {
    return actors;
  }

  boolean startsFirst() {
    return actors.startsFirst();
  }

  boolean isService() {
    return actors.type().service().isPresent();
  }

  Endpoints endpoints() {
    return actors.endpoints().of(rank);
  }

  /** The config of a service is the user's alone, so its contexts hold its address instead. */
  void identify(Context verticleContext) {
    if (isService()) {
      verticleContext.put(ActorAddress.CONTEXT_KEY, actors.address(rank));
    }
  }

  @Override
  public Future<?> deploy(Context own) throws Exception {
    context = Contexts.avoidEventBus(own);
    return SupervisedVertx.call(own, context, this::start);
  }

  private Future<?> start() throws Exception {
    context.exceptionHandler(failure -> actors.onEscape(rank, failure));
    identify(context);
    actors.onStart(rank, context);
    meters().ifPresent(meters -> meters.actorStarting(actors.address(rank)));
    verticle = actors.type().create();
    Future<?> started = actors.vertx().start(verticle, context);
    if (started == null) {
      return returnedNull("start");
    }
    Future<?> awaited = actors.untilAbandoned(rank, withOtherInstances(started));
    // If it starts although Vert.x has given the deployment up, nobody else would stop it.
    awaited.onFailure(givenUp -> started.onSuccess(up -> context.runOnContext(late -> stop())));
    return awaited;
  }

  /** The first instance of a service is the actor, and the others are its children. */
  private Future<?> withOtherInstances(Future<?> started) {
    Optional<ServiceDefinition> service = actors.type().service();
    if (service.isEmpty() || service.get().instances() == 1) {
      return started;
    }
    DeploymentOptions options = actors.options(rank).setInstances(service.get().instances() - 1);
    return Future.join(started, actors.vertx().deployChildren(context, actors.type(), options));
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
    meters()
        .ifPresent(meters -> outcome.onComplete(done -> meters.actorStopped(actors.address(rank))));
    return actors.untilAbandoned(rank, outcome);
  }

  private Optional<AgentMetrics> meters() {
    return Optional.of(AgentMetrics.of(context.owner())).filter(any -> any != AgentMetrics.NONE);
  }

  private Future<?> returnedNull(String method) {
    return Future.failedFuture(
        new NullPointerException(
            method + " of " + actors.type().name() + " returned null; it must return a Future"));
  }
}
