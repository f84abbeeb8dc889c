package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.ELSEWHERE;
import static dev.vertxmesh.real.SharedCluster.HOSTS;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.real.RealActors.Obedient;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("an actor blocks its event loop for longer than the hang timeout")
class HangIT {

  /** The event loops that carry actors: all but that of the proc's agent. */
  private static final int LOOPS = 2 * Runtime.getRuntime().availableProcessors() - 1;

  private static final int ACTORS = 3 * LOOPS;

  private static ProcMesh procs;

  private final ReceivedEvents procSubscriber = new ReceivedEvents();
  private final ReceivedEvents owner = new ReceivedEvents();
  private final ReceivedEvents subscriber = new ReceivedEvents();

  /** The first is for the loop that blocks, the second for all loops. */
  @BeforeAll
  static void spawnProcs() {
    procs = await(HOSTS.spawn(spec("hung")));
  }

  private static ProcSpec spec(String name) {
    return ProcSpec.named(name)
        .setting("mesh.hang-timeout", "2s")
        .setting("mesh.process.exit-timeout", "1s")
        .setting("mesh.actor.stop-timeout", "1s");
  }

  @AfterAll
  static void killProcs() {
    ProcessList.of(MESH, procs.name()).forEach(proc -> ProcessList.kill(proc.pid()));
    await(procs.stop("the test is over"));
  }

  private ActorMesh spawnActors(String name, ProcMesh on) {
    ActorMesh actors =
        await(
            on.spawn(
                ActorSpec.of(name, Obedient.class)
                    .perProc(Extent.of("actors", ACTORS))
                    .config(new JsonObject().put(RealActors.LOOPS, LOOPS))
                    .onFailure(owner)));
    await(await(ELSEWHERE.findActors(name)).subscribe(subscriber));
    await(on.subscribe(procSubscriber));
    return actors;
  }

  /** The ranks on each event loop. */
  private static Map<String, Ranks> loops(ActorMesh actors) {
    Map<String, Ranks> loops = new TreeMap<>();
    for (Answer answer : await(actors.ask("who")).values()) {
      JsonObject who = (JsonObject) answer.orThrow();
      loops.merge(who.getString("thread"), Ranks.of(who.getInteger("rank")), Ranks::union);
    }
    return loops;
  }

  private static void cast(ActorMesh actors, int rank, String word) {
    actors.at("actors", rank).cast(word);
  }

  private static void assertDump(MeshEvent failure) {
    Cause cause = failure.cause();
    assertThat(failure.status()).isEqualTo(Status.TIMEOUT);
    assertThat(cause.learned()).isEqualTo(Cause.DetectedBy.PING);
    assertThat(cause.message()).contains("for more than 2000 ms");
    assertThat(cause.thrown().orElseThrow().stack())
        .anyMatch(frame -> frame.contains(Obedient.class.getName()));
  }

  @Test
  @DisplayName("a blocking actor times out with its stack, and the others on its loop are held up")
  void blockedLoop() {
    ActorMesh actors = spawnActors("blocked", procs.at("hosts", 0));
    Map<String, Ranks> loops = loops(actors);
    String loop = loops.keySet().iterator().next();
    int guilty = loops.get(loop).first();

    cast(actors, guilty, "block");

    subscriber.await(Kind.FAILED, Ranks.of(guilty));
    subscriber.await(Kind.STALLED, loops.get(loop).minus(Ranks.of(guilty)));
    owner.await(Kind.FAILED, Ranks.of(guilty));
    assertDump(subscriber.end(guilty));
    assertDump(owner.end(guilty));
    MeshEvent warning = subscriber.of(Kind.STALLED).get(0);
    assertThat(warning.cause().message())
        .contains("blocked by rank " + guilty + " of " + actors.name());
    assertThat(owner.of(Kind.STALLED)).isEmpty();
    assertThat(subscriber.of(Kind.ANSWERS_AGAIN)).isEmpty();
    assertThat(procSubscriber.ofRanks()).isEmpty();
    assertThat(await(procs.states()).values()).containsOnly(Status.RUNNING);
  }

  @Test
  @DisplayName("a hang is reported even when every event loop that carries actors is blocked")
  void everyLoopBlocked() {
    ActorMesh actors = spawnActors("all-blocked", procs.at("hosts", 1));
    Map<String, Ranks> loops = loops(actors);
    assertThat(loops).hasSize(LOOPS);
    Ranks guilty = Ranks.none();
    for (Ranks loop : loops.values()) {
      guilty = guilty.union(Ranks.of(loop.first()));
    }

    guilty.stream().forEach(rank -> cast(actors, rank, "block-all"));

    subscriber.await(Kind.FAILED, guilty);
    subscriber.await(Kind.STALLED, Ranks.range(0, ACTORS).minus(guilty));
    guilty.stream().forEach(rank -> assertDump(subscriber.end(rank)));
    owner.await(Kind.FAILED, guilty);
    assertThat(procSubscriber.ofRanks()).isEmpty();
    assertThat(await(procs.states()).values()).containsOnly(Status.RUNNING);
  }

  @Test
  @DisplayName("with hang-action = end-proc, the proc is killed and that is reported")
  void endProc() {
    ProcSpec spec = spec("ended-if-hung").setting("mesh.hang-action", "end-proc");
    ProcMesh ended = await(await(MESH.hosts("host-1")).spawn(spec));
    ActorMesh actors = spawnActors("enders", ended);

    cast(actors, 1, "block");

    subscriber.await(Kind.FAILED, Ranks.range(0, ACTORS));
    procSubscriber.await(Kind.FAILED, Ranks.of(0));
    assertDump(subscriber.end(1));
    for (MeshEvent failure : new MeshEvent[] {subscriber.end(0), procSubscriber.end(0)}) {
      assertThat(failure.status()).isEqualTo(Status.TIMEOUT);
      assertThat(failure.cause().message())
          .contains("is blocked for more than 2000 ms by " + actors.name() + "[1]")
          .contains("the process is terminated, because mesh.hang-action = end-proc");
    }
    eventually(() -> assertThat(ProcessList.of(MESH, ended.name())).isEmpty());
  }
}
