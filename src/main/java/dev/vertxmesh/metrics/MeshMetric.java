package dev.vertxmesh.metrics;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Declares all metrics; a test writes {@code docs/metrics.md} from them.
 *
 * @param id its name in Micrometer: words joined by dots, without the unit
 * @param whenHigh what to do, in one sentence
 */
record MeshMetric(
    String id, Type type, Unit unit, List<Label> labels, String meaning, String whenHigh) {

  private static final List<MeshMetric> DECLARED = new ArrayList<>();
  private static final Label[] OF_PROC = {Label.CLUSTER, Label.MESH, Label.RANK};

  static final MeshMetric RANKS =
      gauge(
          "vertx.mesh.ranks",
          "How many ranks of a mesh have this status.",
          "`mesh describe` has the causes of failures.",
          Label.MESH,
          Label.STATUS);

  static final MeshMetric RANKS_DESIRED =
      gauge(
          "vertx.mesh.ranks.desired",
          "How many ranks of a mesh should be running: all except those that were stopped"
              + " or have completed. A `resident` mesh has no owner.",
          "Compare it with those running.",
          Label.MESH,
          Label.RESIDENT);

  static final MeshMetric RANKS_GIVEN_UP =
      gauge(
          "vertx.mesh.ranks.given.up",
          "How many ranks of a mesh have reached their restart limit, and stay down.",
          "Fix the cause in `mesh events`, then `mesh restart`.",
          Label.MESH);

  static final MeshMetric RANKS_OUT_OF_REACH =
      gauge(
          "vertx.mesh.ranks.out.of.reach",
          "How many ranks do not answer at present; they may still run.",
          "Check their procs and hosts (`mesh hosts`), and the network.",
          Label.MESH);

  static final MeshMetric FAILURES =
      counter(
          "vertx.mesh.failures",
          "How many ranks have failed, by detection method.",
          "process-exit: memory or a crash; ping: blocking code; lease: an unreachable controller.",
          Label.MESH,
          Label.CAUSE);

  static final MeshMetric ESCAPES =
      counter(
          "vertx.mesh.escapes",
          "How many uncaught exceptions did not fail their rank (`on-escape` = report);"
              + " identical ones from a rank within a second count once.",
          "`mesh logs` has their stacks.",
          Label.MESH);

  static final MeshMetric RESTARTS =
      timer(
          "vertx.mesh.restarts",
          "Time from the termination of ranks until they ran again; its count is the"
              + " number of restarts.",
          "Starts fail or take long.");

  static final MeshMetric NOTICE_LATENCY =
      timer(
          "vertx.mesh.notice.latency",
          "Time until a subscribing node has acknowledged a notice or a heartbeat.",
          "A subscriber's event loop is blocked, or its JVM pauses; others are not delayed.");

  static final MeshMetric SUBSCRIBERS =
      gauge(
          "vertx.mesh.subscribers",
          "How many handlers subscribe to the mesh.",
          "An application leaks subscriptions.",
          Label.MESH);

  static final MeshMetric OWNER_ABANDONED =
      counter(
          "vertx.mesh.owner.abandoned",
          "How many notices the owner never acknowledged.",
          "The owner has missed failures, and should read the state.",
          Label.MESH);

  static final MeshMetric POLL_DURATION =
      timer(
          "vertx.mesh.poll.duration",
          "Time that an agent needs to answer a poll.",
          "Agents are busy or short of CPU, or the network is slow.");

  static final MeshMetric POLL_MISSES =
      counter(
          "vertx.mesh.poll.misses",
          "How many polls were not answered in time.",
          "As for unreachable ranks.",
          Label.MESH);

  static final MeshMetric STALLS =
      counter(
          "vertx.mesh.controller.stalls",
          "How many polling rounds started at least one interval late.",
          "The controller's event loop is blocked, or its JVM pauses; leases may expire next.",
          Label.MESH);

  static final MeshMetric LEASE_AGE =
      gaugeOf(
          Unit.SECONDS,
          "vertx.mesh.lease.age",
          "Time since the last renewal of the oldest lease.",
          "At `mesh.orphan-timeout` the ranks stop.",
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
          "The cluster lost data or was partitioned.");

  static final MeshMetric PROCS =
      gauge(
          "vertx.mesh.host.procs",
          "How many procs this host has, including those that exited recently.",
          "`mesh logs` has the output of failed ones.",
          Label.HOST,
          Label.STATUS);

  static final MeshMetric PROCS_MOST =
      gauge(
          "vertx.mesh.host.procs.most",
          "How many procs this host can run (`mesh.host.max-procs`).",
          "The procs may exceed the memory.",
          Label.HOST);

  static final MeshMetric MAJORITY =
      gauge(
          "vertx.mesh.host.majority",
          "Whether this host has quorum: 1, or 0 while too many hosts are unreachable.",
          "0: it restarts nothing, and the leases of its meshes may expire. See `mesh hosts`.",
          Label.HOST);

  static final MeshMetric PROC_MEMORY =
      gaugeOf(
          Unit.BYTES,
          "vertx.mesh.proc.memory",
          "Resident memory of a proc's process.",
          "Use smaller heaps or fewer procs.",
          Label.HOST,
          Label.MESH,
          Label.RANK);

  static final MeshMetric WAITING =
      gauge(
          "vertx.mesh.proc.waiting",
          "How many messages are queued for the actors of a proc.",
          "`mesh describe` names the slow actors.",
          OF_PROC);

  static final MeshMetric REFUSED =
      counter(
          "vertx.mesh.proc.refused",
          "How many casts and asks a proc has refused because their actors were busy.",
          "`mesh describe` names the slow actors.",
          OF_PROC);

  static final MeshMetric REPLICA_REQUESTS =
      counter(
          "vertx.mesh.replica.requests",
          "How many HTTP requests and event-bus messages a standalone replica has received.",
          "Add replicas with `mesh scale`.",
          OF_PROC);

  static final MeshMetric REPLICA_FAILURES =
      counter(
          "vertx.mesh.replica.failures",
          "How many of them it has answered with a 5xx status or a failure.",
          "`mesh describe` shows the exceptions.",
          OF_PROC);

  static final MeshMetric REPLICA_UNREAD =
      counter(
          "vertx.mesh.replica.unread",
          "How often a standalone replica has received traffic that the agent cannot read,"
              + " and so does not measure.",
          "Its requests and failures leave that traffic out: use the application's own metrics.",
          OF_PROC);

  static final MeshMetric LEFTOVERS =
      counter(
          "vertx.mesh.host.leftovers.ended",
          "How many procs of an earlier run this host terminated at startup.",
          "The host was killed while procs were frozen.",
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
    HOST,
    CLUSTER,
    RANK;

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static List<MeshMetric> all() {
    return List.copyOf(DECLARED);
  }

  private static MeshMetric gauge(String id, String meaning, String whenHigh, Label... labels) {
    return gaugeOf(Unit.NONE, id, meaning, whenHigh, labels);
  }

  private static MeshMetric gaugeOf(
      Unit unit, String id, String meaning, String whenHigh, Label... labels) {
    return declare(new MeshMetric(id, Type.GAUGE, unit, List.of(labels), meaning, whenHigh));
  }

  private static MeshMetric counter(String id, String meaning, String whenHigh, Label... labels) {
    return declare(new MeshMetric(id, Type.COUNTER, Unit.NONE, List.of(labels), meaning, whenHigh));
  }

  private static MeshMetric timer(String id, String meaning, String whenHigh) {
    return declare(
        new MeshMetric(id, Type.TIMER, Unit.SECONDS, List.of(Label.MESH), meaning, whenHigh));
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
