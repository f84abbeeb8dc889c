package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import io.vertx.circuitbreaker.CircuitBreaker;
import io.vertx.circuitbreaker.CircuitBreakerOptions;
import io.vertx.circuitbreaker.CircuitBreakerState;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.ext.web.client.WebClient;
import io.vertx.ext.web.client.WebClientOptions;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.RedisClientType;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.RedisOptions;
import io.vertx.redis.client.Request;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The clients of {@code main} work for the others after one of their users has stopped. */
@Tag("slow")
@Tag("clients")
@Timeout(180)
class SharedClientsTest {

  private static final int POOL_SIZE = 4;
  private static final long HOUR_MS = 3_600_000;
  private static final long RESET_MS = 500;
  private static final Duration NEVER = Duration.ofHours(1);

  @AutoClose private static Postgres postgres;
  @AutoClose private static RedisServer redisServer;

  private final Vertx main = Vertx.vertx();
  private final Mesh mesh = Mesh.create(main, new MeshOptions().arbiter(Arbiter.alone()));
  private final Pool pool =
      Pool.pool(main, postgres.options(), new PoolOptions().setMaxSize(POOL_SIZE));
  private final Redis redis =
      Redis.createClient(
          main, new RedisOptions().setConnectionString(redisServer.url()).setMaxPoolWaiting(-1));
  private final AsyncMap<String, String> map =
      main.sharedData().<String, String>getAsyncMap("map").await();
  private final WebClient web =
      WebClient.create(
          main, new WebClientOptions().setDefaultHost(Echo.HOST).setDefaultPort(startWebServer()));

  /** The latest instance of each id. */
  private final Map<String, User> users = new ConcurrentHashMap<>();

  private final AtomicInteger stops = new AtomicInteger();
  private final AtomicInteger waiting = new AtomicInteger();
  private final AtomicInteger lateDeliveries = new AtomicInteger();
  private volatile Function<User, Future<?>> work = user -> Future.succeededFuture();

  /** Answers each call with the outcome of the test's work, and throws on "bad". */
  private final class User extends VerticleBase {
    private final String id;
    private final boolean plain;
    private volatile RedisConnection subscription;
    private volatile boolean closed;

    User(String id, boolean plain) {
      this.id = id;
      this.plain = plain;
    }

    @Override
    public Future<?> start() {
      users.put(id, this);
      CloseHooks.closed(context)
          .onComplete(
              done -> {
                closed = true;
                stops.incrementAndGet();
              });
      String address = plain ? id : MeshContext.of(context).inbox();
      return vertx.eventBus().localConsumer(address, this::handle).completion();
    }

    private void handle(Message<String> call) {
      if (call.body().equals("bad")) {
        throw new IllegalArgumentException("bad input");
      }
      work.apply(this).onComplete(done -> call.reply(id), failed -> call.fail(500, "" + failed));
    }

    @Override
    public Future<?> stop() {
      return subscription == null
          ? Future.succeededFuture()
          : subscription.handler(ignored -> {}).close();
    }

    Vertx own() {
      return vertx;
    }

    Context context() {
      return context;
    }

    /** Runs a task as a part of this instance, outside of its calls. */
    <T> Future<T> run(Supplier<Future<T>> task) {
      return Contexts.on(context, task);
    }

    boolean closing() {
      return ((ContextInternal) context).closeFuture().isClosed();
    }

    void onDelivery() {
      lateDeliveries.addAndGet(closed ? 1 : 0);
    }
  }

  @BeforeAll
  static void startServers(@TempDir Path directory) throws IOException {
    redisServer = new RedisServer(directory);
    postgres = Postgres.start();
    postgres.sql("CREATE TABLE booking (id text)");
  }

  private int startWebServer() {
    main.eventBus().localConsumer("silent", message -> {});
    main.eventBus().localConsumer("echo", message -> message.reply(""));
    return main.createHttpServer()
        .requestHandler(SharedClientsTest::answer)
        .listen(0, Echo.HOST)
        .await()
        .actualPort();
  }

  private static void answer(HttpServerRequest request) {
    if (!request.path().equals("/silent")) {
      request.response().end();
    }
  }

  @AfterEach
  void close() {
    main.close().await();
    postgres.killConnections();
    postgres.sql("TRUNCATE booking");
  }

  // Transactions

  @ParameterizedTest
  @CsvSource({
    "reply, EVENT_LOOP",
    "reply, WORKER",
    "reply on the Vertx of main, EVENT_LOOP",
    "timer, EVENT_LOOP",
    "promise of a timer, EVENT_LOOP",
    "retry of a breaker, EVENT_LOOP"
  })
  void badMessageRollsBackTwentyTransactionsOfOneCall(String kind, ThreadingModel threading) {
    EntityMesh entities = entities(NEVER, new DeploymentOptions().setThreadingModel(threading));
    work =
        user -> {
          IntStream.range(0, 20).forEach(each -> book(user, sql -> waitLong(kind, user)));
          return Future.succeededFuture();
        };
    call(entities, "a").await();
    until(() -> waiting.get() == POOL_SIZE);

    failInstance(entities, "a");

    until(() -> waiting.get() == 20);
    assertPoolIsFree(0);
  }

  private Future<?> waitLong(String kind, User user) {
    DeliveryOptions patient = new DeliveryOptions().setSendTimeout(HOUR_MS);
    waiting.incrementAndGet();
    return switch (kind) {
      case "reply" -> user.own().eventBus().request("silent", "", patient);
      case "reply on the Vertx of main" -> main.eventBus().request("silent", "", patient);
      case "timer" -> user.own().timer(HOUR_MS);
      case "promise of a timer" -> Future.future(due -> main.setTimer(HOUR_MS, due::complete));
      // The retries of an operation that has begun after the stop still run.
      default ->
          CircuitBreaker.create("retry", main, new CircuitBreakerOptions().setMaxRetries(1))
              .retryPolicy((failure, count) -> user.closing() ? 1 : HOUR_MS)
              .execute(() -> Future.failedFuture("try again"));
    };
  }

  @Test
  void transactionStaysWholeAlthoughACancelledTimerRefersToItsConnection() {
    SqlConnection blocker = pool.getConnection().await();
    blocker.query("SELECT pg_advisory_lock(1)").execute().await();
    Promise<Object> booked = Promise.promise();
    work =
        user -> {
          book(
                  user,
                  sql -> {
                    user.own().setTimer(HOUR_MS, overdue -> sql.close());
                    waiting.incrementAndGet();
                    return sql.query("SELECT pg_advisory_xact_lock(1)")
                        .execute()
                        .compose(free -> sql.query("INSERT INTO booking VALUES ('b')").execute());
                  })
              .onComplete(booked::succeed, booked::fail);
          return Future.succeededFuture();
        };
    EntityMesh entities = entities(NEVER, new DeploymentOptions());
    call(entities, "a").await();
    until(() -> waiting.get() == 1);

    failInstance(entities, "a");
    blocker.query("SELECT pg_advisory_unlock(1)").execute().eventually(blocker::close).await();

    until(booked.future()::isComplete);
    assertPoolIsFree(2);
  }

  @Test
  void loopThatHoldsAConnectionStopsWithItsInstance() {
    SqlConnection ofMain = pool.getConnection().await();
    work = user -> Future.succeededFuture(poll(user, ofMain));
    EntityMesh entities = entities(NEVER, new DeploymentOptions());
    call(entities, "a").await();

    failInstance(entities, "a");

    // The first round, and one for each failure: at the stop, two of its unit, two of the
    // connection.
    await().during(Duration.ofMillis(300)).until(() -> waiting.get() <= 6);
  }

  private Future<?> poll(User user, SqlConnection sql) {
    waiting.incrementAndGet();
    return sql.query("SELECT 1")
        .execute()
        .compose(rows -> user.own().timer(HOUR_MS))
        .onComplete(ignored -> poll(user, sql));
  }

  // The timers of clients

  @Test
  void breakerResetsAndAnEntryExpiresAfterTheInstanceThatUsedThem() {
    CircuitBreaker breaker = openBreakerAndPutEntry(false, RESET_MS);

    until(() -> breaker.state() == CircuitBreakerState.HALF_OPEN && map.size().await() == 0);
  }

  @Test
  void plainVertxCancelsThoseTimersWithTheVerticle() {
    CircuitBreaker breaker = openBreakerAndPutEntry(true, 3_000);

    main.timer(3_100).await();

    assertThat(breaker.state()).isEqualTo(CircuitBreakerState.OPEN);
    assertThat(map.size().await()).isEqualTo(1);
  }

  private CircuitBreaker openBreakerAndPutEntry(boolean plain, long millis) {
    CircuitBreaker breaker =
        CircuitBreaker.create(
            "shared", main, new CircuitBreakerOptions().setMaxFailures(1).setResetTimeout(millis));
    useAndStop(
        plain,
        user ->
            breaker
                .execute(() -> Future.failedFuture("down"))
                .transform(opened -> map.put("key", "value", millis)));
    return breaker;
  }

  @Test
  void breakerOfAnInstanceStopsItsNotifications() {
    AtomicInteger notifications = new AtomicInteger();
    main.eventBus().localConsumer("breakers", message -> notifications.incrementAndGet());
    CircuitBreakerOptions options =
        new CircuitBreakerOptions().setNotificationAddress("breakers").setNotificationPeriod(1);

    useAndStop(
        false, user -> Future.succeededFuture(CircuitBreaker.create("own", user.own(), options)));

    AtomicInteger before = new AtomicInteger();
    await()
        .during(Duration.ofMillis(200))
        .until(() -> before.getAndSet(notifications.get()) == before.get());
    assertThat(notifications).hasPositiveValue();
  }

  @Test
  void trialOfABreakerTimesOutAfterItsInstance() {
    CircuitBreaker timed =
        CircuitBreaker.create(
            "timed", main, new CircuitBreakerOptions().setResetTimeout(1).setTimeout(RESET_MS));
    timed.open();
    until(() -> timed.state() == CircuitBreakerState.HALF_OPEN);

    useAndStop(
        false, user -> Future.succeededFuture(timed.execute(() -> Promise.promise().future())));

    until(() -> succeeds(timed.execute(() -> Future.succeededFuture())));
  }

  @Test
  void clusterClientForgetsAFailureAfterTheInstanceThatMetIt(@TempDir Path directory)
      throws IOException {
    try (RedisServer node = RedisServer.clustered(directory)) {
      Redis cluster =
          Redis.createClient(
              main,
              new RedisOptions()
                  .setType(RedisClientType.CLUSTER)
                  .setConnectionString(node.url())
                  .setTopologyCacheTTL(RESET_MS));
      Request get = Request.cmd(Command.GET, "key");
      useAndStop(false, user -> cluster.send(get).transform(SharedClientsTest::expectFailure));

      Redis.createClient(main, node.url())
          .send(Request.cmd(Command.CLUSTER, "ADDSLOTSRANGE", 0, 16_383))
          .await();

      until(() -> succeeds(cluster.send(get)));
    }
  }

  private static Future<Object> expectFailure(AsyncResult<?> result) {
    return result.failed() ? Future.succeededFuture() : Future.failedFuture("it has succeeded");
  }

  @Test
  void requestOfAWebClientTimesOutAfterItsInstance() {
    Promise<Object> outcome = Promise.promise();

    useAndStop(
        false,
        user ->
            Future.succeededFuture(
                web.get("/silent").idleTimeout(RESET_MS).send().onFailure(outcome::complete)));

    until(outcome.future()::isComplete);
    assertThat(outcome.future().result()).isInstanceOf(TimeoutException.class);
  }

  /** Stops a verticle at once after its work, on its own event loop. */
  private void useAndStop(boolean plain, Function<User, Future<?>> use) {
    if (plain) {
      main.deployVerticle(new User("a", true)).await();
    } else {
      call(entities(NEVER, new DeploymentOptions()), "a").await();
    }
    User user = users.get("a");
    user.run(
            () ->
                use.apply(user)
                    .compose(
                        used ->
                            plain
                                ? main.undeploy(user.deploymentID())
                                : MeshContext.of(user.context()).fail(new IOException("broken"))))
        .await();
    until(() -> user.closed);
  }

  // Cached futures and worker pools

  @ParameterizedTest
  @CsvSource({"true, EVENT_LOOP,", "false, EVENT_LOOP,", "false, WORKER,", "false, WORKER, own"})
  void futureOfAStoppedInstanceServesTheOthers(
      boolean plain, ThreadingModel threading, String workers) {
    DeploymentOptions options =
        new DeploymentOptions().setThreadingModel(threading).setWorkerPoolName(workers);
    Function<String, Future<?>> caller = callerOf(plain, Duration.ofMillis(100), options);
    Map<String, Future<?>> cache = new ConcurrentHashMap<>();
    work =
        user ->
            cache
                .computeIfAbsent("", absent -> pool.query("SELECT 1").execute())
                .compose(loaded -> user.own().timer(1))
                .compose(due -> user.own().eventBus().request("echo", ""))
                .compose(reply -> Future.future(due -> user.own().setTimer(1, due::complete)))
                .compose(due -> web.get("/").send())
                .compose(page -> book(user, sql -> user.own().timer(1)));
    caller.apply("first").await();
    if (plain) {
      main.undeploy(users.get("first").deploymentID()).await();
    }
    until(() -> stops.get() == 1);

    forEach(10, id -> caller.apply("" + id));

    assertPoolIsFree(11);
  }

  @ParameterizedTest
  @ValueSource(strings = {"entity", "supervised"})
  void clientsFinishTheWorkOfTheLastUserOfANamedPool(String kind) {
    DeploymentOptions options =
        new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER).setWorkerPoolName("own");
    Supplier<Future<?>> stop;
    if (kind.equals("entity")) {
      call(entities(NEVER, options), "a").await();
      stop = () -> MeshContext.of(users.get("a").context()).fail(new IOException("broken"));
    } else {
      var supervised =
          mesh.supervise(ActorSpec.of("a", () -> new User("a", false)).deployment(options)).await();
      supervised.running().await();
      stop = () -> supervised.stop("a test");
    }
    SqlConnection blocker = pool.getConnection().await();
    blocker.query("BEGIN; LOCK booking").execute().await();
    User user = users.get("a");
    Future<?> booked =
        user.run(() -> Future.succeededFuture(book(user, sql -> web.get("/").send()))).await();

    stop.get().await();
    until(() -> user.closed && !main.deploymentIDs().contains(user.deploymentID()));
    blocker.query("COMMIT").execute().eventually(blocker::close).await();

    until(booked::isComplete);
    assertPoolIsFree(1);
    assertThat(web.get("/").send().await().statusCode()).isEqualTo(200);
  }

  @Test
  void sharedPoolThatIsCreatedWhileVertxClosesOutlivesItsFirstUser() {
    EntityMesh entities = entities(NEVER, new DeploymentOptions());
    Map<String, Pool> pools = new ConcurrentHashMap<>();
    PoolOptions shared = new PoolOptions().setShared(true).setName("late");
    work =
        user ->
            pools
                .computeIfAbsent(user.id, id -> Pool.pool(user.own(), postgres.options(), shared))
                .query("SELECT 1")
                .execute();
    Promise<Void> handedOver = Promise.promise();
    CloseHooks.beforeClose(main, handedOver::future);
    Future<Void> closed = main.close();
    try {
      call(entities, "a").await();
      call(entities, "b").await();

      failInstance(entities, "a");

      assertThat(call(entities, "b").await()).isEqualTo("b");
    } finally {
      handedOver.complete();
      closed.await();
    }
    until(() -> postgres.connections().isEmpty());
  }

  // All together

  @ParameterizedTest
  @CsvSource({"true, EVENT_LOOP,", "false, EVENT_LOOP,", "false, WORKER, own"})
  void clientsWorkThroughTwentyFailuresAndIdleStops(
      boolean plain, ThreadingModel threading, String workers) {
    failAndIdle(plain, threading, workers, 20);
  }

  @Tag("full")
  @Timeout(900)
  @ParameterizedTest
  @CsvSource({"true, EVENT_LOOP,", "false, EVENT_LOOP,", "false, WORKER,", "false, WORKER, own"})
  void clientsWorkThroughAThousandFailuresAndIdleStops(
      boolean plain, ThreadingModel threading, String workers) {
    failAndIdle(plain, threading, workers, 1_000);
  }

  /**
   * In each round, one verticle gets bad input while it has more transactions than the pool has
   * connections, and another becomes idle. A plain verticle stays, and commits its transactions.
   */
  private void failAndIdle(boolean plain, ThreadingModel threading, String workers, int rounds) {
    DeploymentOptions options =
        new DeploymentOptions().setThreadingModel(threading).setWorkerPoolName(workers);
    EntityMesh failing = plain ? null : entities("failing", NEVER, options);
    Function<String, Future<?>> idle = callerOf(plain, Duration.ofMillis(20), options);
    CircuitBreaker shared =
        CircuitBreaker.create(
            "all", main, new CircuitBreakerOptions().setMaxFailures(1).setResetTimeout(10));
    int transactions = 2 * POOL_SIZE;
    Function<User, Future<?>> useAll =
        user ->
            shared
                .execute(() -> book(user, sql -> user.own().eventBus().request("echo", "")))
                .compose(booked -> redis.send(Request.cmd(Command.PUBLISH, "news", user.id)))
                .compose(published -> web.get("/").send());
    Function<User, Future<?>> leaveWork =
        user -> {
          for (int count = 0; count < transactions; count++) {
            book(user, sql -> plain ? user.own().timer(1) : waitLong("reply", user));
          }
          user.own().setPeriodic(plain ? HOUR_MS : 1, tick -> user.onDelivery());
          return shared
              .execute(() -> Future.failedFuture("down"))
              .otherwiseEmpty()
              .compose(opened -> plain ? Future.succeededFuture() : subscribe(user));
        };
    work = user -> (user.id.startsWith("idle") ? useAll : leaveWork).apply(user);

    for (int round = 0; round < rounds; round++) {
      if (plain) {
        idle.apply("failing").await();
        main.eventBus().send("failing", "bad");
      } else {
        call(failing, "failing").await();
        failInstance(failing, "failing");
      }
      until(() -> shared.state() == CircuitBreakerState.HALF_OPEN);
      idle.apply("idle" + round).await();
    }

    until(() -> plain || (stops.get() == 2 * rounds && waiting.get() == rounds * transactions));
    assertPoolIsFree(plain ? rounds * (1 + transactions) : rounds);
    until(() -> redis.send(Request.cmd(Command.PUBLISH, "news", "")).await().toInteger() == 0);
    List<Future<RedisConnection>> all = Stream.generate(redis::connect).limit(6).toList();
    until(() -> all.stream().allMatch(Future::succeeded));
    assertThat(lateDeliveries).hasValue(0);
  }

  /** A connection for a subscription is closed by stop(), as the manual says. */
  private Future<?> subscribe(User user) {
    return redis
        .connect()
        .compose(
            connection -> {
              user.subscription = connection;
              return connection
                  .handler(message -> user.onDelivery())
                  .send(Request.cmd(Command.SUBSCRIBE, "news"));
            });
  }

  // Helpers

  private EntityMesh entities(Duration idle, DeploymentOptions options) {
    return entities("users", idle, options);
  }

  private EntityMesh entities(String name, Duration idle, DeploymentOptions options) {
    return mesh.onDemand(
            name, new EntityOptions().idle(idle).deployment(options), id -> new User(id, false))
        .await();
  }

  /** Returns what calls an id, and first starts its entity or its plain verticle. */
  private Function<String, Future<?>> callerOf(
      boolean plain, Duration idle, DeploymentOptions options) {
    if (!plain) {
      EntityMesh entities = entities(idle, options);
      return id -> call(entities, id);
    }
    return id ->
        (users.containsKey(id)
                ? Future.succeededFuture()
                : main.deployVerticle(new User(id, true), options))
            .compose(deployed -> main.eventBus().request(id, "work"));
  }

  private static Future<String> call(EntityMesh entities, String id) {
    return entities.ask(id, "work", String.class);
  }

  private void failInstance(EntityMesh entities, String id) {
    User user = users.get(id);
    assertThatThrownBy(() -> entities.ask(id, "bad", String.class).await())
        .hasMessageContaining("bad input");
    until(() -> user.closed);
  }

  private Future<?> book(User user, Function<SqlConnection, Future<?>> beforeCommit) {
    return pool.withTransaction(
        sql ->
            sql.query("INSERT INTO booking VALUES ('" + user.id + "')")
                .execute()
                .compose(inserted -> beforeCommit.apply(sql).mapEmpty()));
  }

  private void assertPoolIsFree(int bookings) {
    List<Future<SqlConnection>> all =
        Stream.generate(pool::getConnection).limit(POOL_SIZE).toList();
    Future.all(all).await();
    assertThat(postgres.connections()).hasSize(POOL_SIZE).containsOnly("idle");
    assertThat(postgres.sql("SELECT count(*) FROM booking")).isEqualTo("" + bookings);
  }

  private static void forEach(int count, Function<Integer, Future<?>> call) {
    Future.all(IntStream.range(0, count).boxed().map(call).toList()).await();
  }

  private static boolean succeeds(Future<?> future) {
    return future.map(true).otherwise(false).await();
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(2)).until(condition);
  }
}
