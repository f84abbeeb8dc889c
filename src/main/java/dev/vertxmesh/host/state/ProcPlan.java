package dev.vertxmesh.host.state;

import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.runtime.process.LaunchPlan;
import java.time.Duration;
import java.util.Optional;

/**
 * A proc that a controller has asked this host to start.
 *
 * @param version a description of its classes; empty if it uses only the host's
 */
public record ProcPlan(String id, SpawnProcs request, int rank, String version, LaunchPlan launch) {

  public String mesh() {
    return request.mesh();
  }

  public long epoch() {
    return request.epoch();
  }

  public long incarnation() {
    return request.incarnation();
  }

  /** Whether the host starts it by itself, in place of a replica that has failed. */
  public boolean isStandIn() {
    return request.standIn().isPresent();
  }

  public boolean fastFailover() {
    return request.fastFailover().orElse(false);
  }

  public Optional<Duration> startTimeout() {
    return request.service().flatMap(OptionTable.START_TIMEOUT::of);
  }

  public Optional<Duration> stopTimeout() {
    return request.service().flatMap(OptionTable.STOP_TIMEOUT::of);
  }

  /** Describes the rank, as in "rank 3 of procs". */
  public String place() {
    return "rank " + rank + " of " + mesh();
  }
}
