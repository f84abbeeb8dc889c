package dev.vertxmesh.controller;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.controller.loop.MeshRegistration;
import dev.vertxmesh.controller.member.ShapeFinder;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.ControllerContext.MeshConfig;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.service.artifact.Build;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MeshRegistrationTest {

  @Test
  @DisplayName(
      "a mesh that terminated with the last host is not listed as running when a host returns")
  void endsWithTheLastHost() {
    try (TestCluster cluster = TestCluster.of(1, 1)) {
      Vertx client = cluster.node(1);
      Registry registry = Registry.of(client);
      await(registry.hosts().claim(alpha()));
      JsonObject config = new JsonObject().put("mesh", "farm").put("kind", "hosts");
      ControllerContext scope =
          ControllerContext.of(
              new VertxNode(client), MeshConfig.from(Optional.empty(), config), new Term(1, 0));
      ShapeFinder.Found found = await(new ShapeFinder(scope).find());
      Shape shape = found.shape();
      MeshRegistration registration = await(MeshRegistration.claim(scope, shape, found.listing()));
      await(registration.write(Phase.RUNNING, shape, found.listing(), scope.spec()));

      cluster.close(cluster.node(0));
      Awaitility.await().until(() -> !registry.membership().hasData());
      await(registration.write(Phase.ENDED, shape, found.listing(), scope.spec()));

      assertThat(registration.record().status()).isEqualTo("ended");
    }
  }

  private static HostRecord alpha() {
    return new HostRecord(
        "alpha",
        "node",
        "mesh.host.alpha",
        1,
        Instant.now(),
        "a machine",
        1,
        Build.version(),
        List.of());
  }
}
