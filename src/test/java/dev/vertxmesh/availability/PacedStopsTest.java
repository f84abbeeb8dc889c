package dev.vertxmesh.availability;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.proc.entity.EntityHost;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.LogLines;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Open calls and stops that make progress outlast the stop timeout; a stop that hangs does not. */
@Tag("slow")
@Timeout(120)
class PacedStopsTest {

  private static final String NAME = "savers";
  private static final String HANGS = "hangs";
  private static final String BLOCKS = "blocks";
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final List<Vertx> nodes = new ArrayList<>();
  private final MeshOptions options = new MeshOptions().stopTimeout(STOP_TIMEOUT);
  private final Set<String> saved = ConcurrentHashMap.newKeySet();
  private final Set<String> called = ConcurrentHashMap.newKeySet();
  private final Promise<Void> mayAnswer = Promise.promise();

  private volatile int port;

  /** Stands in for a pool with one connection. */
  private final ExecutorService connection = Executors.newSingleThreadExecutor();

  interface Calls {
    Future<Void> answerAtOnce();

    Future<Void> answerLater();
  }

  private final class Saver extends VerticleBase implements Calls {
    private final String id;

    Saver(String id) {
      this.id = id;
    }

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Calls.class, this);
    }

    @Override
    public Future<Void> answerAtOnce() {
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> answerLater() {
      called.add(id);
      return mayAnswer.future();
    }

    @Override
    public Future<?> stop() {
      Promise<Void> done = Promise.promise();
      if (id.startsWith(BLOCKS)) {
        LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
        saved.add(id);
        done.complete();
      } else if (!id.startsWith(HANGS)) {
        connection.execute(
            () -> {
              LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
              saved.add(id);
              done.complete();
            });
      }
      return done.future();
    }
  }

  /** Answers plain and HTTP requests late, and never ends the response to /stream. */
  private final class Plain extends VerticleBase {
    private String rank;

    @Override
    public Future<?> start() {
      rank = String.valueOf(MeshContext.of(context).rank());
      vertx
          .eventBus()
          .consumer("plain-" + rank, request -> answerLater().onSuccess(request::reply));
      return vertx
          .createHttpServer()
          .requestHandler(
              request -> {
                if (request.path().equals("/stream")) {
                  request.response().setChunked(true).write("first");
                } else {
                  answerLater().onSuccess(due -> request.response().end());
                }
              })
          .listen(0, "localhost")
          .onSuccess(server -> port = server.actualPort());
    }

    private Future<Void> answerLater() {
      called.add(rank);
      return mayAnswer.future();
    }

    @Override
    public Future<?> stop() {
      saved.add(rank);
      return Future.succeededFuture();
    }
  }

  @AfterEach
  void close() {
    mayAnswer.tryComplete();
    nodes.forEach(node -> node.close().await());
    connection.shutdownNow();
  }

  private Mesh alone() {
    nodes.add(Vertx.vertx());
    return Mesh.create(nodes.get(0), options.arbiter(Arbiter.alone()));
  }

  private static void wake(Mesh mesh, List<String> ids) {
    Future.all(ids.stream().map(id -> mesh.proxy(NAME, Calls.class, id).answerAtOnce()).toList())
        .await();
  }

  private static List<String> ids(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
  }

  private void outlastTheStopTimeout() {
    nodes.get(nodes.size() - 1).timer(STOP_TIMEOUT.toMillis() + 500).await();
  }

  @ParameterizedTest
  @CsvSource({"entities, leave", "entities, withdraw", "keys, leave"})
  void lastJvmWaitsForStopsThatQueueAndAbandonsOneThatHangs(String kind, String how) {
    Mesh mesh = alone();
    List<String> ids = ids("id-", 300);
    List<String> all = Stream.concat(Stream.of(HANGS), ids.stream()).toList();
    if (kind.equals("keys")) {
      var table = all.stream().collect(toMap(key -> key, key -> new JsonObject()));
      mesh.perKey(NAME, () -> Future.succeededFuture(table), Saver::new).await();
    } else {
      mesh.onDemand(NAME, Saver::new).await();
    }
    wake(mesh, all);

    try (LogLines deadline = LogLines.of(EntityHost.class)) {
      (how.equals("leave") ? mesh.leave() : mesh.withdraw(NAME)).await();

      assertThat(saved).containsExactlyInAnyOrderElementsOf(ids);
      assertThat(deadline.lines()).isEmpty();
    }
  }

  @Test
  void noEntityWaitsForTheCallOfAnotherAndThatCallIsAnswered() {
    Mesh mesh = alone();
    mesh.onDemand(NAME, Saver::new).await();
    List<String> neighbours =
        ids("id-", 5_000).stream()
            .filter(id -> EntityMessages.shardOf(id) == EntityMessages.shardOf("slow"))
            .toList();
    wake(mesh, neighbours);
    Future<Void> call = mesh.proxy(NAME, Calls.class, "slow").answerLater();
    await().until(() -> called.contains("slow"));

    Future<Void> left = mesh.leave();
    await().until(() -> saved.containsAll(neighbours));
    outlastTheStopTimeout();
    mayAnswer.complete();

    Future.all(call, left).await();
    assertThat(saved).contains("slow").hasSize(neighbours.size() + 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void plainRequestIsAnsweredAndAnEndlessResponseHoldsNothingUp(boolean overHttp) {
    Mesh mesh = alone();
    mesh.singleton(NAME, Plain::new).await().running().await();
    HttpClient client = nodes.get(0).createHttpClient();
    Function<String, Future<HttpClientResponse>> get =
        path ->
            client
                .request(HttpMethod.GET, port, "localhost", path)
                .compose(HttpClientRequest::send);
    get.apply("/stream").await();
    Future<?> call = overHttp ? get.apply("/") : nodes.get(0).eventBus().request("plain-0", "");
    await().until(() -> called.contains("0"));

    try (LogLines log = LogLines.ofLogger("dev.vertxmesh.proc.ActorLogger")) {
      Future<Void> withdrawn = mesh.withdraw(NAME);
      outlastTheStopTimeout();
      assertThat(saved).isEmpty();
      mayAnswer.complete();

      Future.all(call, withdrawn).await();
      assertThat(saved).containsExactly("0");
      assertThat(log.lines()).noneMatch(line -> line.contains("did not stop"));
    }
    client.close().await();
  }

  @Test
  void endOfAShutdownCountsItsEntitiesInOneLine() {
    options.stopTimeout(Duration.ofSeconds(10)).set("mesh.cleanup-timeout", "1s");
    Mesh mesh = alone();
    mesh.onDemand(NAME, Saver::new).await();
    wake(mesh, ids(HANGS, 1_000));

    try (LogLines log = LogLines.of(EntityHost.class)) {
      nodes.get(0).close().await();

      assertThat(log.lines()).singleElement().asString().contains("savers: 1000 entities");
    }
  }

  /** The undeployment of a worker that has saved is queued behind the stops of the others. */
  @Test
  void endOfAShutdownDoesNotCountTheWorkersThatHaveSaved() {
    options.stopTimeout(Duration.ofSeconds(10)).set("mesh.cleanup-timeout", "1s");
    Mesh mesh = alone();
    DeploymentOptions worker = new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER);
    mesh.onDemand(NAME, new EntityOptions().deployment(worker), Saver::new).await();
    wake(mesh, ids(BLOCKS, 2_000));

    try (LogLines log = LogLines.of(EntityHost.class)) {
      nodes.get(0).close().await();

      assertThat(log.lines()).hasSize(1);
      int counted = Integer.parseInt(log.lines().get(0).replaceAll(".*: (\\d+) entities.*", "$1"));
      // Each thread may be in a stop() at the deadline.
      assertThat(saved.size() + counted)
          .isBetween(2_000, 2_000 + VertxOptions.DEFAULT_WORKER_POOL_SIZE);
    }
  }

  @Test
  void handoverOfASingletonWaitsForItsOpenCall() {
    nodes.addAll(OwnVertx.cluster(2));
    for (Vertx node : nodes) {
      Mesh.create(node, options).singleton(NAME, () -> new Saver("one")).await().running().await();
    }
    await().until(() -> NodeQuorum.of(nodes.get(1)).voters().size() == 2);
    Calls calls = Mesh.create(nodes.get(1)).proxy(NAME, Calls.class);
    Future<Void> call = calls.answerLater();
    await().until(() -> called.contains("one"));

    Future<Void> left = Mesh.create(nodes.get(0)).leave();
    outlastTheStopTimeout();
    Future<Void> held = calls.answerAtOnce();
    mayAnswer.complete();

    Future.all(call, held, left).await();
    assertThat(saved).containsExactly("one");
  }

  /** A rebalancing would take the first ranks. It must be over before their requests time out. */
  @Tag("timed")
  @Test
  void rebalancingPassesOverRanksWithLongPlainRequests() {
    nodes.addAll(OwnVertx.cluster(2));
    Mesh.create(nodes.get(0), options).spread(NAME, 4, Plain::new).await().running().await();
    List<Future<?>> calls =
        List.of(
            nodes.get(1).eventBus().request("plain-0", ""),
            nodes.get(1).eventBus().request("plain-1", ""));
    await().until(() -> called.size() == 2);

    Mesh.create(nodes.get(1), options).spread(NAME, 4, Plain::new).await();

    await().atMost(Duration.ofSeconds(25)).until(() -> saved.size() == 2);
    assertThat(saved).containsExactlyInAnyOrder("2", "3");
    mayAnswer.complete();
    Future.all(calls).await();
  }

  /** The first shard is the first that a rebalancing would take. */
  @Tag("full")
  @Test
  void rebalancingPassesOverAShardWithALongCall() {
    nodes.addAll(OwnVertx.cluster(2));
    Mesh first = Mesh.create(nodes.get(0), options);
    EntityMesh savers = first.onDemand(NAME, Saver::new).await();
    List<String> ids =
        ids("id-", 5_000).stream().filter(id -> EntityMessages.shardOf(id) == 0).toList();
    DeliveryOptions patient = new DeliveryOptions().setSendTimeout(600_000);
    wake(first, ids);
    Future<Void> call = first.proxy(NAME, Calls.class, ids.get(0), patient).answerLater();
    String jvm = savers.state(ids.get(0)).await().jvm();

    Mesh second = Mesh.create(nodes.get(1), options);
    second.onDemand(NAME, Saver::new).await();
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .untilAsserted(() -> Future.future(second.localReadiness()).await());

    wake(second, ids.subList(1, ids.size()));
    assertThat(saved).isEmpty();
    assertThat(savers.state(ids.get(0)).await().jvm()).isEqualTo(jvm);
    wake(second, ids("other-", 100));
    assertThat(EntityHosts.of(nodes.get(1)).counts(NAME).active()).isGreaterThan(30);
    mayAnswer.complete();
    call.await();
  }
}
