package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorMeshController;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.LogReader;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * All of 100,000 actors throw at one cast while an ask of all follows, beside healthy actors and an
 * HTTP server.
 */
@Tag("full")
class ActorOutageIT {

  private static final int PROCS = 4;
  private static final int ACTORS = 100_000;
  private static final int MAX_LOG_LINES = 100;

  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Queue<Future<?>> calls = new ConcurrentLinkedQueue<>();
  private final List<MeshEvent> disturbances = new CopyOnWriteArrayList<>();
  private final Failures owner = new Failures();
  private final Failures subscriber = new Failures();
  private RealCluster cluster;
  private Vertx vertx;
  private ProcMesh procs;
  private long caller;

  /** How often each rank was reported as failed. */
  private static final class Failures {
    private final AtomicIntegerArray counts = new AtomicIntegerArray(ACTORS);

    void onEvent(MeshEvent event) {
      if (event.kind() == MeshEvent.Kind.FAILED) {
        event.ranks().stream().forEach(counts::incrementAndGet);
      }
    }

    long ranksReported(int times) {
      return IntStream.range(0, ACTORS).filter(rank -> counts.get(rank) == times).count();
    }
  }

  /** Throws with a text of its own at a cast, and answers an ask. */
  public static final class Thrower extends VerticleBase {
    @Override
    public Future<?> start() {
      MeshContext own = MeshContext.of(context);
      return vertx
          .eventBus()
          .localConsumer(
              own.inbox(),
              message -> {
                if (message.body().equals("throw")) {
                  throw new IllegalStateException("rank " + own.rank() + " has no broker");
                }
                message.reply(message.body());
              })
          .completion();
    }
  }

  @BeforeEach
  void start() {
    cluster = RealCluster.start(1, "mesh.host.jvm-options.large", "-Xmx1g");
    vertx = cluster.client().vertx();
    Mesh mesh = cluster.mesh(vertx);
    procs = await(mesh.spawn(1, ProcSpec.named("procs").replicas(PROCS).jvmOptions("large")));
    ActorMesh healthy = await(procs.spawn(ActorSpec.of("healthy", Thrower.class)));
    await(Future.all(procs.subscribe(this::onBystander), healthy.subscribe(this::onBystander)));
    int port = FreePorts.one();
    await(
        vertx
            .createHttpServer()
            .requestHandler(request -> request.response().end())
            .listen(port, "127.0.0.1"));
    HttpClient client = vertx.createHttpClient();
    caller =
        vertx.setPeriodic(
            100,
            tick -> {
              calls.add(healthy.ask(calls.size() / 2 % PROCS, "ping"));
              calls.add(
                  client
                      .request(HttpMethod.GET, port, "127.0.0.1", "/")
                      .compose(request -> request.send().compose(HttpClientResponse::body)));
            });
    log.list = new CopyOnWriteArrayList<>();
    log.start();
  }

  /** Five busy JVMs may share two cores, so a controller may say that its timers are late. */
  private void onBystander(MeshEvent event) {
    if (event.kind() != MeshEvent.Kind.OBSERVER_DEGRADED
        && event.kind() != MeshEvent.Kind.OBSERVER_RECOVERED) {
      disturbances.add(event);
    }
  }

  @AfterEach
  void stop() {
    root.detachAppender(log);
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ownerAndSubscriberAreNotifiedOfEachRankOnce(boolean restart) {
    ActorMesh actors = spawn(restart ? Restart.onFailure() : Restart.never());

    await(actors.cast("throw"));
    Future<?> waiting = actors.ask("ping").otherwiseEmpty();
    await(actors.state());

    eventually(() -> assertThat(owner.ranksReported(0)).isZero());
    eventually(() -> assertThat(subscriber.ranksReported(0)).isZero());
    if (restart) {
      Awaitility.await("the restart of all")
          .atMost(RealCluster.GENEROUS)
          .pollInterval(Duration.ofSeconds(2))
          .until(() -> await(actors.state()).desired().orElseThrow().ready() == ACTORS);
    }
    assertQuietProcs();
    await(actors.stop("the test is over"));
    assertThat(owner.ranksReported(1)).isEqualTo(ACTORS);
    assertThat(subscriber.ranksReported(1)).isEqualTo(ACTORS);
    await(waiting);
    assertNothingElseNoticed();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stopsInTheMiddleOfTheOutage(boolean restart) {
    ActorMesh actors = spawn(restart ? Restart.onFailure() : Restart.never());

    await(actors.cast("throw"));
    Future<?> waiting = actors.ask("ping").otherwiseEmpty();
    eventually(() -> assertThat(owner.ranksReported(1)).isPositive());

    // It succeeds only once all ranks have confirmed it, which takes about 10 s on two cores.
    Future<MeshState> stopped = actors.stop("the test is over", Duration.ofSeconds(30));
    assertThat(await(stopped).status().isTerminated()).isTrue();
    assertThat(owner.ranksReported(0) + owner.ranksReported(1)).isEqualTo(ACTORS);
    await(waiting);
    assertNothingElseNoticed();
  }

  private ActorMesh spawn(Restart policy) {
    ActorSpec spec =
        ActorSpec.of("throwers", Thrower.class)
            .perProc(Extent.of("actors", ACTORS / PROCS))
            .restart(policy)
            .onFailure(owner::onEvent);
    ActorMeshController controller = new ActorMeshController(procs, spec);
    await(vertx.deployVerticle(controller));
    Mesh elsewhere = cluster.mesh(cluster.client().vertx());
    await(elsewhere.findActors("throwers").compose(found -> found.subscribe(subscriber::onEvent)));
    root.addAppender(log);
    return controller.mesh();
  }

  private void assertNothingElseNoticed() {
    vertx.cancelTimer(caller);
    assertThat(calls).isNotEmpty().allSatisfy(RealCluster::await);
    assertThat(disturbances).isEmpty();
    assertThat(log.list)
        .map(ILoggingEvent::getFormattedMessage)
        .hasSizeLessThanOrEqualTo(MAX_LOG_LINES)
        .noneMatch(line -> line.contains("blocked for"));
  }

  /**
   * Their event loops may be reported as late, because each runs thousands of handlers in a row.
   */
  private void assertQuietProcs() {
    for (LogReader proc : procs.logs()) {
      assertThat(await(proc.tail(LogStream.OUT, 1_000)))
          .filteredOn(line -> line.matches("\\d.*"))
          .hasSizeLessThanOrEqualTo(MAX_LOG_LINES)
          .anyMatch(line -> line.contains("An outage has begun"));
    }
  }
}
