package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.testing.TestMesh;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ExternalProcTest {

  @Test
  void keysThatComeAfterTheJoinAreRefused() {
    JsonObject config = JsonObject.of("mesh.proc.name", "late", "mesh.cluster.keys", "keys.p12");
    DeploymentOptions options = new DeploymentOptions().setConfig(config);
    try (TestMesh test = new TestMesh()) {
      assertThatThrownBy(() -> test.vertx().deployVerticle("mesh:proc", options).await())
          .hasMessageContainingAll("without mesh.cluster.keys", "system property");
    }
  }
}
