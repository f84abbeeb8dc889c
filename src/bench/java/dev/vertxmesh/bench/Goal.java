package dev.vertxmesh.bench;

/** The targets: what each figure of the table is to be. One constant a target, by job. */
enum Goal {
  /** A throw in A → a handler in B, controller in B: over RTT. */
  J1_CONTROLLER_THERE(Target.ratioAtMost(1.0)),
  /** Its p99: over its p50. */
  J1_TAIL(Target.ratioAtMost(3.0)),
  /** The same with the controller in a third JVM: over RTT. */
  J1_CONTROLLER_ELSEWHERE(Target.ratioAtMost(1.6)),

  /** SIGKILL of a proc → a handler in a third JVM: p50, in milliseconds above onExit's. */
  J2_KILL(Target.valueAtMost(1.0)),
  /** Its p95: over its p50. */
  J2_TAIL(Target.ratioAtMost(2.0)),
  /** SIGKILL of a proc → its addresses are removed, so that who sends there fails at once. */
  J2_ADDRESS(Target.valueAtMost(60)),

  /** One notice → the last of up to 1,000 subscribers: over RTT. */
  J3_FEW(Target.ratioAtMost(2.0)),
  /** One notice → the last of 10,000 subscribers: over a bare publish. */
  J3_MANY(Target.ratioAtMost(0.4)),

  /** Actors spawned per second, warm: over bare deployments per second. */
  J4_RATE(Target.ratioAtLeast(0.7)),
  /** Heap of an actor: bytes above a bare verticle's. */
  J4_HEAP(Target.valueAtMost(400)),

  /** Start of a proc until it takes actors: over a bare lite member. */
  J5_START(Target.ratioAtMost(0.6)),
  /** Memory of its own, once it is idle: over a bare lite member. */
  J5_MEMORY(Target.ratioAtMost(0.6)),
  /** Threads of an idle proc. */
  J5_THREADS(Target.valueAtMost(30)),

  /** A quiet mesh: percent of one core above the idle cluster, all JVMs together. */
  J6_CPU(Target.valueAtMost(2.0)),
  /** A quiet mesh: percent of one core that its procs take. */
  J6_PROCS(Target.valueAtMost(2.0)),
  /** A quiet mesh: bytes on the wire per proc and poll above the idle cluster. */
  J6_WIRE(Target.valueAtMost(1024)),
  /** Ten times the ranks: CPU over that of the fewer. */
  J6_GROWTH(Target.ratioAtMost(1.2)),

  /** A proc with a quarter of all actors is killed → the last of 100: milliseconds above J2. */
  J7_LAST(Target.valueAtMost(10)),
  /** Notices that each subscriber gets of it. */
  J7_NOTICES(Target.valueAtMost(1)),

  /** The ledger of a healthy mesh of 1,000,000 ranks: bytes. */
  J8_HEALTHY(Target.valueAtMost(64 * 1024)),
  /** The ledger of an alternating mesh: bytes a rank. */
  J8_ALTERNATING(Target.valueAtMost(16)),
  /** One rank's change: microseconds. */
  J8_CHANGE(Target.valueAtMost(2)),
  /** One rank's change with its plan: microseconds. */
  J8_PLAN(Target.valueAtMost(20)),
  /** A report of 1,000 runs: milliseconds. */
  J8_REPORT(Target.valueAtMost(1)),

  /** A cast to 8 actors with all answers in: over RTT. */
  J9_FEW(Target.ratioAtMost(1.5)),
  /** A cast to 10,000 actors with all answers in: over 2 parallel RTTs and the local sends. */
  J9_MANY(Target.ratioAtMost(1.5)),

  /** Actors stopped per second: over bare undeployments per second. */
  J10_RATE(Target.ratioAtLeast(0.7)),

  /** SIGKILL of a proc → its actor answers again: over the start of a proc. */
  J11_KILL(Target.ratioAtMost(1.3)),
  /** The same with an archive of classes: over that without one. */
  J11_ARCHIVE(Target.ratioAtMost(0.6)),
  /** A throw → the actor answers again: milliseconds. */
  J11_THROW(Target.valueAtMost(2)),

  /** Asks of 100 B per second, 256 in flight: over bare requests. */
  J12_PIPELINED(Target.ratioAtLeast(2)),
  /** Asks of 100 B per second, one at a time: over bare requests. */
  J12_SERIAL(Target.ratioAtLeast(0.8)),
  /** Asks of 64 KiB per second, 16 in flight: over bare requests. */
  J12_LARGE(Target.ratioAtLeast(0.8)),

  /** HTTP requests per second of a clustered service: over the same jar under java -jar. */
  J17_RATE(Target.ratioAtLeast(0.95)),
  /** The same of a standalone service. */
  J17_STANDALONE_RATE(Target.ratioAtLeast(0.97)),
  /** Requests per second of Spring MVC on Tomcat, beside {@code java -jar}. */
  TOMCAT_RATE(Target.ratioAtLeast(0.97)),
  /** Start of a standalone replica until its first answer: seconds above java -jar. */
  J17_START(Target.valueAtMost(0.5)),
  /** Private memory of an idle standalone replica: MiB above java -jar. */
  J17_MEMORY(Target.valueAtMost(20)),
  /** SIGKILL of a standalone replica → it answers again: over the start of java -jar. */
  J22_RESTART(Target.ratioAtMost(0.8)),
  /** Requests that fail during an update. */
  J23_FAILED(Target.valueAtMost(0)),
  /** Proportional set size of an idle host with one service: MiB. */
  J24_MEMORY(Target.valueAtMost(160)),

  /** The longest gap between a singleton's answers when its JVM leaves: over Pekko's. */
  J26_GAP(Target.ratioAtMost(0.25)),
  /** Asks and plain requests that fail meanwhile. */
  J26_FAILED(Target.valueAtMost(0)),
  /** That gap after a power loss, with default settings: over Pekko's. */
  J27_RATIO(Target.ratioAtMost(0.5)),
  /** That gap after a power loss, with default settings: seconds. */
  J27_GAP(Target.valueAtMost(22)),
  /** That gap after a SIGKILL on one machine: over that of Vert.x's high availability. */
  J42(Target.ratioAtMost(1.2)),
  /** Asks by key per second, 256 in flight: over Pekko's cluster sharding. */
  J28_PIPELINED(Target.ratioAtLeast(3)),
  /** Asks by key per second, one at a time: over Pekko's cluster sharding. */
  J28_SERIAL(Target.ratioAtLeast(3)),
  /** Typed calls per second: over asks of the same JSON. */
  J28_TYPED(Target.ratioAtLeast(0.9)),
  /** Plain requests per second to a supervised verticle: over an unsupervised one. */
  J29_RATE(Target.ratioAtLeast(0.97)),
  /** An exception → the verticle answers again: milliseconds above two plain redeployments. */
  J29_RESTART(Target.valueAtMost(1)),
  /** Start of an application that makes the three calls: over one that does not. */
  J30_START(Target.ratioAtMost(1.15)),
  /** Its private memory: MiB above the other's. */
  J30_MEMORY(Target.valueAtMost(30)),
  /** Its CPU time when idle: percent of a core above the other's. */
  J30_CPU(Target.valueAtMost(1)),
  /** Start with mesh.deployVerticle until the first answer: over vertx.deployVerticle. */
  J31_START(Target.ratioAtMost(1.15)),
  /** Its private memory: MiB above the other's. */
  J31_MEMORY(Target.valueAtMost(15)),
  /** Its threads: above the other's. */
  J31_THREADS(Target.valueAtMost(0)),
  /** Its HTTP requests per second: over the other's. */
  J31_RATE(Target.ratioAtLeast(0.97)),
  /** Asks of a rank in the same JVM per second, 256 in flight: over local requests. */
  J32_PIPELINED(Target.ratioAtLeast(1.4)),
  /** Asks of a rank in the same JVM per second, one at a time: over local requests. */
  J32_SERIAL(Target.ratioAtLeast(1)),
  /** SIGTERM to one of two pods with an arbiter → the singleton answers in the other: seconds. */
  J33_SIGTERM(Target.valueAtMost(1)),
  /** The crash of its container → the singleton answers in the other: seconds. */
  J33_CRASH(Target.valueAtMost(3)),
  /** The loss of its node → the singleton answers in the other: seconds. */
  J33_LOST_NODE(Target.valueAtMost(20)),
  /** Until all keys run, at first and after a SIGTERM: over Pekko's remembered entities. */
  J34_TIME(Target.ratioAtMost(0.5)),
  /** Those times for ten times the keys: over those of the fewer. */
  J34_GROWTH(Target.ratioAtMost(12)),
  /** The CPU time of one of three JVMs with 10,000 keys when idle: percent of a core. */
  J34_CPU(Target.valueAtMost(3)),
  /** SIGTERM to one of three JVMs with 300 singletons → its exit: seconds. */
  J35_EXIT(Target.valueAtMost(10)),
  /** Asks that fail during their rolling update. */
  J35_FAILED(Target.valueAtMost(0)),
  /** The CPU time of such a JVM when idle: percent of a core. */
  J35_CPU(Target.valueAtMost(4)),
  /** The writes of all members to their arbiter at rest: per second. */
  J36_WRITES(Target.valueAtMost(2)),
  /** What they write in ten minutes with 1,000 jobs: MB. */
  J36_VOLUME(Target.valueAtMost(25)),
  /** The reads of a standby: per second. */
  J36_STANDBY(Target.valueAtMost(1)),
  /** The CPU time of an outage of all keys: over plain verticles that are deployed again. */
  J38_CPU(Target.ratioAtMost(2)),
  /** That CPU time: over Pekko's. */
  J38_PEKKO(Target.ratioAtMost(1)),
  /** That CPU time for ten times the keys: over that of the fewer. */
  J38_GROWTH(Target.ratioAtMost(12)),
  /** The longest call of a healthy singleton meanwhile: over that of a plain verticle. */
  J38_CALL(Target.ratioAtMost(1)),
  /** Its calls that fail. */
  J38_FAILED(Target.valueAtMost(0)),
  /** The seconds from the return of the broker until all keys run. */
  J38_RECOVERY(Target.valueAtMost(5)),
  /** The attempts a second in the second half of the outage. */
  J38_ATTEMPTS(Target.valueAtMost(300)),
  /** One restart among 20,000 keys that all differ: over one among ten keys. */
  J39_RESTART(Target.ratioAtMost(2)),
  /** The CPU time of that JVM while 5 % of its keys fail for good: percent of a core. */
  J39_CPU(Target.valueAtMost(10)),
  /** Each step in the life of 1,000,000 actors: over that of 100,000. */
  J40_GROWTH(Target.ratioAtMost(12)),
  /** Healthy procs that are called unreachable meanwhile. */
  J40_UNREACHABLE(Target.valueAtMost(0)),
  /** Writes to 1,024 durable entities in one JVM: over those of Pekko's durable state. */
  J46_ONE_JVM(Target.ratioAtLeast(8)),
  /** The same in three JVMs. */
  J46_THREE_JVMS(Target.ratioAtLeast(5)),
  /** The same, one at a time. */
  J46_SERIAL(Target.ratioAtLeast(1)),
  /** The same to one id. */
  J46_HOT(Target.ratioAtLeast(1.5)),
  /** The same with values of 16 kB. */
  J46_LARGE(Target.ratioAtLeast(2)),
  /** The same as the first calls to stored ids. */
  J46_FIRST(Target.ratioAtLeast(3)),
  /** Turns that only read: over the calls to entities without state. */
  J46_READ(Target.ratioAtLeast(0.9)),
  /** Transfers by stored calls: over Pekko's plain writes. */
  J47_TRANSFERS(Target.ratioAtLeast(3)),
  /** The p99 from a stored call until its turn, in milliseconds. */
  J47_DELAY(Target.valueAtMost(50)),
  /** Live calls that fail while 100,000 reminders run. */
  J47_FAILED(Target.valueAtMost(0)),
  /** Transactions a second of a JVM at rest. */
  J47_REST(Target.valueAtMost(2)),
  /** How late a reminder is, in milliseconds. */
  J47_LATE(Target.valueAtMost(1000)),
  /** The first call to an entity: over Pekko's. */
  J44_FIRST(Target.ratioAtMost(0.5)),
  /** Calls to new ids a second: over Pekko's. */
  J44_NEW(Target.ratioAtLeast(2)),
  /** Calls to active entities a second: over Pekko's. */
  J44_ACTIVE(Target.ratioAtLeast(2)),
  /** The heap of an entity: over that of Pekko's and of a plain verticle together. */
  J44_HEAP(Target.ratioAtMost(1)),
  /** Calls that fail in a rolling update. */
  J44_FAILED(Target.valueAtMost(0)),
  /** The heap after 10,000,000 ids: over that after a tenth of them. */
  J44_GROWTH(Target.ratioAtMost(1.1)),
  /** The CPU time of a call with an order in one JVM: over an empty call and Jackson's copies. */
  J45_CPU(Target.ratioAtMost(1.2)),
  /** Such calls a second in three JVMs: over Pekko's. */
  J45_RATE(Target.ratioAtLeast(2)),
  /** Bad messages, until a good one is answered: over as many plain redeployments. */
  J48_TIME(Target.ratioAtMost(5)),
  /** The kilobytes that are logged meanwhile. */
  J48_LOG(Target.valueAtMost(100)),
  /** The starts of a key in a rolling update, or in half of one and its rollback: the mean. */
  J41_MEAN(Target.valueAtMost(1.1)),
  /** The most starts of any key. */
  J41_MOST(Target.valueAtMost(2)),
  /** The starts of all keys: over those of Pekko's entities. */
  J41_PEKKO(Target.ratioAtMost(1));

  private final Target.Kind kind;
  private final Target.Basis basis;
  private final double limit;

  Goal(Target target) {
    this.kind = target.kind();
    this.basis = target.basis();
    this.limit = target.limit();
  }

  Target target() {
    return new Target(kind, basis, limit);
  }
}
