package dev.vertxmesh.proc;

import static dev.vertxmesh.proc.ProcBench.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.QuorumFence;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an offered verticle can still do once the quorum deadline has passed, on a manual clock. */
class FencingTest {

  private static final Duration DEADLINE = Duration.ofSeconds(10);

  private volatile Duration now = Duration.ZERO;
  private final QuorumFence fence = new QuorumFence(() -> now);
  private final OfferedVerticles offers = new OfferedVerticles(Optional.of(fence));
  private final ProcBench bench = ProcBench.offering(offers);
  private final List<String> ledger = new CopyOnWriteArrayList<>();
  private final CountDownLatch unblocked = new CountDownLatch(1);

  /** Prepares some work when it is asked to, and then appears to be frozen beyond the deadline. */
  private final class Freezing extends VerticleBase {
    @Override
    public Future<?> start() {
      vertx.eventBus().consumer("work", message -> ledger.add("message"));
      return vertx
          .eventBus()
          .<String>consumer(
              "freeze",
              message -> {
                switch (message.body()) {
                  case "message" -> vertx.eventBus().send("work", "");
                  case "periodic" -> vertx.setPeriodic(1, id -> ledger.add("periodic"));
                  case "injected" -> bench.vertx.setTimer(1, id -> ledger.add("timer"));
                  case "future" -> vertx.timer(1).onSuccess(due -> ledger.add("timer"));
                  case "injected future" ->
                      bench.vertx.timer(1).onSuccess(due -> ledger.add("timer"));
                  default -> {}
                }
                now = DEADLINE;
              })
          .completion();
    }

    @Override
    public Future<?> stop() {
      return Future.future(
          stopped -> vertx.setTimer(1, id -> stopped.complete(ledger.add("stop"))));
    }
  }

  @AfterEach
  void close() {
    unblocked.countDown();
    bench.close();
  }

  private SpawnActors offer(Supplier<Deployable> verticle, long incarnation) {
    SpawnMesh.Builder mesh = new SpawnMesh.Builder(ProcBench.MESH, MeshKind.ACTORS);
    mesh.type = OfferKind.SPREAD.type();
    SpawnMesh spec = mesh.build();
    offers.add(new OfferedVerticle(spec, new JsonObject(), verticle, getClass().getClassLoader()));
    fence.extend(now.plus(DEADLINE));
    return spec.spawnActors(
            7,
            ProcBench.CONTROLLER,
            Duration.ZERO,
            Extent.of("ranks", 2),
            Ranks.of(0),
            incarnation,
            Optional.empty())
        .inTenure(fence.tenure().orElseThrow().number());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"message", "periodic", "injected", "future", "injected future", "nothing"})
  void onlyStopRunsAfterTheDeadline(String work) {
    bench.running(offer(Freezing::new, 1));

    bench.vertx.eventBus().send("freeze", work);
    bench.waitFor(Status.STOPPED);

    assertThat(ledger).containsExactly("stop");
    assertThat(bench.state(0).event().orElseThrow().cause().message()).contains("lost quorum");
  }

  @Test
  void startFromAnEarlierTenureIsRefused() {
    SpawnActors late = offer(Freezing::new, 1);
    now = DEADLINE;
    assertThatThrownBy(() -> bench.spawned(late)).hasMessageContaining("lost quorum");

    SpawnActors current = offer(Freezing::new, 2);
    assertThatThrownBy(() -> bench.spawned(late)).hasMessageContaining("lost quorum");

    bench.running(current);
    assertThat(bench.state(0).status()).isEqualTo(Status.RUNNING);
  }

  @Test
  void leavingJvmAcknowledgesARepeatedStartButRefusesANewOne() {
    SpawnActors first = offer(Freezing::new, 1);
    bench.running(first);

    offers.onLeaving();

    bench.spawned(first);
    SpawnActors next = offer(Freezing::new, 2);
    assertThatThrownBy(() -> bench.spawned(next)).hasMessageContaining("this JVM is leaving");
    assertThat(bench.state(0).status()).isEqualTo(Status.RUNNING);
  }

  @Test
  void stuckRankThreadRequiresAJvmRestart() {
    Promise<Void> blocked = Promise.promise();
    bench.running(
        offer(
            () ->
                context -> {
                  context.executeBlocking(
                      () -> {
                        blocked.complete();
                        unblocked.await();
                        return null;
                      },
                      false);
                  return blocked.future();
                },
            1));

    get(bench.vertx.undeploy(bench.deployment));

    assertThat(get(bench.agent.health()).reasonsToRestart())
        .containsExactly("scores still runs after its stop deadline: restart this JVM");
  }
}
