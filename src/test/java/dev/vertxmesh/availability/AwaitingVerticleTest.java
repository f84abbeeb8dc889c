package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Verticles that wait in {@code await()}. Without virtual threads, a worker blocks in its place,
 * and throws the same exceptions.
 */
@Tag("slow")
@Timeout(60)
class AwaitingVerticleTest {

  private static final boolean VIRTUAL = Runtime.version().feature() >= 21;

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx);
  private final AtomicInteger starts = new AtomicInteger();

  /** A refusal. */
  public static final class SoldOut extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public SoldOut(String message) {
      super(message);
    }
  }

  interface Stock {
    Future<Integer> take(int count) throws SoldOut;
  }

  interface Orders {
    Future<Integer> place(int count) throws SoldOut;
  }

  private static final class Shelf extends VerticleBase implements Stock {
    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Stock.class, this);
    }

    @Override
    public Future<Integer> take(int count) {
      return count > 1
          ? Future.failedFuture(new SoldOut("one is left"))
          : Future.succeededFuture(count);
    }
  }

  private final class Desk extends VerticleBase implements Orders {
    @Override
    public Future<?> start() {
      starts.incrementAndGet();
      return MeshContext.of(context).serve(Orders.class, this);
    }

    @Override
    public Future<Integer> place(int count) {
      Stock stock = mesh.proxy("stock", Stock.class);
      Future<Integer> taken = VIRTUAL ? stock.take(count) : onAnotherThread(stock, count);
      return Future.succeededFuture(10 / (VIRTUAL ? taken.await() : resultOf(taken)));
    }
  }

  private static Future<Integer> onAnotherThread(Stock stock, int count) {
    return CompletableFuture.supplyAsync(() -> stock.take(count))
        .thenCompose(Future::toCompletionStage)
        .handle(
            (result, failure) ->
                failure == null
                    ? Future.succeededFuture(result)
                    : Future.<Integer>failedFuture(failure.getCause()))
        .join();
  }

  private static int resultOf(Future<Integer> completed) {
    if (completed.cause() instanceof RuntimeException failure) {
      throw failure;
    }
    return completed.result();
  }

  /** Polls in a loop, until its undeployment interrupts that. */
  private final class Poller extends VerticleBase {
    @Override
    public Future<?> start() {
      context.runOnContext(
          turn -> {
            starts.incrementAndGet();
            while (VIRTUAL) {
              vertx.timer(60_000).await();
            }
          });
      return Future.succeededFuture();
    }

    @Override
    public Future<?> stop() {
      if (!VIRTUAL) {
        CloseHooks.onClose(
            context, () -> Contexts.reportException(context, new InterruptedException()));
      }
      return Future.succeededFuture();
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private ActorMesh supervise(ActorSpec spec) {
    return mesh.supervise(spec.threading(VIRTUAL ? Threading.VIRTUAL_THREAD : Threading.WORKER))
        .await();
  }

  private Orders orders() {
    mesh.supervise("stock", Shelf::new).await();
    return supervise(ActorSpec.of("orders", Desk::new)).proxy(Orders.class);
  }

  @Test
  void refusalOfAFurtherCallIsPassedOn() {
    Orders orders = orders();

    MeshException refused = catchThrowableOfType(MeshException.class, orders.place(2)::await);

    assertThat(refused.kind()).isEqualTo(FailureKind.REFUSED);
    assertThat(refused).cause().isInstanceOf(SoldOut.class).hasMessage("one is left");
    assertThat(orders.place(1).await()).isEqualTo(10);
    assertThat(starts).hasValue(1);
  }

  @Test
  void ownExceptionStillRestartsTheVerticle() {
    Orders orders = orders();

    assertThat(catchThrowableOfType(MeshException.class, orders.place(0)::await))
        .hasMessageContaining("ArithmeticException");

    await().until(() -> starts.get() == 2);
  }

  @Test
  void interruptedLoopOfAPlannedStopIsNoFailure() {
    ActorMesh poller = supervise(ActorSpec.of("poller", Poller::new));
    List<MeshEvent> failures = new CopyOnWriteArrayList<>();
    poller.onFailure(failures::add).await();
    await().until(() -> starts.get() == 1);

    poller.restart().await();
    await().until(() -> starts.get() == 2);
    poller.stop("a test").await();

    assertThat(poller.states().await().get(0)).isEqualTo(Status.STOPPED);
    assertThat(failures).isEmpty();
  }

  @Test
  void interruptedLoopOfAnUndeployedChildDoesNotFailItsParent() {
    List<Vertx> parents = new CopyOnWriteArrayList<>();
    Promise<String> child = Promise.promise();
    DeploymentOptions options =
        new DeploymentOptions()
            .setThreadingModel(VIRTUAL ? ThreadingModel.VIRTUAL_THREAD : ThreadingModel.WORKER);
    ActorMesh parent =
        mesh.supervise(
                "parent",
                () ->
                    new VerticleBase() {
                      @Override
                      public Future<?> start() {
                        parents.add(vertx);
                        return vertx
                            .deployVerticle(new Poller(), options)
                            .onSuccess(child::tryComplete);
                      }
                    })
            .await();
    await().until(() -> starts.get() == 1);

    vertx.undeploy(child.future().await()).await();

    await().during(Duration.ofMillis(500)).until(() -> parents.size() == 1);
    assertThat(parent.states().await().get(0)).isEqualTo(Status.RUNNING);
  }
}
