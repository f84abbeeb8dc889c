package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.proc.watchdog.BlockedLoop.Notice;
import dev.vertxmesh.proc.watchdog.Pings.Verdict;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.serving.LoopWatch;
import dev.vertxmesh.serving.Recorder;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.MeshSettings.HangAction;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.internal.ContextInternal;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.slf4j.Logger;

/**
 * Finds the event loops of this JVM that are blocked: a plain thread pings each that carries actors
 * at a quarter of the timeout. A worker context counts as blocked only while a thread works for it;
 * one that waits for a thread of the pool is logged. While the pinging thread is late itself, the
 * whole JVM was frozen, and no event loop is reported.
 *
 * <p>Costs one task per event loop or worker context and ping: with 10,000 worker actors and a
 * timeout of 1 s, 40,000 tasks a second.
 */
public final class EventLoopMonitor implements AutoCloseable {

  private static final Logger LOG = StderrLogging.logger(EventLoopMonitor.class);

  private final Ticker ticker;
  private final Duration timeout;
  private final LocalHealth.Limits limits;
  private final String proc;
  private final boolean endProc;
  private final BiConsumer<String, HangReport> reporter;
  private final Map<Object, Loop> loops = new HashMap<>();
  private final WatchThreads threads = new WatchThreads();
  private final LoopWatch holds;
  private boolean watchesHolds;

  /** When the pinging thread, to which this is confined, should run next. */
  private Optional<Duration> due = Optional.empty();

  /**
   * Creates a monitor that is not started yet.
   *
   * @param reporter sends a report to a controller; called on the pinging thread
   * @param recorders what records that a context holds its event loop
   */
  public EventLoopMonitor(
      Ticker ticker,
      Settings settings,
      String proc,
      BiConsumer<String, HangReport> reporter,
      Function<Context, Optional<Recorder>> recorders) {
    this.ticker = ticker;
    this.timeout = settings.get(MeshSettings.HANG_TIMEOUT);
    this.limits = LocalHealth.Limits.of(settings);
    this.endProc = settings.get(MeshSettings.HANG_ACTION) == HangAction.END_PROC;
    this.proc = proc;
    this.reporter = reporter;
    this.holds =
        new LoopWatch(
            loop -> contextOf(loop).flatMap(recorders), Duration.ZERO, (loop, stack) -> {});
  }

  private boolean isOff() {
    return timeout.isZero();
  }

  public void start() {
    if (!isOff()) {
      LocalHealth self = new LocalHealth(limits.lateAtMost(Pings.interval(timeout)));
      threads.start("mesh-event-loop-monitor", () -> lookAtAll(self));
    }
  }

  /** Records short holds too from now on, which takes a dozen polls a second. */
  public synchronized void watchHolds() {
    if (!watchesHolds) {
      watchesHolds = true;
      threads.start("mesh-loop-watch", holds::poll);
    }
  }

  /** For how long the actors of {@code owner} have held an event loop, if for over a second. */
  public Optional<Duration> blocked(Recorder owner) {
    return holds.blocked(owner);
  }

  @Override
  public void close() {
    threads.close();
  }

  /**
   * Which event loops will carry the actors of {@code spawn}.
   *
   * @param onHang called on the pinging thread when a rank has ended because it blocks its loop
   */
  public Assignments assignments(
      SpawnActors spawn, IntFunction<Subject> subjects, BiConsumer<Integer, MeshEvent> onHang) {
    return new Assignments(spawn, subjects, onHang);
  }

  /**
   * The context for which {@code thread} works at present, if that can be known. Vert.x shows it to
   * the thread itself only, so it is read from the field in which Vert.x 5 keeps it. It is true
   * only of a thread that is blocked, because the field is not guarded.
   */
  static Optional<Context> contextOf(Thread thread) {
    try {
      Field field = thread.getClass().getDeclaredField("context");
      field.setAccessible(true);
      return Optional.ofNullable((ContextInternal) field.get(thread)).map(ContextInternal::unwrap);
    } catch (ReflectiveOperationException | RuntimeException hidden) {
      return Optional.empty();
    }
  }

  /**
   * For how long {@code thread} has worked on its present task. Empty if it works for no context,
   * or Vert.x does not measure that.
   */
  private static Optional<Duration> taskTime(Thread thread) {
    try {
      long start = (long) thread.getClass().getMethod("startTime").invoke(thread);
      return start == 0
          ? Optional.empty()
          : Optional.of(Duration.ofNanos(System.nanoTime() - start));
    } catch (ReflectiveOperationException | RuntimeException hidden) {
      return Optional.empty();
    }
  }

  private Duration lookAtAll(LocalHealth self) {
    Duration now = ticker.now();
    due.ifPresent(
        time ->
            LocalHealthMonitor.log(
                LOG, "event loop monitor of " + proc, self, self.timer(now.minus(time), now)));
    boolean excused = !self.mayJudge(now);
    watched().forEach(loop -> look(loop, now, excused));
    due = Optional.of(ticker.now().plus(Pings.interval(timeout)));
    return Pings.interval(timeout);
  }

  private synchronized List<Loop> watched() {
    return List.copyOf(loops.values());
  }

  private void look(Loop loop, Duration now, boolean excused) {
    try {
      Verdict verdict = loop.look(now, excused);
      long silence = verdict.silence().toMillis();
      switch (verdict.finding()) {
        case NOTHING -> {}
        case LATE -> LOG.warn("{}: {} was blocked for {} ms", proc, loop.name(), silence);
        case BACK -> {
          String message = "%s answers again, after %s ms".formatted(loop.name(), silence);
          LOG.warn("{}: {}", proc, message);
          report(BlockedLoop.recovered(proc, message, loop.actors()));
        }
        case HANGS -> judge(loop, now, silence);
      }
    } catch (RuntimeException failure) {
      LOG.error("{}: cannot watch {}", proc, loop.name(), failure);
    }
  }

  /** Blocked is a thread that has not ended its present task: many short ones only take longer. */
  private void judge(Loop loop, Duration now, long silence) {
    Optional<Thread> thread = loop.thread();
    Duration task = thread.map(busy -> taskTime(busy).orElse(timeout)).orElse(Duration.ZERO);
    if (task.compareTo(timeout) < 0) {
      LOG.warn("{}: {} is {} ms behind with its work", proc, loop.name(), silence);
      loop.pings.behind(now.minus(task));
      return;
    }
    Map<Assignments, Ranks> actors = loop.actors();
    if (!actors.isEmpty()) {
      BlockedLoop blocked = BlockedLoop.on(thread.get(), actors, timeout);
      LOG.warn("{}: {}", proc, blocked.message());
      report(blocked.notices(proc, endProc && loop.eventLoop.isPresent()));
      blocked
          .blocker()
          .ifPresent(actor -> actor.spawn().onHang.accept(actor.rank(), blocked.timeout()));
    }
  }

  private void report(List<Notice> notices) {
    notices.forEach(notice -> reporter.accept(notice.controller(), notice.report()));
  }

  /**
   * Which event loops carry the actors of one spawn. Costs a reference for each actor. For any
   * thread; the monitor guards it.
   */
  public final class Assignments {

    private final SpawnActors spawn;
    private final IntFunction<Subject> subjects;
    private final BiConsumer<Integer, MeshEvent> onHang;
    private final int first;
    private final Loop[] assigned;
    private final BitSet stopping = new BitSet();

    private Assignments(
        SpawnActors spawn, IntFunction<Subject> subjects, BiConsumer<Integer, MeshEvent> onHang) {
      this.spawn = spawn;
      this.subjects = subjects;
      this.onHang = onHang;
      this.first = spawn.ranks().first();
      this.assigned = new Loop[isOff() ? 0 : spawn.ranks().size()];
    }

    SpawnActors spawn() {
      return spawn;
    }

    Subject subject(int rank) {
      return subjects.apply(rank);
    }

    /** The actor of that rank is about to start on {@code context}, on the present thread. */
    public void assign(int rank, Context context) {
      if (!isOff()) {
        synchronized (EventLoopMonitor.this) {
          Loop loop = loops.computeIfAbsent(Loop.key(context), key -> new Loop(key, context));
          loop.actors.merge(this, 1, Integer::sum);
          assigned[rank - first] = loop;
        }
      }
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
      Loop loop = assigned[index];
      if (loop != null) {
        assigned[index] = null;
        loop.actors.computeIfPresent(this, (same, count) -> count == 1 ? null : count - 1);
        if (loop.actors.isEmpty()) {
          loops.remove(loop.key, loop);
        }
      }
    }

    /**
     * Why {@code ranks}, which were to stop, have not.
     *
     * @return ranks by the actor that blocks their event loop, as in "blocked by rank 1 of scores";
     *     under an empty text those that have begun to stop, or block the loop themselves
     */
    public Map<String, Ranks> blockers(Ranks ranks) {
      Map<Loop, Optional<BlockedLoop.Actor>> blocked = new HashMap<>();
      Map<String, Ranks.Builder> blockers = new LinkedHashMap<>();
      synchronized (EventLoopMonitor.this) {
        for (int rank : ranks.stream().toArray()) {
          boolean hadTurn = isOff() || stopping.get(rank - first);
          String text =
              Optional.ofNullable(hadTurn ? null : assigned[rank - first])
                  .flatMap(loop -> blocked.computeIfAbsent(loop, Loop::blocker))
                  .filter(blocker -> blocker.spawn() != this || blocker.rank() != rank)
                  .map(BlockedLoop.Actor::holdsUp)
                  .orElse("");
          blockers.computeIfAbsent(text, fresh -> Ranks.builder()).add(rank);
        }
      }
      Map<String, Ranks> built = new LinkedHashMap<>();
      blockers.forEach((text, builder) -> built.put(text, builder.build()));
      return built;
    }

    /** Those that {@code loop} carries. Costs all ranks. */
    private Ranks on(Loop loop) {
      Ranks.Builder there = Ranks.builder();
      for (int index = 0; index < assigned.length; index++) {
        if (assigned[index] == loop) {
          there.add(first + index);
        }
      }
      return there.build();
    }
  }

  /** One event loop that carries actors, or one worker context. */
  private final class Loop {

    private final Object key;
    private final Executor executor;
    private final Optional<Thread> eventLoop;
    private final Pings pings = new Pings(timeout);
    private final AtomicReference<Duration> answer = new AtomicReference<>();

    /** How many actors of each spawn are there; guarded by the monitor. */
    private final Map<Assignments, Integer> actors = new LinkedHashMap<>();

    /** The loop of {@code context}, on whose thread this is called. */
    Loop(Object key, Context context) {
      boolean worker = key instanceof Context;
      this.key = key;
      this.executor =
          worker
              ? task -> context.runOnContext(turn -> task.run())
              : ((ContextInternal) context).nettyEventLoop();
      this.eventLoop = worker ? Optional.empty() : Optional.of(Thread.currentThread());
    }

    static Object key(Context context) {
      ContextInternal known = ((ContextInternal) context).unwrap();
      return known.isEventLoopContext() ? known.nettyEventLoop() : known;
    }

    String name() {
      return eventLoop.map(Thread::getName).orElse("a worker context");
    }

    Map<Assignments, Ranks> actors() {
      synchronized (EventLoopMonitor.this) {
        Map<Assignments, Ranks> present = new LinkedHashMap<>();
        actors.keySet().forEach(spawn -> present.put(spawn, spawn.on(this)));
        return present;
      }
    }

    Optional<BlockedLoop.Actor> blocker() {
      return eventLoop.flatMap(
          thread -> BlockedLoop.blocker(thread, thread.getStackTrace(), actors()));
    }

    /**
     * Checks whether it has answered, and pings it again if so.
     *
     * @param excused whether silence does not count, because this JVM was frozen
     */
    Verdict look(Duration now, boolean excused) {
      Duration answered = answer.getAndSet(null);
      if (answered == null && excused) {
        pings.excuse(now);
      }
      Verdict verdict = answered == null ? pings.look(now) : pings.answered(answered);
      if (pings.isPingDue()) {
        ping(now);
      }
      return verdict;
    }

    private void ping(Duration now) {
      try {
        executor.execute(() -> answer.set(ticker.now()));
        pings.pinged(now);
      } catch (RejectedExecutionException closed) {
        LOG.debug("{} accepts no more tasks: its Vertx is closed", name(), closed);
      }
    }

    /** The thread that works for it at present; a worker context may have none. */
    Optional<Thread> thread() {
      return eventLoop.or(
          () ->
              Thread.getAllStackTraces().keySet().stream()
                  .filter(busy -> contextOf(busy).filter(key::equals).isPresent())
                  .findFirst());
    }
  }
}
