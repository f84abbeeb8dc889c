package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Slow verticles move within the deadline of a handover, which one setting extends. */
@Tag("slow")
@Timeout(120)
class HandoverDeadlineTest {

  private static final DeliveryOptions PATIENT = new DeliveryOptions().setSendTimeout(60_000);

  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.vertxmesh");
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final List<Vertx> nodes = OwnVertx.cluster(2);
  private final Vertx leaving = nodes.get(0);
  private final Vertx staying = nodes.get(1);
  private final Queue<Long> begun = new ConcurrentLinkedQueue<>();
  private final AtomicInteger stops = new AtomicInteger();
  private volatile Function<Vertx, Future<?>> start = own -> Future.succeededFuture();

  @BeforeEach
  void captureLog() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
  }

  @AfterEach
  void close() {
    nodes.forEach(node -> node.close().await());
    logger.detachAppender(log);
  }

  /** One rank after the other would take 28 s. */
  @Test
  void ranksWithSlowStartsAllMoveInTime() {
    offer(new MeshOptions(), mesh -> mesh.spread("feeds", 8, Slow::new));
    await().atMost(Duration.ofSeconds(60)).until(() -> stops.get() == 4);
    await().ignoreExceptions().untilAsserted(() -> Future.all(requestAllFeeds()).await());
    begun.clear();
    start = own -> own.timer(7_000);

    Future<Void> left = Mesh.create(leaving).leave();
    List<Future<Message<Object>>> requests = new ArrayList<>();
    while (!left.isComplete()) {
      requests.addAll(requestAllFeeds());
      staying.timer(100).await();
    }

    Future.all(requests).await();
    assertThat(begun).hasSameSizeAs(requests);
  }

  /** The calls outlast the default stop timeout, and the wait of the message the default 25 s. */
  @Test
  void stopTimeoutAloneGivesSlowCallsAndStartsTheirTime() {
    MeshOptions options = new MeshOptions().stopTimeout(Duration.ofSeconds(40));
    ActorMesh withdrawn = offer(options, mesh -> mesh.singleton("withdrawn", Slow::new));
    ActorMesh billing = offer(options, mesh -> mesh.singleton("billing", Slow::new));
    Future<Object> first = withdrawn.ask(0, 11_000L, Object.class, PATIENT);
    Future<Object> second = billing.ask(0, 23_000L, Object.class, PATIENT);
    await().until(() -> begun.size() == 2);

    Mesh.create(leaving).withdraw("withdrawn").await();
    start = own -> own.timer(15_000);
    Future<Void> left = Mesh.create(leaving).leave();
    await().until(() -> billing.states().await().get(0) == Status.STOPPING);
    Future<Message<Object>> held = request("billing-0", 1);

    assertThat(List.of(first.await(), second.await(), held.await().body()))
        .containsExactly(11_000L, 23_000L, 1L);
    left.await();
  }

  @Test
  void messagesThatAreTooLateAreCountedAndLoggedWithTheSetting() {
    offer(
        new MeshOptions().set("mesh.cleanup-timeout", "5s"),
        mesh -> mesh.singleton("billing", Slow::new));
    Promise<Void> mayStart = Promise.promise();
    start = own -> mayStart.future();

    Future<Void> left = Mesh.create(leaving).leave();
    await().until(() -> stops.get() == 1);
    staying.eventBus().send("billing-0", 1L).send("billing-0", 1L);
    Future<Message<Object>> held = request("billing-0", 1);
    left.await();
    mayStart.complete();

    assertThat(held.transform(done -> Future.succeededFuture(done.cause())).await())
        .hasMessageStartingWith("No handlers");
    assertThat(log.list)
        .map(ILoggingEvent::getFormattedMessage)
        .contains(
            "mesh billing: 3 plain messages failed or were discarded, because no successor ran in time; raise mesh.cleanup-timeout to wait longer");
  }

  @Test
  void interruptedCallIsLoggedWithTheSetting() {
    MeshOptions options = new MeshOptions().set("mesh.cleanup-timeout", "2s");
    offer(options, mesh -> mesh.singleton("billing", Slow::new)).ask(0, 60_000L);
    await().until(() -> begun.size() == 1);

    Mesh.create(leaving).leave().await();

    assertThat(log.list)
        .map(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.matches(".*billing.*interrupted.*raise mesh.actor.stop-timeout.*"));
  }

  /** Makes the call in both JVMs, and returns the handle of the one that stays. */
  private ActorMesh offer(MeshOptions options, Function<Mesh, Future<? extends ActorMesh>> call) {
    ActorMesh handle = null;
    for (Vertx node : nodes) {
      Mesh mesh = Mesh.create(node, options);
      handle = call.apply(mesh).await();
      await()
          .atMost(Duration.ofSeconds(60))
          .ignoreExceptions()
          .untilAsserted(() -> Future.future(mesh.localReadiness()).await());
      handle.running().await();
    }
    return handle;
  }

  private List<Future<Message<Object>>> requestAllFeeds() {
    return IntStream.range(0, 8).mapToObj(rank -> request("feeds-" + rank, 1)).toList();
  }

  private Future<Message<Object>> request(String address, long millis) {
    return staying.eventBus().request(address, millis, PATIENT);
  }

  /** Answers each message after as many milliseconds as it names. */
  private final class Slow extends VerticleBase {

    @Override
    public Future<?> start() {
      MeshContext mesh = MeshContext.of(context);
      vertx.eventBus().localConsumer(mesh.inbox(), this::answer);
      String address = mesh.meshName() + "-" + mesh.rank();
      return start
          .apply(vertx)
          .compose(waited -> vertx.eventBus().consumer(address, this::answer).completion());
    }

    private void answer(Message<Long> message) {
      begun.add(message.body());
      vertx.setTimer(message.body(), due -> message.reply(message.body()));
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(stops.incrementAndGet());
    }
  }
}
