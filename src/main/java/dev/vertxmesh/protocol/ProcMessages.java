package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.protocol.LifecycleMessages.Predecessor;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The messages to and from proc agents. */
public final class ProcMessages {

  private ProcMessages() {}

  /**
   * Proc agent → sender of an ask: the answers, each rank in one of the three lists.
   *
   * @param refused the live ranks that failed the message, do not consume, did not reply in time,
   *     or are stopping and accept no messages
   * @param ended the ranks that terminated before or during the ask, with the cause
   * @param missed the ranks in the last two lists that never received the message, because they had
   *     terminated or were stopping or starting. They can be asked again after a restart
   */
  public record AskReply(
      List<Reply> replies, List<Refused> refused, List<MeshEvent> ended, Ranks missed) {

    /**
     * One reply body.
     *
     * @param value a JSON value; absent if the reply was a buffer, or null
     * @param buffer the bytes of a reply that was a buffer, in base64 as {@link
     *     JsonObject#getBinary} reads it
     */
    public record Reply(Ranks ranks, Object value, Optional<byte[]> buffer) {

      public Reply {
        ranks = Checks.someRanks(ranks);
      }

      /**
       * The reply {@code body} of {@code rank}.
       *
       * @throws IllegalArgumentException if the body is neither a JSON value nor a buffer, because
       *     only those can be batched with the replies of other ranks
       */
      public static Reply of(int rank, Object body) {
        if (body instanceof Buffer buffer) {
          return new Reply(Ranks.of(rank), null, Optional.of(buffer.getBytes()));
        }
        boolean json =
            body == null
                || body instanceof JsonObject
                || body instanceof JsonArray
                || body instanceof CharSequence
                || body instanceof Number
                || body instanceof Boolean;
        if (!json) {
          throw new IllegalArgumentException(
              "it replied with a "
                  + body.getClass().getTypeName()
                  + "; an ask takes JSON, text, numbers, booleans and buffers");
        }
        return new Reply(Ranks.of(rank), body, Optional.empty());
      }

      public Object body() {
        if (buffer.isPresent()) {
          return Buffer.buffer(buffer.get());
        }
        if (value instanceof Map<?, ?> map) {
          JsonObject object = new JsonObject();
          map.forEach((key, entry) -> object.put(key.toString(), entry));
          return object;
        }
        return value instanceof List<?> list ? new JsonArray(list) : value;
      }
    }

    /**
     * Running ranks without a reply.
     *
     * @param code the failure code that the actor gave; -1 for none; that of {@link
     *     ErrorCode#CONFLICT} if they are stopping
     * @param kind {@code OTHER} if absent
     * @param mayHaveBeenProcessed true if absent
     */
    public record Refused(
        Ranks ranks, int code, String message, FailureKind kind, Boolean mayHaveBeenProcessed) {

      public Refused {
        ranks = Checks.someRanks(ranks);
        message = Checks.orElse(message, "");
        kind = Checks.orElse(kind, FailureKind.OTHER);
        mayHaveBeenProcessed = Checks.orElse(mayHaveBeenProcessed, true);
      }

      /** These ranks are stopping, and take no more messages. */
      public static Refused stopping(String mesh, Ranks ranks) {
        return new Refused(
            ranks,
            ErrorCode.CONFLICT.code(),
            messagePrefix(mesh, ranks) + "stopping",
            FailureKind.RANK_DOWN,
            false);
      }

      /** These ranks have reached a limit. */
      public static Refused busy(String mesh, Ranks ranks, String why) {
        return new Refused(
            ranks,
            ErrorCode.UNAVAILABLE.code(),
            messagePrefix(mesh, ranks) + "busy: " + why,
            FailureKind.BUSY,
            false);
      }

      private static String messagePrefix(String mesh, Ranks ranks) {
        return ranks.size() == 1
            ? "rank " + ranks + " of " + mesh + " is "
            : "ranks " + ranks + " of " + mesh + " are ";
      }
    }

    public AskReply {
      replies = List.copyOf(Checks.orElse(replies, List.of()));
      refused = List.copyOf(Checks.orElse(refused, List.of()));
      ended = List.copyOf(Checks.orElse(ended, List.of()));
      missed = Checks.orElse(missed, Ranks.none());
    }
  }

  /**
   * Proc agent → sender of a cast: which ranks accepted it.
   *
   * @param withoutConsumer the live ranks that do not consume from their inbox
   * @param refused the live ranks that accept no messages, because they are stopping
   * @param ended the ranks that have terminated, with the cause, or were never here
   */
  public record CastReply(
      Ranks accepted,
      Ranks withoutConsumer,
      List<AskReply.Refused> refused,
      List<MeshEvent> ended) {

    public CastReply {
      accepted = Checks.orElse(accepted, Ranks.none());
      withoutConsumer = Checks.orElse(withoutConsumer, Ranks.none());
      refused = List.copyOf(Checks.orElse(refused, List.of()));
      ended = List.copyOf(Checks.orElse(ended, List.of()));
    }
  }

  /**
   * Anyone → proc agent: report the queue depths and the traffic of your actors.
   *
   * <p>The last two fields are sent only if they are set.
   *
   * @param evidence whether {@link ProcState.Traffic#evidence} is wanted
   * @param shed the fraction, from 0 to 1, of open HTTP connections to close after their next
   *     response. Their number is rounded up. A value above 0 replaces any shedding still pending
   */
  public record DescribeProc(
      boolean metrics,
      @JsonInclude(Include.NON_DEFAULT) boolean evidence,
      @JsonInclude(Include.NON_DEFAULT) double shed) {

    public DescribeProc {
      if (!(shed >= 0 && shed <= 1)) {
        throw new IllegalArgumentException("field 'shed' must be from 0 to 1, not " + shed);
      }
    }

    /** Asks for no evidence, and sheds no connection. */
    public DescribeProc(boolean metrics) {
      this(metrics, false, 0);
    }

    @JsonCreator
    static DescribeProc read(
        @JsonProperty("metrics") boolean metrics,
        @JsonProperty("evidence") Optional<Boolean> evidence,
        @JsonProperty("shed") Optional<Double> shed) {
      return new DescribeProc(metrics, evidence.orElse(false), shed.orElse(0.0));
    }
  }

  /**
   * Anyone → proc agent: take a thread dump and a class histogram.
   *
   * @param withdraw whether it then stops taking traffic; it keeps running until it is stopped
   */
  public record ExamineProc(boolean withdraw) {}

  /**
   * The reply to {@link ExamineProc}: two readable texts, of about 24 KB at most.
   *
   * @param threads a thread dump, busy and blocked application threads first
   * @param histogram the classes that take most of the heap, or why they are unknown
   */
  public record Examination(String threads, String histogram) {

    public Examination {
      threads = Checks.orElse(threads, "");
      histogram = Checks.orElse(histogram, "");
    }
  }

  /**
   * The reply to {@link DescribeProc}.
   *
   * @param backlogs the actors with a deep or stalled queue; at most 20, the longest first
   * @param metrics the metrics in Prometheus format; absent if not requested, or if the proc has
   *     none
   * @param traffic one entry for each actor mesh
   */
  public record ProcState(
      String proc, List<Backlog> backlogs, Optional<String> metrics, List<Traffic> traffic) {

    /**
     * The queue of one actor.
     *
     * @param messages how many casts and asks it has not begun to handle
     * @param idle the time since it last began to handle one
     */
    public record Backlog(
        String mesh, int rank, int messages, @JsonProperty("idle-ms") Duration idle) {}

    /**
     * The traffic of the current incarnation of a mesh's actors in this proc.
     *
     * @param addresses the event-bus addresses that they consume
     * @param requests the total of HTTP requests and messages
     * @param failures how many of the requests failed
     * @param unhealthy why the health path fails now
     * @param warnings what the Java agent has changed or cannot do in a standalone replica
     * @param evidence the totals since this incarnation started; absent if not wanted
     * @param heap the share of the maximum heap that was in use after the latest collection of the
     *     old generation; absent before the first
     * @param blocked for how long an event loop has been blocked, if for more than a second
     */
    public record Traffic(
        String mesh,
        List<Integer> ports,
        List<String> addresses,
        long requests,
        long failures,
        Optional<String> unhealthy,
        Optional<List<String>> warnings,
        Optional<Evidence> evidence,
        Optional<Double> heap,
        @JsonProperty("blocked-ms") Optional<Duration> blocked) {

      public Traffic {
        ports = List.copyOf(Checks.orElse(ports, List.of()));
        addresses = List.copyOf(Checks.orElse(addresses, List.of()));
      }

      /** Returns a copy without the secrets of the service. */
      public Traffic masked(Secrets secrets) {
        return new Traffic(
            mesh,
            ports,
            addresses,
            requests,
            failures,
            unhealthy.map(secrets::mask),
            warnings.map(all -> all.stream().map(secrets::mask).toList()),
            evidence.map(all -> all.masked(secrets::maskCredentials, secrets::mask)),
            heap,
            blocked);
      }
    }

    public ProcState {
      traffic = List.copyOf(Checks.orElse(traffic, List.of()));
      backlogs = List.copyOf(Checks.orElse(backlogs, List.of()));
    }

    /** Returns the traffic of the named service or actor mesh, by proc. */
    public static Map<String, Traffic> trafficOf(String name, List<ProcState> procs) {
      Map<String, Traffic> byProc = new TreeMap<>();
      for (ProcState proc : procs) {
        proc.traffic().stream()
            .filter(traffic -> traffic.mesh().equals(name))
            .forEach(traffic -> byProc.put(proc.proc(), traffic));
      }
      return byProc;
    }
  }

  /**
   * Host agent → proc, in the environment variable {@value #VARIABLE}: the proc's identity and
   * configuration.
   */
  public record ProcBootstrap(
      String id,
      String host,
      String mesh,
      int rank,
      long incarnation,
      Extent extent,
      long epoch,
      String controller,
      @JsonProperty("lease-ms") Duration lease,
      Map<String, String> settings,
      Optional<ServiceDefinition> service,
      Optional<Boolean> fastFailover) {

    public static final String VARIABLE = "MESH_PROC_BOOTSTRAP";

    public static final String MAIN_CLASS = "dev.vertxmesh.node.ProcNode";

    public ProcBootstrap {
      NameRules.require("id", id);
      host = Checks.require("host", host);
      NameRules.require("mesh", mesh);
      extent = Checks.require("extent", extent);
      controller = Checks.require("controller", controller);
      lease = Checks.orElse(lease, Duration.ZERO);
      settings = Map.copyOf(Checks.orElse(settings, Map.of()));
    }

    /** Describes a proc without a service or fast failover. */
    public ProcBootstrap(
        String id,
        String host,
        String mesh,
        int rank,
        long incarnation,
        Extent extent,
        long epoch,
        String controller,
        Duration lease,
        Map<String, String> settings) {
      this(
          id,
          host,
          mesh,
          rank,
          incarnation,
          extent,
          epoch,
          controller,
          lease,
          settings,
          Optional.empty(),
          Optional.empty());
    }
  }

  /**
   * Actor mesh controller → proc agent: deploy these actors. Answered when that has begun.
   *
   * @param lease how long the actors run without a message from the controller; zero for no limit
   * @param ranks the consecutive ranks of the mesh to deploy on this proc
   * @param config its {@code config()}, without the entry {@code "mesh"}
   * @param onEscape what an uncaught exception does to its actor; the proc's setting if absent
   * @param inbox the capacity of each actor's inbox; {@value #LARGEST_INBOX} if absent
   * @param updateOrder stop-first if absent
   * @param stopDeadline for {@code replace-actors}: how long the predecessors may take to stop; the
   *     proc's setting if absent
   * @param maxWorkerExecuteTime how long a handler on a worker or virtual thread may run
   * @param singleton true for a cluster singleton, which is never abandoned
   * @param tenure for offered ranks that fail over: the period of the JVM's quorum in which they
   *     may start
   * @param predecessors the other procs from which these ranks first fetch casts; absent if none
   */
  public record SpawnActors(
      String mesh,
      long epoch,
      String controller,
      @JsonProperty("lease-ms") Duration lease,
      Extent extent,
      Ranks ranks,
      long incarnation,
      String type,
      JsonObject config,
      Threading threading,
      Optional<EscapeAction> onEscape,
      Optional<Integer> inbox,
      Optional<UpdateOrder> updateOrder,
      @JsonProperty("stop-deadline-ms") Optional<Duration> stopDeadline,
      @JsonProperty("max-worker-execute-time-ms") Optional<Duration> maxWorkerExecuteTime,
      Optional<Boolean> singleton,
      Optional<Long> tenure,
      Optional<List<Predecessor>> predecessors)
      implements Order {

    /** The default inbox capacity, which a healthy application never reaches. */
    public static final int LARGEST_INBOX = 1_000_000;

    public enum Threading {
      EVENT_LOOP,
      WORKER,
      VIRTUAL_THREAD
    }

    public SpawnActors {
      NameRules.require("mesh", mesh);
      controller = Checks.line("controller", controller);
      lease = Checks.orElse(lease, Duration.ZERO);
      extent = Checks.require("extent", extent);
      ranks = Checks.someRanks(ranks);
      type = Checks.line("type", type);
      config = Checks.orElse(config, new JsonObject());
      threading = Checks.orElse(threading, Threading.EVENT_LOOP);
    }

    /** The same request, valid only in the given tenure of its receiver. */
    public SpawnActors inTenure(long number) {
      return with(config, Optional.of(number), predecessors);
    }

    /** The same request with another configuration. */
    public SpawnActors withConfig(JsonObject other) {
      return with(other, tenure, predecessors);
    }

    /** The same request for ranks whose casts those procs hold. */
    public SpawnActors after(List<Predecessor> holders) {
      return holders.isEmpty() ? this : with(config, tenure, Optional.of(holders));
    }

    private SpawnActors with(
        JsonObject nextConfig,
        Optional<Long> nextTenure,
        Optional<List<Predecessor>> nextPredecessors) {
      return new SpawnActors(
          mesh,
          epoch,
          controller,
          lease,
          extent,
          ranks,
          incarnation,
          type,
          nextConfig,
          threading,
          onEscape,
          inbox,
          updateOrder,
          stopDeadline,
          maxWorkerExecuteTime,
          singleton,
          nextTenure,
          nextPredecessors);
    }

    /**
     * A number above that of every earlier incarnation of these ranks, even in earlier meshes of
     * the same name.
     */
    public long fencingToken() {
      return fencingToken(epoch, incarnation);
    }

    /** The token of an incarnation in a mesh whose epoch is a time in milliseconds. */
    public static long fencingToken(long epoch, long incarnation) {
      return epoch * 1_000 + incarnation;
    }

    public boolean startsFirst() {
      return updateOrder.equals(Optional.of(UpdateOrder.START_FIRST));
    }

    /** Whether these are verticles of {@code Mesh.deployVerticle}. */
    public boolean staysAvailable() {
      return startsFirst() && type.equals(OfferKind.SUPERVISED.type());
    }

    /** Whether no instance may be abandoned, because it could then work beside its successor. */
    public boolean runsSingleton() {
      return OfferKind.of(type).map(OfferKind::failsOver).orElse(singleton.orElse(false));
    }
  }

  /**
   * Actor mesh controller → proc agent: senders are about to use this extent. It is answered once
   * the actors have been notified.
   *
   * @param generation of the desired state; it orders the requests of one epoch
   */
  public record ResizeActors(String mesh, long epoch, long generation, Extent extent) {

    public ResizeActors {
      NameRules.require("mesh", mesh);
      extent = Checks.require("extent", extent);
    }

    /** Whether this request is neither a repetition of {@code other}, nor older. */
    public boolean follows(ResizeActors other) {
      return epoch == other.epoch
          ? generation >= other.generation && !equals(other)
          : epoch > other.epoch;
    }
  }
}
