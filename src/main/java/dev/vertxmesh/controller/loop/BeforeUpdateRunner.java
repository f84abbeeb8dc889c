package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.PlanLoop.Intent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.reconciler.BeforeUpdate;
import dev.vertxmesh.model.reconciler.Deployment;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.BeforeUpdateMessages.LatestRun;
import dev.vertxmesh.protocol.BeforeUpdateMessages.RunQuery;
import dev.vertxmesh.protocol.BeforeUpdateMessages.RunState;
import dev.vertxmesh.protocol.BeforeUpdateMessages.RunStatus;
import dev.vertxmesh.protocol.BeforeUpdateMessages.Start;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the {@link BeforeUpdate} of a deployment in three steps: it chooses a host and stores the
 * choice, has that host run the job, and stores the outcome. All progress is in the stored state,
 * so a controller that takes over continues with the same steps.
 */
public final class BeforeUpdateRunner {

  private static final Logger LOG = LoggerFactory.getLogger(BeforeUpdateRunner.class);
  private static final Duration LONG_POLL_WAIT = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY = Duration.ofSeconds(1);

  /** How long after its deadline a run has certainly been killed. */
  private static final Duration MARGIN = Duration.ofSeconds(15);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final DeploymentCommands deployments;
  private final EventPublisher publisher;
  private final ControllerContext scope;
  private long timer = Scheduler.NO_TIMER;
  private int attempts;
  private boolean busy;
  private boolean cancelled;
  private boolean closed;

  public BeforeUpdateRunner(
      MeshView mesh, PlanLoop loop, DeploymentCommands deployments, EventPublisher publisher) {
    this.mesh = mesh;
    this.loop = loop;
    this.deployments = deployments;
    this.publisher = publisher;
    this.scope = mesh.scope();
  }

  static Optional<LatestRun> describe(ControllerContext scope, Deployment deployment) {
    boolean running = deployment.stage() == Deployment.Stage.BEFORE_UPDATE;
    return deployment
        .beforeUpdate()
        .filter(BeforeUpdate::hasHost)
        .map(run -> new LatestRun(name(scope, run), run.host(), running));
  }

  private static String name(ControllerContext scope, BeforeUpdate run) {
    String service = scope.spec().serviceName().orElseThrow();
    return InternalNames.proc(service + "-before-update", 0, scope.epoch(), run.generation());
  }

  public void onPlan() {
    Desired desired = mesh.desired();
    if (desired.terminating()) {
      cancel(desired);
    } else if (!busy && canProceed()) {
      desired.awaitingBeforeUpdate().ifPresent(this::step);
    }
  }

  private boolean canProceed() {
    return !closed && mesh.phase() == Phase.RUNNING && mesh.isStored() && mesh.noQuorum().isEmpty();
  }

  /**
   * Cancels the run when the service stops. If the request is lost, the run's deadline stops it.
   */
  private void cancel(Desired desired) {
    if (!cancelled) {
      cancelled = true;
      desired.deployments().stream()
          .filter(one -> one.stage() == Deployment.Stage.SUPERSEDED)
          .flatMap(one -> describe(scope, one).stream())
          .forEach(this::cancel);
    }
  }

  private void cancel(LatestRun run) {
    ask(run.host(), new RunQuery(scope.mesh(), run.run(), Optional.empty(), true, Duration.ZERO));
  }

  private void step(Deployment waiting) {
    busy = true;
    BeforeUpdate run = waiting.beforeUpdate().orElseThrow();
    Future.succeededFuture()
        .compose(begin -> run.hasHost() ? follow(waiting, run) : chooseHost(waiting, run))
        .onComplete(
            done -> {
              if (done.failed()) {
                LOG.debug("{}: {} will be retried", scope.mesh(), run, done.cause());
              }
              if (!closed) {
                timer = scope.after(done.failed() ? RETRY : Duration.ofMillis(1), this::resume);
              }
            });
  }

  private void resume() {
    busy = false;
    onPlan();
  }

  /**
   * Chooses only a host that has just replied: an unreachable one would block until the deadline.
   */
  private Future<Void> chooseHost(Deployment waiting, BeforeUpdate run) {
    ServiceDefinition service = deployments.versionOf(waiting).service().orElseThrow();
    long limit = OptionTable.BEFORE_UPDATE_TIMEOUT.orDefault(service).toMillis();
    return scope
        .registry()
        .hosts()
        .list()
        .map(HostRecord::withoutApplications)
        .map(hosts -> candidates(hosts, service))
        .map(hosts -> hosts.get(attempts++ % hosts.size()))
        .compose(
            host ->
                ask(host, query(run, Optional.empty()))
                    .compose(
                        state -> {
                          attempts = 0;
                          long deadline = mesh.now() + limit;
                          return editDesired(
                              waiting,
                              desired ->
                                  desired.runBeforeUpdate(host, state.hostStart(), deadline));
                        }));
  }

  /**
   * Sorts the hosts that may run the job. Prefers hosts with a replica, which have what the service
   * needs, and then the controller's host, which has created the service.
   */
  private List<String> candidates(List<HostRecord> hosts, ServiceDefinition service) {
    List<String> withReplica =
        mesh.assignments().instances().stream()
            .map(placed -> placed.instance().member().host())
            .toList();
    String own = scope.registry().membership().localNode();
    return hosts.stream()
        .sorted(
            Comparator.comparing(
                    (HostRecord host) ->
                        service.java().filter(java -> !java.isMetBy(host.java())).isPresent())
                .thenComparing(host -> !withReplica.contains(host.name()))
                .thenComparing(host -> !host.node().equals(own))
                .thenComparing(HostRecord::name))
        .map(HostRecord::name)
        .toList();
  }

  private Future<Void> follow(Deployment waiting, BeforeUpdate run) {
    boolean overdue = mesh.now() > run.deadline() + MARGIN.toMillis();
    String why = "the host has not answered within its time limit, so its outcome is unknown";
    return ask(run.host(), query(run, Optional.empty()))
        .compose(
            state -> onState(waiting, run, state),
            requestFailure ->
                overdue && mesh.canDetectFailures()
                    ? fail(waiting, run, why)
                    : Future.failedFuture(requestFailure));
  }

  private Future<Void> onState(Deployment waiting, BeforeUpdate run, RunState state) {
    if (state.hostStart() != run.hostStart()) {
      return fail(waiting, run, "the host has restarted, so it may have been interrupted");
    }
    if (state.status() == RunStatus.UNKNOWN) {
      return start(waiting, run, state);
    }
    if (state.status() == RunStatus.SUCCEEDED) {
      log(Level.INFO, "before-update has succeeded on host " + run.host());
      return deployments.proceed(waiting).compose(next -> edit(waiting, next));
    }
    return state.status() == RunStatus.FAILED
        ? fail(waiting, run, state.failure())
        : Future.succeededFuture();
  }

  /**
   * Asks the host to start the run, with the deadline converted to the host's clock. That clock was
   * read before this node's, so the converted deadline is never later than the stored one.
   */
  private Future<Void> start(Deployment waiting, BeforeUpdate run, RunState state) {
    if (!canProceed()) {
      return Future.succeededFuture();
    }
    SpawnMesh version = deployments.versionOf(waiting);
    String jar =
        version.classPath().stream().filter(InternalNames::isUploadedJar).findFirst().orElseThrow();
    long deadline = state.clock() + run.deadline() - mesh.now();
    Start start = new Start(jar, version.service().orElseThrow(), run.hostStart(), deadline);
    log(
        Level.INFO,
        "before-update starts on host " + run.host() + "; its log is " + name(scope, run));
    return ask(run.host(), query(run, Optional.of(start))).mapEmpty();
  }

  private Future<Void> fail(Deployment waiting, BeforeUpdate run, String why) {
    String cause =
        "before-update failed on host %s, and nothing was deployed: %s".formatted(run.host(), why);
    log(Level.WARN, cause.lines().findFirst().orElseThrow());
    return editDesired(
        waiting, desired -> desired.abandonDeployment(Deployment.Stage.FAILED, cause));
  }

  private Future<Void> editDesired(Deployment waiting, UnaryOperator<Desired> change) {
    return edit(waiting, intent -> intent.with(change.apply(intent.desired())));
  }

  /** Stores a change for the waiting deployment, unless the service was stopped meanwhile. */
  private Future<Void> edit(Deployment waiting, UnaryOperator<Intent> change) {
    if (closed) {
      return Future.succeededFuture();
    }
    return loop.edit(intent -> awaits(intent.desired(), waiting) ? change.apply(intent) : intent);
  }

  private static boolean awaits(Desired desired, Deployment waiting) {
    return !desired.terminating()
        && desired
            .awaitingBeforeUpdate()
            .filter(open -> open.id().equals(waiting.id()))
            .isPresent();
  }

  private RunQuery query(BeforeUpdate run, Optional<Start> start) {
    return new RunQuery(scope.mesh(), name(scope, run), start, false, LONG_POLL_WAIT);
  }

  private Future<RunState> ask(String host, RunQuery query) {
    return scope
        .client()
        .ask(Addresses.host(host), Action.BEFORE_UPDATE, query, RunState.class, TIMEOUT);
  }

  private void log(Level level, String message) {
    if (!closed) {
      publisher.logLater(level, message);
    }
  }

  public void close() {
    closed = true;
    scope.scheduler().cancel(timer);
  }
}
