package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.PastOutage;
import dev.vertxmesh.protocol.MeshState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** All keys lose their broker. The invariants hold for each key meanwhile. */
@Tag("computing")
class OutageScenariosTest extends Scenario {

  /** Enough for reports to share their plans, and for polls to skip ranks. */
  private static final int KEYS = 600;

  private final Application application = new Application(world);
  private final Devices devices = new Devices(application);
  private final Logger logger = (Logger) LoggerFactory.getLogger(EventPublisher.class);
  private final Level level = logger.getLevel();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeEach
  void startKeys() {
    application.version.remove(application.feeds);
    application.workloads.add(devices);
    IntStream.range(0, KEYS).forEach(key -> devices.table.put("d" + key, 0));
    application.start(3);
    devices.awaitRest(Duration.ofSeconds(5));
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(log);
  }

  @AfterEach
  void restoreLog() {
    logger.detachAppender(log);
    logger.setLevel(level);
  }

  private void loseBroker() {
    failAll(3_000);
    world.run(Duration.ofSeconds(8));
  }

  /** The keys fail in an order that scatters their ranks, and at different times. */
  private void failAll(int withinMillis) {
    devices.broken.addAll(devices.table.keySet());
    devices
        .serving()
        .values()
        .forEach(
            actor ->
                actor.owner.jvm.after(
                    world.timeline.between(0, withinMillis), () -> actor.fail(DetectedBy.ESCAPE)));
  }

  private void regainBroker() {
    devices.broken.clear();
    devices.awaitRest(Duration.ofSeconds(5));
  }

  private MeshState state() {
    return world
        .await(devices.request(Action.GET_STATE, new MeshQuery(devices.mesh), MeshState.class))
        .result();
  }

  private List<String> lines() {
    String thread = Thread.currentThread().getName();
    return log.list.stream()
        .filter(line -> line.getThreadName().equals(thread))
        .map(ILoggingEvent::getFormattedMessage)
        .toList();
  }

  @Test
  void operatorReadsOneIncident() {
    loseBroker();
    assertThat(state().message())
        .matches("600 of 600 keys are down since \\S+Z: 600 with 'it has thrown.*");

    regainBroker();

    assertThat(state().message()).isEmpty();
    assertThat(lines()).hasSizeLessThan(100);
    assertThat(lines())
        .anyMatch(line -> line.startsWith("mesh devices, outage: 600 of 600 keys are down since "));
    assertThat(lines()).last().asString().endsWith("up to 600 keys were down, and all are back");
  }

  @Test
  void keysThatStayBrokenDoNotKeepTheOutageOpen() {
    loseBroker();

    devices.broken.retainAll(List.of("d1", "d2"));
    world.run(Duration.ofMinutes(3));

    assertThat(lines()).anyMatch(line -> line.endsWith("and all but 2 are back"));
    assertThat(state().message()).doesNotContain("are down since");
  }

  private PastOutage pastOutage() {
    EventsQuery query = new EventsQuery(devices.mesh, Optional.empty(), 1);
    return world
        .await(devices.request(Action.GET_EVENTS, query, EventPage.class))
        .result()
        .outage()
        .orElseThrow();
  }

  @Test
  void outagesBesideABrokenKeyEndWhenTheOthersAreBackAndStayApart() {
    loseBroker();
    world.run(Duration.ofSeconds(40));
    devices.broken.retainAll(List.of("d1"));
    world.run(Duration.ofSeconds(15));

    PastOutage first = pastOutage();
    assertThat(devices.serving()).hasSize(KEYS - 1);
    assertThat(state().message()).doesNotContain("are down since");

    loseBroker();
    assertThat(pastOutage()).isEqualTo(first);
    devices.broken.retainAll(List.of("d1"));
    world.run(Duration.ofSeconds(15));
    assertThat(pastOutage().since()).isAfter(first.until());
  }

  @Test
  void keysThatAreRemovedInTheirBackOffDoNotReturn() {
    loseBroker();

    IntStream.range(0, KEYS / 2).forEach(key -> devices.remove("d" + 2 * key));
    world.await(devices.refresh());
    regainBroker();
    world.run(Duration.ofMinutes(2));

    assertThat(devices.serving()).hasSize(KEYS / 2).containsOnlyKeys(devices.table.keySet());
  }

  @Test
  void jvmsThatReplaceTwoControllersInTheOutageGetTheirShares() {
    loseBroker();

    for (int replaced = 0; replaced < 2; replaced++) {
      ApplicationJvm controller = application.controllerOf(devices.mesh);
      application.launch();
      world.run(Duration.ofSeconds(5));
      world.await(application.shutDown(controller));
      world.run(Duration.ofSeconds(5));
    }
    devices.broken.clear();
    devices.awaitRest(Duration.ofSeconds(35));

    assertThat(
            devices.serving().values().stream()
                .collect(Collectors.groupingBy(actor -> actor.owner, Collectors.counting()))
                .values())
        .containsExactly(KEYS / 3L, KEYS / 3L, KEYS / 3L);
  }

  /** The reports that reach a controller during its last write are left to its successor. */
  @ParameterizedTest
  @ValueSource(ints = {230, 300})
  void keysThatFailDuringAHandoverAreRestarted(int writeMillis) {
    faults.delayReplies(Action.STORE_MESH, Duration.ofMillis(writeMillis));
    failAll(20_000);
    world.run(Duration.ofSeconds(2));

    world.await(application.shutDown(application.controllerOf(devices.mesh)));
    regainBroker();

    assertThat(devices.serving()).hasSize(KEYS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void controllerIsLostInTheMiddle(boolean gracefully) {
    loseBroker();
    ApplicationJvm controller = application.controllerOf(devices.mesh);

    if (gracefully) {
      long before = world.timeline.now();
      world.await(application.shutDown(controller));
      assertThat(world.timeline.now() - before).isLessThan(10_000);
    } else {
      application.powerOff(controller);
    }
    world.run(Duration.ofSeconds(30));
    assertThat(state().message()).matches("600 of 600 keys are down since \\S+Z: \\d+ with .+");
    regainBroker();

    assertThat(devices.serving()).hasSize(KEYS);
  }
}
