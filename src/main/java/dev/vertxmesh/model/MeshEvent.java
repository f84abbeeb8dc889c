package dev.vertxmesh.model;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * An event that concerns some ranks of a mesh. A proc or a host reports it without mesh and ranks,
 * which the controller adds.
 *
 * @param mesh the name of the mesh; empty in the report of a proc or a host
 * @param ranks the ranks concerned; none means the whole mesh
 * @param subject the affected actor, proc, host or controller; for {@link Kind#STALLED}, what
 *     blocks the ranks
 * @param status the state of the ranks after it
 * @param time when it was detected, by the wall clock of the node that detected it
 * @param incarnation the incarnation that it concerns; 0 if unknown or not applicable
 * @param next what follows a failure or stop; empty for other events. A host reports {@link
 *     Next#MOVING} for procs that it stops on its own initiative
 * @param keysByRank the keys that the ranks had at that time; see {@link #keys}
 */
public record MeshEvent(
    String mesh,
    Ranks ranks,
    Kind kind,
    Subject subject,
    Status status,
    Cause cause,
    Instant time,
    long incarnation,
    Optional<Next> next,
    Map<Integer, String> keysByRank) {

  /** What follows a failure or stop. */
  public enum Next {
    /** The ranks restart, in place or on another host. */
    RESTARTING,
    /** The ranks migrate as planned. */
    MOVING,
    /** The ranks stay down. */
    FINAL
  }

  public enum Kind {
    /** The subject failed. */
    FAILED,
    /** The subject stopped without a failure. */
    STOPPED,
    /** The controller will restart the ranks. */
    RESTARTING,
    /** The ranks run again, in a new incarnation. */
    RESTARTED,
    /** The ranks are being replaced as planned, in a drain or a rolling update. */
    MOVING,
    /** The ranks run again after a planned move. */
    MOVED,
    /** The mesh was scaled: {@code ranks} are now all its ranks. */
    RESIZED,
    /** The controller has given up restarting the ranks. */
    GAVE_UP,
    /** The subject is unreachable, and may still be running. */
    OUT_OF_REACH,
    /** The subject is reachable again. */
    BACK_IN_REACH,
    /** Another actor blocks the event loop of the ranks, which are still running. */
    STALLED,
    /** The event loop is no longer blocked. */
    ANSWERS_AGAIN,
    /** An actor threw an uncaught exception, and continues. */
    THREW,
    /**
     * The supervising node is itself stalled or partitioned, and declares nothing dead meanwhile.
     */
    OBSERVER_DEGRADED,
    /** The supervising node has recovered. */
    OBSERVER_RECOVERED,
    /** Every rank has stopped or failed. This is the last event of a mesh. */
    ENDED,
    /** The controller has stopped or is unreachable. No more events follow. */
    CONTROLLER_LOST,
    /** No host of the cluster is left. */
    CLUSTER_LOST,
    /**
     * Any other event, which is never a failure or stop: {@linkplain Cause#dropped dropped casts},
     * an instance that was {@linkplain MeshEvent#isForced abandoned}, or a kind that only a later
     * version knows. The cause describes it.
     */
    OTHER
  }

  public MeshEvent {
    next = Objects.requireNonNullElse(next, Optional.empty());
    keysByRank = keysByRank == null ? Map.of() : Map.copyOf(keysByRank);
  }

  /** Creates an event of a mesh without keys. */
  public MeshEvent(
      String mesh,
      Ranks ranks,
      Kind kind,
      Subject subject,
      Status status,
      Cause cause,
      Instant time,
      long incarnation,
      Optional<Next> next) {
    this(mesh, ranks, kind, subject, status, cause, time, incarnation, next, Map.of());
  }

  /** Creates an event without incarnation and {@code next}. */
  public MeshEvent(
      String mesh,
      Ranks ranks,
      Kind kind,
      Subject subject,
      Status status,
      Cause cause,
      Instant time) {
    this(mesh, ranks, kind, subject, status, cause, time, 0, Optional.empty());
  }

  /** An event without mesh and ranks, as a proc or a host reports it. */
  public MeshEvent(Kind kind, Subject subject, Status status, Cause cause, Instant time) {
    this("", Ranks.none(), kind, subject, status, cause, time);
  }

  /** Creates a copy of {@code event} for {@code ranks} of {@code mesh}. */
  public MeshEvent(String mesh, Ranks ranks, MeshEvent event) {
    this(
        mesh,
        ranks,
        event.kind,
        event.subject,
        event.status,
        event.cause,
        event.time,
        event.incarnation,
        event.next,
        event.keysByRank);
  }

  /** Creates a {@link Kind#FAILED} or {@link Kind#STOPPED} event, according to {@code status}. */
  public static MeshEvent ended(Subject subject, Status status, Cause cause, Instant time) {
    Kind kind = status.isFailure() ? Kind.FAILED : Kind.STOPPED;
    return new MeshEvent(kind, subject, status, cause, time);
  }

  /** Returns a copy without the mesh, ranks, incarnation and {@code next}. */
  public MeshEvent event() {
    return new MeshEvent(kind, subject, status, cause, time);
  }

  /** Returns a copy for other ranks. */
  public MeshEvent withRanks(Ranks others) {
    return new MeshEvent(
        mesh, others, kind, subject, status, cause, time, incarnation, next, keysByRank);
  }

  /** Returns a copy for the given incarnation. */
  public MeshEvent ofIncarnation(long number) {
    return new MeshEvent(mesh, ranks, kind, subject, status, cause, time, number, next, keysByRank);
  }

  /** Returns a copy with the given {@code next}. */
  public MeshEvent followedBy(Next following) {
    return new MeshEvent(
        mesh,
        ranks,
        kind,
        subject,
        status,
        cause,
        time,
        incarnation,
        Optional.of(following),
        keysByRank);
  }

  /** Returns a copy without stack trace and output. */
  public MeshEvent brief() {
    return new MeshEvent(
        mesh, ranks, kind, subject, status, cause.brief(), time, incarnation, next, keysByRank);
  }

  /**
   * The keys concerned, in the order of their ranks; empty unless the mesh has one for each rank.
   */
  public List<String> keys() {
    return keysByRank.isEmpty() || !ranks.stream().allMatch(keysByRank::containsKey)
        ? List.of()
        : ranks.stream().mapToObj(keysByRank::get).toList();
  }

  /** Returns a copy with one key for each of its ranks, in their order, or with no keys. */
  public MeshEvent withKeys(List<String> keys) {
    Map<Integer, String> byRank = new HashMap<>();
    ranks.stream().limit(keys.size()).forEach(rank -> byRank.put(rank, keys.get(byRank.size())));
    return new MeshEvent(
        mesh, ranks, kind, subject, status, cause, time, incarnation, next, byRank);
  }

  public boolean isMeshWide() {
    return ranks.isEmpty();
  }

  /** Whether it concerns one of {@code others}. */
  public boolean concerns(Ranks others) {
    return isMeshWide() || ranks.intersects(others);
  }

  public boolean isFailure() {
    return kind == Kind.FAILED;
  }

  public boolean isEnd() {
    return kind == Kind.FAILED || kind == Kind.STOPPED;
  }

  /** Whether the ranks will run again, in a new incarnation. */
  public boolean isComingBack() {
    return kind == Kind.RESTARTING || kind == Kind.MOVING;
  }

  /** Whether the ranks run again, in a new incarnation. */
  public boolean isBack() {
    return kind == Kind.RESTARTED || kind == Kind.MOVED;
  }

  /** Whether the subject did not stop when asked, and was killed or abandoned. */
  public boolean isForced() {
    boolean signalled = cause.exit().filter(exit -> exit.signal().isPresent()).isPresent();
    return cause.learned() == Cause.DetectedBy.REQUEST
        && (status == Status.TIMEOUT || (isEnd() && signalled));
  }

  /** Whether the ranks still run, in the same state as before. */
  public boolean isWarning() {
    return switch (kind) {
      case STALLED, ANSWERS_AGAIN, THREW, OBSERVER_DEGRADED, OBSERVER_RECOVERED -> true;
      case FAILED, STOPPED, OUT_OF_REACH, BACK_IN_REACH -> false;
      case RESTARTING, RESTARTED, MOVING, MOVED, RESIZED, GAVE_UP -> false;
      case ENDED, CONTROLLER_LOST, CLUSTER_LOST, OTHER -> false;
    };
  }

  /** One line: "scores, ranks 2-3: proc workers[1] failed: was killed by signal 9 (KILL)". */
  @Override
  public String toString() {
    String verb =
        switch (kind) {
          case FAILED -> status == Status.TIMEOUT ? " timed out: " : " failed: ";
          case STOPPED -> " stopped: ";
          case RESTARTING -> " restarts them: ";
          case RESTARTED -> " has restarted them: ";
          case MOVING -> " moves them: ";
          case MOVED -> " has moved them: ";
          case RESIZED -> " has resized the mesh: ";
          case GAVE_UP -> " does not restart them: ";
          case OUT_OF_REACH -> " is unreachable: ";
          case BACK_IN_REACH -> " is reachable again: ";
          case STALLED -> " delays others: ";
          case ANSWERS_AGAIN -> " answers again: ";
          case THREW -> " threw: ";
          case OBSERVER_DEGRADED -> " is unreliable at present: ";
          case OBSERVER_RECOVERED -> " is reliable again: ";
          case ENDED -> " has terminated: ";
          case CONTROLLER_LOST, CLUSTER_LOST, OTHER -> ": ";
        };
    return locationPrefix() + subject + verb + cause.message();
  }

  private String locationPrefix() {
    if (mesh.isEmpty()) {
      return "";
    }
    List<String> keys = keys();
    if (!keys.isEmpty()) {
      return mesh
          + (keys.size() == 1 ? ", key " : ", keys ")
          + LogText.firstOf(keys.stream(), keys.size())
          + ": ";
    }
    String word = ranks.size() == 1 ? ", rank " : ", ranks ";
    return mesh + (isMeshWide() ? "" : word + ranks) + ": ";
  }

  /**
   * What an event is about.
   *
   * @param kind an actor, a proc, a host, or the controller itself
   * @param name its display name: "scores[3] {hosts: 1/2, procs: 1/2}" or "host beta"
   */
  public record Subject(Subject.Kind kind, String name) {

    public enum Kind {
      ACTOR,
      PROC,
      HOST,
      CONTROLLER
    }

    /** The id of the proc that a subject of kind {@link Kind#PROC} names. */
    public String procId() {
      return name.substring(name.indexOf(' ') + 1);
    }

    @Override
    public String toString() {
      return name;
    }
  }
}
