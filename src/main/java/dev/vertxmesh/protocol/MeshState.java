package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.model.verdict.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Controller → anyone: the state of the mesh.
 *
 * @param agents which agents run its ranks, and their addresses
 * @param status failed, stopped or running as a whole
 * @param message the reason, if the mesh is not running
 * @param statuses the statuses in rank order, with consecutive equal ones merged
 * @param outOfReach the ranks that are unreachable at present
 * @param stalled the ranks whose event loop is blocked at present
 * @param forced the ranks that were stopped by force: abandoned actors, and processes that needed a
 *     signal
 * @param stalls how many rounds of polls were late by a whole interval
 * @param failures the terminations so far, each with its ranks and its evidence, oldest first
 * @param forgotten how many older terminations are omitted, because of {@code mesh.evidence.max}
 *     and {@code mesh.evidence.retention}
 * @param roll the progress of a rolling update; absent if all ranks have the same version
 * @param desired the desired state; absent for an orphan
 * @param keyMapping how keys map to ranks; absent for the default
 * @param droppedCasts in the answer to a command, how many confirmed casts the actors of this mesh,
 *     or on these procs, have dropped while it ran; absent if none
 */
public record MeshState(
    String mesh,
    MeshKind kind,
    long epoch,
    Extent extent,
    List<Place> agents,
    Status status,
    String message,
    List<StatusRun> statuses,
    Ranks outOfReach,
    Ranks stalled,
    Ranks forced,
    int subscribers,
    long stalls,
    List<MeshEvent> failures,
    Long forgotten,
    Optional<LeaseStatus> lease,
    Optional<Restarts> restarts,
    Optional<Roll> roll,
    Optional<DesiredState> desired,
    Optional<KeyMapping> keyMapping,
    Optional<Long> droppedCasts) {

  /**
   * Ranks and the agent that holds them.
   *
   * @param agent the name of a host or the id of a proc
   */
  public record Place(String agent, String address, Ranks ranks) {}

  /** Neighbouring ranks of equal status. */
  public record StatusRun(Ranks ranks, Status status) {

    public StatusRun {
      ranks = Checks.someRanks(ranks);
      status = Checks.require("status", status);
    }
  }

  public MeshState {
    NameRules.require("mesh", mesh);
    kind = Checks.require("kind", kind);
    extent = Checks.require("extent", extent);
    status = Checks.require("status", status);
    message = Checks.orElse(message, "");
    statuses = List.copyOf(Checks.orElse(statuses, List.of()));
    outOfReach = Checks.orElse(outOfReach, Ranks.none());
    stalled = Checks.orElse(stalled, Ranks.none());
    forced = Checks.orElse(forced, Ranks.none());
    failures = List.copyOf(Checks.orElse(failures, List.of()));
    forgotten = Checks.orElse(forgotten, 0L);
    lease = Checks.orElse(lease, Optional.empty());
    restarts = Checks.orElse(restarts, Optional.empty());
    roll = Checks.orElse(roll, Optional.empty());
    desired = Checks.orElse(desired, Optional.empty());
    keyMapping = Checks.orElse(keyMapping, Optional.empty());
    droppedCasts = Checks.orElse(droppedCasts, Optional.empty());
  }

  /**
   * The desired state of a mesh, and how far the mesh has reached it.
   *
   * @param generation rises with each change of the desired state
   * @param ranks how many ranks should run
   * @param ready how many of them run
   * @param updated how many of them run the desired version
   * @param version the number of the desired version
   * @param waiting the ranks that are blocked, with the reason
   * @param versions the most recent versions, oldest first
   * @param unhealthy the replicas of a service that run but fail a liveness check; absent if none
   * @param unconfirmed the hosts that may still run stopped or replaced instances; absent if none
   * @param beforeUpdate the before-update of a service's latest deployment; absent if none has run
   */
  public record DesiredState(
      long generation,
      int ranks,
      int ready,
      int updated,
      int version,
      List<Waiting> waiting,
      List<VersionSummary> versions,
      Optional<List<Waiting>> unhealthy,
      Optional<List<Unconfirmed>> unconfirmed,
      Optional<BeforeUpdateRun> beforeUpdate) {

    public DesiredState {
      waiting = List.copyOf(Checks.orElse(waiting, List.of()));
      versions = List.copyOf(Checks.orElse(versions, List.of()));
    }
  }

  /**
   * A run of a service's before-update that has ended.
   *
   * @param run identifies the run within its service
   * @param failure absent if it has succeeded
   */
  public record BeforeUpdateRun(long run, Optional<String> failure) {}

  /**
   * Ranks whose stopped or replaced instances may still run, because their host is unreachable. In
   * a host mesh, it is an owned host that has not confirmed its shutdown.
   */
  public record Unconfirmed(String host, Ranks ranks) {}

  /** The hosts that have not confirmed the stop of some instances. */
  public List<Unconfirmed> unconfirmed() {
    return desired.flatMap(DesiredState::unconfirmed).orElse(List.of());
  }

  /** Ranks that cannot reach the desired state at present. */
  public record Waiting(Ranks ranks, String reason) {}

  /**
   * One version of a mesh.
   *
   * @param description its class path or verticle; never a configuration value
   * @param outcome "rolling", "current", "replaced", "rolled back" or "failed"
   * @param cause why it failed; empty otherwise
   * @param ranks the ranks that have this version
   * @param verdict how it compared with the version before it; absent if it was not compared
   * @param watch the remaining time in which a regression causes a rollback; absent if it is not
   *     watched
   * @param good true if a rollback can return to it; otherwise absent
   */
  public record VersionSummary(
      int number,
      String description,
      Instant createdAt,
      String outcome,
      String cause,
      Ranks ranks,
      Optional<Verdict> verdict,
      @JsonProperty("watch-ms") Optional<Duration> watch,
      Optional<Boolean> good) {}

  /**
   * The progress of an incomplete rolling update.
   *
   * @param moved the ranks that have the new version
   * @param left the ranks that do not have it
   * @param underWay whether the update is still in progress
   * @param message a readable summary, including the reason if the update has halted
   */
  public record Roll(Ranks moved, Ranks left, boolean underWay, String message) {

    public Roll {
      moved = Checks.orElse(moved, Ranks.none());
      left = Checks.orElse(left, Ranks.none());
      message = Checks.orElse(message, "");
    }
  }

  /**
   * The restart policy of a mesh, and its current state.
   *
   * @param recent how many restarts there were within the window of the policy
   * @param pending the ranks that are waiting to restart
   * @param backoff the back-off of {@code policy}, which is a field of its own in JSON
   */
  public record Restarts(
      Restart policy, int recent, Ranks pending, Optional<Restart.Backoff> backoff) {

    /** Takes the back-off from the policy. */
    public Restarts(Restart policy, int recent, Ranks pending) {
      this(policy, recent, pending, Optional.empty());
    }

    public Restarts {
      policy = RestartJson.merge(Checks.require("policy", policy), backoff);
      backoff = policy.backoff();
      pending = Checks.orElse(pending, Ranks.none());
    }
  }

  /** The ranks that are waiting to restart. */
  public Ranks restarting() {
    return restarts.map(Restarts::pending).orElseGet(Ranks::none);
  }

  public ValueMesh<Status> byRank() {
    return new ValueMesh<>(
        statuses.stream()
            .flatMap(run -> run.ranks().stream().mapToObj(rank -> run.status()))
            .toList());
  }

  /** The ranks that are running. */
  public Ranks running() {
    return statuses.stream()
        .filter(run -> run.status() == Status.RUNNING)
        .map(StatusRun::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  public Ranks left() {
    Ranks.Builder left = Ranks.builder();
    statuses.stream()
        .filter(run -> !run.status().isTerminated())
        .forEach(run -> left.addAll(run.ranks()));
    return left.build();
  }

  public Optional<MeshEvent> lastFailure() {
    return failures.stream()
        .filter(failure -> failure.isFailure())
        .reduce((earlier, later) -> later);
  }

  /**
   * The leases that a controller renews.
   *
   * @param lease how long one lasts after a renewal
   * @param expiresIn the time until the keepalive of an owned mesh expires, unless it is renewed
   */
  public record LeaseStatus(
      @JsonProperty("lease-ms") Duration lease,
      List<Left> left,
      @JsonProperty("expires-in-ms") Optional<Duration> expiresIn) {

    /**
     * The remaining lease of one agent.
     *
     * @param left a lower bound; zero if the agent may have stopped its ranks
     */
    public record Left(String agent, @JsonProperty("left-ms") Duration left) {

      public Left {
        agent = Checks.require("agent", agent);
        left = Checks.require("left-ms", left);
      }
    }

    public LeaseStatus {
      lease = Checks.require("lease-ms", lease);
      left = List.copyOf(Checks.orElse(left, List.of()));
    }
  }

  /** Returns a copy for the answer to a command during which that many casts were dropped. */
  public MeshState withDroppedCasts(long casts) {
    return casts == 0
        ? this
        : new MeshState(
            mesh,
            kind,
            epoch,
            extent,
            agents,
            status,
            message,
            statuses,
            outOfReach,
            stalled,
            forced,
            subscribers,
            stalls,
            failures,
            forgotten,
            lease,
            restarts,
            roll,
            desired,
            keyMapping,
            Optional.of(casts));
  }
}
