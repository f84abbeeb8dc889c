package dev.vertxmesh.metrics;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Declares all metrics; a test writes {@code docs/reference/metrics.md} from them.
 *
 * @param id its name in Micrometer: words joined by dots, without the unit
 * @param advice how to interpret it, or what to do about it
 */
record MeshMetric(
    String id, Type type, Unit unit, List<Label> labels, String meaning, String advice) {

  private static final List<MeshMetric> DECLARED = new ArrayList<>();
  private static final Label[] PROC_LABELS = {Label.CLUSTER, Label.MESH, Label.RANK};

  static final MeshMetric RANKS =
      gauge(
          "vertx.mesh.ranks",
          "How many ranks of a mesh have this status.",
          "If ranks have failed, `mesh describe` shows the causes.",
          Label.MESH,
          Label.STATUS);

  static final MeshMetric RANKS_DESIRED =
      gauge(
          "vertx.mesh.ranks.desired",
          "How many ranks of a mesh should be running: all except those that were stopped"
              + " or have completed. A `resident` mesh has no owner.",
          "Alert if fewer ranks than this are running.",
          Label.MESH,
          Label.RESIDENT);

  static final MeshMetric RANKS_GIVEN_UP =
      gauge(
          "vertx.mesh.ranks.given.up",
          "How many ranks of a mesh have reached their restart limit, and stay down.",
          "Fix the cause that `mesh events` shows, then run `mesh restart`.",
          Label.MESH);

  static final MeshMetric RANKS_UNREACHABLE =
      gauge(
          "vertx.mesh.ranks.out.of.reach",
          "How many ranks do not answer at present; they may still run.",
          "Check their procs and hosts (`mesh hosts`), and the network.",
          Label.MESH);

  static final MeshMetric KEYS_FAILING =
      gauge(
          "vertx.mesh.keys.failing",
          "How many keys of `perKey` have failed, and do not run again yet.",
          "`mesh describe` and `states()` show the causes.",
          Label.MESH);

  static final MeshMetric KEY_FAILING =
      gauge(
          "vertx.mesh.key.failing",
          "1 for each of up to 20 such keys; absent for any other key.",
          "Correct the row of the key, or what its verticle connects to.",
          Label.MESH,
          Label.KEY);

  static final MeshMetric KEYS_UNREADABLE =
      gauge(
          "vertx.mesh.keys.unreadable",
          "1 while some JVM cannot read the keys of `perKey`, and otherwise 0.",
          "The keys keep running, but changes may not be applied. The log of that JVM has the cause.",
          Label.MESH);

  static final MeshMetric ENTITIES =
      gauge(
          "vertx.mesh.entities.active",
          "How many entities of `onDemand` are active in this JVM.",
          "If it stays at `atMost`, entities stop before they are idle. Add memory or JVMs.",
          Label.MESH);

  static final MeshMetric ENTITY_STARTS =
      counter(
          "vertx.mesh.entity.starts",
          "How often this JVM has tried to start an entity.",
          "If most calls start one, raise `idle` or `atMost`.",
          Label.MESH);

  static final MeshMetric ENTITY_STOPS =
      counter(
          "vertx.mesh.entity.stops",
          "How many entities have stopped in this JVM, for any reason.",
          "It jumps when shards move.",
          Label.MESH);

  static final MeshMetric ENTITY_FAILURES =
      counter(
          "vertx.mesh.entity.failures",
          "How many entities have failed to start, thrown, or not completed a call.",
          "The page and the log have the causes.",
          Label.MESH);

  static final MeshMetric ENTITY_WRITES =
      timer(
          "vertx.mesh.entity.writes",
          "Time that a turn of a durable entity has waited for its write in this JVM. The outcome is"
              + " `stored`, or else `failed`, which includes an uncertain one.",
          "Long times mean that the database is slow or far, or that its pool is exhausted.",
          Label.MESH,
          Label.OUTCOME);

  static final MeshMetric STORED_CALLS_OVERDUE =
      gaugeOf(
          Unit.SECONDS,
          "vertx.mesh.stored.calls.overdue",
          "Time for which the oldest due stored call or reminder of a name has been due.",
          "If it grows, a receiver is slower than its senders, or runs nowhere.",
          Label.MESH);

  static final MeshMetric STORED_CALLS_FAILING =
      gauge(
          "vertx.mesh.stored.calls.failing",
          "How many stored calls and reminders of a name have failed their latest attempt.",
          "The page has their causes, and can retry or discard them.",
          Label.MESH);

  static final MeshMetric FAILURES =
      counter(
          "vertx.mesh.failures",
          "How many ranks have failed, by detection method.",
          "The cause `process-exit` points to a crash or a lack of memory, `ping` to blocking"
              + " code, and `lease` to an unreachable controller.",
          Label.MESH,
          Label.CAUSE);

  static final MeshMetric ESCAPES =
      counter(
          "vertx.mesh.escapes",
          "How many uncaught exceptions did not fail their rank (`on-escape` = report);"
              + " identical ones from a rank within a second count once.",
          "`mesh logs` shows their stack traces.",
          Label.MESH);

  static final MeshMetric RESTARTS =
      timer(
          "vertx.mesh.restarts",
          "Time from the termination of ranks until they ran again; its count is the"
              + " number of restarts.",
          "Long times mean that starts are slow, or fail repeatedly.");

  static final MeshMetric NOTICE_LATENCY =
      timer(
          "vertx.mesh.notice.latency",
          "Time until a subscribing node has acknowledged a notice or a heartbeat.",
          "Long times mean that a subscriber is blocked or paused. It delays no other subscriber.");

  static final MeshMetric SUBSCRIBERS =
      gauge(
          "vertx.mesh.subscribers",
          "How many handlers subscribe to the mesh.",
          "If it keeps growing, an application does not cancel its subscriptions.",
          Label.MESH);

  static final MeshMetric OWNER_ABANDONED =
      counter(
          "vertx.mesh.owner.abandoned",
          "How many notices the owner never acknowledged.",
          "If it grows, the owner has missed failures, and should read the state of the mesh.",
          Label.MESH);

  static final MeshMetric POLL_DURATION =
      timer(
          "vertx.mesh.poll.duration",
          "Time that an agent needs to answer a poll.",
          "Long times mean that agents are busy or short of CPU, or the network is slow.");

  static final MeshMetric POLL_MISSES =
      counter(
          "vertx.mesh.poll.misses",
          "How many polls were not answered in time.",
          "If it grows, check the procs and hosts of the mesh, and the network.",
          Label.MESH);

  static final MeshMetric STALLS =
      counter(
          "vertx.mesh.controller.stalls",
          "How many polling rounds started at least one interval late.",
          "If it grows, the controller is blocked or paused, and leases may expire.",
          Label.MESH);

  static final MeshMetric LEASE_AGE =
      gaugeOf(
          Unit.SECONDS,
          "vertx.mesh.lease.age",
          "Time since the last renewal of the oldest lease.",
          "The lease expires when this reaches `mesh.orphan-timeout`.",
          Label.MESH);

  static final MeshMetric CALLS =
      timer(
          "vertx.mesh.calls",
          "Time that a verticle needs for a typed call, without the wait in its inbox. The outcome is"
              + " `succeeded`; `refused` for a future that fails with a declared exception or a code"
              + " other than 500; or else `failed`. A method has series from its first call on.",
          "The log of the serving JVM has the exceptions of failed calls.",
          Label.MESH,
          Label.METHOD,
          Label.OUTCOME);

  static final MeshMetric JOB_DURATION =
      timer(
          "vertx.mesh.job.duration",
          "Time that a run of a job has taken in this JVM, whatever its outcome.",
          "If it nears the timeout of the job, raise that or divide the work.");

  static final MeshMetric JOB_RUNS =
      counter(
          "vertx.mesh.job.runs",
          "How many runs of a job this JVM has reported. Times that are skipped together count once.",
          "The log has the cause of each run that has not succeeded.",
          Label.MESH,
          Label.OUTCOME);
  static final MeshMetric JOB_OVERDUE =
      gaugeOf(
          Unit.SECONDS,
          "vertx.mesh.job.overdue",
          "Time since the first planned run of a job that has not started, in each JVM that has declared it; 0 while it is paused.",
          "If it grows, the job runs nowhere, or its last run has not finished.",
          Label.MESH);
  static final MeshMetric RECONCILIATIONS =
      counter(
          "vertx.mesh.registry.reconciliations",
          "How often the agents of this node have checked their entries in the registry.",
          "If it stops growing, Hazelcast does not answer.");

  static final MeshMetric CORRECTIONS =
      counter(
          "vertx.mesh.registry.corrections",
          "How many entries of the registry were missing or wrong, and written again.",
          "If it grows, the cluster has lost data or was partitioned.");

  static final MeshMetric PROCS =
      gauge(
          "vertx.mesh.host.procs",
          "How many procs this host has, including those that exited recently.",
          "`mesh logs` shows the output of those that have failed.",
          Label.HOST,
          Label.STATUS);

  static final MeshMetric PROCS_MAX =
      gauge(
          "vertx.mesh.host.procs.most",
          "How many procs this host can run (`mesh.host.max-procs`).",
          "Lower the setting if the machine lacks the memory for that many JVMs.",
          Label.HOST);

  static final MeshMetric MAJORITY =
      gauge(
          "vertx.mesh.host.majority",
          "Whether this host has quorum: 1, or 0 while too many hosts are unreachable.",
          "At 0 the host refuses changes, and leases may expire. `mesh hosts` names the"
              + " unreachable hosts.",
          Label.HOST);

  static final MeshMetric APPLICATION_VERSION =
      gauge(
          "vertx.mesh.application.version",
          "1 for each JVM of an application that can run singletons, with its"
              + " `mesh.application.version`.",
          "If the versions differ for long, a rolling update has halted, or a canary runs.",
          Label.HOST,
          Label.VERSION);

  static final MeshMetric PROC_MEMORY =
      gaugeOf(
          Unit.BYTES,
          "vertx.mesh.proc.memory",
          "Resident memory of a proc's process.",
          "If the machine is short of memory, use smaller heaps or fewer procs.",
          Label.HOST,
          Label.MESH,
          Label.RANK);

  static final MeshMetric WAITING =
      gauge(
          "vertx.mesh.proc.waiting",
          "How many messages are queued for the actors of a proc.",
          "`mesh describe` names the slow actors.",
          PROC_LABELS);

  static final MeshMetric REFUSED =
      counter(
          "vertx.mesh.proc.refused",
          "How many casts and asks a proc has refused because their actors were busy.",
          "`mesh describe` names the slow actors.",
          PROC_LABELS);

  static final MeshMetric REPLICA_REQUESTS =
      counter(
          "vertx.mesh.replica.requests",
          "How many HTTP requests and event-bus messages a standalone replica has received.",
          "If the rate is too high for one JVM, add replicas with `mesh scale`.",
          PROC_LABELS);

  static final MeshMetric REPLICA_FAILURES =
      counter(
          "vertx.mesh.replica.failures",
          "How many requests a standalone replica has answered with a 5xx status or a failure.",
          "`mesh describe` shows the exceptions.",
          PROC_LABELS);

  static final MeshMetric REPLICA_UNREAD =
      counter(
          "vertx.mesh.replica.unread",
          "How often a standalone replica has received traffic that the agent cannot read,"
              + " and so does not measure.",
          "If it grows, the request counts are incomplete. Use the application's own metrics.",
          PROC_LABELS);

  static final MeshMetric LEFTOVERS =
      counter(
          "vertx.mesh.host.leftovers.ended",
          "How many procs of an earlier run this host terminated at startup.",
          "A value above 0 means that the host was killed while procs were frozen.",
          Label.HOST);

  enum Type {
    GAUGE,
    COUNTER,
    TIMER
  }

  enum Unit {
    NONE,
    SECONDS,
    BYTES
  }

  /** The labels that distinguish the series of a metric. Each has low cardinality. */
  enum Label {
    MESH,
    RESIDENT,
    STATUS,
    CAUSE,
    OUTCOME,
    METHOD,
    HOST,
    CLUSTER,
    KEY,
    VERSION,
    RANK;

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static List<MeshMetric> all() {
    return List.copyOf(DECLARED);
  }

  private static MeshMetric gauge(String id, String meaning, String advice, Label... labels) {
    return gaugeOf(Unit.NONE, id, meaning, advice, labels);
  }

  private static MeshMetric gaugeOf(
      Unit unit, String id, String meaning, String advice, Label... labels) {
    return declare(new MeshMetric(id, Type.GAUGE, unit, List.of(labels), meaning, advice));
  }

  private static MeshMetric counter(String id, String meaning, String advice, Label... labels) {
    return declare(new MeshMetric(id, Type.COUNTER, Unit.NONE, List.of(labels), meaning, advice));
  }

  private static MeshMetric timer(String id, String meaning, String advice) {
    return timer(id, meaning, advice, Label.MESH);
  }

  private static MeshMetric timer(String id, String meaning, String advice, Label... labels) {
    return declare(new MeshMetric(id, Type.TIMER, Unit.SECONDS, List.of(labels), meaning, advice));
  }

  private static MeshMetric declare(MeshMetric metric) {
    DECLARED.add(metric);
    return metric;
  }

  /** Its Micrometer base unit; null for plain counts. */
  String baseUnit() {
    return unit == Unit.NONE ? null : unit.name().toLowerCase(Locale.ROOT);
  }
}
