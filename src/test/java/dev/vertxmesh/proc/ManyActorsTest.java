package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.TestActors.Obedient;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ManyActorsTest {

  private static final int COUNT = 2_000;

  private final ProcBench bench = ProcBench.foreign(Map.of("mesh.ended.retention", "100ms"));

  @AfterEach
  void close() {
    bench.close();
  }

  @Test
  @DisplayName("2,000 actors start, are cast to, fail and stop; reports group them into runs")
  void twoThousand() {
    SpawnActors spawn = ProcBench.spawn(Obedient.class, COUNT);
    Ranks half = spawn.ranks().minus(Ranks.range(COUNT, COUNT + COUNT / 2));
    StateReport running = bench.running(spawn);
    Awaitility.await().until(() -> bench.told(2 * COUNT - 1).contains(Status.RUNNING));
    assertThat(running.states()).hasSize(1);
    assertThat(cast(spawn.ranks(), "silent").accepted()).isEqualTo(spawn.ranks());
    cast(half, "throw");
    half.stream().limit(3).forEach(rank -> bench.awaitStatus(rank, Status.FAILED));
    bench.awaitStatus(2 * COUNT - 1, Status.FAILED);
    bench.stop(spawn.ranks(), ProcBench.PATIENCE);
    bench.waitFor(Status.STOPPED);
    Awaitility.await().until(() -> !bench.states(ProcBench.MESH).known());
    Awaitility.await().until(() -> bench.vertx.deploymentIDs().size() == 1);
    assertThat(bench.told(COUNT)).contains(Status.RUNNING, Status.STOPPED);
    assertThat(bench.told(2 * COUNT - 1)).contains(Status.RUNNING, Status.FAILED);
    assertThat(bench.reports).hasSizeLessThan(COUNT / 10);
  }

  @Test
  @DisplayName("Ranks that restart one by one share their reports, and stop with the others")
  void restartsWithinASpawn() {
    SpawnActors spawn = ProcBench.spawn(Obedient.class, 10);
    Ranks restarted = Ranks.of(10, 13, 14, 19);
    bench.running(spawn);
    cast(restarted, "throw");
    restarted.stream().forEach(rank -> bench.awaitStatus(rank, Status.FAILED));

    restarted.stream().forEach(rank -> bench.spawned(successor(spawn, rank)));
    restarted.stream().forEach(rank -> bench.awaitStatus(rank, Status.RUNNING));

    assertThat(bench.states(ProcBench.MESH).states())
        .extracting(RankReport::ranks, report -> report.state().incarnation())
        .containsExactlyInAnyOrder(tuple(restarted, 2L), tuple(spawn.ranks().minus(restarted), 1L));
    assertThat(cast(spawn.ranks(), "silent").accepted()).isEqualTo(spawn.ranks());
    bench.stop(Ranks.range(12, 14), ProcBench.PATIENCE);
    bench.awaitStatus(12, Status.STOPPED);
    bench.awaitStatus(13, Status.STOPPED);
    assertThat(cast(spawn.ranks(), "silent").accepted())
        .isEqualTo(spawn.ranks().minus(Ranks.range(12, 14)));
  }

  private static SpawnActors successor(SpawnActors spawn, int rank) {
    JsonObject fields = new JsonObject(Json.toText(spawn));
    return Json.read(SpawnActors.class, fields.put("ranks", "" + rank).put("incarnation", 2));
  }

  private CastReply cast(Ranks ranks, String word) {
    return bench.deliver(Action.CAST, ranks, word, CastReply.class, ProcBench.PATIENCE);
  }
}
