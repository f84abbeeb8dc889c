package dev.vertxmesh.host.state;

import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Exit.ExitEvidence.Memory;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.process.LaunchedProcess.ProcessExit;
import java.util.List;

/**
 * What the end of a process means for the ranks that run in it.
 *
 * @param status of those ranks
 * @param message why, in a sentence
 */
public record ExitClassifier(Status status, String message) {

  private static final int KILL = 9;

  /** The end of a process that was {@code asked} to end is no failure, whatever the code. */
  static ExitClassifier of(Exit exit, ExitEvidence found, boolean asked) {
    String how = exit.signal().isPresent() ? "was " + exit : exit.toString();
    if (asked) {
      return new ExitClassifier(Status.STOPPED, found.who() + " was asked to stop and " + how);
    }
    Status status = exit.isClean() ? Status.STOPPED : Status.FAILED;
    return new ExitClassifier(status, found.who() + " " + how + found.aside());
  }

  /**
   * Whether lack of memory ended a process, as far as that can be told.
   *
   * @param output its last lines
   * @param signalled whether its host sent it a signal: then its end is no sign of a lack of memory
   * @param lacked whether the kernel killed a process of its control group for lack of memory
   */
  public static Memory memory(Exit exit, List<String> output, boolean signalled, boolean lacked) {
    if (exit.code() == ProcessExit.OUT_OF_MEMORY && ProcessExit.saysOutOfMemory(output)) {
      return Memory.RAN_OUT;
    }
    boolean killed = exit.signal().orElse(0) == KILL && !signalled;
    return killed && lacked ? Memory.PROBABLY_KILLED : Memory.NO_SIGN;
  }
}
