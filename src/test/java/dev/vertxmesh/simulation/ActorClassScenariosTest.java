package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** A singleton whose class is on host c, but not on a and b, which run an older application. */
class ActorClassScenariosTest extends ScriptedScenario {

  @BeforeEach
  void spawnSingleton() {
    world.machine("a").classes = List.of();
    world.machine("b").classes = List.of();
    world.start("a", "b", "c");
    spawn(Spec.pool(1).without("class-path").fastFailover().with("actor-type", V1.name()));
    spawn(Spec.actors(SHOP));
  }

  @Test
  @DisplayName("an actor starts on a host with its class, which its procs do not store")
  void actorStartsOnAHostWithItsClass() {
    assertThat(hostsOf(SHOP)).containsExactly("c");
    assertThat(result(world.host("a").store().get(POOL)).orElseThrow().order().actorType())
        .isEmpty();
  }

  @Test
  void actorMigratesAndFailsOverOnlyToHostsWithItsClass() {
    world.start("d", "e");
    shutDown(world.host("c"));
    world.run(ofMinutes(1));
    faults.powerOff(world.host("d"));
    world.run(ofMinutes(2));
    assertThat(world.instances.of(POOL))
        .map(proc -> proc.machine().name)
        .containsExactly("c", "d", "e");
  }

  @Test
  void actorLeavesAHostWithoutItsClassOnceABetterHostExists() {
    faults.powerOff(world.host("c"));
    world.run(ofMinutes(2));
    world.start("d");
    world.run(ofMinutes(2));
    assertThat(hostsOf(SHOP)).containsExactly("d");
  }
}
