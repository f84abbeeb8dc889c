package dev.vertxmesh.real;

import static dev.vertxmesh.real.OwningApplication.assertRanInTurn;
import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.awaitFailure;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.CLUSTER;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.cli.Main;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The meshes of an owner that was killed. Their leases outlast the test. */
class OrphansIT {

  private static final Duration LEASE = Duration.ofMinutes(5);

  @TempDir private Path directory;

  private Path diary() {
    return directory.resolve("diary");
  }

  private void ownAndCrash(String name, String host) {
    try (TestJvm owner = TestJvm.user(directory, CLUSTER.settings(), Map.of())) {
      owner.own(
          OwningApplication.config(name, diary(), LEASE).put("host", host).put("verticles", true));
      owner.awaitOwned();
    }
    eventually(
        () ->
            assertThat(listed(name))
                .map(MeshRecord::status)
                .containsExactly("orphaned", "orphaned"));
  }

  private static List<MeshRecord> listed(String name) {
    return await(MESH.list()).stream().filter(mesh -> mesh.name().startsWith(name)).toList();
  }

  /** Runs the command, which must succeed, and returns its output. */
  private String mesh(String... words) {
    List<String> arguments = new ArrayList<>(List.of(Main.class.getName()));
    arguments.addAll(List.of(words));
    arguments.addAll(List.of("--cluster", MESH.clusterName()));
    try (TestJvm command = TestJvm.program(directory, List.of(), arguments)) {
      assertThat(command.awaitExitCode()).as(command.text()).isZero();
      return command.text();
    }
  }

  @Test
  @DisplayName("a spawn on another host stops an orphan, and so does the command that lists it")
  void orphanIsReplacedListedAndStopped() {
    ownAndCrash("ledger", "host-1");
    ownAndCrash("ledger", "host-2");

    assertRanInTurn(diary(), 2);
    // A host knows the time once it has probed the procs, which may be after the mark.
    eventually(
        () -> assertThat(mesh("meshes")).containsPattern("ledger +actors .* orphaned, \\d+s left"));
    assertThat(mesh("describe", "ledger"))
        .containsPattern("1 actor running; orphaned: .* stop within \\d+ s");
    assertThat(mesh("stop", "ledger-procs")).contains("Stopped", "their actors in mesh ledger");
    assertThat(diary()).content().endsWith(RealActors.STOPPED + "0\n");
    assertThat(listed("ledger-procs")).isEmpty();
    eventually(() -> assertThat(listed("ledger")).isEmpty());
  }

  @Test
  @Tag("full")
  void libraryAndEventBusStopAnOrphan() {
    ownAndCrash("strays", "host-1");
    long pid = ProcessList.of(MESH, "strays-procs").get(0).pid();
    assertThat(await(Registry.of(VERTX).leases().get("strays"))).isPresent();

    MeshState actors = await(await(MESH.findActors("strays")).stop("by the library"));

    assertThat(actors.left().isEmpty()).isTrue();
    assertThat(diary()).content().endsWith(RealActors.STOPPED + "0\n");
    assertThat(ProcessList.isAlive(pid)).isTrue();

    assertThat(awaitFailure(stopByJson("shared")))
        .hasMessageContaining("there is no orphaned mesh");
    await(stopByJson("strays-procs"));

    ProcessList.awaitGone(pid);
    assertThat(listed("strays")).isEmpty();
    eventually(() -> assertThat(await(Registry.of(VERTX).leases().get("strays"))).isEmpty());
  }

  @Test
  @Tag("full")
  void commandKillsAnOrphan() {
    ownAndCrash("doomed-orphan", "host-1");
    long pid = ProcessList.of(MESH, "doomed-orphan-procs").get(0).pid();

    assertThat(mesh("kill", "doomed-orphan-procs")).contains("Killed");

    ProcessList.awaitGone(pid);
    eventually(() -> assertThat(listed("doomed-orphan")).isEmpty());
  }

  private static Future<?> stopByJson(String mesh) {
    DeliveryOptions stop = new DeliveryOptions().addHeader("action", "stop");
    return VERTX.eventBus().request("mesh.spawn", JsonObject.of("mesh", mesh), stop);
  }
}
