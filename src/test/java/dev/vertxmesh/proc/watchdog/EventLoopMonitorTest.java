package dev.vertxmesh.proc.watchdog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.VertxThreads;
import dev.vertxmesh.proc.Blocking;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class EventLoopMonitorTest {

  @Test
  @DisplayName("the report of a blocked loop names a full memory pool")
  void lackOfMemory() {
    MemoryUsage full = new MemoryUsage(0, 99, 99, 100);
    MemoryUsage half = new MemoryUsage(0, 50, 99, 100);
    MemoryUsage endless = new MemoryUsage(0, 99, 99, -1);
    assertThat(BlockedLoop.shortage(Map.of("Metaspace", full, "Old", half, "Eden", endless)))
        .isEqualTo(" (the JVM lacks memory: Metaspace is full)");
    assertThat(BlockedLoop.shortage(Map.of("Old", half, "Survivor Space", full))).isEmpty();
  }

  private static final int ACTORS = 20;

  private final List<HangReport> hangs = new CopyOnWriteArrayList<>();
  private ProcBench bench;

  @BeforeEach
  void hold() {
    Blocking.hold();
    start("report");
  }

  @AfterEach
  void letGo() {
    Blocking.letGo();
    bench.close();
  }

  private void start(String action) {
    bench =
        ProcBench.watched(
            Map.of("mesh.hang-timeout", "400ms", "mesh.hang-action", action), hangs::add);
  }

  private SpawnActors spawn(Threading threading) {
    return ProcBench.spawn(Blocking.class.getName(), ACTORS, threading, Duration.ZERO);
  }

  /** The ranks by the loops that carry them. */
  private Map<String, Ranks> loops(SpawnActors spawn) {
    Map<String, Ranks> loops = new HashMap<>();
    for (int rank : spawn.ranks().stream().toArray()) {
      String thread =
          ProcBench.get(bench.vertx.eventBus().<String>request(inbox(spawn, rank), "where")).body();
      loops.merge(thread, Ranks.of(rank), Ranks::union);
    }
    return loops;
  }

  private static String inbox(SpawnActors spawn, int rank) {
    return new ActorAddress(spawn.mesh(), rank, spawn.fencingToken(), spawn.extent()).address();
  }

  private void tell(SpawnActors spawn, int rank, String word) {
    bench.vertx.eventBus().send(inbox(spawn, rank), word, new DeliveryOptions().setLocalOnly(true));
  }

  private List<RankReport> told(Status status) {
    return hangs.stream()
        .map(HangReport::report)
        .map(StateReport::states)
        .flatMap(List::stream)
        .filter(report -> report.state().status() == status)
        .toList();
  }

  private List<RankReport> awaitTold(Status status, int count) {
    Awaitility.await()
        .atMost(ProcBench.PATIENCE)
        .untilAsserted(() -> assertThat(told(status)).hasSize(count));
    return told(status);
  }

  private static MeshEvent event(RankReport report) {
    return report.state().event().orElseThrow();
  }

  @Test
  @DisplayName("Worker actors can start while all actor event loops are blocked")
  void allLoopsBlocked() {
    SpawnActors spawn = spawn(Threading.EVENT_LOOP);
    bench.running(spawn);
    Map<String, Ranks> loops = loops(spawn);
    loops.values().forEach(ranks -> tell(spawn, ranks.first(), "message"));
    awaitTold(Status.TIMEOUT, loops.size());

    for (String mesh : List.of("first", "second", "third")) {
      bench.spawned(ProcBench.named(spawn(Threading.WORKER), mesh));
      Awaitility.await()
          .atMost(ProcBench.PATIENCE)
          .until(
              () ->
                  bench.states(mesh).states().stream()
                      .allMatch(report -> report.state().status() == Status.RUNNING));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"message", "timer"})
  @DisplayName(
      "An actor that blocks its event loop times out with its stack, and the others get a warning")
  void blockedLoop(String word) {
    SpawnActors spawn = spawn(Threading.EVENT_LOOP);
    bench.running(spawn);
    Map.Entry<String, Ranks> loop = loops(spawn).entrySet().iterator().next();
    int guilty = loop.getValue().stream().toArray()[1];

    tell(spawn, guilty, word);

    RankReport timeout = awaitTold(Status.TIMEOUT, 1).get(0);
    assertThat(timeout.ranks()).isEqualTo(Ranks.of(guilty));
    assertThat(timeout.state().generation()).isEqualTo(ResourceState.LAST_GENERATION);
    assertThat(timeout.state().incarnation()).isEqualTo(spawn.incarnation());
    assertThat(event(timeout).cause().learned()).isEqualTo(DetectedBy.PING);
    assertThat(event(timeout).cause().message())
        .isEqualTo("it has blocked " + loop.getKey() + " for more than 400 ms");
    assertThat(event(timeout).subject().name()).startsWith("scores[" + guilty + "] {");
    assertThat(event(timeout).cause().thrown().orElseThrow().stack())
        .anyMatch(frame -> frame.contains("Blocking.await"));
    RankReport warning = awaitTold(Status.RUNNING, 1).get(0);
    assertThat(warning.ranks()).isEqualTo(loop.getValue().minus(Ranks.of(guilty)));
    assertThat(event(warning).kind()).isEqualTo(Kind.STALLED);
    assertThat(event(warning).cause().message())
        .contains("blocked by rank " + guilty + " of scores");
    assertThat(hangs).noneMatch(HangReport::end);

    Blocking.letGo();
    RankReport over = awaitTold(Status.RUNNING, 2).get(1);
    assertThat(event(over).kind()).isEqualTo(Kind.ANSWERS_AGAIN);
    assertThat(over.ranks().containsAll(warning.ranks())).isTrue();
    assertThat(event(over).cause().message()).startsWith(loop.getKey() + " answers again, after ");
    ResourceState own = bench.awaitStatus(guilty, Status.TIMEOUT);
    assertThat(own.event()).contains(event(timeout));
    Awaitility.await()
        .atMost(ProcBench.PATIENCE)
        .until(() -> bench.vertx.deploymentIDs().size() == ACTORS);
    assertThat(bench.state(warning.ranks().first()).status()).isEqualTo(Status.RUNNING);
  }

  @Test
  @DisplayName(
      "If all actor event loops are blocked, the agent still responds and reports each one")
  void everyLoopBlocked() {
    SpawnActors spawn = spawn(Threading.EVENT_LOOP);
    bench.running(spawn);
    List<Ranks> guilty =
        loops(spawn).values().stream().map(ranks -> Ranks.of(ranks.first())).toList();

    guilty.forEach(rank -> tell(spawn, rank.first(), "message"));

    assertThat(awaitTold(Status.TIMEOUT, guilty.size()))
        .extracting(RankReport::ranks)
        .containsExactlyInAnyOrderElementsOf(guilty);
    guilty.forEach(rank -> bench.awaitStatus(rank.first(), Status.TIMEOUT));
  }

  @Test
  @DisplayName(
      "An actor that cannot stop because another blocks its event loop is reported as held up")
  void blockedStop() {
    bench.close();
    bench = ProcBench.foreign();
    SpawnActors spawn = spawn(Threading.EVENT_LOOP);
    bench.running(spawn);
    Ranks sharing = loops(spawn).values().iterator().next();
    int guilty = sharing.first();
    Ranks heldUp = sharing.minus(Ranks.of(guilty));
    tell(spawn, guilty, "stop");
    bench.stop(Ranks.of(guilty), ProcBench.PATIENCE);
    Awaitility.await().atMost(ProcBench.PATIENCE).until(Blocking::isHolding);

    bench.stop(spawn.ranks(), Duration.ofMillis(400));

    String late = "did not stop within 400 ms (asked to stop: enough)";
    assertThat(endOf(guilty)).isEqualTo(late);
    heldUp.stream()
        .forEach(
            rank ->
                assertThat(endOf(rank))
                    .isEqualTo(late + ": blocked by rank " + guilty + " of scores"));
    Ranks others = spawn.ranks().minus(sharing);
    assertThat(bench.awaitStatus(others.first(), Status.STOPPED).event()).isPresent();
  }

  @Test
  @DisplayName("Without an explicit hang timeout, a worker has the limit of Vert.x")
  void workerLimitOfVertx() {
    bench.close();
    VertxOptions options =
        new VertxOptions().setMaxWorkerExecuteTime(3).setMaxWorkerExecuteTimeUnit(TimeUnit.SECONDS);
    bench = ProcBench.on(Vertx.vertx(options), Map.of());
    bench.spawned(workerThatBlocksAtStart());

    assertThat(endOf(1)).contains("for more than 3000 ms");
  }

  @Test
  @DisplayName("The limit in a worker's specification overrides the hang timeout")
  void workerLimitOfSpecification() {
    Object limited = Json.toJson(workerThatBlocksAtStart()).put("max-worker-execute-time-ms", 900);
    bench.spawned(Json.read(SpawnActors.class, limited));

    assertThat(endOf(1)).contains("for more than 900 ms");
  }

  private static SpawnActors workerThatBlocksAtStart() {
    SpawnActors spawn =
        ProcBench.spawn(Blocking.class.getName(), 1, Threading.WORKER, Duration.ZERO);
    spawn.config().put("at-start", true);
    return spawn;
  }

  private String endOf(int rank) {
    return bench.awaitStatus(rank, Status.TIMEOUT).event().orElseThrow().cause().message();
  }

  @Test
  @DisplayName("A blocked worker actor times out without stalling other actors")
  void blockedWorker() {
    SpawnActors spawn = spawn(Threading.WORKER);
    bench.running(spawn);

    tell(spawn, ACTORS + 3, "message");

    assertThat(awaitTold(Status.TIMEOUT, 1).get(0).ranks()).isEqualTo(Ranks.of(ACTORS + 3));
    assertThat(told(Status.RUNNING)).isEmpty();
    assertThat(bench.awaitStatus(ACTORS + 3, Status.TIMEOUT).event()).isPresent();
  }

  @ParameterizedTest
  @EnumSource(names = {"EVENT_LOOP", "WORKER"})
  @DisplayName(
      "An actor that is busy with many messages beyond the hang timeout does not count as blocked")
  void busy(Threading threading) {
    bench.close();
    bench = ProcBench.watched(Map.of("mesh.hang-timeout", "2s"), hangs::add);
    SpawnActors spawn = spawn(threading);
    bench.running(spawn);

    for (int message = 0; message < 80; message++) {
      tell(spawn, ACTORS + 3, "work");
    }

    DeliveryOptions patient = new DeliveryOptions().setSendTimeout(ProcBench.PATIENCE.toMillis());
    ProcBench.get(
        bench.vertx.eventBus().<String>request(inbox(spawn, ACTORS + 3), "where", patient));
    assertThat(hangs).isEmpty();
    assertThat(bench.state(ACTORS + 3).status()).isEqualTo(Status.RUNNING);
  }

  @Test
  @DisplayName("An actor that blocks in start() times out, and is undeployed once that returns")
  void blockedStart() {
    SpawnActors spawn = ProcBench.spawn(Blocking.class, 1);
    spawn.config().put("at-start", true);
    bench.spawned(spawn);

    assertThat(awaitTold(Status.TIMEOUT, 1).get(0).ranks()).isEqualTo(Ranks.of(1));

    Blocking.letGo();
    bench.awaitStatus(1, Status.TIMEOUT);
    Awaitility.await()
        .atMost(ProcBench.PATIENCE)
        .until(() -> bench.vertx.deploymentIDs().size() == 1);
  }

  @Test
  @DisplayName("When other code blocks the event loop, its actors get a warning and keep running")
  void blockedBySomebodyElse() {
    SpawnActors spawn = spawn(Threading.EVENT_LOOP);
    bench.running(spawn);
    Map<String, Ranks> loops = loops(spawn);

    CountDownLatch gate = new CountDownLatch(1);
    Contexts.avoidEventBus(bench.vertx.getOrCreateContext()).runOnContext(turn -> hold(gate));

    RankReport warning = awaitTold(Status.RUNNING, 1).get(0);
    assertThat(loops).containsValue(warning.ranks());
    assertThat(event(warning).cause().message()).contains("the actor that blocks it is unknown");
    assertThat(told(Status.TIMEOUT)).isEmpty();
    gate.countDown();
  }

  @Test
  @DisplayName("New actors start while another verticle blocks an event loop")
  void startBesideBlockedLoop() {
    bench.close();
    bench =
        ProcBench.on(
            Vertx.vertx(new VertxOptions().setEventLoopPoolSize(4)),
            Map.of("mesh.hang-timeout", "2s"));
    SpawnActors blocking = ProcBench.spawn(Blocking.class, 1);
    blocking.config().put("at-start", true);
    bench.spawned(blocking);
    bench.awaitStatus(1, Status.TIMEOUT);

    bench.spawned(ProcBench.named(spawn(Threading.EVENT_LOOP), "others"));

    WaitStatus running = new WaitStatus("others", Status.RUNNING, ProcBench.PATIENCE);
    assertThat(ProcBench.get(bench.ask(Action.WAIT_STATUS, running, StateReport.class)).states())
        .extracting(report -> report.state().status())
        .containsOnly(Status.RUNNING);
  }

  private static void hold(CountDownLatch gate) {
    try {
      gate.await();
    } catch (InterruptedException end) {
      Thread.currentThread().interrupt();
    }
  }

  @ParameterizedTest
  @CsvSource({"report, false", "end-proc, true"})
  @DisplayName("hang-action = end-proc asks the host once to kill the proc")
  void action(String action, boolean end) {
    bench.close();
    start(action);
    SpawnActors spawn = spawn(Threading.EVENT_LOOP);
    bench.running(spawn);

    tell(spawn, ACTORS, "message");

    awaitTold(Status.RUNNING, 1);
    assertThat(hangs).hasSize(2);
    assertThat(hangs.get(0).end()).isFalse();
    assertThat(hangs.get(1).end()).isEqualTo(end);
    assertThat(hangs.get(1).message()).contains("by scores[" + ACTORS + "]");
  }

  @Test
  @DisplayName("An external proc has no control socket, so it reports hangs over the event bus")
  void foreignProc() {
    bench.close();
    bench = ProcBench.foreign(Map.of("mesh.hang-timeout", "400ms"));
    SpawnActors spawn = spawn(Threading.EVENT_LOOP);
    bench.running(spawn);
    Ranks onOneLoop = loops(spawn).values().iterator().next();
    int guilty = onOneLoop.first();

    tell(spawn, guilty, "message");

    Awaitility.await().atMost(ProcBench.PATIENCE).until(() -> !stalled().isEmpty());
    assertThat(stalled().get(0).ranks()).isEqualTo(onOneLoop.minus(Ranks.of(guilty)));
    assertThat(bench.awaitStatus(guilty, Status.TIMEOUT).event()).isPresent();
    assertThat(bench.told(guilty)).contains(Status.TIMEOUT);
  }

  private List<RankReport> stalled() {
    return bench.reports.stream()
        .flatMap(report -> report.states().stream())
        .filter(report -> report.state().event().isPresent())
        .filter(report -> event(report).kind() == Kind.STALLED)
        .toList();
  }

  @Test
  @DisplayName("Finds the context that a blocked thread is running")
  void dispatching() {
    SpawnActors spawn = spawn(Threading.EVENT_LOOP);
    bench.running(spawn);
    tell(spawn, ACTORS, "message");
    awaitTold(Status.TIMEOUT, 1);

    Optional<Context> context =
        Thread.getAllStackTraces().keySet().stream()
            .flatMap(thread -> VertxThreads.contextOf(thread).stream())
            .filter(
                one -> inbox(spawn, ACTORS).equals(one.config().getString(ActorAddress.CONFIG_KEY)))
            .findFirst();

    assertThat(context).isPresent();
    assertThat(VertxThreads.contextOf(Thread.currentThread())).isEmpty();
  }
}
