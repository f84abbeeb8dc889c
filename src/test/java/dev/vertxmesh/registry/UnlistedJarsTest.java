package dev.vertxmesh.registry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("the jars of a record that does not list them")
class UnlistedJarsTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden");

  @Test
  @DisplayName("a service stored by the third release still lists the jar needed for a rollback")
  void thirdRelease() throws IOException {
    Path file = GOLDEN.resolve("state-c8a465ea/state/golden/alpha/meshes/shop-procs.json");
    JsonObject mesh = new JsonObject(Files.readString(file)).getJsonObject("mesh");
    ControllerRecord record =
        Json.readLenient(ControllerRecord.class, mesh.getJsonObject("controller"));

    assertThat(record.jars())
        .containsOnly("shop-1.1.jar@fd2ab5ebb0bf9362", "shop-1.2.jar@281c5fc22ac27b92");
  }

  @Test
  @DisplayName("the jar of a deployment that is waiting for before-update counts as in use")
  void waitingDeployment() throws IOException {
    String json = Files.readString(GOLDEN.resolve("controller-2/every-field.json"));

    assertThat(Json.read(ControllerRecord.class, json).jars())
        .contains("shop-1.jar@0000000000000001", "shop-3.jar@0000000000000003");
  }
}
