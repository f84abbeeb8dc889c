package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.availability.ProxyByNameTest.Notes;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Singletons with an arbiter, on {@code Vertx.vertx()}. */
@Tag("slow")
class StandbyTest {

  private final List<Vertx> nodes = new ArrayList<>();
  private final List<Long> tokens = new CopyOnWriteArrayList<>();
  private final Arbiter memory = Arbiter.alone();
  private final FaultyArbiter faulty = new FaultyArbiter();

  /** Answers with its fencing token. */
  private final class Billing extends VerticleBase {
    @Override
    public Future<?> start() {
      MeshContext mesh = MeshContext.of(context);
      tokens.add(mesh.fencingToken());
      return vertx
          .eventBus()
          .localConsumer(mesh.inbox(), ask -> ask.reply(mesh.fencingToken()))
          .completion();
    }
  }

  private static final class Unlicensed extends VerticleBase {
    @Override
    public Future<?> start() {
      return Future.failedFuture("no licence in this JVM");
    }
  }

  private final class FaultyArbiter implements Arbiter {
    final AtomicInteger sessions = new AtomicInteger();
    volatile Future<Void> reads = Future.succeededFuture();
    volatile Future<Void> writes = Future.succeededFuture();

    @Override
    public Session open(String application) {
      Session session = memory.open(application);
      sessions.incrementAndGet();
      return new Session() {
        @Override
        public Future<Optional<Versioned>> read() {
          return reads.compose(allowed -> session.read());
        }

        @Override
        public Future<Optional<String>> compareAndSet(Optional<String> version, String text) {
          return writes.compose(allowed -> session.compareAndSet(version, text));
        }

        @Override
        public Future<Void> close() {
          sessions.decrementAndGet();
          return session.close();
        }
      };
    }
  }

  private Mesh node(MeshOptions options) {
    Vertx vertx = Vertx.vertx();
    nodes.add(vertx);
    return Mesh.create(vertx, options);
  }

  private Mesh node(Arbiter arbiter) {
    return node(new MeshOptions().application("shop").arbiter(arbiter));
  }

  private ActorMesh running(Mesh mesh) {
    ActorMesh billing = await(mesh.singleton("billing", Billing::new));
    await(billing.running());
    return billing;
  }

  @AfterEach
  void close() {
    nodes.forEach(vertx -> await(vertx.close()));
    assertThat(faulty.sessions).hasValue(0);
  }

  @Test
  void oneJvmNeedsNoNameAndLeavesNoThread() {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    Mesh mesh = node(new MeshOptions().arbiter(Arbiter.alone()));

    assertThat(await(await(mesh.singleton("billing", Billing::new)).ask(0, "token?"))).isIn(tokens);
    await(await(mesh.spread("feeds", 3, Billing::new)).running());
    assertThat(tokens).hasSize(4);
    await(Future.future(mesh.readiness()));

    close();
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> !before.contains(thread))
                    .map(Thread::getName)
                    .noneMatch(name -> name.contains("mesh")));
  }

  @Test
  void standbyRefusesAsksUntilItTakesOver() {
    Mesh active = node(memory);
    running(active);
    Mesh standby = node(memory);
    ActorMesh billing = await(standby.singleton("billing", Billing::new));

    assertThatThrownBy(() -> await(billing.ask(0, "token?")))
        .isInstanceOf(MeshException.class)
        .hasMessageContaining("standby");
    assertThatThrownBy(() -> await(standby.proxy("billing", Notes.class).note(0)))
        .hasMessageContaining("standby");
    assertThat(tokens).hasSize(1);
    await(Future.future(standby.localReadiness()));

    await(active.leave());
    await(billing.running());
    assertThat(await(billing.ask(0, "token?", Long.class))).isGreaterThan(tokens.get(0));
  }

  @Test
  void standbyKeepsAStopUntilItIsResumedOrWithdrawn() {
    Mesh active = node(memory);
    ActorMesh billing = running(active);
    Mesh standby = node(memory);
    ActorMesh taken = await(standby.singleton("billing", Billing::new));

    await(billing.stop("migration"));
    await(active.leave());
    await(await(standby.singleton("other", () -> new VerticleBase() {})).running());

    assertThatThrownBy(() -> await(taken.ask(0, "token?"))).hasMessageContaining("terminated");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .untilAsserted(() -> await(Future.future(standby.localReadiness())));
    assertThat(tokens).hasSize(1);

    await(taken.restart("migrated"));
    assertThat(await(taken.ask(0, "token?", Long.class))).isGreaterThan(tokens.get(0));

    await(taken.stop("for good"));
    await(standby.withdraw("billing"));
    running(standby);
    assertThat(tokens).hasSize(3);
  }

  @Test
  void keysStayStoppedThroughARestartOfAllJvms() {
    Supplier<Future<Map<String, JsonObject>>> keys =
        () -> Future.succeededFuture(Map.of("a", new JsonObject(), "b", new JsonObject()));
    KeyedMesh before = await(node(memory).perKey("devices", keys, key -> new Billing()));
    await(before.running());
    await(before.stop("migration"));
    close();

    Mesh later = node(memory);
    KeyedMesh after = await(later.perKey("devices", keys, key -> new Billing()));
    await(await(later.singleton("other", () -> new VerticleBase() {})).running());
    assertThatThrownBy(() -> await(after.ask("a", "token?", Long.class)))
        .isInstanceOf(MeshException.class);
    assertThat(tokens).hasSize(2);

    await(after.resume());
    await(after.running());
    assertThat(tokens).hasSize(4);
  }

  @Test
  void tokensRiseThroughRestartsWithdrawalsAndNewJvms() {
    Mesh first = node(memory);
    await(running(first).restart("for a new token"));
    await(first.withdraw("billing"));
    running(first);
    close();
    running(node(memory));

    assertThat(tokens).hasSize(4).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void refusalWithoutAClusterNamesTheArbiters() {
    assertThatThrownBy(() -> running(node(new MeshOptions())))
        .hasMessageContainingAll(
            "MeshOptions.arbiter", "SqlArbiter", "KubernetesArbiter", "Arbiter.alone()");
  }

  @Test
  void sharedArbiterNeedsAName() {
    assertThatThrownBy(() -> running(node(new MeshOptions().arbiter(faulty))))
        .isInstanceOf(MeshException.class)
        .hasMessageContaining("MeshOptions.application");
  }

  @Test
  void wrongPasswordFailsTheCallAndChangesNothing() {
    faulty.reads = Future.failedFuture(new ArbiterConfigurationException("wrong password"));
    assertThatThrownBy(() -> running(node(faulty))).hasMessageContaining("wrong password");

    assertThat(nodes.get(0).deploymentIDs()).isEmpty();
    running(Mesh.create(nodes.get(0), new MeshOptions().arbiter(memory)));
  }

  @Test
  void callsWorkAgainAfterAFrameworkHasUndeployedAllVerticles() {
    Mesh mesh = node(memory);
    Vertx vertx = nodes.get(0);
    for (int round = 1; round <= 3; round++) {
      Promise<Void> ran = Promise.promise();
      await(
          mesh.schedule("purge", "* * * * * *", run -> Future.succeededFuture(ran.tryComplete())));
      for (Future<ActorMesh> call :
          List.of(mesh.singleton("billing", Billing::new), mesh.supervise("own", Billing::new))) {
        await(call.compose(ActorMesh::running));
        assertThat(tokens).contains(await(call.result().ask(0, "token", Long.class)));
      }
      await(ran.future());

      await(
          Future.join(vertx.deploymentIDs().stream().map(vertx::undeploy).toList())
              .otherwiseEmpty());
      assertThat(vertx.deploymentIDs()).isEmpty();
      tokens.clear();
    }
  }

  @Test
  void jobStaysPausedAfterAFrameworkHasUndeployedAllVerticles() {
    Mesh mesh = node(memory);
    Vertx vertx = nodes.get(0);
    Supplier<ScheduledJob> schedule =
        () -> await(mesh.schedule("purge", "0 3 * * *", run -> Future.succeededFuture()));
    await(schedule.get().pause());

    await(
        Future.join(vertx.deploymentIDs().stream().map(vertx::undeploy).toList()).otherwiseEmpty());

    assertThat(await(schedule.get().status()).paused()).isTrue();
  }

  @Test
  void missingRightToWriteFailsEachCall() {
    faulty.writes = Future.failedFuture(new ArbiterConfigurationException("may not write"));
    Mesh mesh = node(faulty);

    for (String name : List.of("billing", "purge")) {
      assertThatThrownBy(() -> await(mesh.singleton(name, Billing::new)))
          .hasMessageContaining("may not write");
    }
    assertThat(nodes.get(0).deploymentIDs()).isEmpty();
  }

  @Test
  void standbyTakesOverAVerticleThatFailsOnlyInTheActiveJvmOnceTheOthersHaveStopped() {
    MeshOptions options =
        new MeshOptions().application("shop").arbiter(memory).set("mesh.quorum.timeout", "6s");
    Mesh active = node(options);
    List<Integer> startsBeforeTheStop = new CopyOnWriteArrayList<>();
    Supplier<VerticleBase> slow =
        () ->
            new VerticleBase() {
              @Override
              public Future<?> stop() {
                return vertx.timer(2_500).onSuccess(due -> startsBeforeTheStop.add(tokens.size()));
              }
            };
    await(await(active.singleton("slow", slow)).running());
    await(active.singleton("billing", Unlicensed::new));

    running(node(options));

    assertThat(startsBeforeTheStop).containsExactly(0);
  }

  @Test
  void outageAtTheStartDelaysOnlyTheSingleton() {
    faulty.reads = Future.failedFuture(new IOException("connection refused"));
    Mesh mesh =
        node(
            new MeshOptions().application("shop").arbiter(faulty).set("mesh.quorum.timeout", "5s"));

    ActorMesh billing = await(mesh.singleton("billing", Billing::new));
    assertThat(
            await(await(mesh.supervise("orders", WithoutClusterTest.Counter::new)).ask(0, "count")))
        .isEqualTo(1);
    await(Future.future(mesh.liveness()));
    assertThat(tokens).isEmpty();

    faulty.reads = Future.succeededFuture();
    await(billing.running());
  }
}
