package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Deployment.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The desired state of a mesh. A request changes nothing but this state, and the reconciler then
 * makes the ranks match it. The reconciler edits this state too, when it completes or abandons a
 * request.
 *
 * @param generation rises with each request
 * @param terminating whether the whole mesh is being stopped
 * @param deployments the latest deployments of a service, oldest first; only the last may be open
 * @param keys present if the mesh has a verticle for each key
 */
public record Desired(
    long generation,
    Shape shape,
    Rollout rollout,
    List<StopRequest> stops,
    List<RestartRequest> restarts,
    boolean terminating,
    List<Deployment> deployments,
    Optional<KeyTable> keys) {

  /** The reason with which the verticle of a removed key stops. */
  public static final String KEY_REMOVED = "its key was removed";

  /**
   * How many deployments are kept, because a sender may ask for the outcome of its deployment after
   * later ones have begun.
   */
  private static final int RECENT_DEPLOYMENTS = 8;

  /** Ranks that must not run. */
  public record StopRequest(Ranks ranks, Stop stop, boolean byOwner) {}

  /** Ranks whose instances up to incarnation {@code upTo} must be replaced. */
  public record RestartRequest(Ranks ranks, long upTo, String reason, long stopDeadline) {}

  public Desired {
    stops = List.copyOf(stops);
    restarts = List.copyOf(restarts);
    deployments = deployments == null ? List.of() : List.copyOf(deployments);
  }

  /** Creates the state of a mesh without keys. */
  public Desired(
      long generation,
      Shape shape,
      Rollout rollout,
      List<StopRequest> stops,
      List<RestartRequest> restarts,
      boolean terminating,
      List<Deployment> deployments) {
    this(generation, shape, rollout, stops, restarts, terminating, deployments, Optional.empty());
  }

  /** The desired state of a new service. */
  public static Desired of(Deployment first) {
    return of(first.shape()).with(List.of(first));
  }

  /** The desired state of a new service that has no replica until its before-update succeeds. */
  public static Desired afterBeforeUpdate(Deployment first) {
    Shape none =
        new Shape(
            Extent.of("replicas", 1), 0, 1, first.shape().homes().subList(0, 1), true, "replicas");
    return of(none).with(List.of(first.awaiting(BeforeUpdate.of(1, ""))));
  }

  /** The desired state of a new mesh. */
  public static Desired of(Shape shape) {
    return new Desired(1, shape, Rollout.INITIAL, List.of(), List.of(), false, List.of());
  }

  public Optional<Deployment> openDeployment() {
    return deployments.stream().filter(Deployment::isOpen).findFirst();
  }

  /** The deployment that waits for its before-update. No other may begin meanwhile. */
  public Optional<Deployment> awaitingBeforeUpdate() {
    return openDeployment().filter(open -> open.stage() == Stage.BEFORE_UPDATE);
  }

  /** The ranks of the shape, without those that have no key. */
  public Ranks wanted() {
    return keys.map(KeyTable::occupied).orElseGet(shape::ranks);
  }

  /** The ranks of the shape that have no key. */
  public Ranks vacant() {
    return shape.ranks().minus(wanted());
  }

  public Ranks stopped() {
    return stops.stream().map(StopRequest::ranks).reduce(Ranks.none(), Ranks::union);
  }

  /** Whether requests have stopped every rank. */
  public boolean isStopped() {
    return stopped().containsAll(shape.ranks());
  }

  /** Whether the owner asked all of {@code ranks} to stop. */
  public boolean isStoppedByOwner(Ranks ranks) {
    return stops.stream()
        .filter(StopRequest::byOwner)
        .map(StopRequest::ranks)
        .reduce(ranks, Ranks::minus)
        .isEmpty();
  }

  public Ranks restarting() {
    return restarts.stream().map(RestartRequest::ranks).reduce(Ranks.none(), Ranks::union);
  }

  // Requests

  /**
   * Adds a stop request. A kill overrides an earlier stop of the same ranks; a graceful stop does
   * not.
   */
  public Desired stop(StopRequest request) {
    Ranks ranks = request.stop().kill() ? request.ranks() : request.ranks().minus(stopped());
    List<StopRequest> all = new ArrayList<>(stops(others -> others.minus(ranks)));
    if (!ranks.isEmpty()) {
      addOrJoin(
          all,
          ranks,
          StopRequest::ranks,
          some -> new StopRequest(some, request.stop(), request.byOwner()));
    }
    return requesting(shape, all, restarts(others -> others.minus(request.ranks())));
  }

  /** Stops all ranks, and then the mesh. */
  public Desired terminate(Stop stop, boolean byOwner) {
    Desired stopped = stop(new StopRequest(shape.ranks(), stop, byOwner));
    return new Desired(
        stopped.generation, shape, rollout, stopped.stops, List.of(), true, deployments, keys);
  }

  /** Records that the mesh has terminated. That is no request, so the generation stays. */
  public Desired terminated(Stop stop) {
    return new Desired(
        generation,
        shape,
        rollout,
        terminate(stop, true).stops,
        List.of(),
        true,
        deployments,
        keys);
  }

  public Desired restart(RestartRequest request) {
    UnaryOperator<Ranks> others = ranks -> ranks.minus(request.ranks());
    List<RestartRequest> all = new ArrayList<>(restarts(others));
    Ranks ranks = request.ranks().minus(vacant());
    if (!ranks.isEmpty()) {
      addOrJoin(
          all,
          ranks,
          RestartRequest::ranks,
          some ->
              new RestartRequest(some, request.upTo(), request.reason(), request.stopDeadline()));
    }
    return requesting(shape, stops(others), all);
  }

  /** Adds a request. It joins the last one if only their ranks differ. */
  private static <R> void addOrJoin(
      List<R> all, Ranks ranks, Function<R, Ranks> ranksOf, Function<Ranks, R> request) {
    R last = all.isEmpty() ? null : all.get(all.size() - 1);
    if (last != null && last.equals(request.apply(ranksOf.apply(last)))) {
      all.set(all.size() - 1, request.apply(ranksOf.apply(last).union(ranks)));
    } else {
      all.add(request.apply(ranks));
    }
  }

  /**
   * Changes the shape, and drops the requests for removed ranks. A stopped rank that is removed and
   * added again therefore runs.
   */
  public Desired scale(Shape next) {
    UnaryOperator<Ranks> kept = ranks -> ranks.intersect(next.ranks());
    return requesting(next, stops(kept), restarts(kept));
  }

  /**
   * Changes the keys, and drops the requests for removed ones. The shape grows with the table. A
   * stop of the whole mesh also covers the new keys.
   */
  public Desired withKeys(KeyTable table) {
    int size = Math.max(1, table.size());
    Shape grown =
        new Shape(
            shape.extent().resized(shape.dimension(), size),
            size,
            1,
            List.of(),
            false,
            shape.dimension());
    Ranks staying = wanted().intersect(table.occupied());
    List<StopRequest> stop =
        isStopped()
            ? List.of(new StopRequest(grown.ranks(), stops.get(0).stop(), stops.get(0).byOwner()))
            : stops(staying::intersect);
    return new Desired(
        generation + 1,
        grown,
        rollout,
        stop,
        restarts(staying::intersect),
        terminating,
        deployments,
        Optional.of(table));
  }

  private Desired requesting(Shape next, List<StopRequest> stop, List<RestartRequest> restart) {
    return new Desired(
        generation + 1, next, rollout, stop, restart, terminating, deployments, keys);
  }

  public Desired roll(Rollout next) {
    return new Desired(
        generation + 1, shape, next, stops, restarts, terminating, deployments, keys);
  }

  /**
   * Begins a deployment, which supersedes the open one. If there is an update, the new shape
   * applies only after the update has completed.
   */
  public Desired deploy(String id, Optional<Rollout> update, Shape next) {
    Deployment deployment =
        new Deployment(
            id,
            update.isPresent() ? Stage.UPDATING : Stage.SCALING,
            update.map(one -> one.terms().id()).orElse(0L),
            next,
            Optional.of(shape),
            rollout.previous(),
            "",
            awaitingBeforeUpdate().flatMap(Deployment::beforeUpdate).map(BeforeUpdate::ended));
    return update.map(this::roll).orElseGet(() -> scale(next)).append(deployment);
  }

  /** Stores a deployment that changes nothing until its before-update has succeeded. */
  public Desired deployAfterBeforeUpdate(String id, String request, Shape next) {
    Deployment deployment =
        new Deployment(
            id,
            Stage.BEFORE_UPDATE,
            0,
            next,
            Optional.of(shape),
            rollout.previous(),
            "",
            Optional.of(BeforeUpdate.of(generation + 1, request)));
    return scale(shape).append(deployment);
  }

  /** Chooses the host that runs the before-update. */
  public Desired runBeforeUpdate(String host, long hostStart, long deadline) {
    Deployment waiting = awaitingBeforeUpdate().orElseThrow();
    return with(
        waiting.awaiting(waiting.beforeUpdate().orElseThrow().on(host, hostStart, deadline)));
  }

  /** Starts the replicas of a new service, whose before-update has succeeded. */
  public Desired startFirstDeployment() {
    Deployment first = awaitingBeforeUpdate().orElseThrow();
    return scale(first.shape()).with(first.at(Stage.SCALING, ""));
  }

  /** Ends the deployment that has waited for its before-update, and has changed nothing. */
  public Desired abandonDeployment(Stage stage, String cause) {
    return with(awaitingBeforeUpdate().orElseThrow().at(stage, cause));
  }

  private Desired append(Deployment deployment) {
    Stream<Deployment> earlier =
        deployments.stream()
            .filter(old -> !old.isOpen() || !old.id().equals(deployment.id()))
            .skip(Math.max(0, deployments.size() + 1 - RECENT_DEPLOYMENTS))
            .map(
                old ->
                    old.isOpen()
                        ? old.at(
                            Stage.SUPERSEDED,
                            "it was blocked, and a later deployment continues from it")
                        : old);
    return with(Stream.concat(earlier, Stream.of(deployment)).toList());
  }

  // Progress

  /** Replaces the open deployment. */
  Desired with(Deployment next) {
    return with(deployments.stream().map(old -> old.isOpen() ? next : old).toList());
  }

  private Desired with(List<Deployment> all) {
    return new Desired(generation, shape, rollout, stops, restarts, terminating, all, keys);
  }

  Desired with(Rollout next) {
    return new Desired(generation, shape, next, stops, restarts, terminating, deployments, keys);
  }

  Desired withoutRestarts(Ranks ranks) {
    if (!restarting().intersects(ranks)) {
      return this;
    }
    List<RestartRequest> left = restarts(others -> others.minus(ranks));
    return new Desired(generation, shape, rollout, stops, left, terminating, deployments, keys);
  }

  private List<StopRequest> stops(UnaryOperator<Ranks> change) {
    return stops.stream()
        .map(old -> new StopRequest(change.apply(old.ranks()), old.stop(), old.byOwner()))
        .filter(request -> !request.ranks().isEmpty())
        .toList();
  }

  private List<RestartRequest> restarts(UnaryOperator<Ranks> change) {
    return restarts.stream()
        .map(
            old ->
                new RestartRequest(
                    change.apply(old.ranks()), old.upTo(), old.reason(), old.stopDeadline()))
        .filter(request -> !request.ranks().isEmpty())
        .toList();
  }
}
