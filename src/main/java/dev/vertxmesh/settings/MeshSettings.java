package dev.vertxmesh.settings;

import static dev.vertxmesh.settings.SettingType.bool;
import static dev.vertxmesh.settings.SettingType.bytes;
import static dev.vertxmesh.settings.SettingType.bytesIfGiven;
import static dev.vertxmesh.settings.SettingType.duration;
import static dev.vertxmesh.settings.SettingType.durationOrOff;
import static dev.vertxmesh.settings.SettingType.integer;
import static dev.vertxmesh.settings.SettingType.list;
import static dev.vertxmesh.settings.SettingType.oneOf;
import static dev.vertxmesh.settings.SettingType.path;
import static dev.vertxmesh.settings.SettingType.secretUrl;
import static dev.vertxmesh.settings.SettingType.text;
import static dev.vertxmesh.settings.SettingType.word;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Every setting except those of the HTTP API; a test generates {@code docs/reference/settings.md}
 * from them.
 */
public final class MeshSettings {
  private static final List<Setting<?>> DECLARED = new ArrayList<>();

  /** What a proc does when one of its event loops is blocked, or after a fatal error. */
  public enum HangAction {
    /** The blocking actor fails, and the proc keeps running. */
    REPORT,
    /** The blocking actor fails, and the proc is terminated. */
    END_PROC
  }

  /** Which failure of an actor makes its proc refuse new actors. */
  public enum FatalErrorPolicy {
    /** OutOfMemoryError and InternalError only. */
    FATAL_ERROR,
    /** Any failed actor. */
    ANY_FAILURE
  }

  /** The log format: readable text, or one JSON object per line. */
  public enum LogFormat {
    TEXT,
    JSON
  }

  /** The least severe log events that are written. */
  public enum LogLevel {
    TRACE,
    DEBUG,
    INFO,
    WARN,
    ERROR
  }

  // Failure detection
  public static final Setting<Duration> SUPERVISION_POLL_FREQUENCY =
      declare("mesh.supervision.poll-frequency", duration(), "10s")
          .means(
              "Poll interval of a controller; each poll renews leases and is a heartbeat.",
              "Short: more messages. Long: lost reports are noticed late.");

  public static final Setting<Duration> SUPERVISION_WATCHDOG_TIMEOUT =
      declare("mesh.supervision.watchdog-timeout", duration(), "2m")
          .means(
              "Time without a heartbeat after which a subscriber reports the controller as lost.",
              "Short: a slow controller is reported as lost. Long: a dead one is reported late.");

  public static final Setting<Duration> ORPHAN_TIMEOUT =
      declare("mesh.orphan-timeout", durationOrOff(), "60s")
          .means(
              "Lease of actors and procs: they stop if their controller is unreachable this long.",
              "Short: a network outage stops healthy actors. Long or off: orphans keep running.");

  public static final Setting<Boolean> LEASE_GRACE =
      declare("mesh.lease-grace", bool(), "true")
          .means(
              "Whether a lease that expired while its proc was frozen is extended by a quarter.",
              "Off for procs that can fail over, or a rank could run twice.");

  public static final Setting<Duration> ACTOR_STATE_MAX_IDLE =
      declare("mesh.supervision.actor-state-max-idle", duration(), "30s")
          .means(
              "Time a proc has to answer a poll, but at most a third of the lease.",
              "Short: busy procs are reported as unreachable. Long: hung ones are reported late.");

  public static final Setting<Duration> PROC_STATE_MAX_IDLE =
      declare("mesh.supervision.proc-state-max-idle", duration(), "60s")
          .means(
              "Time a host has to answer a poll, but at most a third of the lease.",
              "Short: busy hosts are reported as unreachable. Long: hung ones are reported late.");

  public static final Setting<Duration> OBSERVER_LATE_LIMIT =
      declare("mesh.observer.late-limit", duration(), "1s")
          .means(
              "Timer delay above which a JVM considers itself stalled, and suspends detection.",
              "Short: each garbage collection delays reports. Long: a frozen JVM blames others.");

  public static final Setting<Duration> OBSERVER_HOLD =
      declare("mesh.observer.hold", duration(), "5s")
          .means(
              "How long a stalled JVM suspends failure detection.",
              "Short: unread replies count as failures. Long: real failures are reported late.");

  // Spawn and stop
  public static final Setting<Duration> ACTOR_SPAWN_MAX_IDLE =
      declare("mesh.actor.spawn-max-idle", duration(), "30s")
          .means(
              "A spawn of actors fails after this long without progress; if set, so does any start.",
              "Short: slow starts fail. Long: a spawn on a hung proc fails late.");

  public static final Setting<Duration> ACTOR_STOP_TIMEOUT =
      declare("mesh.actor.stop-timeout", duration(), "10s")
          .means(
              "Default deadline for the graceful shutdown of an actor.",
              "Short: requests are interrupted. Long: a stuck actor delays the stop of its mesh.");

  public static final Setting<Duration> PROC_SPAWN_MAX_IDLE =
      declare("mesh.proc.spawn-max-idle", duration(), "30s")
          .means(
              "A spawn of procs fails if one of them is not ready this long after its launch.",
              "Short: spawns on a busy host fail. Long: a spawn whose JVM hangs fails late.");

  public static final Setting<Duration> PROC_STOP_MAX_IDLE =
      declare("mesh.proc.stop-max-idle", duration(), "30s")
          .means(
              "Default deadline for stopping procs.",
              "Short: procs that are still stopping are reported as left over. Long: slow stops.");

  public static final Setting<Duration> HOST_SPAWN_READY_TIMEOUT =
      declare("mesh.host.spawn-ready-timeout", durationOrOff(), "30s")
          .means(
              "Time a new proc has to get ready.",
              "Short: slow JVMs are killed. Long or off: one that hangs keeps others from"
                  + " starting.");

  public static final Setting<Duration> PROCESS_EXIT_TIMEOUT =
      declare("mesh.process.exit-timeout", duration(), "10s")
          .means(
              "Time a proc has to exit by itself before it receives SIGTERM.",
              "Short: actors are interrupted. Long: a stuck proc delays a stop.");

  public static final Setting<Duration> PROCESS_TERMINATE_TIMEOUT =
      declare("mesh.process.terminate-timeout", duration(), "10s")
          .means(
              "Time between SIGTERM and SIGKILL.",
              "Short: shutdown hooks are interrupted. Long: a stuck proc delays a stop.");

  public static final Setting<Integer> TERMINATE_CONCURRENCY =
      declare("mesh.terminate-concurrency", integer(1, 256), "16")
          .means(
              "How many procs a host stops concurrently.",
              "Low: a large host stops slowly. High: procs slow each other until they are killed.");

  public static final Setting<Duration> CLEANUP_TIMEOUT =
      declare("mesh.cleanup-timeout", duration(), "30s")
          .means(
              "Time a controller has to stop its mesh when its owner exits, or to move an application's ranks.",
              "Short: the remaining ranks run until their leases expire. Long: the owner's"
                  + " JVM exits late.");

  // Events
  public static final Setting<Duration> ENDED_RETENTION =
      declare("mesh.ended.retention", duration(), "1m")
          .means(
              "How long the final state of a terminated mesh is kept.",
              "Short: late subscribers find no mesh. Long: it takes memory.");

  public static final Setting<Integer> ENDED_LIMIT =
      declare("mesh.ended.limit", integer(0, 100_000), "100")
          .means(
              "How many terminated meshes a node keeps; the oldest is dropped first.",
              "Low: late subscribers find no mesh. High: many short meshes take memory.");

  public static final Setting<Integer> EVIDENCE_MAX =
      declare("mesh.evidence.max", integer(0, 100_000), "1000")
          .means(
              "How many causes of failures and stops a mesh keeps.",
              "Low: after many failures the first causes are lost. High: it takes memory.");

  public static final Setting<Duration> EVIDENCE_RETENTION =
      declare("mesh.evidence.retention", durationOrOff(), "24h")
          .means(
              "How long the cause of a failure or stop is kept; off: as long as the mesh.",
              "Short: a cause is lost before anyone reads it. Long: old causes displace new ones.");

  public static final Setting<Duration> NOTICE_TIMEOUT =
      declare("mesh.notice.timeout", duration(), "5s")
          .means(
              "Time a subscriber has to acknowledge an event.",
              "Short: one that pauses is removed. Long: dead ones are removed late.");

  public static final Setting<Integer> NOTICE_MISSES =
      declare("mesh.notice.misses", integer(1, 1000), "3")
          .means(
              "A subscriber is removed after this many unacknowledged events in a row.",
              "Low: a lost message removes a live subscriber. High: dead ones are removed late.");

  public static final Setting<Integer> NOTICE_LOG_LIMIT =
      declare("mesh.notice.log-limit", integer(1, 1_000_000), "1000")
          .means(
              "How many events a mesh keeps for replay to subscribers that missed them.",
              "Low: a slow subscriber loses events. High: it takes memory.");

  public static final Setting<Duration> OWNER_RETRY_DELAY =
      declare("mesh.owner.retry-delay", duration(), "1s")
          .means(
              "Pause before an unacknowledged failure is sent to the owner again.",
              "Short: a busy owner is flooded. Long: it is notified late.");

  public static final Setting<Integer> OWNER_RETRIES =
      declare("mesh.owner.retries", integer(0, 100_000), "30")
          .means(
              "How many times an unacknowledged notice is resent to the owner.",
              "Low: a briefly unreachable owner misses it. High: a dead one costs messages.");

  public static final Setting<Duration> ASK_TIMEOUT =
      declare("mesh.ask.timeout", duration(), "30s")
          .means(
              "Time an actor has to answer an ask that has no timeout of its own.",
              "Short: slow answers are lost. Long: unanswered asks take memory.");

  public static final Setting<Duration> REGISTRY_RECONCILE_INTERVAL =
      declare("mesh.registry.reconcile-interval", duration(), "30s")
          .means(
              "How often a host or proc checks that the cluster still lists it.",
              "Short: more reads. Long: after a partition it stays unreachable for longer.");

  public static final Setting<Boolean> REBALANCE =
      declare("mesh.rebalance", bool(), "true")
          .means(
              "Whether displaced procs with a restart policy migrate back to a host that is ready.",
              "Off: after hosts have restarted, procs stay where they have migrated to.");

  // Failures of actors
  public static final Setting<Duration> HANG_TIMEOUT =
      declare("mesh.hang-timeout", durationOrOff(), "10s")
          .means(
              "Time after which a blocked event loop or a frozen proc counts as failed.",
              "Short: a long garbage collection is a failure. Long or off: it is noticed late.");

  public static final Setting<HangAction> HANG_ACTION =
      declare("mesh.hang-action", oneOf(HangAction.class), "report")
          .means(
              "What a proc does after a blocked event loop or a fatal error (mesh.poison).",
              "report: it keeps running. end-proc: it exits, with all its actors.");

  public static final Setting<EscapeAction> ON_ESCAPE =
      declare("mesh.on-escape", oneOf(EscapeAction.class), "fail")
          .means(
              "What an uncaught exception does to its actor.",
              "fail: the actor fails. report: it continues. isolate: only the request, message or tick fails.");

  public static final Setting<FatalErrorPolicy> POISON =
      declare("mesh.poison", oneOf(FatalErrorPolicy.class), "fatal-error")
          .means(
              "Which actor failures make a proc refuse new actors.",
              "fatal-error: OutOfMemoryError and InternalError. any-failure: every failure.");

  // Limits of spawns and messages
  public static final Setting<List<String>> SPAWN_ALLOW =
      declare(
              "mesh.spawn.allow",
              list(
                  "class prefixes",
                  Pattern.compile("[\\p{javaJavaIdentifierPart}.:-]+"),
                  "com.example.,org.acme.Proc"),
              "")
          .means(
              "Which classes may be spawned.",
              "If not set: all classes on a loopback cluster, none elsewhere. A short"
                  + " prefix allows nearly all.");

  public static final Setting<Integer> SPAWN_MAX_RANKS =
      declare("mesh.spawn.max-ranks", integer(1, 100_000_000), "1000000")
          .means(
              "How many ranks a mesh may have.",
              "Low: large meshes are refused. High: a mistyped extent fills the memory.");

  public static final Setting<Long> MESSAGE_LIMIT =
      declare("mesh.message.limit", bytes(), "8MB")
          .means(
              "Maximum size of a request to an agent or controller, except casts and asks.",
              "Small: spawns with a large config() are refused. Large: a few requests can"
                  + " fill the memory.");

  public static final Setting<Integer> NOTICE_SUBSCRIBER_LIMIT =
      declare("mesh.notice.subscriber-limit", integer(1, 1_000_000), "20000")
          .means(
              "How many addresses may subscribe to a mesh; a node with many handlers"
                  + " counts as one.",
              "Low: JSON subscribers are refused. High: each event costs one message per"
                  + " subscriber.");

  // Hosts and their procs
  public static final Setting<String> HOST_NAME =
      declare("mesh.host.name", word("a name", "host-1"), "")
          .means(
              "Name of this host, unique in its cluster.",
              "If not set: the name of the machine; a second host there adds -2, and so on.");

  public static final Setting<Integer> HOST_MAX_PROCS =
      declare("mesh.host.max-procs", integer(0, 10_000), "64")
          .means(
              "How many procs this host runs at most; 0 for a host that only holds data.",
              "Low: spawns are refused. High: they exceed the machine's memory.");

  public static final Setting<String> HOST_DIRECTORY =
      declare("mesh.host.directory", path("a directory", "/var/lib/mesh"), "")
          .means(
              "Where the sockets and logs of procs are.",
              "If not set: in java.io.tmpdir. The path of a socket has at most 108 bytes.");

  public static final Setting<String> HOST_STATE_DIRECTORY =
      declare("mesh.host.state-directory", path("a directory", "/var/lib/mesh/state"), "")
          .means(
              "Where this host stores what must survive a reboot, such as persistent meshes.",
              "If not set: `state` in mesh.host.directory if that is set, else"
                  + " ~/.local/state/mesh.");

  public static final Setting<Duration> HOST_DETACHED_TIMEOUT =
      declare("mesh.host.detached-timeout", durationOrOff(), "0")
          .means(
              "How long a standalone replica keeps serving after its host's JVM has crashed, to be adopted.",
              "Off or short: its service is down until the host is back. Long: it runs"
                  + " unsupervised for that long.");

  public static final Setting<Integer> HOST_TAIL_LINES =
      declare("mesh.host.tail-lines", integer(0, 10_000), "20")
          .means(
              "How many lines of output are included when a proc's exit is reported.",
              "Low: the cause is in the log only. High: large events.");

  public static final Setting<Long> HOST_LOG_LIMIT =
      declare("mesh.host.log-limit", bytes(), "10MB")
          .means(
              "Size at which a log of a proc is rotated; one older copy is kept.",
              "Small: the cause of a failure is lost. Large: each proc takes four times that.");

  public static final Setting<Integer> HOST_LOG_RETENTION =
      declare("mesh.host.log-retention", integer(0, 100_000), "100")
          .means(
              "How many logs of exited procs are kept.",
              "Low: the log of a dead proc is lost. High: they fill the disk.");

  public static final Setting<String> HOST_JAVA =
      declare("mesh.host.java", path("a java executable", "/usr/bin/java"), "")
          .means("The java that runs procs, 17 or later.", "If not set: the host's own.");

  public static final Setting<List<String>> HOST_JDKS =
      declare("mesh.host.jdks", list("absolute paths", Pattern.compile("/.*"), "/opt/jdk-25"), "")
          .means(
              "Further Java installations for services, or directories that hold some.",
              "If not set: those in /usr/lib/jvm, /usr/java, /opt/java and the user's SDKMAN.");

  public static final Setting<Integer> HOST_LAUNCH_CONCURRENCY =
      declare("mesh.host.launch-concurrency", integer(1, 256), "4")
          .means(
              "How many procs this host starts at once.",
              "Low: large spawns are slow. High: they slow each other until they miss"
                  + " their timeout.");

  public static final Setting<Duration> HOST_ARCHIVE_IDLE =
      declare("mesh.host.archive-idle", durationOrOff(), "10s")
          .means(
              "Idle time before a host creates a class archive, which halves proc start times.",
              "Short: it takes CPU between starts. Off: no archives, which take 50 to 100 MB each.");

  public static final Setting<Optional<Long>> HOST_JAR_LIMIT =
      declare("mesh.host.jar-limit", bytesIfGiven(), "")
          .means(
              "Maximum size of a jar from `mesh deploy`, `mesh roll --jar` or another host.",
              "If not set: 500MB on a loopback cluster, off elsewhere. Large: ten such jars are kept on disk.");

  public static final Setting<Boolean> HOST_DRILLS =
      declare("mesh.host.drills", bool(), "false")
          .means(
              "Whether this host allows fault injection: killing or freezing a proc on request.",
              "true: every member of the cluster can do that to any proc here.");

  public static final Setting<String> HOST_WEBHOOK =
      declare("mesh.host.webhook", secretUrl("a URL", "https://chat.example/hooks/abc"), "")
          .means(
              "Where changes of state are posted as JSON; it is never shown.",
              "Give all hosts the same one.");

  public static final Setting<Duration> LIFELINE_CLOSE_GRACE =
      declare("mesh.lifeline.close-grace", duration(), "2s")
          .means(
              "Time a proc has to exit once its host is gone.",
              "Short: its last output is lost. Long: it outlives its host for that long.");

  public static final Setting<String> PROC_NAME =
      declare("mesh.proc.name", word("a name", "billing-1"), "")
          .means(
              "Name of an external proc, unique in its cluster.",
              "If not set: a new name at each start.");

  public static final Setting<Boolean> PROC_METRICS =
      declare("mesh.proc.metrics", bool(), "false")
          .means(
              "Whether procs record metrics, which their host serves at /metrics.",
              "true: each proc has about 150 more series, and starts a little later.");

  // The cluster
  public static final Setting<String> CLUSTER_CONFIG =
      declare("mesh.cluster.config", path("a Hazelcast XML or YAML file", "cluster.yaml"), "")
          .means("Configuration of the cluster.", "If not set: a cluster of this machine alone.");

  public static final Setting<String> CLUSTER_NAME =
      declare("mesh.cluster.name", text("a name", "production"), "")
          .means(
              "Name of the cluster; only nodes with the same name join it.",
              "If not set: the name in the cluster configuration, by default vertx-mesh-"
                  + " and the user's name.");

  public static final Setting<Integer> CLUSTER_PORT =
      declare("mesh.cluster.port", integer(0, 65_535), "0")
          .means("Port of this node in the cluster.", "0: the port in the cluster configuration.");

  public static final Setting<Integer> CLUSTER_EVENT_BUS_PORT =
      declare("mesh.cluster.event-bus-port", integer(0, 65_535), "0")
          .means(
              "Port of this node's event bus; those of procs stay random.",
              "0: any free port; with ClusterOptions.arbiter beyond loopback, the cluster's port"
                  + " plus 10000.");

  public static final Setting<List<String>> CLUSTER_MEMBERS =
      declare(
              "mesh.cluster.members",
              list(
                  "host or host:port",
                  Pattern.compile(
                      "([^\\s:/\"'#\\[]+|\\[[0-9a-fA-F:.]+])(:[0-9]{1,5})?|[0-9a-fA-F.]*(:[0-9a-fA-F.]*){2,7}"),
                  "10.0.0.1:5701,10.0.0.2:5701"),
              "")
          .means(
              "Nodes through which this one joins.",
              "If not set: the members in the cluster configuration. Only one: no node can"
                  + " join while it is down.");

  public static final Setting<Duration> CLUSTER_JOIN_TIMEOUT =
      declare("mesh.cluster.join-timeout", duration(), "60s")
          .means(
              "Time a node has to join.",
              "Short: nodes cannot join over a slow network. Long: errors are reported late.");

  public static final Setting<String> CLUSTER_INTERFACE =
      declare(
              "mesh.cluster.interface",
              word("an address, an interface or a CIDR block", "10.0.0.1"),
              "")
          .means(
              "Address that this node listens on.",
              "If not set: that of the configuration or the route. Not loopback: the cluster needs keys.");

  public static final Setting<String> CLUSTER_PUBLIC_ADDRESS =
      declare("mesh.cluster.public-address", word("a name or an address", "203.0.113.7"), "")
          .means(
              "Address at which other nodes reach this one through NAT, on the same two ports.",
              "If not set: the address that it listens on.");

  public static final Setting<String> CLUSTER_KEYS =
      declare("mesh.cluster.keys", path("a file from `mesh keys`", "/etc/mesh/keys.p12"), "")
          .means(
              "Key file for mutual TLS between the nodes.",
              "If not set: ~/.config/mesh/keys.p12; a cluster on loopback needs none.");

  public static final Setting<String> CLUSTER_ENCODED_KEYS =
      declare("mesh.cluster.encoded-keys", SettingType.secret("a key file in Base64", "MIID…"), "")
          .means(
              "Content of the key file in Base64, for platforms that mount no files; it is never shown.",
              "If mesh.cluster.keys is set too: that file is used.");

  public static final Setting<Boolean> CLUSTER_INSECURE =
      declare("mesh.cluster.insecure", bool(), "false")
          .means(
              "Whether a node needs no keys beyond loopback, and a host may run on a Hazelcast of your own.",
              "true: whoever reaches its ports can run programs on all machines of the cluster.");

  public static final Setting<String> APPLICATION =
      declare("mesh.application", SettingType.line("a name", 128, "shop"), "")
          .means(
              "Name of the application, whose JVMs then have a quorum of their own.",
              "If not set: all such applications in a cluster share one quorum.");

  public static final Setting<String> APPLICATION_VERSION =
      declare("mesh.application.version", SettingType.line("a version", 256, "1.4.2"), "")
          .means(
              "Version of the application in this JVM: any text, such as a commit.",
              "If not set: a rolling update also moves verticles to JVMs that are about to leave.");

  public static final Setting<Duration> QUORUM_TIMEOUT =
      declare("mesh.quorum.timeout", duration(), "15s")
          .means(
              "Time without a majority after which a host loses quorum and kills fast-failover procs.",
              "Short: Hazelcast's timeout shrinks too, and a pause restarts singletons. Long: failovers are late.");

  public static final Setting<Integer> QUORUM_INITIAL_HOSTS =
      declare("mesh.quorum.initial-hosts", integer(1, 1000), "1")
          .means(
              "How many hosts must meet before they have quorum. If unset, a majority of the listed machines.",
              "Low: partitioned hosts with empty disks form their own cluster. High: quorum waits for them.");

  // Tracing
  public static final Setting<Boolean> TRACING =
      declare("mesh.tracing", bool(), "false")
          .means(
              "Whether this node and its procs export OpenTelemetry traces.",
              "true: needs vertx-opentelemetry on the class path; the OTEL_… variables"
                  + " configure the exporter.");

  // Logs
  public static final Setting<LogFormat> LOG_FORMAT =
      declare("mesh.log.format", oneOf(LogFormat.class), "text")
          .means("Log format of hosts and procs.", "text: for people. json: for tools.");

  public static final Setting<LogLevel> LOG_LEVEL =
      declare("mesh.log.level", oneOf(LogLevel.class), "info")
          .means(
              "Log level of vertx-mesh itself.",
              "trace, debug: logs are rotated sooner. error: failed ranks are not logged.");

  // Named entries
  public static final PrefixSetting HOST_CLASSPATH =
      new PrefixSetting(
          "mesh.host.classpath.",
          "A named class path that spawns may add to the host's. Links and wildcards are"
              + " resolved when a proc starts.",
          "No entry: procs have the class path of the host alone.",
          PrefixSetting::classPath);

  public static final PrefixSetting HOST_JVM_OPTIONS =
      new PrefixSetting(
          "mesh.host.jvm-options.",
          "Named JVM options, separated by spaces, that spawns may select.",
          "No entry: the heap of each proc may grow to a quarter of the machine's memory.",
          PrefixSetting::jvmOptions);

  private MeshSettings() {}

  /** Every setting except the families, in declared order. */
  public static List<Setting<?>> all() {
    return Stream.of(DECLARED, AdminSettings.all()).<Setting<?>>flatMap(List::stream).toList();
  }

  /** The families of settings, in declared order. */
  public static List<PrefixSetting> prefixes() {
    return List.of(HOST_CLASSPATH, HOST_JVM_OPTIONS);
  }

  /** The setting with this name, if there is one; a family's keys are not found here. */
  public static Optional<Setting<?>> find(String name) {
    return all().stream().filter(setting -> setting.name().equals(name)).findFirst();
  }

  private static <T> Setting.Builder<T> declare(
      String name, SettingType<T> type, String defaultText) {
    return new Setting.Builder<>(DECLARED, name, type, defaultText);
  }
}
