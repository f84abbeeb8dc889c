package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.CLUSTER;
import static dev.vertxmesh.real.SharedCluster.ELSEWHERE;
import static dev.vertxmesh.real.SharedCluster.HOSTS;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.PROCS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.HostMesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("restarts of actors, procs, and what ran on a lost host")
class RestartIT {

  private static final Duration LONG = RealCluster.GENEROUS;

  /** The back-off is forgotten soon, so that a test can fail the same rank again and again. */
  private static final Restart OFTEN = Restart.onFailure().atMost(20, Duration.ofMillis(200));

  /** Each failure is forgotten before the next one. */
  private static final Restart AT_ONCE = Restart.onFailure().atMost(5, Duration.ofMillis(1));

  private static final int ROUNDS = 200;
  private static final int THROWS = 50;
  private static final int KILLS = 3;

  /** Further failures in one second would have no event of their own. */
  private static final int THROWS_PER_MESH = 10;

  @TempDir private Path directory;

  /** Writes its fencing token into a file of its rank, again and again for as long as it runs. */
  public static final class Chronicler extends Obedient {

    private static final long INTERVAL_MS = 20;

    @Override
    public Future<?> start() throws Exception {
      vertx.setPeriodic(INTERVAL_MS, tick -> write());
      return super.start();
    }

    private void write() {
      MeshContext mesh = MeshContext.of(context);
      Path file = Path.of(config().getString("directory"), "rank-" + mesh.rank());
      try {
        Files.writeString(
            file,
            mesh.incarnation() + System.lineSeparator(),
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
      } catch (IOException unwritable) {
        throw new IllegalStateException(unwritable);
      }
    }
  }

  private static long pid(Answer answer) {
    return ((JsonObject) answer.orThrow()).getLong("pid");
  }

  @Test
  @DisplayName("a proc is killed: it runs again, its actors too, and an ask waits for them")
  void proc() {
    ProcMesh procs =
        await(
            HOSTS.spawn(
                ProcSpec.named("phoenix")
                    .perHost(Extent.of("procs", 1))
                    .restart(Restart.onFailure())));
    ReceivedEvents subscriber = new ReceivedEvents();
    ActorMesh actors =
        await(
            procs.spawn(
                ActorSpec.of("feathers", Obedient.class)
                    .perProc(Extent.of("actors", 500))
                    .restart(Restart.onFailure())));
    await(actors.subscribe(subscriber));
    long before = pid(await(actors.ask(Ranks.of(7), "who", LONG)).get(0));
    long neighbour = pid(await(actors.ask(Ranks.of(700), "who", LONG)).get(0));

    ProcessList.kill(before);
    subscriber.await(Kind.RESTARTING);

    // The first ask may come a moment before this node knows that they restart.
    eventually(
        () -> {
          Answer again = await(actors.ask(Ranks.of(7), "who", LONG)).get(0);
          assertThat(again.succeeded()).as("%s", again).isTrue();
          assertThat(pid(again)).isNotEqualTo(before);
        });
    assertThat(pid(await(actors.ask(Ranks.of(700), "who", LONG)).get(0))).isEqualTo(neighbour);
    subscriber.await(Kind.RESTARTED);
    assertThat(subscriber.ofRanks())
        .extracting(MeshEvent::kind)
        .containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
    assertThat(await(actors.states()).values()).containsOnly(Status.RUNNING);
    ActorMesh elsewhere = await(ELSEWHERE.findActors("feathers"));
    assertThat(await(elsewhere.cast("silent")).isComplete()).isTrue();
    await(procs.stop("the test is over"));
    assertThat(ProcessList.of(MESH, "phoenix")).isEmpty();
  }

  @Test
  @DisplayName("an ask whose handler throws gets that exception at once, the next ask its answer")
  void exception() {
    ActorMesh actors =
        await(PROCS.spawn(ActorSpec.of("moody", Obedient.class).restart(Restart.onFailure())));
    Answer thrown = await(actors.ask(Ranks.of(1), "throw", LONG)).get(0);
    assertThat(thrown.cause()).isPresent();
    assertThat(thrown.problem()).contains("java.lang.IllegalStateException: rank 1 is upset");
    assertThat(await(actors.ask(Ranks.of(1), "who", LONG)).get(0).succeeded()).isTrue();
    await(actors.stop("the test is over"));
  }

  @Test
  @DisplayName("a non-fatal exception is returned to the caller, and reported to subscribers")
  void survived() {
    ActorMesh actors =
        await(PROCS.spawn(ActorSpec.of("stoic", Obedient.class).onEscape(EscapeAction.REPORT)));
    ReceivedEvents subscriber = new ReceivedEvents();
    await(actors.subscribe(subscriber));
    assertThat(await(actors.ask(Ranks.of(1), "throw", LONG)).get(0).problem())
        .isEqualTo("java.lang.IllegalStateException: rank 1 is upset");
    subscriber.await(Kind.THREW, Ranks.of(1));
    JsonObject same = (JsonObject) await(actors.ask(Ranks.of(1), "who", LONG)).get(0).orThrow();
    assertThat(same.getInteger("heard")).as("it goes on").isEqualTo(2);
    await(actors.stop("the test is over"));
  }

  @Test
  @DisplayName("an ask sent on a rank's termination event is answered by its next incarnation")
  void askAtTheEnd() {
    ProcMesh procs =
        await(HOSTS.spawn(ProcSpec.named("ashes").restart(Restart.onFailure().forever())));
    for (int thrown = THROWS_PER_MESH; thrown <= THROWS; thrown += THROWS_PER_MESH) {
      ActorSpec spec = ActorSpec.of("sparks-" + thrown, Obedient.class).restart(AT_ONCE);
      askAtEachEnd(await(procs.spawn(spec)), thrown == THROWS ? KILLS : 0);
    }
    await(procs.stop("the test is over"));
  }

  private static void askAtEachEnd(ActorMesh actors, int kills) {
    List<Future<Answer>> asked = new CopyOnWriteArrayList<>();
    await(
        actors.subscribe(
            event -> {
              if (event.isFailure()) {
                asked.add(actors.ask(event.ranks(), "who", LONG).map(answers -> answers.get(0)));
              }
            }));
    for (int round = 1; round <= THROWS_PER_MESH + kills; round++) {
      int ends = round;
      if (round <= THROWS_PER_MESH) {
        await(actors.cast(Ranks.of(0), "throw"));
      } else {
        ProcessList.kill(pid(await(actors.ask(Ranks.of(0), "who", LONG)).get(0)));
      }
      Awaitility.await()
          .atMost(LONG)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> asked.size() == ends && asked.get(ends - 1).isComplete());
    }
    assertThat(asked).allSatisfy(answer -> assertThat(await(answer).problem()).isEmpty());
  }

  @Test
  @DisplayName(
      "the procs of a frozen host restart elsewhere, and the old ones exit when it resumes")
  @Tag("full")
  void host() {
    Map<String, String> settings = new HashMap<>(CLUSTER.settings());
    settings.remove("mesh.cluster.members");
    settings.put("mesh.host.name", "frozen");
    settings.put("mesh.host.directory", directory.resolve("frozen").toString());
    try (TestJvm host =
        TestJvm.host(directory, settings, Map.of(), CLUSTER.hosts().members()).awaitUp()) {
      HostMesh hosts = await(MESH.hosts("host-1", "frozen"));
      ProcMesh procs =
          await(
              hosts.spawn(
                  ProcSpec.named("refugees")
                      .lease(Duration.ofSeconds(12))
                      .restart(Restart.onFailure())));
      ActorMesh actors =
          await(procs.spawn(ActorSpec.of("luggage", Obedient.class).restart(Restart.onFailure())));
      ReceivedEvents subscriber = new ReceivedEvents();
      await(actors.subscribe(subscriber));
      List<Long> machine =
          List.of(host.pid(), pid(await(actors.ask(Ranks.of(1), "who", LONG)).get(0)));

      long successor;
      machine.forEach(pid -> ProcessList.signal("STOP", pid));
      try {
        subscriber.await(Kind.RESTARTED, Ranks.of(1));
        successor = pid(await(actors.ask(Ranks.of(1), "who", LONG)).get(0));
      } finally {
        machine.forEach(pid -> ProcessList.signal("CONT", pid));
      }

      ProcessList.awaitGone(machine.get(1));
      assertThat(pid(await(actors.ask(Ranks.of(1), "who", LONG)).get(0))).isEqualTo(successor);
      eventually(
          () ->
              assertThat(ProcessList.of(MESH, "refugees"))
                  .extracting(ProcRecord::host)
                  .containsExactly("host-1", "host-1"));
      assertThat(subscriber.ofRanks())
          .extracting(MeshEvent::kind)
          .containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
      await(procs.stop("the test is over"));
    }
  }

  @Test
  @Tag("endurance")
  @DisplayName("200 random kills: after each the mesh recovers fully, and no rank ever ran twice")
  void randomKills() throws IOException {
    Random random = new Random();
    ProcMesh procs =
        await(HOSTS.spawn(ProcSpec.named("cats").perHost(Extent.of("procs", 2)).restart(OFTEN)));
    ActorMesh actors =
        await(
            procs.spawn(
                ActorSpec.of("lives", Chronicler.class)
                    .perProc(Extent.of("actors", 3))
                    .config(new JsonObject().put("directory", directory.toString()))
                    .restart(OFTEN)));
    for (int round = 0; round < ROUNDS; round++) {
      int rank = random.nextInt(actors.ranks());
      switch (random.nextInt(3)) {
        case 0 -> await(actors.cast(Ranks.of(rank), "throw"));
        case 1 -> await(actors.cast(Ranks.of(rank), "exit"));
        default -> ProcessList.kill(pid(await(actors.ask(Ranks.of(rank), "who", LONG)).get(0)));
      }
      eventually(
          () -> {
            assertThat(await(actors.states()).values()).containsOnly(Status.RUNNING);
            assertThat(await(actors.ask("who", LONG)).values()).allMatch(Answer::succeeded);
          });
    }
    await(procs.stop("the test is over"));
    for (int rank = 0; rank < actors.ranks(); rank++) {
      List<Long> tokens =
          Files.readAllLines(directory.resolve("rank-" + rank)).stream()
              .map(Long::valueOf)
              .toList();
      assertThat(tokens).as("rank " + rank).isSorted();
    }
  }
}
