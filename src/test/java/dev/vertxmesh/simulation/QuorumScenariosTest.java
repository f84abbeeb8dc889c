package dev.vertxmesh.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.quorum.Rosters;
import dev.vertxmesh.runtime.quorum.VotingQuorum;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.SettingsLayer;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.SimulatedDisk.Fault;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The quorum of hosts without meshes, whose views of the membership never have to agree. A run
 * fails as soon as a host with quorum is reported as fenced.
 */
@Tag("computing")
class QuorumScenariosTest {

  private static final Duration TIMEOUT = ofSeconds(15);

  private World world = newWorld(1);
  private final SimulationLog log = new SimulationLog(world.history);

  @BeforeEach
  void openLog() {
    log.open();
  }

  @AfterEach
  void closeLog() {
    log.close();
  }

  private static World newWorld(long seed) {
    World world = new World(seed, false);
    world.cluster.disagreesUntil = Long.MAX_VALUE;
    return world;
  }

  private void requireTwoHostsToFound() {
    world.settings =
        world.settings.with(
            SettingsLayer.commandLine(Map.of(MeshSettings.QUORUM_INITIAL_HOSTS.name(), "2")));
  }

  /** Starts or restarts hosts, a second apart. */
  private void start(String... names) {
    for (String name : names) {
      Host host = world.launch(name);
      host.quorum().watch(() -> host.jvm.execute(() -> checkFenced(host)));
      host.jvm.every(ofSeconds(1), () -> checkFenced(host));
      run(1);
    }
  }

  private void checkFenced(Host host) {
    for (Host other : running()) {
      boolean hasProcs = !other.isLeaving() && other.quorumUntil.compareTo(host.jvm.now()) > 0;
      if (hasProcs
          && host.quorum().fencedFor(other.member.localNode()).isPresent()
          && other.quorumSince.compareTo(
                  Rosters.voting(host.quorum()).lease(List::of).deadline().minus(TIMEOUT))
              < 0) {
        world.fail(
            Invariant.SINGLE_INSTANCE,
            "a host with quorum counts as fenced",
            host + " reports " + other);
      }
    }
  }

  private void run(double seconds) {
    world.run(Duration.ofMillis((long) (seconds * 1000)));
  }

  private List<Host> running() {
    return world.hosts().stream().filter(host -> host.jvm.isAlive()).toList();
  }

  private List<String> withQuorum() {
    return running().stream().filter(host -> host.quorum().holds()).map(Host::toString).toList();
  }

  private void block(String from, String to, Block block) {
    world.network.block(world.machine(from), world.machine(to), block);
  }

  /** Separates {@code side} from all other hosts, until the network is healed. */
  private void partition(Block block, String... side) {
    for (String inside : side) {
      for (Machine outside : world.machines()) {
        if (!List.of(side).contains(outside.name)) {
          block(inside, outside.name, block);
          block(outside.name, inside, block);
        }
      }
    }
  }

  private VotingQuorum at(String host) {
    return Rosters.voting(world.host(host).quorum());
  }

  private String node(String host) {
    return world.host(host).member.localNode();
  }

  private void assertConverged() {
    List<String> nodes = running().stream().map(host -> host.member.localNode()).toList();
    for (Host host : running()) {
      assertThat(host.quorum().reason()).as("%s", host).isEmpty();
      assertThat(host.quorum().holds()).as("%s", host).isTrue();
      assertThat(host.quorum().voters()).containsExactlyInAnyOrderElementsOf(nodes);
    }
  }

  @Test
  @DisplayName("a host that loses power is fenced after about 20 s, but not proven dead")
  void powerLoss() {
    start("a", "b", "c");
    world.host("a").powerOff();
    run(17);
    assertThat(at("b").fencedFor(node("a"))).isEmpty();
    assertThat(at("b").mayStillControl(node("a"))).isTrue();
    assertThat(at("b").reason()).isEqualTo("1 of 3 hosts are unreachable (a)");
    run(5);
    assertThat(at("b").fencedFor(node("a"))).isPresent();
    assertThat(at("c").mayStillControl(node("a"))).isFalse();
    assertThat(at("b").isDead(node("a"))).isFalse();
    assertConverged();
  }

  @ParameterizedTest
  @EnumSource(names = {"DROP", "REJECT", "DROP_EVENT_BUS"})
  @DisplayName("behind any firewall only the majority has quorum; the other host returns later")
  void firewall(Block block) {
    start("a", "b", "c");
    partition(block, "a");
    run(16);
    assertThat(withQuorum()).containsExactly("b", "c");
    run(150);
    assertThat(withQuorum()).containsExactly("b", "c");
    assertThat(at("a").fencedFor(node("b"))).isEmpty();
    assertThat(at("b").fencedFor(node("a")).orElseThrow()).isGreaterThan(Duration.ofMinutes(2));
    world.network.heal();
    run(4);
    assertConverged();
    assertThat(at("b").fencedFor(node("a"))).isEmpty();
  }

  @Test
  @DisplayName("a pause of 10 s costs no host its quorum")
  void shortPause() {
    start("a", "b", "c");
    world.host("a").jvm.freeze(ofSeconds(10));
    run(60);
    assertThat(running()).allMatch(host -> host.quorumTerms == 1);
  }

  @Test
  @DisplayName("a host that is frozen for 40 s and resumes in a partition never has quorum")
  void resumesPartitioned() {
    start("a", "b", "c");
    world.host("a").jvm.freeze(ofSeconds(40));
    run(39);
    partition(Block.DROP, "a");
    run(60);
    assertThat(world.host("a").quorumTerms).isOne();
    assertThat(withQuorum()).containsExactly("b", "c");
  }

  @Test
  @DisplayName("a host that restarts in a partition is not a majority of one")
  void restartsPartitioned() {
    start("a", "b", "c");
    partition(Block.REJECT, "a");
    String before = node("a");
    start("a");
    run(60);
    assertThat(world.host("a").quorumTerms).isZero();
    world.network.heal();
    run(4);
    assertConverged();
    assertThat(at("b").isDead(before)).isTrue();
  }

  @Test
  @DisplayName(
      "a host that has lost its disk has no quorum alone if a new cluster requires two hosts")
  void restartsWithoutDisk() {
    requireTwoHostsToFound();
    start("a", "b", "c");
    partition(Block.DROP, "a");
    world.machine("a").disk.erase();
    start("a");
    run(60);
    assertThat(world.host("a").quorumTerms).isZero();
    assertThat(at("a").reason()).contains("mesh.quorum.initial-hosts");
    world.network.heal();
    run(4);
    assertConverged();
  }

  @Test
  @DisplayName(
      "a host that lists only itself as a voter has no quorum alone if startup requires two hosts")
  void restartsWithTheListOfItsOwn() {
    start("a");
    requireTwoHostsToFound();
    start("a");
    run(60);
    assertThat(world.host("a").quorumTerms).isZero();
    assertThat(at("a").reason()).contains("1 of the 2 hosts that mesh.quorum.initial-hosts");

    start("b");
    run(4);
    assertConverged();

    world.host("b").shutDown();
    run(60);
    assertThat(withQuorum()).as("the setting applies only at the start").containsExactly("a");
  }

  @Test
  @DisplayName("of two hosts the older one continues alone, unless it has restarted")
  void twoHosts() {
    start("a", "b");
    partition(Block.REJECT, "a");
    run(5);
    assertThat(withQuorum()).containsExactly("a");
    start("a");
    run(60);
    assertThat(withQuorum()).isEmpty();
  }

  @Test
  @DisplayName("hosts that are replaced under new names do not accumulate")
  void replacedHosts() {
    start("h0", "h1", "h2");
    for (int old = 0; old < 6; old++) {
      start("h" + (old + 3));
      world.host("h" + old).powerOff();
      run(25);
      assertConverged();
      assertThat(running()).allMatch(host -> host.quorumTerms == 1);
    }
  }

  @Test
  @DisplayName("if two hosts reach the third but not each other, one of them is fenced")
  void partialPartition() {
    start("a", "b", "c");
    block("a", "c", Block.DROP);
    block("c", "a", Block.DROP);
    run(45);
    assertThat(withQuorum()).containsExactly("a", "b");
    assertThat(at("a").fencedFor(node("c"))).isPresent();
  }

  @Test
  @DisplayName("hosts that shut down together give up their votes, and are proven dead")
  void gracefulShutdown() {
    start("a", "b", "c");
    world.host("a").shutDown();
    world.host("b").shutDown();
    run(2);
    assertThat(withQuorum()).containsExactly("c");
    assertThat(at("c").isDead(node("a"))).isTrue();
    assertConverged();
  }

  @Test
  @DisplayName(
      "a partitioned host keeps its voter list and has no quorum while its shutdown is blocked")
  void slowShutdown() {
    start("a", "b", "c");
    partition(Block.DROP, "a");
    run(16);
    Host leaving = world.host("a");

    leaving.shutDown();
    run(20);

    assertThat(leaving.jvm.isAlive()).isTrue();
    assertThat(leaving.quorum().holds()).isFalse();
    assertThat(leaving.quorum().roster()).as("without one, a failover fences nobody").isPresent();
  }

  @Test
  @DisplayName("after a power loss of all hosts, any majority has quorum")
  void fullRestart() {
    start("a", "b", "c");
    world.hosts().forEach(Host::powerOff);
    start("c");
    run(60);
    assertThat(withQuorum()).isEmpty();
    start("b");
    assertThat(withQuorum()).containsExactly("b", "c");
  }

  @Test
  @DisplayName("a minority regains quorum once all other hosts are forgotten")
  void forget() {
    start("a", "b", "c");
    assertThat(at("a").forget("b").result()).isFalse();
    world.host("b").powerOff();
    world.host("c").powerOff();
    run(30);
    at("a").forget("b");
    run(5);
    assertThat(withQuorum()).isEmpty();
    at("a").forget("c");
    run(1);
    assertConverged();
    assertThat(at("a").isDead(node("c"))).isTrue();
  }

  @Test
  @DisplayName("a host that was forgotten by mistake returns, and no longer counts as dead")
  void forgottenByMistake() {
    start("a", "b", "c");
    partition(Block.DROP, "c");
    run(30);
    at("a").forget("c");
    run(1);
    assertThat(at("b").isDead(node("c"))).isTrue();
    world.network.heal();
    run(5);
    assertConverged();
    partition(Block.REJECT, "c");
    run(30);
    assertThat(at("b").isDead(node("c"))).isFalse();
  }

  @Test
  @DisplayName(
      "on one machine, released file locks prove that hosts are dead, so one host"
          + " regains quorum alone")
  void oneMachine() {
    world.oneMachine = true;
    start("a", "b", "c");
    world.hosts().forEach(Host::powerOff);
    start("c");
    assertThat(withQuorum()).containsExactly("c");
    assertThat(at("c").mayStillControl(node("a"))).isFalse();
    assertThat(at("c").isDead(node("a"))).as("its procs may still be exiting").isFalse();
    run(3);
    assertThat(at("c").isDead(node("a"))).isTrue();
  }

  @Test
  @DisplayName("hosts that started apart form one cluster, without a gap in their quorum")
  void foundedApart() {
    block("a", "b", Block.DROP);
    block("b", "a", Block.DROP);
    start("a", "b");
    world.network.heal();
    run(30);
    assertConverged();
    assertThat(running()).allMatch(host -> host.quorumTerms == 1);
  }

  @Test
  @DisplayName("a disk from an earlier cluster does not disturb the present one")
  void obsoleteDisk() {
    start("a", "b", "c");
    world.hosts().forEach(Host::powerOff);
    start("d", "e", "c");
    run(20);
    assertConverged();
    assertThat(running()).allMatch(host -> host.quorumTerms == 1);
  }

  @Test
  @DisplayName("a host with a full disk keeps its quorum, and stores the list later")
  void fullDisk() {
    start("a", "b");
    world.machine("a").disk.fail(Fault.FULL, ofSeconds(31));
    start("c");
    run(30);
    assertConverged();
    run(2);
    assertThat(Rosters.listsInForce(world.machine("a").disk.voters().stream().toList()))
        .singleElement()
        .matches(seats -> seats.size() == 3);
  }

  @Test
  @DisplayName(
      "only a host with quorum renews leases on behalf of controllers that are failing over")
  void renewsLeases() {
    start("a", "b", "c");
    List<MeshRecord> meshes =
        List.of(
            mesh("resident", "a", Optional.of(0L)),
            mesh("owned", "a", Optional.empty()),
            mesh("healthy", "c", Optional.of(0L)));
    assertThat(at("b").lease(() -> meshes).failingOver()).isEmpty();
    partition(Block.DROP, "a");
    run(3);
    assertThat(at("b").lease(() -> meshes).failingOver()).containsExactly("resident");
    run(30);
    assertThat(at("b").lease(() -> meshes).failingOver()).containsExactly("resident");
    assertThat(at("a").lease(() -> meshes).failingOver()).isEmpty();
  }

  private MeshRecord mesh(String name, String host, Optional<Long> takeovers) {
    return new MeshRecord(
        name,
        MeshKind.PROCS,
        1,
        node(host),
        "",
        Extent.unity(),
        "",
        List.of(),
        1,
        "",
        "running",
        Instant.EPOCH,
        takeovers,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  @DisplayName("on one machine, hosts that restart beside a frozen one leave a single quorum")
  void restartsBesideAFrozenHost() {
    world.oneMachine = true;
    start("a", "b", "c");
    world.host("a").jvm.freeze(ofSeconds(40));
    start("b", "c");
    partition(Block.DROP, "a");

    for (int second = 0; second < 80; second++) {
      run(1);
      if (world.host("a").jvm.isResponsive()) {
        assertThat(withQuorum()).containsExactly("b", "c");
      }
    }
  }

  @Test
  @DisplayName(
      "on one machine, restarted hosts form no second quorum while the surviving host is frozen")
  void restartsAfterAFrozenHostWentOnAlone() {
    world.oneMachine = true;
    start("a", "b", "c");
    world.host("b").crash();
    world.host("c").crash();
    run(5);
    assertThat(withQuorum()).containsExactly("a");
    world.host("a").jvm.freeze(ofSeconds(40));

    start("b", "c");
    run(30);

    assertThat(running()).filteredOn(host -> host.quorumTerms > 0).containsExactly(world.host("a"));
    run(20);
    assertConverged();
  }

  @Test
  @DisplayName("hosts without quorum after the first voter is lost suggest 'mesh hosts forget'")
  void returnsAfterTheFirstVoterWasLost() {
    start("a", "b", "c");
    world.host("c").shutDown();
    run(3);
    world.host("a").powerOff();
    start("c");
    run(30);
    assertThat(withQuorum()).isEmpty();
    assertThat(List.of("b", "c"))
        .allSatisfy(host -> assertThat(at(host).reason()).endsWith("run `mesh hosts forget a`"));

    at("c").forget("a");
    run(3);

    assertConverged();
  }

  @Test
  @DisplayName("a flapping host stays out of the voter list for growing periods")
  void flapping() {
    start("a", "b", "c");
    List<Long> waits = Stream.generate(this::secondsOutAfterAFlap).limit(4).toList();
    assertThat(waits.get(0)).isLessThan(5);
    assertThat(waits.get(1)).isBetween(15L, 20L);
    assertThat(waits.get(2)).isBetween(30L, 35L);
    assertThat(waits.get(3)).isBetween(60L, 65L);

    run(400);

    assertThat(secondsOutAfterAFlap()).isLessThan(5);
  }

  private long secondsOutAfterAFlap() {
    partition(Block.DROP, "c");
    run(30);
    world.network.heal();
    long healedAt = world.timeline.now();
    world.await("the return of c", at("c")::holds);
    run(1);
    return (world.timeline.now() - healedAt) / 1000;
  }

  @Test
  @DisplayName("random faults: no split brain, and convergence (-Dquorum.seeds, -Dquorum.first)")
  void randomFaults() {
    long first = Long.getLong("quorum.first", 0);
    for (long seed = first; seed < first + Long.getLong("quorum.seeds", 40); seed++) {
      try {
        simulate(seed);
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError(
            "seed " + seed + ": " + failure.getMessage() + "\n" + world.history.summary(0),
            failure);
      }
    }
  }

  private void simulate(long seed) {
    List<String> names = List.of("a", "b", "c", "d", "e").subList(0, 2 + (int) (seed % 4));
    world = newWorld(seed);
    requireTwoHostsToFound();
    start(names.toArray(String[]::new));
    SplittableRandom random = world.timeline.random;
    world.network.latencyMillis = random.nextBoolean() ? 20 : 800;
    for (int step = 0; step < 14; step++) {
      injectFault(names, random);
      run(random.nextDouble(random.nextBoolean() ? 2 : 30));
    }
    String[] side = someOf(names);
    partition(Block.DROP, side);
    run(45);
    assertThat(withQuorum().stream().map(List.of(side)::contains).distinct())
        .as("sides with quorum")
        .hasSizeLessThan(2);
    recover(names);
    assertConverged();
  }

  private void injectFault(List<String> names, SplittableRandom random) {
    String name = world.timeline.pick(names);
    String other =
        names.get((names.indexOf(name) + random.nextInt(1, names.size())) % names.size());
    Block block = world.timeline.pick(List.of(Block.values()));
    switch (random.nextInt(12)) {
      case 0, 1 -> partition(block, someOf(names));
      case 2 -> block(name, other, block);
      case 3 -> {
        block(name, other, block);
        block(other, name, block);
      }
      case 4 -> world.host(name).jvm.freeze(ofSeconds(random.nextInt(45)));
      case 5 -> world.host(name).powerOff();
      case 6 -> world.hostsUp().stream().filter(world.host(name)::equals).forEach(Host::shutDown);
      case 7, 8 -> start(name);
      case 9 -> {
        // Two hosts with empty disks are entitled to form a new cluster.
        if (world.machines().stream().allMatch(one -> one.disk.voters().isPresent())) {
          world.host(name).powerOff();
          world.machine(name).disk.erase();
        }
        start(name);
      }
      default -> world.network.heal();
    }
  }

  private String[] someOf(List<String> names) {
    return names.stream().filter(name -> world.timeline.chance(0.5)).toArray(String[]::new);
  }

  /** Starts all hosts. Only votes that were lost with their disks need an operator. */
  private void recover(List<String> names) {
    world.network.heal();
    run(6);
    names.stream().filter(name -> !world.host(name).jvm.isAlive()).forEach(this::start);
    run(25);
    names.stream()
        .filter(name -> world.machine(name).disk.wasErased() && !at("a").holds())
        .forEach(at("a")::forget);
    // A host that was lost repeatedly waits for up to two minutes.
    run(150);
  }

  @ParameterizedTest
  @CsvSource({"15, 15", "5, 15", "15, 5", "5, 5"})
  @DisplayName("fencing waits for the lost host's quorum timeout, not for that of the other hosts")
  void mixedTimeouts(int ofOthers, int ofLost) {
    setTimeout(ofOthers);
    world.start("a", "b");
    setTimeout(ofLost);
    world.start("c");
    run(30);
    String lost = node("c");
    long cutAt = world.timeline.now();

    partition(Block.REJECT, "c");
    world.await("the fencing", () -> at("a").fencedFor(lost).isPresent());

    Host cutOff = world.host("c");
    Duration margin = ofSeconds(ofLost).dividedBy(5);
    assertThat(cutOff.quorumUntil.plus(margin)).isLessThanOrEqualTo(cutOff.jvm.now());
    assertThat(world.timeline.now() - cutAt).isLessThan(1_200L * ofLost + 1_500);
  }

  private void setTimeout(int seconds) {
    world.settings =
        world.settings.with(
            SettingsLayer.commandLine(Map.of(MeshSettings.QUORUM_TIMEOUT.name(), seconds + "s")));
  }
}
