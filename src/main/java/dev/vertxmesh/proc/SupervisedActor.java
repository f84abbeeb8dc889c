package dev.vertxmesh.proc;

import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.proc.intercept.Endpoints;
import dev.vertxmesh.proc.intercept.Listeners;
import dev.vertxmesh.proc.intercept.SpawnEndpoints;
import dev.vertxmesh.proc.intercept.SupervisedVertx;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.Contexts;
import dev.vertxmesh.serving.Recorder;
import dev.vertxmesh.settings.MeshSettings;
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
final class SupervisedActor implements Deployable, Caller {

  private final AgentContext agent;
  private final Spawn spawn;
  private final int rank;
  private final Supervisor supervisor;
  private Context context;
  private Deployable verticle;

  /** Keeps the state of actors. It is called on their threads. */
  interface Supervisor {
    SpawnEndpoints endpoints();

    /** What records that the actors hold an event loop, once their start is over. */
    Optional<Recorder> recorder();

    void onStart(int rank, Context context);

    void onEscape(int rank, Throwable failure);

    void onStop(int rank);

    void onStopCalled(int rank, Future<?> stopped);

    /** The result of a start or stop that was called, or a failure once the actor is abandoned. */
    Future<?> untilAbandoned(int rank, Future<?> called);
  }

  SupervisedActor(AgentContext agent, Spawn spawn, int rank, Supervisor supervisor) {
    this.agent = agent;
    this.spawn = spawn;
    this.rank = rank;
    this.supervisor = supervisor;
  }

  /** The recorder of the actor that {@code context} works for, if it is one of that agent. */
  static Optional<Recorder> recorderOf(Context context, Context agent) {
    return Caller.of(context).orElse(null) instanceof SupervisedActor actor
            && actor.agent.context() == agent
        ? actor.supervisor.recorder()
        : Optional.empty();
  }

  @Override
  public Endpoints endpoints() {
    return supervisor.endpoints().of(rank);
  }

  @Override
  public Listeners listeners() {
    return agent.forActors().listeners();
  }

  @Override
  public boolean isService() {
    return spawn.service().isPresent();
  }

  @Override
  public boolean startsFirst() {
    return spawn.startsFirst();
  }

  @Override
  public Optional<String> portGroup() {
    String group = agent.settings().get(MeshSettings.CLUSTER_NAME) + "/" + spawn.request().mesh();
    return startsFirst() ? Optional.of(group) : Optional.empty();
  }

  /** The config of a service is the user's alone, so its contexts hold its address instead. */
  @Override
  public void identify(Context verticleContext) {
    if (isService()) {
      verticleContext.put(ActorAddress.CONTEXT_KEY, address());
    }
  }

  private String address() {
    return spawn.addresses().address(rank);
  }

  @Override
  public Future<?> deploy(Context own) throws Exception {
    context = Contexts.avoidEventBus(own);
    return SupervisedVertx.call(own, context, this::start);
  }

  private Future<?> start() throws Exception {
    context.exceptionHandler(failure -> supervisor.onEscape(rank, failure));
    identify(context);
    supervisor.onStart(rank, context);
    meters().ifPresent(meters -> meters.actorStarting(address()));
    verticle = spawn.type().create();
    Future<?> started = agent.forActors().start(verticle, context);
    if (started == null) {
      return returnedNull("start");
    }
    Future<?> awaited = supervisor.untilAbandoned(rank, withOtherInstances(started));
    // If it starts although Vert.x has given the deployment up, nobody else would stop it.
    awaited.onFailure(givenUp -> started.onSuccess(up -> context.runOnContext(late -> stop())));
    return awaited;
  }

  /** The first instance of a service is the actor, and the others are its children. */
  private Future<?> withOtherInstances(Future<?> started) {
    Optional<ServiceDefinition> service = spawn.service();
    if (service.isEmpty() || service.get().instances() == 1) {
      return started;
    }
    DeploymentOptions options = spawn.options(rank).setInstances(service.get().instances() - 1);
    return Future.join(started, agent.forActors().deployChildren(context, spawn.type(), options));
  }

  @Override
  public Future<?> undeploy(Context own) throws Exception {
    return SupervisedVertx.call(own, context, this::stop);
  }

  private Future<?> stop() {
    supervisor.onStop(rank);
    Future<?> stopped;
    try {
      stopped = verticle.undeploy(context);
    } catch (Exception | LinkageError | StackOverflowError | AssertionError failure) {
      stopped = Future.failedFuture(failure);
    }
    Future<?> outcome = stopped == null ? returnedNull("stop") : stopped;
    supervisor.onStopCalled(rank, outcome);
    meters().ifPresent(meters -> outcome.onComplete(done -> meters.actorStopped(address())));
    return supervisor.untilAbandoned(rank, outcome);
  }

  private Optional<AgentMetrics> meters() {
    return Optional.of(AgentMetrics.of(context.owner())).filter(any -> any != AgentMetrics.NONE);
  }

  private Future<?> returnedNull(String method) {
    return Future.failedFuture(
        new NullPointerException(
            method + " of " + spawn.type().name() + " returned null; it must return a Future"));
  }
}
