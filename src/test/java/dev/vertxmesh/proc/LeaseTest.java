package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.TestActors.Obedient;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.GetStates.Renewal;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import dev.vertxmesh.runtime.HeldLeases.Lease;
import dev.vertxmesh.runtime.LeaseMonitor;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LeaseTest {

  private static final Duration SHORT = Duration.ofSeconds(2);

  private ProcBench bench = ProcBench.foreign();

  @AfterEach
  void close() {
    bench.close();
  }

  @Test
  @DisplayName("Without renewals, all actors stop when the lease expires")
  void lapses() {
    // The lease is granted before the spawn is answered, so load can only lengthen this time.
    long begin = System.nanoTime();
    bench.spawned(spawn(SHORT));
    ResourceState state = ProcBench.stateIn(bench.waitFor(Status.STOPPED), 3);
    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofMillis(1900));
    assertThat(state.status()).isEqualTo(Status.STOPPED);
    Cause cause = state.event().get().cause();
    assertThat(cause.learned()).isEqualTo(DetectedBy.LEASE);
    assertThat(cause.message())
        .isEqualTo("lease expired: no message from controller mesh.controller.scores for 2000 ms");
  }

  @Test
  @Tag("timed")
  @DisplayName("Actors stop soon after their lease has expired")
  void lapsesInTime() {
    bench.spawned(spawn(SHORT));
    long begin = System.nanoTime();
    bench.waitFor(Status.STOPPED);
    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(10));
  }

  /** Its start fails when the test says so. */
  public static class Connecting extends VerticleBase {
    static final Promise<Void> CONNECTED = Promise.promise();

    @Override
    public Future<?> start() {
      return CONNECTED.future();
    }
  }

  @Test
  @DisplayName("A start that fails after the lease has expired is reported as that stop")
  void expiresDuringStart() {
    bench.close();
    bench = ProcBench.foreign(Map.of("mesh.actor.stop-timeout", "2m"));
    bench.spawned(
        ProcBench.spawn(
            Connecting.class.getName(), 1, Threading.EVENT_LOOP, Duration.ofMillis(300)));
    bench.waitFor(Status.STOPPING);

    Connecting.CONNECTED.fail("its connection was closed");

    ResourceState state = ProcBench.stateIn(bench.waitFor(Status.STOPPED), 1);
    assertThat(state.status()).isEqualTo(Status.STOPPED);
    assertThat(state.event().orElseThrow().cause().learned()).isEqualTo(DetectedBy.LEASE);
  }

  @Test
  @DisplayName("A lease expires by the boot clock, which includes suspended time")
  void suspended() {
    AtomicReference<Duration> clock = new AtomicReference<>(Duration.ZERO);
    BlockingQueue<Lease> lapsed = new LinkedBlockingQueue<>();
    Settings settings = Settings.of(SettingsLayer.commandLine(Map.of("mesh.lease-grace", "false")));
    LeaseMonitor leases =
        new LeaseMonitor(Scheduler.of(bench.vertx, clock::get), settings, "p1", lapsed::add);
    leases.grant("scores", "controller", 1, Duration.ofMillis(80));

    clock.set(Duration.ofMinutes(10));

    Awaitility.await().until(() -> !lapsed.isEmpty());
    assertThat(lapsed.poll().mesh()).isEqualTo("scores");
    leases.stop();
  }

  @Test
  @DisplayName("Actors without a lease keep running while others expire")
  void never() {
    SpawnActors eternal = spawn(Duration.ZERO);
    bench.running(eternal);
    SpawnActors brief = ProcBench.named(spawn(SHORT), "brief");
    bench.spawned(brief);
    Awaitility.await()
        .until(() -> ProcBench.stateIn(bench.states("brief"), 3).status() == Status.STOPPED);
    assertThat(bench.state(3).status()).isEqualTo(Status.RUNNING);
  }

  @Test
  @DisplayName("Each renewal prolongs the lease; an older term renews nothing")
  void renewed() {
    bench.running(spawn(ProcBench.PATIENCE));
    long begin = System.nanoTime();
    Awaitility.await()
        .pollInterval(Duration.ofMillis(50))
        .until(
            () -> {
              assertThat(ProcBench.stateIn(renew(ProcBench.MESH, 7, SHORT), 3).status())
                  .isEqualTo(Status.RUNNING);
              return System.nanoTime() - begin > SHORT.toNanos() * 2;
            });
    assertThatThrownBy(() -> renew(ProcBench.MESH, 6, SHORT))
        .isInstanceOfSatisfying(
            RequestRejectedException.class,
            refused -> assertThat(refused.refusal()).isEqualTo(ErrorCode.STALE_EPOCH));
    assertThat(bench.waitFor(Status.STOPPED).states())
        .allSatisfy(one -> assertThat(one.state().status()).isEqualTo(Status.STOPPED));
  }

  @Test
  @DisplayName("A poll for an unknown mesh reports it as unknown, even with a renewal")
  void unknown() {
    assertThat(renew("nothing", 1, SHORT)).isEqualTo(StateReport.unknown("nothing", "p1"));
  }

  @Test
  @DisplayName("A proc whose own lease expires stops all its actors and exits")
  void ownLease() {
    bench.close();
    bench = ProcBench.worker(ProcBench.PATIENCE);
    bench.running(ProcBench.spawn(Obedient.class, 1));
    renew("workers", 5, SHORT);
    assertThat(ProcBench.get(bench.agent.ended())).isEqualTo(1);
    ResourceState state = bench.state(1);
    assertThat(state.status()).isEqualTo(Status.STOPPED);
    assertThat(state.event().get().cause().message())
        .isEqualTo("lease expired: no message from controller mesh.controller.workers for 2000 ms");
  }

  @Test
  @DisplayName("A proc that is never polled exits when the lease of its launch expires")
  void neverPolled() {
    bench.close();
    bench = ProcBench.worker(Duration.ofMillis(300));
    assertThat(ProcBench.get(bench.agent.ended())).isEqualTo(1);
  }

  @Test
  @DisplayName("A proc reports its own rank, and that poll renews its lease")
  void ownRank() {
    bench.close();
    bench = ProcBench.worker(ProcBench.PATIENCE);
    StateReport answer = renew("workers", 5, Duration.ZERO);
    assertThat(ProcBench.stateIn(answer, 1)).isEqualTo(ResourceState.of(Status.RUNNING, 3, 1));
    assertThatThrownBy(() -> renew("workers", 4, SHORT)).hasMessageContaining("epoch 4 of workers");
    assertThatThrownBy(() -> bench.spawned(ProcBench.named(spawn(Duration.ZERO), "workers")))
        .hasMessageContaining("is the proc mesh of this proc");
  }

  private StateReport renew(String mesh, long epoch, Duration lease) {
    Renewal renewal = new Renewal(epoch, lease);
    return ProcBench.get(
        bench.ask(Action.GET_STATES, new GetStates(mesh, Optional.of(renewal)), StateReport.class));
  }

  private static SpawnActors spawn(Duration lease) {
    return ProcBench.spawn(Obedient.class.getName(), 2, Threading.EVENT_LOOP, lease);
  }
}
