package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Deployments.PROCS;
import static dev.vertxmesh.simulation.Deployments.SERVICE;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceControl.FollowService;
import dev.vertxmesh.protocol.ServiceControl.Followed;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A clustered service whose actor mesh has terminated gets a new one. */
class RespawnScenariosTest extends ScriptedScenario {

  @ParameterizedTest(name = "with a failover: {0}")
  @ValueSource(booleans = {false, true})
  void failedRespawnIsRetried(boolean failover) {
    world.start("a", "b", "c");
    JsonObject options =
        JsonObject.of("service", SERVICE, "jar", V1.jar(), "replicas", 3, "runtime", "clustered");
    result(world.host("a").deploy(Json.read(DeployService.class, options)));
    long first = record(SERVICE).orElseThrow().epoch();
    Runnable allowSpawns =
        requests.refuse(Requests.withAction(Action.SPAWN_ACTORS), ErrorCode.FAILED, "planted");

    stopActorMesh();
    world.await(
        "the respawn", () -> record(SERVICE).filter(one -> one.epoch() > first).isPresent());
    world.await("its failure", () -> record(SERVICE).isEmpty());
    if (failover) {
      faults.powerOff(world.host("a"));
    }
    allowSpawns.run();
    world.run(ofMinutes(5));

    assertThat(running(SERVICE)).map(actor -> actor.rank).containsExactly(0, 1, 2);
  }

  /** Sends the request by which the controller of the procs stops only the actors. */
  private void stopActorMesh() {
    long epoch = record(PROCS).orElseThrow().epoch();
    FollowService stop =
        new FollowService(
            SERVICE,
            epoch,
            0,
            Long.MAX_VALUE,
            false,
            3,
            Ranks.none(),
            "planted",
            ofSeconds(5),
            ofSeconds(5));
    ask(SERVICE, Action.FOLLOW_SERVICE, stop, Followed.class);
  }
}
