package dev.vertxmesh.application;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ShutdownBudgetTest {

  private static ShutdownBudget budget(Map<String, String> settings) {
    return new ShutdownBudget(Settings.defaults().with(SettingsLayer.commandLine(settings)));
  }

  @Test
  void allStagesFitIntoTheGracePeriodOfAPod() {
    ShutdownBudget budget = budget(Map.of());

    assertThat(budget.moves().plus(budget.lastStop())).isLessThan(budget.leaving());
    assertThat(budget.handover()).isBetween(budget.moves(), budget.moves().plus(budget.lastStop()));
    assertThat(budget.leaving().plus(budget.supervisedStop(budget.leaving()).multipliedBy(2)))
        .isLessThan(ofSeconds(30));
    assertThat(budget.supervisedStop(ZERO)).isEqualTo(ofSeconds(10));
  }

  @Test
  void shortCleanupTimeoutLimitsEachWaitForVerticles() {
    ShutdownBudget budget = budget(Map.of("mesh.cleanup-timeout", "2s"));

    assertThat(
            List.of(
                budget.moves(),
                budget.handover(),
                budget.withdrawal(),
                budget.lastStop(),
                budget.supervisedStop(ZERO)))
        .containsOnly(ofSeconds(2));
  }

  @Test
  void stopTimeoutAloneExtendsEveryWaitForVerticles() {
    ShutdownBudget budget = budget(Map.of("mesh.actor.stop-timeout", "40s"));

    assertThat(List.of(budget.moves(), budget.handover(), budget.withdrawal()))
        .containsExactly(ofSeconds(68), ofSeconds(80), ofSeconds(120));
    assertThat(budget.supervisedStop(ZERO)).isEqualTo(ofSeconds(40));
  }

  @Test
  void longStopTimeoutIsGranted() {
    ShutdownBudget budget = budget(Map.of("mesh.actor.stop-timeout", "25s"));

    assertThat(budget.handover()).isGreaterThan(ofSeconds(25));
    assertThat(budget.supervisedStop(ZERO)).isEqualTo(ofSeconds(25));
  }
}
