package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.registry.MeshRecord;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(180)
@DisplayName("a controller and its entry in the registry")
@Tag("slow")
class KnownTest {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private List<FakeProc> procs;
  private FakeOwner owner;
  private MeshRecord entry;

  @BeforeEach
  void aMesh() {
    mesh.setting("mesh.registry.reconcile-interval", "100ms");
    procs = mesh.procMesh("workers", "hosts=1", mesh.host("alpha"));
    owner = mesh.owner();
    mesh.spawn(Order.actors("scores", "workers").ownedBy(owner));
    entry = TestCluster.await(mesh.registry().meshes().get("scores")).orElseThrow();
  }

  @Test
  @DisplayName("a lost registry entry is written again")
  void lost() {
    assertThat(TestCluster.await(mesh.registry().meshes().remove(entry))).isTrue();

    ControllerTestSupport.await("the entry")
        .until(() -> mesh.registered("scores").equals("running"));
  }

  @Test
  @DisplayName("an address that was lost is registered again")
  void addressLost() {
    String address = Addresses.controller("scores");
    mesh.forget(address);

    ControllerTestSupport.await("its address").until(() -> mesh.isOpen(address));
  }

  @Test
  @DisplayName(
      "a newer term in the registry stops the controller, which notifies everyone and frees its"
          + " address")
  void laterTerm() {
    FakeSubscriber hub = mesh.hub();
    hub.subscribesTo("scores");
    MeshRecord later = later();
    assertThat(TestCluster.await(mesh.registry().meshes().put(later))).isTrue();

    assertThat(hub.awaits(Kind.STOPPED).cause().message()).contains("of epoch " + later.epoch());
    assertThat(hub.awaits(Kind.ENDED).cause().message()).contains("newer controller");
    assertThat(owner.awaits(1).get(0).kind()).isEqualTo(Kind.STOPPED);
    ControllerTestSupport.await("its address to be free")
        .until(() -> !mesh.isOpen(Addresses.controller("scores")));
    assertThat(TestCluster.await(mesh.registry().meshes().get("scores"))).contains(later);
    assertThat(procs.get(0).stops()).as("its ranks end with their lease").isEmpty();
    TestCluster.await(mesh.registry().meshes().remove(later));
  }

  private MeshRecord later() {
    return new MeshRecord(
        entry.name(),
        entry.kind(),
        entry.epoch() + 1,
        "another node",
        entry.owner(),
        entry.extent(),
        entry.on(),
        entry.members(),
        entry.perMember(),
        entry.type(),
        entry.status(),
        entry.startedAt(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
