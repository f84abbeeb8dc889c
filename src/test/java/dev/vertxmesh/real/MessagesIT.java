package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.SharedCluster.ELSEWHERE;
import static dev.vertxmesh.real.SharedCluster.PROCS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.availability.Samples;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.real.RealActors.Obedient;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("exceptions, casts and asks of actors on two hosts")
class MessagesIT {

  /** Longer than a test waits: an ask that completes did not do so by its timeout. */
  private static final Duration LONG = RealCluster.GENEROUS.multipliedBy(10);

  private static ActorMesh spawn(String name, ReceivedEvents owner) {
    return await(
        PROCS.spawn(
            ActorSpec.of(name, Obedient.class).perProc(Extent.of("actors", 2)).onFailure(owner)));
  }

  private static List<Integer> numbers(String field, ValueMesh<Answer> answers) {
    return answers.values().stream()
        .map(answer -> ((JsonObject) answer.orThrow()).getInteger(field))
        .toList();
  }

  @Test
  @DisplayName("an actor in a proc answers the typed calls of a proxy and of a JSON client")
  void typedCalls() {
    ActorMesh actors = await(PROCS.spawn(ActorSpec.of("typed", Samples.Verticle.class)));

    Samples.assertEqualValues(actors.at("hosts", 1).proxy(Samples.class));

    DeliveryOptions call =
        new DeliveryOptions()
            .addHeader("action", "ask")
            .addHeader("mesh", "typed")
            .addHeader("ranks", "0")
            .addHeader("method", "sum");
    String proc = Addresses.proc(await(actors.state()).agents().get(0).agent());
    JsonObject reply =
        await(SharedCluster.VERTX.eventBus().<JsonObject>request(proc, JsonArray.of(1, 2, 3), call))
            .body();
    assertThat(reply.getJsonArray("replies").getJsonObject(0).getLong("value")).isEqualTo(6);
  }

  @Test
  @DisplayName(
      "when 4 ranks on 2 hosts throw, the owner and a subscriber each get 4 failures with causes")
  void exceptionsReachOwnerAndSubscriber() {
    ReceivedEvents owner = new ReceivedEvents();
    ReceivedEvents subscriber = new ReceivedEvents();
    ActorMesh actors = spawn("throwers", owner);
    await(await(ELSEWHERE.findActors("throwers")).subscribe(subscriber));

    assertThat(await(actors.cast("throw")).isComplete()).isTrue();

    subscriber.await(Kind.FAILED, Ranks.range(0, 4));
    owner.await(Kind.FAILED, Ranks.range(0, 4));
    for (ReceivedEvents heard : List.of(owner, subscriber)) {
      assertThat(heard.of(Kind.FAILED)).hasSize(4);
      for (int rank = 0; rank < 4; rank++) {
        assertSaysWhy(heard.end(rank), actors, rank);
      }
    }
    subscriber.await(Kind.ENDED);
    assertThat(await(actors.state()).status()).isEqualTo(Status.FAILED);
  }

  private static void assertSaysWhy(MeshEvent failure, ActorMesh actors, int rank) {
    assertThat(failure.ranks()).isEqualTo(Ranks.of(rank));
    assertThat(failure.cause().thrown())
        .hasValueSatisfying(
            thrown -> {
              assertThat(thrown.type()).isEqualTo(IllegalStateException.class.getName());
              assertThat(thrown.message()).isEqualTo("rank " + rank + " is upset");
              assertThat(thrown.stack().get(0)).contains(Obedient.class.getName());
            });
    assertThat(failure.toString())
        .contains("throwers[" + rank + "] " + actors.extent().place(rank))
        .contains("rank " + rank + " is upset");
  }

  @Test
  @DisplayName("a cast reaches each rank once, and that of a slice its members only")
  void castReachesEachRankOnce() {
    ActorMesh actors = spawn("listeners", new ReceivedEvents());
    ActorMesh slice = actors.at("hosts", 1);

    assertThat(await(actors.cast("silent")).accepted()).isEqualTo(Ranks.range(0, 4));
    assertThat(await(slice.cast("silent")).accepted()).isEqualTo(Ranks.range(0, 2));

    ValueMesh<Answer> answers = await(actors.ask("count"));
    assertThat(numbers("heard", answers)).containsExactly(2, 2, 3, 3);
    await(actors.stop("the test is over"));
  }

  @Test
  @DisplayName("an ask returns one answer of each rank of the view, in its order")
  void askReturnsOneAnswerOfEachRank() {
    ActorMesh actors = spawn("answerers", new ReceivedEvents());

    assertThat(numbers("rank", await(actors.ask("who")))).containsExactly(0, 1, 2, 3);
    assertThat(numbers("rank", await(actors.at("actors", 1).ask("who")))).containsExactly(1, 3);
    ActorMesh found = await(ELSEWHERE.findActors("answerers"));
    assertThat(numbers("rank", await(found.at("hosts", 1).ask("who")))).containsExactly(2, 3);
    await(actors.stop("the test is over"));
  }

  @Test
  @DisplayName("the pending ask of an actor that fails is answered at once, with the cause")
  void pendingAskFailsWithItsActor() {
    ActorMesh actors = spawn("silent-ones", new ReceivedEvents());
    ActorMesh first = actors.at("hosts", 0).at("actors", 0);
    Future<ValueMesh<Answer>> pending = first.ask("silent", LONG);

    await(first.cast("throw"));

    assertEndedBy(await(pending).get(0), "rank 0 is upset");
    ValueMesh<Answer> later = await(actors.ask("who"));
    assertEndedBy(later.get(0), "rank 0 is upset");
    assertThat(later.get(1).succeeded()).isTrue();
    assertEndedBy(await(first.ask("who")).get(0), "rank 0 is upset");
    await(actors.stop("the test is over"));
  }

  @Test
  @DisplayName("the pending ask of an actor whose proc is killed is answered with the cause")
  void pendingAskFailsWithItsProc() {
    ProcMesh procs = await(SharedCluster.HOSTS.spawn(ProcSpec.named("killed-while-asked")));
    ActorMesh actors = await(procs.spawn(ActorSpec.of("asked-in-vain", Obedient.class)));
    Future<ValueMesh<Answer>> pending = actors.ask(Ranks.of(0), "silent", LONG);
    int pid = numbers("pid", await(actors.ask("who"))).get(0);

    ProcessHandle.of(pid).orElseThrow().destroyForcibly();

    assertThat(await(pending).get(0).cause())
        .map(cause -> cause.subject().kind())
        .contains(MeshEvent.Subject.Kind.PROC);
    await(procs.stop("the test is over"));
  }

  private static void assertEndedBy(Answer answer, String why) {
    assertThat(answer.succeeded()).isFalse();
    assertThat(answer.problem()).contains(why);
    assertThat(answer.cause())
        .hasValueSatisfying(cause -> assertThat(cause.cause().message()).contains(why));
  }
}
