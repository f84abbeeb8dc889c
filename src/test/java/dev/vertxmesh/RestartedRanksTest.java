package dev.vertxmesh;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.subscription.FakeController;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What casts and asks do while ranks are restarted, as a controller tells where they are. */
@Tag("slow")
class RestartedRanksTest extends MeshFixture {

  private static final Duration LONG = Duration.ofMinutes(2);
  private static final Ranks LOST = Ranks.range(2, 4);

  private ActorMesh actors;
  private FakeController controller;

  @BeforeEach
  void spawn() {
    actors = actors("scores");
    controller = spawner.controller("scores");
    await(actors.ask("?"));
    Awaitility.await().until(() -> !controller.subscribes().isEmpty());
  }

  private static MeshEvent end(Ranks ranks, String message, Next next) {
    return new MeshEvent("scores", ranks, FakeController.failed(message))
        .ofIncarnation(1)
        .followedBy(next);
  }

  /** The proc of ranks 2 and 3 dies, and they will run again. */
  private void secondProcDies() {
    second.close();
    spawner.restarting(LOST);
    spawner.ended(end(LOST, "proc p1 died", Next.RESTARTING));
    controller.lose(LOST, "proc p1 died");
  }

  private FakeProc successorRuns() {
    FakeProc successor = FakeProc.open(vertx, "p1.2");
    spawner.place("p0", "p1.2");
    spawner.ended();
    spawner.found();
    return successor;
  }

  private void awaitSearches(int count) {
    Awaitility.await().until(() -> spawner.searches().size() >= count);
  }

  @Test
  @DisplayName("an ask of a restarting rank waits for it, and is answered where it runs again")
  void askWaits() {
    secondProcDies();
    Future<String> asking = actors.ask(3, "?", String.class, LONG);
    awaitSearches(1);
    assertThat(await(actors.cast("hello")).missed())
        .extracting(CastResult.Missed::problem)
        .singleElement()
        .asString()
        .startsWith("restarting: ");
    try (FakeProc successor = successorRuns()) {
      assertThat(await(asking)).isEqualTo("rank 3");
      assertThat(await(actors.cast("hello")).isComplete()).isTrue();
      assertThat(successor.taken()).contains("ask scores 3 ?");
    }
  }

  @Test
  @DisplayName(
      "an ask of a restarting rank fails at its timeout, or as soon as the restart is abandoned")
  void askFails() {
    secondProcDies();
    assertThatThrownBy(() -> await(actors.ask(2, "?", String.class, Duration.ofMillis(50))))
        .hasMessageContaining("did not run again in time");
    Future<String> asking = actors.ask(2, "?", String.class, LONG);
    awaitSearches(1);
    spawner.ended(end(LOST, "proc p1 died", Next.FINAL));
    spawner.found();
    assertThatThrownBy(() -> await(asking)).hasMessageContaining("proc p1 died");
  }

  @Test
  @DisplayName("an ask that arrives just after an actor terminates is answered by its successor")
  void justAfterTheEnd() {
    second.ended(end(Ranks.of(3), "boom", Next.FINAL));
    spawner.restarting(Ranks.of(3));
    Future<String> asking = actors.ask(3, "?", String.class, LONG);
    awaitSearches(1);
    assertThat(spawner.searches().get(0).after()).as("the life that has ended").isEqualTo(1);
    assertThat(asking.isComplete()).isFalse();

    second.ended();
    spawner.found();
    assertThat(await(asking)).isEqualTo("rank 3");
  }

  @Test
  @DisplayName(
      "if a proc exits before that is reported, an ask waits and a cast reaches its successor")
  void unreportedExit() {
    second.close();
    spawner.restarting(LOST);
    Future<String> asking = actors.ask(3, "?", String.class, LONG);
    awaitSearches(1);
    assertThat(spawner.searches().get(0).gone()).isEqualTo("p1");
    try (FakeProc successor = successorRuns()) {
      assertThat(await(asking)).isEqualTo("rank 3");
      assertThat(successor.taken()).contains("ask scores 3 ?");
    }
  }

  @Test
  @DisplayName(
      "a termination event of an earlier incarnation does not affect an ask to the current one")
  void staleEvent() {
    secondProcDies();
    try (FakeProc successor = successorRuns()) {
      assertThat(await(actors.ask(3, "?"))).isEqualTo("rank 3");
      successor.fallSilent();
      Future<String> asking = actors.ask(3, "?", String.class, LONG);
      Awaitility.await().until(() -> successor.taken().size() > 1);
      MeshEvent late = controllerSays(LOST, 1, "proc p1 died, told late");
      assertThat(late.incarnation()).isEqualTo(1);
      assertThat(await(actors.ask(0, "?"))).isEqualTo("rank 0");
      assertThat(asking.isComplete()).isFalse();
      controllerSays(LOST, Long.MAX_VALUE, "proc p1.2 died");
      assertThatThrownBy(() -> await(asking)).hasMessageContaining("proc p1.2 died");
    }
  }

  private MeshEvent controllerSays(Ranks ranks, long incarnation, String message) {
    return controller.lose(ranks, incarnation, message);
  }

  @Test
  @DisplayName("a key always has the same rank, and keys spread over the ranks")
  void keys() {
    int[] keys = new int[actors.ranks()];
    for (int key = 0; key < 1_000; key++) {
      keys[actors.rankOf("customer-" + key)]++;
    }
    assertThat(IntStream.of(keys)).allMatch(count -> count > 150 && count < 350);
    int rank = actors.rankOf("customer-7");
    assertThat(await(actors.askKey("customer-7", "?", String.class))).isEqualTo("rank " + rank);
  }
}
