package dev.vertxmesh.proc.entity;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.model.EntityTokens;
import dev.vertxmesh.model.LateCalls;
import dev.vertxmesh.model.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Decides when the entities of one name start, take a call and stop, for all shards in one JVM. It
 * has no clock and does no I/O; times are in nanoseconds. Thread-safe: it calls the methods of
 * {@link Effects} and {@link Instance} under its lock, so they only schedule their work.
 *
 * <ol>
 *   <li>An id gets a new instance only after {@link #onStopped} of the previous one.
 *   <li>A call is either refused or {@linkplain #take taken}, once, and in the order of its id.
 *   <li>A cast is confirmed once it is queued for a running instance. It is then kept until an
 *       instance takes it, or is left to the successor of its shard.
 *   <li>Only an id with an instance, a call or a recent failed start takes memory.
 * </ol>
 *
 * @param <C> the calls
 */
public final class EntityStates<C extends EntityStates.Call> {

  /** How many unanswered calls may wait for one id, so that its shard has room for the others. */
  public static final int MAX_WAITING = 10_000;

  /** Of how many ids the failed starts are remembered. */
  public static final int MAX_FAILED = 10_000;

  /** So many ids in a row whose start has failed mean that something is away which all need. */
  public static final int OUTAGE = 100;

  /** How many may be starting in an outage. More would only queue at that resource. */
  public static final int MAX_STARTING_IN_OUTAGE = 1_000;

  /** That many open starts are an outage too, once none has succeeded for so long. */
  static final Duration STALL = Duration.ofSeconds(3);

  /**
   * How many stops of one shard, or of idle and evicted entities, may wait for their threads. All
   * of them at once would keep the event loops from other work, and would use up their stop
   * timeouts in the queue.
   */
  static final int MAX_QUEUED_STOPS = 8;

  /**
   * How many entities stop at a time for being idle. More would only queue at the pool to which
   * they save, ahead of the active ones. Evictions may exceed this, because calls wait for them.
   */
  static final int MAX_IDLE_STOPS = 32;

  private static final long FIRST_BACK_OFF = Duration.ofMillis(100).toNanos();
  private static final long MAX_BACK_OFF = Duration.ofSeconds(5).toNanos();
  private static final long FAILURE_MEMORY = Duration.ofMinutes(1).toNanos();

  /**
   * The options of a name.
   *
   * @param patience how long a start or a call may take, even if its caller has a shorter timeout
   */
  public record Limits(
      Duration idle, int atMost, boolean interleaved, Duration patience, Duration stopTimeout) {}

  /** An ask or a cast for one id. */
  public abstract static class Call {
    private long timeout;
    private long leftIfLate;
    private long overdueAt;
    private boolean confirmed;

    /** The instance whose start has sent this cast, or null. */
    private Instance ofStart;

    /** The chain along which it has returned to its own entity; null if it has not. */
    protected String cycle() {
      return null;
    }

    /** Called when it begins to wait for {@code entity}. */
    protected void onQueued(Entity<?> entity) {}

    protected abstract boolean isCast();

    /** Whether the drain of some verticle waits for it. */
    protected boolean isAwaited() {
      return false;
    }

    /** The memory that it takes while it waits. */
    protected long bytes() {
      return 0;
    }

    /** Whether its id may queue it behind so many bytes, and still leave room for other ids. */
    protected boolean fitsBehind(long bytes) {
      return true;
    }

    /** When its caller stops waiting. */
    protected abstract long deadline();

    /** Whether it is a cast whose sender has its answer. */
    public final boolean isConfirmed() {
      return confirmed;
    }

    /** Marks a cast that an earlier shard has confirmed. */
    protected final void setConfirmed() {
      confirmed = true;
    }
  }

  /** Why a call gets no answer from an instance. */
  public enum Refusal {
    /** The JVM has its most entities, and none is idle. */
    NO_ROOM,
    /** Starts keep failing or hang, and many are still open. */
    OUTAGE,
    TOO_MANY_CALLS,
    TOO_MANY_BYTES,
    /** It has waited for too long to be answered in time. */
    LATE,
    EXPIRED,
    START_FAILED,
    NO_CONSUMER,
    /** Its shard has stopped, and the next one can take it. */
    SHARD_STOPPED,
    /** Its shard has stopped, and the next one gets a later cast first. */
    OVERTAKEN,
    /** The instance has taken it, and was stopped before it had answered. */
    INTERRUPTED,
    /** The instance has taken it, and has failed. */
    FAILED
  }

  /** What a shard does for these rules. */
  public interface Effects<C extends Call> {

    /** Starts an instance, and reports {@link #onStarted} or {@link #onFailed}. */
    Instance start(Entity<C> entity, long token, C first);

    /** Answers the sender of a cast, and keeps it for the next shard until it is taken. */
    void confirm(C cast);

    /** Whether the shard is stopping for one that will get its confirmed casts. */
    boolean hasSuccessor();

    /** Fails a call. The cause is that of the failure of its entity, or else null. */
    void refuse(C call, Refusal reason, Cause cause);

    /** Requests a later token of the mesh, and reports {@link #onToken} in any case. */
    void renewTokens();

    /** Called once, when a closed shard waits for no instance any longer. */
    void onEmpty();
  }

  /** One verticle. After {@link #stop} or {@link #terminate}, it reports {@link #onStopped}. */
  public interface Instance {

    /** Has it call {@link #take} once. */
    void wake();

    /** Whether it has a handler for a cast, once it has started. */
    default boolean accepts(Call cast) {
      return true;
    }

    /** The length of its stored state, which it keeps in memory. */
    default int stateLength() {
      return 0;
    }

    void stop();

    /** Whether its stop() has succeeded, although its undeployment may still wait for a thread. */
    default boolean hasStopped() {
      return false;
    }

    /** Admits no further work from now on. */
    void fence();

    default void terminate() {
      fence();
      stop();
    }

    /** Waits no longer for its stop(), nor for a thread that runs its code. */
    void abandon();

    /** Has it report {@link #onFailed}, because its start or a call has not completed. */
    void onOverdue(boolean starting);
  }

  /** The entities of one instance of a rank. */
  public static final class Shard<C extends Call> {
    private final Effects<C> effects;
    private final EntityTokens tokens;
    private final Map<String, Entity<C>> entities = new HashMap<>();

    /** The idle entities that wait for their turn to stop. */
    private final Line<C> leaving = new Line<>();

    /** The ids that have stopped with casts for the next shard. A later call must follow those. */
    private final Map<String, Entity<C>> vacated = new HashMap<>();

    private int queuedStops;
    private boolean renewing;
    private boolean vacating;
    private boolean closed;

    /** Whether its successor may start, so that no further stop() may begin. */
    private boolean released;

    /** Null unless {@link #vacate} waits. */
    private Runnable onVacated;

    public Shard(long token, Effects<C> effects) {
      this.tokens = new EntityTokens(token);
      this.effects = effects;
    }
  }

  private enum Phase {
    ASLEEP,
    STARTING,
    RUNNING,
    STOPPING
  }

  /** One id. Its collections are null while they are empty, to keep idle entities small. */
  public static final class Entity<C extends Call> {
    private final String id;
    private final Shard<C> shard;
    private Phase phase = Phase.ASLEEP;
    private Instance instance;
    private Queue<C> waiting;
    private Collection<C> open;
    private long waitingBytes;

    /** How many of the waiting calls have a sender that waits for them. */
    private int unanswered;

    /** The last waiting call that is {@linkplain Call#isAwaited awaited}, or null. */
    private volatile C awaited;

    /** When it stops if it is idle, or when its start or its stop is overdue. */
    private long due;

    /** The chain of an ask that has returned to it since its latest turn began, or null. */
    private volatile String cycle;

    /** Its key in {@link #plannedStops}, while it is there. */
    private long stopNumber;

    /** What {@link LateCalls} has learned since its queue was last empty. */
    private long leftInVain;

    /** The {@link Instance#stateLength} when it last became idle. */
    private int stateLength;

    private boolean woken;
    private boolean retiring;
    private boolean abandoned;

    /** Whether its instance is from before its shard began to vacate. */
    private boolean resident;

    /** Whether it is one of the queued stops of its shard. */
    private boolean stopQueued;

    /** Null unless its latest start has failed. */
    private BackOff backOff;

    private Line<C> line;
    private Entity<C> previous;
    private Entity<C> next;

    private Entity(String id, Shard<C> shard) {
      this.id = id;
      this.shard = shard;
    }

    /** Whether a drain waits for its current turn, because it waits for a later one. */
    boolean isAwaited() {
      return awaited != null;
    }

    /** Continues the message of a timeout with the chain that may have caused it, if any. */
    String describeCycle() {
      String chain = cycle;
      return chain == null ? "" : "; these calls may wait for each other: " + chain;
    }

    private void add(C call) {
      call.onQueued(this);
      leftInVain = waiting == null ? 0 : leftInVain;
      waiting = waiting == null ? new ArrayDeque<>(1) : waiting;
      waiting.add(call);
      waitingBytes += call.bytes();
      unanswered += call.isConfirmed() ? 0 : 1;
      if (call.isAwaited() && !call.isConfirmed()) {
        awaited = call;
      }
    }

    private void onRemoved(C call) {
      waitingBytes -= call.bytes();
      if (!call.isConfirmed()) {
        onAnswered(call);
      }
    }

    private void onAnswered(C call) {
      unanswered--;
      if (awaited == call) {
        awaited = null;
      }
    }

    public String id() {
      return id;
    }
  }

  private record BackOff(long delay, long until, Cause cause) {}

  /** The status of an id, and why its latest start has failed. */
  public record State(Status status, Optional<Cause> failure) {}

  /** Entities in the order in which they have joined. Each is in one line at most. */
  private static final class Line<C extends Call> {
    private Entity<C> first;
    private Entity<C> last;
    private int size;
    private long stateLengths;

    void add(Entity<C> entity) {
      if (entity.line == this) {
        return;
      }
      leave(entity);
      entity.line = this;
      entity.previous = last;
      if (last == null) {
        first = entity;
      } else {
        last.next = entity;
      }
      last = entity;
      size++;
      stateLengths += entity.stateLength;
    }

    static <C extends Call> void leave(Entity<C> entity) {
      Line<C> line = entity.line;
      if (line == null) {
        return;
      }
      if (entity.previous == null) {
        line.first = entity.next;
      } else {
        entity.previous.next = entity.next;
      }
      if (entity.next == null) {
        line.last = entity.previous;
      } else {
        entity.next.previous = entity.previous;
      }
      line.size--;
      line.stateLengths -= entity.stateLength;
      entity.line = null;
      entity.previous = null;
      entity.next = null;
    }

    List<Entity<C>> toList() {
      List<Entity<C>> all = new ArrayList<>(size);
      for (Entity<C> entity = first; entity != null; entity = entity.next) {
        all.add(entity);
      }
      return all;
    }
  }

  private final Limits limits;
  private final long idleNanos;
  private final long patienceNanos;
  private final long maxStateLengths;

  /** The entities that run without a call. */
  private final Line<C> idle = new Line<>();

  /** The entities of which only a failed start is left. */
  private final Line<C> failed = new Line<>();

  /** The entities that are stopping, and have had no call since. */
  private final Line<C> quietlyStopping = new Line<>();

  /** The entities that have calls, or wait for something else that has a deadline. */
  private final Line<C> busy = new Line<>();

  /** The entities that start once others have stopped. */
  private final Set<Entity<C>> awaitingRoom = new LinkedHashSet<>();

  /**
   * The idle, evicted or leaving entities that are stopping, by their numbers. Each may be queued
   * behind the earlier ones, so only the first can be overdue.
   */
  private final NavigableMap<Long, Entity<C>> plannedStops = new TreeMap<>();

  /** The idle or evicted ones whose stop still waits for its thread. */
  private final Set<Entity<C>> queuedIdleStops = new HashSet<>();

  /** The terminated shards that still have instances, each with its deadline. */
  private final Map<Shard<C>, Long> terminated = new HashMap<>();

  private long starts;
  private long stops;
  private long stopsAtLastTick;
  private long lastStopNumber;
  private long failures;
  private int ids;
  private int starting;
  private int stopping;
  private int unstopped;

  /** How many idle entities have yet to begin their stop for those that await room. */
  private int evictions;

  /** How many ids have begun to back off since the latest successful start. */
  private long failedInARow;

  private boolean startedAny;

  /** When the open starts have become many, unless one has succeeded since. */
  private OptionalLong crowdedSince = OptionalLong.empty();

  public EntityStates(Limits limits) {
    this(limits, Long.MAX_VALUE);
  }

  /** Idle entities stop early while the lengths of their stored states exceed the given sum. */
  public EntityStates(Limits limits, long maxStateLengths) {
    this.maxStateLengths = maxStateLengths;
    this.limits = limits;
    this.idleNanos = limits.idle().toNanos();
    this.patienceNanos = limits.patience().toNanos();
  }

  // Calls

  public synchronized void onCall(Shard<C> shard, String id, C call, long now) {
    if (shard.closed) {
      if (!call.isConfirmed()) {
        shard.effects.refuse(call, Refusal.SHARD_STOPPED, null);
      }
      return;
    }
    Entity<C> entity = shard.entities.get(id);
    if (entity == null) {
      entity = shard.vacated.containsKey(id) ? shard.vacated.remove(id) : new Entity<>(id, shard);
      shard.entities.put(id, entity);
      ids++;
    }
    if (call.isConfirmed()) {
      entity.add(call);
    } else if (entity.phase == Phase.RUNNING && call.isCast() && !entity.instance.accepts(call)) {
      shard.effects.refuse(call, Refusal.NO_CONSUMER, null);
    } else if (entity.unanswered >= MAX_WAITING) {
      shard.effects.refuse(call, Refusal.TOO_MANY_CALLS, null);
    } else if (entity.waiting != null && !call.fitsBehind(entity.waitingBytes)) {
      shard.effects.refuse(call, Refusal.TOO_MANY_BYTES, null);
    } else {
      ((Call) call).timeout = call.deadline() - now;
      entity.add(call);
      String cycle = entity.instance == null ? null : call.cycle();
      if (!call.isCast()) {
        entity.cycle = cycle == null ? entity.cycle : cycle;
      } else if (entity.phase == Phase.RUNNING || cycle != null) {
        // A start() or a stop() may wait for the confirmation of its own cast.
        ((Call) call).ofStart = entity.phase == Phase.STARTING ? entity.instance : null;
        confirm(entity, call);
      }
    }
    advance(entity, now);
  }

  private void confirm(Entity<C> entity, C cast) {
    cast.setConfirmed();
    entity.onAnswered(cast);
    entity.shard.effects.confirm(cast);
  }

  private static boolean isExpired(Call call, long now) {
    return !call.confirmed && now - call.deadline() >= 0;
  }

  private static boolean isTooLate(Call call, long leftInVain, long now) {
    return !call.confirmed && LateCalls.isTooLate(call.deadline() - now, call.timeout, leftInVain);
  }

  /** Begins the next call of an instance that was woken. Returns null if there is none. */
  public synchronized C take(Entity<C> entity, Instance instance, long now) {
    if (entity.instance != instance) {
      return null;
    }
    entity.woken = false;
    C call = null;
    while (call == null && mayTake(entity)) {
      call = entity.waiting.remove();
      entity.onRemoved(call);
      entity.waiting = entity.waiting.isEmpty() ? null : entity.waiting;
      if (isExpired(call, now)) {
        entity.shard.effects.refuse(call, Refusal.EXPIRED, null);
        call = null;
      } else if (isTooLate(call, entity.leftInVain, now)) {
        entity.shard.effects.refuse(call, Refusal.LATE, null);
        call = null;
      }
    }
    if (call != null) {
      entity.cycle = null;
      Call begun = call;
      begun.overdueAt = overdueAt(call, now);
      begun.leftIfLate = LateCalls.leftIfLate(call.deadline() - now, begun.timeout);
      if (entity.open == null) {
        entity.open = limits.interleaved() ? new LinkedHashSet<>() : new ArrayList<>(1);
      }
      entity.open.add(call);
    }
    advance(entity, now);
    return call;
  }

  private boolean mayTake(Entity<C> entity) {
    return entity.phase == Phase.RUNNING
        && hasWork(entity)
        && !entity.retiring
        && (entity.open == null || limits.interleaved());
  }

  /** A shard that has a successor leaves it the casts behind which nobody waits. */
  private boolean hasWork(Entity<C> entity) {
    return entity.waiting != null
        && (entity.unanswered > 0
            || !entity.shard.vacating
            || !entity.shard.effects.hasSuccessor());
  }

  private long overdueAt(Call call, long now) {
    return now + Math.max(patienceNanos, call.deadline() - now);
  }

  /** Ends a call that was taken. */
  public synchronized void onAnswered(Entity<C> entity, C call, long now) {
    if (entity.open != null && entity.open.remove(call)) {
      entity.open = entity.open.isEmpty() ? null : entity.open;
      if (isExpired(call, now)) {
        entity.leftInVain = Math.max(entity.leftInVain, ((Call) call).leftIfLate);
      }
      advance(entity, now);
    }
  }

  /** Notes a message for another consumer of an instance, which is thus not idle. */
  public synchronized void onUsed(Entity<C> entity, long now) {
    if (entity.line == idle) {
      Line.leave(entity);
      advance(entity, now);
    }
  }

  // Instances

  public synchronized void onStarted(Entity<C> entity, Instance instance, long now) {
    if (entity.instance == instance && entity.phase == Phase.STARTING) {
      starting--;
      failedInARow = 0;
      startedAny = true;
      crowdedSince = OptionalLong.empty();
      entity.phase = Phase.RUNNING;
      entity.backOff = null;
      if (entity.unanswered > 0) {
        for (C call : entity.waiting) {
          if (call.isCast() && !call.isConfirmed() && instance.accepts(call)) {
            confirm(entity, call);
          }
        }
        refuseWaiting(
            entity, call -> call.isCast() && !call.isConfirmed(), Refusal.NO_CONSUMER, null);
      }
      advance(entity, now);
    }
  }

  /** Terminates an instance. Returns false if it was stopping already, and has not failed. */
  public synchronized boolean onFailed(Entity<C> entity, Instance instance, Cause cause, long now) {
    if (entity.instance != instance || entity.phase == Phase.STOPPING) {
      return false;
    }
    failures++;
    if (entity.phase == Phase.STARTING) {
      failedInARow += entity.backOff == null ? 1 : 0;
      long delay =
          entity.backOff == null
              ? FIRST_BACK_OFF
              : Math.min(2 * entity.backOff.delay(), MAX_BACK_OFF);
      entity.backOff = new BackOff(delay, now + delay, Cause.of(cause.learned(), cause.message()));
      // The next start sends its own casts again.
      Predicate<Call> lost = call -> !call.confirmed || call.ofStart == instance;
      refuseWaiting(entity, lost, Refusal.START_FAILED, cause);
    }
    refuseOpen(entity, Refusal.FAILED, cause);
    beginStop(entity, now).terminate();
    return true;
  }

  /**
   * Notes that the stop of an instance begins. If it undeploys itself, its open calls may be
   * waiting for that, so they may still be answered.
   */
  public synchronized void onUndeploying(Entity<C> entity, Instance instance, long now) {
    if (entity.instance != instance) {
      return;
    }
    if (entity.phase != Phase.STOPPING) {
      entity.open = null;
      beginStop(entity, now);
    }
    if (endPlannedStop(entity, now)) {
      // The stops reach a pool in the order in which they get their threads.
      addPlannedStop(entity);
    }
    renewStopTimeout(entity, now);
    onStopDequeued(entity, now);
  }

  private void onStopDequeued(Entity<C> entity, long now) {
    if (entity.stopQueued) {
      entity.stopQueued = false;
      entity.shard.queuedStops--;
      stopLeaving(entity.shard, now);
    }
    if (queuedIdleStops.remove(entity)) {
      stopIdle(now);
    }
  }

  private void stopLeaving(Shard<C> shard, long now) {
    // Nothing waits for abandoned entities, so they leave the event loops to their successors.
    int limit = shard.released ? 1 : MAX_QUEUED_STOPS;
    while (shard.leaving.first != null && shard.queuedStops < limit) {
      Entity<C> entity = shard.leaving.first;
      shard.queuedStops++;
      entity.stopQueued = true;
      beginStop(entity, now);
      if (shard.released) {
        abandon(entity);
      } else {
        addPlannedStop(entity);
        entity.instance.stop();
      }
    }
  }

  private void abandon(Entity<C> entity) {
    entity.abandoned = true;
    plannedStops.remove(entity.stopNumber);
    if (entity.waiting == null) {
      Line.leave(entity);
    }
    entity.instance.abandon();
  }

  /** Notes that an instance is undeployed, or was abandoned. */
  public synchronized void onStopped(Entity<C> entity, Instance instance, long now) {
    if (entity.instance != instance) {
      return;
    }
    endPlannedStop(entity, now);
    entity.instance = null;
    entity.phase = Phase.ASLEEP;
    entity.woken = false;
    entity.retiring = false;
    entity.abandoned = false;
    entity.resident = false;
    stopping--;
    stops++;
    onStopDequeued(entity, now);
    while (!awaitingRoom.isEmpty() && hasRoom()) {
      Entity<C> first = awaitingRoom.iterator().next();
      awaitingRoom.remove(first);
      advance(first, now);
    }
    advance(entity, now);
    stopIdle(now);
  }

  /** The next stop may have been queued behind this one, so its time counts from now. */
  private boolean endPlannedStop(Entity<C> entity, long now) {
    boolean planned = plannedStops.remove(entity.stopNumber) != null;
    if (planned) {
      Optional.ofNullable(plannedStops.higherEntry(entity.stopNumber))
          .ifPresent(next -> renewStopTimeout(next.getValue(), now));
    }
    return planned;
  }

  private void addPlannedStop(Entity<C> entity) {
    entity.stopNumber = ++lastStopNumber;
    plannedStops.put(entity.stopNumber, entity);
  }

  /** Stops the entities that must make room, or have been idle for too long. */
  private void stopIdle(long now) {
    evictions = Math.min(evictions, awaitingRoom.size());
    while (idle.first != null
        && queuedIdleStops.size() < MAX_QUEUED_STOPS
        && (evictions > 0
            || idle.stateLengths > maxStateLengths
            || (now - idle.first.due >= 0 && plannedStops.size() < MAX_IDLE_STOPS))) {
      Entity<C> entity = idle.first;
      evictions = Math.max(0, evictions - 1);
      addPlannedStop(entity);
      queuedIdleStops.add(entity);
      beginStop(entity, now).stop();
    }
  }

  /** Stops the instance of an id once its open calls have completed. */
  public synchronized void retire(Shard<C> shard, String id, long now) {
    Entity<C> entity = shard.entities.get(id);
    if (entity != null) {
      entity.retiring = entity.instance != null;
      entity.backOff = null;
      advance(entity, now);
    }
  }

  // Shards

  /** Takes the answer to {@link Effects#renewTokens}, which is 0 if there is no token. */
  public synchronized void onToken(Shard<C> shard, long token) {
    shard.renewing = false;
    shard.tokens.renew(token);
  }

  public synchronized boolean isEmpty(Shard<C> shard) {
    return shard.entities.isEmpty();
  }

  /**
   * Stops each entity of a shard from now on as soon as it is idle. The shard still takes calls,
   * because a stop() may wait for one.
   *
   * @param then runs under the lock, once no entity is left
   */
  public synchronized void vacate(Shard<C> shard, long now, Runnable then) {
    shard.onVacated = shard.entities.isEmpty() ? null : then;
    if (shard.entities.isEmpty()) {
      then.run();
    }
    if (!shard.vacating) {
      shard.vacating = true;
      for (Entity<C> entity : List.copyOf(shard.entities.values())) {
        entity.resident = entity.instance != null;
        advance(entity, now);
      }
    }
  }

  /**
   * Whether a shard waits for a stop or a cast that is not overdue. Until it is closed, the
   * instances that calls have started during its drain do not count, because those may never end.
   */
  public synchronized boolean isStopping(Shard<C> shard) {
    return shard.entities.values().stream()
        .filter(entity -> (entity.resident || shard.closed) && !entity.abandoned)
        .anyMatch(
            entity -> entity.phase == Phase.STOPPING || (shard.closed && entity.open != null));
  }

  /** Stops the entities that the drain of a shard has left. They first finish their open casts. */
  public synchronized void close(Shard<C> shard, long now) {
    for (Entity<C> entity : beginClose(shard)) {
      returnWaiting(entity);
      if (entity.phase == Phase.STARTING) {
        beginStop(entity, now).terminate();
      } else if (entity.open != null && !entity.open.stream().allMatch(Call::isCast)) {
        refuseOpen(entity, Refusal.INTERRUPTED, null);
        beginStop(entity, now).stop();
      }
      advance(entity, now);
    }
  }

  /**
   * Terminates the entities of a shard. When this returns, none of them admits work. Those that
   * have not stopped within the stop timeout are abandoned.
   */
  public synchronized void terminate(Shard<C> shard, long now) {
    if (!shard.released) {
      terminated.putIfAbsent(shard, now + limits.stopTimeout().toNanos());
    }
    for (Entity<C> entity : beginClose(shard)) {
      returnWaiting(entity);
      refuseOpen(entity, Refusal.INTERRUPTED, null);
      if (entity.phase == Phase.STARTING) {
        beginStop(entity, now).terminate();
      } else if (entity.instance != null) {
        entity.instance.fence();
      }
      advance(entity, now);
    }
  }

  /** Terminates the entities of a shard, and waits for none of them. */
  public synchronized void abandon(Shard<C> shard, long now) {
    terminate(shard, now);
    release(shard);
  }

  /** Returns how many entities were abandoned with their shards since the previous call. */
  public synchronized int takeUnstopped() {
    int count = unstopped;
    unstopped = 0;
    return count;
  }

  /** Returns the calls to their senders. The confirmed casts are kept for the next shard. */
  private void returnWaiting(Entity<C> entity) {
    int casts = entity.waiting == null ? 0 : entity.waiting.size() - entity.unanswered;
    for (C call : Objects.requireNonNullElse(entity.waiting, List.<C>of())) {
      entity.onRemoved(call);
      if (call.isConfirmed()) {
        casts--;
      } else {
        entity.shard.effects.refuse(
            call, casts > 0 ? Refusal.OVERTAKEN : Refusal.SHARD_STOPPED, null);
      }
    }
    entity.waiting = null;
  }

  private List<Entity<C>> beginClose(Shard<C> shard) {
    if (shard.entities.isEmpty()) {
      release(shard);
    }
    shard.vacated.clear();
    shard.closed = true;
    shard.vacating = true;
    return List.copyOf(shard.entities.values());
  }

  /** The entities that are still leaving are undeployed beside the successor. */
  private void release(Shard<C> shard) {
    terminated.remove(shard);
    if (!shard.released) {
      shard.released = true;
      shard.effects.onEmpty();
      unstopped += shard.leaving.size;
      for (Entity<C> entity : shard.entities.values()) {
        if (entity.phase == Phase.STOPPING && !entity.abandoned) {
          abandon(entity);
          unstopped += entity.instance.hasStopped() ? 0 : 1;
        }
      }
    }
  }

  // Time

  /** Applies the deadlines. Its work follows the entities that are busy or due. */
  public synchronized void onTick(long now) {
    while (!plannedStops.isEmpty() && now - plannedStops.firstEntry().getValue().due >= 0) {
      abandon(plannedStops.firstEntry().getValue());
    }
    while (failed.first != null && now - failed.first.backOff.until() >= FAILURE_MEMORY) {
      forget(failed.first);
    }
    if (stops == stopsAtLastTick) {
      // An entity that is slow to stop must not hold up the one that replaces it.
      evictions = Math.max(evictions, 1);
    }
    stopIdle(now);
    stopsAtLastTick = stops;
    if (!terminated.isEmpty()) {
      Map.copyOf(terminated)
          .forEach(
              (shard, due) -> {
                if (now - due >= 0) {
                  release(shard);
                }
              });
    }
    while (quietlyStopping.first != null && now - quietlyStopping.first.due >= 0) {
      busy.add(quietlyStopping.first);
    }
    for (Entity<C> entity : busy.toList()) {
      if (entity.line == busy) {
        checkDeadlines(entity, now);
      }
    }
  }

  private void checkDeadlines(Entity<C> entity, long now) {
    if (entity.unanswered > 0) {
      refuseWaiting(entity, call -> isExpired(call, now), Refusal.EXPIRED, null);
    }
    if (entity.phase == Phase.STARTING && now - entity.due >= 0) {
      entity.instance.onOverdue(true);
    } else if (entity.phase == Phase.STOPPING
        && !entity.abandoned
        && now - entity.due >= 0
        && !plannedStops.containsKey(entity.stopNumber)) {
      abandon(entity);
    } else if (entity.open != null && entity.open.stream().anyMatch(call -> isOverdue(call, now))) {
      entity.instance.onOverdue(false);
    }
    advance(entity, now);
  }

  private static boolean isOverdue(Call call, long now) {
    return now - call.overdueAt >= 0;
  }

  // The next step of an entity

  private void advance(Entity<C> entity, long now) {
    if (entity.phase == Phase.ASLEEP) {
      advanceAsleep(entity, now);
    } else if (entity.phase == Phase.RUNNING) {
      advanceRunning(entity, now);
    } else if (entity.waiting != null) {
      busy.add(entity);
    }
  }

  private void advanceRunning(Entity<C> entity, long now) {
    boolean hasCalls = entity.open != null || hasWork(entity);
    if (entity.retiring && entity.open == null) {
      beginStop(entity, now).stop();
    } else if (hasCalls) {
      busy.add(entity);
      if (!entity.woken && mayTake(entity)) {
        entity.woken = true;
        entity.instance.wake();
      }
    } else if (entity.shard.vacating) {
      entity.shard.leaving.add(entity);
      stopLeaving(entity.shard, now);
    } else if (entity.line != idle) {
      entity.due = now + idleNanos;
      Line.leave(entity);
      entity.stateLength = entity.instance.stateLength();
      idle.add(entity);
      if (idle.stateLengths > maxStateLengths) {
        stopIdle(now);
      }
    }
  }

  private void advanceAsleep(Entity<C> entity, long now) {
    if (starting >= MAX_STARTING_IN_OUTAGE && isOutage(now)) {
      refuseWaiting(entity, call -> !call.isConfirmed(), Refusal.OUTAGE, null);
    }
    if (!hasWork(entity)) {
      awaitingRoom.remove(entity);
      if (entity.waiting != null) {
        entity.shard.vacated.put(entity.id, entity);
      }
      if (entity.backOff == null || entity.shard.vacating) {
        forget(entity);
        return;
      }
      failed.add(entity);
      if (failed.size > MAX_FAILED) {
        forget(failed.first);
      }
      return;
    }
    busy.add(entity);
    if ((entity.backOff != null && now - entity.backOff.until() < 0) || !hasToken(entity)) {
      return;
    }
    if (hasRoom()) {
      start(entity, now);
    } else if (!awaitingRoom.contains(entity)) {
      makeRoom(entity, now);
    }
  }

  private boolean isOutage(long now) {
    return failedInARow >= OUTAGE
        || (crowdedSince.isPresent() && now - crowdedSince.getAsLong() >= STALL.toNanos());
  }

  /** Also requests the next tokens, long before they are needed. */
  private boolean hasToken(Entity<C> entity) {
    Shard<C> shard = entity.shard;
    int remaining = shard.tokens.remaining(entity.id);
    if (remaining <= EntityTokens.BLOCK / 2 && !shard.renewing) {
      shard.renewing = true;
      shard.effects.renewTokens();
    }
    return remaining > 0;
  }

  private boolean hasRoom() {
    return starts - stops < limits.atMost();
  }

  private void makeRoom(Entity<C> entity, long now) {
    if (idle.size > evictions) {
      evictions++;
    } else if (stopping + idle.size <= awaitingRoom.size()) {
      refuseWaiting(entity, call -> !call.isConfirmed(), Refusal.NO_ROOM, null);
      if (!hasWork(entity)) {
        advanceAsleep(entity, now);
      }
      return;
    }
    awaitingRoom.add(entity);
    stopIdle(now);
  }

  private void start(Entity<C> entity, long now) {
    C first = entity.waiting.element();
    awaitingRoom.remove(entity);
    starts++;
    starting++;
    if (starting < MAX_STARTING_IN_OUTAGE) {
      crowdedSince = OptionalLong.empty();
    } else if (crowdedSince.isEmpty()) {
      crowdedSince = OptionalLong.of(now);
    }
    entity.phase = Phase.STARTING;
    entity.due = overdueAt(first, now);
    entity.instance =
        entity.shard.effects.start(entity, entity.shard.tokens.next(entity.id), first);
  }

  private Instance beginStop(Entity<C> entity, long now) {
    starting -= entity.phase == Phase.STARTING ? 1 : 0;
    stopping++;
    entity.phase = Phase.STOPPING;
    renewStopTimeout(entity, now);
    return entity.instance;
  }

  private void renewStopTimeout(Entity<C> entity, long now) {
    if (!entity.abandoned) {
      entity.due = now + limits.stopTimeout().toNanos();
      Line.leave(entity);
      (entity.waiting == null ? quietlyStopping : busy).add(entity);
    }
  }

  private void forget(Entity<C> entity) {
    Line.leave(entity);
    Shard<C> shard = entity.shard;
    if (!shard.entities.remove(entity.id, entity)) {
      return;
    }
    ids--;
    if (shard.entities.isEmpty() && shard.onVacated != null) {
      shard.onVacated.run();
      shard.onVacated = null;
    }
    if (shard.entities.isEmpty() && shard.closed) {
      release(shard);
    }
  }

  private void refuseWaiting(
      Entity<C> entity, Predicate<? super C> which, Refusal reason, Cause cause) {
    for (int left = entity.waiting == null ? 0 : entity.waiting.size(); left > 0; left--) {
      C call = entity.waiting.remove();
      if (which.test(call)) {
        entity.onRemoved(call);
        entity.shard.effects.refuse(call, reason, cause);
      } else {
        entity.waiting.add(call);
      }
    }
    entity.waiting = entity.waiting == null || entity.waiting.isEmpty() ? null : entity.waiting;
  }

  private void refuseOpen(Entity<C> entity, Refusal reason, Cause cause) {
    if (entity.open != null) {
      entity.open.forEach(call -> entity.shard.effects.refuse(call, reason, cause));
      entity.open = null;
    }
  }

  // Queries

  public synchronized EntityCounts counts() {
    return new EntityCounts(starts - stops, starts, stops, failures);
  }

  /** How many ids have failed to start since the latest successful start. */
  synchronized long failingIds() {
    return failedInARow;
  }

  synchronized boolean hasStartedAny() {
    return startedAny;
  }

  /** How many ids take memory. */
  public synchronized int size() {
    return ids;
  }

  public synchronized List<Instance> instances(Shard<C> shard) {
    return shard.entities.values().stream()
        .map(entity -> entity.instance)
        .filter(Objects::nonNull)
        .toList();
  }

  public synchronized State stateOf(Shard<C> shard, String id) {
    Entity<C> entity = shard.entities.get(id);
    if (entity == null) {
      return new State(Status.NOT_EXIST, Optional.empty());
    }
    Status status =
        switch (entity.phase) {
          case ASLEEP -> entity.backOff == null ? Status.INITIALIZING : Status.FAILED;
          case STARTING -> Status.INITIALIZING;
          case RUNNING -> Status.RUNNING;
          case STOPPING -> entity.backOff == null ? Status.STOPPING : Status.FAILED;
        };
    return new State(status, Optional.ofNullable(entity.backOff).map(BackOff::cause));
  }
}
