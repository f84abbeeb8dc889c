package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.VertxThreads;
import dev.vertxmesh.proc.watchdog.BlockedLoop.Actor;
import dev.vertxmesh.proc.watchdog.BlockedLoop.Notice;
import dev.vertxmesh.proc.watchdog.BlockingTasks.Overdue;
import dev.vertxmesh.proc.watchdog.Pings.Verdict;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.SlowStarts;
import dev.vertxmesh.service.serving.LoopWatch;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.MeshSettings.HangAction;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.slf4j.Logger;

/**
 * Finds the threads that actors block. A plain thread pings each event loop and worker context of
 * an actor or its children, four times per hang timeout, and looks for overdue blocking tasks. If
 * that thread is late itself, the whole JVM was frozen, and nothing is reported.
 *
 * <p>Costs one task per event loop or worker context and ping: with 10,000 worker actors and a
 * timeout of 1 s, 40,000 tasks a second.
 */
public final class EventLoopMonitor implements AutoCloseable {

  private static final Logger LOG = StderrLogging.logger(EventLoopMonitor.class);

  private static final Duration DEFAULT_WORKER_LIMIT =
      Duration.ofNanos(VertxOptions.DEFAULT_MAX_WORKER_EXECUTE_TIME);

  private final Vertx vertx;
  private final Ticker ticker;
  private final Duration timeout;
  private final Optional<Duration> explicitTimeout;
  private final LocalHealth.Limits limits;
  private final String proc;
  private final String startLimit;
  private final boolean terminatesProc;
  private final BiConsumer<String, HangReport> reporter;
  private final WatchThreads threads = new WatchThreads();

  /** Measures how long handlers block the event loops, even below the hang timeout. */
  private final LoopWatch holds;

  private volatile List<Thread> blockedEventLoops = List.of();

  // Guarded by this.
  private final Map<Executor, Loop> loops = new HashMap<>();
  private final Map<Executor, Integer> verticleCounts = new HashMap<>();
  private final Set<Assignments> spawns = new LinkedHashSet<>();
  private final Map<Context, Context> actorsOfChildren = new HashMap<>();
  private boolean watchesShortBlocks;

  // Confined to the pinging thread.
  private Map<Context, Overdue> overdueTasks = Map.of();
  private Optional<Duration> nextCheck = Optional.empty();

  /**
   * Creates a monitor that is not started yet.
   *
   * @param reporter sends a report to a controller; called on the pinging thread
   * @param recorders finds the recorder of the time for which a context blocks its event loop
   */
  public EventLoopMonitor(
      Vertx vertx,
      Ticker ticker,
      Settings settings,
      String proc,
      BiConsumer<String, HangReport> reporter,
      Function<Context, Optional<Recorder>> recorders) {
    this.vertx = vertx;
    this.ticker = ticker;
    this.timeout = settings.get(MeshSettings.HANG_TIMEOUT);
    this.explicitTimeout =
        settings.explicit().containsKey(MeshSettings.HANG_TIMEOUT.name())
            ? Optional.of(timeout)
            : Optional.empty();
    this.limits = LocalHealth.Limits.of(settings);
    this.terminatesProc = settings.get(MeshSettings.HANG_ACTION) == HangAction.END_PROC;
    this.proc = proc;
    this.startLimit = SlowStarts.describeLimit(settings);
    this.reporter = reporter;
    this.holds =
        new LoopWatch(
            loop -> Threads.contextOf(loop).flatMap(recorders), Duration.ZERO, (loop, stack) -> {});
  }

  private boolean isOff() {
    return timeout.isZero();
  }

  public void start() {
    if (!isOff()) {
      LocalHealth localHealth = new LocalHealth(limits.lateAtMost(Pings.interval(timeout)));
      threads.start("mesh-event-loop-monitor", () -> checkAll(localHealth));
    }
  }

  /** Also records short blocks from now on, at the cost of a dozen polls a second. */
  public synchronized void watchHolds() {
    if (!watchesShortBlocks) {
      watchesShortBlocks = true;
      threads.start("mesh-loop-watch", holds::poll);
    }
  }

  /**
   * How long the actors of {@code owner} have been blocking an event loop; empty unless it exceeds
   * a second.
   */
  public Optional<Duration> blocked(Recorder owner) {
    return holds.blocked(owner);
  }

  @Override
  public void close() {
    threads.close();
  }

  /**
   * Prepares to watch the actors of {@code spawn}.
   *
   * @param onHang called on the pinging thread when a rank has failed because it blocks its thread
   */
  public Assignments assignments(
      SpawnActors spawn, IntFunction<Subject> subjects, BiConsumer<Integer, MeshEvent> onHang) {
    return new Assignments(spawn, subjects, onHang);
  }

  /** Keeps the next deployment off the blocked event loops, where it could not start. */
  public void avoidBlockedLoops() {
    List<Thread> blocked = blockedEventLoops;
    if (!blocked.isEmpty()) {
      VertxThreads.skipEventLoops(vertx, blocked);
    }
  }

  /** Watches a child verticle until it is undeployed. */
  public void watchChild(Context child, Context actor) {
    if (!isOff()) {
      synchronized (this) {
        actorsOfChildren.put(child, actor);
        watch(child, Optional.empty());
      }
      CloseHooks.onClose(child, () -> unwatchChild(child));
    }
  }

  private synchronized void unwatchChild(Context child) {
    actorsOfChildren.remove(child);
    unwatch(child);
  }

  /**
   * Watches the loop of a verticle that is starting.
   *
   * @param workerLimit how long a handler outside the event loops may run before its actor fails;
   *     without one, such a handler only causes a warning
   */
  private void watch(Context context, Optional<Duration> workerLimit) {
    Optional<Duration> limit = context.isEventLoopContext() ? Optional.of(timeout) : workerLimit;
    Executor key = Contexts.executorOf(context);
    if (verticleCounts.merge(key, 1, Integer::sum) == 1) {
      loops.put(
          key, new Loop(ticker, context, limit.orElseGet(this::warningLimit), limit.isPresent()));
    }
  }

  private Duration warningLimit() {
    return Threads.maxExecuteTime(Thread.currentThread())
        .or(() -> explicitTimeout)
        .orElse(DEFAULT_WORKER_LIMIT);
  }

  private void unwatch(Context context) {
    Executor key = Contexts.executorOf(context);
    if (verticleCounts.merge(key, -1, Integer::sum) == 0) {
      verticleCounts.remove(key);
      loops.remove(key);
    }
  }

  private Duration checkAll(LocalHealth localHealth) {
    Duration now = ticker.now();
    nextCheck.ifPresent(
        time ->
            LocalHealthMonitor.log(
                LOG,
                "event loop monitor of " + proc,
                localHealth,
                localHealth.timer(now.minus(time), now)));
    boolean locallyStalled = !localHealth.canDetectFailures(now);
    blockedEventLoops = Threads.blockedEventLoops(Pings.interval(timeout));
    watched().forEach(loop -> check(loop, now, locallyStalled));
    if (!locallyStalled) {
      checkBlockingTasks();
    }
    nextCheck = Optional.of(ticker.now().plus(Pings.interval(timeout)));
    return Pings.interval(timeout);
  }

  private synchronized List<Loop> watched() {
    return List.copyOf(loops.values());
  }

  private void check(Loop loop, Duration now, boolean locallyStalled) {
    try {
      Verdict verdict = loop.check(now, locallyStalled);
      long delay = verdict.delay().toMillis();
      switch (verdict.finding()) {
        case NOTHING -> {}
        case LATE -> {
          if (loop.isEventLoop()) {
            LOG.warn("{}: {} was blocked for {} ms", proc, loop.name(), delay);
          }
        }
        case RECOVERED ->
            onRecovered(
                "%s answers again, after %s ms".formatted(loop.name(), delay), ranksOn(loop));
        case HANGS ->
            loop.confirmBlocked(now)
                .ifPresentOrElse(
                    thread -> onBlocked(loop, thread),
                    () ->
                        LOG.warn("{}: {} is {} ms behind with its work", proc, loop.name(), delay));
      }
    } catch (RuntimeException failure) {
      LOG.error("{}: cannot watch {}", proc, loop.name(), failure);
    }
  }

  private void onBlocked(Loop loop, Thread thread) {
    Map<WatchedSpawn, Ranks> ranks = ranksOn(loop);
    if (ranks.isEmpty()) {
      return;
    }
    Optional<Context> blocking = loop.blockingContext();
    if (blocking.flatMap(LocalActor::of).orElse(null) instanceof LocalActor.Part entity) {
      String since = " for more than " + loop.limit().toMillis() + " ms";
      TimeoutException evidence =
          new TimeoutException("it has blocked " + thread.getName() + since);
      evidence.setStackTrace(thread.getStackTrace());
      warn(
          BlockedLoop.by(entity.name(), thread.getName() + " is blocked" + since, evidence, ranks));
      entity.onHang(evidence);
      return;
    }
    BlockedLoop blocked = BlockedLoop.on(thread, blocking.map(actors()::get), ranks, loop.limit());
    if (blocked.blocker().filter(actor -> actor.spawn().mayBlock(actor.rank())).isPresent()) {
      LOG.warn("{}, which is still starting; {}", blocked.message(), startLimit);
      report(blocked.warnings(proc));
      return;
    }
    if (!loop.failsActor()) {
      warn(blocked);
      return;
    }
    LOG.warn("{}: {}", proc, blocked.message());
    report(blocked.notices(proc, terminatesProc && loop.isEventLoop()));
    blocked.blocker().ifPresent(actor -> actor.spawn().onHang(actor.rank(), blocked.timeout()));
  }

  /**
   * Reports overdue blocking tasks. Vert.x lets a blocking task run for any time, so an overdue one
   * is only a warning.
   */
  private void checkBlockingTasks() {
    Map<Context, Overdue> before = overdueTasks;
    overdueTasks = Capability.THREADS.isAvailable() ? BlockingTasks.overdue() : Map.of();
    if (before.keySet().equals(overdueTasks.keySet())) {
      return;
    }
    actors()
        .forEach(
            (context, actor) -> {
              Overdue task = overdueTasks.get(context);
              if (task != null && !before.containsKey(context)) {
                warn(
                    BlockedLoop.on(
                        task.thread(), Optional.of(actor), actor.asRanks(), task.limit()));
              } else if (task == null && before.containsKey(context)) {
                String thread = before.get(context).thread().getName();
                onRecovered("the blocking task on " + thread + " has finished", actor.asRanks());
              }
            });
  }

  private void warn(BlockedLoop blocked) {
    LOG.warn("{}: {}", proc, blocked.message());
    report(blocked.warnings(proc));
  }

  private void onRecovered(String message, Map<WatchedSpawn, Ranks> ranks) {
    LOG.warn("{}: {}", proc, message);
    report(BlockedLoop.recovered(proc, message, ranks));
  }

  private void report(List<Notice> notices) {
    notices.forEach(notice -> reporter.accept(notice.controller(), notice.report()));
  }

  /** The actor of each watched context. This index is only built when something is blocked. */
  private synchronized Map<Context, Actor> actors() {
    Map<Context, Actor> actors = new LinkedHashMap<>();
    spawns.forEach(spawn -> spawn.addActors(actors));
    actorsOfChildren.forEach(
        (child, actor) -> {
          if (actors.containsKey(actor)) {
            actors.put(child, actors.get(actor));
          }
        });
    return actors;
  }

  /** The actors that run on {@code loop}, or that have a child there. */
  private synchronized Map<WatchedSpawn, Ranks> ranksOn(Loop loop) {
    Map<WatchedSpawn, Ranks.Builder> ranks = new LinkedHashMap<>();
    actors()
        .forEach(
            (context, actor) -> {
              if (loopOf(context) == loop) {
                ranks.computeIfAbsent(actor.spawn(), first -> Ranks.builder()).add(actor.rank());
              }
            });
    return build(ranks);
  }

  private Loop loopOf(Context context) {
    return loops.get(Contexts.executorOf(context));
  }

  private Optional<Actor> blockerOf(Loop loop) {
    return loop.context()
        .map(actors()::get)
        .or(
            () ->
                loop.thread()
                    .flatMap(
                        thread -> BlockedLoop.onlyActorIn(thread.getStackTrace(), ranksOn(loop))));
  }

  private static <K> Map<K, Ranks> build(Map<K, Ranks.Builder> builders) {
    Map<K, Ranks> built = new LinkedHashMap<>();
    builders.forEach((key, builder) -> built.put(key, builder.build()));
    return built;
  }

  /** The contexts of the actors of one spawn. Thread-safe: the monitor's lock guards it. */
  public final class Assignments implements WatchedSpawn {

    private final SpawnActors request;
    private final IntFunction<Subject> subjects;
    private final BiConsumer<Integer, MeshEvent> onHang;
    private final int first;
    private final Context[] contexts;
    private final BitSet stopping = new BitSet();
    private int assigned;
    private volatile Ranks started = Ranks.none();

    private Assignments(
        SpawnActors request, IntFunction<Subject> subjects, BiConsumer<Integer, MeshEvent> onHang) {
      this.request = request;
      this.subjects = subjects;
      this.onHang = onHang;
      this.first = request.ranks().first();
      this.contexts = new Context[isOff() ? 0 : request.ranks().size()];
    }

    @Override
    public SpawnActors request() {
      return request;
    }

    @Override
    public Subject subject(int rank) {
      return subjects.apply(rank);
    }

    /** Notes that {@code ranks} are running. Only the agent's context calls it. */
    public void started(Ranks ranks) {
      started = started.union(ranks);
    }

    @Override
    public boolean mayBlock(int rank) {
      return OfferKind.of(request.type()).isPresent() && !started.contains(rank);
    }

    @Override
    public void onHang(int rank, MeshEvent event) {
      onHang.accept(rank, event);
    }

    /**
     * Starts watching the actor of {@code rank}, which is about to start on {@code context}. Must
     * be called on that context's thread.
     */
    public void assign(int rank, Context context) {
      if (!isOff()) {
        synchronized (EventLoopMonitor.this) {
          watch(context, workerLimit());
          contexts[rank - first] = context;
          assigned++;
          spawns.add(this);
        }
      }
    }

    /**
     * Returns how long a handler outside the event loops may run. As in Vert.x, a virtual thread
     * has no limit by default.
     */
    private Optional<Duration> workerLimit() {
      Optional<Duration> poolLimit = Threads.maxExecuteTime(Thread.currentThread());
      return request.maxWorkerExecuteTime().or(() -> poolLimit.map(explicitTimeout::orElse));
    }

    public void stopping(int rank) {
      if (!isOff()) {
        synchronized (EventLoopMonitor.this) {
          stopping.set(rank - first);
        }
      }
    }

    public void release(Ranks ranks) {
      if (!isOff()) {
        synchronized (EventLoopMonitor.this) {
          ranks.stream().forEach(rank -> release(rank - first));
        }
      }
    }

    private void release(int index) {
      if (contexts[index] != null) {
        unwatch(contexts[index]);
        contexts[index] = null;
        if (--assigned == 0) {
          spawns.remove(this);
        }
      }
    }

    /**
     * Explains why {@code ranks} have not stopped.
     *
     * @return ranks by the actor that blocks their event loop, as in "blocked by rank 1 of scores";
     *     the key is empty for those that have begun to stop, or block the loop themselves
     */
    public Map<String, Ranks> blockers(Ranks ranks) {
      Map<Loop, Optional<Actor>> blocked = new HashMap<>();
      Map<String, Ranks.Builder> blockers = new LinkedHashMap<>();
      synchronized (EventLoopMonitor.this) {
        for (int rank : ranks.stream().toArray()) {
          boolean skipLookup = isOff() || stopping.get(rank - first);
          String text =
              Optional.ofNullable(skipLookup ? null : contexts[rank - first])
                  .filter(Context::isEventLoopContext)
                  .flatMap(
                      context ->
                          blocked.computeIfAbsent(
                              loopOf(context), EventLoopMonitor.this::blockerOf))
                  .filter(blocker -> !blocker.equals(new Actor(this, rank)))
                  .map(Actor::blockedBy)
                  .orElse("");
          blockers.computeIfAbsent(text, fresh -> Ranks.builder()).add(rank);
        }
      }
      return build(blockers);
    }

    private void addActors(Map<Context, Actor> actors) {
      for (int index = 0; index < contexts.length; index++) {
        if (contexts[index] != null) {
          actors.put(contexts[index], new Actor(this, first + index));
        }
      }
    }
  }
}
