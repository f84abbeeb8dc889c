package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.AsyncResult;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * A scripted run, under the same invariants as the random ones. {@code -Dsimulation.seed=N} runs it
 * with another seed, and prints all messages and the log.
 */
abstract class Scenario {

  static final String POOL = Spec.POOL;
  static final String SHOP = "shop";
  static final Version V1 = Version.good(1);
  static final Version V2 = Version.good(2);
  static final Version V3 = Version.good(3);

  private static final int DETAILS = 30;
  private static final String SEED = "simulation.seed";

  final World world = new World(Long.getLong(SEED, 1), Long.getLong(SEED) != null);
  final Operator operator = world.operator;
  final Faults faults = world.faults;
  private final SimulationLog log = new SimulationLog(world.history);

  @RegisterExtension
  final TestExecutionExceptionHandler withHistory =
      (test, failure) -> {
        throw new AssertionError(
            failure.getMessage() + "\n" + world.history.summary(DETAILS), failure);
      };

  @BeforeEach
  final void openLog() {
    log.open();
  }

  @AfterEach
  final void closeLog() {
    log.close();
  }

  /** Starts the hosts a, b and c, and spawns both meshes with their controllers on a. */
  final void deploy(Spec pool, Spec shop) {
    world.start("a", "b", "c");
    world.spawn("a", pool);
    world.spawn("a", shop);
  }

  final void deploy(Spec pool) {
    deploy(pool, Spec.actors(SHOP));
  }

  final void succeeds(Command command) {
    assertThat(world.await(command).hasSucceeded()).as("%s", command).isTrue();
  }

  final void fails(Command command) {
    assertThat(world.await(command).hasFailed()).as("%s", command).isTrue();
  }

  final void shutDown(Host host) {
    faults.shutDown(host);
    world.await("the exit of " + host, () -> !host.jvm.isAlive());
  }

  final MeshState state(String mesh) {
    AsyncResult<MeshState> state = world.await(operator.state(mesh));
    assertThat(state.cause()).as("the failure to describe %s", mesh).isNull();
    return state.result();
  }

  final List<Instance> running(String mesh) {
    return world.instances.running(mesh);
  }

  final Instance instance(String mesh, int rank) {
    return world.instances.live(mesh, rank).get(0);
  }

  final FakeActor actor(int rank) {
    return world.actors().stream().filter(one -> one.instance.rank == rank).findAny().orElseThrow();
  }

  /** The hosts of the running instances, in rank order. */
  final List<String> hostsOf(String mesh) {
    return running(mesh).stream().map(instance -> instance.machine().name).toList();
  }

  /** The ranks that have ever had {@code version}. */
  final List<Integer> reachedBy(String mesh, Version version) {
    return world
        .instances
        .of(mesh)
        .filter(instance -> instance.version.equals(version))
        .map(instance -> instance.rank)
        .distinct()
        .toList();
  }

  /** From now on, counts the running ranks of {@code mesh} after each change. */
  final IntSummaryStatistics watchRunningRanks(String mesh) {
    IntSummaryStatistics counts = new IntSummaryStatistics();
    world.instances.watch(
        (changed, before) ->
            counts.accept((int) running(mesh).stream().map(one -> one.rank).distinct().count()));
    return counts;
  }

  /** Waits for convergence, and asserts that each of so many ranks runs once, in that version. */
  final void convergesOn(String mesh, int ranks, Version version) {
    Convergence.await(world);
    assertThat(world.instances.live(mesh))
        .as("the instances of %s", mesh)
        .allMatch(instance -> instance.isRunning() && instance.version.equals(version))
        .map(instance -> instance.rank)
        .containsExactlyElementsOf(IntStream.range(0, ranks).boxed().toList());
  }

  /** As {@link #convergesOn}, for procs in that version with one actor each. */
  final void poolConvergesOn(int ranks, Version version) {
    convergesOn(POOL, ranks, version);
    convergesOn(SHOP, ranks, V1);
  }
}
