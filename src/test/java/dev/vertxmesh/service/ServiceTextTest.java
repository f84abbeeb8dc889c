package dev.vertxmesh.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.Vocabulary;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ServiceTextTest {

  private final ServiceText text = new ServiceText("shop");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "java.lang.NullPointerException: because \"shop[3]\" is null",
        "java.lang.IllegalStateException: rank 3 is not a valid actor in proc $1",
        "cannot open /var/lib/mesh/logs/shop-procs.0.e1x.hs_err.log",
        "mesh 'shop' already exists and is not a deployed service",
        "rank 1 of shop-procs: the mesh was scaled down"
      })
  void causeTextIsNotReworded(String said) {
    assertThat(text.of(event(Kind.FAILED, said))).isEqualTo("shop: replica 1 failed: " + said);
  }

  @Test
  void everyEventIsOneLineAboutReplicas() {
    for (Kind kind : Kind.values()) {
      assertThat(text.of(event(kind, "it is late\n\"main\" RUNNABLE")))
          .startsWith("shop: ")
          .endsWith("it is late")
          .doesNotContain("rank", "proc", "\n");
    }
    assertThat(text.of(event(Kind.RESIZED, Vocabulary.SERVICE.counted(2))))
        .isEqualTo("shop: scaled to 2 replicas");
  }

  private static MeshEvent event(Kind kind, String cause) {
    return new MeshEvent(
        "shop-procs",
        Ranks.of(1),
        kind,
        new Subject(Subject.Kind.PROC, "proc shop-procs.1.e1x"),
        Status.FAILED,
        Cause.of(Cause.DetectedBy.POLL, cause),
        Instant.EPOCH);
  }
}
