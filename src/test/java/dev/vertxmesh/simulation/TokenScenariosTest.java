package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The fencing tokens of an application without an arbiter. */
class TokenScenariosTest extends Scenario {

  private final Application application = new Application(world);

  enum NextStart {
    RESTART,
    HANDOVER,
    FAILOVER
  }

  @ParameterizedTest
  @EnumSource
  void nextTokenExceedsThatOfAJvmWhichRanAloneAndDied(NextStart next) {
    application.hasNodeList = false;
    world.usesMulticast = true;
    application.start(3);
    world.run(Duration.ofMinutes(1));
    OfferedActor own = application.check.serving(BILLING).get(0);
    faults.partition(List.of(world.machine("isolated")), Network.Block.DROP, Duration.ofMinutes(5));
    application.launch("isolated");
    OfferedActor isolated = awaitOtherThan(own);
    application.powerOff(isolated.owner);
    world.run(Duration.ofSeconds(1));

    switch (next) {
      case RESTART -> own.owner.jvm.execute(() -> own.fail(DetectedBy.ESCAPE));
      case HANDOVER -> application.shutDown(own.owner);
      case FAILOVER -> application.powerOff(own.owner);
    }

    assertThat(awaitOtherThan(own).spawn.fencingToken())
        .isGreaterThan(isolated.spawn.fencingToken());
  }

  @Test
  void nameThatReturnsOnASlowClockContinuesAboveATokenThatTheRegistryHasMissed() {
    application.start(3);
    application.check.awaitConvergence();
    ApplicationJvm fast = application.controllerOf(BILLING);
    fast.jvm.wallOrigin += Duration.ofHours(1).toMillis();
    OfferedActor first = application.check.serving(BILLING).get(0);
    faults.failRegistryCalls(1, Duration.ofSeconds(3));
    first.owner.jvm.execute(() -> first.fail(DetectedBy.ESCAPE));
    OfferedActor ahead = awaitOtherThan(first);
    fast.jvm.wallOrigin -= Duration.ofHours(1).toMillis();
    application.up().forEach(jvm -> world.await(jvm.withdraw(BILLING)));

    application.up().get(2).offer(BILLING, 1);

    assertThat(awaitOtherThan(ahead).spawn.fencingToken())
        .isGreaterThan(ahead.spawn.fencingToken());
  }

  private OfferedActor awaitOtherThan(OfferedActor known) {
    world.await("another instance", () -> !others(known).isEmpty());
    return others(known).get(0);
  }

  private List<OfferedActor> others(OfferedActor known) {
    return application.check.serving(BILLING).stream().filter(one -> one != known).toList();
  }
}
