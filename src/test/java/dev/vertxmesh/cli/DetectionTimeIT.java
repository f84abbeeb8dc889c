package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("timed")
final class DetectionTimeIT {

  @AutoClose private final LocalCluster cluster = new LocalCluster();

  @Test
  void aKilledProcIsDetectedWithinTheStatedBound() {
    cluster.up("alpha", "mesh.host.drills=true");
    cluster.mesh(0, "spawn", "procs", "pool", "--procs=2");
    cluster.mesh(0, "spawn", "actors", "pi", PiVerticle.class.getName(), "--on=pool", "--actors=2");

    JsonObject drill = new JsonObject(cluster.mesh(0, "drill", "kill", "pi/3", "--json"));

    assertThat(drill.getJsonObject("event").getString("ranks")).isEqualTo("2-3");
    assertThat(drill.getLong("measured-ms")).isLessThan(drill.getLong("within-ms"));
  }
}
