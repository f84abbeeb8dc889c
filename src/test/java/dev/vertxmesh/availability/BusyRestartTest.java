package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restart of a singleton that has more work than it can finish. */
@Tag("slow")
class BusyRestartTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh =
      Mesh.create(
          vertx, new MeshOptions().arbiter(Arbiter.alone()).stopTimeout(Duration.ofSeconds(1)));
  private final AtomicInteger starts = new AtomicInteger();
  private final AtomicInteger begun = new AtomicInteger();

  interface Reports {
    Future<Void> write();
  }

  private final class Busy extends VerticleBase implements Reports {
    @Override
    public Future<?> start() {
      starts.incrementAndGet();
      return MeshContext.of(context).serve(Reports.class, this);
    }

    @Override
    public Future<Void> write() {
      begun.incrementAndGet();
      return Promise.<Void>promise().future();
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void oldInstanceHasItsStopTimeout() throws TimeoutException {
    ActorMesh reports = mesh.singleton("reports", Busy::new).await();
    DeliveryOptions patient = new DeliveryOptions().setSendTimeout(600_000);
    Future<Void> open = mesh.proxy("reports", Reports.class, patient).write();
    await().until(() -> begun.get() == 1);

    reports.restart().await(30, TimeUnit.SECONDS);

    assertThat(starts).hasValue(2);
    await().until(open::failed);
  }

  @ParameterizedTest
  @ValueSource(longs = {-9, 366L * 24 * 3600, Long.MAX_VALUE / 1000, Long.MAX_VALUE})
  void deadlineOutOfRangeIsRefusedAndChangesNothing(long seconds) {
    ActorMesh reports = mesh.singleton("reports", Busy::new).await();
    reports.running().await();
    Duration deadline = Duration.ofSeconds(seconds);

    for (Future<?> command :
        List.of(
            reports.restart(Ranks.of(0), "a test", deadline),
            reports.stop("a test", deadline),
            reports.kill(Ranks.of(0), "a test", deadline))) {
      assertThatThrownBy(() -> command.await(30, TimeUnit.SECONDS))
          .hasMessageContaining("the deadline must be from 0 to 365 days");
    }

    assertThat(reports.states().await().get(0)).isEqualTo(Status.RUNNING);
    assertThat(starts).hasValue(1);
  }
}
