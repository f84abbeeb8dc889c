package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** What plain callers of a supervised verticle lose when it restarts. */
@Tag("slow")
@Timeout(90)
class InvisibleRestartTest {

  private final Vertx vertx = Vertx.vertx();
  private final Echo echo = new Echo();
  private ActorMesh actor;

  enum Setup {
    /** The control. */
    PLAIN_VERTX,
    SUPERVISED,
    INJECTED_VERTX,
    WORKER
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @ParameterizedTest
  @EnumSource
  void oneBadMessageInAHundredCostsNoOtherAndKeepsTheOrder(Setup setup) throws Exception {
    deploy(setup);
    List<String> sent =
        IntStream.range(0, 1_000).mapToObj(n -> n % 100 == 9 ? "bad" : "" + n).toList();
    List<Future<String>> good = new ArrayList<>();

    for (int n = 0; n < sent.size(); n++) {
      if (n % 3 == 0 || sent.get(n).equals("bad")) {
        vertx.eventBus().send(echo.name, sent.get(n));
      } else if (n % 3 == 1) {
        vertx.eventBus().publish(echo.name, sent.get(n));
      } else {
        good.add(request(sent.get(n)));
        Thread.sleep(1);
      }
    }

    Future.all(good).await();
    await().until(() -> echo.received.size() >= sent.size());
    assertThat(echo.received).containsExactlyElementsOf(sent);
    assertRestarts(setup, 10);
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN_VERTX", "SUPERVISED"})
  void burstOfFiftyBadMessagesCostsNoGoodOne(Setup setup) {
    deploy(setup);

    IntStream.range(0, 50).forEach(n -> request("bad"));

    Future.all(IntStream.range(0, 2_000).mapToObj(n -> request("good")).toList()).await();
    assertThat(echo.received).hasSize(2_050);
    assertRestarts(setup, 50);
  }

  @Test
  void successorGetsTheBufferOfAPausedConsumer() {
    deploy(Setup.SUPERVISED);
    request("pause").await();
    Future<String> buffered = request("buffered");

    echo.contexts
        .get(1)
        .runOnContext(
            turn -> {
              throw new IllegalStateException("planted");
            });

    assertThat(buffered.await()).isEqualTo("2");
  }

  @Test
  void startOfTheSuccessorReachesItsOwnConsumerAheadOfTheBacklog() {
    echo.start = number -> request("own");
    deploy(Setup.SUPERVISED);

    request("bad");
    request("waiting").await();

    assertThat(echo.received).containsExactly("own", "bad", "own", "waiting");
  }

  @Test
  void callersOutlastASuccessorWhoseStartFails() throws IOException {
    echo.listens = true;
    echo.start = number -> number == 2 ? Future.failedFuture("planted") : Future.succeededFuture();
    deploy(Setup.SUPERVISED);

    try (Bystanders others = new Bystanders(vertx, echo, "good")) {
      request("bad");
      others.awaitAnswersFrom(3);
    }
  }

  @Test
  void messagesBeyondTheMemoryLimitFailAtOnce() {
    Promise<Void> stop = Promise.promise();
    echo.stop = stop.future();
    deploy(Setup.SUPERVISED);
    request("bad");
    await().until(() -> echo.stops.get() == 1);
    String large = "x".repeat(1 << 20);
    int wholeHeap = (int) (Runtime.getRuntime().maxMemory() / large.length());

    List<Future<String>> all =
        IntStream.range(0, wholeHeap / 8).mapToObj(n -> request(large)).toList();

    assertNoHandlers(all.get(all.size() - 1));
    assertThat(all.get(all.size() - 1).cause()).hasMessageContaining("too many messages wait");
    stop.complete();
    assertThat(all.get(0).await()).isEqualTo("2");
  }

  @Test
  void withoutASuccessorRequestsFailAndThePortCloses() throws IOException {
    echo.listens = true;
    supervise(spec().restart(Restart.never()));

    try (EchoClient kept = new EchoClient(echo.httpPort)) {
      kept.post("good");
      request("bad");

      Future<String> late = request("late");
      assertNoHandlers(late);
      assertThat(late.cause()).hasMessageNotContaining("in time");
      assertThatThrownBy(kept::line).hasMessageContaining("closed");
    }
    assertPortsClose();
  }

  @Test
  @Tag("full")
  void callersDoNotWaitForEverForAVerticleThatCannotStart() {
    echo.listens = true;
    echo.start = number -> number > 1 ? Future.failedFuture("planted") : Future.succeededFuture();
    deploy(Setup.SUPERVISED);

    request("bad");

    assertNoHandlers(request("late"));
    assertPortsClose();
  }

  @ParameterizedTest
  @EnumSource(names = "WORKER", mode = Mode.EXCLUDE)
  void badRequestsCostOtherClientsNothing(Setup setup) throws IOException {
    echo.listens = true;
    deploy(setup);

    try (Bystanders others = new Bystanders(vertx, echo, "good")) {
      for (int failures = 1; failures <= 10; failures++) {
        try (EchoClient bad = new EchoClient(echo.httpPort)) {
          bad.write(EchoClient.request("bad"));
          others.awaitAnswersFrom(setup == Setup.PLAIN_VERTX ? 1 : failures + 1);
        }
      }
    }

    assertRestarts(setup, 10);
  }

  @ParameterizedTest
  @EnumSource(names = "PLAIN_VERTX", mode = Mode.EXCLUDE)
  void connectionsWaitWhileNoInstanceListensAndAStopFreesThePorts(Setup setup) throws IOException {
    Promise<Void> stop = Promise.promise();
    echo.stop = stop.future();
    echo.listens = true;
    deploy(setup);
    request("bad");
    await().until(() -> echo.stops.get() == 1);

    try (EchoClient http = new EchoClient(echo.httpPort);
        EchoClient tcp = new EchoClient(echo.tcpPort)) {
      http.write(EchoClient.request("good"));
      stop.complete();
      assertThat(http.response()).isEqualTo("2");
      assertThat(tcp.line()).isEqualTo("2");
    }

    actor.stop("the test is over").await();
    assertPortsClose();
    assertNoHandlers(request("late"));
  }

  @Test
  void connectionWithHalfARequestIsClosedInsteadOfMoved() throws IOException {
    echo.listens = true;
    deploy(Setup.SUPERVISED);

    try (EchoClient client = new EchoClient(echo.httpPort)) {
      client.write(EchoClient.request("good") + "POST / HTTP/1.1\r\n");
      client.response();
      request("bad");

      assertThatThrownBy(client::line).hasMessageContaining("closed");
    }
  }

  @ParameterizedTest
  @EnumSource(names = "PLAIN_VERTX", mode = Mode.EXCLUDE)
  void requestedRestartLosesNothing(Setup setup) throws IOException {
    echo.listens = true;
    deploy(setup);

    try (Bystanders others = new Bystanders(vertx, echo, "good", "slow")) {
      others.awaitAnswersFrom(1);
      for (int instance = 2; instance <= 3; instance++) {
        actor.restart("a test").await();
        others.awaitAnswersFrom(instance);
      }
    }

    assertRestarts(setup, 2);
  }

  private void deploy(Setup setup) {
    echo.injected = setup == Setup.INJECTED_VERTX;
    if (setup == Setup.PLAIN_VERTX) {
      vertx.exceptionHandler(planted -> {}).deployVerticle(echo.create()).await();
    } else {
      supervise(setup == Setup.WORKER ? spec().threading(Threading.WORKER) : spec());
    }
  }

  private ActorSpec spec() {
    return ActorSpec.of(echo.name, echo::create);
  }

  private void supervise(ActorSpec spec) {
    actor = Mesh.create(vertx).supervise(spec).await();
    actor.running().await();
  }

  private Future<String> request(String body) {
    return vertx.eventBus().<String>request(echo.name, body).map(Message::body);
  }

  private void assertRestarts(Setup setup, int restarts) {
    if (setup != Setup.PLAIN_VERTX) {
      assertThat(echo.instances).hasValue(restarts + 1);
      assertThat(echo.violations).hasValue(0);
    }
  }

  private static void assertNoHandlers(Future<?> request) {
    assertThatThrownBy(request::await)
        .isInstanceOfSatisfying(
            ReplyException.class,
            refusal -> assertThat(refusal.failureType()).isEqualTo(ReplyFailure.NO_HANDLERS));
  }

  private void assertPortsClose() {
    for (int port : List.of(echo.httpPort, echo.tcpPort)) {
      await()
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> new EchoClient(port).close())
                      .isInstanceOf(ConnectException.class));
    }
  }
}
