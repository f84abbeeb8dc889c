package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.BeforeUpdateMessages.LatestRun;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import java.time.Duration;
import java.util.Optional;

/** The internal messages by which hosts and controllers carry out a deployment. */
public final class ServiceControl {

  /** The id of the deployment that creates a service. */
  public static final String FIRST_DEPLOYMENT = "first";

  private ServiceControl() {}

  /**
   * Host → controller of a service's procs. Answered with the {@link ServiceState} once that is
   * settled, or after the long-poll timeout {@code patience}.
   *
   * @param deployment the id of the deployment to wait for; absent to wait for all
   */
  public record ServiceQuery(
      String mesh, Optional<String> deployment, @JsonProperty("patience-ms") Duration patience) {

    public ServiceQuery {
      patience = Checks.orElse(patience, Duration.ZERO);
    }
  }

  /**
   * The desired state of a service.
   *
   * @param version the number of the version in {@code spec}
   * @param uniform whether all replicas have that version
   * @param known whether the service has stored the deployment that was asked for
   * @param settled whether that deployment has finished; if the query named none, whether a new one
   *     may begin
   * @param failure why that deployment has not succeeded
   * @param rolledBack whether the update of a deployment that has failed was rolled back
   * @param beforeUpdate the latest before-update run that was assigned to a host
   */
  public record ServiceState(
      SpawnMesh spec,
      long generation,
      int version,
      boolean uniform,
      boolean stopped,
      boolean known,
      boolean settled,
      Optional<String> failure,
      Optional<Boolean> rolledBack,
      Optional<LatestRun> beforeUpdate) {

    /** The state of a service of which only the stored specification is known. */
    public static ServiceState atRest(SpawnMesh spec) {
      return new ServiceState(
          spec,
          0,
          0,
          true,
          false,
          false,
          true,
          Optional.empty(),
          Optional.empty(),
          Optional.empty());
    }
  }

  /**
   * Host → controller of a service's procs: store this deployment. It is not accepted if the
   * generation or the version has changed, and may be repeated.
   *
   * @param update absent if the version stays
   */
  public record ApplyService(
      String mesh,
      String id,
      long generation,
      int version,
      Optional<RollMesh> update,
      UpdateOrder updateOrder,
      int replicas)
      implements Order {

    public ApplyService {
      id = Checks.line("id", id);
      updateOrder = Checks.require("update-order", updateOrder);
      replicas = Checks.atLeast(0, "replicas", replicas);
    }
  }

  /**
   * Controller of a service's procs → controller of its actors: converge on this desired state.
   *
   * @param epoch of the proc mesh; with {@code takeovers} and {@code sequence} it orders requests
   * @param exists false if the actor mesh is to stop
   * @param stopped the ranks that must not run
   */
  public record FollowService(
      String mesh,
      long epoch,
      long takeovers,
      long sequence,
      boolean exists,
      int replicas,
      Ranks stopped,
      String reason,
      @JsonProperty("stop-deadline-ms") Duration stopDeadline,
      @JsonProperty("patience-ms") Duration patience) {}

  /** The reply to {@link FollowService}. The request is repeated until its state is reached. */
  public record Followed(boolean reached) {}
}
