package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.proc.ScriptedActor;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(90)
@DisplayName("mesh.deployVerticle heals a verticle, and otherwise behaves as vertx.deployVerticle")
class DeployVerticleTest {

  private static final String LOOPBACK = "127.0.0.1";
  private static final int LOOPS = 4;

  /** Longer than each limit that {@link #impatient} sets. */
  private static final long BEYOND_LIMITS_MS = 1200;

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(LOOPS));
  private final List<Web> started = new CopyOnWriteArrayList<>();
  private final List<Web> stopped = new CopyOnWriteArrayList<>();
  private final AtomicInteger created = new AtomicInteger();
  private final int port = FreePorts.one();
  private final HttpClient keptAlive = vertx.createHttpClient();
  private final HttpClient connecting =
      vertx.createHttpClient(new HttpClientOptions().setKeepAlive(false));

  private Mesh mesh = Mesh.create(vertx);
  private volatile Function<Web, Future<?>> onStart = web -> Future.succeededFuture();
  private volatile Function<Web, Future<?>> onStop = web -> Future.succeededFuture();

  /** Who deploys; plain Vert.x is the control. */
  enum Way {
    PLAIN,
    MESH
  }

  private final class Web extends VerticleBase {

    private final int number = created.incrementAndGet();
    private Thread thread;

    @Override
    public Future<?> start() {
      thread = Thread.currentThread();
      return onStart
          .apply(this)
          .andThen(
              done -> {
                if (done.succeeded()) {
                  started.add(this);
                }
              });
    }

    @Override
    public Future<?> stop() {
      return onStop.apply(this).andThen(done -> stopped.add(this));
    }

    Vertx own() {
      return this.vertx;
    }

    Context context() {
      return context;
    }

    Future<?> listen() {
      return own()
          .createHttpServer()
          .requestHandler(request -> own().setTimer(5, due -> request.response().end("" + number)))
          .listen(port, LOOPBACK);
    }

    void breakDown() {
      MeshContext.of(context).fail(new IOException("the connection is lost"));
    }

    void throwInATask() {
      context.runOnContext(
          turn -> {
            throw new IllegalStateException("the stream has died");
          });
    }
  }

  /** Fails when it gets a message, and answers with its incarnation. */
  public static final class Named extends VerticleBase {
    @Override
    public Future<?> start() {
      MeshContext own = MeshContext.of(context);
      vertx.eventBus().consumer("fail", message -> own.fail(new IOException("lost")));
      return vertx
          .eventBus()
          .consumer(own.inbox(), ask -> ask.reply(own.incarnation()))
          .completion();
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @ParameterizedTest
  @EnumSource
  void appliesEveryOption(Way way) {
    JsonObject config = JsonObject.of("mesh", JsonObject.of("size", 1));
    ClassLoader loader = new ClassLoader(getClass().getClassLoader()) {};
    List<ClassLoader> loaders = new CopyOnWriteArrayList<>();
    onStart = web -> Future.succeededFuture(loaders.add(web.thread.getContextClassLoader()));
    String id =
        deploy(
                way,
                instances(3)
                    .setConfig(config)
                    .setClassLoader(loader)
                    .setThreadingModel(ThreadingModel.WORKER)
                    .setWorkerPoolName("own")
                    .setWorkerPoolSize(1))
            .await();
    assertThat(created).hasValue(3);
    if (way == Way.MESH) {
      restart(started.get(0));
      assertThat(created).hasValue(4);
    }

    assertThat(loaders).containsOnly(loader);
    assertThat(vertx.deploymentIDs()).containsExactly(id);
    for (Web web : started) {
      assertThat(web.config()).isEqualTo(config);
      assertThat(web.deploymentID()).isEqualTo(id);
      assertThat(web.context().getInstanceCount()).isEqualTo(3);
      assertThat(web.thread.getName()).isEqualTo("own-0");
      assertThat(web.own()).isInstanceOf(VertxInternal.class);
    }
  }

  @Test
  void usesAllEventLoopsAndNamesEachDeployment() {
    for (String name : List.of("Web", "Web-2")) {
      deploy(Way.MESH, instances(LOOPS / 2)).await();
      ActorMesh found = mesh.findActors(name).await();
      assertThat(found.ranks()).isEqualTo(LOOPS / 2);
      found.running().await();
    }
    restart(started.get(1));

    assertThat(live().stream().map(web -> web.thread)).hasSize(LOOPS).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @EnumSource
  void takenPortFailsTheFutureAndLeavesNothing(Way way) throws IOException {
    onStart =
        web ->
            web.own()
                .eventBus()
                .consumer("left", ask -> ask.reply(""))
                .completion()
                .compose(registered -> web.number == 1 ? web.listen() : Future.succeededFuture());
    try (ServerSocket taken = new ServerSocket()) {
      taken.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      assertThatThrownBy(deploy(way, instances(2))::await).isInstanceOf(BindException.class);
    }

    assertThat(stopped).hasSize(1).isEqualTo(started);
    assertThat(vertx.deploymentIDs()).isEmpty();
    assertThat(mesh.list().await()).isEmpty();
    assertThatThrownBy(vertx.eventBus().request("left", "")::await)
        .hasMessageContaining("No handlers");
    deploy(Way.MESH, instances(1)).await();
    mesh.findActors("Web").compose(ActorMesh::running).await();
    assertThat(created).hasValue(3);
  }

  @ParameterizedTest
  @EnumSource
  void lateCallbackRunsOnAContext(Way way) {
    Future<String> deployed = deploy(way, instances(1));
    deployed.await();

    assertThat(deployed.map(id -> Vertx.currentContext()).await()).isNotNull();
  }

  @ParameterizedTest
  @EnumSource
  void pendingStartIsNotListedAndEndsQuietlyWithVertx(Way way) {
    List<Throwable> reported = new CopyOnWriteArrayList<>();
    vertx.exceptionHandler(reported::add);
    Promise<Void> starting = Promise.promise();
    onStart =
        web -> {
          starting.complete();
          return Promise.promise().future();
        };
    Future<String> deployed = deploy(way, instances(1));
    starting.future().await();

    assertThat(vertx.deploymentIDs()).isEmpty();
    vertx.close().await();

    assertThat(deployed.failed()).isTrue();
    assertThat(reported).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void childThatStartsAfterTheUndeploymentOfItsParentIsStopped(Way way) {
    List<Throwable> reported = new CopyOnWriteArrayList<>();
    vertx.exceptionHandler(reported::add);
    String id = deploy(way, instances(1)).await();
    Promise<Void> starting = Promise.promise();
    Promise<Void> late = Promise.promise();
    onStart =
        child -> {
          starting.complete();
          return late.future();
        };
    Future<String> child =
        Contexts.on(started.get(0).context(), () -> vertx.deployVerticle(new Web()));
    starting.future().await();

    vertx.undeploy(id).await();
    late.complete();

    assertThatThrownBy(child::await).hasMessageContaining("child of parent");
    assertThat(stopped).extracting(web -> web.number).containsExactly(1, 2);
    assertThat(reported).isEmpty();
  }

  @Test
  void restartsLoseNoRequestAndKeepTheId() {
    onStart = Web::listen;
    String id = deploy(Way.MESH, instances(2)).await();
    List<MeshEvent> events = new CopyOnWriteArrayList<>();
    mesh.find("Web").await().subscribe(events::add).await();

    for (int restart = 1; restart <= 3; restart++) {
      live().get(0).breakDown();
      while (stopped.size() < restart) {
        Future.all(get(keptAlive), get(keptAlive), get(connecting)).await();
      }
    }

    await().until(() -> events.stream().filter(MeshEvent::isBack).count() == 3);
    assertThat(events).filteredOn(MeshEvent::isFailure).hasSize(3);
    vertx.undeploy(id).await();
    assertThat(stopped).hasSize(5).containsExactlyInAnyOrderElementsOf(started);
    assertThat(mesh.list().await()).isEmpty();
    assertThatThrownBy(get(connecting)::await).isInstanceOf(ConnectException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oldInstanceStaysUntilASuccessorStarts(boolean listensFirst) {
    AtomicInteger ticks = new AtomicInteger();
    onStart =
        web -> web.listen().map(bound -> web.own().setPeriodic(5, due -> ticks.incrementAndGet()));
    deploy(Way.MESH, instances(1)).await();
    onStart =
        web ->
            (listensFirst ? web.listen() : Future.succeededFuture())
                .compose(bound -> web.own().timer(50))
                .compose(due -> Future.failedFuture("the table exists already"));

    started.get(0).breakDown();
    while (created.get() < 4) {
      Future.all(get(connecting), get(connecting), get(connecting)).await();
    }

    ticks.set(0);
    await().until(() -> ticks.get() > 1);
    Future.future(mesh.readiness()).await();
    assertThat(stopped).isEmpty();
    onStart = Web::listen;
    await().until(() -> stopped.size() == 1);
    assertThat(get(connecting).await()).isNotEqualTo("1");
  }

  @Tag("clients")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sharedPoolSurvivesTheRestartOfItsCreator(boolean injectedVertx) {
    try (Postgres postgres = Postgres.start()) {
      List<Pool> pools = new CopyOnWriteArrayList<>();
      onStart =
          web -> {
            Pool pool =
                Pool.pool(
                    injectedVertx ? vertx : web.own(),
                    postgres.options(),
                    new PoolOptions().setShared(true).setMaxSize(1));
            pools.add(pool);
            return pool.query("SELECT 1").execute();
          };
      String id = deploy(Way.MESH, instances(1)).await();
      int session = session(pools.get(0));

      restart(started.get(0));
      CloseHooks.closed(started.get(0).context()).await();

      assertThat(session(pools.get(1))).isEqualTo(session);
      // The pool refers only weakly to the client with which it reconnects.
      System.gc();
      postgres.killConnections();
      await().ignoreExceptions().until(() -> session(pools.get(1)) != session);
      vertx.undeploy(id).await();
      await().until(() -> postgres.connections().isEmpty());
    }
  }

  private static int session(Pool pool) {
    return pool.query("SELECT pg_backend_pid()").execute().await().iterator().next().getInteger(0);
  }

  @ParameterizedTest
  @EnumSource
  void strayExceptionNeitherFailsTheFirstStartNorRestarts(Way way) {
    onStart =
        web -> {
          if (web.number == 1) {
            web.throwInATask();
          }
          return web.own().timer(20);
        };

    deploy(way, instances(1)).await();

    mesh.list().await();
    await().during(Duration.ofMillis(300)).until(() -> started.size() == 1);
  }

  @Test
  void blockedEventLoopsRestartNothing() {
    impatient(MeshSettings.HANG_TIMEOUT);
    deploy(Way.MESH, instances(LOOPS)).await();
    ActorMesh found = mesh.findActors("Web").await();
    CompletableFuture<Void> release =
        new CompletableFuture<Void>()
            .completeOnTimeout(null, BEYOND_LIMITS_MS, TimeUnit.MILLISECONDS);

    Future.all(
            started.stream()
                .map(
                    web -> Contexts.on(web.context(), () -> Future.succeededFuture(release.join())))
                .toList())
        .await();

    found.running().await();
    restart(started.get(0));
    assertThat(created).hasValue(LOOPS + 1);
  }

  @Test
  void stopOfARankReachesItsBrokenInstance() {
    deploy(Way.MESH, instances(2)).await();
    onStart = web -> Future.failedFuture("the table exists already");
    Web broken = started.get(0);
    broken.breakDown();
    await().until(() -> created.get() > 3);

    mesh.find("Web")
        .await()
        .stop(Ranks.of(MeshContext.of(broken.context()).rank()), "a test", Duration.ofSeconds(20))
        .await();

    await().untilAsserted(() -> assertThat(stopped).containsExactly(broken));
  }

  @Test
  void supplierOfOneObjectKeepsItRunning() {
    Web only = new Web();
    mesh.deployVerticle(() -> only).await();
    List<String> causes = new CopyOnWriteArrayList<>();
    mesh.find("Web").await().onFailure(event -> causes.add(event.cause().message())).await();

    only.breakDown();

    await().until(() -> causes.toString().contains("call the constructor in the supplier"));
    assertThat(started).hasSize(1);
    assertThat(stopped).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void restartsAClassOrAName(boolean byName) {
    (byName ? mesh.deployVerticle(Named.class.getName()) : mesh.deployVerticle(Named.class))
        .await();
    ActorMesh named = mesh.findActors("Named").await();
    long first = named.ask(0, "", Long.class).await();

    vertx.eventBus().send("fail", "");

    await().until(() -> named.ask(0, "", Long.class).await() > first);
  }

  @Test
  void obeysItsController() {
    deploy(Way.MESH, instances(2)).await();
    ActorMesh web = mesh.findActors("Web").await();

    web.restart("a test").await();
    await().until(() -> stopped.size() == 2);
    assertThat(live()).hasSize(2);

    web.stop("a test").await();
    assertThat(live()).isEmpty();
    await().until(() -> vertx.deploymentIDs().isEmpty());
  }

  @ParameterizedTest
  @EnumSource
  void childrenStopBeforeTheirOwnParent(Way child) {
    onStart = web -> web.number % 2 == 1 ? deploy(child, instances(1)) : Future.succeededFuture();
    String id = deploy(Way.MESH, instances(1)).await();

    restart(started.get(1));
    assertThat(stopped).extracting(web -> web.number).containsExactly(2, 1);
    vertx.undeploy(id).await();

    assertThat(stopped).extracting(web -> web.number).containsExactly(2, 1, 4, 3);
    assertThat(vertx.deploymentIDs()).isEmpty();
  }

  @Test
  void childOfAPlainVerticleStopsWithItAfterARestart() {
    String parent = vertx.deployVerticle(context -> deploy(Way.MESH, instances(1))).await();
    restart(started.get(0));

    vertx.undeploy(parent).await();

    assertThat(stopped).hasSize(2);
  }

  @Test
  void childOfAnActorOfAProcFailsWithIt() {
    ScriptedActor parent = ScriptedActor.running(ProcBench.on(vertx, Map.of()), idle -> {});
    Contexts.on(parent.context(), () -> deploy(Way.MESH, instances(1))).await();
    assertThat(mesh.list().await()).isEmpty();

    started.get(0).throwInATask();

    CloseHooks.closed(parent.context()).await();
    assertThat(stopped).hasSize(1).isEqualTo(started);
  }

  @Test
  void failedStartReleasesAChildThatIsStillStarting() {
    Promise<Context> child = Promise.promise();
    onStart =
        web -> {
          if (web.number == 2) {
            child.complete(web.context());
            return Promise.promise().future();
          }
          deploy(Way.PLAIN, instances(1));
          return child.future().compose(starting -> Future.failedFuture("no database"));
        };

    assertThatThrownBy(deploy(Way.MESH, instances(1))::await).hasMessage("no database");

    await().until(CloseHooks.closed(child.future().result())::isComplete);
  }

  @Test
  void undeploysWhileASuccessorStarts() {
    String id = deploy(Way.MESH, instances(1)).await();
    onStart = web -> Promise.promise().future();
    started.get(0).breakDown();
    await().until(() -> created.get() == 2);

    vertx.undeploy(id).await();

    assertThat(stopped).hasSize(1);
    assertThat(mesh.list().await()).isEmpty();
  }

  @Test
  void blockingStartHasNoLimitAndDelaysNoOtherDeployment() {
    impatient(MeshSettings.ACTOR_SPAWN_MAX_IDLE, MeshSettings.HANG_TIMEOUT);
    CompletableFuture<Void> release = new CompletableFuture<>();
    onStart = web -> Future.succeededFuture(web.number <= LOOPS ? release.join() : null);
    Future<String> blocked = deploy(Way.MESH, instances(LOOPS));
    try {
      deploy(Way.MESH, instances(1).setThreadingModel(ThreadingModel.WORKER));
      await().during(Duration.ofMillis(BEYOND_LIMITS_MS)).until(() -> started.size() == 1);
    } finally {
      release.complete(null);
    }

    blocked.await();
    assertThat(created).hasValue(LOOPS + 1);
  }

  @ParameterizedTest
  @EnumSource
  void verticleClosesVertxWhichWaitsForItsSlowStop(Way way) {
    impatient(MeshSettings.ACTOR_STOP_TIMEOUT, MeshSettings.CLEANUP_TIMEOUT);
    AtomicBoolean flushed = new AtomicBoolean();
    onStop = web -> web.own().timer(BEYOND_LIMITS_MS).onSuccess(due -> flushed.set(true));
    deploy(way, instances(1)).await();
    mesh.list().await();
    Web web = started.get(0);

    Contexts.on(web.context(), web.own()::close).await();

    assertThat(flushed).isTrue();
    assertThat(stopped).containsExactly(web);
  }

  @ParameterizedTest
  @EnumSource
  void failedStopFailsTheUndeployment(Way way) {
    Exception own = new IOException("not flushed");
    onStop = web -> Future.failedFuture(own);
    String id = deploy(way, instances(1)).await();
    mesh.list().await();

    assertThatThrownBy(vertx.undeploy(id)::await).isSameAs(own);

    assertThat(vertx.deploymentIDs()).isEmpty();
    assertThat(created).hasValue(1);
  }

  @ParameterizedTest
  @EnumSource
  void exceptionHandlersAreCalled(Way way) {
    List<String> handlers = new CopyOnWriteArrayList<>();
    vertx.exceptionHandler(failure -> handlers.add("vertx"));
    deploy(way, instances(2)).await();
    started.get(0).context().exceptionHandler(failure -> handlers.add("context"));

    List.copyOf(started).forEach(Web::throwInATask);

    await().untilAsserted(() -> assertThat(handlers).containsExactlyInAnyOrder("vertx", "context"));
  }

  @Test
  void badInputFailsAtOnceWithTheRemedy() {
    assertThat(deploy(Way.MESH, instances(0)).cause()).hasMessageContaining("1 or more");
    assertThat(deploy(Way.MESH, null).cause()).hasMessageContaining("new DeploymentOptions()");
    assertThat(mesh.deployVerticle((String) null).cause()).hasMessageContaining("pass a supplier");
    assertThat(mesh.deployVerticle(Web.class).cause()).hasMessageContaining("public constructor");
    assertThat(mesh.deployVerticle(() -> null).cause()).hasMessageContaining("null");
    assertThatThrownBy(mesh.deployVerticle("no.Such")::await)
        .isInstanceOf(ClassNotFoundException.class);
    assertThatThrownBy(
            mesh.supervise(ActorSpec.of("ha", Web::new).deployment(instances(1).setHa(true)))
                ::await)
        .hasMessageContaining("use Mesh.singleton");
    assertThat(created).hasValue(0);
    assertThat(vertx.deploymentIDs()).isEmpty();
    assertThat(mesh.list().await()).isEmpty();
  }

  @Test
  void superviseTakesDeploymentOptions() {
    DeploymentOptions options =
        instances(3)
            .setConfig(JsonObject.of("size", 1))
            .setThreadingModel(ThreadingModel.WORKER)
            .setWorkerPoolName("own");
    onStart =
        web -> {
          MeshContext own = MeshContext.of(web.context());
          return web.own()
              .eventBus()
              .consumer(own.inbox(), ask -> ask.reply(own.rank() + web.config().getInteger("size")))
              .completion();
        };
    ActorMesh web = mesh.supervise(ActorSpec.of("web", Web::new).deployment(options)).await();

    restart(started.get(2));

    for (int rank = 0; rank < 3; rank++) {
      assertThat(web.ask(rank, "", Integer.class).await()).isEqualTo(rank + 1);
    }
    assertThat(started).hasSize(4).allMatch(one -> one.thread.getName().startsWith("own-"));
  }

  private void impatient(Setting<?>... limits) {
    MeshOptions options = new MeshOptions();
    Stream.of(limits).forEach(limit -> options.set(limit.name(), "800ms"));
    mesh = Mesh.create(vertx, options);
  }

  private Future<String> deploy(Way way, DeploymentOptions options) {
    return way == Way.MESH
        ? mesh.deployVerticle(Web::new, options)
        : vertx.deployVerticle(Web::new, options);
  }

  private static DeploymentOptions instances(int count) {
    return new DeploymentOptions().setInstances(count);
  }

  private void restart(Web web) {
    web.breakDown();
    await().until(() -> stopped.contains(web));
  }

  private List<Web> live() {
    return started.stream().filter(web -> !stopped.contains(web)).toList();
  }

  private Future<String> get(HttpClient client) {
    return Contexts.run(
        vertx,
        () ->
            client
                .request(HttpMethod.GET, port, LOOPBACK, "/")
                .compose(
                    request ->
                        request
                            .send()
                            .expecting(response -> response.statusCode() == 200)
                            .compose(response -> response.body()))
                .map(Object::toString));
  }
}
