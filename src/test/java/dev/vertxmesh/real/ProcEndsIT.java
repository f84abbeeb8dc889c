package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.awaitFailure;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.ELSEWHERE;
import static dev.vertxmesh.real.SharedCluster.HOSTS;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.LogReader;
import dev.vertxmesh.LogReader.LogFollowing;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.real.RealActors.Gated;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Each case ends a proc of its own; the last proc lives on. */
@DisplayName("how process exits are reported")
class ProcEndsIT {

  private static final int SURVIVOR = 7;
  private static final Duration LONG = RealCluster.GENEROUS.multipliedBy(10);

  private static final ReceivedEvents PROC_OWNER = new ReceivedEvents();
  private static final ReceivedEvents OWNER = new ReceivedEvents();
  private static final ReceivedEvents SUBSCRIBER = new ReceivedEvents();
  private static ProcMesh procs;
  private static ActorMesh actors;
  private static List<ProcRecord> processes;

  /** Four procs on each host, two actors on each; their subscriber is on another node. */
  @BeforeAll
  static void spawn() {
    procs =
        await(
            HOSTS.spawn(
                ProcSpec.named("mortals").perHost(Extent.of("procs", 4)).onFailure(PROC_OWNER)));
    processes = ProcessList.of(MESH, "mortals");
    actors =
        await(
            procs.spawn(
                ActorSpec.of("passengers", Obedient.class)
                    .perProc(Extent.of("actors", 2))
                    .onFailure(OWNER)));
    await(await(ELSEWHERE.findActors("passengers")).subscribe(SUBSCRIBER));
  }

  @AfterAll
  static void stop() {
    await(procs.stop("the test is over"));
    processes.forEach(proc -> ProcessList.awaitGone(proc.pid()));
  }

  @AfterEach
  void neighbourRuns() {
    assertThat(await(actors.ask(on(SURVIVOR), "who", LONG)).values()).allMatch(Answer::succeeded);
    assertThat(await(actors.states()).get(on(SURVIVOR).first())).isEqualTo(Status.RUNNING);
    assertThat(await(procs.states()).get(SURVIVOR)).isEqualTo(Status.RUNNING);
    assertThat(PROC_OWNER.ofRanks()).noneMatch(failure -> failure.concerns(Ranks.of(SURVIVOR)));
    for (ReceivedEvents heard : List.of(OWNER, SUBSCRIBER)) {
      assertThat(heard.ofRanks()).noneMatch(failure -> failure.concerns(on(SURVIVOR)));
    }
  }

  /** The actors on a proc. */
  private static Ranks on(int proc) {
    return Ranks.range(2 * proc, 2 * proc + 2);
  }

  /** All are told of the end of a proc and of its actors, and that it was this one. */
  private static void assertTold(
      int proc, Status status, Cause.DetectedBy learned, String... message) {
    SUBSCRIBER.awaitEnds(on(proc));
    OWNER.awaitEnds(on(proc));
    PROC_OWNER.awaitEnds(Ranks.of(proc));
    int first = on(proc).first();
    for (MeshEvent failure :
        List.of(
            SUBSCRIBER.end(first),
            SUBSCRIBER.end(first + 1),
            OWNER.end(first),
            PROC_OWNER.end(proc))) {
      assertThat(failure.status()).isEqualTo(status);
      assertThat(failure.cause().learned()).isEqualTo(learned);
      assertThat(failure.cause().message()).contains(message);
      assertThat(failure.subject().name()).contains(processes.get(proc).id());
    }
    assertThat(await(actors.states()).get(first)).isEqualTo(status);
    assertThat(await(procs.states()).get(proc)).isEqualTo(status);
  }

  private static void assertExited(int proc, int code, String message) {
    assertTold(proc, Status.FAILED, Cause.DetectedBy.PROCESS_EXIT, message);
    assertThat(SUBSCRIBER.end(on(proc).first()).cause().exit()).contains(new Exit(code));
  }

  @Test
  @DisplayName("System.exit(1) on an event loop: every actor of the proc failed, at once")
  void exit() {
    await(actors.cast(Ranks.of(on(0).first()), "exit"));

    assertExited(0, 1, "exited with non-zero code 1");
  }

  @Test
  @DisplayName(
      "SIGKILL of a proc fails its actors and pending asks, and its log stays"
          + " readable from another node")
  void sigkill() {
    int victim = on(1).first();
    LogReader log = await(ELSEWHERE.findActors("passengers")).logs(victim);
    List<String> followed = new CopyOnWriteArrayList<>();
    LogFollowing following = log.follow(LogStream.OUT, 100, followed::add);
    await(actors.cast(Ranks.of(victim), "speak"));
    String lastLine = "rank " + victim + " has spoken";
    eventually(() -> assertThat(followed).contains(lastLine));
    Future<ValueMesh<Answer>> pending = actors.ask(Ranks.of(victim), "silent", LONG);
    await(actors.ask(Ranks.of(victim), "who", LONG));

    ProcessList.kill(processes.get(1).pid());

    for (Answer answer : List.of(await(pending).get(0), ask(victim))) {
      assertThat(answer.succeeded()).isFalse();
      assertThat(answer.problem()).contains("killed by signal 9");
    }
    assertExited(1, 128 + 9, "killed by signal 9 (KILL)");
    await(following.ended());
    ProcRecord dead = processes.get(1);
    eventually(() -> assertThat(ProcessList.of(ELSEWHERE, "mortals")).doesNotContain(dead));
    assertThat(await(ELSEWHERE.logs(dead.id()).tail(LogStream.OUT, 100))).contains(lastLine);
    assertThat(await(log.tail(LogStream.OUT, 100))).contains(lastLine);
    Throwable unknown = awaitFailure(ELSEWHERE.logs("nobody").tail(LogStream.OUT, 1));
    assertThat(unknown).hasMessageContaining("nobody").hasMessageContaining("asked 2 hosts");
    assertThat(ErrorCode.of(unknown.getCause())).contains(ErrorCode.NOT_FOUND);
  }

  private static Answer ask(int rank) {
    return await(actors.ask(Ranks.of(rank, on(SURVIVOR).first()), "who", LONG)).get(0);
  }

  @Test
  @DisplayName("a JVM crash is reported with its crash report, also to later callers")
  void crash() {
    ProcRecord proc = processes.get(2);
    await(actors.cast(Ranks.of(on(2).first()), "crash"));

    SUBSCRIBER.awaitEnds(on(2));
    MeshEvent told = SUBSCRIBER.end(on(2).first());
    Cause cause = told.cause();
    assertThat(cause.message())
        .isEqualTo(
            "the process (pid %d on %s) was killed by signal 6 (ABRT), a crash of the JVM"
                .formatted(proc.pid(), proc.host()));
    ExitEvidence found = cause.postMortem().orElseThrow();
    assertThat(Path.of(found.crashReport().orElseThrow())).content().contains("putAddress");
    assertThat(found.startedAt()).isBefore(found.lastSeenAt().orElseThrow());
    assertThat(found.lastSeenAt().orElseThrow()).isBefore(found.endedAt().orElseThrow());
    assertThat(await(await(ELSEWHERE.findActors("passengers")).state()).failures()).contains(told);
    assertThat(await(procs.state()).failures())
        .extracting(failure -> failure.cause())
        .contains(cause);
  }

  @Test
  @DisplayName(
      "SIGSTOP of a proc times out its actors, and the cause explains the missing thread dump")
  void sigstop() {
    ProcessList.signal("STOP", processes.get(3).pid());

    assertTold(
        3,
        Status.TIMEOUT,
        Cause.DetectedBy.PING,
        "more than the 8000 ms allowed",
        "no thread dump: the process does not answer");
    ProcessList.awaitGone(processes.get(3).pid());
  }

  @Test
  @DisplayName(
      "stop-all: a spawn meanwhile is refused; exit code 0 if no actor failed, 1 otherwise")
  void stopAll() {
    RequestBarrier gate = RequestBarrier.at(VERTX, "a8.stop");
    Agent agent = new Agent(VERTX, processes.get(4).id());
    Agent other = new Agent(VERTX, processes.get(5).id());
    JsonObject config = new JsonObject().put(RealActors.STOP_GATE, gate.address());
    await(agent.spawn("slow-to-stop", 1, Gated.class, config, Duration.ZERO));
    agent.awaitStatus("slow-to-stop", 0, Status.RUNNING);
    agent.stopAll();
    gate.awaitWaiting(1);

    Throwable byMessage =
        awaitFailure(agent.spawn("too-late", 1, Obedient.class, new JsonObject(), Duration.ZERO));
    ProcMesh both = procs.at("hosts", 1).slice("procs", 0, 2);
    Throwable byFacade = awaitFailure(both.spawn(ActorSpec.of("also-late", Obedient.class)));

    String sentence = "takes no actors: it is stopping (asked to stop: the test says so)";
    assertThat(byMessage)
        .isInstanceOf(RequestRejectedException.class)
        .hasMessageContaining(sentence);
    assertThat(((RequestRejectedException) byMessage).refusal()).isEqualTo(ErrorCode.CONFLICT);
    assertThat(byFacade).hasMessageContaining("also-late").hasMessageContaining(sentence);
    other.awaitNothingOf("also-late");
    gate.open();

    await(actors.cast(Ranks.of(on(5).first()), "throw"));
    OWNER.awaitEnds(Ranks.of(on(5).first()));
    other.stopAll();
    PROC_OWNER.awaitEnds(Ranks.of(4, 5));
    assertThat(PROC_OWNER.end(4).cause().exit()).contains(new Exit(0));
    assertThat(PROC_OWNER.end(5).cause().exit()).contains(new Exit(1));
    assertThat(PROC_OWNER.end(4).status()).isEqualTo(Status.STOPPED);
  }

  @Test
  @DisplayName("a proc that cannot start: the spawn fails with rank, code and last output")
  void cannotStart() {
    ProcSpec spec = ProcSpec.named("broken").perHost(Extent.of("procs", 2)).jvmOptions("broken");

    assertThat(awaitFailure(HOSTS.spawn(spec)))
        .hasMessageContaining("mesh 'broken' did not come up")
        .hasMessageFindingMatch("rank [0-3] of broken")
        .hasMessageContaining("exited with non-zero code 1")
        .hasMessageContaining("Unrecognized VM option 'NoSuchOption'")
        .hasMessageContaining("Could not create the Java Virtual Machine");
    assertThat(ProcessList.of(MESH, "broken")).isEmpty();
  }
}
