package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Many names in the same JVMs, and how a name is stopped or withdrawn. */
@Tag("computing")
class NamesScenariosTest extends Scenario {
  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  private void declare(int names, int ranks) {
    application.version.clear();
    IntStream.range(0, names)
        .forEach(index -> application.version.put("name-%02d".formatted(index), ranks));
  }

  private void start(int jvms) {
    application.start(jvms);
    check.awaitConvergence();
  }

  private Stream<OfferedActor> instances() {
    return application.version.keySet().stream().flatMap(name -> check.instances(name).stream());
  }

  private void assertEvenAndAtRest() {
    check.awaitConvergence();
    world.run(Duration.ofSeconds(30));
    LongSummaryStatistics shares =
        application.up().stream()
            .mapToLong(
                jvm -> instances().filter(one -> one.isServing() && one.owner == jvm).count())
            .summaryStatistics();
    assertThat(shares.getMax() - shares.getMin()).as("%s", shares).isLessThanOrEqualTo(3);
    check.requireRest();
  }

  @ParameterizedTest
  @CsvSource({"40, 1, 3", "18, 2, 5"})
  void ranksOfAllNamesStayEvenWhileJvmsComeAndGo(int names, int ranks, int jvms) {
    declare(names, ranks);
    start(1);
    application.start(jvms - 1);
    assertEvenAndAtRest();
    assertThat(instances())
        .as("with less than one move for each rank")
        .hasSizeLessThan(2 * names * ranks);

    application.replace(application.up().subList(0, 1), false);
    assertEvenAndAtRest();

    application.powerOff(application.up().get(0));
    assertEvenAndAtRest();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void controllersSpreadEvenIfAJvmIsLostMeanwhile(boolean lost) {
    declare(48, 1);
    start(1);
    ApplicationJvm first = application.up().get(0);
    application.start(2);
    world.await("a handover", () -> controllersOn(first) < 48);
    if (lost) {
      application.powerOff(application.up().get(1));
    }

    world.run(Duration.ofSeconds(70));

    check.awaitConvergence();
    assertThat(application.up()).allMatch(jvm -> controllersOn(first) - controllersOn(jvm) <= 16);
  }

  @Test
  void jvmThatIsClosingPassesOnAControllerThatItCannotTakeBack() {
    declare(20, 1);
    start(1);
    ApplicationJvm closing = application.up().get(0);
    closing.controllers.refuseDeployments(true);
    ApplicationJvm other = application.launch();
    other.controllers.refuseDeployments(true);
    world.await("a handover", () -> controllersOn(closing) < 20);
    world.run(Duration.ofSeconds(1));
    assertThat(controllersOn(other)).isZero();

    other.controllers.refuseDeployments(false);

    check.awaitConvergence();
    assertThat(controllersOn(closing) + controllersOn(other)).isEqualTo(20);
  }

  @Test
  void moveThatTheHandoverOfItsControllerInterruptsIsNoFailure() {
    application.version.remove(FEEDS);
    start(1);
    ApplicationJvm controller = application.up().get(0);
    start(2);
    world.await(application.drain(controller));
    OfferedActor moving = check.serving(BILLING).get(0);
    world.network.loseNext(Action.SPAWN_ACTORS);
    application.drain(moving.owner);
    world.await(moving.released());
    world.run(Duration.ofMillis(200));
    assertThat(check.instances(BILLING)).noneMatch(OfferedActor::isLive);

    world.await(application.shutDown(controller));
    world.run(Duration.ofSeconds(1));

    assertThat(check.serving(BILLING)).hasSize(1);
    assertThat(world.network.events(BILLING)).isNotEmpty().noneMatch(MeshEvent::isEnd);
  }

  @Test
  void namesAreNotRebalancedWhileAJvmLeaves() {
    declare(16, 1);
    start(2);
    assertEvenAndAtRest();
    ApplicationJvm staying = application.up().get(1);
    List<OfferedActor> others =
        instances().filter(one -> one.isServing() && one.owner == staying).toList();
    String slow =
        instances()
            .filter(one -> one.isServing() && one.owner != staying)
            .findFirst()
            .orElseThrow()
            .spawn
            .mesh();
    // One name keeps the JVM from exiting after it has withdrawn all the others.
    world.network.onReceived =
        request ->
            request.body() instanceof LeaveHost leave && leave.mesh().equals(slow)
                ? request.handle().eventually(() -> staying.jvm.delay(Duration.ofSeconds(25)))
                : request.handle();

    Future<Void> left = application.shutDown(application.up().get(0));
    world.run(Duration.ofSeconds(1));
    application.launch();
    world.await(left);

    assertThat(others).isNotEmpty().allMatch(OfferedActor::isServing);
    assertEvenAndAtRest();
  }

  @Test
  void newJvmThatRepeatsItsFirstReadDoesNotFetchAllNamesAgain() {
    declare(20, 1);
    start(2);
    assertEvenAndAtRest();
    List<String> fullReads = new ArrayList<>();
    world.network.onReceived =
        request -> {
          if (request.action() == Action.SYNC_MESHES
              && Json.toJson(request.body()).getJsonObject("revisions").isEmpty()) {
            fullReads.add(request.address());
            if (fullReads.size() == 1) {
              return Promise.promise().future();
            }
          }
          return request.handle();
        };

    start(1);

    assertThat(fullReads).hasSize(2).doesNotHaveDuplicates();
  }

  @Test
  void jvmWithManyNamesAsksOnlyForItsOwnMovesAndHandsOverAllControllersAtOnce() {
    declare(60, 1);
    start(3);
    assertEvenAndAtRest();
    ApplicationJvm leaving =
        application.up().stream().max(Comparator.comparingLong(this::controllersOn)).orElseThrow();
    List<String> own =
        instances()
            .filter(one -> one.isServing() && one.owner == leaving)
            .map(one -> one.spawn.mesh())
            .toList();
    List<String> moved = new ArrayList<>();
    List<Action> actions = new ArrayList<>();
    world.network.onReceived =
        request -> {
          actions.add(request.action());
          if (request.body() instanceof LeaveHost leave) {
            moved.add(leave.mesh());
          }
          return request.handle();
        };

    world.await(application.shutDown(leaving));
    world.run(Duration.ofSeconds(1));

    assertThat(moved).isNotEmpty().hasSameElementsAs(own);
    assertThat(actions).doesNotContain(Action.TAKE_OVER);
    assertThat(application.up().stream().mapToLong(this::controllersOn).sum()).isEqualTo(60);
    assertThat(instances().filter(OfferedActor::isServing)).hasSize(60);
  }

  private long controllersOn(ApplicationJvm jvm) {
    return application.version.keySet().stream()
        .filter(name -> world.network.listeners(Addresses.controller(name)).contains(jvm.member))
        .count();
  }

  @Test
  void slowMovesDoNotPileUp() {
    // With so few names, all controllers stay on one node, and share its limit.
    declare(16, 1);
    start(1);
    instances().forEach(actor -> actor.occupy(Duration.ofSeconds(16)));
    application.launch();

    world.run(Duration.ofSeconds(15));

    assertThat(instances().filter(OfferedActor::wasMoved)).hasSize(4);
    assertEvenAndAtRest();
  }

  @Test
  void jvmThatFailsOneNameIsNotTriedWithAllOthers() {
    declare(30, 1);
    start(1);
    application.launch().failsStarts = true;

    world.run(Duration.ofSeconds(60));

    assertThat(instances().filter(OfferedActor::isServing)).hasSize(30);
    assertThat(instances().filter(OfferedActor::wasMoved)).hasSizeBetween(1, 8);
  }

  @Test
  void lastJvmStopsItsNamesInReverseOrder() {
    declare(20, 1);
    start(1);
    List<OfferedActor> actors = instances().toList();
    List<Long> stillServing = new ArrayList<>();
    actors.get(19).occupy(Duration.ofSeconds(4));
    for (OfferedActor actor : actors) {
      actor
          .released()
          .onSuccess(
              stopped ->
                  stillServing.add(
                      instances()
                          .takeWhile(earlier -> earlier != actor)
                          .filter(OfferedActor::isServing)
                          .count()));
    }

    world.await(application.shutDown(application.up().get(0)));

    assertThat(stillServing)
        .containsExactlyElementsOf(Stream.iterate(19L, count -> count - 1).limit(20).toList());
  }

  @Test
  void slowStopsDoNotAddUp() {
    declare(4, 1);
    start(1);
    instances().forEach(actor -> actor.occupy(Duration.ofMinutes(1)));

    application.shutDown(application.up().get(0));

    world.run(Duration.ofSeconds(9));
    assertThat(instances().filter(OfferedActor::isServing)).hasSize(3);
    world.run(Duration.ofSeconds(2));
    assertThat(instances()).noneMatch(OfferedActor::isServing);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void stoppedSingletonStaysStoppedThroughARollingUpdate(boolean resumedByCommand) {
    start(2);
    world.await(application.stop(BILLING));

    application.replace(application.up(), true);
    world.run(Duration.ofSeconds(40));
    assertThat(check.instances(BILLING)).hasSize(1).noneMatch(OfferedActor::isLive);

    Future<?> resumed =
        resumedByCommand ? application.restart(BILLING) : application.up().get(0).offer(BILLING, 1);
    world.await(resumed);
    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @Test
  void singletonThatWasGivenUpRunsAgainWhenAJvmStarts() {
    application.restartPolicy = Restart.never();
    start(1);
    OfferedActor first = check.serving(BILLING).get(0);
    first.owner.jvm.execute(() -> first.fail(DetectedBy.ESCAPE));
    world.run(Duration.ofSeconds(40));
    assertThat(check.serving(BILLING)).isEmpty();

    start(1);

    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @Test
  void withdrawnNameMovesAwayAndIsDeletedWithItsLastOffer() {
    start(2);
    ApplicationJvm first = application.up().get(0);
    ApplicationJvm last = application.up().get(1);

    assertThat(world.await(first.withdraw(FEEDS)).cause()).isNull();
    assertThat(check.servedBy(last, FEEDS)).isEqualTo(12);
    assertThat(world.await(last.withdraw(FEEDS)).cause()).isNull();

    assertThat(check.instances(FEEDS)).noneMatch(OfferedActor::isLive);
    assertThat(world.network.listeners(Addresses.controller(FEEDS))).isEmpty();
    assertThat(first.member.side.meshes.get(FEEDS)).isEmpty();
    check.requireRest();
    assertThat(check.instances(BILLING)).hasSize(1);
  }

  @Test
  void withdrawalInOneJvmDoesNotResumeAStoppedName() {
    start(2);
    world.await(application.stop(BILLING));

    world.await(application.up().get(0).withdraw(BILLING));
    world.run(Duration.ofSeconds(40));

    assertThat(check.instances(BILLING)).hasSize(1).noneMatch(OfferedActor::isLive);
  }
}
