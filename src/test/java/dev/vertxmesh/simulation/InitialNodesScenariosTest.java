package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Three JVMs with {@code initialNodes(2)} are replaced on machines that cannot reach them. */
class InitialNodesScenariosTest extends Scenario {

  private final Application application = new Application(world);

  @Test
  void oneJvmThatStartsApartRunsNothing() {
    application.hasNodeList = false;

    replaceBehindAPartition(1);

    assertThat(application.check.serving(BILLING)).hasSize(1);
  }

  @Test
  void twoJvmsThatStartApartRunNothingUntilTheMerge() {
    application.hasNodeList = false;

    replaceBehindAPartition(2);
    assertThat(application.check.serving(BILLING)).hasSize(1);

    world.network.heal();
    application.check.awaitConvergence();
    assertThat(application.check.serving(BILLING)).hasSize(1);
  }

  @Test
  void listOfNodesPreventsTheSecondSingleton() {
    replaceBehindAPartition(2);

    assertThat(application.check.serving(BILLING)).hasSize(1);
  }

  private void replaceBehindAPartition(int count) {
    application.initialNodes = 2;
    application.start(3);
    application.check.awaitConvergence();
    List<String> pods = application.nextNames(count);
    faults.separate(pods.stream().map(world::machine).toList(), Network.Block.DROP);
    for (String pod : pods) {
      world.await(application.shutDown(application.up().get(0)));
      application.launch(pod);
      world.run(Duration.ofSeconds(40));
    }
  }
}
