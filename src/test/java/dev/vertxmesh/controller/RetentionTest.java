package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(180)
@Tag("slow")
class RetentionTest {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private List<FakeProc> procs;

  @BeforeEach
  void oneProc() {
    procs = mesh.procMesh("workers", "hosts=1", mesh.host("alpha"));
  }

  private void awaitGone(String name) {
    ControllerTestSupport.await(name + " to be gone")
        .until(() -> mesh.registered(name).isEmpty() && !mesh.isOpen(Addresses.controller(name)));
  }

  @Test
  @DisplayName(
      "a terminated mesh answers late subscribers until its controller and record are removed")
  void retention() {
    mesh.setting("mesh.ended.retention", "1s");
    mesh.spawn(Order.actors("scores", "workers"));
    procs.get(0).fails("scores", 0, "boom");

    assertThat(mesh.hub().subscribesTo("scores").failures())
        .extracting(failure -> failure.kind())
        .containsExactly(Kind.FAILED, Kind.ENDED);
    awaitGone("scores");
    ControllerTestSupport.await("its end").until(() -> mesh.vertx().deploymentIDs().isEmpty());
    assertThat(procs.get(0).stops()).isEmpty();
  }

  @Test
  @DisplayName("the number of retained meshes is limited, and the oldest is removed first")
  void limit() {
    mesh.spawn(Order.actors("undeployed", "workers"));
    mesh.undeployControllers();
    mesh.setting("mesh.ended.limit", "2");
    for (String name : List.of("one", "two", "three")) {
      mesh.spawn(Order.actors(name, "workers"));
      mesh.stop(name);
    }

    awaitGone("one");
    assertThat(mesh.state("two").status()).isEqualTo(Status.STOPPED);
    assertThat(mesh.state("three").status()).isEqualTo(Status.STOPPED);
    ControllerTestSupport.await("its end").until(() -> mesh.vertx().deploymentIDs().size() == 2);
  }

  @Test
  @DisplayName("only a terminated mesh can be retired")
  void retire() {
    mesh.spawn(Order.actors("scores", "workers"));
    assertThatThrownBy(() -> mesh.ask("scores", Action.RETIRE, Object.class))
        .hasMessageContaining("has not terminated");

    mesh.stop("scores");
    mesh.ask("scores", Action.RETIRE, Object.class);

    assertThat(mesh.registered("scores")).isEmpty();
    assertThat(mesh.vertx().deploymentIDs()).isEmpty();
  }

  @Test
  @DisplayName("a mesh's status in the registry only moves forward")
  void registryStatus() {
    for (int life = 0; life < 5; life++) {
      mesh.spawn(Order.actors("scores", "workers"));
      procs.get(0).says("scores", Ranks.of(0), FakeAgent.failure("scores[0]", "boom"));
      ControllerTestSupport.await("the end").until(() -> mesh.registered("scores").equals("ended"));
      assertThat(mesh.stop("scores").status()).isEqualTo(Status.FAILED);
      assertThat(mesh.registered("scores")).isEqualTo("ended");
    }
  }

  @Test
  @DisplayName("twenty meshes at once spawn, stop and leave nothing")
  void manyAtOnce() {
    List<String> names = IntStream.range(0, 20).mapToObj(index -> "mesh-" + index).toList();
    var spawned = names.stream().map(name -> mesh.spawning(Order.actors(name, "workers"))).toList();
    ControllerTestSupport.await("all").until(() -> spawned.stream().allMatch(up -> up.succeeded()));

    mesh.undeployControllers();

    names.forEach(this::awaitGone);
    assertThat(procs.get(0).stops()).hasSize(20);
  }
}
