package dev.vertxmesh.model.reconciler;

import static dev.vertxmesh.model.reconciler.MeshFixture.host;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Plan.Waiting;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("the choice of a host")
class PlacerTest {

  private static final Ranks FIRST = Ranks.of(0);

  private MeshFixture mesh = MeshFixture.procs(Restart.onFailure(), "a", "b").startFirst();

  private static Member member(String name) {
    return host(name, 0).member();
  }

  private static Host withCapacity(String name, int load, int capacity) {
    return new Host(member(name), load, capacity, true, false, true, Optional.of(0L));
  }

  private static Host drained(String name) {
    return new Host(member(name), 0, 64, true, true, true, Optional.of(0L));
  }

  private static Host unequipped(String name) {
    return new Host(member(name), 0, 64, true, false, false, Optional.of(0L));
  }

  private static Host stopping(String name) {
    return new Host(member(name), 0, 64, false, false, true, Optional.of(0L));
  }

  private static Host readySince(String name, Optional<Long> time) {
    return new Host(member(name), 0, 64, true, false, true, time);
  }

  private static Host withHeapRoom(String name, long room) {
    return new Host(member(name), 0, 64, true, false, true, Optional.of(0L), room);
  }

  private static List<String> homes(int count, Host... hosts) {
    return Placer.homes(List.of(hosts), List.of(), count, 1, false);
  }

  /** Both ranks run on b, and a is gone. */
  private void displace() {
    mesh.drain("a");
    mesh.settle();
    mesh.drains.clear();
    mesh.hosts.remove("a");
    assertThat(mesh.placement()).containsExactly("b", "b");
  }

  @Test
  @DisplayName("new procs spread over the hosts, the least loaded first")
  void spread() {
    assertThat(homes(4, host("a", 9), host("b", 0), host("c", 3)))
        .containsExactly("b", "c", "a", "b");
    assertThat(Placer.homes(List.of(host("a", 0), host("b", 9)), List.of("a", "a"), 2, 1, false))
        .containsExactly("b", "b");
  }

  @Test
  @DisplayName("drained hosts and hosts that may lack the class path are chosen last")
  void lastResort() {
    assertThat(homes(3, unequipped("a"), drained("b"), withCapacity("c", 0, 2)))
        .containsExactly("c", "c", "b");
    assertThat(homes(1, unequipped("a"))).containsExactly("a");
  }

  @Test
  @DisplayName(
      "a block of procs is placed only on a host that is not stopping and has room for all of them")
  void room() {
    List<Host> hosts = List.of(withCapacity("a", 2, 3), withCapacity("b", 0, 5), stopping("c"));
    assertThat(Placer.homes(hosts, List.of(), 3, 2, false)).containsExactly("b", "b");
    assertThat(Placer.homes(hosts, List.of(), 3, 2, true)).containsExactly("b");
  }

  @Test
  @DisplayName("hosts with enough memory are filled first, and the others are still used")
  void memory() {
    assertThat(homes(5, withHeapRoom("a", 0), withHeapRoom("b", 3), withHeapRoom("c", 1)))
        .containsExactly("b", "c", "b", "b", "a");
  }

  @Test
  @DisplayName("rebalancing overcommits a host only to relieve one that is overcommitted too")
  void rebalancingRespectsMemory() {
    displace();
    mesh.put(withHeapRoom("a", 0));
    mesh.after(60_000);
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("b", "b");
    mesh.put(withHeapRoom("b", -1));
    mesh.after(60_000);
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("a", "b");
  }

  @Test
  @DisplayName("a failed proc restarts on its host, even if another is emptier")
  void stays() {
    mesh.put(host("a", 9));
    mesh.put(host("c", 0));
    mesh.fail(FIRST);
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("a", "b");
  }

  @Test
  @DisplayName(
      "the ranks of a lost host go where the mesh has the fewest, also to hosts that joined later")
  void lostHost() {
    mesh = MeshFixture.procs(Restart.onFailure(), "a", "a", "b").startFirst().withoutRebalancing();
    mesh.put(host("c", 9));
    mesh.put(host("d", 5));
    mesh.lose("a");
    assertThat(mesh.plan.durable()).isTrue();
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("d", "c", "b");
  }

  @Test
  @DisplayName("placement waits for a fresh list of hosts")
  void staleHosts() {
    mesh.freshHosts = false;
    mesh.lose("a");
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    assertThat(mesh.plan.needsHosts()).isTrue();
    mesh.freshHosts = true;
    mesh.reconcile();
    assertThat(mesh.starts()).isEqualTo(FIRST);
  }

  @Test
  @DisplayName("a rank without a host says why, and starts when there is one")
  void noRoom() {
    mesh.put(withCapacity("b", 0, 1));
    mesh.lose("a");
    assertThat(mesh.plan.waiting())
        .containsExactly(
            new Waiting(
                FIRST,
                "no host can run it: host b has no room (mesh.host.max-procs is 1)",
                Obstacle.UNSUITABLE));
    assertThat(mesh.plan.wakeUp()).isLessThan(Plan.NEVER);
    mesh.put(drained("c"));
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("c", "b");
  }

  @Test
  @DisplayName(
      "a host that refuses a start is skipped, and the refusal does not count as a restart")
  void refusal() {
    mesh.withoutRebalancing().put(host("c", 0));
    mesh.lose("a");
    mesh.refuse(FIRST, "no class path entry shop");
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("b", "b");
    assertThat(mesh.slot(0).history().restarts()).hasSize(1);
  }

  @Test
  @DisplayName("if all hosts refuse, the rank waits with their reason and asks again later")
  void allRefuse() {
    mesh.lose("a");
    mesh.refuse(FIRST, "no class path entry shop");
    assertThat(mesh.waiting())
        .containsExactly("no host can run it: host b: no class path entry shop");
    mesh.after(MeshFixture.RETRY_DELAY);
    assertThat(mesh.starts()).isEqualTo(FIRST);
  }

  @Test
  @DisplayName("a proc on a draining host keeps serving until it has somewhere to go")
  void nowhereToDrain() {
    mesh.put(stopping("b"));
    mesh.drain("a");
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.plan.waiting())
        .containsExactly(new Waiting(FIRST, "no host is available", Obstacle.NO_HOST));
    mesh.put(host("b", 0));
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("b", "b");
    assertThat(mesh.mostDown).isZero();
  }

  @Test
  @DisplayName("a rank migrates back once a host has been ready for 10 s")
  void rebalances() {
    displace();
    mesh.put(readySince("a", Optional.of(mesh.now)));
    mesh.after(9_999);
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.plan.wakeUp()).isEqualTo(mesh.now + 1);
    mesh.after(1);
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("a", "b");
    assertThat(mesh.mostDown).isZero();
  }

  @Test
  @DisplayName("rebalancing moves one proc at a time, and ends with an even spread")
  void oneAtATime() {
    mesh = MeshFixture.procs(Restart.onFailure(), "a", "a", "a", "a", "a", "a");
    mesh.put(host("b", 0));
    mesh.put(host("c", 0));
    mesh.settle();
    assertThat(mesh.placement()).containsExactlyInAnyOrder("a", "a", "b", "b", "c", "c");
    assertThat(mesh.mostChanging).isEqualTo(1);
    assertThat(mesh.events()).filteredOn(event -> event.startsWith("MOVED")).hasSize(4);
  }

  static Stream<Host> ineligibleHosts() {
    return Stream.of(
        drained("a"),
        unequipped("a"),
        stopping("a"),
        withCapacity("a", 1, 1),
        readySince("a", Optional.empty()));
  }

  @ParameterizedTest
  @MethodSource("ineligibleHosts")
  @DisplayName(
      "rebalancing skips hosts that are drained, stopping, full, of an earlier"
          + " release or without the class path")
  void noTarget(Host host) {
    displace();
    mesh.put(host);
    mesh.after(60_000);
    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  @DisplayName("no rebalancing if the setting is off")
  void off() {
    displace();
    mesh.withoutRebalancing().put(host("a", 0));
    mesh.after(60_000);
    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  @DisplayName("procs without a restart policy are neither rebalanced nor migrated by a drain")
  void pinned() {
    mesh = MeshFixture.procs(Restart.never(), "a", "a");
    mesh.put(host("b", 0));
    mesh.reconcile();
    assertThat(mesh.plannedSteps()).isEmpty();
    mesh.drain("a");
    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  @DisplayName("a failed rebalancing keeps the old proc, and is not repeated at once")
  void failedRebalancing() {
    displace();
    mesh.put(host("a", 0));
    mesh.broken = any -> true;
    mesh.settle();
    assertThat(mesh.assignments.incarnation()).as("one attempt").isEqualTo(3);
    mesh.after(60_000);
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.placement()).containsExactly("b", "b");
  }

  @Test
  @DisplayName("a version does not start on a host that lacks what it requires")
  void requirement() {
    MeshFixture service = MeshFixture.procs(Restart.always(), "a", "b");
    service.requirements.put(2, new Observed.Requirement("Java 25", Set.of("b")));
    service.roll(2, 1);

    assertThat(service.slot(0).replacement().orElseThrow().member().host()).isEqualTo("b");
  }
}
