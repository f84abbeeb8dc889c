package dev.vertxmesh.runtime.process;

import dev.vertxmesh.protocol.ReplicaMessages.Exited;
import dev.vertxmesh.runtime.process.LaunchedProcess.ProcessExit;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A process that an earlier run of this host launched. It is not a child of this JVM, so the kernel
 * reports neither its exit nor its exit code: its control socket closes, and its Java agent leaves
 * an {@link ExitReport}. Every method may block.
 */
final class AdoptedProcess extends Process {

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final int ABORTED = 128 + 6;

  private final ProcessIdentity identity;
  private final Path crashReport;
  private final Supplier<List<String>> output;
  private final Consumer<Exited> onExit;
  private final CountDownLatch disconnected = new CountDownLatch(1);
  private volatile boolean alive;

  /**
   * Adopts the process, which may have exited already.
   *
   * @param output reads its last lines
   * @param onExit receives the exit details before {@link #waitFor()} returns
   */
  AdoptedProcess(
      ProcessIdentity identity,
      Path crashReport,
      Supplier<List<String>> output,
      Consumer<Exited> onExit) {
    this.identity = identity;
    this.crashReport = crashReport;
    this.output = output;
    this.onExit = onExit;
    this.alive = identity.isRunning();
  }

  /** Notes that the control socket has closed, which means that the process is about to exit. */
  void onDisconnected() {
    disconnected.countDown();
  }

  @Override
  public long pid() {
    return identity.pid();
  }

  @Override
  public boolean isAlive() {
    if (alive && !identity.hasPid()) {
      alive = false;
    }
    return alive;
  }

  @Override
  public int waitFor() throws InterruptedException {
    while (isAlive()) {
      if (disconnected.await(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        ProcessGroup.await(() -> !isAlive(), CHECK_INTERVAL, new CountDownLatch(1));
      }
    }
    Exited exited = exited();
    onExit.accept(exited);
    return exited.code();
  }

  @Override
  public int exitValue() {
    if (isAlive()) {
      throw new IllegalThreadStateException("process " + pid() + " has not exited");
    }
    return exited().code();
  }

  private Exited exited() {
    return ExitReport.of(identity).read().orElseGet(this::inferExit);
  }

  /**
   * Infers an exit that was not reported. A JVM cannot write a report when it runs out of memory,
   * crashes or is killed.
   */
  private Exited inferExit() {
    if (ProcessExit.reportsOutOfMemory(output.get())) {
      return new Exited(ProcessExit.OUT_OF_MEMORY, Optional.empty(), Optional.empty());
    }
    if (Files.exists(crashReport)) {
      return new Exited(ABORTED, Optional.empty(), Optional.empty());
    }
    String caveat = "the signal is inferred, because this adopted process reported no exit";
    return new Exited(ProcessGroup.KILLED, Optional.empty(), Optional.of(caveat));
  }

  @Override
  public ProcessHandle.Info info() {
    return ProcessHandle.of(pid()).orElseThrow().info();
  }

  @Override
  public void destroy() {
    signal(false);
  }

  @Override
  public Process destroyForcibly() {
    signal(true);
    return this;
  }

  private void signal(boolean force) {
    if (isAlive()) {
      ProcessGroup.terminate(pid(), force);
    }
  }

  @Override
  public OutputStream getOutputStream() {
    return OutputStream.nullOutputStream();
  }

  @Override
  public InputStream getInputStream() {
    return InputStream.nullInputStream();
  }

  @Override
  public InputStream getErrorStream() {
    return InputStream.nullInputStream();
  }
}
