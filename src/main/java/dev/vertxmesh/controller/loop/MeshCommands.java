package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.follow.MemberLookup;
import dev.vertxmesh.controller.health.HealthGate;
import dev.vertxmesh.controller.member.MeshMembers;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.PlanLoop.Intent;
import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Recount;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.RequestOutcome;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.service.HostSupport;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.event.Level;

/**
 * The commands that change a mesh. Each validates its request, stores a new desired state, and
 * completes when the reconciler has reached it, or at its deadline.
 */
public record MeshCommands(
    CurrentMesh mesh,
    PlanLoop loop,
    MeshMembers members,
    EventPublisher publisher,
    Succession succession) {

  private static final Duration DEFAULT_SCALE_TIMEOUT = Duration.ofMinutes(10);

  private ControllerContext scope() {
    return mesh.scope();
  }

  /** A refusal whose message begins with the name of the mesh. */
  RuntimeException refusal(ErrorCode code, String predicate) {
    return code.because("'" + scope().displayName() + "' " + predicate);
  }

  void requireStartable(String purpose) {
    requireRunning();
    if (members.steps().whyNotKillable().isPresent()) {
      throw refusal(ErrorCode.BAD_REQUEST, "did not start its ranks, and so cannot " + purpose);
    }
    requireQuorum();
    loop.requireRoom();
  }

  private void requireQuorum() {
    Optional<String> reason = mesh.noQuorum();
    if (reason.isPresent()) {
      throw ErrorCode.noQuorum("'" + scope().displayName() + "' cannot change: " + reason.get());
    }
  }

  private void requireRunning() {
    mesh.requireNotHandedOver();
    if (mesh.phase() != Phase.RUNNING) {
      String is = mesh.phase() == Phase.ENDED ? "over" : "starting or stopping";
      throw refusal(ErrorCode.CONFLICT, "is " + is);
    }
  }

  private Ranks orAll(Ranks ranks) {
    return ranks.isEmpty() ? mesh.assignments().ranks() : ranks;
  }

  RuntimeException unfinished(String what, Ranks ranks) {
    String reason =
        mesh.waiting().stream()
            .filter(waiting -> waiting.ranks().intersects(ranks))
            .map(waiting -> ": " + waiting.reason())
            .findFirst()
            .orElse("");
    return ErrorCode.FAILED.because(
        "the %s of %s, %s, has not completed in time, and continues%s"
            .formatted(what, scope().displayName(), scope().vocabulary().named(ranks), reason));
  }

  private static void requireNone(List<Plan.Failure> failures, Reason reason, Ranks ranks) {
    for (Plan.Failure failure : failures) {
      if (failure.reason() == reason && failure.ranks().intersects(ranks)) {
        throw ErrorCode.FAILED.because(failure.cause(), failure.events());
      }
    }
  }

  // Stop

  public Future<?> stop(StopMesh request, boolean kill) {
    if (kill && members.steps().whyNotKillable().isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(members.steps().whyNotKillable().get());
    }
    Ranks ranks = orAll(request.ranks());
    Duration deadline = Optional.ofNullable(request.deadline()).orElseGet(mesh::stopDeadline);
    Stop stop = new Stop(request.reason(), deadline.toMillis(), kill, false);
    // A mesh that JVMs offer keeps its record, because they would otherwise spawn it again.
    boolean keepsRecord = mesh.policy().direct() && mesh.phase() == Phase.RUNNING;
    if (ranks.equals(mesh.assignments().ranks()) && !keepsRecord) {
      members.steps().onStopRequested(ranks);
      return succession.stop(stop, request.byOwner());
    }
    if (mesh.phase() == Phase.STARTING) {
      throw refusal(ErrorCode.CONFLICT, "is still starting; stop the whole mesh, or wait");
    }
    requireQuorum();
    members.steps().onStopRequested(ranks);
    publisher.logLater(Level.INFO, ranks.named() + ": running → stopping: " + stop.reason());
    return loop.request(
            desired ->
                desired.stop(
                    new Desired.StopRequest(
                        ranks.intersect(desired.shape().ranks()), stop, request.byOwner())))
        .compose(
            stored ->
                loop.await(
                    any -> !mesh.liveRanks().union(mesh.unverified()).intersects(ranks), deadline));
  }

  // Restart

  public Future<?> restart(RestartRanks request) {
    requireStartable("restart them");
    Ranks ranks = orAll(request.ranks());
    int sequentialRestarts = scope().isService() ? ranks.size() : 1;
    Optional<Duration> given = Optional.ofNullable(request.deadline());
    Duration deadline =
        given.orElseGet(
            () ->
                mesh.stopDeadline()
                    .plus(members.steps().startLimit())
                    .multipliedBy(sequentialRestarts));
    long stopDeadline = given.map(Deadlines::forAnswers).map(Duration::toMillis).orElse(0L);
    publisher.logLater(Level.INFO, ranks.named() + ": restart: " + request.reason());
    return loop.request(
            desired ->
                desired.restart(
                    new Desired.RestartRequest(
                        ranks.intersect(desired.shape().ranks()),
                        mesh.assignments().incarnation(),
                        request.reason(),
                        stopDeadline)))
        .compose(stored -> loop.await(failures -> hasRestarted(ranks, failures), deadline))
        .map(
            over -> {
              // Fail only for old instances that still run. The returned state shows ranks that are
              // down, but would not reveal those instances.
              Ranks old =
                  mesh.slots().ranks(restarting(ranks), slot -> slot.status() == Status.RUNNING);
              if (!old.isEmpty()) {
                throw unfinished("restart", old);
              }
              return null;
            });
  }

  private Ranks restarting(Ranks ranks) {
    return mesh.desired()
        .restarting()
        .intersect(ranks)
        .union(mesh.slots().ranks(ranks, SlotState::isPending));
  }

  private boolean hasRestarted(Ranks ranks, List<Plan.Failure> failures) {
    boolean over = restarting(ranks).isEmpty();
    if (over) {
      requireNone(failures, Reason.REQUEST, ranks);
    }
    return over;
  }

  // Rolling update

  public Future<?> roll(RollMesh request) {
    members.shape().whyNotUpdatable().ifPresent(this::refuse);
    requireStartable("start other versions");
    if (scope().spec().kind() == MeshKind.ACTORS && request.ofProcs()) {
      throw refusal(
          ErrorCode.BAD_REQUEST,
          "consists of actors, which use the classes and the JVM of their procs: roll '%s', and the actors migrate with it"
              .formatted(scope().spec().on().orElse("")));
    }
    if (request.ofProcs() && mesh.spec().with(request).beforeUpdate().isPresent()) {
      throw refusal(
          ErrorCode.BAD_REQUEST, "has a before-update, which a roll would skip: use `mesh deploy`");
    }
    long[] id = {0};
    return (request.back()
            ? requireRestorable(request).map(new HealthGate.Rules(Duration.ZERO, false))
            : members.observer().gateFor(mesh.spec().with(request)))
        .compose(
            rules -> {
              requireRunning();
              publisher.logLater(Level.INFO, "a rolling update begins: " + request.reason());
              return loop.edit(
                  intent -> {
                    id[0] = intent.desired().generation() + 1;
                    return request.back()
                        ? backward(intent, request, terms(id[0], request, rules))
                        : forward(intent, request, rules, spec -> spec.with(request));
                  });
            })
        .compose(
            stored ->
                loop.await(
                    any -> hasEnded(id[0]) && (request.version().isEmpty() || haveReplacedExited()),
                    request.deadline()))
        .recover(failure -> Future.failedFuture(request.back() ? notRepeatable(failure) : failure))
        .map(
            over -> {
              requireRunning();
              if (mesh.hasUnstoredFailure()) {
                throw unstoredFailure();
              }
              return null;
            });
  }

  /** Whether the instances that were replaced have exited, apart from those on lost hosts. */
  boolean haveReplacedExited() {
    return !mesh.assignments().leftovers().anyMatch(old -> !mesh.isLost(old.member()));
  }

  private RuntimeException unstoredFailure() {
    return ErrorCode.FAILED.because(
        "the update has failed: " + mesh.notStored(mesh.rollout().failure()));
  }

  /**
   * Checks that the hosts can still run the version of a rollback, because they may have changed
   * since it ran. The last good version is not checked, so that nothing delays the rollback of an
   * update in progress. A failing registry does not prevent a rollback either.
   */
  private Future<?> requireRestorable(RollMesh request) {
    int target = backTarget(request, mesh.versions(), mesh.rollout());
    if (request.version().isEmpty()
        || !scope().isService()
        || target == mesh.rollout().lastGood()) {
      return Future.succeededFuture();
    }
    SpawnMesh version = mesh.versions().get(target).spec();
    return scope()
        .registry()
        .hosts()
        .listOrCached()
        .otherwise(List.of())
        .map(
            hosts -> {
              HostSupport.require(version, hosts);
              return version;
            });
  }

  /** The version that a rollback returns to; throws if the mesh does not have it. */
  private int backTarget(RollMesh request, Versions versions, Rollout rollout) {
    if (request.version().isEmpty()) {
      requireEarlierVersion(rollout);
      return rollout.backTarget();
    }
    int asked = request.version().get();
    List<Integer> good = versions.good(rollout);
    Optional<Integer> found =
        asked == RollMesh.EARLIER
            ? versions.earlier(rollout)
            : request.version().filter(good::contains);
    if (found.isEmpty()) {
      throw refusal(
          ErrorCode.CONFLICT,
          "has no good version %s; it keeps these: %s"
              .formatted(
                  asked == RollMesh.EARLIER ? "before " + rollout.target() : asked,
                  good.stream().map(String::valueOf).collect(Collectors.joining(", "))));
    }
    return found.get();
  }

  private void requireEarlierVersion(Rollout rollout) {
    if (rollout.isReverted()) {
      throw refusal(
          ErrorCode.CONFLICT,
          "is back at version %s already, because its last update was rolled back: to go further back, %s"
              .formatted(
                  rollout.lastGood(),
                  scope().vocabulary().choose("roll to that version", "use `mesh rollback`")));
    }
    if (rollout.backTarget() == 0) {
      throw refusal(
          ErrorCode.CONFLICT, "was not rolled: there is no earlier version to roll back to");
    }
  }

  private Rollout.Terms terms(long id, RollMesh request, HealthGate.Rules rules) {
    Duration watch = request.watch().or(OptionTable.WATCH::byDefault).orElseThrow();
    Rollout.Comparison comparison =
        new Rollout.Comparison(request.accept().orElse(List.of()), watch.toMillis());
    boolean compares = scope().isService() && !rules.minHealthy().isZero();
    return new Rollout.Terms(
        id,
        request.reason(),
        request.atMost(),
        request.stopDeadline().map(Duration::toMillis).orElse(0L),
        rules.minHealthy().toMillis(),
        rules.reverts(),
        compares ? Optional.of(comparison) : Optional.empty());
  }

  private Intent backward(Intent intent, RollMesh request, Rollout.Terms terms) {
    Rollout rollout = intent.desired().rollout();
    // Another rollback may have been stored since this one was checked.
    int target = backTarget(request, intent.versions(), rollout);
    return new Intent(
        intent.desired().roll(rollout.backward(target, mesh.assignments().incarnation(), terms)),
        intent.versions().rememberGood(rollout));
  }

  /** Derives a new version from the target with {@code revise}, and begins the update to it. */
  Intent forward(
      Intent intent, RollMesh request, HealthGate.Rules rules, UnaryOperator<SpawnMesh> revise) {
    Desired desired = intent.desired();
    Rollout rollout = desired.rollout();
    Rollout.Terms terms = terms(desired.generation() + 1, request, rules);
    Assignments assignments = mesh.assignments();
    Set<Integer> used =
        new HashSet<>(List.of(rollout.target(), rollout.lastGood(), rollout.previous()));
    for (Assignment one : assignments.slots().all()) {
      used.add(one.slot().version());
      used.add(one.slot().current().version());
      one.slot().change().ifPresent(change -> used.add(change.version()));
    }
    SpawnMesh spec = revise.apply(intent.versions().get(rollout.target()).spec());
    Versions versions = intent.versions().rememberGood(rollout).add(spec, used);
    return new Intent(
        desired.roll(rollout.forward(versions.latest(), assignments.incarnation(), terms)),
        versions);
  }

  /**
   * Whether the update has completed; throws if it has failed. A failure is reported only once the
   * updated ranks are restored or blocked.
   */
  private boolean hasEnded(long id) {
    Rollout rollout = mesh.rollout();
    if (rollout.terms().id() != id) {
      throw ErrorCode.CONFLICT.because(
          "the update of %s was superseded by another: %s"
              .formatted(scope().displayName(), rollout.terms().reason()));
    }
    if (rollout.failure().isEmpty()) {
      return !rollout.isRunning();
    }
    boolean busy =
        rollout.isRunning()
            || mesh.slots().anyMatch(slot -> slot.is(Reason.UPDATE) || slot.is(Reason.RESTORE));
    if (busy && mesh.blocked().stream().allMatch(one -> one.obstacle() == Obstacle.TEMPORARY)) {
      return false;
    }
    if (mesh.hasUnstoredFailure()) {
      if (mesh.diskFailure().isEmpty()) {
        return false;
      }
      throw unstoredFailure();
    }
    boolean rolledBack = rollout.state() == Rollout.State.COMPLETE;
    String state =
        rolledBack
            ? "was rolled back" + scope().vocabulary().choose(", and no rank has moved", "")
            : "has halted, " + new RolloutProgress(mesh).describe();
    throw ErrorCode.FAILED.because(
        "the update " + state + ": " + rollout.failure(),
        rolledBack ? Optional.of(RequestOutcome.ROLLED_BACK) : Optional.empty());
  }

  /**
   * Turns a referral to the next controller into an error. The client would repeat the request
   * there, and a second rollback would undo the first.
   */
  private static Throwable notRepeatable(Throwable failure) {
    return ErrorCode.STALE_EPOCH.matches(failure)
        ? ErrorCode.UNAVAILABLE.because(failure.getMessage() + ", and continues the rollback")
        : failure;
  }

  // Scaling

  public Future<?> scale(ScaleMesh request) {
    Ranks before = mesh.assignments().announced().ranks();
    return resize(request)
        .map(
            over -> {
              if (!over) {
                Ranks wanted = mesh.desired().shape().ranks();
                throw unfinished(
                    "scaling", wanted.minus(before).union(mesh.liveRanks().minus(wanted)));
              }
              return null;
            });
  }

  /** Completes with whether the mesh has reached that size by the deadline. */
  Future<Boolean> resize(ScaleMesh request) {
    members.shape().whyNotScalable().ifPresent(this::refuse);
    requireStartable("start more");
    Shape currentShape = mesh.desired().shape();
    Shape resized = resized(currentShape, request.dimension(), request.size());
    Duration deadline = Optional.ofNullable(request.deadline()).orElse(DEFAULT_SCALE_TIMEOUT);
    Future<Void> stored =
        resized.size() == currentShape.size()
            ? Future.succeededFuture()
            : shapeFor(currentShape, request.dimension(), request.size())
                .compose(
                    next ->
                        loop.edit(
                            intent -> intent.with(scale(intent.desired(), currentShape, next))));
    Ranks added = resized.ranks().minus(mesh.assignments().announced().ranks());
    return stored
        .compose(done -> loop.await(failures -> hasScaled(resized, added, failures), deadline))
        .map(
            over -> {
              requireRunning();
              return over;
            });
  }

  /** Checks that the mesh can have that size, and places the ranks that it gains. */
  Future<Shape> shapeFor(Shape currentShape, Optional<String> label, int size) {
    Shape resized = resized(currentShape, label, size);
    return resized.size() == currentShape.size()
        ? Future.succeededFuture(currentShape)
        : members.shape().homesFor(currentShape, resized).map(resized::with);
  }

  private Shape resized(Shape currentShape, Optional<String> label, int size) {
    String dimension =
        label
            .or(() -> Optional.of(currentShape.dimension()).filter(last -> !last.isEmpty()))
            .orElseGet(currentShape.extent()::largest);
    boolean zero = size == 0 && dimension.equals("replicas");
    Extent extent = currentShape.extent().resized(dimension, zero ? 1 : size);
    new MemberLookup(scope()).requireAllowed(extent);
    List<String> labels = extent.labels();
    boolean inner =
        labels.indexOf(dimension) >= labels.size() - scope().spec().extent().labels().size();
    return new Shape(
        extent,
        zero ? 0 : extent.ranks(),
        inner ? extent.ranks() : currentShape.blockSize(),
        currentShape.homes(),
        currentShape.spread(),
        dimension);
  }

  private Desired scale(Desired desired, Shape validated, Shape next) {
    if (!desired.shape().equals(validated)) {
      throw refusal(ErrorCode.CONFLICT, "was scaled meanwhile: try again");
    }
    return Recount.resize(mesh.policy(), desired, mesh.assignments(), next);
  }

  private boolean hasScaled(Shape wanted, Ranks added, List<Plan.Failure> failures) {
    Shape shape = mesh.desired().shape();
    Assignments assignments = mesh.assignments();
    boolean reached =
        assignments.announced().equals(shape)
            && assignments.extent().equals(shape.extent())
            && shape.ranks().containsAll(mesh.liveRanks());
    boolean same = shape.size() == wanted.size() && shape.extent().equals(wanted.extent());
    if (!same && (reached || failures.isEmpty())) {
      requireNone(failures, Reason.SCALE, added);
      throw refusal(ErrorCode.CONFLICT, "was scaled again meanwhile");
    }
    return reached;
  }

  private void refuse(String reason) {
    throw refusal(ErrorCode.BAD_REQUEST, reason);
  }
}
