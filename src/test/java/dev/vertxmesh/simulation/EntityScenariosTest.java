package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tokens that a shard requests for its entities. {@link Rooms} checks that they rise. */
@Tag("computing")
class EntityScenariosTest extends Scenario {

  enum Change {
    RESTART,
    HANDOVER,
    LOSS_OF_THE_CONTROLLER
  }

  @ParameterizedTest
  @CsvSource({
    "RESTART,true",
    "RESTART,false",
    "HANDOVER,true",
    "HANDOVER,false",
    "LOSS_OF_THE_CONTROLLER,true",
    "LOSS_OF_THE_CONTROLLER,false"
  })
  void nextShardContinuesAboveTheTokensThatItsPredecessorHasRequested(
      Change change, boolean arbiter) {
    Application application = new Application(world);
    application.name = "chat";
    application.hasArbiter = arbiter;
    application.clockSkew = Optional.of(Duration.ofHours(1));
    Rooms rooms = new Rooms(application, new Dice(1));
    application.workloads.add(rooms);
    application.start(3);
    application.check.awaitConvergence();
    // The shard must not be rebalanced meanwhile.
    world.run(Duration.ofMinutes(1));

    OfferedActor shard = rooms.restartOneId(3_000);
    assertThat(shard.isServing()).isTrue();
    switch (change) {
      case RESTART -> world.await(application.restart(Rooms.MESH));
      case HANDOVER -> world.await(application.shutDown(shard.owner));
      case LOSS_OF_THE_CONTROLLER -> {
        application.powerOff(application.controllerOf(Rooms.MESH));
        world.run(Duration.ofMinutes(2));
        world.await(application.restart(Rooms.MESH));
      }
    }

    assertThat(rooms.restartOneId(1_500)).isNotSameAs(shard);
    assertThat(rooms.reached).contains("RENEWED");
  }
}
