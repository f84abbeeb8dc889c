package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.PROCS;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.real.RealActors.Gated;
import dev.vertxmesh.real.RealActors.Obedient;
import io.vertx.core.Future;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("the state streams and status waits of a proc agent")
class StreamsIT {

  private static final String PROC = ProcessList.of(MESH, PROCS.name()).get(0).id();

  private final Agent agent = new Agent(VERTX, PROC);

  /** A receiver of a stream, which acknowledges what it gets. */
  private static final class Receiver {

    private final List<StateReport> reports = new CopyOnWriteArrayList<>();
    private final MessageConsumer<Object> consumer;

    Receiver(String address) {
      consumer =
          VERTX
              .eventBus()
              .consumer(
                  address,
                  message -> {
                    reports.add(Json.read(StateReport.class, message.body()));
                    message.reply("taken");
                  });
      await(consumer.completion());
    }

    String address() {
      return consumer.address();
    }

    void drop() {
      await(consumer.unregister());
    }

    List<Status> statuses(int rank) {
      return reports.stream()
          .flatMap(report -> report.states().stream())
          .filter(report -> report.ranks().contains(rank))
          .map(report -> report.state().status())
          .toList();
    }

    void awaitStatus(int rank, Status... statuses) {
      eventually(() -> assertThat(statuses(rank)).containsExactly(statuses));
    }

    void awaitStopped(int rank) {
      eventually(() -> assertThat(statuses(rank)).endsWith(Status.STOPPED));
    }
  }

  private static JsonObject gates(RequestBarrier start, RequestBarrier stop) {
    return new JsonObject()
        .put(RealActors.START_GATE, start.address())
        .put(RealActors.STOP_GATE, stop.address());
  }

  private static List<Status> statuses(StateReport report) {
    return report.states().stream().map(RankReport::state).map(state -> state.status()).toList();
  }

  @Test
  @DisplayName("a stream reports Running, Stopping and Stopped, in that order")
  void streamTellsTheWholeLife() {
    RequestBarrier start = RequestBarrier.at(VERTX, "a6.start");
    RequestBarrier stop = RequestBarrier.at(VERTX, "a6.stop");
    Receiver receiver = new Receiver("a6.receiver");
    await(agent.spawn("lively", 1, Gated.class, gates(start, stop), Duration.ZERO));
    start.awaitWaiting(1);
    StateReport first = await(agent.stream("lively", receiver.address()));
    assertThat(statuses(first)).containsExactly(Status.INITIALIZING);

    start.open();
    receiver.awaitStatus(0, Status.RUNNING);
    agent.stop("lively", Ranks.of(0));
    stop.awaitWaiting(1);
    receiver.awaitStatus(0, Status.RUNNING, Status.STOPPING);
    stop.open();
    receiver.awaitStatus(0, Status.RUNNING, Status.STOPPING, Status.STOPPED);
  }

  @Test
  @DisplayName("an unregistered receiver gets no more reports, while new streams still work")
  void droppedReceiverIsForgotten() {
    await(agent.spawn("watched", 3, Obedient.class, new JsonObject(), Duration.ZERO));
    await(agent.whenAll("watched", Status.RUNNING));
    Receiver dropped = new Receiver("a6.dropped");
    await(agent.stream("watched", dropped.address()));
    agent.stop("watched", Ranks.of(0));
    dropped.awaitStopped(0);
    dropped.drop();

    Receiver fresh = new Receiver("a6.fresh");
    await(agent.stream("watched", fresh.address()));
    agent.stop("watched", Ranks.of(1));
    fresh.awaitStopped(1);
    // A registration that is gone is known on all nodes a moment later, and only then missed.
    eventually(
        () ->
            assertThat(await(MESH.logs(PROC).tail(LogStream.OUT, 1000)))
                .anyMatch(
                    line ->
                        line.contains("no longer reporting the states of watched to a6.dropped")));
    Receiver returned = new Receiver(dropped.address());
    agent.stop("watched", Ranks.of(2));
    fresh.awaitStopped(2);

    assertThat(returned.reports).as("it did not ask again").isEmpty();
    assertThat(dropped.statuses(1)).isEmpty();
    await(agent.stream("watched", returned.address()));
  }

  @Test
  @DisplayName("a wait for a status that is met is answered at once")
  void waitThatIsMetIsAnsweredAtOnce() {
    await(agent.spawn("ready", 2, Obedient.class, new JsonObject(), Duration.ZERO));
    agent.awaitStatus("ready", 1, Status.RUNNING);

    assertThat(statuses(await(agent.whenAll("ready", Status.RUNNING))))
        .isNotEmpty()
        .containsOnly(Status.RUNNING);
  }

  @Test
  @DisplayName("a status wait completes only once the status is reached")
  void waitIsAnsweredWhenTheStatusIsMet() {
    RequestBarrier start = RequestBarrier.at(VERTX, "a7.start");
    RequestBarrier stop = RequestBarrier.at(VERTX, "a7.stop");
    await(agent.spawn("slow-to-start", 1, Gated.class, gates(start, stop), Duration.ZERO));
    start.awaitWaiting(1);
    Future<StateReport> runs = agent.whenAll("slow-to-start", Status.RUNNING);
    Future<StateReport> stopped = agent.whenAll("slow-to-start", Status.STOPPED);
    assertThat(statuses(await(agent.states("slow-to-start")))).containsExactly(Status.INITIALIZING);
    assertThat(runs.isComplete()).isFalse();

    start.open();
    assertThat(statuses(await(runs))).containsExactly(Status.RUNNING);
    agent.stop("slow-to-start", Ranks.of(0));
    stop.awaitWaiting(1);
    assertThat(stopped.isComplete()).isFalse();
    stop.open();
    assertThat(statuses(await(stopped))).containsExactly(Status.STOPPED);
  }

  @Test
  @DisplayName("a wait for an unknown name is answered, and says that it is unknown")
  void waitForAnUnknownNameSaysSo() {
    StateReport answer = await(agent.whenAll("nobody", Status.RUNNING));

    assertThat(answer.known()).isFalse();
    assertThat(answer.mesh()).isEqualTo("nobody");
    assertThat(answer.states()).isEmpty();
  }

  @Test
  @DisplayName("a failed start completes all pending status waits with the cause")
  void failedCreationAnswersTheWaiters() {
    RequestBarrier start = RequestBarrier.at(VERTX, "a7.failing");
    RequestBarrier stop = RequestBarrier.at(VERTX, "a7.unused");
    await(agent.spawn("failing", 1, Gated.class, gates(start, stop), Duration.ZERO));
    start.awaitWaiting(1);
    Future<StateReport> runs = agent.whenAll("failing", Status.RUNNING);
    Future<StateReport> stopped = agent.whenAll("failing", Status.STOPPED);
    start.refuse("no licence for this machine");

    for (StateReport answer : List.of(await(runs), await(stopped))) {
      assertThat(statuses(answer)).containsExactly(Status.FAILED);
      assertThat(answer.states().get(0).state().event().orElseThrow().cause().message())
          .contains("no licence for this machine");
    }
  }

  @Test
  @DisplayName(
      "an actor's exception reaches the controller, owner and subscriber as the same event")
  void exceptionWalksFromActorToHandler() {
    ReceivedEvents subscriber = new ReceivedEvents();
    ReceivedEvents owner = new ReceivedEvents();
    ActorSpec spec = ActorSpec.of("walkers", Obedient.class).perProc(Extent.of("actors", 2));
    ActorMesh actors = await(PROCS.spawn(spec.onFailure(owner)));
    Receiver receiver = new Receiver("walk.reports");
    await(agent.stream("walkers", receiver.address()));
    await(actors.subscribe(subscriber));
    ResourceState before = agent.state("walkers", 1);
    assertThat(before.status()).isEqualTo(Status.RUNNING);

    await(actors.cast(Ranks.of(1), "throw"));

    receiver.awaitStatus(1, Status.FAILED);
    MeshEvent event = receiver.reports.get(0).states().get(0).state().event().orElseThrow();
    assertThat(event.cause().learned()).as("① it escaped").isEqualTo(Cause.DetectedBy.ESCAPE);
    assertThat(event.cause().message()).contains("rank 1 is upset");
    ResourceState after = agent.state("walkers", 1);
    assertThat(after.status()).as("② the agent's ledger").isEqualTo(Status.FAILED);
    assertThat(after.generation()).isEqualTo(before.generation() + 1);
    assertThat(after.event()).as("② what it reports is what it holds").contains(event);
    subscriber.await(Kind.FAILED, Ranks.of(1));
    owner.await(Kind.FAILED, Ranks.of(1));
    assertThat(subscriber.end(1).event()).as("④ the handler").isEqualTo(event);
    assertThat(owner.end(1).event()).as("④ the owner").isEqualTo(event);
    MeshState state = await(actors.state());
    assertThat(state.byRank().values()).as("③").startsWith(Status.RUNNING, Status.FAILED);
    assertThat(state.lastFailure()).map(failure -> failure.event()).as("③").contains(event);
    await(actors.stop("the test is over"));
  }
}
