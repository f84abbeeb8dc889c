package dev.vertxmesh.proc.restart;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.proc.lifecycle.ControllerCalls;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Keeps the addresses and ports of a mesh's terminated actors for as long as their controller
 * expects successors on this proc. Only a rank with consumers or servers has a room. Confined to
 * the agent's context, except for {@link #receiver}.
 */
public final class WaitingRooms {

  private final Context agent;
  private final ControllerCalls controller;
  private final Function<Context, Optional<Receiver>> owners;
  private final Map<Integer, WaitingRoom> rooms = new ConcurrentHashMap<>();
  private final Set<Integer> waiting = new HashSet<>();
  private Future<?> query = Future.succeededFuture();
  private long timer = -1;
  private volatile boolean closed;

  /** {@code owners} finds the instance to which a context belongs. */
  public WaitingRooms(
      Context agent, ControllerCalls controller, Function<Context, Optional<Receiver>> owners) {
    this.agent = agent;
    this.controller = controller;
    this.owners = owners;
  }

  /** Creates the receiver of one instance. */
  public Receiver receiver(
      SpawnActors spawn, int rank, Succession succession, BooleanSupplier admitsWork) {
    WaitingRoom room =
        rooms.computeIfAbsent(
            rank, absent -> new WaitingRoom(() -> agent.runOnContext(turn -> watch(rank))));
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
    return holdsPorts ? checkSuccessors(spawn, ranks) : Future.succeededFuture();
  }

  /** Releases everything, and holds nothing until the next start. */
  public Future<?> close() {
    closed = true;
    waiting.clear();
    agent.owner().cancelTimer(timer);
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
    } else if (waiting.add(rank) && waiting.size() == 1) {
      timer = agent.owner().setTimer(Held.TICK.toMillis(), due -> onTick());
    }
  }

  /** Asks the controller again at each tick, because a restart can be cancelled or moved. */
  private void onTick() {
    waiting.forEach(rank -> rooms.get(rank).onTick());
    waiting.removeIf(rank -> rooms.get(rank).held().isEmpty());
    if (!waiting.isEmpty()) {
      timer = agent.owner().setTimer(Held.TICK.toMillis(), due -> onTick());
    }
    if (query.isComplete()) {
      query =
          Future.join(
              vacancies().entrySet().stream()
                  .map(vacant -> checkSuccessors(vacant.getKey(), vacant.getValue().build()))
                  .toList());
    }
  }

  private IdentityHashMap<SpawnActors, Ranks.Builder> vacancies() {
    IdentityHashMap<SpawnActors, Ranks.Builder> vacant = new IdentityHashMap<>();
    for (int rank : waiting) {
      rooms
          .get(rank)
          .vacatedBy()
          .ifPresent(spawn -> vacant.computeIfAbsent(spawn, absent -> Ranks.builder()).add(rank));
    }
    return vacant;
  }

  private Future<?> checkSuccessors(SpawnActors spawn, Ranks ranks) {
    return controller
        .findSuccessors(spawn, ranks)
        .otherwise(failure -> ReplyFailures.isTimeout(failure) ? ranks : Ranks.none())
        .compose(
            expected ->
                Future.join(
                    roomsOf(ranks.minus(expected))
                        .filter(room -> room.vacatedBy().filter(spawn::equals).isPresent())
                        .filter(room -> !room.isSuccessorStarting())
                        .map(WaitingRoom::release)
                        .toList()));
  }
}
