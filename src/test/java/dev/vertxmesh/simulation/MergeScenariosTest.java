package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The moment after a merge, in which a controller and its successor share their address. */
class MergeScenariosTest extends Scenario {

  @Test
  void supersededControllerDoesNotAnswerWithWhatItSawInThePartition() {
    deploy(Spec.pool(3));
    faults.partition(world.machine("a"), Network.Block.DROP, Duration.ofMinutes(2));
    world.run(Duration.ofSeconds(119));
    world.await("the merge", () -> !world.cluster.isSplit());

    List<Future<MeshState>> answers = new ArrayList<>();
    while (world.network.listeners(Addresses.controller(SHOP)).size() > 1
        && answers.size() < 1_000) {
      for (int request = 0; request < 10; request++) {
        answers.add(operator.state(SHOP));
      }
      world.run(Duration.ofMillis(1));
    }
    world.await(Future.join(answers));

    assertThat(answers)
        .filteredOn(Future::succeeded)
        .flatMap(answer -> answer.result().byRank().values())
        .isNotEmpty()
        .noneMatch(Status::isFailure);
    assertThat(answers)
        .anyMatch(answer -> answer.failed() && ErrorCode.STALE_EPOCH.matches(answer.cause()));
  }
}
