package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.CLUSTER;
import static dev.vertxmesh.real.SharedCluster.ELSEWHERE;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.PROCS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.HostMesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.process.ProcessGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("hosts and controllers that freeze, die and return")
class HostEndsIT {

  private static final String HOST = "mortal";

  @TempDir private Path directory;

  private final ReceivedEvents subscriber = new ReceivedEvents();

  private static void freeze(long pid, Duration length) {
    ProcessList.signal("STOP", pid);
    try {
      Awaitility.await("the end of the freeze")
          .pollDelay(length)
          .atMost(RealCluster.GENEROUS)
          .until(() -> true);
    } finally {
      ProcessList.signal("CONT", pid);
    }
  }

  /** Whether the controller has recovered from each stall. */
  private static boolean isHealthy(TestJvm jvm, String mesh) {
    String log = jvm.text();
    int stalled = log.lastIndexOf("controller of " + mesh + ": failure detection is suspended");
    int recovered = log.lastIndexOf("controller of " + mesh + ": failure detection has resumed");
    return recovered >= stalled;
  }

  @Test
  @DisplayName("a controller frozen for 6 s counts a stall, and declares no rank dead")
  void frozenController() {
    Map<String, String> settings = new HashMap<>(CLUSTER.settings());
    settings.put("mesh.supervision.actor-state-max-idle", "4s");
    settings.put("mesh.supervision.proc-state-max-idle", "4s");
    try (TestJvm controller = TestJvm.user(directory, settings, Map.of())) {
      controller.awaitUp();
      Optional<Duration> lease = Optional.of(Duration.ofSeconds(24));
      controller.spawnActors("patient", PROCS.name(), 1, Obedient.class, lease);
      ActorMesh actors = await(MESH.findActors("patient"));
      await(actors.subscribe(subscriber));
      // A new JVM may stall by itself. A freeze before its recovery would raise no second event.
      eventually(() -> assertThat(isHealthy(controller, "patient")).isTrue());

      freeze(controller.pid(), Duration.ofSeconds(6));

      eventually(
          () ->
              assertThat(subscriber.all())
                  .extracting(MeshEvent::kind)
                  .containsSubsequence(Kind.OBSERVER_DEGRADED, Kind.OBSERVER_RECOVERED));
      assertThat(subscriber.ofRanks()).isEmpty();
      assertThat(subscriber.of(Kind.OBSERVER_DEGRADED).get(0).cause().message())
          .contains("its own timer was", "ms late, more than the 1000 ms allowed");
      MeshState state = await(actors.state());
      assertThat(state.byRank().values()).containsOnly(Status.RUNNING);
      assertThat(state.stalls()).isPositive();
      assertThat(state.outOfReach()).isEqualTo(Ranks.none());
      await(actors.stop("the test is over"));
    }
  }

  private TestJvm startHost() {
    Map<String, String> settings = new HashMap<>(CLUSTER.settings());
    settings.remove("mesh.cluster.members");
    settings.put("mesh.host.name", HOST);
    settings.put("mesh.host.directory", directory.resolve(HOST).toString());
    settings.put("mesh.hang-timeout", "3s");
    return TestJvm.host(directory, settings, Map.of(), CLUSTER.hosts().members()).awaitUp();
  }

  @Test
  @DisplayName(
      "a frozen host keeps its procs; killing it terminates them and fails their ranks; its next"
          + " run kills orphans")
  void host() {
    List<ProcRecord> procs;
    try (TestJvm host = startHost()) {
      HostMesh hosts = await(MESH.hosts(HOST));
      ReceivedEvents hostSubscriber = new ReceivedEvents();
      await(hosts.subscribe(hostSubscriber));
      ProcMesh mesh = await(hosts.spawn(ProcSpec.named("doomed").perHost(Extent.of("procs", 3))));
      ReceivedEvents procSubscriber = new ReceivedEvents();
      await(mesh.subscribe(procSubscriber));
      procs = ProcessList.of(MESH, "doomed");

      freeze(host.pid(), Duration.ofSeconds(5));
      procSubscriber.await(Kind.OBSERVER_DEGRADED);
      ProcessList.kill(procs.get(0).pid());
      procSubscriber.await(Kind.FAILED, Ranks.of(0));
      procSubscriber.await(Kind.OBSERVER_RECOVERED);
      assertThat(procSubscriber.end(0).cause().message()).contains("signal 9");
      assertThat(await(mesh.states()).values())
          .containsExactly(Status.FAILED, Status.RUNNING, Status.RUNNING);

      ReceivedEvents owner = new ReceivedEvents();
      ActorMesh parents =
          await(
              mesh.slice("procs", 1, 3)
                  .spawn(ActorSpec.of("parents", RealActors.Parent.class).onFailure(owner)));
      await(await(ELSEWHERE.findActors("parents")).subscribe(subscriber));
      assertThat(await(parents.ask("child")).values()).allMatch(answer -> answer.succeeded());
      ProcessList.signal("STOP", procs.get(1).pid());
      host.kill();

      subscriber.awaitEnds(Ranks.range(0, 2));
      owner.awaitEnds(Ranks.range(0, 2));
      hostSubscriber.await(Kind.FAILED, Ranks.of(0));
      MeshEvent failure = subscriber.end(1);
      assertThat(failure.subject().name()).isEqualTo("host " + HOST);
      assertThat(failure.cause().learned()).isEqualTo(Cause.DetectedBy.MEMBER_LEFT);
    }
    eventually(() -> assertThat(ProcessGroup.isAlive(procs.get(2).pid())).isFalse());
    assertThat(ProcessGroup.members(procs.get(1).pid())).as("the frozen one, its child").hasSize(2);
    try (TestJvm returned = startHost()) {
      assertThat(ProcessGroup.isAlive(procs.get(1).pid())).isFalse();
      returned.end();
      ProcessList.awaitGone(returned.pid());
    }
    eventually(
        () -> {
          assertThat(await(MESH.hostList())).extracting(HostRecord::name).doesNotContain(HOST);
          assertThat(ProcessList.of(MESH, "doomed")).isEmpty();
        });
    assertThat(await(PROCS.states()).values()).containsOnly(Status.RUNNING);
  }
}
