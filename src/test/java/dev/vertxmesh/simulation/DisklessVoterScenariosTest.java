package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.simulation.DisklessVoters.Node;
import dev.vertxmesh.simulation.Network.Block;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The quorum of application hosts. */
@Tag("computing")
class DisklessVoterScenariosTest {

  private World world = new World(1, false);
  private DisklessVoters jvms = new DisklessVoters(world);
  private final SimulationLog log = new SimulationLog(world.history);

  @BeforeEach
  void openLog() {
    log.open();
  }

  @AfterEach
  void closeLog() {
    log.close();
  }

  private void useSeed(long seed) {
    world = new World(seed, false);
    jvms = new DisklessVoters(world);
  }

  private void run(int seconds) {
    world.run(ofSeconds(seconds));
  }

  private void start(String... names) {
    jvms.start(names);
    run(2);
  }

  private void startWithList(String... names) {
    jvms.hasList = true;
    start(names);
  }

  private void isolate(String name) {
    for (Machine other : world.faults.others(world.machine(name))) {
      world.network.block(world.machine(name), other, Block.DROP);
      world.network.block(other, world.machine(name), Block.DROP);
    }
  }

  private void assertFirstTenures() {
    assertThat(jvms.running()).extracting(Node::tenure).containsOnly(1L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clusterFormationAndJoiningDoNotWaitForAHeartbeat(boolean hasList) {
    jvms.hasList = hasList;
    jvms.launch("a", "b", "c");
    assertThat(jvms.converge()).isLessThan(ofMillis(200));
    jvms.launch("d");
    assertThat(jvms.converge()).isLessThan(ofMillis(200));
    assertFirstTenures();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4, 8})
  void eightOfTenLeaveAtOnce(int firstSurvivor) {
    start("a", "b", "c");
    jvms.launch("d", "e", "f", "g", "h", "i", "j");
    assertThat(jvms.converge()).isLessThan(ofSeconds(4));
    List<Node> leaving = new ArrayList<>(jvms.running());
    leaving.subList(firstSurvivor, firstSurvivor + 2).clear();
    Future<?> left = Future.all(leaving.stream().map(Node::shutDown).toList());

    assertThat(world.timeline.runUntil(left::isComplete, ofSeconds(4))).isTrue();
    assertThat(
            world.timeline.runUntil(
                () -> jvms.running().stream().anyMatch(node -> !node.quorum.holds()),
                ofSeconds(40)))
        .isFalse();
    assertFirstTenures();
  }

  @Test
  void soleVoterMayLeaveAtAnyMomentWhileOthersJoin() {
    for (int millis = 0; millis < 40; millis++) {
      useSeed(millis);
      start("a");
      jvms.launch("b", "c");
      world.run(ofMillis(millis));
      jvms.get("a").shutDown();
      assertThat(jvms.converge()).as("after %s ms", millis).isLessThan(ofSeconds(3));
    }
  }

  @Test
  void jvmThatHasLeftCountsAsFencedWhileItIsStillAMember() {
    start("a", "b");
    world.await(jvms.get("a").leave());
    run(2);

    assertThat(jvms.get("a").tenure()).isZero();
    assertThat(jvms.get("b").quorum.fencedFor(jvms.get("a").id())).isPresent();
    assertThat(jvms.get("b").quorum.mayStillControl(jvms.get("a").id())).isFalse();
  }

  @Test
  void hostsAndApplicationsDoNotCountEachOther() {
    start("x", "y");
    world.start("a");
    start("z");
    assertThat(world.host("a").quorum().voters()).containsExactly(World.FIRST_NODE);

    jvms.running().forEach(Node::delete);
    run(30);
    assertThat(world.host("a").quorum().holds()).isTrue();
  }

  @Test
  void recordSurvivesTheReplacementOfAllJvmsAndReachesNoOtherHost() {
    world.start("a");
    start("x");
    String type = OfferKind.SINGLETON.type();
    MeshRecord listing =
        new MeshRecord(
            "billing",
            MeshKind.ACTORS,
            1,
            jvms.get("x").id(),
            "",
            Extent.of(OfferKind.DIMENSION, 1),
            "",
            List.of(""),
            1,
            type,
            "running",
            Instant.EPOCH,
            Optional.of(0L),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    SpawnMesh spec =
        Json.read(
            SpawnMesh.class, JsonObject.of("mesh", "billing", "kind", "actors", "type", type));
    ControllerRecord record = new ControllerRecord("billing", 1, 0, spec, JsonObject.of(), 1L);
    assertThat(world.await(jvms.get("x").store.put(listing, record, Durability.DISK)).result())
        .isTrue();

    jvms.start("y");
    world.await(jvms.get("x").shutDown());
    run(40);

    assertThat(world.await(jvms.get("y").store.find("billing")).result()).contains(record);
    assertThat(world.await(world.host("a").store().find("billing")).result()).isEmpty();
  }

  @Test
  void withoutAListTheReasonNamesBothRemedies() {
    start("a", "b", "c");
    jvms.get("a").delete();
    jvms.get("b").delete();
    jvms.launch("d");
    run(200);
    Node survivor = jvms.get("c");
    assertThat(survivor.tenure()).isZero();
    assertThat(survivor.quorum.reason())
        .contains("MeshOptions.nodes", "`mesh hosts forget a`", "`mesh hosts forget b`");

    survivor.quorum.forget("a");
    survivor.quorum.forget("b");
    assertThat(jvms.converge()).isLessThan(ofSeconds(1));
  }

  @Test
  void votersWithOneNameAreCountedSeparately() {
    start("a", "b");
    Node twin = jvms.get("b");
    jvms.launch("b");
    run(15);
    twin.kill();
    jvms.get("b").kill();
    run(2);

    assertThat(jvms.get("a").quorum.reason())
        .contains("2 of 3")
        .containsOnlyOnce("`mesh hosts forget b`");
  }

  @Test
  void forgettingAMajorityEndsTheTenureOfTheSurvivor() {
    start("a", "b", "c");
    jvms.get("a").delete();
    jvms.get("b").delete();
    run(1);
    jvms.get("c").quorum.forget("a");
    jvms.get("c").quorum.forget("b");
    run(1);

    assertThat(jvms.get("c").tenure()).isEqualTo(2);
  }

  @Test
  void absentMajorityIsForgotten() {
    startWithList("a", "b", "c");
    jvms.get("a").delete();
    jvms.get("b").delete();

    assertThat(jvms.converge()).isBetween(ofSeconds(18), ofSeconds(22));
  }

  @Test
  void containersThatRestartReplaceTheirEarlierRuns() {
    startWithList("a", "b", "c");
    jvms.get("a").kill();
    jvms.get("b").kill();
    run(60);
    assertThat(jvms.get("c").quorum.reason()).contains("waiting for the listed nodes a, b");

    jvms.launch("a", "b");
    assertThat(jvms.converge()).isLessThan(ofSeconds(22));
  }

  @Test
  void newJvmsContinueAListWhoseVotersAreAllDead() {
    startWithList("a", "b", "c");
    jvms.get("a").delete();
    jvms.get("b").delete();
    run(6);
    jvms.launch("d", "e");
    run(1);
    jvms.get("c").delete();

    assertThat(jvms.converge()).isLessThan(ofSeconds(22));
  }

  @Test
  void clusterFormationWaitsForTheListedNodes() {
    jvms.hasList = true;
    world.machine("b");
    isolate("a");
    jvms.launch("a", "b");
    run(60);
    assertThat(jvms.running()).extracting(Node::tenure).containsOnly(0L);
    assertThat(jvms.get("a").quorum.reason()).contains("waiting for the listed nodes b");

    world.network.heal();
    jvms.converge();
    assertFirstTenures();
  }

  @Test
  void isolatedJvmDoesNotForgetVotersThatWereReplacedWithoutIt() {
    startWithList("a", "b", "c");
    world.machine("d");
    isolate("c");
    run(30);
    jvms.launch("d");
    run(2);
    jvms.get("a").shutDown();
    jvms.get("b").shutDown();
    run(200);

    assertThat(jvms.get("c").tenure()).isZero();
    assertThat(jvms.get("d").tenure()).isOne();
  }

  @Test
  void tieBreakerThatStillRunsFencesItselfWhenTheListDropsIt() {
    startWithList("a", "b");
    isolate("a");
    run(40);
    jvms.existing.remove("a");
    run(25);

    assertThat(jvms.get("a").tenure()).isZero();
    assertThat(jvms.get("b").tenure()).isPositive();
  }

  @Test
  void tieBreakerThatWasFrozenReadsTheListBeforeItResumes() {
    startWithList("a", "b");
    isolate("a");
    jvms.get("a").jvm.freeze(ofSeconds(60));
    jvms.existing.remove("a");
    run(59);

    assertThat(jvms.get("b").tenure()).isPositive();
    assertThat(world.timeline.runUntil(() -> jvms.get("a").tenure() > 0, ofSeconds(60))).isFalse();
  }

  enum BadList {
    FAILS,
    THROWS,
    HANGS,
    EMPTY,
    NULL,
    UNRELATED;

    Future<Set<String>> read() {
      return switch (this) {
        case FAILS -> Future.failedFuture("403 Forbidden");
        case THROWS -> throw new IllegalStateException("no token");
        case HANGS -> Promise.<Set<String>>promise().future();
        case EMPTY -> Future.succeededFuture(Set.of());
        case NULL -> Future.succeededFuture();
        case UNRELATED -> Future.succeededFuture(Set.of("10.0.0.1"));
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  void invalidNodeListDoesNotAffectQuorum(BadList bad) {
    startWithList("a", "b");
    jvms.list = bad::read;
    start("c");
    isolate("a");
    run(200);

    assertThat(jvms.running()).extracting(Node::tenure).containsExactly(0L, 1L, 1L);
    assertThat(jvms.get("a").quorum.reason()).contains("the list of nodes (MeshOptions.nodes)");
  }

  @Test
  void staleNodeListDoesNotMakeAMinorityForgetNewVoters() {
    startWithList("a");
    jvms.list = () -> Future.succeededFuture(Set.of("a"));
    start("b", "c");
    isolate("a");
    run(110);

    assertThat(jvms.running()).extracting(Node::tenure).containsExactly(0L, 1L, 1L);
  }

  @Test
  void jvmThatChangesItsClusterBeginsANewTenure() {
    start("a");
    isolate("b");
    jvms.launch("b");
    run(5);
    assertFirstTenures();

    world.network.heal();
    jvms.converge();
    assertThat(jvms.running()).extracting(Node::tenure).containsExactly(1L, 2L);
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("voters.seeds", 10));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void gracefulChangesNeverInterruptQuorum(long seed) {
    useSeed(seed);
    jvms.hasList = seed % 2 == 0;
    start("a", "b", "c");
    for (int step = 0; step < 12; step++) {
      Node staying = world.timeline.pick(jvms.running());
      jvms.running().stream()
          .filter(node -> node != staying && world.timeline.chance(0.4))
          .forEach(Node::shutDown);
      for (int added = world.timeline.random.nextInt(5); added > 0; added--) {
        jvms.launch("n" + step + "-" + added);
        world.run(world.timeline.between(0, 20));
      }
      // New JVMs that would outvote the others first have to run for 12 s.
      assertThat(jvms.converge()).isLessThan(ofSeconds(12 + 8));
      assertFirstTenures();
      world.run(world.timeline.between(0, 2_000));
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyRunWithAnAccurateNodeListConverges(long seed) {
    useSeed(seed);
    jvms.hasList = true;
    world.cluster.disagreesUntil = seed % 3 == 0 ? 100_000 : 0;
    jvms.launch("a", "b", "c");
    for (int step = 0; step < 20; step++) {
      world.run(world.timeline.between(0, world.timeline.pick(List.of(30, 3_000, 40_000))));
      if (jvms.running().isEmpty() || world.timeline.chance(0.3)) {
        jvms.launch("n" + step);
      } else {
        disturb(world.timeline.pick(jvms.running()));
      }
    }
    world.network.heal();
    world.network.noise = Network.Noise.NONE;
    jvms.launch("last");
    run(60);
    jvms.converge();

    assertThat(jvms.running()).allMatch(node -> node.tenure() > 0);
  }

  private void disturb(Node node) {
    switch (world.timeline.random.nextInt(8)) {
      case 0 -> node.shutDown();
      case 1 -> node.delete();
      case 2 -> node.powerOff();
      case 3 -> {
        node.kill();
        jvms.launch(node.name());
      }
      case 4 -> node.jvm.freeze(world.timeline.between(1_000, 60_000));
      case 5 -> isolate(node.name());
      case 6 -> world.network.noise = new Network.Noise(0.1, 0.1, 0.1);
      default -> world.network.heal();
    }
  }
}
