package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import java.time.Duration;
import java.util.Optional;

/**
 * The internal messages by which a controller has one host run a service's before-update task, such
 * as a database migration.
 */
public final class BeforeUpdateMessages {

  private BeforeUpdateMessages() {}

  /**
   * Controller → host: report the state of a run, once it has finished or the long-poll timeout
   * {@code patience} has passed. It may be repeated: a host starts each run at most once.
   *
   * @param run the name of the run and of its log
   * @param start if present, the host starts the run, unless it already knows this run
   * @param cancel whether to abort it, or to prevent its start
   */
  public record RunQuery(
      String mesh,
      String run,
      Optional<Start> start,
      boolean cancel,
      @JsonProperty("patience-ms") Duration patience) {

    public RunQuery {
      NameRules.require("mesh", mesh);
      NameRules.require("run", run);
      patience = Checks.orElse(patience, Duration.ZERO);
    }
  }

  /**
   * The parameters for starting a run.
   *
   * @param hostStart the {@link RunState#hostStart} of the only host process that may run it
   * @param deadline when it is killed, by the {@link RunState#clock} of that process; a request
   *     that is delayed therefore gains no time
   */
  public record Start(String jar, ServiceDefinition service, long hostStart, long deadline) {

    public Start {
      if (!InternalNames.isUploadedJar(Checks.line("jar", jar))
          || OptionTable.BEFORE_UPDATE.of(Checks.require("service", service)).isEmpty()) {
        throw new IllegalArgumentException(
            "a run needs an uploaded jar, and a service with 'before-update'");
      }
    }
  }

  /** The progress of a run on one host. */
  public enum RunStatus {
    UNKNOWN,
    RUNNING,
    SUCCEEDED,
    FAILED
  }

  /**
   * Host → controller. A run has succeeded or failed only once its processes are gone.
   *
   * @param hostStart differs after each restart of the host, which forgets its runs
   * @param clock the host's monotonic clock, in milliseconds
   * @param failure why it has failed, with its last lines; empty otherwise
   */
  public record RunState(RunStatus status, long hostStart, long clock, String failure) {}

  /** The latest run of a service: its log has the name {@code run} on {@code host}. */
  public record LatestRun(String run, String host, boolean running) {}
}
