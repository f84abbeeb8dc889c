package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A service returns to any of its last good versions, and says if a verdict is unknown. */
@Tag("computing")
class RollbackScenariosTest extends ScriptedScenario {

  private static final Version BROKEN = new Version(9, Version.Defect.PROC_FAILS_AT_START);

  @BeforeEach
  void create() {
    world.start("a", "b", "c");
    result(deploy(Version.good(1)));
  }

  private Future<Deployed> deploy(Version version) {
    JsonObject request =
        JsonObject.of("service", Deployments.SERVICE, "jar", version.jar(), "replicas", 2)
            .put("before-update", List.of("1", "0"));
    return world.host("b").deploy(Json.read(DeployService.class, request));
  }

  private Future<MeshState> rollBack(int version) {
    return command(Deployments.PROCS, Action.ROLL, JsonObject.of("version", version));
  }

  private void assertReturns(int asked, int expected) {
    int migrations = world.migrations.all.size();
    assertThat(result(rollBack(asked)).desired().orElseThrow().version()).isEqualTo(expected);
    assertThat(running(Deployments.PROCS))
        .hasSize(2)
        .allMatch(proc -> proc.version.equals(Version.good(expected)));
    assertThat(world.migrations.all).hasSize(migrations);
  }

  @Test
  void failedDeploymentsAndAFailoverLoseNoGoodVersion() {
    for (int number = 2; number <= 6; number++) {
      result(deploy(Version.good(number)));
    }
    for (int attempt = 0; attempt < 6; attempt++) {
      assertThat(failure(deploy(BROKEN))).hasMessageContaining("rolled back");
    }
    faults.crash(world.host("b"));
    world.run(ofMinutes(2));

    assertThat(failure(rollBack(12)))
        .hasMessageContaining("has no good version 12; it keeps these: 6, 5, 4, 3, 2");
    assertReturns(RollMesh.EARLIER, 5);
    assertReturns(RollMesh.EARLIER, 4);
    assertReturns(2, 2);
    assertThat(failure(rollBack(RollMesh.EARLIER)))
        .hasMessageContaining("no good version before 2");
    assertReturns(6, 6);
  }

  @Test
  void defaultRollbackSkipsAVersionThatWasRolledBack() {
    result(deploy(Version.good(2)));
    assertReturns(RollMesh.EARLIER, 1);
    result(deploy(Version.good(3)));
    assertReturns(RollMesh.EARLIER, 1);
  }

  @Test
  void anInterruptedUpdateDoesNotCountAsAGoodVersion() {
    Future<Deployed> update = deploy(Version.good(2));
    world.await("a new replica", () -> running(Deployments.PROCS).size() == 3);

    assertReturns(RollMesh.EARLIER, 1);

    assertThat(failure(update)).hasMessageContaining("has not completed");
    assertThat(failure(rollBack(2))).hasMessageContaining("has no good version 2");
  }

  @Test
  void deploymentWarnsIfItsVerdictCannotBeRead() {
    faults.loseNext(Action.GET_STATE);
    assertThat(result(deploy(Version.good(2))).warnings())
        .anyMatch(warning -> warning.contains("its verdict could not be read"));
  }

  @Test
  void rollbackOfAStandaloneServiceNeedsNoRegistry() {
    for (int number = 2; number <= 4; number++) {
      JsonObject request =
          JsonObject.of(
              "service",
              Deployments.SERVICE,
              "jar",
              Version.good(number).jar(),
              "runtime",
              "standalone");
      result(world.host("b").deploy(Json.read(DeployService.class, request)));
    }
    faults.failRegistryCalls(1, ofMinutes(10));
    assertReturns(2, 2);
  }
}
