package dev.vertxmesh.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.quorum.SimulatedHosts.Block;
import dev.vertxmesh.quorum.SimulatedHosts.Host;
import dev.vertxmesh.quorum.VoterStore.Stored;
import dev.vertxmesh.registry.MeshRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

@DisplayName("the quorum of hosts, on virtual time")
class VotingQuorumTest {

  private static final Logger LOG = (Logger) LoggerFactory.getLogger(VotingQuorum.class);

  private SimulatedHosts cluster = new SimulatedHosts(1, 1);

  @BeforeAll
  static void silence() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreLog() {
    LOG.setLevel(null);
  }

  private VotingQuorum at(String host) {
    return cluster.host(host).quorum;
  }

  private String node(String host) {
    return cluster.host(host).node;
  }

  private void assertConverged() {
    List<String> nodes = cluster.running().stream().map(host -> host.node).toList();
    for (Host host : cluster.running()) {
      assertThat(host.quorum.reason()).as(host.node).isEmpty();
      assertThat(host.quorum.holds()).as(host.node).isTrue();
      assertThat(host.quorum.voters()).containsExactlyInAnyOrderElementsOf(nodes);
    }
  }

  @Test
  @DisplayName("a host that loses power is fenced after about 20 s, but not proven dead")
  void powerLoss() {
    cluster.start("a", "b", "c").host("a").powerOff();
    cluster.run(17);
    assertThat(at("b").fencedFor(node("a"))).isEmpty();
    assertThat(at("b").mayStillControl(node("a"))).isTrue();
    assertThat(at("b").reason()).isEqualTo("1 of 3 hosts are unreachable (a)");
    cluster.run(5);
    assertThat(at("b").fencedFor(node("a"))).isPresent();
    assertThat(at("c").mayStillControl(node("a"))).isFalse();
    assertThat(at("b").isDead(node("a"))).isFalse();
    assertConverged();
  }

  @ParameterizedTest
  @EnumSource(Block.class)
  @DisplayName("behind any firewall only the majority has quorum; the other host returns later")
  void firewall(Block block) {
    cluster.start("a", "b", "c").partition(block, "a");
    cluster.run(16);
    assertThat(cluster.withQuorum()).containsExactly("b", "c");
    cluster.run(150);
    assertThat(cluster.withQuorum()).containsExactly("b", "c");
    assertThat(at("a").fencedFor(node("b"))).isEmpty();
    assertThat(at("b").fencedFor(node("a")).orElseThrow()).isGreaterThan(Duration.ofMinutes(2));
    cluster.heal();
    cluster.run(4);
    assertConverged();
    assertThat(at("b").fencedFor(node("a"))).isEmpty();
  }

  @Test
  @DisplayName("a pause of 10 s costs no host its quorum")
  void shortPause() {
    cluster.start("a", "b", "c").host("a").freeze(10);
    cluster.run(60);
    assertThat(cluster.running()).allMatch(host -> host.terms == 1);
  }

  @Test
  @DisplayName("a host that is frozen for 40 s and resumes in a partition never has quorum")
  void resumesPartitioned() {
    cluster.start("a", "b", "c").host("a").freeze(40);
    cluster.run(39);
    cluster.partition(Block.DROP, "a");
    cluster.run(60);
    assertThat(cluster.host("a").terms).isOne();
    assertThat(cluster.withQuorum()).containsExactly("b", "c");
  }

  @Test
  @DisplayName("a host that restarts in a partition is not a majority of one")
  void restartsPartitioned() {
    cluster.start("a", "b", "c").partition(Block.REJECT, "a");
    String before = node("a");
    cluster.start("a").run(60);
    assertThat(cluster.host("a").terms).isZero();
    cluster.heal();
    cluster.run(4);
    assertConverged();
    assertThat(at("b").isDead(before)).isTrue();
  }

  @Test
  @DisplayName("nor is one that has lost its disk, if a new cluster takes two hosts")
  void restartsWithoutDisk() {
    cluster = new SimulatedHosts(1, 2).start("a", "b", "c");
    cluster.partition(Block.DROP, "a");
    cluster.disks().remove("a");
    cluster.start("a").run(60);
    assertThat(cluster.host("a").terms).isZero();
    assertThat(at("a").reason()).contains("mesh.quorum.initial-hosts");
    cluster.heal();
    cluster.run(4);
    assertConverged();
  }

  @Test
  @DisplayName("of two hosts the older one continues alone, unless it has restarted")
  void twoHosts() {
    cluster.start("a", "b").partition(Block.REJECT, "a");
    cluster.run(5);
    assertThat(cluster.withQuorum()).containsExactly("a");
    cluster.start("a").run(60);
    assertThat(cluster.withQuorum()).isEmpty();
  }

  @Test
  @DisplayName("hosts that are replaced under new names do not accumulate")
  void replacedHosts() {
    cluster.start("h0", "h1", "h2");
    for (int old = 0; old < 6; old++) {
      cluster.start("h" + (old + 3)).host("h" + old).powerOff();
      cluster.run(25);
      assertConverged();
      assertThat(cluster.running()).allMatch(host -> host.terms == 1);
    }
  }

  @Test
  @DisplayName("of two hosts that lose each other but reach the third, one is fenced")
  void partialPartition() {
    cluster.start("a", "b", "c");
    cluster.block("a", "c", Block.DROP);
    cluster.block("c", "a", Block.DROP);
    cluster.run(45);
    assertThat(cluster.withQuorum()).containsExactly("a", "b");
    assertThat(at("a").fencedFor(node("c"))).isPresent();
  }

  @Test
  @DisplayName("hosts that shut down together give up their votes, and are proven dead")
  void gracefulShutdown() {
    cluster.start("a", "b", "c");
    cluster.host("a").shutDown();
    cluster.host("b").shutDown();
    cluster.run(2);
    assertThat(cluster.withQuorum()).containsExactly("c");
    assertThat(at("c").isDead(node("a"))).isTrue();
    assertConverged();
  }

  @Test
  @DisplayName("after a power loss of all hosts, any majority has quorum")
  void fullRestart() {
    cluster.start("a", "b", "c").running().forEach(Host::powerOff);
    cluster.start("c").run(60);
    assertThat(cluster.withQuorum()).isEmpty();
    assertThat(cluster.start("b").withQuorum()).containsExactly("b", "c");
  }

  @Test
  @DisplayName("a minority regains quorum once all other hosts are forgotten")
  void forget() {
    cluster.start("a", "b", "c");
    assertThat(at("a").forget("b").result()).isFalse();
    cluster.host("b").powerOff();
    cluster.host("c").powerOff();
    cluster.run(30);
    at("a").forget("b");
    cluster.run(5);
    assertThat(cluster.withQuorum()).isEmpty();
    at("a").forget("c");
    cluster.run(1);
    assertConverged();
    assertThat(at("a").isDead(node("c"))).isTrue();
  }

  @Test
  @DisplayName("a host that was forgotten by mistake returns, and no longer counts as dead")
  void forgottenByMistake() {
    cluster.start("a", "b", "c").partition(Block.DROP, "c");
    cluster.run(30);
    at("a").forget("c");
    cluster.run(1);
    assertThat(at("b").isDead(node("c"))).isTrue();
    cluster.heal();
    cluster.run(5);
    assertConverged();
    cluster.partition(Block.REJECT, "c");
    cluster.run(30);
    assertThat(at("b").isDead(node("c"))).isFalse();
  }

  @Test
  @DisplayName("on one machine released locks prove death, so leftover files block nothing")
  void oneMachine() {
    cluster.oneMachine = true;
    cluster.start("a", "b", "c").running().forEach(Host::powerOff);
    assertThat(cluster.start("c").withQuorum()).containsExactly("c");
    assertThat(at("c").mayStillControl(node("a"))).isFalse();
    assertThat(at("c").isDead(node("a"))).as("its procs may still be exiting").isFalse();
    cluster.run(3);
    assertThat(at("c").isDead(node("a"))).isTrue();
  }

  @Test
  @DisplayName("hosts that started apart form one cluster, without a gap in their quorum")
  void foundedApart() {
    cluster.block("a", "b", Block.DROP);
    cluster.block("b", "a", Block.DROP);
    cluster.start("a", "b").heal();
    cluster.run(30);
    assertConverged();
    assertThat(cluster.running()).allMatch(host -> host.terms == 1);
  }

  @Test
  @DisplayName("a disk from an earlier cluster does not disturb the present one")
  void obsoleteDisk() {
    cluster.start("a", "b", "c").running().forEach(Host::powerOff);
    cluster.start("d", "e", "c").run(20);
    assertConverged();
    assertThat(cluster.running()).allMatch(host -> host.terms == 1);
  }

  @Test
  @DisplayName("a host with a full disk keeps its quorum, and stores the list later")
  void fullDisk() {
    cluster.start("a", "b").host("a").diskFull = true;
    cluster.start("c").run(30);
    assertConverged();
    cluster.host("a").diskFull = false;
    cluster.run(2);
    Stored stored = cluster.disks().get("a");
    assertThat(stored.roster().listed()).hasSize(3);
  }

  @Test
  @DisplayName("only a host with quorum renews leases, and only of controllers that fail over")
  void renewsLeases() {
    cluster.start("a", "b", "c");
    List<MeshRecord> meshes =
        List.of(
            mesh("resident", "a", Optional.of(0L)),
            mesh("owned", "a", Optional.empty()),
            mesh("healthy", "c", Optional.of(0L)));
    assertThat(at("b").lease(() -> meshes).failingOver()).isEmpty();
    cluster.partition(Block.DROP, "a");
    cluster.run(3);
    assertThat(at("b").lease(() -> meshes).failingOver()).containsExactly("resident");
    cluster.run(30);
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
        takeovers);
  }

  @Test
  @DisplayName("random faults: no split brain, and convergence (-Dquorum.seeds, -Dquorum.first)")
  void randomFaults() {
    long first = Long.getLong("quorum.first", 0);
    for (long seed = first; seed < first + Long.getLong("quorum.seeds", 40); seed++) {
      try {
        simulate(seed);
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
      }
    }
  }

  private void simulate(long seed) {
    List<String> names = List.of("a", "b", "c", "d", "e").subList(0, 2 + (int) (seed % 4));
    cluster = new SimulatedHosts(seed, 2).start(names.toArray(String[]::new));
    cluster.maxDelayMillis = cluster.random.nextBoolean() ? 20 : 800;
    for (int step = 0; step < 14; step++) {
      injectFault(names, cluster.random);
      cluster.run(cluster.random.nextDouble(cluster.random.nextBoolean() ? 2 : 30));
    }
    String[] side = someOf(names);
    cluster.partition(Block.DROP, side);
    cluster.run(45);
    assertThat(cluster.withQuorum().stream().map(List.of(side)::contains).distinct())
        .as("sides with quorum")
        .hasSizeLessThan(2);
    recover(names);
    assertConverged();
  }

  private void injectFault(List<String> names, Random random) {
    String name = names.get(random.nextInt(names.size()));
    String other =
        names.get((names.indexOf(name) + random.nextInt(1, names.size())) % names.size());
    Block block = List.of(Block.values()).get(random.nextInt(Block.values().length));
    switch (random.nextInt(12)) {
      case 0, 1 -> cluster.partition(block, someOf(names));
      case 2 -> cluster.block(name, other, block);
      case 3 -> {
        cluster.block(name, other, block);
        cluster.block(other, name, block);
      }
      case 4 -> cluster.host(name).freeze(random.nextInt(45));
      case 5 -> cluster.host(name).powerOff();
      case 6 -> cluster.host(name).shutDown();
      case 7, 8 -> cluster.start(name);
      case 9 -> {
        // Two hosts with empty disks are entitled to form a new cluster.
        if (cluster.disks().size() == names.size()) {
          cluster.disks().remove(name);
        }
        cluster.start(name);
      }
      default -> cluster.heal();
    }
  }

  private String[] someOf(List<String> names) {
    return names.stream().filter(name -> cluster.random.nextBoolean()).toArray(String[]::new);
  }

  /** Starts all hosts. Only votes that were lost with their disks need an operator. */
  private void recover(List<String> names) {
    cluster.heal();
    cluster.run(6);
    names.stream()
        .filter(name -> !cluster.running().contains(cluster.host(name)))
        .forEach(cluster::start);
    cluster.run(25);
    at("a").unreachable().stream()
        .filter(voter -> !voter.seat().equals(cluster.disks().get(voter.name()).host().seat()))
        .filter(voter -> !at("a").holds())
        .forEach(voter -> at("a").forget(voter.name()));
    cluster.run(45);
  }
}
