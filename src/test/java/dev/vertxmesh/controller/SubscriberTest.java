package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import dev.vertxmesh.protocol.ControllerMessages.ReplayQuery;
import dev.vertxmesh.protocol.ControllerMessages.SubscriberCount;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.runtime.LocalHub;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(180)
@Tag("slow")
class SubscriberTest {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private List<FakeProc> procs;

  @BeforeEach
  void aMeshOfFour() {
    procs = mesh.procMesh("workers", "hosts=2,procs=2", mesh.host("alpha"), mesh.host("beta"));
    mesh.spawn(Order.actors("scores", "workers"));
  }

  private int count() {
    return mesh.ask("scores", Action.GET_SUBSCRIBER_COUNT, SubscriberCount.class).count();
  }

  private static List<Kind> kinds(Notice notice) {
    return notice.failures().stream().map(MeshEvent::event).map(MeshEvent::kind).toList();
  }

  @Test
  @DisplayName("subscribing to a healthy mesh gives an empty replay")
  void healthy() {
    Notice present = mesh.plain().subscribesTo("scores");

    assertThat(present.replay()).isTrue();
    assertThat(present.failures()).isEmpty();
  }

  @Test
  @DisplayName("subscribe after two crashes: one replay with both ranks")
  void afterTwoCrashes() {
    procs.get(1).fails("scores", 1, "one");
    procs.get(2).fails("scores", 2, "two");

    Notice present = mesh.hub().subscribesTo("scores");

    assertThat(present.replay()).isTrue();
    assertThat(present.failures())
        .extracting(MeshEvent::ranks)
        .containsExactly(Ranks.of(1), Ranks.of(2));
  }

  @Test
  @DisplayName("subscribing after a stop replays the stop")
  void afterStop() {
    mesh.stop("scores");

    Notice present = mesh.hub().subscribesTo("scores");

    assertThat(kinds(present)).containsExactly(Kind.STOPPED, Kind.ENDED);
    assertThat(present.failures()).allMatch(MeshEvent::isMeshWide);
  }

  @Test
  @DisplayName(
      "subscribing after a crash and a stop replays both, and the stop applies to every slice")
  void afterCrashAndStop() {
    procs.get(2).fails("scores", 2, "boom");
    mesh.stop("scores");

    Notice whole = mesh.hub().subscribesTo("scores");
    Notice slice = mesh.plain().subscribesTo("scores", Ranks.of(0));

    assertThat(kinds(whole)).containsExactly(Kind.FAILED, Kind.STOPPED, Kind.ENDED);
    assertThat(whole.failures().get(0).ranks()).isEqualTo(Ranks.of(2));
    assertThat(kinds(slice)).containsExactly(Kind.STOPPED, Kind.ENDED);
  }

  @Test
  @DisplayName(
      "a hub on the controller's node receives notices directly, without event-bus messages")
  void hubOnTheSameNode() {
    List<Notice> heard = new CopyOnWriteArrayList<>();
    Optional<LocalHub> before = LocalHub.of(mesh.vertx());
    LocalHub.install(mesh.vertx(), heard::add);
    try {
      String node = mesh.registry().membership().localNode();
      FakeSubscriber hub = new FakeSubscriber(mesh.vertx(), Addresses.hub(node), Form.HUB);
      TestCluster.await(hub.opened());
      hub.subscribesTo("scores");

      procs.get(1).fails("scores", 1, "boom");

      await().until(() -> heard.stream().flatMap(one -> one.failures().stream()).count() == 1);
      assertThat(hub.bodies()).isEmpty();
      TestCluster.await(hub.vanish());
    } finally {
      before.ifPresent(hub -> LocalHub.install(mesh.vertx(), hub));
    }
  }

  @Test
  @DisplayName("a subscriber whose address has no handler is removed at the first notice")
  void noHandler() {
    FakeSubscriber gone = mesh.plain();
    FakeSubscriber stays = mesh.plain();
    gone.subscribesTo("scores");
    stays.subscribesTo("scores");
    assertThat(count()).isEqualTo(2);

    TestCluster.await(gone.vanish());
    procs.get(0).fails("scores", 0, "boom");

    ControllerTestSupport.await("its removal").until(() -> count() == 1);
    stays.awaits(Kind.FAILED);
  }

  @Test
  @DisplayName(
      "an unresponsive subscriber is removed after repeated misses, without delaying the others")
  void silent() {
    mesh.end("scores");
    mesh.setting("mesh.notice.timeout", "2s");
    mesh.spawn(Order.actors("scores", "workers"));
    FakeSubscriber silent = mesh.hub();
    FakeSubscriber stays = mesh.hub();
    silent.goesMute();
    silent.subscribesTo("scores");
    stays.subscribesTo("scores");

    stays.awaitsHeartbeats(3);
    assertThat(count()).as("three heartbeats come within the timeout of one").isEqualTo(2);
    ControllerTestSupport.await("its removal").until(() -> count() == 1);
    int told = silent.notices().size();
    stays.awaitsHeartbeats(2);
    assertThat(silent.notices()).hasSize(told);
  }

  @Test
  @DisplayName("repeated stalls of the controller only delay the removal of a silent subscriber")
  void silentBesideStalls() {
    mesh.end("scores");
    mesh.setting("mesh.notice.timeout", "2s");
    mesh.spawn(Order.actors("scores", "workers"));
    FakeSubscriber silent = mesh.plain();
    FakeSubscriber stays = mesh.plain();
    stays.subscribesTo("scores");
    Runnable stall = () -> await().pollDelay(Duration.ofMillis(1_600)).until(() -> true);
    long stalls =
        TestCluster.await(
            Contexts.on(
                Contexts.eventBus(mesh.vertx()),
                () ->
                    Future.succeededFuture(
                        mesh.vertx().setPeriodic(1, 4_000, due -> stall.run()))));
    try {
      silent.goesMute();
      silent.subscribesTo("scores");

      ControllerTestSupport.await("its removal").until(() -> count() == 1);
    } finally {
      mesh.vertx().cancelTimer(stalls);
    }
    stays.awaitsHeartbeats(2);
  }

  @Test
  @DisplayName("a subscriber whose node left is removed at once")
  void nodeLeft() {
    mesh.end("scores");
    mesh.setting("mesh.notice.timeout", "30s");
    mesh.setting("mesh.supervision.poll-frequency", "1s");
    mesh.spawn(Order.actors("scores", "workers"));
    Vertx guest = mesh.guestNode();
    mesh.subscriber(guest, Form.HUB).subscribesTo("scores");
    mesh.plain().subscribesTo("scores");
    assertThat(count()).isEqualTo(2);

    mesh.kill(guest);

    ControllerTestSupport.await("its removal").until(() -> count() == 1);
  }

  @Test
  @DisplayName("an idle controller sends heartbeats with the number of the last notice")
  void heartbeatWhenQuiet() {
    FakeSubscriber plain = mesh.plain();
    plain.subscribesTo("scores");
    plain.awaitsHeartbeats(2);

    procs.get(0).fails("scores", 0, "boom");
    int failure = indexOfFailure(plain);
    long told = plain.notices().get(failure).sequence();
    plain.awaitsHeartbeats(2);

    assertThat(plain.notices().get(plain.notices().size() - 1).sequence()).isEqualTo(told);
  }

  private static int indexOfFailure(FakeSubscriber subscriber) {
    subscriber.awaits(Kind.FAILED);
    List<Notice> notices = subscriber.notices();
    return IntStream.range(0, notices.size())
        .filter(index -> !notices.get(index).isHeartbeat())
        .findFirst()
        .orElseThrow();
  }

  @Test
  @DisplayName("heartbeats continue until the last rank terminates")
  void heartbeatsWhileAnyRankLives() {
    FakeSubscriber hub = mesh.hub();
    hub.subscribesTo("scores");
    for (int rank = 0; rank < 3; rank++) {
      procs.get(rank).fails("scores", rank, "boom " + rank);
    }
    hub.awaitsHeartbeats(3);

    procs.get(3).fails("scores", 3, "boom 3");
    hub.awaits(Kind.ENDED);

    assertThat(hub.notices().get(hub.notices().size() - 1).isFinal()).isTrue();
  }

  @Test
  @DisplayName(
      "hubs receive notices as buffers and plain consumers as JSON, in order and without gaps")
  void forms() {
    FakeSubscriber hub = mesh.hub();
    FakeSubscriber plain = mesh.plain();
    hub.subscribesTo("scores");
    plain.subscribesTo("scores");

    for (int rank = 0; rank < 4; rank++) {
      procs.get(rank).fails("scores", rank, "boom " + rank);
    }
    hub.awaits(Kind.ENDED);
    plain.awaits(Kind.ENDED);

    assertThat(hub.bodies()).allMatch(Buffer.class::isInstance);
    assertThat(plain.bodies()).allMatch(JsonObject.class::isInstance);
    for (FakeSubscriber one : List.of(hub, plain)) {
      assertThat(one.notices().stream().filter(notice -> !notice.isHeartbeat()))
          .extracting(Notice::sequence)
          .containsExactly(1L, 2L, 3L, 4L, 5L);
    }
  }

  @Test
  @DisplayName("A plain subscriber receives events for its ranks and for the whole mesh")
  void trimmed() {
    FakeSubscriber slice = mesh.plain();
    slice.subscribesTo("scores", Ranks.range(2, 4));
    procs.get(0).fails("scores", 0, "not for you");
    procs.get(2).fails("scores", 2, "for you");
    mesh.stop("scores");
    slice.awaits(Kind.ENDED);

    assertThat(slice.failures())
        .extracting(failure -> failure.kind())
        .containsExactly(Kind.FAILED, Kind.STOPPED, Kind.ENDED);
    assertThat(slice.failures().get(0).ranks()).isEqualTo(Ranks.of(2));
  }

  @Test
  @DisplayName("Ranks that are not in the mesh cannot be subscribed to")
  void unknownRanks() {
    FakeSubscriber slice = mesh.plain();

    assertThatThrownBy(() -> slice.subscribesTo("scores", Ranks.range(3, 5)))
        .hasMessageContainingAll("3-4", "scores");
    assertThat(count()).isZero();
  }

  @Test
  @DisplayName("subscribing and unsubscribing are idempotent")
  void unsubscribe() {
    FakeSubscriber plain = mesh.plain();
    plain.subscribesTo("scores");
    plain.subscribesTo("scores");
    assertThat(count()).isEqualTo(1);

    plain.unsubscribesFrom("scores");
    plain.unsubscribesFrom("scores");

    assertThat(count()).isZero();
  }

  @Test
  @DisplayName("a subscriber can fetch the notices after a given number, in order")
  void replaySince() {
    for (int rank = 0; rank < 3; rank++) {
      procs.get(rank).fails("scores", rank, "boom " + rank);
    }

    assertThat(since(1).notices()).extracting(Notice::sequence).containsExactly(2L, 3L);
    assertThat(since(3).notices()).isEmpty();
  }

  @Test
  @DisplayName("notices that are no longer retained are replaced by the current state")
  void replayBeyondTheLog() {
    mesh.end("scores");
    mesh.setting("mesh.notice.log-limit", "1");
    mesh.spawn(Order.actors("scores", "workers"));
    for (int rank = 0; rank < 3; rank++) {
      procs.get(rank).fails("scores", rank, "boom " + rank);
    }

    assertThat(since(1).notices())
        .singleElement()
        .satisfies(
            notice -> {
              assertThat(notice.replay()).isTrue();
              assertThat(notice.failures()).hasSize(3);
              assertThat(notice.sequence()).isEqualTo(3);
            });
  }

  private Notices since(long seen) {
    return TestCluster.await(
        mesh.caller()
            .ask(
                Addresses.controller("scores"),
                Action.REPLAY,
                new ReplayQuery("scores", seen),
                Notices.class,
                Duration.ofSeconds(5)));
  }

  @Test
  @DisplayName("Notices are also published to a topic, which needs no acknowledgement")
  void topic() {
    FakeSubscriber listener = mesh.listener(Addresses.events("scores"));
    listener.awaitsHeartbeats(1);
    procs.get(0).fails("scores", 0, "boom");

    assertThat(listener.awaits(Kind.FAILED).ranks()).isEqualTo(Ranks.of(0));
    assertThat(count()).isZero();
  }

  @Test
  @DisplayName("publishing to a topic without consumers causes no cluster lookup")
  void desertedTopic() {
    mesh.awaitRounds(procs.get(0), "scores", 3);
    long before = mesh.lookUps();

    procs.get(0).fails("scores", 0, "boom");
    mesh.awaitRounds(procs.get(1), "scores", 5);

    assertThat(mesh.lookUps()).isEqualTo(before);
  }

  @Test
  @DisplayName("get-state returns the statuses in rank order, and the overall failed status")
  void getState() {
    procs.get(1).fails("scores", 1, "boom");

    assertThat(mesh.statuses("scores"))
        .containsExactly(Status.RUNNING, Status.FAILED, Status.RUNNING, Status.RUNNING);
    assertThat(mesh.state("scores").status()).isEqualTo(Status.FAILED);
    assertThat(mesh.state("scores").message()).contains("rank 1", "boom");
    mesh.stop("scores");
    assertThat(mesh.state("scores").status()).isEqualTo(Status.STOPPED);
  }

  @Test
  @DisplayName("a controller refuses requests for another mesh, and ignores unknown ranks")
  void badInput() {
    Duration timeout = Duration.ofSeconds(5);
    assertThatThrownBy(
            () ->
                TestCluster.await(
                    mesh.caller()
                        .send(
                            Addresses.controller("scores"),
                            Action.GET_STATE,
                            new JsonObject().put("mesh", "other"),
                            timeout)))
        .matches(failure -> ErrorCode.of(failure).equals(Optional.of(ErrorCode.BAD_REQUEST)))
        .hasMessageContaining("not of 'other'");
    JsonObject report =
        new JsonObject(
            """
            {"mesh": "scores", "agent": "p", "known": true, "states": [{
              "ranks": "7",
              "state": {"status": "failed", "incarnation": 1, "generation": 9}
            }]}
            """);
    TestCluster.await(
        mesh.caller().send(Addresses.controller("scores"), Action.REPORT, report, timeout));
    assertThat(mesh.statuses("scores")).containsOnly(Status.RUNNING);
  }
}
