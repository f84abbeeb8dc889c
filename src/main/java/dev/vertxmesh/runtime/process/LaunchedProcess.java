package dev.vertxmesh.runtime.process;

import dev.vertxmesh.model.Exit;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.runtime.process.ProcessGroup.Signal;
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
 * A launched process and its descendants: its process group, and programs that it started in
 * separate sessions. When the process exits, its descendants are killed. Thread-safe; futures
 * complete and handlers run on the launcher's context.
 */
public final class LaunchedProcess {

  /**
   * The delay between an unexpected exit and the cleanup, which would otherwise compete for CPU
   * with the handling of the failure.
   */
  public static final Duration CLEANUP_DELAY = Duration.ofMillis(25);

  private static final Pattern ADDRESS_IN_USE =
      Pattern.compile("(?i)address (is )?already in use|port (is )?already in use");
  private static final Logger LOG = LoggerFactory.getLogger(LaunchedProcess.class);
  private static final int LINES_IN_ERRORS = 20;
  private static final Duration TOUCH_AFTER = Duration.ofDays(1);

  /** How long to wait for the last messages of the process. */
  private static final Duration FINAL_MESSAGES_TIMEOUT = Duration.ofMillis(250);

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

  private final Promise<ProcessExit> exitDetails = Promise.promise();
  private final Promise<Exit> ended = Promise.promise();
  private final Promise<EndedBy> gone = Promise.promise();
  private final AtomicBoolean isTerminating = new AtomicBoolean();
  private final CountDownLatch skipGrace = new CountDownLatch(1);
  private final AtomicReference<EndedBy> endedBy = new AtomicReference<>();
  private volatile EndedBy strongestSignal = EndedBy.ITSELF;
  private volatile boolean isGone;
  private volatile boolean isReleased;
  private volatile Optional<Instant> endedAt = Optional.empty();

  /** How long to wait for the exit after SIGKILL. */
  Duration killLimit = Duration.ofSeconds(10);

  /** The strongest signal that the host had sent when a process exited. */
  public enum EndedBy {
    /** The process exited without a signal from its host. */
    ITSELF,
    /** The host had sent SIGTERM. */
    TERM,
    /** The host had sent SIGKILL. */
    KILL
  }

  /**
   * The evidence collected just after a process has exited.
   *
   * @param output its last lines, as returned by {@link #tail}: as many as its plan specifies, and
   *     at least as many as an error message quotes
   * @param crashReport the report of its crash, if it left one
   * @param lackedMemory whether the OOM killer is known to have killed a process in its cgroup,
   *     probably this one
   */
  public record ProcessExit(
      Exit exit, List<String> output, Optional<Path> crashReport, boolean lackedMemory) {

    /** The exit code of a JVM with {@code -XX:+ExitOnOutOfMemoryError}; others may use it too. */
    public static final int OUT_OF_MEMORY = 3;

    /** Whether the output has the line that such a JVM writes before it exits. */
    public static boolean reportsOutOfMemory(List<String> output) {
      return output.stream()
          .anyMatch(line -> line.startsWith("Terminating due to java.lang.OutOfMemoryError"));
    }

    public List<String> lastLines(int maxLines) {
      return output.subList(Math.max(0, output.size() - maxLines), output.size());
    }

    /** Returns a remedy if the output shows a known problem, or an empty string. */
    public String advice() {
      return portConflictAdvice(System.getenv(), output);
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

  /**
   * Starts watching for READY and for the exit. Call it once for an adopted process; a launched one
   * is already watched.
   */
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
                      Blocking.run(context, this::work)
                          .onSuccess(
                              work -> {
                                if (!progress.shouldKeepWaiting(work)) {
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

  /** The process id, which may be reused after the exit. */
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

  /**
   * The strongest signal sent before the exit. Call it only after {@link #ended()} has completed.
   */
  public EndedBy endedBy() {
    endedBy.compareAndSet(null, strongestSignal);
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
   * Completes with the text of the READY message. Fails with a {@link LaunchException} that
   * includes the last output if the process exits first, or if the plan's ready timeout expires. A
   * process that is making progress gets up to three times that timeout. After a timeout the
   * process is still running, and the caller must {@link #terminate} it.
   */
  public Future<String> ready() {
    return connection.ready().future();
  }

  /**
   * The exit of the process. Succeeds once it has exited, for whatever reason, and all its messages
   * on the control socket were delivered.
   */
  public Future<Exit> ended() {
    return ended.future();
  }

  /** The evidence of the exit. Completes just before {@link #ended()}. */
  public Future<ProcessExit> exitDetails() {
    return exitDetails.future();
  }

  /**
   * Completes with the strongest signal sent, once the process and all its descendants have exited.
   */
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
   * The {@link System#nanoTime()} of the last heartbeat, or else of the connection or the launch.
   * It lags if the launcher's context is busy.
   */
  public long lastBeat() {
    return connection.lastBeat();
  }

  /**
   * Terminates the process and its descendants with SIGTERM, followed by SIGKILL after the grace
   * period. A second call has the same result, and no effect unless the first has failed.
   *
   * @param grace how long after TERM until KILL; zero sends KILL at once
   * @return the strongest signal sent, once all have exited and {@link #ended()} is complete; fails
   *     with a {@link LaunchException} if any is still alive 10 s after SIGKILL
   */
  public Future<EndedBy> terminate(Duration grace) {
    return terminate(Duration.ZERO, grace);
  }

  private Future<EndedBy> terminate(Duration pause, Duration grace) {
    if (isTerminating.compareAndSet(false, true)) {
      try {
        daemon(
            "mesh-end-",
            () -> {
              ProcessGroup.await(() -> false, pause, skipGrace);
              terminateAll(grace);
            });
      } catch (OutOfMemoryError noThread) {
        killProcessOnly(noThread);
      }
    }
    return gone.future().compose(by -> ended.future().map(by));
  }

  /**
   * Sends SIGKILL to the process and its descendants, even during the grace period of {@link
   * #terminate}.
   */
  public Future<EndedBy> kill() {
    skipGrace.countDown();
    return terminate(Duration.ZERO);
  }

  /**
   * Signals the process group as an outside user would, so a resulting exit counts as a failure.
   *
   * @return whether there was a group to send it to
   */
  public Future<Boolean> signal(Signal signal) {
    return Blocking.inOrder(
        context, () -> leadsGroup && !isGone() && ProcessGroup.signal(pid(), signal));
  }

  /**
   * The last lines that this process wrote to stdout and stderr, without JVM noise (see {@link
   * LogTail}). Reads at most the last 256 KiB of each; lines above 4 KiB are truncated and marked.
   */
  public Future<List<String>> tail(int lines) {
    return Blocking.run(context, () -> LogTail.lastOfBoth(lines, out, err));
  }

  /**
   * Touches the logs and the pid file once they are a day old, so that tmp cleaners do not delete
   * them. Blocks.
   */
  public void touchFiles() {
    long now = System.currentTimeMillis();
    for (Path path : List.of(out.file(), err.file(), pidFile)) {
      File file = path.toFile();
      if (file.lastModified() < now - TOUCH_AFTER.toMillis() && !file.setLastModified(now)) {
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
    ProcessExit details = examine(exit);
    if (!tryRunOnContext(() -> afterFinalMessages(() -> exited(details)))) {
      killDescendants(Duration.ZERO);
    }
  }

  /** Collects the evidence. The exit is reported even if that fails. */
  private ProcessExit examine(Exit exit) {
    try {
      return new ProcessExit(
          exit,
          LogTail.lastOfBoth(Math.max(LINES_IN_ERRORS, plan.tailLines()), out, err),
          Optional.of(plan.crashReport()).filter(Files::exists),
          exit.code() == ProcessGroup.KILLED && memory.claimOomKill());
    } catch (RuntimeException unreadable) {
      LOG.warn("Cannot read the exit details of '{}' (pid {})", name(), pid(), unreadable);
      return new ProcessExit(exit, List.of(), Optional.empty(), false);
    }
  }

  private void afterFinalMessages(Runnable next) {
    if (!connection.isOpen()) {
      next.run();
      return;
    }
    long timer =
        context.owner().setTimer(FINAL_MESSAGES_TIMEOUT.toMillis(), late -> connection.detach());
    connection
        .closed()
        .onComplete(
            closed -> {
              context.owner().cancelTimer(timer);
              next.run();
            });
  }

  private void exited(ProcessExit details) {
    String output = lastOutput(details.lastLines(LINES_IN_ERRORS));
    String message =
        "'%s' (pid %s) exited before it was ready: %s%s"
            .formatted(name(), pid(), details.exit(), output);
    connection.ready().tryFail(new LaunchException(message));
    exitDetails.complete(details);
    ended.complete(details.exit());
    killDescendants(CLEANUP_DELAY);
  }

  private void killDescendants(Duration pause) {
    terminate(pause, Duration.ZERO).onFailure(details -> LOG.warn("{}", details.getMessage()));
  }

  /** Measures progress as CPU time, plus one second for each byte of output. */
  private Duration work() {
    long bytes = out.file().toFile().length() + err.file().toFile().length();
    return process.info().totalCpuDuration().orElse(Duration.ZERO).plusSeconds(bytes);
  }

  /** Decides how long to wait for a process to get ready: on a busy machine it needs longer. */
  static final class StartProgress {
    private static final int CHECKS_PER_TIMEOUT = 3;

    /** The maximum duration of a start, as a multiple of its timeout. */
    private static final int MAX_TIMEOUT_FACTOR = 3;

    /** A process is idle if its CPU time in a period is at most the period divided by this. */
    private static final int IDLE_DIVISOR = 100;

    private final Duration period;
    private Duration before = Duration.ZERO;
    private int checks;
    private int idle;

    StartProgress(Duration timeout) {
      period = timeout.dividedBy(CHECKS_PER_TIMEOUT);
    }

    Duration period() {
      return period;
    }

    /** Whether to keep waiting, given the total progress of the process so far. */
    boolean shouldKeepWaiting(Duration work) {
      checks++;
      idle = work.minus(before).compareTo(period.dividedBy(IDLE_DIVISOR)) > 0 ? 0 : idle + 1;
      before = work;
      return checks < CHECKS_PER_TIMEOUT
          || (idle < CHECKS_PER_TIMEOUT - 1 && checks < CHECKS_PER_TIMEOUT * MAX_TIMEOUT_FACTOR);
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
                          DurationText.formatForDisplay(plan.readyTimeout()),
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
            + portConflictAdvice(System.getenv(), tail);
  }

  /**
   * Returns advice for a port conflict: with an agent on a fixed port, only one JVM per machine can
   * start.
   */
  static String portConflictAdvice(Map<String, String> environment, List<String> tail) {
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

  private void terminateAll(Duration grace) {
    try {
      if (!isGone() && !grace.isZero() && skipGrace.getCount() > 0) {
        signalAll(Signal.TERM);
      }
      if (!ProcessGroup.await(this::isGone, grace, skipGrace)) {
        signalAll(Signal.KILL);
        if (!ProcessGroup.await(this::isGone, killLimit, new CountDownLatch(1))) {
          throw new LaunchException(
              ("'%s' (pid %s) or one of its child processes still exists %s after KILL:"
                      + " it may be in uninterruptible sleep")
                  .formatted(name(), pid(), DurationText.formatForDisplay(killLimit)));
        }
      }
      tryRunOnContext(() -> gone.tryComplete(endedBy()));
    } catch (RuntimeException | OutOfMemoryError failure) {
      killProcessOnly(failure);
    }
  }

  /**
   * Kills only the process itself, which needs no new thread or file descriptor. Its descendants
   * are terminated by the next attempt, at the latest when its exit is noticed.
   */
  private void killProcessOnly(Throwable failure) {
    Runnable finish =
        () -> {
          isTerminating.set(false);
          if (ended.future().isComplete() || failure instanceof LaunchException) {
            gone.tryFail(failure);
          }
        };
    if (!tryRunOnContext(finish)) {
      finish.run();
    }
    if (process.isAlive()) {
      strongestSignal = EndedBy.KILL;
    }
    process.destroyForcibly();
  }

  /**
   * Whether the process and its descendants have all exited. They must not be signalled afterwards,
   * because their pids may have been reused.
   */
  private boolean isGone() {
    isGone =
        isGone
            || (!process.isAlive()
                && !(leadsGroup && ProcessGroup.isAlive(pid()))
                && ProcessGroup.pidsWithToken(identity.token()).isEmpty());
    return isGone;
  }

  /**
   * Also signals the process directly, because it is not yet a group leader just after its start.
   */
  private void signalAll(Signal signal) {
    boolean force = signal == Signal.KILL;
    if (process.isAlive()) {
      strongestSignal = force ? EndedBy.KILL : EndedBy.TERM;
    }
    List<Long> outsideGroup = ProcessGroup.pidsWithToken(identity.token());
    outsideGroup.remove(pid());
    if (leadsGroup) {
      outsideGroup.removeAll(ProcessGroup.members(pid()));
      if (!outsideGroup.isEmpty()) {
        LOG.info(
            "Terminating programs that '{}' started in sessions of their own: {}",
            name(),
            outsideGroup);
      }
    }
    boolean sent = leadsGroup && ProcessGroup.signal(pid(), signal);
    outsideGroup.forEach(pid -> ProcessGroup.terminate(pid, force));
    if (force) {
      process.destroyForcibly();
    } else if (!sent) {
      process.destroy();
    }
  }

  private void daemon(String prefix, Runnable work) {
    ControlSocket.daemon(prefix + name(), work).start();
  }

  /**
   * Runs a task on the context. Returns false if Vert.x is closed, in which case no caller is
   * waiting.
   */
  private boolean tryRunOnContext(Runnable report) {
    try {
      context.runOnContext(now -> report.run());
      return true;
    } catch (RejectedExecutionException vertxIsClosed) {
      return false;
    }
  }
}
