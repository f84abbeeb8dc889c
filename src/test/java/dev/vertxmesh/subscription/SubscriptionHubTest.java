package dev.vertxmesh.subscription;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.registry.Membership.MembershipChange;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SubscriptionHubTest {

  private static final Duration PATIENT = Duration.ofMinutes(1);
  private static final Duration HASTY = Duration.ofMillis(300);

  private final FakeClusterView cluster = new FakeClusterView();
  private Vertx vertx;
  private SubscriptionHub hub;
  private FakeController controller;

  @BeforeEach
  void start() {
    vertx = Vertx.vertx();
    hub = new SubscriptionHub(vertx, cluster);
    controller = FakeController.open(vertx, "scores", 7);
  }

  @AfterEach
  void stop() {
    await(vertx.close());
  }

  @Test
  @DisplayName("a late subscriber receives both earlier crashes, and then new events")
  void replay() {
    controller.record(Ranks.of(0), FakeController.failed("first"));
    controller.record(Ranks.of(3), FakeController.failed("second"));
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    controller.fail(Ranks.of(1), "third");
    assertThat(List.of(heard.nextInShort(), heard.nextInShort(), heard.nextInShort()))
        .containsExactly("0: first", "3: second", "1: third");
  }

  @Test
  @DisplayName("the second subscriber on a node receives the current state like the first")
  void newcomer() {
    subscribe(new ReceivedEvents(), Ranks.none());
    controller.fail(Ranks.of(0), "first");
    ReceivedEvents late = new ReceivedEvents();
    subscribe(late, Ranks.none());
    controller.fail(Ranks.of(1), "second");
    assertThat(List.of(late.nextInShort(), late.nextInShort()))
        .containsExactly("0: first", "1: second");
  }

  @Test
  @Tag("slow")
  @DisplayName("a subscribe request that gets no answer is repeated")
  void unansweredRequest() {
    controller.ignoreNextSubscribe();
    ReceivedEvents events = new ReceivedEvents();
    subscribe(events, Ranks.none());
    controller.fail(Ranks.of(0), "first");
    assertThat(events.nextInShort()).isEqualTo("0: first");
  }

  @Test
  @DisplayName("a repeated notice is delivered once, and acknowledged each time")
  void repeats() {
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    Notice notice = controller.record(Ranks.of(0), FakeController.failed("once"));
    controller.tell(notice);
    controller.tell(notice);
    controller.fail(Ranks.of(1), "next");
    assertThat(heard.nextInShort()).isEqualTo("0: once");
    assertThat(heard.nextInShort()).isEqualTo("1: next");
  }

  @Test
  @DisplayName("a lost notice is detected by the next one, fetched, and delivered in order")
  void gap() {
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    controller.record(Ranks.of(0), FakeController.failed("lost"));
    controller.fail(Ranks.of(1), "next");
    assertThat(heard.nextInShort()).isEqualTo("0: lost");
    assertThat(heard.nextInShort()).isEqualTo("1: next");
    assertThat(controller.replays()).hasSize(1).first().matches(query -> query.since() == 0);
  }

  @Test
  @DisplayName("a lost notice is found by a heartbeat")
  void gapAtHeartbeat() {
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    controller.record(Ranks.of(0), FakeController.failed("lost"));
    controller.tell(controller.heartbeat());
    assertThat(heard.nextInShort()).isEqualTo("0: lost");
  }

  @Test
  @DisplayName("a slice receives events for its own ranks and for the whole mesh")
  void slices() {
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.range(2, 4));
    controller.fail(Ranks.of(0, 1), "not ours");
    controller.fail(Ranks.range(1, 3), "partly ours");
    controller.tell(controller.record(Ranks.none(), FakeController.of(Kind.STOPPED, "all of us")));
    assertThat(heard.nextInShort()).isEqualTo("2: partly ours");
    assertThat(heard.nextInShort()).isEqualTo(": all of us");
  }

  @Test
  @DisplayName("each handler runs on the context that subscribed")
  void contexts() throws InterruptedException {
    BlockingQueue<Context> ran = new LinkedBlockingQueue<>();
    Context context = vertx.getOrCreateContext();
    context.runOnContext(
        go ->
            hub.subscribe("scores", Ranks.none(), PATIENT, heard -> ran.add(Vertx.currentContext()))
                .onSuccess(done -> ran.add(Vertx.currentContext())));
    assertThat(ran.poll(10, TimeUnit.SECONDS)).isSameAs(context);
    controller.fail(Ranks.of(0), "now");
    assertThat(ran.poll(10, TimeUnit.SECONDS)).isSameAs(context);
  }

  @Test
  @DisplayName(
      "a handler's exception goes to its context's exception handler, and affects no other handler")
  void brokenHandler() throws InterruptedException {
    BlockingQueue<Throwable> escaped = new LinkedBlockingQueue<>();
    vertx.exceptionHandler(escaped::add);
    await(
        hub.subscribe(
            "scores",
            Ranks.none(),
            PATIENT,
            failure -> {
              throw new IllegalStateException("broken on purpose");
            }));
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    controller.fail(Ranks.of(0), "now");
    assertThat(heard.nextInShort()).isEqualTo("0: now");
    assertThat(escaped.poll(10, TimeUnit.SECONDS)).hasMessage("broken on purpose");
  }

  @Test
  @DisplayName("a thousand handlers register as one subscriber with a handler count")
  void thousand() {
    List<ReceivedEvents> all = new ArrayList<>();
    List<Future<Subscription>> joined = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      ReceivedEvents heard = new ReceivedEvents();
      all.add(heard);
      joined.add(hub.subscribe("scores", Ranks.none(), PATIENT, heard));
    }
    await(Future.all(joined));
    assertThat(controller.subscribes())
        .extracting(Subscribe::address)
        .containsOnly("mesh.hub.here");
    assertThat(controller.subscribes()).last().matches(last -> last.handlers() == 1000);
    assertThat(controller.subscribes()).hasSizeLessThan(100);
    controller.fail(Ranks.of(0), "all hear");
    all.forEach(heard -> assertThat(heard.nextInShort()).isEqualTo("0: all hear"));
  }

  @Test
  @DisplayName(
      "a controller that is silent beyond the watchdog timeout is reported once, which ends the"
          + " subscription")
  void watchdog() {
    ReceivedEvents heard = new ReceivedEvents();
    Subscription subscription = await(hub.subscribe("scores", Ranks.of(1), HASTY, heard));
    controller.close();
    MeshEvent loss = heard.next();
    assertThat(loss.kind()).isEqualTo(Kind.CONTROLLER_LOST);
    assertThat(loss.toString()).contains("timed out reaching controller mesh.controller.scores");
    await().until(() -> !subscription.isActive());
  }

  @Test
  @DisplayName("after a silence, the hub fetches missed notices and subscribes again")
  void removed() {
    ReceivedEvents heard = new ReceivedEvents();
    await(hub.subscribe("scores", Ranks.none(), HASTY, heard));
    controller.record(Ranks.of(0), FakeController.failed("missed"));
    assertThat(heard.next().toString()).contains("missed");
    await().until(() -> controller.subscribes().size() > 1);
  }

  @Test
  @DisplayName("the termination of the mesh stops the watchdog, and unsubscribes")
  void ended() {
    ReceivedEvents heard = new ReceivedEvents();
    Subscription subscription = await(hub.subscribe("scores", Ranks.none(), PATIENT, heard));
    controller.tell(controller.record(Ranks.none(), FakeController.of(Kind.ENDED, "over")));
    assertThat(heard.nextInShort()).isEqualTo(": over");
    await().until(() -> controller.unsubscribes().size() == 1);
    assertThat(subscription.isActive()).isFalse();
    ReceivedEvents late = new ReceivedEvents();
    Subscription tooLate = await(hub.subscribe("scores", Ranks.none(), PATIENT, late));
    assertThat(late.nextInShort()).isEqualTo(": over");
    await().until(() -> !tooLate.isActive());
  }

  @Test
  @DisplayName("a controller whose node leaves is lost at once")
  void nodeLeft() {
    cluster.place("scores", "there");
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    cluster.change(new MembershipChange(MembershipChange.Kind.LEFT, "elsewhere", true, 2));
    cluster.change(new MembershipChange(MembershipChange.Kind.LEFT, "there", true, 1));
    assertThat(heard.next().toString()).contains("its node there left the cluster");
  }

  @Test
  @DisplayName("a spurious leave event just after a merge does not end the subscription")
  void seemsToLeave() {
    cluster.place("scores", "there");
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    cluster.change(new MembershipChange(MembershipChange.Kind.MERGED, "here", true, 2));
    cluster.change(new MembershipChange(MembershipChange.Kind.LEFT, "there", true, 1));
    await().until(() -> controller.subscribes().size() == 2);
    controller.fail(Ranks.of(0), "next");
    assertThat(heard.nextInShort()).isEqualTo("0: next");
  }

  @Test
  @DisplayName("a lost cluster is reported to all; once it is back the hub subscribes again")
  void clusterLost() {
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    controller.fail(Ranks.of(0), "before");
    assertThat(heard.nextInShort()).isEqualTo("0: before");
    cluster.change(new MembershipChange(MembershipChange.Kind.LEFT, "there", true, 0));
    assertThat(heard.next().kind()).isEqualTo(Kind.CLUSTER_LOST);
    controller.record(Ranks.of(1), FakeController.failed("meanwhile"));
    cluster.change(new MembershipChange(MembershipChange.Kind.JOINED, "there", true, 1));
    assertThat(heard.nextInShort()).isEqualTo("1: meanwhile");
    assertThat(controller.subscribes()).hasSize(2);
  }

  @Test
  @DisplayName(
      "if a mesh terminates because the cluster is lost, the loss is reported first and only once")
  void endedByTheLoss() {
    FakeController other = FakeController.open(vertx, "other", 7);
    ReceivedEvents heard = new ReceivedEvents();
    ReceivedEvents elsewhere = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    await(hub.subscribe("other", Ranks.none(), PATIENT, elsewhere));
    cluster.lose();
    controller.tell(controller.record(Ranks.none(), FakeController.of(Kind.ENDED, "over")));
    assertThat(heard.next().kind()).isEqualTo(Kind.CLUSTER_LOST);
    assertThat(heard.nextInShort()).isEqualTo(": over");
    cluster.change(new MembershipChange(MembershipChange.Kind.LEFT, "there", true, 0));
    other.fail(Ranks.of(0), "still heard");
    assertThat(elsewhere.next().kind()).isEqualTo(Kind.CLUSTER_LOST);
    assertThat(elsewhere.nextInShort()).isEqualTo("0: still heard");
    other.tell(other.record(Ranks.none(), FakeController.of(Kind.ENDED, "over")));
    assertThat(elsewhere.nextInShort()).as("the loss is not told again").isEqualTo(": over");
  }

  @Test
  @DisplayName("the hub subscribes again for a newer epoch, without repeating events")
  void takeover() {
    ReceivedEvents heard = new ReceivedEvents();
    subscribe(heard, Ranks.none());
    Notice first = controller.record(Ranks.of(0), FakeController.failed("first"));
    controller.tell(first);
    controller.close();
    FakeController successor = FakeController.open(vertx, "scores", 8);
    successor.record(Ranks.of(0), first.failures().get(0).event());
    Notice second = successor.record(Ranks.of(1), FakeController.failed("second"));
    successor.subscribes().add(controller.subscribes().get(0));
    successor.tell(second);
    assertThat(heard.nextInShort()).isEqualTo("0: first");
    assertThat(heard.nextInShort()).isEqualTo("1: second");
    await().until(() -> successor.subscribes().size() == 2);
  }

  @Test
  @DisplayName("the last cancel unsubscribes; nothing is delivered after a cancel")
  void cancel() {
    ReceivedEvents one = new ReceivedEvents();
    ReceivedEvents two = new ReceivedEvents();
    Subscription first = await(hub.subscribe("scores", Ranks.none(), PATIENT, one));
    Subscription second = await(hub.subscribe("scores", Ranks.none(), PATIENT, two));
    await(first.cancel());
    await()
        .until(
            () -> controller.subscribes().get(controller.subscribes().size() - 1).handlers() == 1);
    controller.fail(Ranks.of(0), "only the second");
    assertThat(two.nextInShort()).isEqualTo("0: only the second");
    await(second.cancel());
    assertThat(controller.unsubscribes()).hasSize(1);
    assertThat(second.isActive()).isFalse();
    subscribe(one, Ranks.none());
    assertThat(one.nextInShort())
        .as("a new subscription begins anew")
        .isEqualTo("0: only the second");
  }

  @Test
  @DisplayName("a subscription ends with the verticle that made it")
  void undeployed() {
    String id =
        await(
            vertx.deployVerticle(
                new AbstractVerticle() {
                  @Override
                  public void start(io.vertx.core.Promise<Void> started) {
                    hub.subscribe("scores", Ranks.none(), PATIENT, new ReceivedEvents())
                        .<Void>mapEmpty()
                        .onComplete(started);
                  }
                }));
    await(vertx.undeploy(id));
    await().until(() -> controller.unsubscribes().size() == 1);
  }

  @Test
  @DisplayName("subscribing to a mesh without a controller fails with an explanation")
  void noController() {
    assertThatThrownBy(
            () -> await(hub.subscribe("nothing", Ranks.none(), PATIENT, new ReceivedEvents())))
        .isInstanceOf(RequestRejectedException.class)
        .hasMessageContaining("mesh 'nothing' has no controller");
  }

  @Test
  void nodeThatOnlySendsNeedsOnlyRoutes() {
    ReceivedEvents sender = new ReceivedEvents();
    await(hub.follow("scores", PATIENT, sender));

    controller.fail(Ranks.of(0), "an actor");
    controller.lose(Ranks.of(1), "a proc");

    assertThat(sender.nextInShort()).isEqualTo("1: a proc");
    assertThat(controller.tell(controller.heartbeat()).routesOnly()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void firstSubscriberBesideASenderMissesNothing(boolean meshEnds) {
    ReceivedEvents sender = new ReceivedEvents();
    await(hub.follow("scores", PATIENT, sender));
    controller.fail(Ranks.of(0), "before");
    Promise<Void> written = Promise.promise();
    controller.replyAfter(written.future());
    ReceivedEvents heard = new ReceivedEvents();
    MeshEvent last =
        meshEnds ? FakeController.of(MeshEvent.Kind.ENDED, "last") : FakeController.failed("last");

    Future<Subscription> subscribed = hub.subscribe("scores", Ranks.none(), PATIENT, heard);
    Awaitility.await().until(() -> controller.subscribes().size() == 2);
    controller.fail(Ranks.of(1), "meanwhile");
    controller.lose(Ranks.of(2), "a proc");
    assertThat(controller.tell(controller.record(Ranks.of(3), last)).routesOnly()).isFalse();
    written.complete();
    await(subscribed);

    assertThat(Stream.generate(heard::nextInShort).limit(4))
        .containsExactly("0: before", "1: meanwhile", "2: a proc", "3: last");
    assertThat(sender.nextInShort()).isEqualTo("2: a proc");
  }

  private void subscribe(ReceivedEvents heard, Ranks ranks) {
    await(hub.subscribe("scores", ranks, PATIENT, heard));
  }
}
