package dev.vertxmesh.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ErrorCode;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ServiceTextTest {

  private final ServiceText text = new ServiceText("shop");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          mesh shop on proc shop-procs.1.e1x.2, rank 1: shop[1] {replicas: 1/2} failed: no database | replica 1 failed: no database
          rank 0: proc shop-procs.0.e1x.3 failed: rank 0 of shop-procs exited before it was ready  | replica 0 exited before it was ready
          rank 0: proc shop-procs.0.e1x failed: rank 0 of shop-procs: it was not ready in time     | replica 0 failed: it was not ready in time
          mesh 'shop-procs' did not come up: rank 0: proc shop-procs.0.e1x: rank 0 of shop-procs: no | service shop did not start: replica 0: no
          mesh 'shop' did not come up: ranks 0-1: no database                                      | service shop did not start: replicas 0-1: no database
          rank 10 on proc shop-procs.10.e1x.2 is unhealthy: 503                                    | replica 10 is unhealthy: 503
          the restart of shop-procs, ranks 0,2, has not completed in time                          | the restart of shop, replicas 0,2, has not completed in time
          the update was rolled back, and no rank has moved: why                                   | the update was rolled back: why
          its proc stays                                                                           | its old JVM stays
          asked to: it is unhealthy: 503                                                           | it is unhealthy: 503
          'shop-procs' is being deployed                                                           | 'shop' is being deployed
          """)
  void speaksOfReplicas(String said, String restated) {
    assertThat(text.of(said)).isEqualTo(restated);
    assertThat(text.of(restated)).isEqualTo(restated);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "java.lang.IllegalStateException: rank 3 is not a valid actor in proc $1",
        "cannot open /var/lib/mesh/logs/shop-procs.0.e1x.hs_err.log",
        "mesh 'shop' already exists and is not a deployed service"
      })
  void leavesOtherTextsAlone(String said) {
    assertThat(text.of(said)).isEqualTo(said);
  }

  @Test
  void aRefusalKeepsItsCodeAndNamesTheLog() {
    Throwable restated =
        text.of(ErrorCode.FAILED.because("rank 1: proc shop-procs.1.e1x.2 failed: no database"));
    assertThat(ErrorCode.of(restated)).contains(ErrorCode.FAILED);
    assertThat(restated)
        .hasMessage("replica 1 failed: no database; see `mesh logs shop-procs.1.e1x.2`");
    Throwable other = ErrorCode.BAD_REQUEST.because("unknown action; known here: stop");
    assertThat(text.of(other)).isSameAs(other);
  }

  @Test
  void everyEventIsOneLineAboutReplicas() {
    for (Kind kind : Kind.values()) {
      assertThat(text.of(event(kind, "it is late\n\"main\" RUNNABLE")))
          .startsWith("shop: ")
          .endsWith("it is late")
          .doesNotContain("rank", "proc", "\n");
    }
    assertThat(text.of(event(Kind.RESIZED, "2 ranks, replicas=2")))
        .isEqualTo("shop: scaled to 2 replicas");
    assertThat(text.of(event(Kind.RESIZED, "0 ranks"))).isEqualTo("shop: scaled to 0 replicas");
    assertThat(text.of(event(Kind.FAILED, "rank 1 of shop-procs: too slow")))
        .isEqualTo("shop: replica 1 failed: too slow");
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
