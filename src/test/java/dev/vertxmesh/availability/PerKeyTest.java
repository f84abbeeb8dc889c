package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.pgclient.data.Inet;
import io.vertx.sqlclient.data.Numeric;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** {@code Mesh.perKey} on real verticles, judged by what they record. */
@Tag("slow")
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PerKeyTest {

  private static final String PASSWORD = "hunter2-of-the-pump";

  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.vertxmesh");
  private final Level levelBefore = logger.getLevel();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Map<String, JsonObject> table = new ConcurrentHashMap<>();
  private final Queue<String> ledger = new ConcurrentLinkedQueue<>();
  private volatile Supplier<Future<Map<String, JsonObject>>> reader;
  private volatile Future<?> mayStart;
  private final CompletableFuture<Void> mayThrow = new CompletableFuture<>();
  private Vertx vertx;
  private Mesh mesh;
  private KeyedMesh devices;
  private int names;

  /** Answers with its key, its token and its value. */
  private final class Device extends VerticleBase {

    private final String key;

    Device(String key) {
      this.key = key;
    }

    @Override
    public Future<?> start() {
      if (config().containsKey("password")) {
        throw new IllegalStateException("no login", new IOException("refused: " + config()));
      }
      ledger.add("start " + key);
      MeshContext own = MeshContext.of(context);
      vertx
          .eventBus()
          .localConsumer(
              own.inbox(),
              message -> {
                if ("boom".equals(message.body())) {
                  mayThrow.join();
                  throw new IllegalStateException("boom");
                }
                if (message.replyAddress() == null) {
                  ledger.add(key + " got " + message.body());
                }
                message.reply(
                    JsonObject.of(
                        "key",
                        key,
                        "token",
                        own.fencingToken(),
                        "value",
                        config(),
                        "body",
                        message.body()));
              });
      return mayStart;
    }

    @Override
    public Future<?> stop() {
      ledger.add("stop " + key);
      return Future.succeededFuture();
    }
  }

  @BeforeAll
  void start() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
    logger.setLevel(Level.INFO);
    vertx = Vertx.vertx();
    mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  }

  @AfterAll
  void stop() {
    vertx.close().await();
    logger.setLevel(levelBefore);
    logger.detachAppender(log);
    assertThatThrownBy(() -> ask("a"))
        .isInstanceOf(MeshException.class)
        .hasMessageContaining("closed");
  }

  @BeforeEach
  void declare() {
    table.clear();
    put("a", "b", "c");
    reader = () -> Future.succeededFuture(table);
    mayStart = Future.succeededFuture();
    devices = perKey("devices" + ++names);
    assertThat(ask("a").getString("key")).isEqualTo("a");
    devices.running().await();
    ledger.clear();
    log.list.clear();
  }

  @AfterEach
  void withdraw() {
    mesh.withdraw(devices.name()).await();
  }

  private KeyedMesh perKey(String name) {
    return mesh.perKey(
            name,
            () -> reader.get(),
            key ->
                switch (key) {
                  case "throws" -> throw new IllegalStateException("no such model");
                  case "null" -> null;
                  default -> new Device(key);
                })
        .await();
  }

  private void put(String... keys) {
    Stream.of(keys).forEach(key -> table.put(key, new JsonObject()));
  }

  private JsonObject ask(String key) {
    return devices.ask(key, "who?", JsonObject.class).await();
  }

  private JsonObject request(String action, JsonObject fields) {
    return vertx
        .eventBus()
        .<JsonObject>request(
            "mesh.controller." + devices.name(),
            fields.put("mesh", devices.name()),
            new DeliveryOptions().addHeader("action", action))
        .await()
        .body();
  }

  private String logged() {
    return log.list.stream()
        .map(
            line ->
                line.getFormattedMessage() + ThrowableProxyUtil.asString(line.getThrowableProxy()))
        .collect(Collectors.joining("\n"));
  }

  @Test
  void editTouchesOnlyItsKeys() {
    long token = ask("b").getLong("token");
    table.remove("a");
    table.get("b").put("port", 502).put("mesh", "zigbee").put("certificate", new byte[] {1});
    put("d");

    devices.refresh().await();
    devices.refresh().await();

    assertThat(ledger).containsExactlyInAnyOrder("stop a", "stop b", "start b", "start d");
    assertThat(ask("b").getJsonObject("value").getMap())
        .containsEntry("port", 502)
        .containsEntry("mesh", "zigbee");
    assertThat(ask("b").getLong("token")).isGreaterThan(token);
    assertThat(devices.states().await()).containsOnlyKeys("b", "c", "d");
    assertThat(logged())
        .contains("[a] has stopped (asked to stop: its key was removed)", "[d] has started");
  }

  private static JsonObject row(String balance, String password) {
    return JsonObject.of(
        "balance",
        Numeric.parse(balance),
        "limit",
        Numeric.NaN,
        "ratio",
        Double.NaN,
        "secret",
        password);
  }

  @Test
  void columnThatHasLostItsValueFailsTheRead() {
    for (Object lost : List.of(new Inet().toString(), List.of(new Inet().toString()))) {
      table.put("a", JsonObject.of("address", lost));

      assertThatThrownBy(() -> devices.refresh().await())
          .hasMessageContainingAll("the field 'address' of key 'a'", "cast that column to text");
    }
    assertThat(ledger).isEmpty();
  }

  @Test
  void onlyAChangedValueRestartsItsKey() {
    table.put("a", row("1.00000000000000001", "john.Smith@1"));
    devices.refresh().await();
    ledger.clear();

    table.put("a", row("1.000000000000000010", "john.Smith@1"));
    devices.refresh().await();
    assertThat(ledger).isEmpty();

    table.put("a", row("1.00000000000000002", "john.Smith@1"));
    devices.refresh().await();
    table.put("a", row("1.00000000000000002", "john.Smith@2"));
    devices.refresh().await();
    assertThat(ledger).containsExactly("stop a", "start a", "stop a", "start a");
  }

  @Test
  @Tag("full")
  void supplierThatBlocksIsInterrupted() {
    AtomicBoolean blocks = new AtomicBoolean(true);
    reader =
        () -> {
          try {
            new CountDownLatch(blocks.getAndSet(false) ? 1 : 0).await();
            return Future.succeededFuture(table);
          } catch (InterruptedException interrupted) {
            return Future.failedFuture(interrupted);
          }
        };
    assertThatThrownBy(() -> devices.refresh().await()).hasMessageContaining("longer than 10 s");

    put("d");
    devices.refresh().await();

    assertThat(ledger).containsExactly("start d");
  }

  @Test
  void unknownKeyIsRefused() {
    table.clear();
    devices.refresh().await();

    for (Future<?> call :
        List.of(devices.ask("a", 1, Object.class), devices.cast("x", 1), devices.restart("a"))) {
      assertThatThrownBy(call::await)
          .hasMessageContaining("has no key")
          .isInstanceOfSatisfying(
              MeshException.class, refusal -> assertThat(refusal.code()).isEqualTo(404));
    }
    assertThatThrownBy(() -> ask(null)).isInstanceOf(IllegalArgumentException.class);
    assertThat(devices.states().await()).isEmpty();
  }

  @Test
  void messageForTheFormerKeyOfARankIsRefused() {
    int rank = devices.states().await().get("a").rank();
    long token = ask("a").getLong("token");
    table.remove("a");
    devices.refresh().await();
    put("heir");
    devices.refresh().await();
    assertThat(devices.states().await().get("heir").rank()).isEqualTo(rank);
    ActorMesh byRank = mesh.findActors(devices.name()).await();
    DeliveryOptions late = new DeliveryOptions().addHeader(Action.Headers.KEY, KeyTable.idOf("a"));

    assertThatThrownBy(() -> byRank.cast(rank, "late", late).await())
        .hasMessageContaining("its key was removed");
    assertThatThrownBy(() -> byRank.cast(rank, "without a key").await())
        .hasMessageContaining("only by key");

    put("a");
    devices.refresh().await();
    assertThat(ask("a").getString("key")).isEqualTo("a");
    assertThat(ask("a").getLong("token")).isGreaterThan(token);
    assertThat(ledger).noneMatch(line -> line.contains(" got "));
  }

  @Test
  void queuedMessagesDoNotPassToTheNextKeyOfTheRank() {
    int rank = devices.states().await().get("a").rank();
    Stream.of("boom", "queued").forEach(body -> devices.cast("a", body).await());
    mayStart = Future.failedFuture("it is offline");
    mayThrow.complete(null);
    await().until(() -> ledger.contains("start a"));

    table.remove("a");
    devices.refresh().await();
    mayStart = Future.succeededFuture();
    put("heir");
    devices.refresh().await();

    assertThat(devices.states().await().get("heir").rank()).isEqualTo(rank);
    assertThat(ask("heir").getString("key")).isEqualTo("heir");
    assertThat(ledger).doesNotContain("heir got queued");
  }

  @Test
  @Tag("full")
  void keysWhoseStartsHangOrWaitCanBeCorrectedAndRemoved() {
    mayStart = Promise.promise().future();
    IntStream.range(0, 2_000).forEach(number -> put("k" + number));
    devices.refresh();
    String hanging = await().until(ledger::peek, Objects::nonNull).substring("start ".length());
    table.keySet().removeIf(key -> key.startsWith("k"));
    table.put(hanging, JsonObject.of("port", 1));

    Future<Void> refreshed = devices.refresh();
    await().until(() -> devices.states().await().size() == 4);
    mayStart = Future.succeededFuture();
    refreshed.await();

    assertThat(ask(hanging).getJsonObject("value").getInteger("port")).isOne();
    assertThat(ledger).hasSizeLessThan(1_000);
    Future.future(mesh.liveness()).await();
  }

  @Test
  @Tag("full")
  void thousandsOfFailingKeysLeaveTheOthersAlone() {
    IntStream.range(0, 2_000)
        .forEach(number -> table.put("k" + number, JsonObject.of("password", PASSWORD)));

    devices.refresh().await();

    assertThat(ask("a").getString("key")).isEqualTo("a");
    assertThat(log.list).hasSizeLessThan(50);
    assertThat(ledger).isEmpty();
  }

  @Test
  void restartsOfThousandsOfKeysQueue() {
    List<String> keys = IntStream.range(0, 3_000).mapToObj(number -> "k" + number).toList();
    put(keys.toArray(String[]::new));
    devices.refresh().await();
    ledger.clear();

    Future.all(keys.stream().map(devices::restart).toList()).await();

    assertThat(ledger.stream().sorted())
        .isEqualTo(
            keys.stream()
                .flatMap(key -> Stream.of("start " + key, "stop " + key))
                .sorted()
                .toList());
    assertThat(log.list).noneMatch(line -> line.getLevel() == Level.WARN);
  }

  @Test
  void messagesToANewKeyKeepTheirOrderThroughARestart() {
    put("d");
    devices.refresh().await();

    Future<Void> restarted = devices.restart("d");
    Future.all(IntStream.range(0, 2_000).mapToObj(number -> devices.cast("d", number)).toList())
        .await();
    restarted.await();
    ask("d");

    assertThat(ledger.stream().filter(line -> line.contains(" got ")).toList())
        .isEqualTo(IntStream.range(0, 2_000).mapToObj(number -> "d got " + number).toList());
    assertThat(ledger)
        .filteredOn(line -> line.startsWith("st"))
        .containsExactly("start d", "stop d", "start d");
  }

  @Test
  void anyTextIsAKey() {
    String[] keys = {"", " ", "a/b.c*", "two\nlines", "{} %s <b>", "😀".repeat(256)};
    put(keys);
    put("half \uD83D");

    devices.refresh().await();
    devices.restart("two\nlines").await();

    assertThat(keys).allSatisfy(key -> assertThat(ask(key).getString("key")).isEqualTo(key));
    assertThat(devices.states().await()).containsKeys(keys);
    assertThat(ask("half \uD83D").getString("key")).startsWith("half");
    assertThat(logged()).contains("[two\\nlines]").doesNotContain("two\nlines");
  }

  @Test
  void badReadStopsNothing() {
    Map<String, JsonObject> tooMany =
        IntStream.rangeClosed(0, 20_000)
            .boxed()
            .collect(Collectors.toMap(String::valueOf, any -> new JsonObject()));
    Map<String, Supplier<Future<Map<String, JsonObject>>>> readers =
        Map.of(
            "is down", () -> Future.failedFuture("postgres://shop:" + PASSWORD + "@db is down"),
            "no driver",
                () -> {
                  throw new NoClassDefFoundError("no driver");
                },
            "must return a Future", () -> null,
            "return an empty map", Future::succeededFuture,
            "a key is null",
                () -> Future.succeededFuture(Collections.singletonMap(null, new JsonObject())),
            "key 'a' is null", () -> Future.succeededFuture(Collections.singletonMap("a", null)),
            "256 characters",
                () -> Future.succeededFuture(Map.of("k".repeat(257), new JsonObject())),
            "the limit is 20000", () -> Future.succeededFuture(tooMany));

    readers.forEach(
        (cause, bad) -> {
          reader = bad;
          assertThatThrownBy(() -> devices.refresh().await())
              .hasMessageContaining(cause)
              .hasMessageNotContaining(PASSWORD);
          assertThat(devices.readFailure().await()).get().asString().contains(cause);
          assertThat(ask("b").getString("key")).isEqualTo("b");
        });

    assertThat(ledger).isEmpty();
    assertThat(logged()).containsOnlyOnce("cannot read its keys");
    Future.future(mesh.readiness()).await();
    reader = () -> Future.succeededFuture(table);
    devices.refresh().await();
    assertThat(devices.readFailure().await()).isEmpty();
  }

  @Test
  void failingKeysAreNamedWithoutTheirValues() {
    Queue<MeshEvent> failures = new ConcurrentLinkedQueue<>();
    devices.onFailure(failures::add).await();
    IntStream.range(0, 994).forEach(number -> put("k" + number));
    put("throws", "null");
    table.put("pump", JsonObject.of("password", PASSWORD));

    devices.refresh().await();
    await()
        .until(
            () ->
                failures.stream().filter(event -> event.keys().equals(List.of("pump"))).count()
                    > 2);

    Map<String, KeyState> states = devices.states().await();
    assertThat(states.values()).filteredOn(state -> state.status() == Status.RUNNING).hasSize(997);
    Map.of("pump", "no login", "throws", "no such model", "null", "returned null")
        .forEach(
            (key, cause) ->
                assertThat(states.get(key).cause().orElseThrow().message()).contains(cause));
    assertThat(ledger).hasSize(994);
    Future.future(mesh.localReadiness()).await();
    Future.future(mesh.readiness()).await();
    assertThat(
            List.of(
                logged(),
                states.toString(),
                request("get-events", JsonObject.of("limit", 100)).encode(),
                request("get-state", new JsonObject()).encode()))
        .allSatisfy(view -> assertThat(view).contains("pump").doesNotContain(PASSWORD));

    Future<Object> waiting = devices.ask("pump", 1, Object.class);
    table.remove("pump");
    devices.refresh().await();
    assertThatThrownBy(waiting::await).hasMessageFindingMatch("was removed|has no key");
  }

  @Test
  void startsArePacedAndThoseThatHangLetOthersBegin() {
    Promise<Void> connected = Promise.promise();
    mayStart = connected.future();
    IntStream.range(0, 300).forEach(number -> put("k" + number));
    long begin = System.nanoTime();

    Future<Void> refreshed = devices.refresh();
    await().until(() -> ledger.size() == 300);
    connected.complete();

    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofSeconds(2));
    refreshed.await();
  }

  @Test
  @Tag("full")
  void mostAndLongestKeysRun() {
    table.clear();
    IntStream.range(0, 20_000).forEach(number -> put("語".repeat(251) + (10_000 + number)));

    devices.refresh().await();

    assertThat(devices.states().await().keySet()).isEqualTo(table.keySet());
    Future.all(
            table.keySet().stream()
                .map(
                    key ->
                        devices
                            .ask(key, 1, JsonObject.class)
                            .expecting(answer -> answer.getString("key").equals(key)))
                .toList())
        .await();
  }

  @Test
  void jsonClientsUseKeys() {
    JsonObject answer =
        request("ask-key", JsonObject.of("key", "b", "body", JsonObject.of("n", 1)));
    request("restart-key", JsonObject.of("key", "c"));
    JsonObject states = request("get-keys", JsonObject.of("key", "c"));

    assertThat(answer.getJsonObject("body").getString("key")).isEqualTo("b");
    assertThat(answer.getJsonObject("body").getJsonObject("body")).isEqualTo(JsonObject.of("n", 1));
    assertThat(ledger).containsExactly("stop c", "start c");
    assertThat(states.getInteger("running")).isEqualTo(3);
    assertThat(states.getJsonArray("keys").getJsonObject(0).getMap())
        .containsEntry("key", "c")
        .containsEntry("status", "running");
    assertThat(request("get-events", JsonObject.of("limit", 9)).encode())
        .contains("\"keys\":[\"c\"]");
    assertThatThrownBy(() -> request("ask-key", JsonObject.of("key", "x")))
        .hasMessageContaining("has no key 'x'");
  }

  @Test
  void standbyTakesOverWithItsLastRead() {
    MeshOptions options = new MeshOptions().arbiter(Arbiter.alone());
    List<Vertx> jvms = List.of(Vertx.vertx(), Vertx.vertx());
    try {
      KeyedMesh active =
          Mesh.create(jvms.get(0), options)
              .perKey("pumps", () -> reader.get(), Device::new)
              .await();
      long token = active.ask("a", 1, JsonObject.class).await().getLong("token");
      AtomicInteger reads = new AtomicInteger();
      KeyedMesh standby =
          Mesh.create(jvms.get(1), options)
              .perKey(
                  "pumps",
                  () -> reads.getAndIncrement() == 0 ? reader.get() : Future.failedFuture("down"),
                  Device::new)
              .await();
      assertThatThrownBy(() -> standby.ask("a", 1, JsonObject.class).await())
          .hasMessageContaining("standby");
      put("new");
      standby.refresh().await();
      assertThat(ledger).contains("start new");

      jvms.get(0).close().await();
      standby.running().await();

      assertThat(standby.ask("a", 1, JsonObject.class).await().getLong("token"))
          .isGreaterThan(token);
      assertThat(ledger)
          .filteredOn(line -> line.endsWith(" a"))
          .containsExactly("start a", "stop a", "start a");
    } finally {
      jvms.forEach(jvm -> jvm.close().await());
    }
  }

  @Test
  void stopLastsUntilResume() {
    devices.stop("maintenance").await();
    put("d");
    devices.refresh().await();
    assertThat(ledger).containsExactlyInAnyOrder("stop a", "stop b", "stop c");
    assertThatThrownBy(() -> ask("a")).hasMessageContaining("maintenance");
    ledger.clear();

    devices.resume().await();
    devices.resume().await();

    assertThat(ledger).containsExactlyInAnyOrder("start a", "start b", "start c", "start d");
    assertThat(ask("d").getString("key")).isEqualTo("d");
  }

  @Test
  void nameCanBeDeclaredAgainAndWithdrawn() {
    assertThatThrownBy(() -> mesh.spread(devices.name(), 2, () -> new Device("")).await())
        .hasMessageContaining("taken by a perKey mesh");
    assertThatThrownBy(() -> mesh.perKey("other", null, Device::new).await())
        .isInstanceOf(IllegalArgumentException.class);
    table.put("b", JsonObject.of("port", 1));
    devices = perKey(devices.name());
    devices.refresh().await();
    assertThat(ledger).containsExactly("stop b", "start b");
    long token = ask("c").getLong("token");

    withdraw();
    assertThat(ledger).contains("stop a", "stop c");
    table.remove("a");
    devices = perKey(devices.name());

    assertThat(ask("c").getLong("token")).isGreaterThan(token);
  }
}
