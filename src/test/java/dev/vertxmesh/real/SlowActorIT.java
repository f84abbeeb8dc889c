package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.SharedCluster.HOSTS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.CastResult;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.real.RealActors.Obedient;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("backpressure from a slow actor")
class SlowActorIT {

  private static final int MOST = 200;
  private static final Buffer MESSAGE = Buffer.buffer(new byte[1_000_000]);

  /** Needs a second for each message. */
  public static class Slow extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), Slow::take)
          .completion();
    }

    private static void take(Message<Buffer> message) {
      try {
        new CountDownLatch(1).await(1, TimeUnit.SECONDS);
      } catch (InterruptedException end) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static ActorSpec slow(String name) {
    return ActorSpec.of(name, Slow.class).threading(Threading.WORKER);
  }

  private static CastResult fill(ActorMesh slow) {
    CastResult result = await(slow.cast(MESSAGE));
    for (int sent = 1; sent < MOST && result.isComplete(); sent++) {
      result = await(slow.cast(MESSAGE));
    }
    return result;
  }

  @Test
  @DisplayName(
      "a slow actor refuses casts before they exhaust its proc's memory, or at its inbox limit")
  void memory() {
    ReceivedEvents events = new ReceivedEvents();
    ProcSpec spec = ProcSpec.named("small").jvmOptions("small").onFailure(events);
    ProcMesh procs = await(HOSTS.slice("hosts", 0, 1).spawn(spec));
    ActorMesh neighbours = await(procs.spawn(ActorSpec.of("neighbours", Obedient.class)));
    ActorMesh limited = await(procs.spawn(slow("limited").inbox(5)));
    ActorMesh unlimited = await(procs.spawn(slow("unlimited")));

    assertThat(fill(limited).missed().get(0).problem())
        .isEqualTo("rank 0 of limited is busy: 5 messages are already queued");
    assertThat(fill(unlimited).missed().get(0).problem())
        .endsWith("queued messages have reached the memory limit of the JVM");

    assertThat(await(neighbours.ask("who")).values()).allMatch(Answer::succeeded);
    assertThat(events.of(Kind.FAILED)).isEmpty();
    await(procs.kill(Ranks.of(0), "the test is over", RealCluster.GENEROUS));
  }
}
