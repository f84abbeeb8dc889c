package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClient.Request;
import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.subscription.Subscription;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The operations common to meshes of hosts, procs and actors, and to their slices.
 *
 * <p>A handle is a name and a <em>view</em>: the whole mesh or a slice. It is cheap and
 * thread-safe, and need not be closed. Futures complete on the caller's context, and fail with a
 * {@link MeshException}, for example while no host is left in the cluster.
 */
public abstract sealed class MeshHandle<M extends MeshHandle<M>>
    permits HostMesh, ProcMesh, ActorMesh {

  private static final Duration STATE_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration RESIZE_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration ROLL_TIMEOUT = Duration.ofDays(1);

  /** How long to wait for the reply to a stop beyond its deadline. */
  private static final Duration STOP_GRACE = Duration.ofSeconds(5);

  /** The timeouts whose sum limits a stop without a deadline. The controller uses the same sum. */
  private static final List<Setting<Duration>> STOP_TIMEOUTS =
      List.of(
          MeshSettings.CLEANUP_TIMEOUT,
          MeshSettings.ACTOR_STOP_TIMEOUT,
          MeshSettings.PROC_STOP_MAX_IDLE,
          MeshSettings.PROCESS_EXIT_TIMEOUT,
          MeshSettings.PROCESS_TERMINATE_TIMEOUT);

  private final MeshClientState mesh;
  private final Region region;
  private final boolean whole;
  private final boolean owned;

  MeshHandle(MeshClientState mesh, Region region, boolean owned) {
    this.mesh = mesh;
    this.region = region;
    this.whole = mesh.isWhole(region);
    this.owned = owned;
  }

  /** A handle of the whole mesh, for someone who does not own it. */
  static MeshHandle<?> of(MeshClientState mesh) {
    return switch (mesh.kind()) {
      case HOSTS -> new HostMesh(mesh, mesh.whole(), false);
      case PROCS -> new ProcMesh(mesh, mesh.whole(), false);
      case ACTORS -> new ActorMesh(mesh, mesh.whole(), false);
    };
  }

  /** The same mesh through another view. */
  abstract M view(Region other);

  /** The name of the mesh; a slice has the name of its mesh. */
  public String name() {
    return mesh.name();
  }

  /** Whether the ranks are hosts, procs or actors. */
  public MeshKind kind() {
    return mesh.kind();
  }

  /** The shape of this view. */
  public Extent extent() {
    return region().extent();
  }

  /** Where this view lies in its mesh. */
  public Region region() {
    return whole ? mesh.whole() : region;
  }

  /** How many ranks this view has. */
  public int ranks() {
    return region().ranks();
  }

  /** Whether this view leaves ranks of the mesh out. */
  public boolean isSlice() {
    return !whole;
  }

  /**
   * Returns the slice at the indices {@code from} to {@code to - 1} of a dimension. Its ranks are
   * numbered from 0.
   *
   * @throws IllegalArgumentException if there is no such dimension, or no such indices
   */
  public M slice(String label, int from, int to) {
    return view(region().slice(label, from, to));
  }

  /**
   * Returns the slice at one index of a dimension, which remains with size 1.
   *
   * @throws IllegalArgumentException if there is no such dimension or index
   */
  public M at(String label, int index) {
    return view(region().at(label, index));
  }

  /** The mesh that this is a slice of. */
  public M whole() {
    return view(mesh.whole());
  }

  /**
   * Calls {@code handler} for each event of this view's ranks, in order, on the current context,
   * beginning with past failures and stops. Events have the rank numbers of the whole mesh; {@link
   * Region#viewRanks} converts them for a slice. An event of the whole mesh has no ranks.
   *
   * <pre>{@code
   * scores.subscribe(event -> log.info("{}", event));
   * }</pre>
   *
   * <p>The subscription closes when the mesh terminates. It also closes, with CONTROLLER_LOST, if
   * the controller's node leaves and no other takes over, or if the controller is unreachable for
   * {@code mesh.supervision.watchdog-timeout}.
   */
  public Future<Subscription> subscribe(Handler<MeshEvent> handler) {
    return client().call(() -> mesh.subscribe(region(), handler));
  }

  /** As {@link #subscribe}, but only for failures and the loss of the controller. */
  public Future<Subscription> onFailure(Handler<MeshEvent> handler) {
    return subscribe(
        event -> {
          if (event.isFailure() || event.kind() == Kind.CONTROLLER_LOST) {
            handler.handle(event);
          }
        });
  }

  /** The status of each rank of this view, as the controller knows it. */
  public Future<ValueMesh<Status>> states() {
    return state()
        .map(
            state -> {
              ValueMesh<Status> all = state.byRank();
              return isSlice()
                  ? new ValueMesh<>(region().baseRanks().stream().mapToObj(all::get).toList())
                  : all;
            });
  }

  /** The state of the whole mesh, even if this is a slice. */
  public Future<MeshState> state() {
    return request(Action.GET_STATE, new MeshQuery(name()), STATE_TIMEOUT);
  }

  /**
   * As {@link #stop(String, Duration)}, with the controller's default deadline.
   *
   * @param reason reported to subscribers and to later asks
   */
  public Future<MeshState> stop(String reason) {
    return terminate(
        Action.STOP, new StopMesh(name(), ranksToStop(), reason, null, owned), longestStop());
  }

  private Duration longestStop() {
    return belongsToService()
        ? Services.MAX_WAIT
        : STOP_TIMEOUTS.stream()
            .map(setting -> client().settings().get(setting))
            .reduce(Duration.ZERO, Duration::plus);
  }

  /**
   * Shuts down the ranks of this view gracefully. They accept no new messages except their own,
   * finish those in flight for at most three quarters of the deadline, and stop. At the deadline an
   * actor is abandoned, and a process receives SIGTERM and then SIGKILL. Stopping is idempotent.
   *
   * @param deadline a short one interrupts requests; with a long one, a stuck rank delays the stop
   * @return the state of the whole mesh, once none of these ranks runs; {@link MeshState#forced()}
   *     lists those that were terminated. It fails if one may still run, because it is busy, was
   *     abandoned or is unreachable. The stop then stays in force, and can be repeated
   */
  public Future<MeshState> stop(String reason, Duration deadline) {
    return terminate(
        Action.STOP, new StopMesh(name(), ranksToStop(), reason, deadline, owned), deadline);
  }

  /**
   * As {@link #stop(String, Duration)}, for some ranks of this view.
   *
   * @param ranks the ranks to stop; an empty set stops nothing
   */
  public Future<MeshState> stop(Ranks ranks, String reason, Duration deadline) {
    return client()
        .call(
            () -> {
              Ranks base = baseRanks(ranks);
              return base.isEmpty()
                  ? state()
                  : terminate(
                      Action.STOP, new StopMesh(name(), base, reason, deadline, owned), deadline);
            });
  }

  /**
   * Terminates ranks of this view without a graceful shutdown. A process receives SIGKILL, and its
   * actors die with it. An actor is abandoned, and undeployed if possible. This also works during a
   * stop, but not for hosts.
   *
   * @param deadline how long to wait for confirmation
   * @return the state of the whole mesh, as {@link #stop(String, Duration)}; it also fails if there
   *     is no rank to kill, or the view has no such ranks
   */
  public Future<MeshState> kill(Ranks ranks, String reason, Duration deadline) {
    return client()
        .call(
            () ->
                terminate(
                    Action.KILL,
                    new StopMesh(name(), requireBaseRanks(ranks), reason, deadline, owned),
                    deadline));
  }

  /** As {@link #restart(String)}, with the reason "restarted by the application". */
  public Future<MeshState> restart() {
    return restart("restarted by the application");
  }

  /** As {@link #restart(Ranks, String)}, for all ranks of this view. */
  public Future<MeshState> restart(String reason) {
    return restart(Ranks.range(0, ranks()), reason);
  }

  /** As {@link #restart(Ranks, String, Duration)}, with the mesh's own stop and start timeouts. */
  public Future<MeshState> restart(Ranks ranks, String reason) {
    return restart(ranks, reason, Optional.empty());
  }

  /**
   * Restarts the given ranks of this view. Running ones shut down gracefully; failed, given-up and
   * stopped ones start again. Asks wait meanwhile, and the restart does not count against the
   * policy's limit. A mesh that has terminated is spawned again with the same specification.
   *
   * @param deadline how long to wait until they run. The old instances have three quarters of it to
   *     stop, in place of their stop timeout
   * @return the state of the whole mesh; it also fails for a mesh that does not start its own
   *     ranks, such as a mesh of hosts
   */
  public Future<MeshState> restart(Ranks ranks, String reason, Duration deadline) {
    return restart(ranks, reason, Optional.of(deadline));
  }

  private Future<MeshState> restart(Ranks ranks, String reason, Optional<Duration> deadline) {
    return client()
        .call(
            () ->
                request(
                        Action.RESTART,
                        new RestartRanks(
                            name(), requireBaseRanks(ranks), reason, deadline.orElse(null)),
                        timeoutFor(deadline.orElseGet(this::longestRestart)))
                    .compose(
                        state ->
                            state.epoch() == mesh.epoch()
                                ? Future.succeededFuture(state)
                                : mesh.reload().map(state)));
  }

  private Duration longestRestart() {
    return longestStop()
        .plus(client().settings().get(MeshSettings.PROC_SPAWN_MAX_IDLE))
        .plus(client().settings().get(MeshSettings.ACTOR_SPAWN_MAX_IDLE));
  }

  /**
   * Performs a rolling update of the whole mesh: replaces a few ranks at a time, and continues when
   * they run. This does not count against the restart policy's limit.
   *
   * <p>A proc stays until its successor runs and its actors have migrated there. An actor is
   * replaced in its proc. Asks wait meanwhile.
   *
   * @return completed once all ranks run the new version; failed with the cause if one does not
   *     start, which then keeps the old version, as do the remaining ranks. {@link MeshState#roll}
   *     has the progress, and {@link RollOptions#back} requests a rollback
   */
  public Future<MeshState> roll(RollOptions change) {
    return client()
        .call(
            () ->
                client()
                    .roll(mesh.record(), change.request(name(), ROLL_TIMEOUT))
                    .recover(failure -> Future.failedFuture(explainMissingController(failure))));
  }

  /**
   * Scales the whole mesh along one dimension. Surplus ranks shut down gracefully. Handles and
   * subscriptions stay valid.
   *
   * @param label the dimension; all before it must have size 1, so that every rank keeps its number
   * @return the state of the scaled mesh; failed, with the previous size restored, if a new rank
   *     does not start
   */
  public Future<MeshState> resize(String label, int size, String reason) {
    return resize(Optional.of(label), size, reason);
  }

  /**
   * As {@link #resize(String, int, String)}, along the first dimension larger than 1. For a mesh on
   * several hosts, that is {@code hosts}.
   */
  public Future<MeshState> resize(int size, String reason) {
    return resize(Optional.empty(), size, reason);
  }

  private Future<MeshState> resize(Optional<String> label, int size, String reason) {
    return client()
        .call(
            () ->
                request(
                        Action.SCALE,
                        new ScaleMesh(name(), label, size, reason, defaultDeadline().orElse(null)),
                        defaultDeadline().orElse(Services.MAX_WAIT).plus(STOP_GRACE))
                    .compose(state -> mesh.reload().map(state)));
  }

  /** Returns the default deadline; empty for a service, which has its own timeouts. */
  private Optional<Duration> defaultDeadline() {
    return belongsToService() ? Optional.empty() : Optional.of(RESIZE_TIMEOUT);
  }

  private boolean belongsToService() {
    return mesh.record().serviceName().isPresent();
  }

  /** The kind, the name and the view: {@code ActorMesh scores 4+hosts=1/4,procs=4/1}. */
  @Override
  public String toString() {
    return getClass().getSimpleName() + " " + name() + " " + region();
  }

  /**
   * Returns the logs of this view's procs, or of the procs of its actors, each once and in order.
   *
   * @throws IllegalArgumentException if this is a mesh of hosts
   */
  public List<LogReader> logs() {
    requireProcs();
    return mesh.agentsOf(region().baseRanks()).keySet().stream()
        .map(proc -> new LogReader(client(), proc))
        .toList();
  }

  /**
   * Returns the log of a rank. An actor shares the log of its proc with the other actors there.
   *
   * @param rank a rank of this view
   * @throws IllegalArgumentException if the view has no such rank, or this is a mesh of hosts
   */
  public LogReader logs(int rank) {
    requireProcs();
    return new LogReader(client(), agent(rank));
  }

  private void requireProcs() {
    if (kind() == MeshKind.HOSTS) {
      throw new IllegalArgumentException(
          "mesh '" + name() + "' is a mesh of hosts, which have no logs: name a mesh of procs");
    }
  }

  /** The ranks to name in a stop request; empty for the whole mesh. */
  private Ranks ranksToStop() {
    return isSlice() ? region().baseRanks() : Ranks.none();
  }

  private Future<MeshState> terminate(Action action, StopMesh message, Duration deadline) {
    // A stop must not overtake the messages that were sent before it.
    return client()
        .call(() -> client().flushed(name()))
        .compose(sent -> request(action, message, timeoutFor(deadline)))
        .recover(failure -> terminateOrphan(action, message, failure))
        .onSuccess(
            state -> {
              if (state.left().union(state.restarting()).isEmpty()) {
                client().forget(mesh);
              }
            });
  }

  /** How long to wait for the reply to a command with that deadline. */
  private Duration timeoutFor(Duration deadline) {
    if (deadline.isNegative() || deadline.compareTo(DurationText.MAX_DURATION) > 0) {
      throw new IllegalArgumentException(
          "mesh '" + name() + "': the deadline must be from 0 to 365 days, not " + deadline);
    }
    return deadline.plus(STOP_GRACE);
  }

  /** Stops this mesh if it has lost its controller with its owner, and otherwise fails. */
  private Future<MeshState> terminateOrphan(Action action, StopMesh message, Throwable failure) {
    if (!ReplyFailures.hasNoConsumer(failure.getCause())
        || !Orphans.canOutliveOwner(mesh.record())) {
      return Future.failedFuture(failure);
    }
    OrphanCleaner orphans = OrphanCleaner.of(client().vertx(), client().settings());
    return orphans.ifOrphan(
        name(),
        failure,
        orphan ->
            orphan.continues(mesh.record())
                ? orphans.stop(orphan, message, action == Action.KILL)
                : Future.failedFuture(failure));
  }

  /** Asks the controller of the mesh. */
  private Future<MeshState> request(Action action, Object message, Duration timeout) {
    String errorPrefix = "mesh '" + name() + "', " + action.text();
    Request<MeshState> request =
        new Request<>(errorPrefix, action, message, MeshState.class, timeout);
    return client()
        .call(
            () ->
                client()
                    .askController(mesh.record(), request)
                    .recover(failure -> Future.failedFuture(explainMissingController(failure))));
  }

  private Throwable explainMissingController(Throwable failure) {
    return ReplyFailures.hasNoConsumer(failure.getCause())
        ? new MeshException(
            "mesh '"
                + name()
                + "' has no controller: it stopped some time ago, or the JVM of its owner is gone",
            failure.getCause())
        : failure;
  }

  /** Converts ranks of this view to ranks of the whole mesh. */
  Ranks baseRanks(Ranks ranks) {
    if (!Ranks.range(0, ranks()).containsAll(ranks)) {
      throw new IllegalArgumentException(
          "mesh '" + name() + "' has the ranks 0-" + (ranks() - 1) + " in this view, not " + ranks);
    }
    return region().baseRanks(ranks);
  }

  /** As {@link #baseRanks}, but rejects an empty set. */
  Ranks requireBaseRanks(Ranks ranks) {
    if (ranks.isEmpty()) {
      throw new IllegalArgumentException("mesh '" + name() + "': no ranks were given");
    }
    return baseRanks(ranks);
  }

  MeshClientState mesh() {
    return mesh;
  }

  MeshClient client() {
    return mesh.client();
  }

  boolean owned() {
    return owned;
  }

  /** The host or the proc that runs one rank of this view. */
  String agent(int rank) {
    return mesh.agentsOf(Ranks.of(region().baseRank(rank))).keySet().iterator().next();
  }
}
