package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.availability.Scripted.Instance;
import dev.vertxmesh.availability.Scripted.Way;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an instance creates with its own {@code vertx} stops with it, on whichever thread. */
@Tag("slow")
@Timeout(60)
class OwnershipTest {

  @AutoClose private final Scripted app = new Scripted();
  private final Vertx vertx = app.vertx;
  private final int port = FreePorts.one();
  private final Set<Integer> ticking = ConcurrentHashMap.newKeySet();
  private final List<NetClient> clients = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @CsvSource({
    "supervise, thread",
    "supervise, context of main",
    "supervise, plain verticle",
    "supervise, supervised verticle",
    "deployVerticle, thread",
    "deployVerticle, plain verticle"
  })
  void onlyTheSuccessorWorksAfterARestart(String call, String library) throws IOException {
    Function<Supplier<Future<?>>, Future<?>> onLibrary = library(library);
    Function<Instance, Future<?>> start = web -> onLibrary.apply(() -> createResources(web));
    if (call.equals("supervise")) {
      app.supervise(Way.MESH, start);
    } else {
      app.deploy(Way.MESH, start);
    }
    int deployments = vertx.deploymentIDs().size();

    app.restart();

    await().until(() -> clients.size() == 2 && ticksOfAMoment().equals(Set.of(2)));
    for (int count = 0; count < 10; count++) {
      assertThat(vertx.eventBus().request("number", "").await().body()).isEqualTo(2);
      assertThat(EchoClient.postOnce(port, "")).isEqualTo("2");
    }
    await().untilAsserted(() -> assertThat(vertx.deploymentIDs()).hasSize(deployments));
    assertThatThrownBy(() -> clients.get(0).connect(port, Echo.HOST).await())
        .hasMessageContaining("closed");
  }

  @Test
  void onPlainVertxWhatALibraryThreadHasCreatedOutlivesItsVerticle() {
    String id = app.deploy(Way.PLAIN, web -> library("thread").apply(() -> createResources(web)));

    vertx.undeploy(id).await();

    await().until(() -> ticksOfAMoment().equals(Set.of(1)));
    assertThat(vertx.eventBus().request("number", "").await().body()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"thread", "its own context"})
  void stoppedInstanceRegistersNothing(String library) {
    ActorMesh web = app.supervise(Way.MESH, idle -> Future.succeededFuture());
    Instance stopped = app.latest();
    web.stop("a test").await();
    Function<Supplier<Future<?>>, Future<?>> late =
        library.equals("thread") ? library(library) : task -> Contexts.on(stopped.context(), task);

    late.apply(() -> Future.succeededFuture(tickAndConsume(stopped))).await();

    await().during(Duration.ofMillis(200)).until(() -> ticksOfAMoment().isEmpty());
    assertThatThrownBy(() -> vertx.eventBus().request("number", "").await())
        .hasMessageContaining("No handlers");
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "MESH"})
  void deployedVerticleThatUsesTheVertxOfAnotherKeepsItsOwnContext(Way way) {
    app.deploy(way, first -> Future.succeededFuture());
    Vertx borrowed = app.latest().own();
    app.deploy(way, second -> Future.succeededFuture());
    Context own = app.latest().context();

    Future<Context> called =
        Contexts.on(own, () -> borrowed.timer(1).map(due -> Vertx.currentContext()));

    assertThat(called.await()).isSameAs(own);
    assertThat(borrowed).isEqualTo(app.latest().own()).isEqualTo(vertx);
  }

  @Test
  void verticleMayUseTheVertxOfAStoppedOne() {
    ActorMesh first = app.supervise(Way.MESH, idle -> Future.succeededFuture());
    Vertx borrowed = app.latest().own();
    first.stop("a test").await();
    Context own = supervisedContext();

    Future<Context> called =
        Contexts.on(own, () -> borrowed.timer(1).map(due -> Vertx.currentContext()));

    assertThat(called.await()).isSameAs(own);
  }

  @Test
  void meshOutlivesTheInstanceThatHasCreatedIt() {
    List<Mesh> meshes = new CopyOnWriteArrayList<>();
    ActorMesh web =
        app.supervise(
            Way.MESH,
            first ->
                Future.succeededFuture(meshes.add(Mesh.separate(first.own(), new MeshOptions()))));
    web.stop("a test").await();

    ActorMesh later = meshes.get(0).supervise("later", () -> new VerticleBase() {}).await();

    later.running().compose(running -> later.restart("a test")).await();
    assertThat(later.states().await().get(0)).isEqualTo(Status.RUNNING);
  }

  private Future<?> createResources(Instance web) {
    Vertx own = web.own();
    return Future.all(
            tickAndConsume(web),
            own.deployVerticle(child -> Future.succeededFuture()),
            own.createHttpServer()
                .requestHandler(request -> request.response().end("" + web.number))
                .listen(port, Echo.HOST),
            Future.succeededFuture(own.createNetClient()))
        .onSuccess(all -> clients.add(all.resultAt(3)));
  }

  private Future<?> tickAndConsume(Instance web) {
    web.own().setPeriodic(5, tick -> ticking.add(web.number));
    tickByTimers(web);
    return web.own()
        .eventBus()
        .consumer("number", message -> message.reply(web.number))
        .completion();
  }

  private void tickByTimers(Instance web) {
    web.own()
        .timer(5)
        .onSuccess(due -> ticking.add(web.number))
        .onSuccess(due -> tickByTimers(web));
  }

  private Set<Integer> ticksOfAMoment() {
    ticking.clear();
    vertx.timer(50).await();
    return Set.copyOf(ticking);
  }

  /** Returns what runs a task where a library would call back. */
  private Function<Supplier<Future<?>>, Future<?>> library(String kind) {
    if (kind.equals("thread")) {
      return task -> Future.future(done -> new Thread(() -> complete(done, task)).start());
    }
    Context context =
        switch (kind) {
          case "context of main" -> vertx.getOrCreateContext();
          case "plain verticle" -> plainContext();
          default -> supervisedContext();
        };
    return task -> Contexts.on(context, task);
  }

  private static void complete(Promise<Object> done, Supplier<Future<?>> task) {
    task.get().onComplete(done::succeed, done::fail);
  }

  private Context plainContext() {
    Promise<Context> started = Promise.promise();
    vertx.deployVerticle(own -> Future.succeededFuture(started.tryComplete(own))).await();
    return started.future().await();
  }

  private Context supervisedContext() {
    Promise<Context> started = Promise.promise();
    Mesh.create(vertx)
        .supervise(
            "library",
            () -> own -> Future.succeededFuture(started.tryComplete(Vertx.currentContext())))
        .await();
    return started.future().await();
  }
}
