package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A controller's observations of the cluster.
 *
 * @param reports the instance reports received since the last plan
 * @param lostNodes the nodes that have left the cluster or lost its quorum
 * @param noQuorum why nothing may be started; empty if this side of the cluster has quorum
 * @param takeover the state that is still unverified after a failover
 * @param hosts where procs, or directly placed actors, may run
 * @param drains the hosts that are being drained, by name
 * @param targets the member on which each block belongs; unused if the mesh starts procs
 * @param check the latest check of the actors on new instances
 * @param jitter a random number from -1 to 1
 * @param followers for a service, the progress of its actor mesh
 */
public record Observed(
    List<Report> reports,
    Set<String> lostNodes,
    Optional<String> noQuorum,
    Takeover takeover,
    Hosts hosts,
    Map<String, Drain> drains,
    List<Target> targets,
    Check check,
    double jitter,
    Followers followers) {

  /**
   * The generation and the replica count that the actor mesh of a service has reached.
   *
   * @param failure why the actor mesh cannot reach the desired state
   */
  public record Followers(long generation, int replicas, Optional<String> failure) {

    public static final Followers NONE = new Followers(0, 0, Optional.empty());
  }

  /**
   * The observed status of one incarnation of some ranks. {@code end} is present once they have
   * terminated.
   */
  public record Report(
      Ranks ranks,
      Member member,
      long incarnation,
      Status status,
      Optional<MeshEvent> end,
      Evidence evidence) {

    /**
     * Splits a report of a termination, so that the {@code unreleased} ranks, which are still being
     * undeployed, get a report with that evidence.
     */
    public List<Report> splitAt(Ranks unreleased) {
      if (!status.isTerminated() || !ranks.intersects(unreleased)) {
        return List.of(this);
      }
      Report held =
          new Report(
              ranks.intersect(unreleased), member, incarnation, status, end, Evidence.UNRELEASED);
      return held.ranks.equals(ranks)
          ? List.of(held)
          : List.of(
              held,
              new Report(ranks.minus(unreleased), member, incarnation, status, end, evidence));
    }
  }

  /** How much a report proves. */
  public enum Evidence {
    /** The member or its host has reported the status. */
    REPORTED,
    /**
     * As {@link #REPORTED}, but newer than the assignments, so an unknown instance really exists.
     */
    CURRENT,
    /** The actor has terminated, and its proc is still undeploying it. */
    UNRELEASED,
    /** The member has refused the start. */
    REFUSED,
    /** The member cannot start anything at present. */
    UNAVAILABLE,
    /** The start was not confirmed in time. The instance may run. */
    UNCONFIRMED,
    /** The member's node is lost. The instance may run. */
    LOST,
    /**
     * The host has restarted, and has adopted the instance. The report's member is the new run of
     * the host.
     */
    ADOPTED,
    /** The instance serves no rank, and the one that has taken its place is ready. */
    REPLACED
  }

  /**
   * The state that is still unverified after a failover. Restarts in place are not stored first, so
   * an earlier controller may have started instances that the assignments lack.
   *
   * @param unverified the ranks whose members have not answered this controller yet
   * @param upTo the highest incarnation that a predecessor may have used
   */
  public record Takeover(Ranks unverified, long upTo) {}

  /**
   * The hosts that the mesh may use; placement waits for a list that is {@code fresh}.
   *
   * @param requirements what a host needs to run each version, by version number; a version that
   *     runs on every host has no entry
   * @param turn whether a directly placed rank may now leave a JVM that other meshes crowd
   * @param lacking the ranks whose keys a JVM has not read, by its node
   * @param rebalancing false while uneven shares are only the result of removed keys
   */
  public record Hosts(
      List<Host> all,
      boolean fresh,
      Map<Integer, Requirement> requirements,
      boolean turn,
      Map<String, Ranks> lacking,
      boolean rebalancing,
      Moves moves) {

    public static final Hosts UNKNOWN = new Hosts(List.of(), false);

    /** Hosts for a mesh without keys. */
    public Hosts(
        List<Host> all, boolean fresh, Map<Integer, Requirement> requirements, boolean turn) {
      this(all, fresh, requirements, turn, Map.of(), true, Moves.ANY);
    }

    /** Hosts for procs. */
    public Hosts(List<Host> all, boolean fresh, Map<Integer, Requirement> requirements) {
      this(all, fresh, requirements, false);
    }

    /** Hosts for versions without requirements. */
    public Hosts(List<Host> all, boolean fresh) {
      this(all, fresh, Map.of());
    }

    public Hosts with(Moves next) {
      return new Hosts(all, fresh, requirements, turn, lacking, rebalancing, next);
    }

    /** Returns the requirement of the version that the host is not known to meet, if any. */
    Optional<String> missing(Member host, int version) {
      return Optional.ofNullable(requirements.get(version))
          .filter(needed -> !needed.metBy().contains(host.name()))
          .map(Requirement::what);
    }
  }

  /** A requirement of a version, and the names of the hosts that meet it. */
  public record Requirement(String what, Set<String> metBy) {}

  /**
   * A host, with the facts that placement needs.
   *
   * @param load how many procs it runs; for an application's JVM, how many ranks of other meshes
   * @param accepting whether it answers, and is neither stopping nor being drained
   * @param drained whether it was drained, and is only a last resort
   * @param equipped whether it is known to have the class path entries of the mesh; for an
   *     application's JVM, whether no mesh is known to avoid it
   * @param readySince when it began to accept procs; empty if it has not said so
   * @param heapRoom how many more heaps of this mesh fit into its memory; negative if it is
   *     overcommitted
   * @param version the version of an application's JVM; "" if it has none
   */
  public record Host(
      Member member,
      int load,
      int capacity,
      boolean accepting,
      boolean drained,
      boolean equipped,
      Optional<Long> readySince,
      long heapRoom,
      String version) {

    /** How long an application's JVM must have run before it takes work from older ones. */
    public static final long WARM_UP_MS = 12_000;

    /** A host without a version. */
    public Host(
        Member member,
        int load,
        int capacity,
        boolean accepting,
        boolean drained,
        boolean equipped,
        Optional<Long> readySince,
        long heapRoom) {
      this(member, load, capacity, accepting, drained, equipped, readySince, heapRoom, "");
    }

    /** A host whose memory does not matter, or is unknown. */
    public Host(
        Member member,
        int load,
        int capacity,
        boolean accepting,
        boolean drained,
        boolean equipped,
        Optional<Long> readySince) {
      this(member, load, capacity, accepting, drained, equipped, readySince, Long.MAX_VALUE);
    }
  }

  /**
   * The limits of a rebalancing.
   *
   * @param batch how many ranks may begin to move together
   * @param busy the ranks that work on a long call, and are passed over
   * @param stopDeadline how long a rank may take to stop; 0 for the mesh's deadline
   */
  public record Moves(int batch, Ranks busy, long stopDeadline) {
    public static final Moves ANY = new Moves(Integer.MAX_VALUE, Ranks.none(), 0);
  }

  /** The request of a host to move its procs to other hosts before a deadline. */
  public record Drain(String reason, long since, long until, long stopDeadline) {

    /** The drain of an application's JVM. A stop leaves a third of the time to the successor. */
    public static Drain ofJvm(String reason, long now, long timeout, long stopTimeout) {
      return new Drain(reason, now, now + timeout, Math.min(stopTimeout, timeout * 2 / 3));
    }

    /**
     * When all remaining ranks must leave an application's JVM: after half of the time, or as soon
     * as the batch that is starting has taken so long that the {@code batches} behind it would miss
     * the deadline at that pace.
     */
    long lastMovesAt(long startingSince, int batches) {
      return Math.min(
          (since + until) / 2, (until + batches * Math.max(since, startingSince)) / (batches + 1));
    }
  }

  /**
   * The member on which a block of ranks belongs.
   *
   * @param renewedAt as {@link Slot#renewedAt}
   * @param message why the proc was replaced, or does not run
   * @param stopDeadlineMs how long actors on an earlier proc may take to stop; 0 for their default
   * @param compared true while start-first actors keep serving on the earlier proc as well
   */
  public record Target(
      Member member,
      State state,
      long renewedAt,
      String message,
      long stopDeadlineMs,
      Optional<Boolean> compared) {

    /** The message of a pending target that takes no actors until its service is clustered. */
    public static final String STANDALONE = "its replica is standalone";

    public enum State {
      /** The proc is not running yet. */
      PENDING,
      READY,
      /** The proc runs, and the earlier one returns if an actor fails on it. */
      TRIAL,
      /** The proc does not run, and is not restarted. */
      ENDED
    }

    /** A target that is not compared with an earlier proc. */
    public Target(Member member, State state, long renewedAt, String message, long stopDeadlineMs) {
      this(member, state, renewedAt, message, stopDeadlineMs, Optional.empty());
    }

    /** A member that runs, and is never replaced. */
    public static Target of(Member member) {
      return new Target(member, State.READY, 0, "", 0);
    }

    public Target with(State next, String why) {
      return new Target(member, next, renewedAt, why, stopDeadlineMs);
    }

    public Target inComparison() {
      return new Target(member, state, renewedAt, message, stopDeadlineMs, Optional.of(true));
    }

    /**
     * Whether the actors of {@code slot} serve both here and on the earlier proc, and must keep
     * doing so while the two procs are compared.
     */
    public boolean holds(SlotState slot) {
      return compared.orElse(false)
          && slot.current().isServing()
          && slot.replacement()
              .filter(next -> next.isServing() && next.member().name().equals(member.name()))
              .isPresent();
    }

    boolean isStandalone() {
      return state == State.PENDING && message.equals(STANDALONE);
    }

    public boolean isUsable() {
      return state == State.READY || state == State.TRIAL;
    }
  }

  /**
   * The result of a health check during a change. In a proc mesh it covers the actors on the new
   * procs, and in an actor mesh the new actors.
   *
   * @param at when it began
   * @param settled the ranks whose actors all run where they belong
   * @param proven whether the new version of a service has passed a full trial, so that its other
   *     replicas need none; a rank on trial is then settled only once it has its verdict
   */
  public record Check(long at, Ranks settled, List<Fault> faults, boolean proven) {

    public static final Check NONE = new Check(0, Ranks.none(), List.of());

    public Check(long at, Ranks settled, List<Fault> faults) {
      this(at, settled, faults, false);
    }
  }

  /** An instance that runs, but is unhealthy or has lost an actor. */
  public record Fault(Ranks ranks, long incarnation, String cause) {}
}
