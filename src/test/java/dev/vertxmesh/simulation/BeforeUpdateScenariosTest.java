package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Before-update runs once for each new version, before it, and never beside another run. */
@Tag("computing")
class BeforeUpdateScenariosTest extends Scenario {

  private static final String SERVICE = Deployments.SERVICE;
  private static final String PROCS = Deployments.PROCS;
  private static final Version FIRST = Version.good(1);
  private static final Version SECOND = Version.good(2);
  private static final Version THIRD = Version.good(3);

  /** Milliseconds into a deployment whose run takes 5 s. */
  private static final int[] STEPS = {10, 60, 5030};

  private final List<Migrations.Run> runs = world.migrations.all;

  @AfterEach
  void neverTwoAtOnce() {
    assertThat(world.migrations.most).isEqualTo(1);
  }

  private Future<Deployed> deploy(Host host, Version version, int replicas, int seconds, int code) {
    JsonObject request =
        JsonObject.of("service", SERVICE, "jar", version.jar(), "replicas", replicas)
            .put("before-update", List.of(String.valueOf(seconds), String.valueOf(code)))
            .put("before-update-timeout-ms", 180_000);
    return host.deploy(Json.read(DeployService.class, request));
  }

  private String outcome(Future<Deployed> deployment) {
    assertThat(world.timeline.runUntil(deployment::isComplete, ofMinutes(20))).isTrue();
    return deployment.succeeded() ? deployment.result().outcome() : deployment.cause().getMessage();
  }

  private void create() {
    world.start("a", "b", "c");
    assertThat(outcome(deploy(world.host("a"), FIRST, 2, 1, 0))).isEqualTo("created");
  }

  private Host awaitRun(int count) {
    world.await("a run", () -> runs.size() == count);
    return world.hosts().stream()
        .filter(host -> host.jvm.equals(runs.get(count - 1).host))
        .findFirst()
        .orElseThrow();
  }

  private void assertRuns(int replicas, Version version) {
    assertThat(running(PROCS)).hasSize(replicas).allMatch(proc -> proc.version.equals(version));
    assertThat(running(SERVICE)).hasSize(replicas);
  }

  @Test
  void runsBeforeEachNewVersionButNotForScalingOrARepeatedDeployment() {
    world.start("a", "b");
    Future<Deployed> first = deploy(world.host("a"), FIRST, 2, 100, 0);
    world.run(ofSeconds(90));
    assertThat(world.instances.of(PROCS)).isEmpty();
    assertThat(outcome(first)).isEqualTo("created");
    assertThat(outcome(deploy(world.host("b"), FIRST, 2, 100, 0))).isEqualTo("unchanged");
    assertThat(outcome(deploy(world.host("b"), FIRST, 3, 100, 0))).isEqualTo("scaled");

    Future<Deployed> second = deploy(world.host("b"), SECOND, 1, 100, 0);
    world.run(ofSeconds(90));
    assertRuns(3, FIRST);
    assertThat(outcome(second)).isEqualTo("updated");
    assertRuns(1, SECOND);
    assertThat(runs).extracting(run -> run.jar).containsExactly(FIRST.jar(), SECOND.jar());
  }

  @Test
  void aFailedFirstDeploymentLeavesNoService() {
    world.start("a", "b");
    assertThat(outcome(deploy(world.host("a"), FIRST, 2, 1, 3)))
        .contains("before-update failed on host a", "exit code 3", "its last line");
    assertThat(world.instances.of(PROCS)).isEmpty();
    assertThat(outcome(deploy(world.host("b"), FIRST, 2, 1, 0))).isEqualTo("created");
  }

  @Test
  void failedOrTimedOutBeforeUpdateLeavesTheServiceUnchanged() {
    create();
    assertThat(outcome(deploy(world.host("b"), SECOND, 3, 1, 3))).contains("exit code 3");
    assertThat(outcome(deploy(world.host("b"), SECOND, 3, 999, 0)))
        .contains("did not exit within 3m");
    assertThat(world.instances.of(PROCS)).hasSize(2);
    assertThat(outcome(deploy(world.host("a"), FIRST, 2, 1, 0))).isEqualTo("unchanged");
  }

  @Test
  @DisplayName(
      "concurrent deployments each run before-update once, despite lost and duplicate messages")
  void concurrentDeploymentsAndRepeatedMessagesTakeTurns() {
    create();
    faults.repeat(Action.BEFORE_UPDATE, ofSeconds(40));
    faults.repeat(Action.APPLY_SERVICE, ofSeconds(5));
    faults.loseNext(Action.BEFORE_UPDATE);
    Future<Deployed> second = deploy(world.host("b"), SECOND, 2, 30, 0);
    Future<Deployed> third = deploy(world.host("c"), THIRD, 2, 30, 0);
    assertThat(List.of(outcome(second), outcome(third))).containsOnly("updated");
    world.run(ofMinutes(2));
    assertThat(runs).hasSize(3);
  }

  @Test
  @DisplayName(
      "if the controller freezes, its successor awaits the running before-update"
          + " instead of repeating it")
  void aSuccessorFollowsTheRunOfAFrozenController() {
    create();
    Future<Deployed> second = deploy(world.host("c"), SECOND, 2, 100, 0);
    Host runner = awaitRun(2);
    assertThat(runner).isEqualTo(world.controllerOf(PROCS));
    faults.freeze(runner.jvm, ofSeconds(70));
    assertThat(outcome(second)).isEqualTo("updated");
    assertThat(runs).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nextDeploymentWaitsUntilBeforeUpdateOnAnUnreachableHostTimesOut(boolean crashes) {
    create();
    Future<Deployed> second = deploy(world.host("c"), SECOND, 2, 170, 0);
    Host runner = awaitRun(2);
    if (crashes) {
      faults.crash(runner);
    } else {
      faults.freeze(runner.jvm, ofMinutes(10));
    }
    Future<Deployed> third = deploy(world.host("b"), THIRD, 2, 1, 0);
    assertThat(outcome(second)).contains("its outcome is unknown");
    assertThat(outcome(third)).isEqualTo("updated");
    world.run(ofMinutes(10));
    assertThat(runs).hasSize(3);
    assertRuns(2, THIRD);
  }

  @Test
  void restartOfAllHostsDoesNotRepeatBeforeUpdate() {
    create();
    deploy(world.host("c"), SECOND, 2, 100, 0);
    awaitRun(2);
    world.hostsUp().forEach(faults::powerOff);
    world.start("a", "b", "c");
    world.run(ofMinutes(5));
    assertThat(runs).hasSize(2);
    assertRuns(2, FIRST);
    assertThat(outcome(deploy(world.host("c"), SECOND, 2, 1, 0))).isEqualTo("updated");
  }

  static Stream<Arguments> faultsAtEachStep() {
    return Stream.of("crash", "freeze", "partition", "shutdown")
        .flatMap(
            fault ->
                IntStream.of(STEPS)
                    .boxed()
                    .flatMap(
                        delay ->
                            Stream.of(true, false)
                                .map(first -> Arguments.of(fault, delay, first))));
  }

  @ParameterizedTest(name = "{0} after {1} ms, first deployment: {2}")
  @MethodSource("faultsAtEachStep")
  void controllerFaultNeitherRepeatsNorSkipsBeforeUpdate(String fault, int delay, boolean first) {
    if (first) {
      world.start("a", "b", "c");
      // Until the others are voters, the loss of the first host is that of the quorum.
      world.run(ofSeconds(30));
    } else {
      create();
    }
    Host controller = world.host("a");
    deploy(first ? controller : world.host("c"), SECOND, 2, 5, 0);
    world.run(Duration.ofMillis(delay));
    switch (fault) {
      case "crash" -> faults.crash(controller);
      case "freeze" -> faults.freeze(controller.jvm, ofMinutes(4));
      case "partition" -> faults.partition(controller.machine, Network.Block.DROP, ofMinutes(4));
      default -> faults.shutDown(controller);
    }
    world.run(ofMinutes(1));
    assertThat(outcome(deploy(world.host("b"), THIRD, 2, 5, 0))).isIn("created", "updated");
    world.run(ofMinutes(4));
    assertThat(runs).extracting(run -> run.jar).doesNotHaveDuplicates();
    assertThat(world.instances.of(PROCS))
        .allMatch(
            proc ->
                runs.stream().anyMatch(run -> run.succeeded && run.jar.equals(proc.version.jar())));
  }

  @Test
  void stoppingTheServiceAbortsItsBeforeUpdateTask() {
    create();
    Future<Deployed> second = deploy(world.host("c"), SECOND, 2, 170, 0);
    awaitRun(2);
    world
        .host("b")
        .transport(0)
        .tell(
            Addresses.controller(PROCS),
            Action.STOP,
            new StopMesh(PROCS, Ranks.none(), "test", ofSeconds(30), false),
            ofMinutes(1));
    assertThat(outcome(second)).contains("the service was stopped");
    world.run(ofSeconds(5));
    assertThat(runs).noneMatch(Migrations.Run::isAlive);
  }
}
