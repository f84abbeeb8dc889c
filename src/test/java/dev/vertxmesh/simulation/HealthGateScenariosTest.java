package dev.vertxmesh.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.simulation.Version.Defect;
import java.time.Duration;
import java.util.IntSummaryStatistics;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Updates of start-first meshes, which revert by themselves if the new version is unhealthy. */
class HealthGateScenariosTest extends Scenario {

  private static final Duration MIN_HEALTHY = ofSeconds(5);

  @BeforeEach
  void deployService() {
    deploy(Spec.pool(3).startFirst(), Spec.actors(SHOP).startFirst());
    world.run(ofSeconds(30));
  }

  @ParameterizedTest
  @ValueSource(strings = {POOL, SHOP})
  void healthyVersionPassesRankByRankWithoutDowntime(String mesh) {
    IntSummaryStatistics serving = watchRunningRanks(SHOP);
    Command roll = operator.roll(mesh, V2);

    succeeds(roll);

    assertThat(roll.duration()).isGreaterThanOrEqualTo(MIN_HEALTHY.multipliedBy(3));
    convergesOn(mesh, 3, V2);
    assertThat(serving.getMin()).isEqualTo(3);
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILS_AT_START", "THROWS", "FAILS_REQUESTS"})
  void unhealthyActorsAreRolledBack(Defect defect) {
    revertsByItself(SHOP, new Version(2, defect));
  }

  @ParameterizedTest
  @EnumSource(
      names = {"NONE", "NEEDS_VARIABLE"},
      mode = EnumSource.Mode.EXCLUDE)
  void unhealthyProcsAreRolledBack(Defect defect) {
    revertsByItself(POOL, new Version(2, defect));
  }

  @Test
  void rollbackAfterAnAutomaticOneIsRefused() {
    revertsByItself(POOL, new Version(2, Defect.FAILS_REQUESTS));

    Command back = operator.rollBack(POOL);

    fails(back);
    assertThat(back.toString()).contains("is back at version 1 already");
  }

  private void revertsByItself(String mesh, Version unhealthy) {
    fails(operator.roll(mesh, unhealthy));

    poolConvergesOn(3, V1);
    assertThat(reachedBy(mesh, unhealthy)).hasSize(1);
    assertThat(state(mesh).roll()).isEmpty();
  }
}
