package dev.vertxmesh.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.simulation.Network.Block;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The keepalive of an owned mesh. Its actors run on a and b, and its controller on c. */
@Tag("computing")
class OrphanScenariosTest extends ScriptedScenario {

  private static final Duration LEASE = ofSeconds(60);

  private Host owner;
  private Inbox subscriber;
  private List<Instance> first;

  @BeforeEach
  void startPool() {
    world.start("a", "b");
    spawn(pool(2));
    world.start("c");
    owner = world.host("c");
  }

  private Spec shop(Duration lease) {
    return actors(SHOP).ownedBy("owner", 0).with("lease-ms", lease.toMillis());
  }

  private void own(Duration lease) {
    result(owner.spawn(shop(lease).build()));
    subscriber = subscribe(SHOP);
    first = running(SHOP);
    settle();
  }

  private void ownWithoutHosts(Duration lease) {
    world.hosts().forEach(Host::stopFailover);
    own(lease);
  }

  private Duration timeOf(Future<?> spawn) {
    long begun = world.timeline.now();
    result(spawn);
    return Duration.ofMillis(world.timeline.now() - begun);
  }

  private List<Side.Lease> entries() {
    return world.host("a").member.side.leases.list();
  }

  private void assertSurvives() {
    world.run(ofMinutes(4));
    assertThat(running(SHOP)).hasSize(2).isEqualTo(first);
    assertThat(registered(SHOP)).isEqualTo("running");
    assertThat(world.network.events(SHOP))
        .map(MeshEvent::kind)
        .doesNotContain(Kind.CONTROLLER_LOST);
  }

  private void assertCleanedUpWithin(Duration limit) {
    assertThat(world.timeline.runUntil(() -> record(SHOP).isEmpty(), limit)).isTrue();
    assertThat(first).as("the ranks when the name is freed").noneMatch(Instance::isLive);
    world.run(ofSeconds(10));
    assertThat(entries()).isEmpty();
    assertThat(world.network.events(SHOP))
        .map(MeshEvent::kind)
        .containsOnlyOnce(Kind.CONTROLLER_LOST);
  }

  @Test
  void onlyAnOwnedMeshHasAKeepaliveAndOnlyUntilItStops() {
    own(LEASE);
    world.run(ofMinutes(3));
    assertThat(entries()).map(entry -> entry.record().mesh()).containsExactly(SHOP);
    assertThat(state(SHOP).lease().orElseThrow().expiresIn().orElseThrow())
        .isBetween(ofSeconds(29), LEASE);
    assertThat(state(POOL).lease().orElseThrow().expiresIn()).isEmpty();

    result(stop(SHOP, "done"));
    settle();
    assertThat(entries()).isEmpty();
  }

  @Test
  void orphanRunsUntilItsLeaseExpiresAndIsThenCleanedUp() {
    ownWithoutHosts(LEASE);
    faults.crash(owner);
    world.run(ofSeconds(55));
    assertThat(running(SHOP)).isEqualTo(first);

    assertCleanedUpWithin(ofSeconds(25));
    assertThat(subscriber.await(Kind.CONTROLLER_LOST).cause().learned())
        .isEqualTo(DetectedBy.LEASE);
  }

  @Test
  @DisplayName(
      "an orphan is cleaned up even if its unreachable controller's node is still a cluster member")
  void expiryFindsAControllerWhoseNodeRemainsAMember() {
    ownWithoutHosts(LEASE);
    world.cluster.leasesHang = true;
    faults.partition(owner.machine, Block.DROP_EVENT_BUS, ofMinutes(10));

    assertCleanedUpWithin(ofMinutes(4));
    assertThat(world.host("a").member.isPresent(owner.member.localNode())).isTrue();
  }

  @Test
  void orphanWithoutAKeepaliveIsCleanedUp() {
    ownWithoutHosts(LEASE);
    world.cluster.clearLeases();
    faults.crash(owner);
    assertCleanedUpWithin(ofSeconds(80));
  }

  @Test
  void clockThatStepsBackDoesNotKeepAnOrphan() {
    ownWithoutHosts(LEASE);
    faults.crash(owner);
    world.cluster.stepWallClock(ofHours(-1));
    assertCleanedUpWithin(ofSeconds(80));
  }

  @Test
  void spawnStopsTheRanksOfAnOrphanWhoseKeepaliveHasExpiredEarly() {
    ownWithoutHosts(LEASE);
    faults.crash(owner);
    world.cluster.stepWallClock(ofHours(1));

    assertThat(timeOf(spawning(shop(LEASE)))).isLessThan(ofSeconds(5));

    assertThat(first).noneMatch(Instance::isLive);
    assertThat(running(SHOP)).hasSize(2);
  }

  @Test
  void spawnReplacesAnOrphanWhoseLeaseNeverExpires() {
    ownWithoutHosts(Duration.ZERO);
    faults.crash(owner);
    spawn(shop(LEASE));
    assertThat(running(SHOP)).hasSize(2).doesNotContainAnyElementsOf(first);
  }

  @Test
  void hostListsAnOrphanUntilItsRanksHaveStoppedAndNotifiesSubscribersAtOnce() {
    own(LEASE);

    faults.crash(owner);
    world.run(ofSeconds(5));

    assertThat(subscriber.kinds()).containsOnlyOnce(Kind.CONTROLLER_LOST);
    assertThat(registered(SHOP)).isEqualTo("orphaned");
    assertThat(entries()).hasSize(1);
    assertCleanedUpWithin(ofSeconds(80));
  }

  @Test
  void orphanWithoutALeaseStaysListed() {
    own(Duration.ZERO);

    faults.crash(owner);
    world.run(ofMinutes(5));

    assertThat(registered(SHOP)).isEqualTo("orphaned");
    assertThat(running(SHOP)).isEqualTo(first);
  }

  @Test
  void nameOfAHealthyMeshWithoutAKeepaliveIsRefusedAtOnce() {
    world.cluster.leasesHang = true;
    ownWithoutHosts(LEASE);
    long begun = world.timeline.now();
    assertThat(failure(spawning(shop(LEASE)))).hasMessageContaining("is taken");
    assertThat(world.timeline.now() - begun).isLessThan(1_000);
    assertSurvives();
  }

  @Test
  void healthyMeshSurvivesAnUnresponsiveLeaseMap() {
    ownWithoutHosts(LEASE);
    world.cluster.leasesHang = true;
    assertSurvives();
    assertThat(entries()).isEmpty();
  }

  @Test
  void healthyMeshSurvivesAClearedLeaseMapAndAClockJump() {
    ownWithoutHosts(LEASE);
    world.cluster.clearLeases();
    world.run(ofSeconds(31));
    world.cluster.stepWallClock(ofHours(1));
    assertSurvives();
    assertThat(entries()).hasSize(1);
  }

  @Test
  void healthyMeshSurvivesASplitAndMerge() {
    world.start("d", "e", "f", "g");
    ownWithoutHosts(LEASE);
    faults.partition(world.machines().subList(0, 3), Block.DROP, ofMinutes(2));
    world.await(
        "the loss of its record", () -> world.host("d").member.side.meshes.get(SHOP).isEmpty());
    world.run(ofMinutes(3));

    assertThat(world.cluster.isWhole()).isTrue();
    assertThat(running(SHOP)).hasSize(2).isEqualTo(first);
    assertThat(registered(SHOP)).isEqualTo("running");
    assertThat(entries()).hasSize(1);
    assertThat(subscriber.kinds()).doesNotContain(Kind.CONTROLLER_LOST);
  }
}
