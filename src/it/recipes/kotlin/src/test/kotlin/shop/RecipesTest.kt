package shop

import dev.vertxmesh.Mesh
import dev.vertxmesh.MeshException
import dev.vertxmesh.MeshOptions
import dev.vertxmesh.ScheduleOptions
import dev.vertxmesh.arbiter.Arbiter
import dev.vertxmesh.model.FailureKind
import dev.vertxmesh.model.RunReport.Outcome
import io.vertx.core.Vertx
import io.vertx.kotlin.coroutines.vertxFuture
import java.time.Duration
import java.time.Instant
import java.util.concurrent.CopyOnWriteArrayList
import kotlinx.coroutines.cancel
import kotlinx.coroutines.delay
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout
import org.junit.jupiter.api.assertThrows

@Timeout(120)
class RecipesTest {
  private val vertx = Vertx.vertx()
  private val mesh = Mesh.create(vertx, MeshOptions().arbiter(Arbiter.alone()))
  private val purges = CopyOnWriteArrayList<Instant>()

  @AfterEach
  fun close() {
    vertx.close().await()
  }

  @Test
  fun exceptionRefusesOnlyItsCall() {
    val billing = runBlocking { billing(mesh) }
    assertThat(billing.book(Payment("ada", 1200)).await()).isEqualTo(1200)

    val failure = assertThrows<MeshException> { billing.book(Payment("bob", -1)).await() }

    assertThat(failure.kind()).isEqualTo(FailureKind.REFUSED)
    assertThat(billing.book(Payment("ada", 300)).await()).isEqualTo(1500)
  }

  @Test
  fun cancelledRunReleasesItsLock() {
    val mutex = Mutex()
    val options = ScheduleOptions().timeout(Duration.ofSeconds(3)).clock { Instant.EPOCH }
    val scheduled =
      // tag::kotlin-job[]
      mesh.schedule("purge", "0 3 * * *", options) { run ->
        vertxFuture(vertx) {
          run.cancelled().onSuccess { cancel() }
          mutex.withLock { purge(run.plannedTime()) }
        }
      }
    // end::kotlin-job[]
    val job = scheduled.await()

    assertThat(assertThrows<MeshException> { job.trigger().await() }.message).contains("timed out")
    assertThat(job.trigger().await().outcome()).isEqualTo(Outcome.SUCCEEDED)
  }

  /** Hangs at its first call. */
  private suspend fun purge(before: Instant) {
    purges.add(before)
    if (purges.size == 1) delay(3_600_000)
  }
}
