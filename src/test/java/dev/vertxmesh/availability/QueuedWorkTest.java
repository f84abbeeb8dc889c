package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What waits in an inbox, or for the agent, is not lost to what happens ahead of it. */
@Tag("slow")
@Timeout(120)
class QueuedWorkTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  private final Queue<Object> begun = new ConcurrentLinkedQueue<>();
  private final Semaphore mayContinue = new Semaphore(0);

  private final class Worker extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::on).completion();
    }

    private void on(Message<Object> message) {
      begun.add(message.body());
      if (message.body().equals("block")) {
        mayContinue.acquireUninterruptibly();
      }
      if (message.body() instanceof Integer number && number < 0) {
        throw new IllegalArgumentException("negative");
      }
      if (!message.body().equals("ignore")) {
        message.reply(message.body());
      }
    }
  }

  @AfterEach
  void close() {
    mayContinue.release(2);
    vertx.close().await();
  }

  private ActorMesh worker() {
    ActorSpec spec =
        ActorSpec.of("worker", Worker::new)
            .deployment(new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER));
    ActorMesh worker = mesh.supervise(spec).await();
    worker.ask(0, "first").await();
    begun.clear();
    return worker;
  }

  @Test
  void lateAskThatIsNeverAnsweredGetsNoOtherRefused() {
    ActorMesh worker = worker();
    worker.cast(0, "block");
    Future<String> ignored = worker.ask(0, "ignore", String.class, Duration.ofSeconds(8));
    worker.ask(0, "answered");
    worker.cast(0, "block");
    Future<String> late = worker.ask(0, "late", String.class, Duration.ofSeconds(13));

    vertx.timer(5_000).await();
    mayContinue.release();
    ignored.otherwiseEmpty().await();
    mayContinue.release();

    assertThat(late.await()).isEqualTo("late");
  }

  @Test
  void successorsWorkOffALongInboxInOrder() {
    ActorMesh worker = worker();
    List<Integer> numbers =
        IntStream.rangeClosed(1, 20_000).mapToObj(one -> one % 97 == 0 ? -one : one).toList();
    worker.cast(0, "block");
    Future.all(numbers.stream().map(number -> worker.cast(0, number)).toList()).await();

    mayContinue.release();
    await().until(begun::size, size -> size > 1_000);
    worker.ask(0, "last", String.class, Duration.ofSeconds(100)).await();

    assertThat(List.copyOf(begun).subList(1, begun.size() - 1)).isEqualTo(numbers);
  }

  private static final class Thrower extends VerticleBase {
    @Override
    public Future<?> start() {
      String address = "throw-" + MeshContext.of(context).rank();
      return vertx.eventBus().localConsumer(address, any -> Integer.parseInt("bad")).completion();
    }
  }

  @Test
  void stopHidesNoneOfManyFailures() {
    Ranks all = Ranks.range(0, 2_000);
    ActorSpec spec = ActorSpec.of("many", Thrower::new).restart(Restart.never());
    ActorMesh many = mesh.spread(all.size() + 1, spec).await();
    many.running().await();
    AtomicReference<Ranks> failed = new AtomicReference<>(Ranks.none());
    many.onFailure(event -> failed.updateAndGet(event.ranks()::union)).await();

    Future.join(
            all.stream().mapToObj(rank -> vertx.eventBus().request("throw-" + rank, 1)).toList())
        .otherwiseEmpty()
        .await();
    many.stop(all, "it is not needed", Duration.ofSeconds(60)).await();

    await().until(() -> all.minus(failed.get()), Ranks::isEmpty);
  }
}
