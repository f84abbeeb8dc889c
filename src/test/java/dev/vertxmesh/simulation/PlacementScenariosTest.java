package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.HostRecord;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scaling, capacity, and the choice of hosts. */
class PlacementScenariosTest extends Scenario {

  @Test
  void scaleDownConvergesWhileTheRemovedRankIsRestarting() {
    deploy(Spec.pool(1).each("procs", 3));
    faults.kill(instance(POOL, 2).proc);
    world.run(ofMillis(200));

    succeeds(operator.scale(SHOP, 2));
    world.run(ofSeconds(10));
    faults.kill(instance(POOL, 0).proc);

    convergesOn(POOL, 3, V1);
    convergesOn(SHOP, 2, V1);
  }

  @Test
  void spawnWaitsForAHostWhoseRecordTheRegistryHasLost() {
    world.start("a");
    Side registry = world.host("a").member.side;
    List<HostRecord> lost = new ArrayList<>();
    registry.hosts.removeIf(lost::add);

    Future<?> spawn = world.host("a").spawn(Spec.pool(1).build());
    world.run(ofSeconds(1));
    lost.forEach(registry.hosts::put);

    assertThat(world.await(spawn).cause()).isNull();
    assertThat(hostsOf(POOL)).containsExactly("a");
  }

  @Test
  void scalingProcsDownAndUpRestoresTheShape() {
    world.start("a", "b");
    world.spawn("a", Spec.pool(2));

    succeeds(operator.scale(POOL, 1));
    succeeds(operator.scale(POOL, 2));

    convergesOn(POOL, 2, V1);
    assertThat(hostsOf(POOL)).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void scalingActorsDownAndUpRestoresTheShape() {
    deploy(Spec.pool(2), Spec.actors(SHOP).each("actors", 1));

    succeeds(operator.scaleByDefault(SHOP, 1));
    succeeds(operator.scaleByDefault(SHOP, 2));

    convergesOn(SHOP, 2, V1);
    assertThat(running(SHOP)).map(actor -> actor.proc.instance.rank).containsExactly(0, 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 1_000_000})
  @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  @Tag("slow")
  void scalingBeyondTheCapacityIsRefusedAtOnce(int size) {
    world.machine("a").capacity = 3;
    world.start("a");
    world.spawn("a", Spec.pool(1).each("procs", 2));

    Command scaling = operator.scale(POOL, size);
    world.run(ofSeconds(1));

    assertThat(scaling.hasFailed()).as("%s", scaling).isTrue();
    assertThat(world.instances.of(POOL)).hasSize(2);
    succeeds(operator.scale(POOL, 3));
    convergesOn(POOL, 3, V1);
  }

  @Test
  void rankWithoutRoomSaysWhyAndStartsOnAHostThatJoins() {
    List.of("a", "b", "c").forEach(name -> world.machine(name).capacity = 1);
    deploy(Spec.pool(3));
    int rank = hostsOf(POOL).indexOf("c");
    faults.powerOff(world.host("c"));
    world.run(ofMinutes(3));
    List<MeshState.Waiting> waiting =
        state(POOL).desired().map(MeshState.DesiredState::waiting).orElse(List.of());

    world.start("d");
    world.run(ofSeconds(20));

    assertThat(hostsOf(SHOP)).containsExactlyInAnyOrder("a", "b", "d");
    assertThat(waiting).anyMatch(one -> one.ranks().contains(rank) && !one.reason().isBlank());
  }

  @Test
  void meshesOfOneProcSpreadOverTheHosts() {
    world.start("a", "b");
    List<String> meshes = List.of("one", "two", "three");

    meshes.forEach(mesh -> world.spawn("a", Spec.procs(mesh, 1)));

    assertThat(meshes).flatMap(this::hostsOf).contains("a", "b");
  }
}
