package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Calculates the time that replicas need to finish their requests when their host is drained. */
public record StopDeadlines(Settings settings) {

  /**
   * Returns the longest stop deadline that a controller would use for any of these procs. Empty if
   * none is standalone or has a stop timeout; the host's deadline then suffices.
   */
  public Optional<Duration> longest(List<LaunchedProc> procs) {
    return procs.stream().flatMap(proc -> of(proc.plan()).stream()).max(Comparator.naturalOrder());
  }

  /** How much longer than usual it may take to stop all these procs. */
  public Duration extension(List<LaunchedProc> procs) {
    int concurrency = settings.get(MeshSettings.TERMINATE_CONCURRENCY);
    int rounds = (procs.size() + concurrency - 1) / concurrency;
    Duration untilKill = settings.get(MeshSettings.PROCESS_TERMINATE_TIMEOUT);
    return longest(procs)
        .map(deadline -> deadline.plus(untilKill).multipliedBy(rounds))
        .orElse(Duration.ZERO);
  }

  private Optional<Duration> of(ProcPlan plan) {
    return plan.stopTimeout()
        .map(Deadlines::stopDeadlineFor)
        .or(
            () ->
                plan.request().isStandalone()
                    ? Optional.of(settings.get(MeshSettings.PROC_STOP_MAX_IDLE))
                    : Optional.empty());
  }
}
