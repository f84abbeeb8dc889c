package dev.vertxmesh;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.subscription.FakeController;
import dev.vertxmesh.subscription.ReceivedEvents;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ActorMeshTest extends MeshFixture {

  private static final Duration LONG = Duration.ofMinutes(2);

  @Test
  @DisplayName("a cast sends one message per proc, with that proc's ranks and the unchanged body")
  void cast() {
    CastResult result = await(actors("scores").cast(new JsonObject().put("n", 1)));
    assertThat(result.isComplete()).isTrue();
    assertThat(result.accepted()).isEqualTo(Ranks.range(0, 4));
    assertThat(first.taken()).containsExactly("cast scores 0-1 {\"n\":1}");
    assertThat(second.taken()).containsExactly("cast scores 2-3 {\"n\":1}");
  }

  @Test
  @DisplayName("a slice casts to its members only, and reports ranks relative to the slice")
  void castToSlice() {
    CastResult result = await(actors("scores").at("gpus", 1).cast("hello"));
    assertThat(result.accepted()).isEqualTo(Ranks.range(0, 2));
    assertThat(first.taken()).containsExactly("cast scores 1 hello");
    assertThat(second.taken()).containsExactly("cast scores 3 hello");
    await(actors("others").at("hosts", 0).cast("hello"));
    assertThat(second.taken()).hasSize(1);
  }

  @Test
  @DisplayName("an ask returns one answer per rank, in slice order for a slice")
  void ask() {
    ActorMesh actors = actors("scores");
    assertThat(bodies(await(actors.ask("?"))))
        .containsExactly("rank 0", "rank 1", "rank 2", "rank 3");
    assertThat(bodies(await(actors.at("gpus", 1).ask("?")))).containsExactly("rank 1", "rank 3");
    assertThat(bodies(await(actors.at("gpus", 1).slice("hosts", 1, 2).ask("?"))))
        .containsExactly("rank 3");
  }

  @Test
  @DisplayName("asks and casts can target selected ranks; an empty or invalid selection fails")
  void someRanks() {
    ActorMesh actors = actors("scores");
    assertThat(bodies(await(actors.ask(Ranks.of(0, 3), "?", LONG))))
        .containsExactly("rank 0", "rank 3");
    ActorMesh slice = actors.at("gpus", 1);
    assertThat(bodies(await(slice.ask(Ranks.of(1), "?", LONG)))).containsExactly("rank 3");
    CastResult cast = await(actors.cast(Ranks.of(1, 2), "hello"));
    assertThat(cast.accepted()).isEqualTo(Ranks.of(1, 2));
    assertThat(first.taken()).contains("cast scores 1 hello");
    assertThat(second.taken()).contains("cast scores 2 hello");
    assertThatThrownBy(() -> await(actors.ask(Ranks.none(), "?", LONG)))
        .hasMessageContaining("no ranks were given");
    assertThatThrownBy(() -> await(slice.cast(Ranks.of(2), "?")))
        .hasMessageContaining("has the ranks 0-1 in this view, not 2");
  }

  @Test
  @DisplayName(
      "an ask of selected ranks returns a terminated rank's cause at once, in that rank's position")
  void someRanksEnd() {
    ActorMesh actors = actors("scores");
    second.fallSilent();
    Future<ValueMesh<Answer>> asking = actors.ask(Ranks.of(1, 3), "?", LONG);
    await(second.asked());
    watched("scores");
    spawner.controller("scores").lose(Ranks.range(2, 4), "proc p1 died");
    ValueMesh<Answer> answers = await(asking);
    assertThat(answers.ranks()).isEqualTo(2);
    assertThat(answers.get(0).orThrow()).isEqualTo("rank 1");
    assertThat(answers.get(1).cause()).isPresent();
  }

  @Test
  @DisplayName("a pending ask fails at once with the cause when its rank terminates")
  void pendingAsk() {
    ActorMesh actors = actors("scores");
    second.fallSilent();
    Future<ValueMesh<Answer>> asking = actors.ask("?", LONG);
    await(second.asked());
    watched("scores");
    assertThat(asking.isComplete()).isFalse();
    spawner.controller("scores").lose(Ranks.range(2, 4), "proc p1 died");
    ValueMesh<Answer> answers = await(asking);
    assertThat(answers.get(1).orThrow()).isEqualTo("rank 1");
    assertThat(answers.get(2).cause()).map(MeshEvent::ranks).contains(Ranks.range(2, 4));
    assertThatThrownBy(() -> answers.get(3).orThrow())
        .isInstanceOf(MeshException.class)
        .hasMessage("scores, ranks 2-3: their proc failed: proc p1 died");
  }

  @Test
  @DisplayName("terminated ranks receive no message, and their answer is the cause of termination")
  void knownDead() {
    ActorMesh actors = actors("scores");
    second.fallSilent();
    Future<ValueMesh<Answer>> asking = actors.ask("?", LONG);
    await(second.asked());
    watched("scores");
    spawner.controller("scores").lose(Ranks.range(2, 4), "proc p1 died");
    await(asking);
    int before = second.taken().size();
    spawner.ended(new MeshEvent("scores", Ranks.range(2, 4), FakeController.failed("no memory")));
    ValueMesh<Answer> answers = await(actors.ask("?", LONG));
    assertThat(answers.ranksOf(Answer::succeeded)).isEqualTo(Ranks.range(0, 2));
    CastResult cast = await(actors.at("gpus", 1).cast("hello"));
    assertThat(cast.accepted()).isEqualTo(Ranks.of(0));
    assertThat(cast.missed()).extracting(CastResult.Missed::ranks).containsExactly(Ranks.of(1));
    assertThat(second.taken()).hasSize(before);
    Answer ended = await(actors.at("hosts", 1).ask("?")).get(0);
    assertThat(ended.problem()).isEqualTo("scores, ranks 2-3: an actor failed: no memory");
    assertThat(await(actors.at("hosts", 1).cast("?")).missed()).hasSize(1);
    assertThat(second.taken()).hasSize(before);
  }

  @Test
  @DisplayName("every ask after a stop returns the stop and its reason")
  void askAfterStop() {
    ActorMesh actors = actors("scores");
    await(actors.stop("for repairs"));
    MeshEvent stopped = FakeController.of(Kind.STOPPED, "asked to stop");
    first.ended(new MeshEvent("scores", Ranks.range(0, 2), stopped));
    second.ended(new MeshEvent("scores", Ranks.range(2, 4), stopped));
    for (int time = 0; time < 3; time++) {
      ValueMesh<Answer> answers = await(actors.ask("?"));
      assertThat(answers.ranks()).isEqualTo(4);
      assertThat(answers.get(0).problem())
          .isEqualTo("scores, ranks 0-1: the mesh stopped: for repairs");
      assertThat(answers.get(3).cause()).isPresent();
    }
    assertThatThrownBy(() -> await(actors.ask(0, "?")))
        .isInstanceOf(MeshException.class)
        .hasMessage("scores, rank 0: the mesh stopped: for repairs");
  }

  @Test
  @DisplayName("an actor gets its own mesh from its context")
  void ownMesh() {
    actors("scores");
    MeshContext context =
        new MeshContext(vertx.getOrCreateContext(), "mesh.inbox/scores/3/1/hosts=2,gpus=2");
    assertThat(await(await(context.mesh()).ask(context.rank(), "?"))).isEqualTo("rank 3");
  }

  @Test
  @DisplayName("a single rank accepts a typed ask and a cast")
  void oneRank() {
    ActorMesh actors = actors("scores");
    assertThat(await(actors.ask(2, "?"))).isEqualTo("rank 2");
    String typed = await(actors.at("hosts", 1).ask(1, "?", String.class));
    assertThat(typed).isEqualTo("rank 3");
    assertThatThrownBy(() -> await(actors.ask(0, "?", JsonObject.class, LONG)))
        .isInstanceOf(MeshException.class)
        .hasMessage("the answer is a String, not a JsonObject: rank 0");
    await(actors.cast(1, "hello"));
    assertThat(first.taken()).contains("cast scores 1 hello");
    spawner.place("nowhere", "nowhere");
    ActorMesh lost = actors("lost");
    assertThatThrownBy(() -> await(lost.cast(0, "hello")))
        .hasMessageStartingWith("proc nowhere is unreachable: no handler");
  }

  @Test
  @DisplayName("asks stay pending while their mesh is stopping, and fail once it has stopped")
  void pendingWhileStopping() {
    ActorMesh actors = actors("scores");
    second.fallSilent();
    Future<ValueMesh<Answer>> asking = actors.ask("?", LONG);
    await(second.asked());
    watched("scores");
    FakeController controller = spawner.controller("scores");
    controller.tell(
        controller.record(Ranks.none(), FakeController.of(Kind.STOPPED, "for repairs")));
    assertThat(await(actors.ask(0, "?"))).isEqualTo("rank 0");
    assertThat(asking.isComplete()).isFalse();
    spawner.ended(
        new MeshEvent("scores", Ranks.none(), FakeController.of(Kind.STOPPED, "for repairs")));
    controller.tell(
        controller.record(
            Ranks.none(), FakeController.of(Kind.ENDED, "every rank has terminated")));
    ValueMesh<Answer> answers = await(asking);
    assertThat(answers.get(0).orThrow()).isEqualTo("rank 0");
    assertThat(answers.get(2).problem()).contains("the mesh stopped: for repairs");
  }

  @Test
  @DisplayName("the first ask reports the cause for ranks that had already terminated")
  void endedBefore() {
    spawner.place("p0", "nowhere");
    spawner.ended(new MeshEvent("scores", Ranks.range(2, 4), FakeController.failed("no memory")));
    ValueMesh<Answer> answers = await(actors("scores").ask("?"));
    assertThat(answers.get(0).orThrow()).isEqualTo("rank 0");
    assertThat(answers.get(2).problem()).contains("no memory");
  }

  @Test
  @DisplayName("ranks on a missing proc fail with that reason, while the others answer")
  void missingProc() {
    spawner.place("p0", "nowhere");
    ActorMesh actors = actors("scores");
    ValueMesh<Answer> answers = await(actors.ask("?"));
    assertThat(answers.get(0).orThrow()).isEqualTo("rank 0");
    assertThat(answers.get(2).problem()).startsWith("proc nowhere is unreachable: no handler");
    CastResult cast = await(actors.cast("hello"));
    assertThat(cast.missed().get(0).ranks()).isEqualTo(Ranks.range(2, 4));
  }

  @Test
  @DisplayName("ranks on an unresponsive proc report a timeout")
  void silentProc() {
    ActorMesh actors = actors("scores");
    second.fallSilent();
    ValueMesh<Answer> answers = await(actors.ask("?", Duration.ofMillis(1)));
    assertThat(answers.get(2).problem()).isEqualTo("proc p1 did not answer in time");
  }

  @Test
  @DisplayName("an ask fails if its body has no codec")
  void noCodec() {
    assertThatThrownBy(() -> await(actors("scores").ask(new Object())))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("codec");
    assertThatThrownBy(() -> await(actors("others").ask("?", Duration.ZERO)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("a slice receives events only for its own ranks, numbered as in the mesh")
  void subscribe() {
    ActorMesh actors = actors("scores");
    ReceivedEvents heard = new ReceivedEvents();
    await(actors.at("hosts", 1).subscribe(heard));
    spawner.controller("scores").fail(Ranks.of(0), "not ours");
    spawner.controller("scores").fail(Ranks.of(1, 3), "partly ours");
    assertThat(heard.nextInShort()).isEqualTo("3: partly ours");
  }

  @Test
  @DisplayName("a failure handler receives only failures and the loss of the controller")
  void onFailure() {
    ReceivedEvents failures = new ReceivedEvents();
    await(actors("scores").onFailure(failures));
    FakeController scores = spawner.controller("scores");
    scores.tell(scores.record(Ranks.of(0), FakeController.of(MeshEvent.Kind.STALLED, "it waits")));
    scores.fail(Ranks.of(1), "it broke");
    assertThat(failures.nextInShort()).isEqualTo("1: it broke");
    scores.tell(scores.record(Ranks.none(), FakeController.of(Kind.CONTROLLER_LOST, "it died")));
    assertThat(failures.nextInShort()).as("no more will come").isEqualTo(": it died");
  }

  @Test
  @DisplayName(
      "the owner can read the states of a slice, and stop a slice, ranks or the whole mesh")
  void statesAndStop() {
    ActorMesh actors = actors("scores");
    ActorMesh slice = actors.at("hosts", 1);
    assertThat(await(slice.states()).values()).containsExactly(Status.RUNNING, Status.FAILED);
    await(slice.stop("a slice"));
    await(slice.stop(Ranks.of(1), "a rank", Duration.ofSeconds(1)));
    assertThatThrownBy(() -> await(slice.stop(Ranks.of(2), "no rank", Duration.ofSeconds(1))))
        .hasMessageContaining("has the ranks 0-1 in this view, not 2");
    assertThat(await(slice.whole().stop("enough")).left().isEmpty()).isTrue();
    await(await(mesh.findActors("scores")).stop("again", Duration.ofSeconds(1)));
    assertThat(spawner.stops())
        .extracting(stop -> stop.byOwner())
        .containsExactly(true, true, true, false);
    assertThat(spawner.stops())
        .extracting(stop -> stop.reason())
        .containsExactly("a slice", "a rank", "enough", "again");
    assertThat(spawner.stops())
        .extracting(stop -> stop.ranks())
        .containsExactly(Ranks.of(2, 3), Ranks.of(3), Ranks.none(), Ranks.none());
  }

  private void watched(String name) {
    Awaitility.await().until(() -> !spawner.controller(name).subscribes().isEmpty());
  }

  private static List<Object> bodies(ValueMesh<Answer> answers) {
    return answers.values().stream().map(Answer::orThrow).toList();
  }
}
