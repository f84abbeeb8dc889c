package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.simulation.Network.Block;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application owns one proc and one actor, which start on host a. Check 1 applies. */
@Tag("computing")
class OwnerScenariosTest extends ScriptedScenario {

  private OwnerJvm owner;
  private Instance first;
  private int owners;

  private static Spec[] meshes() {
    return new Spec[] {
      Spec.pool(1).with("restart", "always"), Spec.actors(SHOP).with("restart", "always")
    };
  }

  @BeforeEach
  void own() {
    world.instances.watch(
        (instance, before) -> {
          if (instance.isActor && before == Status.NOT_EXIST) {
            InstanceCheck.requireAlone(world, instance);
          }
        });
    world.start("a", "b", "c");
    owner = startOwner();
    result(owner.spawn(meshes()));
    first = instance(SHOP, 0);
    world.run(ofSeconds(2));
  }

  private OwnerJvm startOwner() {
    owners++;
    return new OwnerJvm(world, world.machine("app" + owners), "owner" + owners);
  }

  private Future<Void> spawnAgain() {
    return startOwner().spawn(meshes());
  }

  private void cutOffItsHost() {
    faults.partition(first.machine(), Block.DROP, ofMinutes(10));
  }

  private void assertReplaced(Future<?> spawn, Duration least, Duration most) {
    long begun = world.timeline.now();
    result(spawn);
    assertThat(Duration.ofMillis(world.timeline.now() - begun)).isBetween(least, most);
    assertThat(world.instances.live(SHOP)).hasSize(1).doesNotContain(first);
  }

  private Side majority() {
    return world.host("b").member.side;
  }

  private void editKeepalives(Consumer<JsonObject> edit) {
    for (Side.Lease lease : majority().leases.list()) {
      JsonObject entry = Json.toJson(lease.record());
      edit.accept(entry);
      majority()
          .leases
          .put(new Side.Lease(Json.readLenient(LeaseRecord.class, entry), lease.expiresAt()));
    }
  }

  @Test
  void spawnStopsTheRanksThatItReaches() {
    owner.crash();

    assertReplaced(spawnAgain(), Duration.ZERO, ofSeconds(8));
    assertThat(instance(SHOP, 0).machine()).isNotEqualTo(first.machine());
  }

  @Test
  void spawnWaitsForTheLeaseOfRanksThatAreCutOffAndSaysSo() {
    cutOffItsHost();
    owner.crash();
    world.run(ofSeconds(20));

    Future<Void> spawn = spawnAgain();
    world.run(ofSeconds(10));

    MeshState waiting = result(askMajority(POOL, Action.GET_STATE, new MeshQuery(POOL)));
    assertThat(waiting.desired().orElseThrow().waiting().get(0).reason())
        .containsPattern(
            "not confirmed by host a, where it may still run: waiting up to [5-9]\\ds");
    assertReplaced(spawn, ofSeconds(40), ofSeconds(90));
  }

  private Future<MeshState> askMajority(String mesh, Action action, Object request) {
    return world
        .host("b")
        .transport(0)
        .ask(Addresses.controller(mesh), action, request, MeshState.class, ofSeconds(5));
  }

  @Test
  void hostsRememberAnOrphanThatTheRegistryLoses() {
    cutOffItsHost();
    owner.crash();
    world.run(ofSeconds(16));
    majority().meshes.removeIf(any -> true);
    majority().leases.removeIf(any -> true);

    assertReplaced(spawnAgain(), ofSeconds(50), ofSeconds(100));
  }

  @Test
  void spawnStopsAnOrphanWhoseRecordsWereRemoved() {
    owner.crash();
    world.run(ofSeconds(1));
    majority().leases.removeIf(any -> true);
    majority()
        .meshes
        .list()
        .forEach(mesh -> result(world.host("c").storage().meshes().remove(mesh)));
    world.run(ofSeconds(10));
    assertThat(majority().meshes.list()).isEmpty();

    assertReplaced(spawnAgain(), Duration.ZERO, ofSeconds(8));
  }

  @Test
  void spawnClaimsTheNameAgainWhileOrphansOfItAreRestored() {
    owner.crash();
    world.run(ofSeconds(5));
    MeshRecord orphan = record(POOL).orElseThrow();

    Future<Void> spawn = spawnAgain();
    for (int earlier = 1; earlier <= 3; earlier++) {
      world.await("a free name", () -> record(POOL).isEmpty() || spawn.isComplete());
      majority()
          .meshes
          .claim(
              Json.readLenient(
                  MeshRecord.class, Json.toJson(orphan).put("epoch", orphan.epoch() - earlier)));
    }

    assertReplaced(spawn, Duration.ZERO, ofSeconds(20));
  }

  /** Lets the probes of the shop's controller time out, and returns what ends that. */
  private Runnable stallProbes() {
    Endpoint stale = world.host("b").transport(0).endpoint(Addresses.controller(SHOP), 1_000);
    stale.open();
    requests.drop(request -> request.body().equals(new MeshQuery(SHOP)));
    return stale::close;
  }

  private void stallTheNextProbe(Runnable cause) {
    List<Object> sent = new ArrayList<>();
    world.network.onSent = world.network.onSent.andThen((body, answer) -> sent.add(body));
    Runnable unblock = stallProbes();
    cause.run();
    world.await("a probe", () -> sent.contains(new MeshQuery(SHOP)));
    unblock.run();
  }

  private void awaitCleanUp() {
    faults.kill(proc(0));
    world.await("the clean-up", () -> majority().leases.get(SHOP).isEmpty());
  }

  @Test
  void lateCheckDoesNotReviveAnOrphanThatIsCleanedUp() {
    stallTheNextProbe(owner::crash);
    awaitCleanUp();

    world.run(ofSeconds(3));

    assertThat(world.network.events(SHOP))
        .map(MeshEvent::kind)
        .containsOnlyOnce(Kind.CONTROLLER_LOST);
    assertReplaced(spawnAgain(), Duration.ZERO, ofSeconds(8));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void spawnDoesNotWaitForAnOrphanThatIsCleanedUpDuringTheFirstProbe(boolean listsItsRanks) {
    if (!listsItsRanks) {
      editKeepalives(entry -> entry.put("remnants", JsonArray.of()));
    }
    owner.crash();
    world.run(ofSeconds(30));
    stallTheNextProbe(() -> world.launch("d"));
    awaitCleanUp();

    result(world.host("d").spawn(meshes()[0].build()));

    assertReplaced(world.host("d").spawn(meshes()[1].build()), Duration.ZERO, ofSeconds(8));
  }

  @Test
  void spawnDoesNotWaitForAnOrphanWhoseMarkIsReportedAfterItsCleanUp() {
    owner.crash();
    world.run(ofSeconds(1));
    MeshRecord orphan = record(SHOP).orElseThrow();
    awaitCleanUp();
    world.run(ofSeconds(5));

    world.host("b").member.entryListeners.forEach(listener -> listener.accept(orphan, false));

    assertReplaced(spawnAgain(), Duration.ZERO, ofSeconds(8));
  }

  @Test
  void subscribersLearnOfAnOrphanWhoseRecordIsLostJustBeforeItsMark() {
    Runnable unblock = stallProbes();
    owner.crash();
    world.run(ofSeconds(1));
    majority().meshes.removeIf(any -> true);
    unblock.run();

    world.run(ofSeconds(10));

    assertThat(registered(SHOP)).isEqualTo("orphaned");
    assertThat(world.network.events(SHOP))
        .map(MeshEvent::kind)
        .containsOnlyOnce(Kind.CONTROLLER_LOST);
  }

  @Test
  void lostRecordOfAnOrphanIsRestored() {
    owner.crash();
    world.run(ofSeconds(5));
    majority().meshes.removeIf(any -> true);

    world.run(ofSeconds(10));

    assertThat(majority().meshes.list())
        .map(MeshRecord::status)
        .containsExactly("orphaned", "orphaned");
  }

  @Test
  void spawnWaitsForWhatAnInterruptedSpawnHasWaitedFor() {
    cutOffItsHost();
    owner.crash();
    world.run(ofSeconds(20));
    OwnerJvm second = startOwner();
    second.spawn(meshes());
    world.run(ofSeconds(5));
    second.crash();

    assertReplaced(spawnAgain(), ofSeconds(40), ofSeconds(110));
  }

  @Test
  void spawnWaitsForRanksThatAGracefulShutdownHasNotReached() {
    cutOffItsHost();
    world.run(ofSeconds(20));
    owner.shutDown();
    world.await("the exit", () -> !owner.jvm.isAlive());

    assertReplaced(spawnAgain(), ofSeconds(30), ofSeconds(190));
  }

  @Test
  void spawnDoesNotWaitForAHostThatIsForgotten() {
    faults.powerOff(world.host("a"));
    owner.crash();
    world.run(ofSeconds(20));
    Future<Void> spawn = spawnAgain();
    world.run(ofSeconds(5));
    assertThat(spawn.isComplete()).isFalse();

    world.host("b").forget("a");

    assertReplaced(spawn, Duration.ZERO, ofSeconds(10));
  }

  @Test
  void residentSpawnStopsAnOrphanOfItsName() {
    owner.crash();
    world.run(ofSeconds(1));

    result(world.host("b").spawn(meshes()[0].build()));

    assertReplaced(world.host("b").spawn(meshes()[1].build()), Duration.ZERO, ofSeconds(8));
  }

  @Test
  void replacedOwnerThatResumesStartsNothing() {
    faults.freeze(owner.jvm, ofMinutes(3));
    result(spawnAgain());
    List<Instance> procs = world.instances.of(POOL).toList();

    world.run(ofMinutes(5));

    assertThat(world.instances.of(POOL)).containsExactlyElementsOf(procs);
    assertThat(world.instances.of(SHOP)).hasSize(2);
    assertThat(running(SHOP)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void ownerThatLeavesTheClusterForLessThanItsLeaseLosesNothing(boolean frozen) {
    if (frozen) {
      faults.freeze(owner.jvm, ofSeconds(35));
    } else {
      faults.partition(owner.machine, Block.DROP, ofSeconds(35));
    }

    world.run(ofSeconds(30));
    assertThat(registered(SHOP)).isEqualTo("orphaned");
    world.run(ofMinutes(3));

    assertThat(running(SHOP)).containsExactly(first);
    assertThat(registered(SHOP)).isEqualTo("running");
  }

  @Test
  void ownerThatStaysCutOffReportsItsRanksAsFailed() {
    faults.partition(owner.machine, Block.DROP, ofMinutes(10));

    world.run(ofMinutes(2));

    assertThat(world.network.events(SHOP)).map(MeshEvent::kind).contains(Kind.FAILED);
  }
}
