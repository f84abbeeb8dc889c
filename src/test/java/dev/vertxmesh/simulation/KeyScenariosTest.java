package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A verticle for each key, through edits, bad reads, bad keys and lost JVMs. */
@Tag("computing")
class KeyScenariosTest extends Scenario {

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Application application = new Application(world);
  private final Devices devices = new Devices(application);

  @BeforeEach
  void offerKeys() {
    application.version.remove(application.feeds);
    application.workloads.add(devices);
  }

  private void start(int jvms) {
    application.start(jvms);
    rest();
  }

  private void rest() {
    devices.awaitRest(Duration.ofSeconds(20));
  }

  private void refresh() {
    assertThat(world.await(devices.refresh()).cause()).isNull();
  }

  private List<Long> shares() {
    return application.up().stream()
        .map(jvm -> application.check.servedBy(jvm, devices.mesh))
        .toList();
  }

  private KeyStates states() {
    return world
        .await(
            devices.request(
                Action.GET_KEYS,
                new KeyQuery(devices.mesh, Optional.empty(), Optional.empty()),
                KeyStates.class))
        .result();
  }

  private List<String> keysOn(ApplicationJvm jvm) {
    return devices.serving().entrySet().stream()
        .filter(one -> one.getValue().owner == jvm)
        .map(Map.Entry::getKey)
        .toList();
  }

  private ApplicationJvm withoutController() {
    return application.up().stream()
        .filter(jvm -> jvm != application.controllerOf(devices.mesh))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void sixKeysSpreadOverJvmsThatJoinInTurn() {
    start(1);
    start(1);
    start(1);

    assertThat(shares()).containsExactly(2L, 2L, 2L);
  }

  @Test
  void jvmThatHasRefusedItsPartOfAFailoverGetsItLater() {
    start(3);
    ApplicationJvm lost = withoutController();
    ApplicationJvm refusing = application.controllerOf(devices.mesh);
    refusing.agent.refusesNextStart = true;

    application.powerOff(lost);
    world.await("the refusal", () -> !refusing.agent.refusesNextStart);
    rest();

    assertThat(shares()).containsExactly(3L, 3L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keyThatHasJustReusedARankIsKnownAfterAFailover(boolean isRemovedAgain) {
    start(3);
    ApplicationJvm holder = withoutController();
    keysOn(holder).forEach(devices::remove);
    refresh();
    // The first start after a rest is stored anyway, because it reserves fencing tokens.
    devices.put("first");
    refresh();
    devices.remove("first");
    refresh();

    devices.put("new");
    devices.refresh();
    world.await("the start", () -> devices.serving().containsKey("new"));
    assertThat(devices.serving().get("new").owner).isSameAs(holder);
    application.powerOff(application.controllerOf(devices.mesh));
    if (isRemovedAgain) {
      devices.remove("new");
    }

    rest();
    assertThat(devices.instancesOf("new")).hasSize(1);
  }

  @Test
  void removalMovesNoOtherKeyAndNewKeysFillTheGap() {
    start(3);
    Map<String, OfferedActor> before = devices.serving();

    keysOn(application.up().get(0)).forEach(devices::remove);
    refresh();
    world.run(MINUTE);
    assertThat(shares()).containsExactly(0L, 2L, 2L);
    assertThat(before).containsAllEntriesOf(devices.serving());

    devices.put("x");
    devices.put("y");
    refresh();
    assertThat(shares()).containsExactly(2L, 2L, 2L);
    assertThat(devices.serving().values()).allMatch(actor -> actor.rank < 6);
  }

  @Test
  void emptySetSurvivesARolloutAndFillsWithoutRefresh() {
    devices.table.clear();
    start(3);
    application.replace(application.up(), true);

    devices.put("first");
    world.run(Duration.ofSeconds(12));

    assertThat(devices.serving()).containsOnlyKeys("first");
  }

  @Test
  void keyThatReturnsWaitsForItsOldInstance() {
    start(3);
    OfferedActor old = devices.serving().get("d3");
    old.occupy(Duration.ofSeconds(8));

    devices.remove("d3");
    devices.refresh();
    world.run(Duration.ofSeconds(2));
    devices.put("other");
    devices.refresh();
    world.run(Duration.ofSeconds(2));
    assertThat(devices.serving().get("other").rank).isNotEqualTo(old.rank);
    devices.put("d3");
    refresh();

    assertThat(old.mayWork()).isFalse();
    assertThat(devices.matchesTable()).isTrue();
  }

  @Test
  void keyThatReturnsWaitsForItsInstanceBeyondAPartition() {
    start(3);
    ApplicationJvm cutOff = withoutController();
    String key = keysOn(cutOff).get(0);
    ApplicationJvm controller = application.controllerOf(devices.mesh);
    faults.partition(cutOff.member.machine, Network.Block.DROP, MINUTE);

    for (int edit = 0; edit < 30; edit++) {
      devices.put("new" + edit);
      Consumer<String> change = edit % 2 == 0 ? devices::remove : devices::put;
      change.accept(key);
      controller.request(
          Addresses.controller(devices.mesh),
          Action.REFRESH_KEYS,
          new MeshQuery(devices.mesh),
          Ack.class);
      world.run(Duration.ofMillis(1_100));
    }

    rest();
    assertThat(devices.instancesOf(key)).hasSizeGreaterThan(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 6, 100})
  void keyThatAlwaysFailsDisturbsNoOther(int count) {
    devices.table.clear();
    start(3);
    IntStream.range(0, count).forEach(index -> devices.table.put("d" + index, 0));
    devices.broken.add("d1");

    refresh();
    Map<String, OfferedActor> healthy = devices.serving();
    world.run(MINUTE.multipliedBy(3));

    assertThat(devices.serving()).hasSize(count - 1).isEqualTo(healthy);
    assertThat(devices.instancesOf("d1")).hasSizeBetween(5, 12);
    assertThat(states().keys().get(0))
        .matches(
            state ->
                state.key().equals("d1")
                    && state.cause().orElseThrow().message().equals("it has thrown"));

    start(1);
    assertThat(shares().get(3)).isGreaterThanOrEqualTo(count / 4);
    long before = world.timeline.now();
    List<OfferedActor> attempts = devices.instancesOf("d1");
    world.await(application.shutDown(attempts.get(attempts.size() - 1).owner));
    assertThat(world.timeline.now() - before).isLessThan(3_000);
    assertThat(devices.matchesTable()).isTrue();
  }

  @Test
  void correctedValueEndsTheBackOff() {
    devices.broken.add("d1");
    start(3);
    world.run(MINUTE.multipliedBy(3));

    devices.broken.clear();
    devices.put("d1");
    refresh();

    assertThat(devices.matchesTable()).isTrue();
  }

  @Test
  void jvmThatFailsEveryKeyKeepsNone() {
    start(2);
    application.launch().failsStarts = true;
    world.run(MINUTE);
    assertThat(application.check.instances(devices.mesh)).hasSizeLessThan(12);

    devices.put("x");
    refresh();
    world.run(Duration.ofSeconds(5));

    assertThat(devices.matchesTable()).isTrue();
  }

  @Test
  void unreadableTableStopsNothingEvenInAFailover() {
    start(3);
    Map<String, OfferedActor> before = devices.serving();
    devices.makeUnreadable(MINUTE.multipliedBy(3));

    assertThat(world.await(devices.refresh()).cause()).hasMessageContaining("the database is down");
    world.run(MINUTE);
    assertThat(devices.serving()).isEqualTo(before);
    application.powerOff(application.controllerOf(devices.mesh));
    world.run(MINUTE);

    assertThat(shares()).containsExactly(3L, 3L);
    assertThat(states().readFailure()).get().asString().contains("the database is down");
    assertThat(states().keys()).map(KeyState::key).hasSameElementsAs(devices.table.keySet());
  }

  @Test
  void logOfAFailoverShowsNoIdOfAKey() {
    start(3);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger(EventPublisher.class);
    Level before = logger.getLevel();
    logger.setLevel(Level.INFO);
    logger.addAppender(log);
    try {
      // No JVM can name these keys to the next controller.
      List.copyOf(devices.table.keySet()).forEach(devices::remove);
      devices.put("other");
      application.powerOff(application.controllerOf(devices.mesh));
      rest();
    } finally {
      logger.detachAppender(log);
      logger.setLevel(before);
    }

    assertThat(log.list)
        .map(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.contains("key"))
        .noneMatch(line -> line.contains(" #"));
  }

  @Test
  void jvmThatCannotReadGetsItsShareOnceItCan() {
    start(3);
    devices.readers.put(application.up().get(0), () -> Future.failedFuture("no route"));
    IntStream.range(0, 6).forEach(index -> devices.put("new" + index));
    rest();
    assertThat(shares()).containsExactly(2L, 5L, 5L);

    devices.readers.clear();
    rest();

    assertThat(shares()).containsExactly(4L, 4L, 4L);
  }

  @Test
  void jvmsThatDisagreeDoNotTakeTurns() {
    start(3);
    ApplicationJvm newer = withoutController();
    Map<String, JsonObject> own = devices.rows();
    own.values().forEach(value -> value.put("column", "added"));
    own.put("only-here", new JsonObject());
    devices.readers.put(newer, () -> Future.succeededFuture(own));

    refresh();
    Map<String, OfferedActor> before = devices.serving();
    world.run(MINUTE);

    assertThat(devices.serving()).hasSize(7).isEqualTo(before);
    assertThat(keysOn(newer))
        .contains("only-here")
        .allMatch(key -> before.get(key).key.orElseThrow().config().equals(own.get(key)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"fails", "hangs", "the controller is lost"})
  void keyOfOneJvmStaysUntilThatHasReadItsAbsence(String fault) {
    start(3);
    ApplicationJvm special = withoutController();
    Map<String, JsonObject> own = devices.rows();
    own.put("only-here", new JsonObject());
    devices.readers.put(special, () -> Future.succeededFuture(own));
    refresh();
    OfferedActor instance = devices.serving().get("only-here");
    Promise<Map<String, JsonObject>> hanging = Promise.promise();
    AtomicInteger reads = new AtomicInteger();
    devices.readers.put(
        special,
        () -> {
          reads.incrementAndGet();
          return fault.equals("hangs") ? hanging.future() : Future.failedFuture("no route");
        });

    if (fault.endsWith("lost")) {
      application.powerOff(application.controllerOf(devices.mesh));
    }
    world.run(MINUTE.multipliedBy(2));

    assertThat(devices.serving()).containsEntry("only-here", instance);
    assertThat(reads.get() == 1).isEqualTo(fault.equals("hangs"));

    devices.remove("only-here");
    devices.readers.clear();
    hanging.complete(own);
    rest();

    assertThat(instance.isLive()).isFalse();
  }

  @Test
  void refreshDoesNotWaitForAStuckKeyOfAnEarlierEdit() {
    start(3);
    devices.serving().get("d3").occupy(Duration.ofHours(1));
    devices.remove("d3");
    world.run(Duration.ofSeconds(25));
    long before = world.timeline.now();

    devices.put("next");
    refresh();

    assertThat(world.timeline.now() - before).isLessThan(2_000);
    assertThat(devices.serving()).containsKey("next");
  }

  @Test
  void lateReadDoesNotUndoANewerOne() {
    start(3);
    Map<String, JsonObject> old = devices.rows();
    ApplicationJvm slow = withoutController();
    devices.readers.put(slow, () -> slow.jvm.delay(Duration.ofSeconds(5)).map(old));
    devices.refresh();
    world.run(Duration.ofMillis(200));
    devices.readers.clear();

    devices.remove("d2");
    keysOn(slow).stream().filter(devices.table::containsKey).forEach(devices::put);
    refresh();
    int starts = application.check.instances(devices.mesh).size();
    assertThat(devices.matchesTable()).isTrue();
    world.run(MINUTE);

    assertThat(application.check.instances(devices.mesh)).hasSize(starts);
  }

  @Test
  void startThatHangsHoldsUpOnlyTheFirstRefresh() {
    start(3);
    application.up().forEach(jvm -> jvm.startTime = Duration.ofHours(1));
    devices.put("hangs");
    refresh();
    application.up().forEach(jvm -> jvm.startTime = Duration.ZERO);
    long before = world.timeline.now();

    devices.put("next");
    refresh();
    devices.put("hangs");
    refresh();

    assertThat(world.timeline.now() - before).isLessThan(2_000);
    assertThat(devices.matchesTable()).isTrue();
  }

  @Test
  void controllerFailsOverOnlyToAJvmThatKnowsKeys() {
    devices.isOffered = false;
    application.start(3);
    world.run(MINUTE);
    devices.isOffered = true;
    start(2);

    application.powerOff(application.controllerOf(devices.mesh));
    rest();

    assertThat(application.controllerOf(devices.mesh)).isSameAs(application.up().get(3));
  }

  @Test
  void stopCoversNewKeysAndNewJvms() {
    start(3);
    world.await(application.stop(devices.mesh));
    application.check.stopped.add(devices.mesh);

    devices.put("x");
    devices.put("d1");
    devices.remove("d2");
    application.replace(application.up(), true);
    world.run(MINUTE);
    assertThat(devices.serving()).isEmpty();
    world.await(application.restart(devices.mesh));

    assertThat(devices.matchesTable()).isTrue();
  }
}
