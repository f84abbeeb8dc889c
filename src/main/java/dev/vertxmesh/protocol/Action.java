package dev.vertxmesh.protocol;

import dev.vertxmesh.settings.UserText;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The operation that a message requests: the value of its {@value Headers#ACTION} header. */
public enum Action {
  // to host agents
  SPAWN_PROCS,
  SPAWN_BESIDE,
  STOP_PROCS,
  KILL_PROCS,
  STOP_HOST,
  RELOAD_HOST,
  FORGET_HOST,
  REBALANCE,
  DESCRIBE_HOST,
  DRILL,
  READ_LOG,
  LIST_EXITS,
  READ_JAR,
  UPLOAD_JAR,
  DEPLOY,
  FETCH_JAR,
  BEFORE_UPDATE,
  FIND_UNSHARED,
  // to the JVMs of applications
  GET_OFFER,
  READ_KEYS,
  GET_JOB,
  TRIGGER_JOB,
  PAUSE_JOB,
  RESUME_JOB,

  // to the stores of hosts
  STORE_MESH,
  SYNC_MESHES,
  STORE_ENTRY,
  // to proc agents
  SPAWN_ACTORS,
  REPLACE_ACTORS,
  RESIZE_ACTORS,
  FETCH_CASTS,
  PASS_PUBLISHED,
  STOP_ACTORS,
  KILL_ACTORS,
  STOP_ALL,
  CAST,
  ASK,
  OPEN_LINK,
  DELIVER,
  DESCRIBE_PROC,
  DESCRIBE_JVM,
  LIST_FAILING_CALLS,
  RESOLVE_CALL,
  EXAMINE_PROC,
  SCRAPE_REPLICA,
  // to both
  DUMP_THREADS,
  GET_STATES,
  STREAM_STATES,
  WAIT_STATUS,
  // to controllers
  REPORT,
  SUBSCRIBE,
  UNSUBSCRIBE,
  GET_SUBSCRIBER_COUNT,
  GET_STATE(Repeat.IF_LOST),
  STOP(Repeat.IF_LOST),
  KILL(Repeat.IF_LOST),
  REPLAY,
  RENEW,
  RETIRE,
  FIND_RANKS(Repeat.IF_LOST),
  GET_EVENTS(Repeat.IF_LOST),
  RESTART(Repeat.IF_LOST),
  ROLL,
  SCALE(Repeat.IF_LOST),
  LEAVE_HOST(Repeat.IF_LOST),
  LIST_PROCS,
  FOLLOW_PROCS(Repeat.IF_LOST),
  GET_SERVICE(Repeat.IF_LOST),
  APPLY_SERVICE(Repeat.IF_LOST),
  FOLLOW_SERVICE,
  GET_INCIDENTS,
  REVIEW_REPLICAS,
  GET_TRAFFIC,
  FIND_SUCCESSORS,
  GET_SHARE,
  REPORT_INCIDENT,
  OFFER,
  GET_KEYS(Repeat.UNTIL_AVAILABLE),
  FIND_KEYS(Repeat.UNTIL_AVAILABLE),
  ASK_KEY,
  RESTART_KEY(Repeat.UNTIL_AVAILABLE),
  REFRESH_KEYS(Repeat.UNTIL_AVAILABLE),
  RESUME_KEYS(Repeat.UNTIL_AVAILABLE),
  RESERVE_TOKEN,
  // to spawn services
  SPAWN_MESH,
  TAKE_OVER,
  GET_REMNANTS,
  // between hosts
  CONFIRM_QUORUM,
  // to subscribers and owners
  NOTICE;

  private static final Map<String, Action> BY_TEXT =
      Arrays.stream(values()).collect(Collectors.toMap(Action::text, Function.identity()));

  private final String text = UserText.of(this);
  private final Repeat repeat;

  /** Whether a request is sent again although a controller may have received it. */
  public enum Repeat {
    /** A second request could do harm: it would begin a further update, or undo a rollback. */
    NEVER,
    /** If the controller has left without an answer, or has referred to its successor. */
    IF_LOST,
    /** Also while the controller cannot serve it yet, as without quorum. */
    UNTIL_AVAILABLE
  }

  Action() {
    this(Repeat.NEVER);
  }

  Action(Repeat repeat) {
    this.repeat = repeat;
  }

  public Repeat repeat() {
    return repeat;
  }

  /** The name on the wire: lower case, words joined by hyphens. */
  public String text() {
    return text;
  }

  /** The action of that name; empty if there is none, or no name. */
  static Optional<Action> of(String text) {
    return text == null ? Optional.empty() : Optional.ofNullable(BY_TEXT.get(text));
  }

  public static final class Headers {

    /** Which {@link Action} a message asks for. */
    public static final String ACTION = "action";

    /**
     * The method of a typed call, where {@value #ACTION} is taken by {@code ask} or {@code cast}.
     */
    public static final String METHOD = "method";

    /**
     * Marks an ask or a cast that has an {@value #ACTION}, but does not come from a typed proxy.
     * The calls of proxies have no mark.
     */
    public static final String UNTYPED = "mesh-untyped";

    /** The node that sent a command or opened a link, as claimed by the sender. */
    public static final String FROM = "from";

    /** The number of failovers of the sending controller; absent if there were none. */
    public static final String TAKEOVERS = "takeovers";

    /**
     * In a request, indicates that the sender accepts a refusal with a {@link RequestOutcome} as an
     * ordinary reply, because a failed reply carries only a code and a text. In that reply, holds
     * the outcome.
     */
    public static final String OUTCOME = "outcome";

    /** The mesh that a cast or an ask is for. */
    public static final String MESH = "mesh";

    /** The ranks that a cast or an ask is for: "0-3,8". */
    public static final String RANKS = "ranks";

    /** How long an ask waits for its answers, in milliseconds. */
    public static final String TIMEOUT_MS = "timeout-ms";

    /** The id of the key that a cast or an ask is for, in a mesh with a verticle for each key. */
    public static final String KEY = "mesh-key";

    private Headers() {}
  }
}
