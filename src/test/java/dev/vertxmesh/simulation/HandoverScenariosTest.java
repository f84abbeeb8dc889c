package dev.vertxmesh.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.protocol.Addresses;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the subscribers get from a controller that has moved to another host. */
class HandoverScenariosTest extends ScriptedScenario {

  private Inbox previousHub;

  /** The hub of the host that leaves stays reachable, as after {@code Mesh.leave()}. */
  @BeforeEach
  void moveController() {
    world.start("a", "b", "c");
    world.spawn("a", Spec.pool(1));
    world.spawn("b", Spec.actors(SHOP));
    previousHub = inbox(Addresses.hub(world.host("b").member.localNode()));
    subscribe(SHOP, previousHub);
    Inbox other = subscribe(SHOP);
    world.await("a heartbeat", () -> !other.notices.isEmpty() && !previousHub.notices.isEmpty());
    other.notices.clear();
    previousHub.notices.clear();

    shutDown(world.host("b"));

    world.await("the successor's heartbeat", () -> !other.notices.isEmpty());
    world.run(ofSeconds(1));
  }

  @Test
  void hubOfThePreviousHostMissesOnlyTheFirstHeartbeat() {
    assertThat(previousHub.notices).isEmpty();

    world.run(ofSeconds(15));

    assertThat(previousHub.notices).singleElement().matches(Notice::isHeartbeat);
  }

  @Test
  void hubOfThePreviousHostGetsAFailureAtOnce() {
    faults.kill(instance(SHOP, 0).proc);
    world.run(ofSeconds(1));

    assertThat(previousHub.kinds()).contains(Kind.FAILED);
  }
}
