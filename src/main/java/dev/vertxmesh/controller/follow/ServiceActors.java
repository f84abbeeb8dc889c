package dev.vertxmesh.controller.follow;

import dev.vertxmesh.controller.event.MeshMeters;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.ServiceRules;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Deployment;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Observed.Followers;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServiceControl.FollowService;
import dev.vertxmesh.protocol.ServiceControl.Followed;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.service.Advice;
import dev.vertxmesh.service.Service;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Spawns, scales and stops the actor mesh of a service to match its proc mesh. It compares the two
 * after each change and in each polling round, and stores nothing. While a service has no actor
 * mesh, the controller of its procs answers requests and publishes metrics under the service's
 * name.
 */
public final class ServiceActors {

  private static final Logger LOG = LoggerFactory.getLogger(ServiceActors.class);
  private static final Duration RETRY = Duration.ofMillis(250);
  private static final Duration LONG_POLL_WAIT = Duration.ofSeconds(5);
  private static final Duration TIMEOUT = LONG_POLL_WAIT.multipliedBy(2);

  /** The refusals that are worth a retry. */
  private static final Set<ErrorCode> RETRYABLE =
      Set.of(ErrorCode.UNAVAILABLE, ErrorCode.CONFLICT, ErrorCode.STALE_EPOCH, ErrorCode.NOT_FOUND);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MeshLifecycle lifecycle;
  private final MeshMeters meters;
  private final ControllerContext scope;
  private final String name;

  private Optional<Wanted> wanted = Optional.empty();
  private Followers followers = Followers.NONE;

  /** Completes once the actor mesh matches {@link #wanted}, or has failed to. */
  private Promise<Void> followed = Promise.promise();

  private Optional<Endpoint> alias = Optional.empty();

  private Future<?> spawning = Future.succeededFuture();
  private long sequence;
  private long timer = Scheduler.NO_TIMER;
  private boolean comparing;
  private boolean closed;

  private record Wanted(long generation, boolean exists, int replicas, Ranks stopped) {}

  public ServiceActors(MeshView mesh, PlanLoop loop, MeshLifecycle lifecycle, MeshMeters meters) {
    this.mesh = mesh;
    this.loop = loop;
    this.lifecycle = lifecycle;
    this.meters = meters;
    this.scope = mesh.scope();
    this.name = scope.service().orElseThrow();
  }

  public Followers followers() {
    return followers;
  }

  /** Whether the given actor mesh is scaled together with the procs. */
  public boolean leads(MeshRecord actors) {
    return actors.name().equals(name);
  }

  public void onPlan() {
    Desired desired = mesh.desired();
    if (closed || !mesh.isUp() || !(mesh.isStored() || desired.terminating())) {
      return;
    }
    if (mesh.phase() == Phase.RUNNING
        && desired.deployments().stream()
            .anyMatch(one -> one.isFirst() && one.stage() == Deployment.Stage.FAILED)) {
      lifecycle.stop("the service did not start", mesh.stopDeadline());
      return;
    }
    Wanted next =
        new Wanted(
            desired.generation(),
            !desired.terminating() && usesClustered(),
            Math.min(desired.shape().size(), mesh.assignments().announced().size()),
            desired.stopped());
    if (!wanted.equals(Optional.of(next))) {
      wanted = Optional.of(next);
      followers = Followers.NONE;
      followed = followed.future().isComplete() ? Promise.promise() : followed;
      compare();
    }
  }

  private boolean usesClustered() {
    ServiceRules rules = mesh.serviceRules();
    return !rules.inUse().allMatch(rules::isStandalone)
        || mesh.assignments().instances().stream()
            .map(Placed::instance)
            .filter(proc -> proc.version() > 0)
            .anyMatch(proc -> !rules.isStandalone(proc) && !mesh.isLost(proc.member()));
  }

  public void onRound() {
    if (!closed && !comparing && wanted.isPresent()) {
      compare();
    }
  }

  /** Registers the address again, because a membership change may have lost it. */
  public void onMembership() {
    alias.ifPresent(
        endpoint ->
            endpoint
                .reopen()
                .onFailure(
                    failure -> LOG.debug("{}: cannot register its address again", name, failure)));
  }

  // Steps of the proc mesh that wait for the actors

  /**
   * Completes when {@code proc} may start. When a service changes from standalone to clustered, the
   * actor mesh must exist first.
   */
  public Future<Void> admit(Instance proc, Duration limit) {
    ServiceRules rules = mesh.serviceRules();
    if (rules.isStandalone(proc) || rules.inUse().noneMatch(rules::isStandalone)) {
      return Future.succeededFuture();
    }
    return awaitFollowed(limit)
        .recover(
            failure ->
                Future.failedFuture(
                    ErrorCode.FAILED.because(
                        "the verticles of service %s were not spawned: %s"
                            .formatted(name, failure.getMessage()))));
  }

  /**
   * Waits for the actor of a stopped or removed rank to stop, and returns the stop step of its proc
   * with the remaining deadline.
   */
  public Future<Placed> release(Placed placed) {
    Instance proc = placed.instance();
    Stop stop = proc.stop().orElseThrow();
    if (stop.kill() || stop.moving() || !mesh.isUp() || !usesClustered()) {
      return Future.succeededFuture(placed);
    }
    Duration begun = scope.now();
    return awaitFollowed(Deadlines.forAnswers(Duration.ofMillis(stop.deadline())))
        .otherwiseEmpty()
        .map(
            over -> {
              long left = Math.max(1, stop.deadline() - scope.now().minus(begun).toMillis());
              return new Placed(
                  placed.ranks(),
                  new Instance(
                      proc.member(),
                      proc.version(),
                      proc.incarnation(),
                      proc.status(),
                      Optional.of(new Stop(stop.reason(), left, false, false))));
            });
  }

  private Future<Void> awaitFollowed(Duration limit) {
    onPlan();
    return scope.scheduler().within(limit, "the wait for its controller", followed.future());
  }

  // Comparing

  private void compare() {
    scope.scheduler().cancel(timer);
    comparing = true;
    long attempt = ++sequence;
    Wanted goal = wanted.orElseThrow();
    FollowService request = request(goal, attempt);
    // A spawn that is under way has no record yet, and only a stop may interrupt it.
    (goal.exists() ? spawning.otherwiseEmpty() : Future.succeededFuture())
        .compose(idle -> scope.registry().meshes().get(name))
        .compose(
            found ->
                attempt == sequence
                    ? converge(goal, request, found)
                    : Future.succeededFuture(false))
        .onComplete(
            (reached, failure) -> {
              if (attempt == sequence && !closed) {
                onCompared(goal, failure == null && reached, Optional.ofNullable(failure));
              }
            });
  }

  private FollowService request(Wanted goal, long attempt) {
    Optional<Stop> stop =
        mesh.desired().stops().stream()
            .map(Desired.StopRequest::stop)
            .reduce((earlier, later) -> later);
    return new FollowService(
        name,
        scope.epoch(),
        scope.term().takeovers(),
        attempt,
        goal.exists(),
        goal.replicas(),
        goal.stopped(),
        stop.map(Stop::reason).orElse(goal.exists() ? "deployment" : "it has no clustered replica"),
        stop.map(one -> Duration.ofMillis(one.deadline())).orElseGet(mesh::stopDeadline),
        LONG_POLL_WAIT);
  }

  private void onCompared(Wanted goal, boolean reached, Optional<Throwable> failure) {
    Optional<Throwable> permanentFailure =
        failure.filter(one -> ErrorCode.of(one).filter(c -> !RETRYABLE.contains(c)).isPresent());
    if (!reached && permanentFailure.isEmpty()) {
      failure.ifPresent(one -> LOG.debug("{}: cannot update its actor mesh yet", name, one));
      timer = scope.after(RETRY, this::compare);
      return;
    }
    comparing = false;
    Followers next =
        new Followers(
            goal.generation(), goal.replicas(), permanentFailure.map(ServiceActors::explain));
    boolean changed = !next.equals(followers);
    followers = next;
    permanentFailure.ifPresentOrElse(followed::tryFail, followed::tryComplete);
    if (changed) {
      loop.run();
    }
  }

  private static String explain(Throwable failure) {
    List<MeshEvent> causes =
        failure instanceof RequestRejectedException rejected ? rejected.failures() : List.of();
    return Advice.explain(ReplyFailures.describe(failure), causes, false);
  }

  /** Takes one step towards {@code goal}, and completes with whether that is reached. */
  private Future<Boolean> converge(Wanted goal, FollowService request, Optional<MeshRecord> found) {
    Optional<MeshRecord> live = found.filter(one -> !one.hasEnded());
    if (live.isPresent()) {
      boolean own = live.get().isService() && live.get().on().equals(scope.mesh());
      if (!own && goal.exists()) {
        throw ErrorCode.FAILED.because("another mesh has the name '" + name + "'");
      }
      return closeAlias()
          .compose(shut -> own ? follow(request) : Future.succeededFuture(true))
          .map(reached -> reached && (goal.exists() || !own || mesh.phase() != Phase.RUNNING));
    }
    if (mesh.phase() != Phase.RUNNING) {
      return Future.succeededFuture(true);
    }
    if (goal.exists() && goal.replicas() > 0) {
      if (goal.replicas() <= goal.stopped().size()) {
        return Future.succeededFuture(true);
      }
      return maySpawn(found.isPresent())
          .map(allowed -> allowed && request.sequence() == sequence && !closed)
          .compose(due -> due ? spawn().map(false) : Future.succeededFuture(true));
    }
    return (found.isPresent() ? retire() : Future.succeededFuture())
        .compose(free -> openAlias())
        .map(true);
  }

  private Future<Boolean> follow(FollowService request) {
    return scope
        .client()
        .ask(Addresses.controller(name), Action.FOLLOW_SERVICE, request, Followed.class, TIMEOUT)
        .map(Followed::reached);
  }

  /**
   * Whether the actor mesh may be spawned. A record that the registry lacks may not be restored
   * yet, so a majority must confirm that there is none.
   */
  private Future<Boolean> maySpawn(boolean hasEnded) {
    Desired desired = mesh.desired();
    ServiceRules rules = mesh.serviceRules();
    if (desired.openDeployment().isPresent() || rules.inUse().anyMatch(rules::isStandalone)) {
      return Future.succeededFuture(true);
    }
    if (desired.deployments().isEmpty()) {
      // An old record has no deployment. If it has no actor mesh either, the service was stopped.
      return Future.succeededFuture(false);
    }
    return hasEnded
        ? Future.succeededFuture(true)
        : scope.registry().controllers().find(name).map(Optional::isEmpty).otherwise(false);
  }

  /**
   * Spawns the actor mesh. The proc mesh is registered and stored first, because the actor mesh
   * refers to it.
   */
  private Future<?> spawn() {
    spawning =
        closeAlias()
            .compose(shut -> lifecycle.register())
            .compose(listed -> loop.edit(UnaryOperator.identity()))
            .compose(
                stored ->
                    scope
                        .node()
                        .spawn(Service.actorSpec(name), scope.settings(), Optional.empty()));
    return spawning;
  }

  // The alias endpoint under the service's name

  /**
   * Asks the controller of the stopped actor mesh to give up its address, which it would otherwise
   * keep for a while.
   */
  private Future<?> retire() {
    return scope
        .client()
        .tell(Addresses.controller(name), Action.RETIRE, new MeshQuery(name), TIMEOUT)
        .recover(
            failure ->
                ReplyFailures.hasNoConsumer(failure)
                    ? Future.succeededFuture()
                    : Future.failedFuture(failure));
  }

  private Future<Void> openAlias() {
    if (alias.isPresent() || closed) {
      return Future.succeededFuture();
    }
    alias = Optional.of(lifecycle.endpointFor(name));
    meters.openAlias(name);
    return alias.get().open().onFailure(failure -> closeAlias());
  }

  private Future<Void> closeAlias() {
    Future<Void> shut = alias.map(Endpoint::close).orElseGet(Future::succeededFuture);
    alias = Optional.empty();
    meters.closeAlias();
    return shut.otherwiseEmpty();
  }

  public void close() {
    closed = true;
    scope.scheduler().cancel(timer);
    followed.tryFail("the service has stopped");
    closeAlias();
  }
}
