package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The JVMs of an application, the platform that starts and stops them, and their operator. */
final class Application {

  static final String BILLING = "billing";
  static final String FEEDS = "feeds";

  private static final Instant BEGINNING = Instant.parse("2026-03-01T00:00:00Z");
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  final World world;
  final ApplicationCheck check;
  final SimulatedArbiter arbiter;

  /** The names of its singleton and of its spread verticles. */
  final String billing;

  final String feeds;

  final List<Workload> workloads = new ArrayList<>();

  /** The applications with which it shares its voters, including itself. */
  final List<Application> electorate = new ArrayList<>(List.of(this));

  /** The applications in its cluster that have voters of their own. */
  final List<Application> neighbours = new ArrayList<>();

  /** What the JVMs that start from now on offer. */
  final Map<String, Integer> version = new TreeMap<>();

  /** What {@code MeshOptions.application} sets; empty for an unnamed one. */
  String name = "";

  /** What {@code MeshOptions.version} sets in the JVMs that start from now on; empty for none. */
  String versionName = "";

  /** The names from which {@link #changeVersion} picks. */
  List<String> versionNames = List.of();

  /** Whether the JVMs that start from now on use the arbiter. */
  boolean hasArbiter;

  /** Whether the JVMs that start from now on can use only the first record of the arbiter. */
  boolean lacksSecondRecord;

  /** False if the JVMs that start from now on have no cluster manager. */
  boolean isClustered = true;

  /** Whether it sets {@code MeshOptions.nodes}. Otherwise its voters get Hazelcast's list. */
  boolean hasNodeList = true;

  /** The machines of the listed members that never vote. */
  final List<String> frontEnds = new ArrayList<>();

  /** False if its JVMs with an arbiter find each other only through that. */
  boolean listsMembersBesideArbiter;

  /** What the list is that Hazelcast gives the JVMs that start from now on. */
  ListedMembers.Kind memberList = ListedMembers.Kind.COMPLETE;

  /** Whether its JVMs know that no two share a kernel, as on the machines of Docker Swarm. */
  boolean hasSeparateKernels;

  /** By how much the list lags that a new JVM reads. */
  Supplier<Duration> listLag = () -> Duration.ZERO;

  /** True plants a fault: a restarted JVM may read a list from the time of its predecessor. */
  boolean listMayPredateRestart;

  int initialNodes = 1;

  /**
   * Whether a host name has a suffix for its run, as it has without a list or a configured name.
   */
  boolean namesEachRun;

  /**
   * By how much the wall clocks may differ. If absent, all clocks show the time of the timeline.
   */
  Optional<Duration> clockSkew = Optional.empty();

  /** Varies the steps of a random run, without a throw of the dice that choose them. */
  Dice variantDice = new Dice(0);

  Restart restartPolicy = Restart.always().forever();

  /** False plants a fault in the JVMs that start from now on. */
  boolean agentsFence = true;

  private final List<ApplicationJvm> jvms = new ArrayList<>();

  /** The nodes that have existed from each time on. */
  private final NavigableMap<Long, Set<String>> nodes =
      new TreeMap<>(Map.of(Long.MIN_VALUE, Set.of()));

  private final String prefix;

  Application(World world) {
    this(world, "");
  }

  /** The names of its nodes and meshes begin with {@code prefix}. */
  Application(World world, String prefix) {
    this.prefix = prefix;
    this.billing = prefix + BILLING;
    this.feeds = prefix + FEEDS;
    version.putAll(Map.of(billing, 1, feeds, 12));
    this.world = world;
    this.arbiter = new SimulatedArbiter(world);
    this.check = new ApplicationCheck(world, this);
  }

  /** What the JVM reads of the list of nodes, wherever that comes from. */
  Supplier<Set<String>> nodeList(ApplicationJvm reader) {
    Duration lag = listLag.get();
    if (!lag.isZero()) {
      world.history.step("the list of " + reader + " lags by " + lag);
    }
    boolean isRestart = jvms.stream().anyMatch(jvm -> jvm != reader && jvm.pod.equals(reader.pod));
    long earliest = isRestart && !listMayPredateRestart ? world.timeline.now() : Long.MIN_VALUE;
    LongSupplier time = () -> Math.max(earliest, world.timeline.now() - lag.toMillis());
    return () -> readList(reader, time.getAsLong());
  }

  Set<String> listed() {
    return nodes.lastEntry().getValue();
  }

  boolean hasBegunToVote(String node) {
    return jvms.stream()
        .anyMatch(
            jvm ->
                jvm.member.localNode().equals(node) && jvm.quorum().applicationRule().isPresent());
  }

  /** Whether some of its JVMs have no list: they use multicast, or have an arbiter instead. */
  boolean mayStartApart() {
    return !hasNodeList
        && (world.usesMulticast || jvms.stream().anyMatch(ApplicationJvm::hasArbiter));
  }

  private Set<String> readList(ApplicationJvm reader, long time) {
    Set<String> listed = nodes.floorEntry(time).getValue();
    if (reader.tenure() == 0
        && listed.contains(reader.pod)
        && up().stream().anyMatch(jvm -> jvm.tenure() > 0 && !listed.contains(jvm.pod))) {
      world.coverage.reach(Danger.LIST_LACKS_VOTER);
    }
    return listed;
  }

  void unlist(String pod) {
    editList(names -> names.remove(pod));
  }

  void editList(Consumer<Set<String>> edit) {
    Set<String> names = new TreeSet<>(listed());
    edit.accept(names);
    nodes.put(world.timeline.now(), Set.copyOf(names));
  }

  Settings settings() {
    Map<String, String> own = new HashMap<>();
    if (!name.isEmpty()) {
      own.put(MeshSettings.APPLICATION.name(), name);
    }
    if (!versionName.isEmpty()) {
      own.put(MeshSettings.APPLICATION_VERSION.name(), versionName);
    }
    if (initialNodes > 1) {
      own.put(MeshSettings.QUORUM_INITIAL_HOSTS.name(), String.valueOf(initialNodes));
    }
    return world.settings.with(SettingsLayer.commandLine(own));
  }

  void setClocks(Jvm jvm) {
    if (clockSkew.isPresent()) {
      jvm.monotonicOrigin = world.timeline.random.nextLong(Duration.ofDays(400).toMillis());
      setWallClock(jvm);
    }
  }

  void setWallClock(Jvm jvm) {
    Duration ahead = world.timeline.between(0, clockSkew.orElseThrow().toMillis());
    jvm.wallOrigin = BEGINNING.plus(ahead).toEpochMilli();
    if (!ahead.isZero()) {
      world.history.step("the clock of " + jvm + " is ahead by " + ahead);
    }
  }

  /** The JVMs that are up, oldest first. */
  List<ApplicationJvm> up() {
    return jvms.stream().filter(ApplicationJvm::isUp).toList();
  }

  /** The JVMs that are up, without the standbys of an application that has no cluster. */
  List<ApplicationJvm> active() {
    return up().stream().filter(jvm -> isClustered || jvm.tenure() > 0).toList();
  }

  boolean hasMixedVersions() {
    return up().stream().map(ApplicationJvm::versionName).distinct().count() > 1;
  }

  /** Whether any of its JVMs has run without an arbiter. */
  boolean hasHadVoters() {
    return !jvms.stream().allMatch(ApplicationJvm::hasArbiter);
  }

  IntSummaryStatistics countsEverOffered(String mesh) {
    return jvms.stream()
        .filter(jvm -> jvm.offers.containsKey(mesh))
        .mapToInt(jvm -> jvm.offers.get(mesh))
        .summaryStatistics();
  }

  ApplicationJvm controllerOf(String mesh) {
    List<Member> listeners = world.network.listeners(Addresses.controller(mesh));
    return up().stream().filter(one -> listeners.contains(one.member)).findFirst().orElseThrow();
  }

  /** Starts a JVM under a new name, without waiting for it. */
  ApplicationJvm launch() {
    return launch(nextName());
  }

  String nextName() {
    return nextNames(1).get(0);
  }

  List<String> nextNames(int count) {
    return IntStream.range(jvms.size(), jvms.size() + count)
        .mapToObj(index -> prefix + "pod" + index)
        .toList();
  }

  ApplicationJvm launch(String pod) {
    String node = pod + "-" + jvms.size();
    world.history.step(
        "start " + node + " with " + version + (versionName.isEmpty() ? "" : " as " + versionName));
    editList(names -> names.add(pod));
    ApplicationJvm jvm = new ApplicationJvm(this, pod, node, version);
    jvms.add(jvm);
    return jvm;
  }

  /** Starts JVMs at the same time, and waits until they are ready. */
  void start(int count) {
    List<ApplicationJvm> added = Stream.generate(this::launch).limit(count).toList();
    check.await(
        Invariant.ONE_CLUSTER,
        "a JVM does not get ready",
        () ->
            added.stream()
                .allMatch(jvm -> jvm.isReady() || (!isClustered && jvm.quorum().isStandby())));
  }

  Future<Void> shutDown(ApplicationJvm jvm) {
    return jvm.leave().andThen(left -> delete(jvm));
  }

  void delete(ApplicationJvm jvm) {
    jvm.kill();
    unlist(jvm.pod);
  }

  /** Kills the JVM, and starts the next one on its node, as Kubernetes restarts a container. */
  ApplicationJvm restartAtOnce(ApplicationJvm jvm) {
    jvm.kill();
    return launch(jvm.pod);
  }

  /** Lets the next JVMs offer another count, and perhaps another singleton. */
  void changeVersion(Dice dice) {
    version.put(feeds, dice.pick(List.of(2, 5, 9)));
    version.compute(prefix + "extra", (mesh, before) -> dice.chance(0.3) ? 1 : null);
    if (!versionNames.isEmpty()) {
      versionName = dice.pick(versionNames);
    }
  }

  /** Lets the workloads take a step, and a little time pass. */
  void pause(Dice dice) {
    workloads.forEach(workload -> workload.step(dice));
    world.run(dice.between(0, dice.pick(List.of(20, 300, 4_000))));
  }

  void powerOff(ApplicationJvm jvm) {
    world.history.step(jvm + " loses power");
    jvm.jvm.exit();
    unlist(jvm.pod);
  }

  /**
   * Replaces the JVMs in turn. With {@code surge}, each new one is ready before an old one stops.
   */
  void replace(List<ApplicationJvm> old, boolean surge) {
    for (ApplicationJvm jvm : old) {
      start(surge ? 1 : 0);
      world.await(shutDown(jvm));
      start(surge ? 0 : 1);
    }
  }

  Future<MeshState> command(String mesh, Action action, Object body) {
    return world
        .timeline
        .pick(up())
        .request(Addresses.controller(mesh), action, body, MeshState.class);
  }

  Future<MeshState> stop(String mesh) {
    return command(mesh, Action.STOP, new StopMesh(mesh, Ranks.none(), "a stop", DEADLINE, false));
  }

  Future<MeshState> restart(String mesh) {
    check.stopped.remove(mesh);
    return command(
        mesh, Action.RESTART, new RestartRanks(mesh, Ranks.none(), "a restart", DEADLINE));
  }

  Future<?> drain(ApplicationJvm jvm) {
    return jvm.request(
        Addresses.host(jvm.name), Action.STOP_HOST, new StopAll("a drain", DEADLINE), Object.class);
  }

  Future<?> rebalance(ApplicationJvm jvm) {
    return jvm.request(
        Addresses.host(jvm.name), Action.REBALANCE, new MeshQuery(jvm.name), Object.class);
  }
}
