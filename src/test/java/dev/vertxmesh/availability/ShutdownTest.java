package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.Threading;
import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code vertx.close()} ends in time, whenever it comes and whatever does not stop. */
@Tag("slow")
class ShutdownTest {

  private final Queue<String> calls = new ConcurrentLinkedQueue<>();
  private final AtomicInteger hanging = new AtomicInteger();

  @Test
  @Timeout(60)
  void verticleThatIsStartingIsStoppedBeforeVertxUndeploysTheRest() {
    Vertx vertx = Vertx.vertx();
    Promise<Void> begun = Promise.promise();
    Deployable child = recorded("child", Future::succeededFuture);
    Mesh.create(vertx)
        .supervise(
            "parent",
            () ->
                recorded(
                    "parent",
                    () ->
                        vertx
                            .deployVerticle(child)
                            .onSuccess(id -> begun.complete())
                            .compose(id -> vertx.timer(500))));
    begun.future().await();

    vertx.close().await();

    assertThat(calls).containsExactly("child stops", "parent stops");
  }

  /** Every second close is aimed at the start of the child, where Vert.x has its race. */
  @Test
  @Timeout(3_600)
  void closesAtRandomMomentsOfAStartAllEnd() throws InterruptedException, TimeoutException {
    for (int round = 0; round < Integer.getInteger("shutdown.closes", 20); round++) {
      Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(3));
      CountDownLatch begun = new CountDownLatch(1);
      Deployable child = context -> Future.succeededFuture();
      Supplier<Future<?>> start =
          () -> {
            begun.countDown();
            return vertx.deployVerticle(child);
          };
      Mesh.create(vertx).supervise("parent", () -> recorded("parent", start));
      boolean aimed = round % 2 == 0;
      if (aimed) {
        begun.await();
      }
      LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(aimed ? 200_000 : 8_000_000));

      vertx.close().await(1, TimeUnit.MINUTES);
    }
  }

  @Test
  @Tag("timed")
  void oneSupervisedVerticleDelaysTheCloseByItsStopTimeout() {
    Vertx vertx = Vertx.vertx();
    Mesh.create(vertx).supervise("web", Hanging::new).await();

    assertThat(timeToClose(vertx)).isBetween(Duration.ofSeconds(8), Duration.ofSeconds(10));
  }

  /** A thread that stays in stop() also keeps the JVM from giving up its vote. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("timed")
  void anyNumberOfHangingStopsFitIntoTheGracePeriod(boolean blocking) {
    CompletableFuture<Void> release = new CompletableFuture<>();
    List<Vertx> cluster = blocking ? List.of(Vertx.vertx()) : OwnVertx.cluster(2);
    List<ScheduledJob> jobs = new ArrayList<>();
    for (Vertx vertx : cluster) {
      MeshOptions options =
          blocking ? new MeshOptions().arbiter(Arbiter.alone()) : new MeshOptions();
      Mesh mesh = Mesh.create(vertx, options);
      mesh.supervise("healthy", () -> recorded("healthy", Future::succeededFuture)).await();
      jobs.addAll(declareHanging(mesh, vertx == cluster.get(0) ? "" : "-second"));
      if (blocking) {
        ActorSpec stuck = ActorSpec.of("stuck", () -> new Blocking(release));
        mesh.singleton(stuck.threading(Threading.WORKER)).compose(ActorMesh::running).await();
      }
    }
    jobs.forEach(ScheduledJob::trigger);

    try {
      for (Vertx vertx : cluster) {
        assertThat(timeToClose(vertx)).isLessThan(Duration.ofSeconds(29));
      }
    } finally {
      release.complete(null);
    }
    assertThat(calls).hasSameSizeAs(cluster).containsOnly("healthy stops");
    assertThat(hanging).as("calls of stop()").hasValueGreaterThanOrEqualTo(50 * cluster.size());
  }

  /** Declares names that can move to another JVM, and others that have a suffix and cannot. */
  private List<ScheduledJob> declareHanging(Mesh mesh, String suffix) {
    Map<String, JsonObject> keys =
        IntStream.range(0, 20)
            .boxed()
            .collect(Collectors.toMap(key -> "k" + key, key -> JsonObject.of()));
    mesh.perKey("keys", () -> Future.succeededFuture(keys), new KeyOptions(), key -> new Hanging())
        .compose(all -> all.running())
        .await();
    mesh.spread("spread", 20, Hanging::new).compose(ActorMesh::running).await();
    List<ScheduledJob> jobs = new ArrayList<>();
    for (int number = 0; number < 20; number++) {
      String name = number + (number < 4 ? suffix + "-own" : "");
      mesh.supervise("supervised-" + name, Hanging::new).await();
      mesh.singleton("singleton-" + name, Hanging::new).compose(ActorMesh::running).await();
      if (number % 2 == 0) {
        jobs.add(
            mesh.schedule("job-" + name, Duration.ofDays(1), run -> Promise.promise().future())
                .await());
      }
    }
    jobs.forEach(job -> job.running().await());
    return jobs;
  }

  private static Duration timeToClose(Vertx vertx) {
    long begun = System.nanoTime();
    vertx.close().await();
    return Duration.ofNanos(System.nanoTime() - begun);
  }

  private Deployable recorded(String name, Supplier<Future<?>> start) {
    return new Deployable() {
      @Override
      public Future<?> deploy(Context context) {
        return start.get();
      }

      @Override
      public Future<?> undeploy(Context context) {
        return Future.succeededFuture(calls.add(name + " stops"));
      }
    };
  }

  private final class Hanging extends VerticleBase {
    @Override
    public Future<?> stop() {
      hanging.incrementAndGet();
      return Promise.promise().future();
    }
  }

  private static final class Blocking extends VerticleBase {

    private final CompletableFuture<Void> release;

    Blocking(CompletableFuture<Void> release) {
      this.release = release;
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(release.join());
    }
  }
}
