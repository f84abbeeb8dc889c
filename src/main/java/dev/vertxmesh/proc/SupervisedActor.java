package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.entity.ShardActor;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.proc.intercept.ChildVerticle;
import dev.vertxmesh.proc.intercept.Endpoints;
import dev.vertxmesh.proc.intercept.Gate;
import dev.vertxmesh.proc.intercept.Instance;
import dev.vertxmesh.proc.intercept.Listeners;
import dev.vertxmesh.proc.intercept.OwnedContext;
import dev.vertxmesh.proc.intercept.SpawnEndpoints;
import dev.vertxmesh.proc.intercept.Verticles;
import dev.vertxmesh.proc.restart.Receiver;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.RemoteFailure;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.Traces;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The instance of a rank. It reports to the group that its spawn has created. */
final class SupervisedActor extends Instance implements ShardActor {

  private final AgentContext agent;
  private final Spawn spawn;
  private final int rank;
  private final Supervisor supervisor;

  /** Vert.x keeps these, and reads the instance count from them. Only a service has them. */
  private DeploymentOptions options;

  /** Keeps the state of actors. It is called on their threads. */
  interface Supervisor {
    SpawnEndpoints endpoints();

    /** Records for how long the actors block an event loop; empty until they have started. */
    Optional<Recorder> recorder();

    void onStart(int rank, Context context);

    EscapeAction escapeAction();

    void onEscape(int rank, Throwable failure);

    void onHandled(int rank, Cause cause);

    void onEntityFailed(int rank, Cause cause, Throwable thrown);

    Secrets secrets(int rank);

    void onStop(int rank);

    void onStopCalled(int rank, Future<?> stopped);

    Gate gate(int rank);

    /** As {@link Caller#drainingInbox}, on the agent's event loop. */
    Optional<DrainingInbox> drainingInbox(int rank);
  }

  SupervisedActor(AgentContext agent, Spawn spawn, int rank, Supervisor supervisor) {
    super(supervisor.gate(rank));
    this.agent = agent;
    this.spawn = spawn;
    this.rank = rank;
    this.supervisor = supervisor;
  }

  /**
   * Returns the recorder of the actor that owns {@code context}, if it belongs to {@code agent}.
   */
  static Optional<Recorder> recorderOf(Context context, Context agent) {
    return Caller.of(context).orElse(null) instanceof SupervisedActor actor
            && actor.agent.context() == agent
        ? actor.supervisor.recorder()
        : Optional.empty();
  }

  /** Deploys this actor in a deployment of its own. */
  Future<String> deploy() {
    DeploymentOptions given = spawn.options(rank);
    options = isService() ? given : null;
    Vertx vertx = agent.vertx();
    return deploy(vertx, given, () -> Contexts.nextLoopBesideEventBus(vertx));
  }

  @Override
  public String mesh() {
    return spawn.request().mesh();
  }

  @Override
  public int rank() {
    return rank;
  }

  @Override
  public boolean servesKey(String id) {
    return spawn.hasKeys()
        && spawn.keys().entry(rank).id().equals(id)
        && gate().lifecycle().admitsMessages();
  }

  @Override
  public Optional<DrainingInbox> drainingInbox() {
    return supervisor.drainingInbox(rank);
  }

  @Override
  public Endpoints endpoints() {
    return supervisor.endpoints().of(rank);
  }

  @Override
  public Optional<Endpoints> existingEndpoints() {
    return supervisor.endpoints().existing(rank);
  }

  @Override
  public Listeners listeners() {
    return agent.forActors().listeners();
  }

  @Override
  public Future<?> start(Deployable child, Context own) throws Exception {
    return agent.forActors().start(child, own);
  }

  @Override
  public void report(Cause handled) {
    supervisor.onHandled(rank, handled);
  }

  @Override
  public void record(String id, String outcome, Cause cause, Throwable thrown) {
    agent.log().entityThrew(spawn, rank, id, outcome, cause, thrown);
    Journal.of(agent.vertx()).onException(mesh(), rank, Optional.of(id), cause);
  }

  @Override
  public void publish(Cause cause, Throwable thrown) {
    supervisor.onEntityFailed(rank, cause, thrown);
  }

  @Override
  public Endpoints newEndpoints(Gate entity) {
    Receiver receiver =
        Receiver.alone(agent.context(), spawn.request(), entity.lifecycle()::admitsWork);
    return supervisor.endpoints().separate(receiver, rank);
  }

  @Override
  public Future<Long> reserveToken() {
    return Contexts.on(agent.context(), () -> agent.controller().reserveToken(spawn.request()));
  }

  @Override
  public boolean onRunFailed(Cause cause) {
    return agent.log().failedRun(spawn, rank, cause);
  }

  @Override
  public void onRunSucceeded() {
    agent.log().recovered(spawn, Ranks.of(rank));
  }

  @Override
  public void reportFailedCall(String method, Throwable failure) {
    ExceptionInfo thrown = RemoteFailure.describe(failure, secrets());
    Cause cause =
        new Cause(
                DetectedBy.SELF,
                thrown.toString(),
                Optional.of(thrown),
                Optional.empty(),
                List.of(),
                Optional.empty())
            .in(Traces.current());
    agent.log().failedCall(spawn, rank, method, cause, failure);
    spawn.record(agent.vertx(), rank, cause.says(method + " has failed: " + thrown));
  }

  @Override
  public void onRequestFailed(Throwable failure) {
    spawn.record(agent.vertx(), rank, Cause.thrown(DetectedBy.SELF, failure).masked(secrets()));
  }

  @Override
  public void onRouterNotFound() {
    Journal.of(agent.vertx()).onRouterNotFound(mesh());
  }

  @Override
  public String givenName() {
    return OfferKind.givenName(spawn.request().type(), spawn.request().mesh());
  }

  @Override
  public Secrets secrets() {
    return supervisor.secrets(rank);
  }

  @Override
  public boolean isolates() {
    return supervisor.escapeAction() == EscapeAction.ISOLATE;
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
  public boolean staysAvailable() {
    return spawn.staysAvailable();
  }

  @Override
  public boolean staysInThisJvm() {
    return spawn.request().type().equals(OfferKind.SUPERVISED.type());
  }

  @Override
  public Optional<String> portGroup() {
    String group = agent.settings().get(MeshSettings.CLUSTER_NAME) + "/" + spawn.request().mesh();
    return startsFirst() && !staysAvailable() ? Optional.of(group) : Optional.empty();
  }

  @Override
  public void onChildStart(OwnedContext child) {
    prepare(child);
    agent.loops().watchChild(child.context(), context());
  }

  /** Prepares the context of the actor, or of one of its children. */
  private void prepare(OwnedContext owned) {
    // Their config must stay unmodified, so the address is stored in the context instead.
    if (isService() || staysAvailable() || spawn.hasKeys()) {
      owned.context().put(ActorAddress.CONTEXT_KEY, address());
    }
  }

  String address() {
    return spawn.addresses().address(rank);
  }

  @Override
  protected Deployable create(OwnedContext own) throws Exception {
    prepare(own);
    spawn.service().ifPresent(service -> options.setInstances(service.instances()));
    supervisor.onStart(rank, own.context());
    meters().ifPresent(meters -> meters.actorStarting(address()));
    return spawn.create(rank);
  }

  @Override
  protected Future<?> onStartCalled(Future<?> started) {
    return gate().awaitStart(withOtherInstances(started));
  }

  @Override
  protected void onUncaught(Throwable failure) {
    supervisor.onEscape(rank, failure);
  }

  /** Deploys the remaining instances of a service as children of the first, which is the actor. */
  private Future<?> withOtherInstances(Future<?> started) {
    Optional<ServiceDefinition> service = spawn.service();
    if (service.isEmpty() || service.get().instances() == 1 || started.failed()) {
      return started;
    }
    DeploymentOptions others = spawn.options(rank).setInstances(service.get().instances() - 1);
    Supplier<Deployable> instance = () -> new OtherInstance(others);
    return Future.join(
        started, ChildVerticle.deployAll(new Verticles(agent.vertx(), instance, others)));
  }

  /** Reports the instance count of the whole service, although its deployment has one less. */
  private final class OtherInstance extends VerticleBase {

    private final DeploymentOptions others;
    private Deployable instance;

    OtherInstance(DeploymentOptions others) {
      this.others = others;
    }

    @Override
    public Future<?> start() throws Exception {
      others.setInstances(spawn.service().orElseThrow().instances());
      instance = spawn.type().create();
      return agent.forActors().start(instance, this.context);
    }

    @Override
    public Future<?> stop() throws Exception {
      return instance.undeploy(this.context);
    }
  }

  @Override
  protected boolean onStopping() {
    supervisor.onStop(rank);
    return true;
  }

  @Override
  protected Future<?> onStopCalled(Future<?> stopped) {
    supervisor.onStopCalled(rank, stopped);
    meters().ifPresent(meters -> stopped.onComplete(done -> meters.actorStopped(address())));
    return gate().awaitStop(stopped);
  }

  private Optional<AgentMetrics> meters() {
    return Optional.of(AgentMetrics.of(agent.vertx())).filter(any -> any != AgentMetrics.NONE);
  }
}
