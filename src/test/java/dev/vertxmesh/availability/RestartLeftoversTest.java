package dev.vertxmesh.availability;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.availability.Scripted.Instance;
import dev.vertxmesh.availability.Scripted.Way;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.datagram.DatagramSocket;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.ServerSSLOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.junit.jupiter.params.provider.ValueSource;

/** A restart loses, repeats and keeps nothing: no message, key, port, child or instance. */
@Tag("slow")
@Timeout(90)
class RestartLeftoversTest {

  @AutoClose private final Scripted app = new Scripted();
  private final Vertx vertx = app.vertx;
  private final int port = FreePorts.one();

  @ParameterizedTest
  @EnumSource(names = "PLAIN", mode = Mode.EXCLUDE)
  void successorGetsWhatAPausedConsumerHasBuffered(Way way) {
    Queue<Integer> handled = new ConcurrentLinkedQueue<>();
    app.deploy(
        way,
        web -> {
          MessageConsumer<Integer> consumer = web.own().eventBus().consumer("work");
          return consumer
              .handler(
                  message -> {
                    handled.add(message.body());
                    if (web.number == 1) {
                      consumer.pause();
                    }
                  })
              .completion();
        });
    for (int number = 0; number < 300; number += 2) {
      vertx.eventBus().send("work", number).publish("work", number + 1);
    }

    app.restart();

    await().until(() -> handled.size() >= 300);
    assertThat(handled).containsExactlyElementsOf(IntStream.range(0, 300).boxed().toList());
  }

  @ParameterizedTest
  @EnumSource(names = "PLAIN", mode = Mode.EXCLUDE)
  void eachSubscriberGetsEachPublishedMessageOnce(Way way) {
    publishThroughRestarts(way, 3);
  }

  @ParameterizedTest
  @EnumSource(names = "PLAIN", mode = Mode.EXCLUDE)
  @Tag("full")
  void eachSubscriberGetsEachPublishedMessageOnceDespiteALongBackOff(Way way) {
    publishThroughRestarts(way, 5);
  }

  private void publishThroughRestarts(Way way, int restarts) {
    List<Queue<Integer>> subscribers =
        List.of(new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>());
    app.deploy(
        way,
        web -> {
          subscribers.forEach(
              seen ->
                  web.own().eventBus().<Integer>consumer("news", news -> seen.add(news.body())));
          return Future.succeededFuture();
        });

    int published = 0;
    for (int instance = 1; instance <= restarts; instance++) {
      app.latest().breakDown();
      while (app.stops.get() < instance || published % 2_000 != 0) {
        vertx.eventBus().publish("news", published++);
        int expected = published;
        if (published % 500 == 0) {
          await().until(() -> subscribers.stream().allMatch(seen -> seen.size() >= expected));
        }
      }
    }

    assertThat(app.stops).hasValue(restarts);
    for (Queue<Integer> seen : subscribers) {
      assertThat(seen.stream().distinct().count()).isEqualTo(published).isEqualTo(seen.size());
    }
  }

  @Test
  void successorThatFailsLeavesTheUpdatedKeys(@TempDir Path folder) throws IOException {
    KeyFile first = KeyFile.read(KeyFile.generate(folder.resolve("1.p12"), List.of(Echo.HOST)));
    KeyFile renewed = KeyFile.read(KeyFile.generate(folder.resolve("2.p12"), List.of(Echo.HOST)));
    List<HttpServer> servers = new CopyOnWriteArrayList<>();
    app.deploy(
        Way.MESH,
        web ->
            web.own()
                .createHttpServer(
                    new HttpServerOptions().setSsl(true).setKeyCertOptions(first.options()))
                .requestHandler(request -> request.response().end())
                .listen(port, Echo.HOST)
                .onSuccess(servers::add)
                .compose(listening -> web.own().timer(100))
                .expecting(due -> web.number == 1));
    servers
        .get(0)
        .updateSSLOptions(new ServerSSLOptions().setKeyCertOptions(renewed.options()))
        .await();

    app.latest().breakDown();
    await().until(() -> servers.size() == 3);

    NetClient strict =
        vertx.createNetClient(
            new NetClientOptions()
                .setSsl(true)
                .setHostnameVerificationAlgorithm("")
                .setTrustOptions(new PemTrustOptions().addCertValue(Buffer.buffer(renewed.pem()))));
    assertThat(strict.connect(port, Echo.HOST).await().isSsl()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = "PLAIN", mode = Mode.EXCLUDE)
  void keptAliveConnectionRetainsNoInstance(Way way) throws IOException {
    app.deploy(way, this::serve);
    try (EchoClient kept = new EchoClient(port)) {
      for (int instance = 1; instance <= 10; instance++) {
        assertThat(kept.post("")).isEqualTo("" + instance);
        Mesh.create(vertx).findActors("Instance").compose(web -> web.restart("a test")).await();
        int replaced = instance;
        await().until(() -> app.stops.get() == replaced);
      }

      // The socket keeps its first instance, and the last predecessor until its next connection.
      await()
          .untilAsserted(
              () -> {
                System.gc();
                assertThat(
                        app.instances.stream()
                            .skip(1)
                            .map(one -> one.get())
                            .filter(Objects::nonNull))
                    .hasSizeBetween(1, 2);
              });
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void plainServerOfTheSamePortAnswersDuringASlowRestart(int busyMs) throws IOException {
    Promise<Void> slow = Promise.promise();
    app.supervise(
        Way.MESH, web -> web.number == 1 ? serve(web) : slow.future().compose(now -> serve(web)));
    try (EchoClient kept = new EchoClient(port)) {
      kept.post("");
      vertx
          .deployVerticle(
              context ->
                  vertx
                      .createHttpServer()
                      .requestHandler(request -> request.response().end("plain"))
                      .listen(port, Echo.HOST))
          .await();
      // A busy event loop is the one that the kept connection leaves.
      var unused =
          Contexts.eventLoopOf(app.latest().context())
              .scheduleWithFixedDelay(
                  () -> LockSupport.parkNanos(MILLISECONDS.toNanos(busyMs)), 0, 1, MILLISECONDS);

      app.restart();

      assertThat(kept.post("")).isEqualTo("plain");
      for (int count = 0; count < 4; count++) {
        assertThat(EchoClient.postOnce(port, "")).isEqualTo("plain");
      }
    }
    slow.complete();
    await().until(() -> EchoClient.postOnce(port, "").equals("2"));
  }

  @Test
  void successorListensAlthoughItsPredecessorBlocksItsEventLoop() throws IOException {
    CompletableFuture<Void> release = new CompletableFuture<>();
    MeshOptions impatient =
        new MeshOptions().set("mesh.hang-timeout", "1s").set("mesh.actor.stop-timeout", "500ms");
    Mesh.create(vertx, impatient)
        .supervise(ActorSpec.of("web", () -> app.new Instance(Way.MESH, this::serve)))
        .compose(ActorMesh::running)
        .await();
    int first = app.starts.get();
    try {
      app.latest().context().runOnContext(turn -> release.join());
      await().until(() -> app.starts.get() > first);
      assertThat(Integer.parseInt(EchoClient.postOnce(port, ""))).isGreaterThan(first);
    } finally {
      release.complete(null);
    }
  }

  @Test
  void successorTakesAFixedUdpPort() {
    Queue<Integer> receivers = new ConcurrentLinkedQueue<>();
    app.deploy(
        Way.MESH,
        web ->
            web.own()
                .createDatagramSocket()
                .handler(packet -> receivers.add(web.number))
                .listen(port, Echo.HOST));

    app.restart();

    DatagramSocket sender = vertx.createDatagramSocket();
    sender.send("ping", port, Echo.HOST).await();
    await().untilAsserted(() -> assertThat(receivers).containsExactly(2));
  }

  @ParameterizedTest
  @CsvSource({
    "MESH, 1, EVENT_LOOP",
    "MESH, 2, WORKER",
    "MESH_WITH_INJECTED_VERTX, 1, EVENT_LOOP",
    "MESH_WITH_INJECTED_VERTX, 2, WORKER"
  })
  void childrenAreReplacedWithTheirParents(Way way, int instances, ThreadingModel threading) {
    AtomicInteger children = new AtomicInteger();
    app.options.setInstances(instances).setThreadingModel(threading);
    String id = app.deploy(way, web -> web.own().deployVerticle(counted(children)));

    for (int round = 1; round <= 2; round++) {
      Mesh.create(vertx).findActors("Instance").compose(web -> web.restart("a test")).await();
      int replaced = round * instances;
      await().until(() -> app.stops.get() == replaced && children.get() == instances);
    }

    await()
        .untilAsserted(() -> assertThat(vertx.deploymentIDs()).hasSize(1 + instances).contains(id));
    vertx.undeploy(app.latest().deploymentID()).await();
    assertThat(children).hasValue(0);
    assertThat(vertx.deploymentIDs()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = "PLAIN", mode = Mode.EXCLUDE)
  void exceptionInALateChildRestartsItsSupervisedParent(Way way) {
    app.supervise(way, web -> Future.succeededFuture());
    Instance parent = app.latest();
    Deployable child =
        context ->
            vertx
                .eventBus()
                .<String>consumer("parse", text -> Integer.parseInt(text.body()))
                .completion();
    Promise<String> deployed = Promise.promise();
    parent.context().runOnContext(turn -> parent.own().deployVerticle(child).onComplete(deployed));
    deployed.future().await();

    vertx.eventBus().send("parse", "bad");

    await().until(() -> app.starts.get() == 2);
    assertThat(vertx.deploymentIDs()).doesNotContain(deployed.future().result());
  }

  private static Deployable counted(AtomicInteger running) {
    return new Deployable() {
      @Override
      public Future<?> deploy(Context context) {
        return Future.succeededFuture(running.incrementAndGet());
      }

      @Override
      public Future<?> undeploy(Context context) {
        return Future.succeededFuture(running.decrementAndGet());
      }
    };
  }

  private Future<?> serve(Instance web) {
    return web.own()
        .createHttpServer()
        .requestHandler(request -> request.response().end("" + web.number))
        .listen(port, Echo.HOST);
  }
}
