package dev.vertxmesh.proc.restart;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.lifecycle.ControllerCalls;
import dev.vertxmesh.proc.lifecycle.Handover;
import dev.vertxmesh.protocol.LifecycleMessages.Successors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Keeps the addresses and ports of a mesh's terminated actors for as long as their controller
 * expects successors on this proc, and the addresses of moving actors until theirs run anywhere.
 * Only a rank with consumers or servers has a room. Confined to the agent's context, except for
 * {@link #receiver}.
 */
public final class WaitingRooms {

  /** The longest that the address of a moved actor stays after its release. */
  static final Duration MAX_LINGER = Duration.ofSeconds(3);

  private static final Logger LOG = StderrLogging.logger(WaitingRooms.class);

  private final Context agent;
  private final String mesh;
  private final Settings settings;
  private final Duration moveLimit;
  private final ControllerCalls controller;
  private final Function<Context, Optional<Receiver>> owners;
  private final Map<Integer, WaitingRoom> rooms = new ConcurrentHashMap<>();
  private final Set<Integer> waiting = new HashSet<>();
  private final MoveWatch moves;
  private Future<?> query = Future.succeededFuture();
  private long timer = -1;
  private long lateMessages;
  private volatile boolean closed;

  /** {@code owners} finds the instance to which a context belongs. */
  public WaitingRooms(
      Context agent,
      String mesh,
      Settings settings,
      ControllerCalls controller,
      Function<Context, Optional<Receiver>> owners) {
    this.agent = agent;
    this.mesh = mesh;
    this.settings = settings;
    this.moveLimit = Deadlines.ofShutdown(settings, Held.LIMIT.toSeconds());
    this.controller = controller;
    this.owners = owners;
    this.moves = new MoveWatch(controller, this::awaitingMove);
  }

  /** Creates the receiver of one instance. */
  public Receiver receiver(
      SpawnActors spawn, int rank, Succession succession, BooleanSupplier admitsWork) {
    WaitingRoom room =
        rooms.computeIfAbsent(
            rank,
            absent ->
                new WaitingRoom(
                    moveLimit,
                    () -> agent.runOnContext(turn -> watch(rank)),
                    () -> lateMessages++));
    return new Receiver(agent, room, spawn, succession, admitsWork, () -> closed, owners);
  }

  public void onStarting(SpawnActors spawn) {
    closed = false;
    roomsOf(spawn.ranks()).forEach(room -> room.onStarting(spawn.incarnation()));
  }

  public void onRunning(SpawnActors spawn, Ranks ranks) {
    roomsOf(ranks).forEach(room -> room.onRunning(spawn.incarnation()));
  }

  /**
   * Notes that instances have terminated. A successor in another JVM of this machine may need their
   * ports, so it must wait for the result.
   */
  public Future<?> onTerminated(SpawnActors spawn, Ranks ranks) {
    roomsOf(ranks).forEach(room -> room.onTerminated(spawn.incarnation()));
    boolean holdsPorts =
        roomsOf(ranks)
            .filter(room -> room.vacatedBy().isPresent())
            .flatMap(room -> room.held().stream())
            .anyMatch(Port.Hold.class::isInstance);
    return holdsPorts ? checkSuccessors(spawn, ranks, rank -> spawn) : Future.succeededFuture();
  }

  /**
   * Waits for the successors of moving actors for no longer than {@code patience}. Completes when
   * their addresses have left.
   */
  public Future<?> finishMoves(Duration patience) {
    Future<?> moved = Future.join(rooms.values().stream().map(WaitingRoom::moved).toList());
    Future<?> waited =
        patience.toMillis() > 0
            ? Deadlines.within(agent.owner(), patience, "the moves", moved)
            : Future.succeededFuture();
    return onAgent(waited)
        .transform(
            over ->
                onAgent(
                    Future.join(rooms.values().stream().map(WaitingRoom::abandonMove).toList())))
        .andThen(left -> reportLate());
  }

  private Future<?> onAgent(Future<?> step) {
    return step.isComplete()
        ? step
        : Contexts.future(agent, next -> step.onComplete(done -> next.complete()));
  }

  /** Logs one line for all ranks, because thousands may have moved. */
  private void reportLate() {
    if (lateMessages > 0) {
      LOG.warn(
          "mesh {}: {} plain messages failed or were discarded, because no successor ran in time; raise {} to wait longer",
          mesh,
          lateMessages,
          Deadlines.handoverSetting(settings));
      lateMessages = 0;
    }
  }

  /** Releases what waits for a successor on this proc, and holds no more until the next start. */
  public Future<?> close() {
    closed = true;
    waiting.removeIf(rank -> !rooms.get(rank).isMoving());
    if (waiting.isEmpty()) {
      agent.owner().cancelTimer(timer);
    }
    return Future.join(rooms.values().stream().map(WaitingRoom::release).toList());
  }

  private Stream<WaitingRoom> roomsOf(Ranks ranks) {
    return rooms.isEmpty()
        ? Stream.empty()
        : ranks.stream().mapToObj(rooms::get).filter(Objects::nonNull);
  }

  private void watch(int rank) {
    if (closed) {
      rooms.get(rank).release();
    }
    if ((!closed || rooms.get(rank).isMoving()) && waiting.add(rank) && waiting.size() == 1) {
      timer = agent.owner().setTimer(Held.TICK.toMillis(), due -> onTick());
    }
  }

  /** Asks the controller again at each tick, because a restart can be cancelled or moved. */
  private void onTick() {
    waiting.forEach(rank -> rooms.get(rank).onTick());
    waiting.removeIf(rank -> rooms.get(rank).held().isEmpty());
    if (waiting.isEmpty()) {
      reportLate();
    } else {
      timer = agent.owner().setTimer(Held.TICK.toMillis(), due -> onTick());
    }
    moves.onTick();
    if (query.isComplete()) {
      query = Future.join(vacancies().values().stream().map(this::checkSuccessors).toList());
    }
  }

  private Map<Integer, WaitingRoom> awaitingMove() {
    return waiting.stream()
        .filter(rank -> rooms.get(rank).awaitsMove())
        .collect(Collectors.toMap(rank -> rank, rooms::get));
  }

  /** The spawn that has vacated each rank, by the address of its controller. */
  private Map<String, Map<Integer, SpawnActors>> vacancies() {
    Map<String, Map<Integer, SpawnActors>> vacant = new HashMap<>();
    for (int rank : waiting) {
      WaitingRoom room = rooms.get(rank);
      if (room.vacatedBy().isPresent() && !room.held().stream().allMatch(Held::isMoving)) {
        SpawnActors spawn = room.vacatedBy().get();
        vacant.computeIfAbsent(spawn.controller(), absent -> new HashMap<>()).put(rank, spawn);
      }
    }
    return vacant;
  }

  private Future<?> checkSuccessors(Map<Integer, SpawnActors> vacatedBy) {
    return checkSuccessors(
        ControllerCalls.oldest(vacatedBy.values()), Handover.ranksOf(vacatedBy), vacatedBy::get);
  }

  private Future<?> checkSuccessors(
      SpawnActors spawn, Ranks ranks, IntFunction<SpawnActors> vacatedBy) {
    return controller
        .findSuccessors(spawn, ranks)
        .map(Successors::here)
        .otherwise(failure -> ReplyFailures.isTimeout(failure) ? ranks : Ranks.none())
        .compose(
            expected ->
                Future.join(
                    ranks.minus(expected).stream()
                        .mapToObj(rank -> releaseIfVacant(rooms.get(rank), vacatedBy.apply(rank)))
                        .toList()));
  }

  private static Future<?> releaseIfVacant(WaitingRoom room, SpawnActors predecessor) {
    boolean vacant =
        room != null
            && room.vacatedBy().filter(predecessor::equals).isPresent()
            && !room.isSuccessorStarting();
    return vacant ? room.release() : Future.succeededFuture();
  }
}
