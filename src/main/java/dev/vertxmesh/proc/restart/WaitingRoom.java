package dev.vertxmesh.proc.restart;

import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What waits for the next instance of one rank, and how far that instance has come. The agent
 * reports the instances; the other methods are thread-safe.
 */
final class WaitingRoom {

  private final Duration moveLimit;
  private final Runnable onHeld;
  private final Runnable onLate;
  private final Set<Held> held = new HashSet<>();
  private final Set<Port> ports = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Datagrams> datagramSockets = new HashMap<>();
  private final AtomicInteger joining = new AtomicInteger();
  private Optional<SpawnActors> vacatedBy = Optional.empty();
  private volatile Optional<Start> start = Optional.empty();
  private volatile long latestRunning = -1;
  private volatile long lastStartNanos = System.nanoTime();

  private record Start(long incarnation, Promise<Void> running) {}

  /** {@code onLate} is called for each message that is given up before a successor runs. */
  WaitingRoom(Duration moveLimit, Runnable onHeld, Runnable onLate) {
    this.moveLimit = moveLimit;
    this.onHeld = onHeld;
    this.onLate = onLate;
  }

  /** How long messages wait for a successor in another JVM. */
  Duration moveLimit() {
    return moveLimit;
  }

  // Instances

  void onStarting(long incarnation) {
    lastStartNanos = System.nanoTime();
    start = Optional.of(new Start(incarnation, Promise.promise()));
  }

  void onRunning(long incarnation) {
    vacatedBy = Optional.empty();
    latestRunning = incarnation;
    lastStartNanos = System.nanoTime();
    finishStart(incarnation).ifPresent(Promise::complete);
  }

  void onTerminated(long incarnation) {
    finishStart(incarnation).ifPresent(running -> running.fail("the instance has terminated"));
  }

  void vacate(SpawnActors predecessor) {
    vacatedBy = Optional.of(predecessor);
  }

  /** Notes that a successor runs in another JVM, and how it gets the published messages. */
  void onMoved(Function<List<byte[]>, Future<?>> successor) {
    vacatedBy = Optional.empty();
    movingBacklogs().forEach(backlog -> backlog.onMoved(successor));
  }

  private Optional<Promise<Void>> finishStart(long incarnation) {
    Optional<Promise<Void>> running = startOf(incarnation);
    running.ifPresent(finished -> start = Optional.empty());
    return running;
  }

  private Optional<Promise<Void>> startOf(long incarnation) {
    return start.filter(one -> one.incarnation() == incarnation).map(Start::running);
  }

  /** Completes when a successor runs. It is complete for the first instance of a rank. */
  Future<Void> running(long incarnation) {
    return startOf(incarnation).map(Promise::future).orElseGet(Future::succeededFuture);
  }

  boolean isSuccessorStarting() {
    return start.isPresent();
  }

  /** Whether an instance has started so recently that it may still get held messages. */
  boolean hasJustStarted(long nowNanos) {
    return nowNanos - lastStartNanos < moveLimit.toNanos();
  }

  /** Counts a message of a move that is given up. Confined to the agent's context. */
  void onUndelivered() {
    if (vacatedBy.isPresent()) {
      onLate.run();
    }
  }

  boolean isReplaced(long incarnation) {
    return latestRunning > incarnation;
  }

  /** The spawn of the last instance, while no successor runs. Confined to the agent's context. */
  Optional<SpawnActors> vacatedBy() {
    return vacatedBy;
  }

  // Addresses and ports

  /** Counts the servers that have begun to listen, and that their port does not know yet. */
  AtomicInteger joining() {
    return joining;
  }

  void onPort(Port port) {
    if (ports.add(port)) {
      port.onClose(() -> ports.remove(port));
    }
  }

  /** Runs a call that joins or closes one of the sockets of this rank. */
  void withoutFirstServers(Runnable call) {
    Runnable wrapped = call;
    for (Port port : ports.stream().sorted(Comparator.comparingLong(Port::number)).toList()) {
      Runnable inner = wrapped;
      wrapped = () -> port.withoutFirstServer(inner);
    }
    wrapped.run();
  }

  /** Closes the socket that an earlier instance has at this UDP port. */
  synchronized Future<?> takeDatagramPort(int port, Datagrams next) {
    Datagrams earlier = datagramSockets.getOrDefault(port, next);
    if (earlier.incarnation() <= next.incarnation()) {
      datagramSockets.put(port, next);
    }
    return earlier.incarnation() < next.incarnation() ? earlier.close() : Future.succeededFuture();
  }

  synchronized void add(Held resource) {
    held.add(resource);
    onHeld.run();
  }

  synchronized void remove(Held resource) {
    held.remove(resource);
  }

  synchronized List<Held> held() {
    return List.copyOf(held);
  }

  private Stream<Backlog> movingBacklogs() {
    return held().stream().filter(Held::isMoving).map(Backlog.class::cast);
  }

  boolean isMoving() {
    return movingBacklogs().findAny().isPresent();
  }

  boolean isMoving(String address) {
    return movingBacklogs().map(Backlog::address).anyMatch(address::equals);
  }

  /** Whether addresses wait for a successor in any JVM, and none runs yet. */
  boolean awaitsMove() {
    return vacatedBy.isPresent() && movingBacklogs().anyMatch(Backlog::awaitsMove);
  }

  /** Completes, on any thread, when the addresses that are moving have left. */
  Future<?> moved() {
    return Future.join(movingBacklogs().map(Backlog::gone).toList());
  }

  void onTick() {
    for (Held resource : held()) {
      if (resource.isOverdue(vacatedBy.isEmpty())) {
        resource.release();
      } else {
        resource.onTick();
      }
    }
  }

  /** Releases what only a successor in this JVM can take. */
  Future<?> release() {
    return Future.join(held().stream().filter(one -> !one.isMoving()).map(Held::release).toList());
  }

  Future<?> abandonMove() {
    return Future.join(movingBacklogs().map(Backlog::release).toList());
  }
}
