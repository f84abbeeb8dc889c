package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static dev.vertxmesh.simulation.Requests.withAction;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two meshes of an application have the same name, as after a partition. */
@Tag("computing")
class ReplacedMeshScenariosTest extends Scenario {

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;
  private final Requests requests = new Requests(world.network);

  private OfferedActor startSingleton(int jvms) {
    application.start(jvms);
    check.awaitConvergence();
    return check.serving(BILLING).get(0);
  }

  @ParameterizedTest(name = "epochs differ by {0}, with a handover: {1}")
  @CsvSource({"1, false", "1, true", "0, false"})
  void nothingStartsAfterAMergeUntilTheOtherInstanceHasStopped(int difference, boolean handover) {
    application.hasNodeList = false;
    world.usesMulticast = true;
    application.version.remove(FEEDS);
    List<Machine> machines =
        Stream.of("pod0", "pod1", "pod2", "pod3", "pod4").map(world::machine).toList();
    faults.separate(machines.subList(0, 2), Network.Block.DROP);
    long epoch = ofMinutes(1).toMillis();
    OfferedActor replaced = formCluster(epoch);
    OfferedActor later = formCluster(epoch + difference);
    // The larger side keeps its registry entry, and joins the voters of the older side.
    application.start(1);
    world.run(ofSeconds(5));
    replaced.occupy(ofSeconds(40));

    world.network.heal();
    world.await("the merge", check::isOneCluster);
    if (handover) {
      application.shutDown(later.owner);
    }
    world.await("the end of the other instance", () -> !replaced.mayWork());

    assertThat(check.instances(BILLING)).containsExactly(replaced, later);
    check.awaitConvergence();
  }

  /** Starts two JVMs, and returns their singleton. */
  private OfferedActor formCluster(long epoch) {
    ApplicationJvm founder = application.launch();
    founder.member.side.reserveEpoch(epoch - 1);
    world.await("its singleton", () -> check.servedBy(founder, BILLING) == 1);
    application.start(1);
    return check.serving(BILLING).stream()
        .filter(actor -> actor.owner == founder && actor.spawn.epoch() == epoch)
        .findAny()
        .orElseThrow();
  }

  @Test
  void spawnStopsWhatADeletedMeshHasLeftRunning() {
    OfferedActor left = startSingleton(2);
    long epoch = left.spawn.epoch();
    requests.drop(request -> request.body() instanceof StopRanks stop && stop.epoch() == epoch);

    Runnable showOffers = hideOffers();
    world.await("the deletion", () -> entry().filter(one -> !one.hasEnded()).isEmpty());
    assertThat(left.isServing()).isTrue();
    showOffers.run();
    world.run(ofSeconds(5));

    assertThat(check.serving(BILLING)).hasSize(1).doesNotContain(left);
  }

  /** The controller finds no offer, like that of a neighbour which is cut off from these JVMs. */
  private Runnable hideOffers() {
    return requests.answer(
        withAction(Action.GET_OFFER),
        request ->
            request
                .handle()
                .map(
                    offer -> {
                      JsonObject json = Json.toJson(offer);
                      json.getJsonObject("terms").put("type", "");
                      return Json.readLenient(Offer.class, json);
                    }));
  }

  @Test
  void controllerThatIsStoppingLeavesItsAddressToALaterMesh() {
    OfferedActor old = startSingleton(2);
    old.occupy(ofMinutes(1));
    MeshRecord later = laterEntry(old.owner.member.localNode());
    application.up().forEach(jvm -> jvm.withdraw(BILLING));
    world.run(ofSeconds(1));
    assertThat(controllers()).hasSize(1);

    world.await(old.owner.jvm.main.call(() -> old.owner.storage().meshes().put(later)));
    world.run(ofMillis(100));

    assertThat(controllers()).isEmpty();
  }

  @Test
  void entryOfALaterMeshWhoseJvmsAreAllLostStopsNothing() {
    OfferedActor running = startSingleton(2);
    MeshRecord later = laterEntry("lost");

    // The entry stays until the controller has read it, although a sweep would remove it.
    world.await(
        "the controller to step down",
        () -> {
          running.owner.member.side.meshes.put(later);
          return controllers().isEmpty();
        });
    world.run(ofSeconds(30));

    assertThat(check.serving(BILLING)).containsExactly(running);
    assertThat(controllers()).hasSize(1);
  }

  @Test
  void meshContinuesIfTheOneThatReplacedItWasNeverStored() {
    OfferedActor running = startSingleton(2);
    MeshRecord later = laterEntry(running.owner.member.localNode());
    world.await(
        "the controller to give up its address",
        () -> {
          running.owner.member.side.meshes.put(later);
          return controllers().isEmpty();
        });

    running.owner.member.side.meshes.remove(later);
    world.run(ofSeconds(35));

    assertThat(check.serving(BILLING)).containsExactly(running);
    assertThat(controllers()).hasSize(1);
  }

  private Optional<MeshRecord> entry() {
    return application.up().get(0).member.side.meshes.get(BILLING);
  }

  private MeshRecord laterEntry(String node) {
    MeshRecord current = entry().orElseThrow();
    return Json.readLenient(
        MeshRecord.class, Json.toJson(current).put("epoch", current.epoch() + 1).put("node", node));
  }

  private List<Member> controllers() {
    return world.network.listeners(Addresses.controller(BILLING));
  }
}
