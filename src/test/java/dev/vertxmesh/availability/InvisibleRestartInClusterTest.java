package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.testing.TestMesh;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What callers on a node without vertx-mesh lose when a verticle restarts. */
@Tag("slow")
@Timeout(120)
class InvisibleRestartInClusterTest {

  private static Vertx home;
  private static Vertx other;
  private static volatile Echo echoOfProc;

  private final Echo echo = new Echo();

  enum Call {
    /** The control. */
    PLAIN_VERTX,
    SUPERVISE,
    LOCAL_CONSUMER,
    SINGLETON,
    SPREAD
  }

  public static final class InProc extends Echo.Instance {
    public InProc() {
      super(echoOfProc);
    }
  }

  @BeforeAll
  static void startCluster() {
    List<Vertx> nodes = OwnVertx.cluster(2);
    home = nodes.get(0);
    other = nodes.get(1);
  }

  @AfterAll
  static void stopCluster() {
    other.close().await();
    home.close().await();
  }

  @ParameterizedTest
  @EnumSource
  void badMessagesCostOtherCallersNothing(Call call) throws IOException {
    echo.listens = true;
    echo.local = call == Call.LOCAL_CONSUMER;
    Mesh mesh = Mesh.create(home);
    Future<?> running =
        switch (call) {
          case PLAIN_VERTX -> home.deployVerticle(echo.create());
          case SUPERVISE, LOCAL_CONSUMER ->
              mesh.supervise(echo.name, echo::create).compose(ActorMesh::running);
          case SINGLETON -> mesh.singleton(echo.name, echo::create).compose(ActorMesh::running);
          case SPREAD -> mesh.spread(echo.name, 3, echo::create).compose(ActorMesh::running);
        };
    running.await();

    List<String> sent = disturb(echo.local ? home : other);

    if (call != Call.SPREAD) {
      assertThat(echo.received).filteredOn(body -> !body.equals("good")).isEqualTo(sent);
    }
    if (call != Call.PLAIN_VERTX) {
      assertThat(echo.violations).hasValue(0);
    }
  }

  @Test
  void badMessagesToAnActorInAProcCostOtherCallersNothing() throws IOException {
    echo.listens = true;
    echoOfProc = echo;
    try (TestMesh cluster = new TestMesh()) {
      ActorSpec spec = ActorSpec.of(echo.name, InProc.class).restart(Restart.onFailure().forever());
      ActorMesh actor = cluster.await(cluster.procs("pool").spawn(spec));

      disturb(cluster.vertx());
      try (Bystanders others = new Bystanders(cluster.vertx(), echo, "slow")) {
        others.awaitAnswersFrom(6);
        cluster.await(actor.restart("a test"));
        others.awaitAnswersFrom(7);
      }

      assertThat(echo.violations).hasValue(0);
    }
  }

  @Test
  void consumerOnAnotherNodeTakesOverDuringALongRestart() {
    Promise<Void> stop = Promise.promise();
    echo.stop = stop.future();
    Mesh.create(home).supervise(echo.name, echo::create).compose(ActorMesh::running).await();
    other.eventBus().consumer(echo.name, message -> message.reply("other")).completion().await();

    home.eventBus().publish(echo.name, "bad");
    await().until(() -> echo.stops.get() == 1);

    await()
        .ignoreExceptions()
        .until(
            () ->
                Future.all(request(other, "a"), request(other, "b"))
                    .await(1, TimeUnit.SECONDS)
                    .list()
                    .equals(List.of("other", "other")));
    stop.complete();
  }

  /** Sends one bad message in a hundred beside other callers, and returns all that it has sent. */
  private List<String> disturb(Vertx caller) throws IOException {
    List<String> sent =
        IntStream.range(0, 500).mapToObj(n -> n % 100 == 9 ? "bad" : "" + n).toList();
    try (Bystanders others = new Bystanders(caller, echo, "good")) {
      others.awaitAnswersFrom(1);
      Future.all(sent.stream().map(body -> sendOrRequest(caller, body)).toList()).await();
      others.awaitAnswersFrom(1);
    }
    return sent;
  }

  private Future<?> sendOrRequest(Vertx caller, String body) {
    return body.equals("bad")
        ? caller.eventBus().sender(echo.name).write(body)
        : request(caller, body);
  }

  private Future<String> request(Vertx caller, String body) {
    return caller.eventBus().<String>request(echo.name, body).map(Message::body);
  }
}
