package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.GetStates.Renewal;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.AsyncResult;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What controllers rely on in a proc agent. The simulated and the real one pass the same cases. */
public abstract class AgentContract {

  protected static final String MESH = "scores";

  /** The agent belongs to this rank of this proc mesh, in this incarnation and epoch. */
  protected static final String PROC_MESH = "workers";

  protected static final int PROC_RANK = 1;
  protected static final long PROC_INCARNATION = 3;
  protected static final long PROC_EPOCH = 5;

  private static final long EPOCH = 7;
  private static final Ranks BOTH = Ranks.range(0, 2);
  private static final Duration DEADLINE = ofSeconds(30);

  /** Sends a request to the agent, and returns its completed answer. */
  protected abstract <R> AsyncResult<R> ask(Action action, Object request, Class<R> reply);

  protected abstract void await(BooleanSupplier condition);

  /** What the controller of {@link #MESH} has received. */
  protected abstract List<StateReport> reports();

  protected abstract String actorType(boolean starts);

  /** The exit code, once the agent has decided to exit. */
  protected abstract Optional<Integer> exitCode();

  @Test
  void reportsUnknownMeshesAsSuch() {
    assertThat(states(MESH).known()).isFalse();
    StreamStates stream = new StreamStates(MESH, Addresses.controller(MESH));
    assertThat(ask(Action.STREAM_STATES, stream, StateReport.class).result().known()).isFalse();
  }

  @Test
  void reportsItselfAsARankOfItsProcMesh() {
    assertThat(states(PROC_MESH).states())
        .containsExactly(
            new RankReport(
                Ranks.of(PROC_RANK), ResourceState.of(Status.RUNNING, PROC_INCARNATION, 1)));
  }

  @Test
  void startsActorsOnceAndReportsThem() {
    run(1);
    assertThat(send(Action.SPAWN_ACTORS, spawn(1, true))).isEmpty();

    assertThat(states(MESH).epoch()).contains(EPOCH);
    assertThat(states(MESH).states())
        .containsExactly(new RankReport(BOTH, ResourceState.of(Status.RUNNING, 1, 2)));
    StreamStates stream = new StreamStates(MESH, Addresses.controller(MESH));
    assertThat(ask(Action.STREAM_STATES, stream, StateReport.class).result())
        .isEqualTo(states(MESH));
  }

  @Test
  void reportsAFailedStart() {
    assertThat(send(Action.SPAWN_ACTORS, spawn(1, false))).isEmpty();

    assertThat(awaitReport(0, 1, Status.FAILED).event().orElseThrow().cause().learned())
        .isEqualTo(DetectedBy.START);
  }

  @Test
  void startsALaterIncarnationOnlyAfterTheEarlierHasStopped() {
    run(1);
    assertThat(send(Action.SPAWN_ACTORS, spawn(2, true))).contains(ErrorCode.CONFLICT);

    send(Action.STOP_ACTORS, stop(BOTH, 1));
    BOTH.stream().forEach(rank -> awaitReport(rank, 1, Status.STOPPED));
    run(2);

    assertThat(send(Action.SPAWN_ACTORS, spawn(1, true))).isEmpty();
    assertThat(state(0).incarnation()).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"STOP_ACTORS", "KILL_ACTORS"})
  void stopsOnlyTheNamedRanksAndIncarnation(Action action) {
    run(2);

    assertThat(send(action, stop(Ranks.of(1), 1))).isEmpty();
    assertThat(send(action, stop(Ranks.of(0), 2))).isEmpty();

    assertThat(awaitReport(0, 2, Status.STOPPED).event().orElseThrow().cause().learned())
        .isEqualTo(DetectedBy.REQUEST);
    assertThat(state(1).status()).isEqualTo(Status.RUNNING);
    GetStates others = new GetStates(MESH, Optional.empty(), Optional.of(Ranks.of(0)));
    assertThat(ask(Action.GET_STATES, others, StateReport.class).result().states())
        .map(RankReport::ranks)
        .containsExactly(Ranks.of(1));
  }

  @Test
  void replacesActorsOnceTheirSuccessorsRun() {
    run(1);

    assertThat(send(Action.REPLACE_ACTORS, spawn(2, true))).isEmpty();

    assertThat(state(0)).isEqualTo(ResourceState.of(Status.RUNNING, 2, 2));
    assertThat(awaitReport(1, 2, Status.RUNNING).event()).isEmpty();
    assertThat(reported(0)).noneMatch(state -> state.status().isTerminating());
  }

  @Test
  void keepsThePredecessorsIfAReplacementFails() {
    run(1);

    assertThat(send(Action.REPLACE_ACTORS, spawn(3, false))).contains(ErrorCode.FAILED);
    assertThat(send(Action.REPLACE_ACTORS, spawn(3, false))).contains(ErrorCode.FAILED);
    assertThat(send(Action.REPLACE_ACTORS, spawn(2, true))).contains(ErrorCode.CONFLICT);

    assertThat(state(0)).isEqualTo(ResourceState.of(Status.RUNNING, 1, 2));
  }

  @Test
  void rejectsEarlierEpochsAndUnknownActions() {
    run(1);

    assertThat(send(Action.STOP_ACTORS, new StopRanks(MESH, EPOCH - 1, BOTH, "late", DEADLINE)))
        .contains(ErrorCode.STALE_EPOCH);
    assertThat(send(Action.GET_STATES, renewal(PROC_MESH, PROC_EPOCH - 1, DEADLINE)))
        .contains(ErrorCode.STALE_EPOCH);
    assertThat(send(Action.RETIRE, new MeshQuery(MESH))).contains(ErrorCode.BAD_REQUEST);
  }

  @Test
  void stopsActorsWhoseLeaseExpires() {
    run(1);

    send(Action.GET_STATES, renewal(MESH, EPOCH, ofMillis(200)));

    assertThat(awaitReport(0, 1, Status.STOPPED).event().orElseThrow().cause().learned())
        .isEqualTo(DetectedBy.LEASE);
    assertThat(exitCode()).isEmpty();
  }

  @Test
  void refusesAControllerWhoseActorsALaterEpochHasStopped() {
    run(1);
    Ranks all = Ranks.range(0, Integer.MAX_VALUE);

    send(Action.STOP_ACTORS, new StopRanks(MESH, EPOCH + 1, all, "spawned again", DEADLINE));
    await(() -> states(MESH).isVacant());

    assertThat(send(Action.SPAWN_ACTORS, spawn(2, true))).contains(ErrorCode.STALE_EPOCH);
    assertThat(send(Action.GET_STATES, renewal(MESH, EPOCH, DEADLINE)))
        .contains(ErrorCode.STALE_EPOCH);
  }

  @Test
  void exitsWithoutReportsWhenItsOwnLeaseExpires() {
    run(1);

    send(Action.GET_STATES, renewal(PROC_MESH, PROC_EPOCH, ofMillis(200)));
    await(() -> exitCode().isPresent());

    assertThat(exitCode()).contains(1);
    assertThat(reported(0)).noneMatch(state -> state.status().isTerminating());
  }

  @Test
  void stopsAllActorsAndExits() {
    run(1);

    assertThat(send(Action.STOP_ALL, new StopAll("enough", DEADLINE))).isEmpty();
    await(() -> exitCode().isPresent());

    assertThat(exitCode()).contains(0);
    assertThat(reported(1)).last().matches(state -> state.status() == Status.STOPPED);
  }

  @Test
  void describesTheTrafficOfEachMesh() {
    run(1);

    assertThat(
            ask(Action.DESCRIBE_PROC, new DescribeProc(false), ProcState.class).result().traffic())
        .singleElement()
        .matches(traffic -> traffic.mesh().equals(MESH) && traffic.failures() == 0);
  }

  private void run(long incarnation) {
    assertThat(send(Action.SPAWN_ACTORS, spawn(incarnation, true))).isEmpty();
    BOTH.stream().forEach(rank -> awaitReport(rank, incarnation, Status.RUNNING));
  }

  /** Returns the rejection, if there is one. */
  private Optional<ErrorCode> send(Action action, Object request) {
    Class<?> reply = action == Action.GET_STATES ? StateReport.class : Ack.class;
    return Optional.ofNullable(ask(action, request, reply).cause())
        .map(failure -> ErrorCode.of(failure).orElseThrow(() -> new AssertionError(failure)));
  }

  private SpawnActors spawn(long incarnation, boolean starts) {
    return new SpawnActors(
        MESH,
        EPOCH,
        Addresses.controller(MESH),
        Duration.ZERO,
        Extent.of("actors", 2),
        BOTH,
        incarnation,
        actorType(starts),
        new JsonObject(),
        SpawnActors.Threading.EVENT_LOOP,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static StopRanks stop(Ranks ranks, long incarnation) {
    return new StopRanks(
        MESH, EPOCH, ranks, "enough", DEADLINE, Optional.of(incarnation), Optional.empty());
  }

  private static GetStates renewal(String mesh, long epoch, Duration lease) {
    return new GetStates(mesh, Optional.of(new Renewal(epoch, lease)));
  }

  private StateReport states(String mesh) {
    return ask(Action.GET_STATES, new GetStates(mesh, Optional.empty()), StateReport.class)
        .result();
  }

  private ResourceState state(int rank) {
    return statesOf(rank, states(MESH)).findFirst().orElseThrow();
  }

  private List<ResourceState> reported(int rank) {
    return reports().stream().flatMap(report -> statesOf(rank, report)).toList();
  }

  private static Stream<ResourceState> statesOf(int rank, StateReport report) {
    return report.states().stream()
        .filter(one -> one.ranks().contains(rank))
        .map(RankReport::state);
  }

  private ResourceState awaitReport(int rank, long incarnation, Status status) {
    Supplier<Optional<ResourceState>> found =
        () ->
            reported(rank).stream()
                .filter(state -> state.incarnation() == incarnation && state.status() == status)
                .findFirst();
    await(() -> found.get().isPresent());
    return found.get().orElseThrow();
  }
}
