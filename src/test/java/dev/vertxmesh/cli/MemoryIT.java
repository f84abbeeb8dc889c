package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Deploys more heap than the machine has. A JVM only reserves it, so the replicas run. */
@Tag("full")
final class MemoryIT {

  private static final String SOURCE =
      """
      package com.acme;

      public class Idle {
        public static void main(String[] arguments) throws Exception {
          Thread.currentThread().join();
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();

  @Test
  void theDryRunTheDeploymentAndDoctorWarn() throws IOException {
    Path folder = cluster.folder();
    Path classes = UserJar.compile(folder.resolve("Idle.java"), SOURCE, folder.resolve("classes"));
    Path jar = UserJar.pack(classes, folder.resolve("oversized.jar"));
    cluster.useSharedHost();
    long total =
        new JsonArray(cluster.mesh(0, "hosts", "--json"))
                .getJsonObject(0)
                .getJsonObject("memory")
                .getLong("total-bytes")
            >> 20;
    long heap = Math.min(total * 2 / 3, 512 << 10);
    String deploy =
        "deploy,%s,--standalone,--main=com.acme.Idle,--memory=%sm,--replicas=%s"
            .formatted(jar, heap, total / heap + 1);
    String warning = "Warning: the hosts have memory for only " + total / heap;

    assertThat(cluster.transcript(0, (deploy + ",--dry-run").split(","))).contains(warning);
    assertThat(cluster.transcript(0, deploy.split(","))).contains(warning);
    MeshProcess doctor = cluster.launch("doctor", "--set=mesh.cluster.port=" + FreePorts.one());
    assertThat(doctor.exitCode()).as(cluster::logs).isZero();
    assertThat(doctor.answers()).containsPattern("memory +warning: .* on host alpha add up to");
  }
}
