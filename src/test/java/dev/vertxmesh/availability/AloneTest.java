package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.application.vote.Votes;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("slow")
@Timeout(60)
class AloneTest {

  /** With that timeout, the first renewal is due after a minute. */
  @Test
  void singletonWaitsForNoRenewalOfTheRecord() {
    Vertx vertx = Vertx.vertx();
    try {
      MeshOptions options =
          new MeshOptions().arbiter(Arbiter.alone()).quorumTimeout(Duration.ofMinutes(10));
      Mesh.create(vertx, options)
          .singleton("billing", () -> new VerticleBase() {})
          .compose(billing -> billing.running())
          .await();

      assertThat(
              Votes.arbitration(NodeQuorum.of(vertx))
                  .orElseThrow()
                  .firstContact()
                  .toCompletionStage())
          .succeedsWithin(Duration.ofSeconds(20));
    } finally {
      vertx.close().await();
    }
  }
}
