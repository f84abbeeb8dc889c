package dev.vertxmesh.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** On overloaded machines, the quorum of a host can expire while all other hosts are reachable. */
class LateHeartbeatScenariosTest extends ScriptedScenario {

  @BeforeEach
  void letTheQuorumExpire() {
    world.start("a", "b", "c");
    spawn(pool(2));
    faults.delayReplies(Action.CONFIRM_QUORUM, ofSeconds(4));
    world.run(ofSeconds(20));
    faults.delayReplies(Action.CONFIRM_QUORUM, ofSeconds(6));
    world.await("the expiry", () -> !world.host("a").quorum().holds());
    assertThat(world.host("a").quorum().reason()).contains("have not confirmed this one yet");
  }

  @Test
  void commandWaitsForTheNextConfirmation() {
    Future<MeshState> stop = stop(POOL, "enough");
    settle();
    world.network.replyDelays.clear();

    result(stop);
    assertThat(running(POOL)).isEmpty();
  }

  @Test
  void commandChangesNothingIfTheOtherHostsBecomeUnreachable() {
    assertThat(failure(stop(POOL, "enough")))
        .hasMessageContainingAll("no quorum", "hosts are unreachable", "Nothing has changed");
    assertThat(running(POOL)).hasSize(2);
  }
}
