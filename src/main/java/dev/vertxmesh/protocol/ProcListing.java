package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.model.reconciler.Observed.Target;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Proc mesh controller → actor mesh controller: on which proc the actors of each rank belong. It is
 * the answer to a {@link Query}, and is sent as {@code follow-procs} while procs are replaced.
 *
 * @param takeovers the controller's failover count; with {@code sequence} it orders the listings of
 *     a mesh
 * @param terminated whether the mesh is stopping or has stopped
 * @param procs by rank
 * @param service present for the procs of a service
 */
public record ProcListing(
    String mesh,
    long epoch,
    long takeovers,
    long sequence,
    boolean terminated,
    List<Proc> procs,
    Optional<Service> service) {

  /** The state and settings of a service that its actor mesh needs. */
  public record Service(
      boolean stopped, @JsonProperty("start-timeout-ms") Optional<Duration> startTimeout) {}

  /** Lists procs that do not belong to a service. */
  public ProcListing(
      String mesh,
      long epoch,
      long takeovers,
      long sequence,
      boolean terminated,
      List<Proc> procs) {
    this(mesh, epoch, takeovers, sequence, terminated, procs, Optional.empty());
  }

  /** One rank, and the nodes on which procs of it may be running. */
  public record Proc(Target target, List<String> nodes) {}

  /**
   * Asks for the listing. The answer waits up to {@code patience} for a newer listing than the
   * given one.
   */
  public record Query(
      String mesh, long takeovers, long sequence, @JsonProperty("patience-ms") Duration patience) {}

  /**
   * The answer to {@code follow-procs}, in ranks of the proc mesh.
   *
   * @param busy the ranks whose actors have not all arrived on the listed proc
   * @param faults the listed procs on which actors have failed
   * @param minHealthy of the actor mesh
   */
  public record Progress(
      Ranks busy,
      List<Fault> faults,
      boolean startFirst,
      @JsonProperty("min-healthy-ms") Optional<Duration> minHealthy) {

    /** The progress of stop-first actors. */
    public static Progress of(Ranks busy, List<Fault> faults) {
      return new Progress(busy, faults, false, Optional.empty());
    }
  }

  public boolean isAfter(long otherTakeovers, long otherSequence) {
    return takeovers == otherTakeovers ? sequence > otherSequence : takeovers > otherTakeovers;
  }
}
