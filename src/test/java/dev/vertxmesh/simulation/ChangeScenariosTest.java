package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Requests.withAction;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The requests, events and errors of a scaling and of a rolling update. */
class ChangeScenariosTest extends ScriptedScenario {
  private Inbox subscriber;

  private void deployActors(int procs, int each) {
    world.start("a");
    spawn(pool(1).each("procs", procs));
    spawn(actors(SHOP).each("actors", each));
    subscriber = subscribe(SHOP);
  }

  private Future<MeshState> scale(int size) {
    return command(SHOP, Action.SCALE, JsonObject.of("size", size));
  }

  private Future<MeshState> scale(String dimension, int size) {
    return command(SHOP, Action.SCALE, JsonObject.of("dimension", dimension, "size", size));
  }

  private Future<MeshState> roll(String mesh, JsonObject change) {
    return command(mesh, Action.ROLL, change);
  }

  private List<SpawnActors> laterSpawns() {
    return spawns(proc(0)).stream().skip(1).toList();
  }

  @Test
  void scalingRestartsRanksOnlyIfTheirIncarnationsDiffer() {
    deployActors(1, 3);

    assertThat(result(scale(12)).extent()).hasToString("hosts=1,procs=1,actors=12");
    assertThat(statuses(SHOP)).hasSize(12).containsOnly(Status.RUNNING);
    assertThat(laterSpawns().get(0).ranks()).isEqualTo(Ranks.range(3, 12));
    assertThat(record(SHOP).orElseThrow().perMember()).isEqualTo(12);

    assertThat(result(scale(3)).byRank().values()).hasSize(3).containsOnly(Status.RUNNING);
    // The ranks that take over the keys restart first, because their token is lower.
    assertThat(stops(proc(0)))
        .map(stop -> stop.ranks())
        .startsWith(Ranks.range(0, 3), Ranks.range(3, 12));
    // A report of ranks that are gone is no error.
    report(proc(0), reported(Ranks.range(3, 12), Status.STOPPED));

    result(scale(4));
    assertThat(laterSpawns())
        .map(SpawnActors::ranks)
        .containsExactly(Ranks.range(3, 12), Ranks.range(0, 3), Ranks.of(3));
    assertThat(laterSpawns()).map(SpawnActors::incarnation).isSorted().doesNotHaveDuplicates();
    settle();
    assertThat(subscriber.events(Kind.RESIZED))
        .map(event -> event.ranks().size())
        .containsExactly(12, 3, 4);
  }

  @Test
  void newRanksThatDoNotStartAreRemoved() {
    deployActors(1, 3);
    requests.refuse(withAction(Action.SPAWN_ACTORS), ErrorCode.FAILED, "no memory");

    assertThat(failure(scale(5))).hasMessageContaining("no memory");

    assertThat(state(SHOP).extent()).hasToString("hosts=1,procs=1,actors=3");
    assertThat(statuses(SHOP)).hasSize(3).containsOnly(Status.RUNNING);
  }

  @Test
  void actorsScaleOntoExistingProcs() {
    deployActors(2, 2);

    assertThat(failure(scale(3)))
        .hasMessageContainingAll("1 more procs", "'pool' has 2", "scale the proc mesh first");
    assertThat(result(scale(1)).agents()).hasSize(1);
    assertThat(failure(scale("rows", 2))).hasMessageContaining("no dimension 'rows'");
    assertThat(result(scale("procs", 2)).agents())
        .map(MeshState.Place::ranks)
        .containsExactly(Ranks.range(0, 2), Ranks.range(2, 4));
  }

  @Test
  void rollMovesAsManyRanksAtATimeAsRequested() {
    deployActors(1, 4);

    IntSummaryStatistics running = watchRunningRanks(SHOP);

    assertThat(result(roll(SHOP, JsonObject.of("type", V2.name(), "at-most", 3))).roll()).isEmpty();

    assertThat(laterSpawns()).map(SpawnActors::type).containsOnly(V2.name());
    assertThat(stops(proc(0)))
        .map(StopRanks::ranks)
        .containsExactly(Ranks.range(0, 3), Ranks.of(3));
    assertThat(running.getMin()).isOne();
    assertThat(laterSpawns())
        .flatMap(spawn -> spawn.ranks().stream().boxed().toList())
        .containsExactlyInAnyOrder(0, 1, 2, 3);
    settle();
    for (int rank : List.of(0, 1, 2, 3)) {
      assertThat(subscriber.events())
          .filteredOn(event -> event.ranks().contains(rank) && event.kind() != Kind.STOPPED)
          .map(MeshEvent::kind)
          .containsExactly(Kind.MOVING, Kind.MOVED);
    }
  }

  @Test
  void rollHaltsAtARankThatDoesNotStartAndRollbackRestoresTheOthers() {
    deployActors(1, 4);
    requests.refuse(
        request ->
            request.body() instanceof SpawnActors spawn
                && spawn.type().equals(V2.name())
                && !spawn.ranks().contains(0),
        ErrorCode.FAILED,
        "no model");

    assertThat(failure(roll(SHOP, JsonObject.of("type", V2.name()))))
        .hasMessageContainingAll("half rolled: rank 0 has v2", "ranks 1-3", "no model");

    assertThat(statuses(SHOP)).containsOnly(Status.RUNNING);
    assertThat(state(SHOP).roll().orElseThrow().left()).isEqualTo(Ranks.range(1, 4));
    assertThat(subscriber.events())
        .filteredOn(MeshEvent::isFailure)
        .as("the proc lives on, so asks to its other ranks must not fail")
        .map(event -> event.subject().kind())
        .containsOnly(Subject.Kind.ACTOR);
    assertThat(result(roll(SHOP, JsonObject.of("back", true))).roll()).isEmpty();
    assertThat(laterSpawns())
        .last()
        .returns(Ranks.of(0), SpawnActors::ranks)
        .returns(V1.name(), SpawnActors::type);
  }

  @Test
  void impossibleRollIsRefusedAndChangesNothing() {
    deployActors(1, 4);
    spawn(Spec.hosts("machines", 1));

    assertThat(failure(roll(SHOP, JsonObject.of("back", true))))
        .hasMessageContaining("no earlier version to roll back to");
    assertThat(failure(roll(SHOP, JsonObject.of("jvm-options", "big"))))
        .hasMessageContaining("roll 'pool'")
        .extracting(ErrorCode::of)
        .isEqualTo(Optional.of(ErrorCode.BAD_REQUEST));
    assertThat(failure(roll("machines", new JsonObject())))
        .hasMessageContaining("did not start its ranks");
    assertThat(laterSpawns()).isEmpty();
  }
}
