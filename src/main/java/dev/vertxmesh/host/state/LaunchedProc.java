package dev.vertxmesh.host.state;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Exit.ExitEvidence.Memory;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.HostMessages.HostState.Proc.Usage;
import dev.vertxmesh.protocol.service.ServiceSecrets;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** One proc of this host, from the moment it is planned. Belongs to the agent's context. */
public final class LaunchedProc {

  private final ProcPlan plan;
  private final Promise<Void> launched = Promise.promise();
  private final Promise<Void> gone = Promise.promise();
  private final Promise<Void> settled = Promise.promise();
  private final Secrets secrets;
  private State state;
  private boolean launching;
  private boolean ready;
  private boolean registering;
  private boolean givenUp;
  private boolean moving;
  private boolean paired;
  private boolean successor;
  private Optional<LaunchedProcess> process = Optional.empty();
  private Optional<String> stopReason = Optional.empty();
  private Optional<String> finalMessage = Optional.empty();
  private Optional<Usage> usage = Optional.empty();
  private Optional<Replica> replica = Optional.empty();

  LaunchedProc(ProcPlan plan) {
    this.plan = plan;
    this.secrets =
        plan.request()
            .service()
            .map(service -> ServiceSecrets.of(plan.mesh(), service))
            .orElse(Secrets.NONE);
    this.state = State.starting(plan.id(), plan.rank(), plan.incarnation());
  }

  public ProcPlan plan() {
    return plan;
  }

  public String id() {
    return plan.id();
  }

  public State state() {
    return state;
  }

  /** The secrets to mask in any report about this proc. */
  public Secrets secrets() {
    return secrets;
  }

  void setState(State next) {
    state =
        next.with(
            end ->
                new MeshEvent(
                    end.mesh(),
                    end.ranks(),
                    end.kind(),
                    end.subject(),
                    end.status(),
                    end.cause().masked(secrets),
                    end.time(),
                    end.incarnation(),
                    end.next()));
  }

  /** Marks the launch as begun. Returns false if the proc is no longer wanted. */
  public boolean beginLaunch() {
    launching = !isGone();
    return launching;
  }

  /** Whether its process is running or being launched. */
  public boolean isLaunching() {
    return launching;
  }

  public void launched(LaunchedProcess started) {
    process = Optional.of(started);
    launched.tryComplete();
  }

  /** Completes once its process runs, or certainly never will. */
  public Future<Void> launched() {
    return launched.future();
  }

  public Optional<LaunchedProcess> process() {
    return process;
  }

  public void setReplica(Replica standIn) {
    replica = Optional.of(standIn);
  }

  /** Present once the process of a standalone replica runs. */
  public Optional<Replica> replica() {
    return replica;
  }

  /**
   * Waits for the proc's registration, which its start needs. A standalone replica serves without a
   * registry entry, so it ignores a failed write, and the host registers it again later.
   */
  public Future<?> afterRegistration(Future<?> written) {
    registering = true;
    return plan.request().isStandalone() ? written.otherwiseEmpty() : written;
  }

  /** Whether its process has become ready, even if a partition delays its registration. */
  public boolean hasBegunServing() {
    return ready || registering;
  }

  void becameReady() {
    ready = true;
    settled.tryComplete();
  }

  /** Completes once the proc is ready, or has exited without becoming ready. */
  public Future<Void> settled() {
    return settled.future();
  }

  public boolean isReady() {
    return ready;
  }

  public String reason() {
    return state
        .state()
        .event()
        .map(event -> event.cause().message())
        .orElseGet(() -> stopReason.orElse(ready ? "its process is ready" : "it will be launched"));
  }

  void recordStopReason(String reason) {
    stopReason = Optional.of(stopReason.orElse(reason));
  }

  /** The reason for the stop request, if there was one. */
  public Optional<String> stopReason() {
    return stopReason;
  }

  /** Whether the proc has neither exited nor been asked to stop. */
  public boolean isWanted() {
    return !isGone() && stopReason.isEmpty();
  }

  /** Whether its process has exited, even if that is not reported yet. */
  public boolean hasExited() {
    return isGone() || process.map(running -> running.ended().isComplete()).orElse(false);
  }

  public void recordFinalMessage(String text) {
    finalMessage = Optional.of(text);
  }

  public void recordUsage(Usage now) {
    usage = Optional.of(now);
  }

  /** Its recent resource usage; empty until the first measurement. */
  public Optional<Usage> usage() {
    return usage;
  }

  public void giveUp() {
    givenUp = true;
  }

  /** Whether the host is killing the proc, for example because it is unresponsive or fenced. */
  public boolean isGivenUp() {
    return givenUp;
  }

  /** Marks the proc as migrating: its host is stopping it, and it should restart elsewhere. */
  public void move() {
    moving = true;
  }

  public boolean isMoving() {
    return moving;
  }

  /** Marks the proc as running beside another proc of its rank, at the controller's request. */
  void pair() {
    paired = true;
  }

  boolean isPaired() {
    return paired;
  }

  /** Marks the proc as a successor: its predecessor, on any host, serves until this one runs. */
  public LaunchedProc asSuccessor() {
    successor = true;
    return this;
  }

  public boolean isSuccessor() {
    return successor;
  }

  public void markGone() {
    launched.tryComplete();
    gone.tryComplete();
    settled.tryComplete();
  }

  public boolean isGone() {
    return gone.future().isComplete();
  }

  /** Completes once its process has exited and that was reported. */
  public Future<Void> gone() {
    return gone.future();
  }

  /** Collects the evidence about its process, other than the exit code. */
  public ExitEvidence postMortem(
      String host, LaunchedProcess of, Memory memory, Optional<Path> crashReport) {
    return new ExitEvidence(
        of.pid(),
        host,
        memory,
        crashReport.map(Path::toString),
        finalMessage,
        of.startedAt(),
        of.lastSeenAt(),
        of.endedAt());
  }

  /** Collects the evidence about a process that is still running. */
  public ExitEvidence evidenceWhileRunning(String host) {
    return postMortem(host, process.orElseThrow(), Memory.NO_SIGN, Optional.empty());
  }

  /**
   * The state of a proc, and its possible changes. Each method returns the next state, or nothing
   * if the change is refused.
   *
   * @param state the state that is reported
   */
  public record State(String id, int rank, ResourceState state) {

    static State starting(String id, int rank, long incarnation) {
      return new State(id, rank, ResourceState.of(Status.INITIALIZING, incarnation, 1));
    }

    public RankReport report() {
      return new RankReport(Ranks.of(rank), state);
    }

    /** Whether a requested stop is in progress. */
    private boolean isStopRequested() {
      return state.status() == Status.STOPPING;
    }

    /** Changes to running or stopping. Refused if the proc is already past that status. */
    Optional<State> live(Status next) {
      return next(next, Optional.empty());
    }

    /** Records an exit, which is a failure unless it was requested or clean. */
    Optional<State> exited(Exit exit, List<String> output, ExitEvidence found, Instant now) {
      ExitClassifier verdict = ExitClassifier.of(exit, found, isStopRequested());
      Cause cause = Cause.exit(verdict.message(), exit, output).found(found);
      return terminated(verdict.status(), cause, now);
    }

    /** Records the completion of a stop. Refused if none was requested. */
    Optional<State> stopped(Cause cause, Instant now) {
      return isStopRequested() ? terminated(Status.STOPPED, cause, now) : Optional.empty();
    }

    /** Returns this terminal state, marked as a migration. */
    State moving() {
      return with(end -> end.followedBy(Next.MOVING));
    }

    private State with(UnaryOperator<MeshEvent> change) {
      Optional<MeshEvent> event = state.event().map(change);
      return new State(
          id,
          rank,
          new ResourceState(state.status(), state.incarnation(), state.generation(), event));
    }

    /**
     * Records that the proc never became ready or is unresponsive, as {@code cause} explains.
     *
     * @param failureStatus the new status, unless a stop was requested, in which case it is stopped
     */
    Optional<State> givenUp(Status failureStatus, Cause cause, Instant now) {
      String asked = "the process was asked to stop and failed: " + cause.message();
      return isStopRequested()
          ? terminated(Status.STOPPED, cause.says(asked), now)
          : terminated(failureStatus, cause, now);
    }

    private Optional<State> terminated(Status next, Cause cause, Instant now) {
      Subject subject = new Subject(Subject.Kind.PROC, "proc " + id);
      return next(next, Optional.of(MeshEvent.ended(subject, next, cause, now)));
    }

    private Optional<State> next(Status next, Optional<MeshEvent> event) {
      if (state.status().isTerminated() || next.compareTo(state.status()) <= 0) {
        return Optional.empty();
      }
      ResourceState changed =
          new ResourceState(next, state.incarnation(), state.generation() + 1, event);
      return Optional.of(new State(id, rank, changed));
    }
  }
}
