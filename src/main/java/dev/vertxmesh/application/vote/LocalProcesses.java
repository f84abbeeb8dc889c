package dev.vertxmesh.application.vote;

import dev.vertxmesh.platform.machine.Processes;
import dev.vertxmesh.runtime.quorum.Voter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Notices the exit of voters that have the same IP address and process namespace as this one. An
 * exit counts only if the process was seen running before, because the system may hide processes.
 */
final class LocalProcesses {

  /** Two JVMs compute the start time of a process from different readings of the boot time. */
  private static final long START_TOLERANCE_MILLIS = 2_000;

  private static final String NAMESPACE = Processes.namespace();

  private final String machine;
  private final Map<Voter, Optional<ProcessHandle>> processes = new HashMap<>();

  LocalProcesses(String machine) {
    this.machine = machine;
  }

  /** Describes a process for {@link Voter#lock}. */
  static String identify(ProcessHandle process) {
    return process
        .info()
        .startInstant()
        .map(start -> process.pid() + " " + start.toEpochMilli() + " " + NAMESPACE)
        .orElse("");
  }

  /** Watches exactly these voters from now on. */
  void watch(List<Voter> voters) {
    processes.keySet().retainAll(voters);
    voters.forEach(voter -> processes.computeIfAbsent(voter, this::find));
  }

  private Optional<ProcessHandle> find(Voter voter) {
    String[] parts = voter.lock().split(" ", -1);
    if (!voter.machine().equals(machine) || parts.length != 3 || !parts[2].equals(NAMESPACE)) {
      return Optional.empty();
    }
    return ProcessHandle.of(Long.parseLong(parts[0]))
        .filter(process -> hasStartedAt(process, Long.parseLong(parts[1])));
  }

  private static boolean hasStartedAt(ProcessHandle process, long millis) {
    return process
        .info()
        .startInstant()
        .filter(start -> Math.abs(start.toEpochMilli() - millis) <= START_TOLERANCE_MILLIS)
        .isPresent();
  }

  boolean hasExited(Voter voter) {
    return processes
        .getOrDefault(voter, Optional.empty())
        .filter(process -> Processes.isGone(process.pid()))
        .isPresent();
  }
}
