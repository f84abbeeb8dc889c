package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The casts of an application's verticles that move. The {@link CastLedger} follows each. */
@Tag("computing")
class CastScenariosTest extends Scenario {

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  @Test
  void castsFollowASingletonThroughTheReplacementOfAllJvms() {
    start(2);
    check.serving(BILLING).get(0).flood(8_000);

    application.replace(application.up(), true);

    assertAllAreProcessed();
  }

  @Test
  void castsFollowTheRanksThatAreRebalanced() {
    start(1);
    check.serving(FEEDS).forEach(actor -> actor.flood(1_000));

    application.start(2);

    assertAllAreProcessed();
  }

  @Test
  void castsMoveOnFromAJvmInWhichTheSuccessorCannotStart() {
    start(3);
    OfferedActor first = check.serving(BILLING).get(0);
    first.flood(500);
    application.up().forEach(jvm -> jvm.failsStarts = true);

    world.await(application.shutDown(first.owner));
    world.await("a failed start", () -> check.instances(BILLING).size() > 1);
    ApplicationJvm broken = check.instances(BILLING).get(1).owner;
    application.up().forEach(jvm -> jvm.failsStarts = jvm == broken);

    assertAllAreProcessed();
    assertThat(check.serving(BILLING).get(0).owner).isNotSameAs(broken);
  }

  @Test
  void lastJvmCountsItsCastsAndDoesNotWaitForASuccessor() {
    start(1);
    check.serving(BILLING).get(0).flood(500);
    long begun = world.timeline.now();

    world.await(application.shutDown(application.up().get(0)));

    assertThat(world.timeline.now() - begun).isLessThan(FakeActor.STOP_TIMEOUT.toMillis());
    assertThat(world.casts.processed() + world.casts.dropped()).isEqualTo(500);
  }

  @Test
  void gracefulChangesDropNoCast() {
    int moved = LongStream.range(0, 12).mapToInt(seed -> replaceAtRandom(seed, 0)).sum();

    assertThat(moved).isPositive();
  }

  @Test
  void lostAndRepeatedMessagesNeitherRepeatNorHideACast() {
    int moved = LongStream.range(0, 12).mapToInt(seed -> replaceAtRandom(seed, 0.05)).sum();

    assertThat(moved).isPositive();
  }

  /** The controller moves at any moment of another JVM's handover. */
  @Test
  void castsSurviveJvmsThatLeaveTogetherWithTheirController() {
    for (int delay = 0; delay < 60; delay += 2) {
      World own = new World(delay, false);
      Application shop = new Application(own);
      shop.start(3);
      shop.check.awaitConvergence();
      ApplicationJvm controller = shop.controllerOf(FEEDS);
      ApplicationJvm other =
          shop.up().stream().filter(jvm -> jvm != controller).findFirst().orElseThrow();
      shop.check.serving(FEEDS).stream()
          .filter(one -> one.owner == other)
          .forEach(one -> one.flood(200));

      shop.shutDown(other);
      own.await(
          "the first stop",
          () ->
              shop.check.instances(FEEDS).stream()
                  .anyMatch(one -> one.wasMoved() && !one.isLive()));
      own.run(Duration.ofMillis(delay));
      shop.shutDown(controller);
      own.run(ofMinutes(1));

      assertThat((long) own.casts.processed())
          .as("after %s ms", delay)
          .isEqualTo(own.casts.confirmed());
    }
  }

  /** Adds and removes JVMs while casts keep arriving. Returns how many casts have moved. */
  private static int replaceAtRandom(long seed, double noise) {
    World own = new World(seed, false);
    Application shop = new Application(own);
    Dice dice = new Dice(seed);
    shop.version.put(FEEDS, 3);
    shop.start(2);
    shop.check.awaitConvergence();
    own.faults.addNoise(new Network.Noise(noise, noise, noise), ofMinutes(2));
    long end = own.timeline.now() + ofMinutes(2).toMillis();
    castUntil(shop, dice, end);
    while (own.timeline.now() < end) {
      shop.start(dice.random.nextInt(1, 3));
      own.run(dice.between(0, 20_000));
      while (shop.up().size() > 2) {
        own.await(shop.shutDown(dice.pick(shop.up())));
      }
    }
    shop.check.await(
        Violation.Invariant.INBOX, "casts are left in run " + seed, own.casts::isSettled);
    if (noise == 0) {
      assertThat((long) own.casts.processed()).as("run %s", seed).isEqualTo(own.casts.confirmed());
    }
    return own.casts.moved();
  }

  private static void castUntil(Application shop, Dice dice, long end) {
    shop.check.serving(BILLING).forEach(actor -> actor.flood(dice.random.nextInt(15)));
    shop.check.serving(FEEDS).forEach(actor -> actor.flood(dice.random.nextInt(15)));
    if (shop.world.timeline.now() < end) {
      shop.world.timeline.after(Duration.ofMillis(400), () -> castUntil(shop, dice, end));
    }
  }

  private void start(int jvms) {
    application.start(jvms);
    check.awaitConvergence();
  }

  private void assertAllAreProcessed() {
    for (int minutes = 0; minutes < 20 && !world.casts.isSettled(); minutes++) {
      world.run(ofSeconds(60));
    }
    assertThat(world.casts.moved()).isPositive();
    assertThat((long) world.casts.processed()).isEqualTo(world.casts.confirmed());
  }
}
