package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The messages that host agents and proc agents have in common. */
public final class AgentMessages {

  private AgentMessages() {}

  /**
   * Anyone → the host of a proc, or the proc's own agent: send a thread dump. Only a host can do
   * that while every event loop of the proc is blocked.
   */
  public record DumpThreads(String proc) {

    public DumpThreads {
      NameRules.require("proc", proc);
    }
  }

  /**
   * Anyone → agent: send the states of your ranks. From a controller, this also renews its lease.
   *
   * @param renewal the controller's lease; absent in messages from others
   * @param ended ranks that the answer leaves out, such as those known to have terminated; absent
   *     if there are none
   */
  public record GetStates(String mesh, Optional<Renewal> renewal, Optional<Ranks> ended) {

    /**
     * The renewal of a lease.
     *
     * @param controller the address of its holder; absent if that is {@link Addresses#controller}
     *     of the mesh
     * @param lease the duration, counted from receipt; zero never expires
     * @param keep for the procs of a service, as in {@link HostMessages.SpawnProcs}
     */
    public record Renewal(
        Optional<String> controller,
        long epoch,
        @JsonProperty("lease-ms") Duration lease,
        Optional<Boolean> keep) {

      public Renewal {
        lease = Checks.require("lease-ms", lease);
      }

      public Renewal(Optional<String> controller, long epoch, Duration lease) {
        this(controller, epoch, lease, Optional.empty());
      }

      public Renewal(long epoch, Duration lease) {
        this(Optional.empty(), epoch, lease);
      }

      public Renewal keeping(Optional<Boolean> startFirst) {
        return new Renewal(controller, epoch, lease, startFirst);
      }

      /** The lease that an agent grants. */
      public Duration effectiveLease() {
        return keep.orElse(false) ? ReplicaReview.KEPT_LEASE : lease;
      }

      /** The address of its holder, if this is a lease of {@code mesh}. */
      public String holder(String mesh) {
        return controller.orElseGet(() -> Addresses.controller(mesh));
      }
    }

    public GetStates {
      NameRules.require("mesh", mesh);
    }

    public GetStates(String mesh, Optional<Renewal> renewal) {
      this(mesh, renewal, Optional.empty());
    }
  }

  /**
   * Agent → controller: the states of ranks, when something changed or as an answer.
   *
   * @param epoch the epoch in which the ranks were started or taken over, which distinguishes
   *     meshes of the same name; absent if the agent does not know it
   * @param states the states of the ranks; an unsolicited report has only the changes
   * @param others from a host, additional procs of these ranks, which run or ran beside those in
   *     {@code states}; absent if there are none
   * @param unreleased from a proc, those stop-first ranks in {@code states} that have terminated,
   *     but are not undeployed yet; absent if there are none
   * @param casts from a proc, those terminated ranks in {@code states} whose casts it holds for
   *     their successors; absent if there are none
   */
  public record StateReport(
      String mesh,
      String agent,
      Optional<Long> epoch,
      boolean known,
      List<RankReport> states,
      Optional<List<RankReport>> others,
      Optional<Ranks> unreleased,
      Optional<Ranks> casts) {

    public StateReport {
      NameRules.require("mesh", mesh);
      agent = Checks.require("agent", agent);
      states = List.copyOf(Checks.orElse(states, List.of()));
    }

    /** A report in which no terminated instance is still deployed. */
    public StateReport(
        String mesh,
        String agent,
        Optional<Long> epoch,
        boolean known,
        List<RankReport> states,
        Optional<List<RankReport>> others) {
      this(mesh, agent, epoch, known, states, others, Optional.empty(), Optional.empty());
    }

    /** A report with one instance for each rank. */
    public StateReport(
        String mesh, String agent, Optional<Long> epoch, boolean known, List<RankReport> states) {
      this(mesh, agent, epoch, known, states, Optional.empty());
    }

    /** The states of all instances. */
    public List<RankReport> all() {
      return others
          .map(more -> Stream.concat(more.stream(), states.stream()).toList())
          .orElse(states);
    }

    /** A report of an agent that does not know the epoch. */
    public StateReport(String mesh, String agent, boolean known, List<RankReport> states) {
      this(mesh, agent, Optional.empty(), known, states);
    }

    /** Whether all instances have terminated, and have released their ranks. */
    public boolean isVacant() {
      return unreleased.orElseGet(Ranks::none).isEmpty()
          && all().stream().allMatch(one -> one.state().status().isTerminated());
    }

    /** Whether this report has the given epoch, or none. */
    public boolean isOf(long other) {
      return epoch.filter(own -> own != other).isEmpty();
    }

    /** Returns a copy without the given ranks. */
    public StateReport without(Ranks ranks) {
      return new StateReport(
          mesh,
          agent,
          epoch,
          known,
          without(states, ranks),
          others.map(all -> without(all, ranks)),
          unreleased,
          casts);
    }

    public StateReport withUnreleased(Ranks ranks) {
      return ranks.isEmpty()
          ? this
          : new StateReport(mesh, agent, epoch, known, states, others, Optional.of(ranks), casts);
    }

    public StateReport withCasts(Ranks ranks) {
      return ranks.isEmpty()
          ? this
          : new StateReport(
              mesh, agent, epoch, known, states, others, unreleased, Optional.of(ranks));
    }

    private static List<RankReport> without(List<RankReport> reports, Ranks ranks) {
      return reports.stream()
          .filter(report -> !ranks.containsAll(report.ranks()))
          .map(report -> new RankReport(report.ranks().minus(ranks), report.state()))
          .toList();
    }

    /** The answer of an agent that has no rank of {@code mesh}. */
    public static StateReport unknown(String mesh, String agent) {
      return new StateReport(mesh, agent, false, List.of());
    }
  }

  /**
   * Host agent → controller: migrate your ranks off this host's procs. Answered once they run
   * elsewhere, or immediately if they will not migrate.
   *
   * @param mesh the mesh of procs
   * @param deadline the time after which the host stops the remaining procs
   */
  public record LeaveHost(
      String mesh, String host, String reason, @JsonProperty("deadline-ms") Duration deadline) {

    /** The time that a drain adds to its deadline for the start of new procs. */
    public static final Duration START_ALLOWANCE = Duration.ofSeconds(20);

    /** How long actors may take to finish their requests. */
    public Duration stopDeadline() {
      return deadline.compareTo(START_ALLOWANCE) > 0 ? deadline.minus(START_ALLOWANCE) : deadline;
    }

    public LeaveHost {
      NameRules.require("mesh", mesh);
      host = Checks.require("host", host);
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
      deadline = Checks.require("deadline-ms", deadline);
    }
  }

  /**
   * Anyone → proc agent or host agent: stop all that runs there. A launched proc then exits, with
   * code 0 if no actor failed and 1 otherwise.
   *
   * @param moving from a host to its proc: whether the actors migrate to a replacement proc
   * @param serviceTimeouts to a host: the replicas of services get their own stop timeouts instead
   *     of the deadline
   * @param shutDown to a host: it shuts down after its reply, instead of accepting procs again
   */
  public record StopAll(
      String reason,
      @JsonProperty("deadline-ms") Duration deadline,
      Optional<Boolean> moving,
      @JsonProperty("service-timeouts") Optional<Boolean> serviceTimeouts,
      @JsonProperty("shut-down") Optional<Boolean> shutDown)
      implements Order {

    public StopAll(
        String reason,
        Duration deadline,
        Optional<Boolean> moving,
        Optional<Boolean> serviceTimeouts) {
      this(reason, deadline, moving, serviceTimeouts, Optional.empty());
    }

    public StopAll(String reason, Duration deadline, Optional<Boolean> moving) {
      this(reason, deadline, moving, Optional.empty());
    }

    public StopAll(String reason, Duration deadline) {
      this(reason, deadline, Optional.empty());
    }

    public StopAll {
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
      deadline = Checks.require("deadline-ms", deadline);
      shutDown = shutDown.filter(Boolean::booleanValue);
    }

    /** Creates the request that shuts a host down. */
    public static StopAll shuttingDown(String reason, Duration deadline) {
      return new StopAll(reason, deadline, Optional.empty(), Optional.empty(), Optional.of(true));
    }
  }

  /**
   * Controller → agent: stop these ranks. Answered at once; each termination is reported.
   *
   * @param ranks which of its ranks; ranks that the agent does not have are ignored
   * @param incarnation the one to stop, so that a late or duplicated request spares other
   *     instances; all if absent
   * @param moving for procs: whether their actors migrate to a replacement proc. For actors it is
   *     false if they restart on the same proc, true if they move between the JVMs of an
   *     application, and otherwise absent
   */
  public record StopRanks(
      String mesh,
      long epoch,
      Ranks ranks,
      String reason,
      @JsonProperty("deadline-ms") Duration deadline,
      Optional<Long> incarnation,
      Optional<Boolean> moving)
      implements Order {

    public StopRanks {
      NameRules.require("mesh", mesh);
      ranks = Checks.someRanks(ranks);
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
      deadline = Checks.require("deadline-ms", deadline);
    }

    /** Creates a request that stops every incarnation of the ranks. */
    public StopRanks(String mesh, long epoch, Ranks ranks, String reason, Duration deadline) {
      this(mesh, epoch, ranks, reason, deadline, Optional.empty(), Optional.empty());
    }

    /** Whether the successors of these actors will start on the same proc. */
    public boolean restartsInPlace() {
      return !moving.orElse(true);
    }

    /** Whether this request applies to an instance of the given epoch and incarnation. */
    public boolean covers(long instanceEpoch, long instanceIncarnation) {
      return instanceEpoch == epoch
          ? instanceIncarnation == incarnation.orElse(instanceIncarnation)
          : instanceEpoch < epoch;
    }
  }

  /**
   * Controller → agent: report the changes of this mesh to me. Answered with the present states.
   *
   * @param receiver the address for the reports; removed once it has no handler
   */
  public record StreamStates(String mesh, String receiver) {

    public StreamStates {
      NameRules.require("mesh", mesh);
      receiver = Checks.line("receiver", receiver);
    }
  }

  /**
   * Host agent or proc agent → sender of the request: a thread dump.
   *
   * @param lines the text: for each thread its state, its frames, and an empty line
   */
  public record ThreadDump(String proc, List<String> lines) {

    public ThreadDump {
      proc = Checks.require("proc", proc);
      lines = List.copyOf(Checks.orElse(lines, List.of()));
    }
  }

  /**
   * Anyone → agent: answer with the states of this mesh once all its ranks here have reached a
   * status, or one has terminated; refused once the timeout has passed.
   */
  public record WaitStatus(
      String mesh, Status status, @JsonProperty("timeout-ms") Duration timeout) {

    public WaitStatus {
      NameRules.require("mesh", mesh);
      status = Checks.require("status", status);
      timeout = Checks.require("timeout-ms", timeout);
    }
  }
}
