package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class GracefulStopTest {

  private static final String FINISH = "test.finish";
  private static final List<String> LIFE = new CopyOnWriteArrayList<>();
  private static final Duration LONG = Duration.ofMinutes(2);

  /** Three quarters of it for answers; in the last second a verticle stops, however busy it is. */
  private static final Duration SHORT = Duration.ofSeconds(4);

  private ProcBench bench = ProcBench.worker(Duration.ZERO);

  @BeforeEach
  void forget() {
    LIFE.clear();
  }

  @AfterEach
  void close() {
    bench.close();
  }

  @Test
  @DisplayName("a stopping actor answers its pending asks, refuses new ones, and then stops")
  void answersFirst() {
    bench.running(ProcBench.spawn(Thorough.class, 2));
    CompletableFuture<AskReply> pending = asking(Ranks.of(2), LONG);
    bench.stop(Ranks.range(2, 4), LONG);
    bench.awaitStatus(3, Status.STOPPED);
    assertThat(bench.state(2).status()).isEqualTo(Status.STOPPING);

    AskReply.Refused refusal =
        new AskReply.Refused(
            Ranks.of(2), 409, "rank 2 of scores is stopping", FailureKind.RANK_DOWN, false);
    assertThat(ask(Ranks.of(2), "more", LONG).refused()).containsExactly(refusal);
    CastReply cast = cast(Ranks.range(2, 4), "more");
    assertThat(cast.refused()).containsExactly(refusal);
    assertThat(cast.accepted()).isEqualTo(Ranks.none());
    assertThat(cast.ended()).extracting(MeshEvent::ranks).containsExactly(Ranks.of(3));

    bench.vertx.eventBus().publish(FINISH, "now");
    assertThat(pending.join().replies()).containsExactly(AskReply.Reply.of(2, "finished"));
    bench.awaitStatus(2, Status.STOPPED);
    assertThat(LIFE).containsExactly("2 takes work", "3 stops", "2 finished", "2 stops");
  }

  @Test
  @DisplayName("an actor stops without answering once three quarters of the deadline have passed")
  void limited() {
    bench.running(ProcBench.spawn(Thorough.class, 1));
    CompletableFuture<AskReply> pending = asking(Ranks.of(1), LONG);
    bench.stop(Ranks.of(1), SHORT);
    bench.awaitStatus(1, Status.STOPPED);
    assertThat(pending.join().ended())
        .singleElement()
        .satisfies(end -> assertThat(end.status()).isEqualTo(Status.STOPPED));
    assertThat(LIFE).containsExactly("1 takes work", "1 stops");
  }

  @Test
  @DisplayName("a second stop with a shorter deadline shortens the wait for answers")
  void shorter() {
    bench.running(ProcBench.spawn(Thorough.class, 1));
    CompletableFuture<AskReply> pending = asking(Ranks.of(1), LONG);
    bench.stop(Ranks.of(1), LONG);
    assertThat(bench.state(1).status()).isEqualTo(Status.STOPPING);
    bench.stop(Ranks.of(1), SHORT);
    assertThat(pending.join().ended()).hasSize(1);
    assertThat(bench.awaitStatus(1, Status.STOPPED).event()).isPresent();
  }

  @Test
  @DisplayName(
      "an actor that blocks its event loop is abandoned at the deadline, and its ask fails")
  void blocked() {
    String type = Blocking.class.getName();
    bench.running(ProcBench.spawn(type, 1, Threading.WORKER, Duration.ZERO));
    Blocking.hold();
    try {
      CompletableFuture<AskReply> pending =
          CompletableFuture.supplyAsync(() -> ask(Ranks.of(1), "message", LONG));
      Awaitility.await().atMost(ProcBench.PATIENCE).until(Blocking::isHolding);
      bench.stop(Ranks.of(1), Duration.ofMillis(400));
      assertThat(bench.awaitStatus(1, Status.TIMEOUT).event()).isPresent();
      assertThat(pending.join().ended())
          .singleElement()
          .satisfies(end -> assertThat(end.status()).isEqualTo(Status.TIMEOUT));
    } finally {
      Blocking.letGo();
    }
  }

  @Test
  @DisplayName("a stopping proc exits once its actors' answers have been received")
  void wholeProc() {
    bench.running(ProcBench.spawn(Thorough.class, 1));
    Future<Message<Object>> pending = bench.request(Action.ASK, Ranks.of(1), "work", LONG);
    Awaitility.await().until(() -> LIFE.contains("1 takes work"));
    ProcBench.get(bench.ask(Action.STOP_ALL, new StopAll("over", LONG), Ack.class));
    bench.vertx.eventBus().publish(FINISH, "now");
    Message<Object> answer = ProcBench.get(pending);
    bench.awaitStatus(1, Status.STOPPED);
    assertThat(answer.replyAddress()).as("where it is confirmed").isNotNull();
    assertThat(bench.agent.ended().isComplete()).isFalse();
    answer.reply(null);
    assertThat(ProcBench.get(bench.agent.ended())).isZero();
  }

  @Test
  @DisplayName("an unconfirmed answer delays the exit only until the notice timeout")
  void unconfirmed() {
    bench.close();
    bench = ProcBench.worker(Duration.ZERO, Map.of("mesh.notice.timeout", "50ms"));
    bench.running(ProcBench.spawn(Thorough.class, 1));
    Future<Message<Object>> pending = bench.request(Action.ASK, Ranks.of(1), "work", LONG);
    Awaitility.await().until(() -> LIFE.contains("1 takes work"));
    ProcBench.get(bench.ask(Action.STOP_ALL, new StopAll("over", LONG), Ack.class));
    bench.vertx.eventBus().publish(FINISH, "now");
    assertThat(ProcBench.get(bench.agent.ended())).isZero();
    assertThat(ProcBench.get(pending).replyAddress()).isNotNull();
  }

  /** An ask that has reached its actors. */
  private CompletableFuture<AskReply> asking(Ranks ranks, Duration timeout) {
    CompletableFuture<AskReply> reply =
        CompletableFuture.supplyAsync(() -> ask(ranks, "work", timeout));
    Awaitility.await().atMost(ProcBench.PATIENCE).until(() -> LIFE.contains(ranks + " takes work"));
    return reply;
  }

  private AskReply ask(Ranks ranks, String body, Duration timeout) {
    return bench.deliver(Action.ASK, ranks, body, AskReply.class, timeout);
  }

  private CastReply cast(Ranks ranks, String body) {
    return bench.deliver(Action.CAST, ranks, body, CastReply.class, ProcBench.PATIENCE);
  }

  /** Finishes its work when it is told to, and not before. */
  public static class Thorough extends VerticleBase {

    private int rank;

    @Override
    public Future<?> start() {
      MeshContext mesh = MeshContext.of(context);
      rank = mesh.rank();
      return vertx.eventBus().localConsumer(mesh.inbox(), this::take).completion();
    }

    private void take(Message<Object> message) {
      vertx
          .eventBus()
          .localConsumer(
              FINISH,
              now -> {
                LIFE.add(rank + " finished");
                message.reply("finished");
              });
      // The tests publish once they see this, so the consumer must exist by then.
      LIFE.add(rank + " takes " + message.body());
    }

    @Override
    public Future<?> stop() {
      LIFE.add(rank + " stops");
      return Future.succeededFuture();
    }
  }
}
