package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The messages to and from host agents. */
public final class HostMessages {

  private HostMessages() {}

  /**
   * Proc → its host, as the text of {@link ControlMessage.Verb#HANG}, for each mesh with actors on
   * a blocked event loop. The host passes {@code report} on to the controllers.
   *
   * @param end whether the host must kill the proc, as {@code mesh.hang-action} says
   * @param report reports the blocking rank, if known, as timed out, and the other ranks on that
   *     loop with a warning
   */
  public record HangReport(String message, boolean end, StateReport report) {

    public HangReport {
      message = Checks.require("message", message);
      report = Checks.require("report", report);
    }
  }

  /**
   * Host agent → sender of the request: the host, and its procs.
   *
   * @param majority whether it has quorum, which it needs to take over controllers and to keep
   *     running those that could fail over; true by default
   * @param silent the hosts that left unexpectedly and may still be running
   * @param drained whether it was drained since its start or the last rebalancing
   * @param readyFor how long it has been accepting procs
   * @param clusterIds the clusters whose meshes it takes over, its own first; empty for any
   * @param hasClasses whether its own class path has all the classes that the request has named
   * @param memory absent if it is unknown
   */
  public record HostState(
      String name,
      String node,
      long pid,
      String machine,
      Instant startedAt,
      boolean stopping,
      int maxProcs,
      List<String> classPathEntries,
      List<String> jvmOptionsEntries,
      List<Proc> procs,
      Integer leftovers,
      Boolean majority,
      List<String> silent,
      Optional<Boolean> drained,
      @JsonProperty("ready-for-ms") Optional<Duration> readyFor,
      List<String> clusterIds,
      Optional<Boolean> hasClasses,
      Optional<Memory> memory) {

    /**
     * The memory of a host, and how much of it the option {@code memory} of services claims.
     *
     * @param totalBytes the memory of the machine, or the limit of the host's control group
     * @param heapBytes the sum of the maximum heaps of the running replicas, by service
     */
    public record Memory(long totalBytes, Map<String, Long> heapBytes) {

      public Memory {
        heapBytes = Map.copyOf(Checks.orElse(heapBytes, Map.of()));
      }

      /** Returns the bytes that no replica claims; negative if the host is overcommitted. */
      public long unclaimed() {
        return totalBytes - heapBytes.values().stream().mapToLong(Long::longValue).sum();
      }
    }

    /**
     * A proc that runs, or has exited recently.
     *
     * @param adopted true if an earlier run of the host has launched it; otherwise absent
     * @param version the number of an adopted replica's version, if its controller has sent one
     * @param classPath the class path entries of an adopted replica
     */
    public record Proc(
        String id,
        String mesh,
        int rank,
        long incarnation,
        Optional<Long> pid,
        Status status,
        Optional<Instant> startedAt,
        Optional<Usage> usage,
        Optional<Boolean> adopted,
        Optional<Integer> version,
        Optional<List<String>> classPath) {

      /**
       * The resource usage of a process in the last three minutes, sampled every five seconds,
       * oldest first.
       *
       * @param cpuPercent the CPU usage, relative to one processor
       * @param memoryBytes the resident memory
       * @param threads the current thread count
       */
      public record Usage(List<Integer> cpuPercent, List<Long> memoryBytes, int threads) {

        public Usage {
          cpuPercent = List.copyOf(Checks.orElse(cpuPercent, List.of()));
          memoryBytes = List.copyOf(Checks.orElse(memoryBytes, List.of()));
        }
      }
    }

    public HostState {
      classPathEntries = List.copyOf(Checks.orElse(classPathEntries, List.of()));
      jvmOptionsEntries = List.copyOf(Checks.orElse(jvmOptionsEntries, List.of()));
      procs = List.copyOf(Checks.orElse(procs, List.of()));
      leftovers = Checks.orElse(leftovers, 0);
      majority = Checks.orElse(majority, true);
      silent = List.copyOf(Checks.orElse(silent, List.of()));
      clusterIds = List.copyOf(Checks.orElse(clusterIds, List.of()));
    }
  }

  /** Anyone → host agent: replace the JVM by the installed version. */
  public record ReloadHost(String reason) implements Order {

    public ReloadHost {
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
    }
  }

  /**
   * The reply to {@link ReloadHost}, before the host stops.
   *
   * @param replicas the ids of the procs that keep serving, and that its next run is to adopt
   */
  public record Reloading(List<String> replicas) {

    public Reloading {
      replicas = List.copyOf(Checks.orElse(replicas, List.of()));
    }
  }

  /**
   * Anyone → any host agent: declare dead a host that left unexpectedly.
   *
   * @param host its name, or the id of a cluster whose meshes wait for a failover
   */
  public record ForgetHost(String host, String reason) implements Order {

    public ForgetHost {
      host =
          host != null && host.startsWith(NameRules.ARBITER_CLUSTER)
              ? Checks.line("host", host)
              : NameRules.require("host", host);
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
    }
  }

  /**
   * Host agent → sender of the stop: the result. Sent after the procs have exited.
   *
   * @param attempted the number of procs that were running
   * @param ok the number that have exited or were killed
   * @param failed the number that are still running
   */
  public record HostStopped(int attempted, int ok, int failed) {}

  /**
   * Host agent → sender of the request: a part of the log of a proc.
   *
   * @param text the content, decoded as UTF-8; starts at a line boundary if earlier output was
   *     skipped, and may end within a line
   * @param next the position of the next read, in bytes since the proc's start
   * @param end the current end of the log; equal to {@code next} if there is nothing more to read
   */
  public record LogPart(String text, long next, long end, boolean live) {

    public LogPart {
      text = Checks.require("text", text);
    }

    /** Whether this is the final part of a log that can no longer grow. */
    public boolean isLast() {
      return !live && next >= end;
    }
  }

  /** Anyone → host agent: list the replicas of a service that have exited on this host. */
  public record ListExits(String service) {

    public ListExits {
      NameRules.require("service", service);
    }
  }

  /** The answer to {@link ListExits}, oldest first. */
  public record Exits(List<ReplicaExit> exits) {}

  /**
   * How a replica of a service has exited.
   *
   * @param proc the id under which its log is read
   * @param failed whether it did not start, was given up, or exited without being asked to
   */
  public record ReplicaExit(
      String proc,
      String service,
      int replica,
      String host,
      String jar,
      Instant started,
      Instant ended,
      boolean failed,
      String cause) {

    public ReplicaExit {
      NameRules.require("proc", proc);
      service = Checks.require("service", service);
      started = Checks.require("started", started);
      ended = Checks.require("ended", ended);
      cause = Checks.orElse(cause, "");
    }

    /** Returns the same replica with another exit. */
    public ReplicaExit ended(Instant time, boolean failure, String why) {
      return new ReplicaExit(proc, service, replica, host, jar, started, time, failure, why);
    }
  }

  /**
   * Anyone → host agent: read the log of a proc, even if it has exited.
   *
   * @param previous whether to read only the rotated copy; false by default
   * @param from the start position in bytes since the proc's start, usually {@code next} of the
   *     previous part; {@link #TAIL} by default. Output that is no longer retained is skipped
   * @param mostBytes the maximum number of bytes, 1 to {@value #MOST_BYTES}, which is the default
   * @param since limits the tail to output of at most this age
   * @param masked whether to mask the secrets of the proc's service
   */
  public record ReadLog(
      String proc,
      LogStream stream,
      Boolean previous,
      Long from,
      Integer mostBytes,
      @JsonProperty("since-ms") Optional<Duration> since,
      Optional<Boolean> masked) {

    /** A value of {@code from} that reads the tail of the log. */
    public static final long TAIL = -1;

    public static final int MOST_BYTES = 256 * 1024;

    /** Reads lines of any age. */
    public ReadLog(String proc, LogStream stream, Boolean previous, Long from, Integer mostBytes) {
      this(proc, stream, previous, from, mostBytes, Optional.empty());
    }

    /** Creates a request that does not mask secrets. */
    public ReadLog(
        String proc,
        LogStream stream,
        Boolean previous,
        Long from,
        Integer mostBytes,
        Optional<Duration> since) {
      this(proc, stream, previous, from, mostBytes, since, Optional.empty());
    }

    public ReadLog {
      since = Checks.orElse(since, Optional.empty());
      masked = Checks.orElse(masked, Optional.empty());
      NameRules.require("proc", proc);
      stream = Checks.orElse(stream, LogStream.OUT);
      previous = Checks.orElse(previous, false);
      from = Checks.orElse(from, TAIL);
      mostBytes = Checks.atLeast(1, "most-bytes", Checks.orElse(mostBytes, MOST_BYTES));
      if (mostBytes > MOST_BYTES) {
        throw new IllegalArgumentException(
            "field 'most-bytes' is " + mostBytes + "; the maximum is " + MOST_BYTES);
      }
      if (from < TAIL) {
        throw new IllegalArgumentException(
            "field 'from' is "
                + from
                + "; the minimum is 0, or "
                + TAIL
                + " for the end of the log");
      }
    }

    /** Returns a copy that asks for the secrets of the proc's service to be masked. */
    public ReadLog withMasking() {
      return new ReadLog(proc, stream, previous, from, mostBytes, since, Optional.of(true));
    }
  }

  /**
   * Host agent → host agent: read a jar that was uploaded.
   *
   * @param jar as {@link InternalNames#uploadedJar}
   * @param from where to begin, in bytes
   */
  public record ReadJar(String jar, long from) {

    public ReadJar {
      if (!InternalNames.isUploadedJar(Checks.line("jar", jar))) {
        throw new IllegalArgumentException(
            "field 'jar' is '" + jar + "', which is not the name of an uploaded jar");
      }
    }
  }

  /**
   * Host agent → sender of the request: a part of a jar.
   *
   * @param bytes absent if that host does not have the jar
   * @param size of the whole jar
   * @param modified when it was built
   */
  public record JarPart(Optional<byte[]> bytes, long size, Instant modified) {

    public JarPart {
      modified = Checks.require("modified", modified);
    }

    /** Reads up to one megabyte of a file at the given offset. Blocks. */
    public static JarPart read(Path jar, long from) throws IOException {
      try (InputStream in = Files.newInputStream(jar)) {
        in.skipNBytes(from);
        Optional<byte[]> bytes = Optional.of(in.readNBytes(1 << 20));
        return new JarPart(bytes, Files.size(jar), Files.getLastModifiedTime(jar).toInstant());
      }
    }
  }

  /**
   * Proc mesh controller → host agent: start these procs. Answered when they are being started.
   *
   * @param lease how long the procs run without a message from the controller; zero for no limit
   * @param classPath names of class-path entries in the host's own configuration, or of uploaded
   *     jars, whose classes come before all others
   * @param jvmOptions name of an entry of JVM options in the host's own configuration; "" for none
   * @param keep for a service, whether the procs are start-first: their lease never expires, and
   *     their host restarts them without a controller
   * @param standIn the number of such a restart; only the host itself sets it
   * @param version the number of a service's version
   */
  public record SpawnProcs(
      String mesh,
      long epoch,
      String controller,
      @JsonProperty("lease-ms") Duration lease,
      Extent extent,
      Ranks ranks,
      long incarnation,
      List<String> classPath,
      String jvmOptions,
      Map<String, String> settings,
      Optional<ServiceDefinition> service,
      Optional<Boolean> fastFailover,
      Optional<Boolean> keep,
      Optional<Integer> standIn,
      Optional<Integer> version)
      implements Order {

    /** Creates a request for procs that stop when their lease expires. */
    public SpawnProcs(
        String mesh,
        long epoch,
        String controller,
        Duration lease,
        Extent extent,
        Ranks ranks,
        long incarnation,
        List<String> classPath,
        String jvmOptions,
        Map<String, String> settings,
        Optional<ServiceDefinition> service,
        Optional<Boolean> fastFailover) {
      this(
          mesh,
          epoch,
          controller,
          lease,
          extent,
          ranks,
          incarnation,
          classPath,
          jvmOptions,
          settings,
          service,
          fastFailover,
          Optional.empty(),
          Optional.empty(),
          Optional.empty());
    }

    public SpawnProcs {
      NameRules.require("mesh", mesh);
      controller = Checks.line("controller", controller);
      lease = Checks.orElse(lease, Duration.ZERO);
      extent = Checks.require("extent", extent);
      ranks = Checks.someRanks(ranks);
      classPath = List.copyOf(Checks.orElse(classPath, List.of()));
      jvmOptions = Checks.line("jvm-options", Checks.orElse(jvmOptions, ""));
      settings = Map.copyOf(Checks.orElse(settings, Map.of()));
    }

    /** Returns the same request for a version of a service, which is start-first or not. */
    public SpawnProcs ofService(int number, boolean startFirst) {
      return with(lease, ranks, Optional.of(startFirst), standIn, Optional.of(number));
    }

    /** Returns this request with the lease that a host grants. */
    public SpawnProcs withEffectiveLease() {
      return keeps() ? with(ReplicaReview.KEPT_LEASE, ranks, keep, standIn, version) : this;
    }

    /** Returns the request with which a host restarts {@code rank} by itself. */
    public SpawnProcs asStandIn(int rank, int number) {
      return with(
          ReplicaReview.KEPT_LEASE,
          Ranks.of(rank),
          Optional.of(true),
          Optional.of(number),
          version);
    }

    private SpawnProcs with(
        Duration newLease,
        Ranks newRanks,
        Optional<Boolean> newKeep,
        Optional<Integer> number,
        Optional<Integer> newVersion) {
      return new SpawnProcs(
          mesh,
          epoch,
          controller,
          newLease,
          extent,
          newRanks,
          incarnation,
          classPath,
          jvmOptions,
          settings,
          service,
          fastFailover,
          newKeep,
          number,
          newVersion);
    }

    /** Whether the procs are start-first replicas of a service. */
    public boolean keeps() {
      return keep.orElse(false);
    }

    /** The id of the proc of {@code rank}. */
    public String procId(int rank) {
      return InternalNames.proc(mesh, rank, epoch, incarnation, standIn.orElse(0));
    }

    /** Whether the procs run an application's own {@code main}. */
    public boolean isStandalone() {
      return service.flatMap(ServiceDefinition::standalone).isPresent();
    }

    /** Creates the request that starts {@code ranks} as {@code spec} describes them. */
    public static SpawnProcs of(
        SpawnMesh spec,
        long epoch,
        String controller,
        Duration lease,
        Extent extent,
        Ranks ranks,
        long incarnation,
        Map<String, String> settings) {
      return new SpawnProcs(
          spec.mesh(),
          epoch,
          controller,
          lease,
          extent,
          ranks,
          incarnation,
          spec.classPath(),
          spec.jvmOptions(),
          settings,
          spec.service(),
          spec.fastFailover());
    }
  }

  /**
   * Anyone → host agent: kill or freeze this proc, to test failure detection.
   *
   * @param duration how long a freeze lasts; ignored for a kill
   */
  public record Drill(String proc, Fault fault, @JsonProperty("for-ms") Duration duration)
      implements Order {

    public enum Fault {
      KILL,
      /** The proc gets SIGSTOP, and SIGCONT when the duration is over. */
      FREEZE
    }

    /** The signal was sent at that time, by the host's clock, to the process group {@code pid}. */
    public record Started(String proc, long pid, Instant startedAt) {}

    public Drill {
      NameRules.require("proc", proc);
      fault = Checks.require("fault", fault);
      duration = Checks.orElse(duration, Duration.ZERO);
      if (fault == Fault.FREEZE && duration.toMillis() < 1) {
        throw new IllegalArgumentException("field 'for-ms' must be at least 1 for a freeze");
      }
    }

    @Override
    public String describe() {
      return ": " + fault + " proc " + proc;
    }
  }

  public enum LogStream {
    OUT,
    ERR
  }

  /**
   * Controller → host agent: requests its {@link HostState}, and whether its class path has these
   * classes.
   */
  public record DescribeHost(List<String> classes) {

    public DescribeHost {
      classes = List.copyOf(Checks.orElse(classes, List.of()));
    }
  }
}
