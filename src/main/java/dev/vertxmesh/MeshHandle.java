package dev.vertxmesh;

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
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.subscription.Subscription;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A mesh of hosts, procs or actors, or a slice of one, and what can be done with all three kinds.
 *
 * <p>A handle is a name and a view of ranks; it costs nothing, and need not be closed. It is safe
 * from any thread. Futures complete on the caller's context, and fail with a {@link MeshException}
 * that says why, also while no host is left in the cluster.
 */
public abstract sealed class MeshHandle<M extends MeshHandle<M>>
    permits HostMesh, ProcMesh, ActorMesh {

  private static final Duration STATE_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration LONGEST_RESTART = Duration.ofMinutes(2);

  private static final Duration LONGEST_ROLL = Duration.ofDays(1);

  /** How much longer than a stop its answer may take. */
  private static final Duration STOP_GRACE = Duration.ofSeconds(5);

  /** What a stop may take at most if it has no deadline: the controller adds up the same. */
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

  /** The same mesh through another view. */
  abstract M view(Region other);

  /** The name of the mesh, also of a slice's. */
  public String name() {
    return mesh.name();
  }

  /** What its ranks are. */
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
   * The ranks at the indices {@code from} to {@code to - 1} of a dimension, numbered from 0.
   *
   * @throws IllegalArgumentException if there is no such dimension, or no such indices
   */
  public M slice(String label, int from, int to) {
    return view(region().slice(label, from, to));
  }

  /**
   * The ranks at one index of a dimension, which stays, with size 1.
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
   * Calls {@code handler} at every event of ranks of this view, on the present context, in order;
   * first for the ends that there have been. An event names ranks of the whole mesh; {@link
   * Region#viewRanks} gives those of a slice. An event of the whole mesh has no ranks.
   *
   * <pre>{@code
   * scores.subscribe(event -> log.info("{}", event));
   * }</pre>
   *
   * <p>The subscription ends with the mesh. It also ends, with the event CONTROLLER_LOST, when the
   * node of the controller leaves the cluster, or the controller is silent for longer than {@code
   * mesh.supervision.watchdog-timeout}.
   */
  public Future<Subscription> subscribe(Handler<MeshEvent> handler) {
    return client().call(() -> mesh.subscribe(region(), handler));
  }

  /**
   * As {@link #subscribe}, for failures alone, and for the loss of the controller, after which no
   * more are reported.
   */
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

  /** The state of the whole mesh, also when this is a slice. */
  public Future<MeshState> state() {
    return request(Action.GET_STATE, new MeshQuery(name()), STATE_TIMEOUT);
  }

  /**
   * As {@link #stop(String, Duration)}, with the deadline of the controller's settings.
   *
   * @param reason for people; subscribers and later asks get it
   */
  public Future<MeshState> stop(String reason) {
    Duration longest =
        STOP_TIMEOUTS.stream()
            .map(setting -> client().settings().get(setting))
            .reduce(Duration.ZERO, Duration::plus);
    return end(Action.STOP, new StopMesh(name(), stopped(), reason, null, owned), longest);
  }

  /**
   * Stops the ranks of this view, all of them or those of a slice. They take no new cast or ask,
   * answer what they were asked before (for at most two thirds of the deadline), and stop. A rank
   * that has not stopped by then is forced to: an actor is given up, a process gets TERM and then
   * KILL. Stopping again does nothing more.
   *
   * <p>Completes once every rank of this view has ended, or the deadline has passed, with the state
   * of the whole mesh: {@link MeshState#left()} are the ranks that have not ended, {@link
   * MeshState#forced()} those that were forced to.
   *
   * @param deadline how long it may take; a short one loses answers and interrupts work, with a
   *     long one a rank that never answers delays the stop that long
   */
  public Future<MeshState> stop(String reason, Duration deadline) {
    return end(Action.STOP, new StopMesh(name(), stopped(), reason, deadline, owned), deadline);
  }

  /**
   * As {@link #stop(String, Duration)}, for some ranks of this view.
   *
   * @param ranks which; none stops nothing
   */
  public Future<MeshState> stop(Ranks ranks, String reason, Duration deadline) {
    return client()
        .call(
            () -> {
              Ranks base = baseRanks(ranks);
              return base.isEmpty()
                  ? state()
                  : end(Action.STOP, new StopMesh(name(), base, reason, deadline, owned), deadline);
            });
  }

  /**
   * Ends ranks of this view at once, without answers to what they were asked. A process gets KILL,
   * and what runs on it ends with it; an actor is given up, and undeployed if that works. Also
   * works during a stop; not for hosts.
   *
   * @param deadline how long to wait until the ranks are known to have ended
   * @return the state of the whole mesh, as {@link #stop(String, Duration)}; failed also if there
   *     is no rank to kill, or the view has no such ranks
   */
  public Future<MeshState> kill(Ranks ranks, String reason, Duration deadline) {
    return client()
        .call(
            () ->
                end(
                    Action.KILL,
                    new StopMesh(name(), requireBaseRanks(ranks), reason, deadline, owned),
                    deadline));
  }

  /** As {@link #restart(Ranks, String, Duration)}, of all ranks of this view. */
  public Future<MeshState> restart(String reason) {
    return restart(Ranks.range(0, ranks()), reason, LONGEST_RESTART);
  }

  /**
   * Gives ranks of this view new lives, whether they have failed, were given up or stopped, or run:
   * those answer first what they were asked. Asks wait in between. It costs no rank one of its
   * restarts. A mesh that has ended is spawned again, as it was.
   *
   * @param deadline how long to wait until they run
   * @return the state of the whole mesh; failed also if it has no ranks of its own to start, as a
   *     mesh of hosts
   */
  public Future<MeshState> restart(Ranks ranks, String reason, Duration deadline) {
    return client()
        .call(
            () ->
                request(
                        Action.RESTART,
                        new RestartRanks(name(), requireBaseRanks(ranks), reason, deadline),
                        deadline.plus(STOP_GRACE))
                    .compose(
                        state ->
                            state.epoch() == mesh.epoch()
                                ? Future.succeededFuture(state)
                                : again(state)));
  }

  /**
   * Gives the ranks of the whole mesh new lives with another version, a few at a time: the next
   * ones go when the last ones run. It costs no rank one of its restarts.
   *
   * <p>A proc stays until its successor runs, and its actors have moved there, which takes
   * milliseconds; an actor starts again where it is. Asks wait in between.
   *
   * @return completed once all ranks have it; failed with the cause if one does not start by it:
   *     that one goes on as it was, like those whose turn had not come. {@link MeshState#roll} says
   *     how far a roll is, {@link RollOptions#back} returns those that have moved
   */
  public Future<MeshState> roll(RollOptions change) {
    return client()
        .call(
            () ->
                request(
                    Action.ROLL,
                    change.request(name(), LONGEST_ROLL),
                    LONGEST_ROLL.plus(STOP_GRACE)));
  }

  /**
   * Gives the whole mesh more or fewer ranks. New ranks start as at a spawn, or all of them end
   * again; those that are too many answer first what they were asked. Handles and subscriptions go
   * on.
   *
   * @param label the dimension: all before it have size 1, so that every rank keeps its number
   * @return completed with the state of the mesh once that is done; failed, with as many ranks as
   *     before, if one does not start
   */
  public Future<MeshState> resize(String label, int size, String reason) {
    return resize(Optional.of(label), size, reason);
  }

  /** As {@link #resize(String, int, String)}, along the first dimension of more than one. */
  public Future<MeshState> resize(int size, String reason) {
    return resize(Optional.empty(), size, reason);
  }

  private Future<MeshState> resize(Optional<String> label, int size, String reason) {
    return client()
        .call(
            () ->
                request(
                        Action.SCALE,
                        new ScaleMesh(name(), label, size, reason, LONGEST_RESTART),
                        LONGEST_RESTART.plus(STOP_GRACE))
                    .compose(this::again));
  }

  private Future<MeshState> again(MeshState state) {
    return client()
        .registry()
        .meshes()
        .get(name())
        .onSuccess(
            found ->
                found.ifPresent(
                    record -> {
                      if (mesh.isStill(record)) {
                        mesh.update(record);
                      } else {
                        mesh.replace(record);
                      }
                    }))
        .map(state);
  }

  /** The kind, the name and the view: {@code ActorMesh scores 4+hosts=1/4,procs=4/1}. */
  @Override
  public String toString() {
    return getClass().getSimpleName() + " " + name() + " " + region();
  }

  /**
   * The logs of the procs of this view, or of those under its actors: each once, in order.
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
   * The log of a rank. That of an actor is the log of its proc, and so of all actors there.
   *
   * @param rank of this view
   * @throws IllegalArgumentException if the view has no such rank, or this is a mesh of hosts
   */
  public LogReader logs(int rank) {
    requireProcs();
    return new LogReader(client(), agent(rank));
  }

  private void requireProcs() {
    if (kind() == MeshKind.HOSTS) {
      throw new IllegalArgumentException(
          "mesh '" + name() + "' is a mesh of hosts, which have no logs: name one of procs");
    }
  }

  /** The ranks that a stop names: none for the whole mesh. */
  private Ranks stopped() {
    return isSlice() ? region().baseRanks() : Ranks.none();
  }

  private Future<MeshState> end(Action action, StopMesh message, Duration deadline) {
    // A stop must not overtake the messages that were sent before it.
    return client()
        .call(() -> client().flushed(name()))
        .compose(sent -> request(action, message, deadline.plus(STOP_GRACE)))
        .onSuccess(
            state -> {
              if (state.left().union(state.restarting()).isEmpty()) {
                client().forget(mesh);
              }
            });
  }

  /** Asks the controller of the mesh. */
  private Future<MeshState> request(Action action, Object message, Duration timeout) {
    return client()
        .call(
            () ->
                client()
                    .askController(
                        "mesh '" + name() + "', " + action.text(),
                        mesh.record(),
                        action,
                        message,
                        MeshState.class,
                        timeout)
                    .recover(failure -> Future.failedFuture(explained(failure))));
  }

  private Throwable explained(Throwable failure) {
    return EventBusClient.isNobodyThere(failure.getCause())
        ? new MeshException(
            "mesh '"
                + name()
                + "' has no controller: it ended some time ago, or the JVM of its owner is gone",
            failure.getCause())
        : failure;
  }

  /** Ranks of this view as the mesh counts them. */
  Ranks baseRanks(Ranks ranks) {
    if (!Ranks.range(0, ranks()).containsAll(ranks)) {
      throw new IllegalArgumentException(
          "mesh '" + name() + "' has the ranks 0-" + (ranks() - 1) + " in this view, not " + ranks);
    }
    return region().baseRanks(ranks);
  }

  /** As {@link #baseRanks}, and there must be one. */
  Ranks requireBaseRanks(Ranks ranks) {
    if (ranks.isEmpty()) {
      throw new IllegalArgumentException("mesh '" + name() + "': no rank is named");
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
