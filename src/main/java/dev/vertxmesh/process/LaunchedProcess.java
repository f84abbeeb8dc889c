package dev.vertxmesh.process;

import dev.vertxmesh.model.Exit;
import dev.vertxmesh.process.ProcessGroup.Signal;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.runtime.Contexts;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process that was started, with all that it started: its process group, and programs in sessions
 * of their own. When it ends, the rest is ended too. Callable from any thread; futures complete and
 * handlers run on the launcher's context.
 */
public final class LaunchedProcess {

  /**
   * How long after an unexpected end its traces are removed: that takes the processors which those
   * who are told of the end need first.
   */
  public static final Duration TIDY_AFTER = Duration.ofMillis(25);

  private static final Pattern ADDRESS_IN_USE =
      Pattern.compile("(?i)address (is )?already in use|port (is )?already in use");
  private static final Logger LOG = LoggerFactory.getLogger(LaunchedProcess.class);
  private static final int LINES_IN_ERRORS = 20;
  private static final Duration OLD = Duration.ofDays(1);

  /** How long to wait for the last messages of the process. */
  private static final Duration LAST_WORDS_LIMIT = Duration.ofMillis(250);

  private final Context context;
  private final LaunchPlan plan;
  private final Process process;
  private final boolean leadsGroup;
  private final ProcessIdentity identity;
  private final ControlSocketServer.Connection connection;
  private final Path pidFile;
  private final LogTail out;
  private final LogTail err;
  private final CgroupMemory memory;

  private final Promise<ProcessExit> remains = Promise.promise();
  private final Promise<Exit> ended = Promise.promise();
  private final Promise<EndedBy> gone = Promise.promise();
  private final AtomicBoolean isEnding = new AtomicBoolean();
  private final CountDownLatch hurry = new CountDownLatch(1);
  private final AtomicReference<EndedBy> endedBy = new AtomicReference<>();
  private volatile EndedBy strongest = EndedBy.ITSELF;
  private volatile boolean isGone;
  private volatile boolean isReleased;
  private volatile Optional<Instant> endedAt = Optional.empty();

  /** How long it may take to go after KILL. */
  Duration killLimit = Duration.ofSeconds(10);

  /** How a process ended: the strongest means that its host had used by then. */
  public enum EndedBy {
    /** It ended without a signal from its host. */
    ITSELF,
    /** Its host had asked it to end. */
    TERM,
    /** Its host had forced it to end. */
    KILL
  }

  /**
   * What was found just after the end of a process.
   *
   * @param output its last lines, the newest last, as {@link #tail} gives them: as many as its plan
   *     says, and at least those that an error quotes
   * @param crashReport the report of its crash, if it left one
   * @param lackedMemory whether the kernel killed a process of its control group, probably this
   *     one, for lack of memory, as far as that can be read
   */
  public record ProcessExit(
      Exit exit, List<String> output, Optional<Path> crashReport, boolean lackedMemory) {

    /** The exit code of a JVM with {@code -XX:+ExitOnOutOfMemoryError}; others may use it too. */
    public static final int OUT_OF_MEMORY = 3;

    /** Whether the output has the line that such a JVM writes before it exits. */
    public static boolean saysOutOfMemory(List<String> output) {
      return output.stream()
          .anyMatch(line -> line.startsWith("Terminating due to java.lang.OutOfMemoryError"));
    }

    public List<String> lastLines(int most) {
      return output.subList(Math.max(0, output.size() - most), output.size());
    }

    /** What to do, if the output tells that; else "". */
    public String advice() {
      return sharedPort(System.getenv(), output);
    }
  }

  LaunchedProcess(
      Context context,
      LaunchPlan plan,
      Process process,
      boolean leadsGroup,
      ProcessIdentity identity,
      ControlSocketServer.Connection connection,
      Path pidFile,
      LogTail out,
      LogTail err,
      CgroupMemory memory) {
    this.context = context;
    this.plan = plan;
    this.process = process;
    this.leadsGroup = leadsGroup;
    this.identity = identity;
    this.connection = connection;
    this.pidFile = pidFile;
    this.out = out;
    this.err = err;
    this.memory = memory;
  }

  /** Begins to wait for its end and for READY; once. A process that was launched does so. */
  public void watch() {
    daemon("mesh-watch-", this::awaitExit);
    if (!plan.readyTimeout().isZero()) {
      StartProgress progress = new StartProgress(plan.readyTimeout());
      long timer =
          context
              .owner()
              .setPeriodic(
                  Math.max(1, progress.period().toMillis()),
                  due ->
                      context
                          .executeBlocking(this::work, false)
                          .onSuccess(
                              work -> {
                                if (!progress.mayGoOn(work)) {
                                  notReadyInTime();
                                }
                              }));
      ready().onComplete(known -> context.owner().cancelTimer(timer));
    }
  }

  /** Leaves the process to a later run of the host: this JVM no longer reacts to its exit. */
  public void release() {
    isReleased = true;
  }

  public ProcessIdentity identity() {
    return identity;
  }

  public String name() {
    return plan.name();
  }

  /** The process id; another process may have it later. */
  public long pid() {
    return process.pid();
  }

  /** When the process was started, by the clock of its host at that time. */
  public Instant startedAt() {
    return identity.startedAt();
  }

  public Optional<Instant> endedAt() {
    return endedAt;
  }

  /** How it ended; known once {@link #ended()} is complete. */
  public EndedBy endedBy() {
    endedBy.compareAndSet(null, strongest);
    return endedBy.get();
  }

  /** When its last heartbeat came, by the wall clock; empty if none came. */
  public Optional<Instant> lastSeenAt() {
    if (!connection.isAttached()) {
      return Optional.empty();
    }
    Instant read = Instant.now().minusNanos(System.nanoTime() - lastBeat());
    // A heartbeat can be read after the exit, but was sent before it.
    return endedAt
        .map(exit -> exit.minusMillis(1))
        .filter(read::isAfter)
        .or(() -> Optional.of(read));
  }

  /**
   * The text of the process's READY. Fails with a {@link LaunchException} that names the process,
   * how it ended and its last output, if it ends before; or if the plan's ready timeout passes, up
   * to three times as long if it still computes: the process then runs, and the caller must {@link
   * #end} it.
   */
  public Future<String> ready() {
    return connection.ready().future();
  }

  /**
   * The exit of the process. Succeeds once it has ended, for whatever reason, and all its messages
   * on the control socket were delivered.
   */
  public Future<Exit> ended() {
    return ended.future();
  }

  /** What it left behind; completes just before {@link #ended()}. */
  public Future<ProcessExit> remains() {
    return remains.future();
  }

  /** How it ended, once it and all that it started have ended, and {@link #ended()} is complete. */
  Future<EndedBy> gone() {
    return gone.future();
  }

  /**
   * Sets the handler of the process's messages, except HELLO and BEAT. Up to 100 messages wait for
   * the first handler; older ones are lost.
   */
  public void onMessage(Handler<ControlMessage> handler) {
    context.runOnContext(now -> connection.handler(handler));
  }

  /** Sends a message to the process; fails if its control socket is not open. */
  public Future<Void> send(ControlMessage message) {
    return Contexts.on(context, () -> connection.send(message));
  }

  /**
   * When the last BEAT came, or the connection, or the start, in terms of {@link
   * System#nanoTime()}. If the launcher's context is late, so is this.
   */
  public long lastBeat() {
    return connection.lastBeat();
  }

  /**
   * Ends the process and all that it started: TERM, the grace, KILL. A second call gives the same
   * future, and changes nothing unless the first has failed.
   *
   * @param grace how long after TERM until KILL; zero sends KILL at once
   * @return how the process ended, once all have ended and {@link #ended()} is complete; fails with
   *     a {@link LaunchException} if they outlast KILL by 10 s
   */
  public Future<EndedBy> end(Duration grace) {
    return end(Duration.ZERO, grace);
  }

  private Future<EndedBy> end(Duration pause, Duration grace) {
    if (isEnding.compareAndSet(false, true)) {
      try {
        daemon(
            "mesh-end-",
            () -> {
              ProcessGroup.await(() -> false, pause, hurry);
              performEnd(grace);
            });
      } catch (OutOfMemoryError noThread) {
        endAlone(noThread);
      }
    }
    return gone.future().compose(by -> ended.future().map(by));
  }

  /** Ends them by KILL at once, also within the grace of an {@link #end} under way. */
  public Future<EndedBy> kill() {
    hurry.countDown();
    return end(Duration.ZERO);
  }

  /**
   * Sends a signal to the process and its group, as any user could: an end by it counts as a
   * failure.
   *
   * @return whether there was a group to send it to
   */
  public Future<Boolean> signal(Signal signal) {
    return context.executeBlocking(
        () -> leadsGroup && !isGone() && ProcessGroup.signal(pid(), signal));
  }

  /**
   * The last lines that this process wrote to stdout and stderr, without those that do not help,
   * see {@link LogTail}. Reads at most the last 256 KiB of each; lines above 4 KiB are cut and
   * marked.
   */
  public Future<List<String>> tail(int lines) {
    return context.executeBlocking(() -> LogTail.lastOfBoth(lines, out, err), false);
  }

  /**
   * Keeps cleaners of old files, which many systems have for {@code /tmp}, from its logs and its
   * pid file: touches those that are a day old. Blocks.
   */
  public void touchFiles() {
    long now = System.currentTimeMillis();
    for (Path path : List.of(out.file(), err.file(), pidFile)) {
      File file = path.toFile();
      if (file.lastModified() < now - OLD.toMillis() && !file.setLastModified(now)) {
        LOG.debug("{} is gone", file);
      }
    }
  }

  private void awaitExit() {
    Exit exit;
    try {
      exit = new Exit(process.waitFor());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    if (isReleased) {
      return;
    }
    endedAt = Optional.of(Instant.now());
    endedBy();
    ProcessExit left = examine(exit);
    if (!tell(() -> afterLastWords(() -> exited(left)))) {
      endRest(Duration.ZERO);
    }
  }

  /** The end is reported also if its evidence cannot be read. */
  private ProcessExit examine(Exit exit) {
    try {
      return new ProcessExit(
          exit,
          LogTail.lastOfBoth(Math.max(LINES_IN_ERRORS, plan.tailLines()), out, err),
          Optional.of(plan.crashReport()).filter(Files::exists),
          exit.code() == ProcessGroup.KILLED && memory.explainsEnd());
    } catch (RuntimeException unreadable) {
      LOG.warn("Cannot read the exit details of '{}' (pid {})", name(), pid(), unreadable);
      return new ProcessExit(exit, List.of(), Optional.empty(), false);
    }
  }

  private void afterLastWords(Runnable next) {
    if (!connection.isOpen()) {
      next.run();
      return;
    }
    long timer = context.owner().setTimer(LAST_WORDS_LIMIT.toMillis(), late -> connection.detach());
    connection
        .closed()
        .onComplete(
            closed -> {
              context.owner().cancelTimer(timer);
              next.run();
            });
  }

  private void exited(ProcessExit left) {
    String output = lastOutput(left.lastLines(LINES_IN_ERRORS));
    String message =
        "'%s' (pid %s) exited before it was ready: %s%s"
            .formatted(name(), pid(), left.exit(), output);
    connection.ready().tryFail(new LaunchException(message));
    remains.complete(left);
    ended.complete(left.exit());
    endRest(TIDY_AFTER);
  }

  private void endRest(Duration pause) {
    end(pause, Duration.ZERO).onFailure(left -> LOG.warn("{}", left.getMessage()));
  }

  /** How much it has done: its CPU time, and a second for each byte that it has written. */
  private Duration work() {
    long bytes = out.file().toFile().length() + err.file().toFile().length();
    return process.info().totalCpuDuration().orElse(Duration.ZERO).plusSeconds(bytes);
  }

  /** Decides how long to wait for a process to get ready: on a busy machine it needs longer. */
  static final class StartProgress {
    private static final int LOOKS = 3;

    /** So many times its timeout a start may take at most. */
    private static final int PATIENCE = 3;

    /** What part of the time a process computes that only waits. */
    private static final int IDLE_SHARE = 100;

    private final Duration period;
    private Duration before = Duration.ZERO;
    private int looks;
    private int idle;

    StartProgress(Duration timeout) {
      period = timeout.dividedBy(LOOKS);
    }

    Duration period() {
      return period;
    }

    /** Whether to wait on for a process that has done so much by now. */
    boolean mayGoOn(Duration work) {
      looks++;
      idle = work.minus(before).compareTo(period.dividedBy(IDLE_SHARE)) > 0 ? 0 : idle + 1;
      before = work;
      return looks < LOOKS || (idle < LOOKS - 1 && looks < LOOKS * PATIENCE);
    }
  }

  private void notReadyInTime() {
    tail(LINES_IN_ERRORS)
        .otherwise(List.of())
        .onSuccess(
            tail -> {
              String message =
                  "'%s' (pid %s) was not ready within %s, on %s%s"
                      .formatted(
                          name(),
                          pid(),
                          DurationText.spoken(plan.readyTimeout()),
                          load(),
                          lastOutput(tail));
              connection.ready().tryFail(new LaunchException(message));
            });
  }

  private static String load() {
    OperatingSystemMXBean machine = ManagementFactory.getOperatingSystemMXBean();
    return String.format(
        Locale.ROOT,
        "a machine with a load of %.1f for %s processors",
        machine.getSystemLoadAverage(),
        machine.getAvailableProcessors());
  }

  private static String lastOutput(List<String> tail) {
    return tail.isEmpty()
        ? "; it wrote nothing"
        : "; its last output: "
            + String.join(System.lineSeparator(), tail)
            + sharedPort(System.getenv(), tail);
  }

  /** An agent that listens at a fixed port lets one JVM of a machine start. */
  static String sharedPort(Map<String, String> environment, List<String> tail) {
    if (tail.stream().noneMatch(line -> ADDRESS_IN_USE.matcher(line).find())) {
      return "";
    }
    String options =
        Stream.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
            .filter(name -> environment.getOrDefault(name, "").matches("(?s).*(agent|port).*"))
            .findFirst()
            .map(name -> name + ", which every process inherits")
            .orElse("its JVM options");
    return "; an agent at a fixed port lets only one JVM start. Give it port 0 in " + options;
  }

  private void performEnd(Duration grace) {
    try {
      if (!isGone() && !grace.isZero() && hurry.getCount() > 0) {
        signalAll(Signal.TERM);
      }
      if (!ProcessGroup.await(this::isGone, grace, hurry)) {
        signalAll(Signal.KILL);
        if (!ProcessGroup.await(this::isGone, killLimit, new CountDownLatch(1))) {
          throw new LaunchException(
              ("'%s' (pid %s) or one of its child processes still exists %s after KILL:"
                      + " it may be in uninterruptible sleep")
                  .formatted(name(), pid(), DurationText.spoken(killLimit)));
        }
      }
      tell(() -> gone.tryComplete(endedBy()));
    } catch (RuntimeException | OutOfMemoryError failure) {
      endAlone(failure);
    }
  }

  /**
   * Ends the process itself by KILL, which needs neither a thread nor a file. What it started is
   * ended by the next call, which comes with the end of the process at the latest.
   */
  private void endAlone(Throwable failure) {
    Runnable over =
        () -> {
          isEnding.set(false);
          if (ended.future().isComplete() || failure instanceof LaunchException) {
            gone.tryFail(failure);
          }
        };
    if (!tell(over)) {
      over.run();
    }
    if (process.isAlive()) {
      strongest = EndedBy.KILL;
    }
    process.destroyForcibly();
  }

  /**
   * Whether the process and all that it started are gone. After that they get no signal any more,
   * because their pids may belong to other processes.
   */
  private boolean isGone() {
    isGone =
        isGone
            || (!process.isAlive()
                && !(leadsGroup && ProcessGroup.isAlive(pid()))
                && ProcessGroup.carrying(identity.token()).isEmpty());
    return isGone;
  }

  /**
   * The process itself gets the signal by itself too: just after its start it leads no group yet.
   */
  private void signalAll(Signal signal) {
    boolean force = signal == Signal.KILL;
    if (process.isAlive()) {
      strongest = force ? EndedBy.KILL : EndedBy.TERM;
    }
    List<Long> outside = ProcessGroup.carrying(identity.token());
    outside.remove(pid());
    if (leadsGroup) {
      outside.removeAll(ProcessGroup.members(pid()));
      if (!outside.isEmpty()) {
        LOG.info(
            "Terminating programs that '{}' started in sessions of their own: {}", name(), outside);
      }
    }
    boolean sent = leadsGroup && ProcessGroup.signal(pid(), signal);
    outside.forEach(pid -> ProcessGroup.end(pid, force));
    if (force) {
      process.destroyForcibly();
    } else if (!sent) {
      process.destroy();
    }
  }

  private void daemon(String prefix, Runnable work) {
    ControlSocket.daemon(prefix + name(), work).start();
  }

  /** Runs it on the context; false if the Vert.x is closed, and nothing waits for it any more. */
  private boolean tell(Runnable report) {
    try {
      context.runOnContext(now -> report.run());
      return true;
    } catch (RejectedExecutionException vertxIsClosed) {
      return false;
    }
  }
}
