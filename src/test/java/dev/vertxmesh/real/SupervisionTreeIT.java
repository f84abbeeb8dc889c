package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.awaitFailure;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMeshController;
import dev.vertxmesh.HostMeshController;
import dev.vertxmesh.HostSpec;
import dev.vertxmesh.ProcMeshController;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.TreeNode;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.registry.MeshRecord;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("a supervision tree whose levels alternate between two procs")
class SupervisionTreeIT {

  private static final String TOP = "tree";
  private static final String MIDDLE = TOP + "-child";
  private static final String LEAVES = MIDDLE + "-child";

  @Test
  @DisplayName(
      "a leaf that exhausts its restarts makes its parent restart, and its exception"
          + " escalates to the root")
  void escalation() {
    HostMeshController hosts = new HostMeshController(HostSpec.count(2).named("tree-hosts"));
    String hostsId = await(VERTX.deployVerticle(hosts));
    ProcMeshController procs = new ProcMeshController(hosts.mesh(), ProcSpec.named("tree-procs"));
    String procsId = await(VERTX.deployVerticle(procs));
    List<MeshEvent> atTheTop = new CopyOnWriteArrayList<>();
    ActorMeshController top =
        new ActorMeshController(
            procs.mesh().at("hosts", 1),
            TreeNode.tree(TOP, "tree-procs", 3).onFailure(atTheTop::add));
    String topId = await(VERTX.deployVerticle(top));
    long root = incarnation(TOP, 0);

    giveUpALeaf();
    assertThat(incarnation(TOP, 0)).isEqualTo(root);
    assertThat(atTheTop).isEmpty();

    // The parent has used its only restart.
    giveUpALeaf();
    assertThat(incarnation(TOP, 0)).isGreaterThan(root);
    eventually(() -> assertThat(atTheTop).hasSize(1));
    assertThat(atTheTop.get(0).cause().message()).containsSubsequence(MIDDLE, LEAVES, "planted");
    ExceptionInfo thrown = atTheTop.get(0).cause().thrown().orElseThrow().root();
    assertThat(thrown).hasToString("java.lang.IllegalStateException: planted");
    assertThat(thrown.stack().get(0)).contains("TreeNode.handle");

    await(VERTX.undeploy(topId));
    assertThat(await(MESH.list())).extracting(MeshRecord::name).doesNotContain(TOP, MIDDLE, LEAVES);
    await(VERTX.undeploy(procsId));
    await(VERTX.undeploy(hostsId));
    eventually(
        () ->
            assertThat(await(MESH.procList()))
                .noneMatch(proc -> proc.id().startsWith("tree-procs")));
  }

  /** Fails a leaf beyond its limit, and waits until its parent and its sibling are new. */
  private static void giveUpALeaf() {
    long parent = incarnation(MIDDLE, 0);
    long leaf = incarnation(LEAVES, 0);
    long sibling = incarnation(LEAVES, 1);
    failALeaf();
    assertThat(incarnation(LEAVES, 0)).isGreaterThan(leaf);
    assertThat(incarnation(MIDDLE, 0)).isEqualTo(parent);

    failALeaf();
    eventually(() -> assertThat(incarnation(MIDDLE, 0)).isGreaterThan(parent));
    assertThat(incarnation(LEAVES, 1)).isGreaterThan(sibling);
  }

  private static void failALeaf() {
    assertThat(awaitFailure(await(MESH.findActors(LEAVES)).ask(0, "throw")))
        .hasMessageContaining("planted");
  }

  private static long incarnation(String mesh, int rank) {
    return await(
        await(MESH.findActors(mesh))
            .ask(rank, "who", Long.class, RealCluster.GENEROUS.dividedBy(4)));
  }
}
