package dev.vertxmesh.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.protocol.ServiceMessages.Unshared;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The order of an update depends on the files that its service has written on each host. */
@Tag("computing")
class UnsharedFileScenariosTest extends ScriptedScenario {

  @BeforeEach
  void start() {
    world.start("a", "b", "c");
    result(deploy(1));
  }

  private Future<Deployed> deploy(int version) {
    JsonObject request =
        JsonObject.of("service", Deployments.SERVICE, "jar", Version.good(version).jar())
            .put("replicas", 3)
            .put("files", JsonObject.of("shop.conf", "eA=="));
    return world.host("a").deploy(Json.read(DeployService.class, request));
  }

  @Test
  void updateWaitsForAHostThatAnswersLate() {
    Promise<Unshared> late = Promise.promise();
    world.host("b").unshared = late.future();

    Future<Deployed> update = deploy(2);
    world.run(ofSeconds(20));
    late.complete(new Unshared(Optional.of("orders.txt")));

    assertThat(result(update).warnings())
        .anyMatch(warning -> warning.contains("stop-first, because the service writes orders.txt"));
  }

  @Test
  void updateContinuesWithoutAHostThatIsLost() {
    faults.powerOff(world.host("c"));

    assertThat(result(deploy(2)).outcome()).isEqualTo("updated");
  }

  @Test
  void updateContinuesBesideAHostThatDoesNotKnowTheQuery() {
    world.host("b").unshared = Future.failedFuture(ErrorCode.BAD_REQUEST.because("unknown action"));

    assertThat(result(deploy(2)).outcome()).isEqualTo("updated");
  }
}
