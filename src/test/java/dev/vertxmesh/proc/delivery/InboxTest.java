package dev.vertxmesh.proc.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.proc.Blocking;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.proc.TestActors.Obedient;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.AskReply.Refused;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class InboxTest {

  private static final Ranks FIRST = Ranks.of(2);
  private static final Ranks OTHER = Ranks.of(3);
  private static final Refused BUSY =
      new Refused(
          FIRST,
          ErrorCode.UNAVAILABLE.code(),
          "rank 2 of scores is busy: 3 messages are already queued",
          FailureKind.BUSY,
          false);

  private final ProcBench bench = ProcBench.foreign();

  @AfterEach
  void close() {
    Blocking.letGo();
    bench.close();
  }

  @Test
  @DisplayName("A full inbox refuses messages at once, until the actor has caught up")
  void casts() {
    bench.running(limited(ProcBench.spawn(Blocking.class, 2)));
    Blocking.hold();
    cast(FIRST, "message");
    Awaitility.await().until(Blocking::isHolding);
    for (int waiting = 0; waiting < 3; waiting++) {
      assertThat(cast(FIRST, "work").accepted()).isEqualTo(FIRST);
    }
    assertThat(cast(FIRST, "work").refused()).containsExactly(BUSY);
    assertThat(ask(FIRST).refused()).containsExactly(BUSY);
    assertThat(cast(FIRST.union(OTHER), "stop").accepted()).isEqualTo(OTHER);
    Blocking.letGo();
    Awaitility.await().until(() -> cast(FIRST, "stop").accepted().equals(FIRST));
  }

  @Test
  @DisplayName("Asks that an actor has begun but not answered are limited too")
  void asks() {
    bench.running(limited(ProcBench.spawn(Obedient.class, 2)));
    for (int open = 0; open < 3; open++) {
      bench.request(Action.ASK, FIRST, "silent", ProcBench.PATIENCE);
    }
    assertThat(ask(FIRST).refused()).containsExactly(BUSY);
    assertThat(ask(OTHER).replies()).hasSize(1);
  }

  @Test
  @DisplayName("A terminated actor leaves no queued messages")
  void ended() {
    bench.running(limited(ProcBench.spawn(Blocking.class, 2)));
    Blocking.hold();
    cast(FIRST, "message");
    Awaitility.await().until(Blocking::isHolding);
    cast(FIRST, "work");
    bench.kill(FIRST);
    Blocking.letGo();
    Awaitility.await().until(() -> InboxBudget.of(bench.vertx).waiting() == 0);
  }

  private CastReply cast(Ranks ranks, String body) {
    return bench.deliver(Action.CAST, ranks, body, CastReply.class, ProcBench.PATIENCE);
  }

  private AskReply ask(Ranks ranks) {
    return bench.deliver(Action.ASK, ranks, "hello", AskReply.class, ProcBench.PATIENCE);
  }

  private static SpawnActors limited(SpawnActors spawn) {
    return new SpawnActors(
        spawn.mesh(),
        spawn.epoch(),
        spawn.controller(),
        spawn.lease(),
        spawn.extent(),
        spawn.ranks(),
        spawn.incarnation(),
        spawn.type(),
        spawn.config(),
        spawn.threading(),
        spawn.onEscape(),
        Optional.of(3),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
