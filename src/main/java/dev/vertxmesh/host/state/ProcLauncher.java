package dev.vertxmesh.host.state;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/** Starts and stops the processes of procs, and records each change in {@link Procs}. */
public interface ProcLauncher {

  void start(LaunchedProc proc);

  /** Shuts the procs down gracefully, and returns how many of them have exited. */
  Future<Integer> stopProcs(List<LaunchedProc> procs, String reason, Duration deadline);

  /** Kills the proc, and completes once it has exited. */
  Future<Void> kill(LaunchedProc proc, String reason);
}
