package dev.vertxmesh.host.state;

import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Exit.ExitEvidence.Memory;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.process.LaunchedProcess.ProcessExit;
import java.util.List;

/**
 * Maps the exit of a process to the status of its ranks.
 *
 * @param status the resulting status
 * @param message a sentence that explains it
 */
public record ExitClassifier(Status status, String message) {

  private static final int KILL = 9;

  /**
   * Classifies an exit. One that was {@code asked} for is not a failure, whatever the exit code.
   */
  static ExitClassifier of(Exit exit, ExitEvidence found, boolean asked) {
    String how = exit.signal().isPresent() ? "was " + exit : exit.toString();
    if (asked) {
      return new ExitClassifier(Status.STOPPED, found.who() + " was asked to stop and " + how);
    }
    Status status = exit.isClean() ? Status.STOPPED : Status.FAILED;
    return new ExitClassifier(status, found.who() + " " + how + found.aside());
  }

  /**
   * Determines, where possible, whether a process exited because it ran out of memory.
   *
   * @param output its last lines
   * @param signalled whether its host signalled it, in which case a kill does not indicate a lack
   *     of memory
   * @param oomKilled whether the OOM killer has killed a process in its cgroup
   */
  public static Memory memory(
      Exit exit, List<String> output, boolean signalled, boolean oomKilled) {
    if (exit.code() == ProcessExit.OUT_OF_MEMORY && ProcessExit.reportsOutOfMemory(output)) {
      return Memory.RAN_OUT;
    }
    boolean killed = exit.signal().orElse(0) == KILL && !signalled;
    return killed && oomKilled ? Memory.PROBABLY_KILLED : Memory.NO_SIGN;
  }
}
