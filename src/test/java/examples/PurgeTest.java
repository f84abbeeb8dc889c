package examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.JobRun;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduleOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Schedules a nightly job, and tests it without waiting for the night. */
@Tag("slow")
@Timeout(120)
class PurgeTest {

  private final Vertx vertx = Vertx.vertx();
  private final BlockingQueue<Instant> purged = new LinkedBlockingQueue<>();
  private final Promise<Integer> deletion = Promise.promise();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private Future<ScheduledJob> schedule(Mesh mesh) {
    // tag::schedule[]
    ScheduleOptions options =
        new ScheduleOptions()
            .zone("Europe/Berlin")
            .timeout(Duration.ofMinutes(20))
            .retries(3, Duration.ofMinutes(1));
    return mesh.schedule("purge", "0 3 * * *", options, run -> purge(run.plannedTime()));
    // end::schedule[]
  }

  private Future<?> purge(Instant before) {
    return Future.succeededFuture(purged.add(before));
  }

  // tag::schedule-chain[]
  Future<?> purgeInBatches(JobRun run) {
    if (run.cancelled().isComplete()) {
      return Future.failedFuture("cancelled");
    }
    return deleteBatch()
        .compose(
            deleted -> deleted == 0 ? Future.succeededFuture() : purgeInBatches(run).mapEmpty());
  }

  // end::schedule-chain[]

  private Future<Integer> deleteBatch() {
    return purge(Instant.EPOCH).compose(sent -> deletion.future());
  }

  @Test
  void chainStopsOnceItIsCancelled() {
    ScheduleOptions options = new ScheduleOptions().timeout(Duration.ofMillis(100));
    ScheduledJob job =
        Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()))
            .schedule("purge", "0 3 29 2 *", options, this::purgeInBatches)
            .await();
    assertThatThrownBy(() -> job.trigger().await()).hasMessageContaining("has timed out");

    deletion.complete(1);

    assertThat(purged).hasSize(1);
  }

  @Test
  void runsWhenItIsTriggered() {
    ScheduledJob job =
        schedule(Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()))).await();

    assertThat(job.trigger().await().plannedTime()).isIn(purged);
    assertThat(job.plannedTimes(Instant.parse("2018-07-01T00:00:00Z"), 1))
        .containsExactly(Instant.parse("2018-07-01T01:00:00Z"));
  }

  @Test
  void runsAtThree() throws InterruptedException {
    // tag::schedule-test[]
    Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
    AtomicReference<Instant> now = new AtomicReference<>(Instant.parse("2030-01-01T00:00:00Z"));
    ScheduleOptions options = new ScheduleOptions().clock(now::get);
    mesh.schedule("purge", "0 3 * * *", options, run -> purge(run.plannedTime()))
        .compose(ScheduledJob::running)
        .await();

    now.set(Instant.parse("2030-01-01T03:00:05Z"));
    assertThat(purged.take()).isEqualTo("2030-01-01T03:00:00Z");
    // end::schedule-test[]
  }
}
