package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.Wiretap;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.TestActors.Obedient;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Future;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class FailureTest {

  private ProcBench bench = ProcBench.foreign();

  @AfterEach
  void close() {
    bench.close();
  }

  @ParameterizedTest
  @CsvSource({
    "throw, thrown by a consumer, EVENT_LOOP",
    "timer, thrown by a timer, EVENT_LOOP",
    "task, thrown by a task, EVENT_LOOP",
    "deep, too deep, EVENT_LOOP",
    "linkage, no class, EVENT_LOOP",
    "throw, thrown by a consumer, WORKER",
    "timer, thrown by a timer, WORKER",
    "task, thrown by a task, WORKER",
  })
  @DisplayName(
      "An uncaught exception fails only its actor, once, with message, class and coordinates")
  void escape(String word, String message, Threading threading) {
    bench.running(ProcBench.spawn(Obedient.class.getName(), 3, threading, Duration.ZERO));
    cast(4, word);
    ResourceState state = bench.awaitStatus(4, Status.FAILED);
    Cause cause = state.event().get().cause();
    assertThat(state.event().get().subject().name())
        .isEqualTo("scores[4] {hosts: 1/2, actors: 1/3}");
    assertThat(cause.learned()).isEqualTo(DetectedBy.ESCAPE);
    assertThat(cause.thrown().get().message()).isEqualTo(message);
    assertThat(cause.thrown().get().stack()).isNotEmpty();
    assertThat(bench.state(3).status()).isEqualTo(Status.RUNNING);
    Awaitility.await().until(() -> bench.told(4).contains(Status.FAILED));
    assertThat(bench.told(4)).doesNotContain(Status.STOPPED, Status.STOPPING);
    awaitUndeployed(2);
    assertThat(bench.spawned(another())).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"handler", "later", "body", "processor"})
  @DisplayName("An exception in any handler of a consumer fails the actor")
  void consumers(String address) {
    bench.running(ProcBench.spawn(TestActors.Consumers.class, 1));
    cast(1, address);
    ResourceState state = bench.awaitStatus(1, Status.FAILED);
    assertThat(state.event().get().cause().message()).contains("thrown by a consumer");
  }

  @ParameterizedTest
  @ValueSource(strings = {"instance", "supplier", "class", "name"})
  @DisplayName("An exception in a verticle that an actor deployed fails the actor")
  void child(String way) {
    bench.running(ProcBench.spawn(TestActors.Parent.class, 1));
    cast(1, way);
    ResourceState state = bench.awaitStatus(1, Status.FAILED);
    assertThat(state.event().get().cause().message()).contains("thrown by a child");
    awaitUndeployed(0);
  }

  @Test
  @DisplayName("An ask whose handler throws fails at once, with the cause")
  void askThatThrows() {
    bench.running(ProcBench.spawn(Obedient.class, 1));
    AskReply reply = ask(1, "throw");
    assertThat(reply.refused()).isEmpty();
    assertThat(reply.ended())
        .singleElement()
        .satisfies(
            end -> {
              assertThat(end.cause().message()).contains("thrown by a consumer");
              assertThat(end.incarnation()).isEqualTo(1);
            });
  }

  @ParameterizedTest
  @ValueSource(strings = {"handler", "later", "processor"})
  @DisplayName("A plain request whose handler throws fails at once as well")
  void requestThatThrows(String address) {
    bench.running(ProcBench.spawn(TestActors.Consumers.class, 1));
    assertThatThrownBy(() -> ProcBench.get(bench.vertx.eventBus().request(address, "?")))
        .isInstanceOfSatisfying(
            ReplyException.class,
            failure -> assertThat(failure.failureType()).isEqualTo(ReplyFailure.RECIPIENT_FAILURE))
        .hasMessage("java.lang.IllegalStateException: thrown by a consumer");
  }

  @Test
  @DisplayName("A failure is reported, then pending asks fail, then the actor is asked to stop")
  void reportedFirst() {
    List<String> order = new CopyOnWriteArrayList<>();
    bench.running(ProcBench.spawn(TestActors.Endless.class, 1));
    TestActors.Endless.onStop(() -> order.add("stop"));
    bench
        .vertx
        .eventBus()
        .addOutboundInterceptor(
            Wiretap.of(
                sent -> {
                  String address = sent.message().address();
                  order.add(address.startsWith("__vertx") ? "answer" : address);
                  sent.next();
                }));
    ProcBench.get(bench.request(Action.ASK, Ranks.of(1), "throw", ProcBench.PATIENCE));
    Awaitility.await().until(() -> order.contains("stop"));
    assertThat(order).containsSubsequence(ProcBench.CONTROLLER, "answer", "stop");
  }

  @Test
  @DisplayName("The next incarnation runs even if the previous one's stop() never completes")
  void nextIncarnation() {
    restart(Map.of("mesh.actor.stop-timeout", "500ms"));
    SpawnActors first = ProcBench.spawn(TestActors.Endless.class, 1);
    bench.running(first);
    cast(1, "throw");
    bench.awaitStatus(1, Status.FAILED);
    assertThat(ask(1, "hello").ended())
        .singleElement()
        .satisfies(end -> assertThat(end.incarnation()).isEqualTo(1));

    bench.running(SpawnTest.withEpoch(first, first.epoch(), first.ranks(), 2));
    assertThat(ask(1, "hello").replies()).hasSize(1);
    assertThat(ask(1, "throw").ended())
        .singleElement()
        .satisfies(end -> assertThat(end.incarnation()).isEqualTo(2));
  }

  @Test
  @DisplayName("states are kept for the whole retention time after the last failure")
  void retention() {
    Duration retention = Duration.ofSeconds(1);
    bench.close();
    bench = ProcBench.foreign(Map.of("mesh.ended.retention", retention.toMillis() + "ms"));
    SpawnActors first = ProcBench.spawn(TestActors.Obedient.class, 1);
    bench.running(first);
    ask(1, "throw");
    Awaitility.await()
        .pollDelay(retention.dividedBy(2))
        .until(() -> bench.told(1).contains(Status.FAILED));
    bench.running(SpawnTest.withEpoch(first, first.epoch(), first.ranks(), 2));

    long begin = System.nanoTime();
    ask(1, "throw");
    Awaitility.await().until(() -> !bench.states(ProcBench.MESH).known());

    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThanOrEqualTo(retention);
  }

  @Test
  @DisplayName("a report omits ranks that the caller knows to have terminated")
  void knownEnds() {
    bench.running(
        ProcBench.spawn(Obedient.class.getName(), 3, Threading.EVENT_LOOP, Duration.ZERO));
    cast(4, "throw");
    bench.awaitStatus(4, Status.FAILED);

    StateReport others = bench.states("scores", Ranks.of(4));

    assertThat(others.known()).isTrue();
    assertThat(others.states()).extracting(RankReport::ranks).containsExactly(Ranks.parse("3,5"));
  }

  @ParameterizedTest
  @CsvSource({
    "throw, java.lang.IllegalStateException: thrown by a consumer",
    "deep, java.lang.StackOverflowError: too deep",
  })
  @DisplayName("With on-escape = report the actor keeps running, and the caller gets the exception")
  void report(String word, String exception) {
    restart(Map.of("mesh.on-escape", "report"));
    bench.running(ProcBench.spawn(Obedient.class, 1));
    assertThat(ask(1, word).refused())
        .containsExactly(new AskReply.Refused(Ranks.of(1), -1, exception, FailureKind.THREW, true));
    assertThat(ask(1, "hello").replies()).hasSize(1);
    assertThat(bench.state(1)).isEqualTo(ResourceState.of(Status.RUNNING, 1, 2));
  }

  @Test
  @DisplayName("The on-escape option of a mesh overrides the setting of its proc")
  void chosen() {
    restart(Map.of("mesh.on-escape", "report"));
    bench.running(ProcBench.spawn(Obedient.class, 1, EscapeAction.FAIL));
    cast(1, "throw");
    bench.awaitStatus(1, Status.FAILED);
  }

  @Test
  @DisplayName("Non-fatal exceptions are reported to the controller at most once a second")
  void reportsNonFatalExceptions() {
    bench.running(ProcBench.spawn(Obedient.class, 2, EscapeAction.REPORT));
    cast(2, "throw");
    Awaitility.await().until(() -> escapes().size() == 1);
    cast(2, "throw");
    cast(3, "throw");
    cast(3, "timer");
    Awaitility.await().until(() -> escapes().size() == 3);
    assertThat(escapes())
        .containsExactly(
            "scores, rank 2: scores[2] {hosts: 1/2, actors: 0/2} threw:"
                + " java.lang.IllegalStateException: thrown by a consumer",
            "scores, ranks 2-3: scores[2-3] threw:"
                + " java.lang.IllegalStateException: thrown by a consumer (2 times)",
            "scores, rank 3: scores[3] {hosts: 1/2, actors: 1/2} threw:"
                + " java.lang.IllegalStateException: thrown by a timer");
  }

  private List<String> escapes() {
    return bench.reports.stream()
        .flatMap(report -> report.states().stream())
        .flatMap(
            state ->
                state.state().event().stream()
                    .filter(event -> event.kind() == Kind.THREW)
                    .map(event -> new MeshEvent(ProcBench.MESH, state.ranks(), event).toString()))
        .toList();
  }

  @Test
  @DisplayName("An actor that reports its own failure fails regardless of on-escape")
  void explicitFailure() {
    restart(Map.of("mesh.on-escape", "report"));
    bench.running(ProcBench.spawn(Obedient.class, 2));
    cast(2, "say");
    ResourceState state = bench.awaitStatus(2, Status.FAILED);
    assertThat(state.event().get().cause().learned()).isEqualTo(DetectedBy.SELF);
    assertThat(state.event().get().cause().message()).contains("I have failed");
    awaitUndeployed(1);
  }

  @Test
  @DisplayName("An actor that undeploys itself is stopped, and reported as such")
  void leaves() {
    bench.running(ProcBench.spawn(Obedient.class, 2));
    cast(3, "leave");
    ResourceState state = bench.awaitStatus(3, Status.STOPPED);
    assertThat(state.event().get().cause().learned()).isEqualTo(DetectedBy.SELF);
    assertThat(state.event().get().cause().message()).isEqualTo("it undeployed itself");
    assertThat(bench.state(2).status()).isEqualTo(Status.RUNNING);
  }

  @Test
  @DisplayName("An actor that closes its Vertx fails with a remedy, and the others keep running")
  void closesVertx() {
    bench.running(ProcBench.spawn(Obedient.class, 2));
    cast(3, "close");
    ResourceState state = bench.awaitStatus(3, Status.FAILED);
    assertThat(state.event().get().cause().message())
        .contains("must not close its Vertx", "undeploy");
    awaitUndeployed(1);
    assertThat(ask(2, "hello").replies()).hasSize(1);
  }

  @Test
  @DisplayName(
      "A proc exits at once if an actor closes the shared Vertx, and leaves reporting to its host")
  void closesVertxOfAll() {
    bench.close();
    bench = ProcBench.worker(Duration.ZERO);
    closeAll();
    Awaitility.await().until(() -> bench.agent.ended().isComplete());
    assertThat(bench.agent.ended().result()).isEqualTo(1);
    assertThat(bench.agent.exitReason()).isEqualTo("scores[3] has closed the Vertx of its proc");
    assertThat(ended()).isEmpty();
  }

  @Test
  @DisplayName("Without a host, the agent itself reports that all actors have failed")
  void closesVertxOfApplication() {
    closeAll();
    Awaitility.await()
        .atMost(ProcBench.PATIENCE)
        .until(() -> !ended().isEmpty() && bench.vertx.deploymentIDs().isEmpty());
    assertThat(ended()).hasSize(1);
    assertThat(ended().get(0).status()).isEqualTo(Status.FAILED);
    assertThat(ended().get(0).event().get().cause().message())
        .isEqualTo("scores[3] has closed the Vertx of its proc");
  }

  @Test
  @DisplayName("Closing Vertx completes even if an actor's stop() never does")
  void closesDespiteEndlessStop() {
    restart(Map.of("mesh.actor.stop-timeout", "200ms"));
    bench.running(ProcBench.spawn(TestActors.Endless.class, 20));
    cast(20, "close all");
    Awaitility.await().until(() -> bench.vertx.deploymentIDs().isEmpty());
  }

  /** One actor closes the Vertx while another answers an ask. */
  private void closeAll() {
    SpawnActors spawn = ProcBench.spawn(Obedient.class, 2);
    bench.running(spawn);
    bench.request(Action.ASK, spawn.ranks(), "silent", ProcBench.PATIENCE);
    String inbox =
        new ActorAddress(spawn.mesh(), 3, spawn.fencingToken(), spawn.extent()).address();
    bench.vertx.eventBus().send(inbox, "close all");
  }

  /** The reported terminations. Only the report that releases a rank may repeat its state. */
  private List<ResourceState> ended() {
    List<ResourceState> ended = new ArrayList<>();
    Ranks unreleased = Ranks.none();
    for (StateReport report : bench.reports) {
      Ranks held = report.unreleased().orElse(Ranks.none());
      for (RankReport one : report.states()) {
        boolean isRelease =
            ended.contains(one.state()) && one.ranks().minus(unreleased.minus(held)).isEmpty();
        if (one.state().status().isTerminated() && !isRelease) {
          ended.add(one.state());
        }
        unreleased = unreleased.minus(one.ranks());
      }
      unreleased = unreleased.union(held);
    }
    return ended;
  }

  @Test
  @DisplayName("Actors that are stopped while they undeploy themselves end as stopped")
  void leavesAndIsStopped() {
    SpawnActors spawn = ProcBench.spawn(Obedient.class, 50);
    bench.running(spawn);
    bench.vertx.deploymentIDs().stream()
        .filter(id -> !id.equals(bench.deployment))
        .forEach(bench.vertx::undeploy);
    bench.stop(spawn.ranks(), ProcBench.PATIENCE);
    assertThat(bench.waitFor(Status.STOPPED).states())
        .allSatisfy(one -> assertThat(one.state().status()).isEqualTo(Status.STOPPED));
  }

  @Test
  @DisplayName("An OutOfMemoryError makes the proc refuse new actors")
  void poisoned() {
    bench.running(ProcBench.spawn(Obedient.class, 2));
    cast(2, "memory");
    bench.awaitStatus(2, Status.FAILED);
    assertThat(bench.state(3).status()).isEqualTo(Status.RUNNING);
    assertThatThrownBy(() -> bench.spawned(another()))
        .hasMessageContaining("cannot spawn new actors on proc p1")
        .hasMessageContaining("java.lang.OutOfMemoryError: no memory")
        .hasMessageContaining("mesh.poison");
  }

  @Test
  @DisplayName("A restartable proc exits after an OutOfMemoryError, with that as the cause")
  void endsPoisoned() {
    bench.close();
    bench = ProcBench.worker(Duration.ZERO, Map.of("mesh.hang-action", "end-proc"));
    bench.running(ProcBench.spawn(Obedient.class, 2));
    cast(2, "memory");
    Awaitility.await().atMost(ProcBench.PATIENCE).until(() -> bench.agent.ended().isComplete());
    assertThat(bench.agent.ended().result()).isEqualTo(1);
    assertThat(bench.agent.exitReason())
        .contains("scores[2]", "threw java.lang.OutOfMemoryError: no memory");
    assertThat(bench.told(2)).as("its host reports it").doesNotContain(Status.FAILED);
  }

  @Test
  @DisplayName("With poison = any-failure, every failure makes the proc refuse new actors")
  void poisonedByAny() {
    restart(Map.of("mesh.poison", "any-failure"));
    bench.running(ProcBench.spawn(Obedient.class, 2));
    cast(2, "throw");
    bench.awaitStatus(2, Status.FAILED);
    assertThatThrownBy(() -> bench.spawned(another())).hasMessageContaining("thrown by a consumer");
  }

  @ParameterizedTest
  @ValueSource(classes = {TestActors.Clumsy.class, TestActors.Reckless.class})
  @DisplayName("A stop that fails is a failure, with the exception")
  void failingStop(Class<?> type) {
    SpawnActors spawn = ProcBench.spawn(type, 2);
    bench.running(spawn);
    bench.stop(spawn.ranks(), ProcBench.PATIENCE);
    ResourceState state = bench.awaitStatus(2, Status.FAILED);
    assertThat(state.event().get().cause().message()).contains("its stop failed").contains("save");
  }

  @ParameterizedTest
  @EnumSource(names = {"EVENT_LOOP", "WORKER"})
  @DisplayName("An actor that does not stop in time is abandoned")
  void stopTimeout(Threading threading) {
    SpawnActors spawn =
        ProcBench.spawn(TestActors.Stubborn.class.getName(), 2, threading, Duration.ZERO);
    bench.running(spawn);
    bench.stop(spawn.ranks(), Duration.ofMillis(100));
    ResourceState state = bench.awaitStatus(3, Status.TIMEOUT);
    assertThat(state.event().get().cause().message())
        .isEqualTo("did not stop within 100 ms (asked to stop: enough)");
  }

  @Test
  @DisplayName(
      "An actor whose stop() never completes is still undeployed once it has failed or is"
          + " abandoned")
  void endless() {
    restart(Map.of("mesh.actor.stop-timeout", "50ms"));
    bench.running(ProcBench.spawn(TestActors.Endless.class, 3));
    cast(3, "throw");
    bench.awaitStatus(3, Status.FAILED);
    awaitUndeployed(2);

    bench.stop(Ranks.of(4), Duration.ofMillis(50));
    bench.awaitStatus(4, Status.TIMEOUT);
    awaitUndeployed(1);

    bench.kill(Ranks.of(5));
    awaitUndeployed(0);
  }

  @Test
  @DisplayName("An actor that fails during its start leaves nothing behind")
  void failsWhileItStarts() {
    restart(Map.of("mesh.actor.stop-timeout", "50ms"));
    bench.spawned(ProcBench.spawn(TestActors.HalfStarted.class, 1));
    bench.awaitStatus(1, Status.FAILED);

    // The request is held for a successor, until the proc stops. A consumer would answer it.
    Future<?> request = bench.vertx.eventBus().request(TestActors.HalfStarted.ADDRESS, "?");
    ProcBench.get(bench.vertx.undeploy(bench.deployment));

    assertThatThrownBy(request::await).hasMessageStartingWith("No handlers");
  }

  @Test
  @DisplayName("Stopping an actor that is stuck in start() times out at the deadline")
  void abandonedWhileStarting() {
    SpawnActors spawn = ProcBench.spawn(TestActors.Hesitant.class, 1);
    bench.spawned(spawn);
    bench.stop(spawn.ranks(), Duration.ofMillis(100));
    assertThat(bench.awaitStatus(1, Status.TIMEOUT).event()).isPresent();
  }

  private void restart(Map<String, String> settings) {
    bench.close();
    bench = ProcBench.foreign(settings);
  }

  private static SpawnActors another() {
    SpawnActors spawn = ProcBench.spawn(Obedient.class, 2);
    return SpawnTest.withEpoch(spawn, 7, Ranks.of(0), 1);
  }

  private void awaitUndeployed(int left) {
    Awaitility.await().until(() -> bench.vertx.deploymentIDs().size() == left + 1);
  }

  private CastReply cast(int rank, String word) {
    return bench.deliver(Action.CAST, Ranks.of(rank), word, CastReply.class, ProcBench.PATIENCE);
  }

  private AskReply ask(int rank, String word) {
    return bench.deliver(Action.ASK, Ranks.of(rank), word, AskReply.class, ProcBench.PATIENCE);
  }
}
