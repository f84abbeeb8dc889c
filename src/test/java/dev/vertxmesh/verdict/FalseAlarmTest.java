package dev.vertxmesh.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.verdict.SyntheticShop.Behaviour;
import dev.vertxmesh.verdict.SyntheticShop.Response;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code -Dverdict.updates=N} sets how many updates are simulated. */
@Tag("slow")
@Tag("computing")
@DisplayName("updates to an unchanged version")
class FalseAlarmTest {

  private static final int UPDATES = Integer.getInteger("verdict.updates", 1_000);

  @Test
  @Timeout(3_600)
  @DisplayName("fewer than 1 in 1,000 are rolled back, whatever the traffic")
  void areKept() {
    List<Long> rolledBack =
        LongStream.rangeClosed(1, UPDATES)
            .parallel()
            .filter(FalseAlarmTest::isRolledBack)
            .boxed()
            .toList();

    System.out.println(
        rolledBack.size() + " false alarms in " + UPDATES + " updates " + rolledBack);
    assertThat(1_000L * rolledBack.size()).as("seeds %s", rolledBack).isLessThan(UPDATES);
  }

  /** 1 to 200 routes, 1 to 5,000 requests a second and 1 to 200 clients, evenly by magnitude. */
  private static boolean isRolledBack(long seed) {
    SplittableRandom setup = new SplittableRandom(seed);
    SyntheticShop shop =
        new SyntheticShop(
            setup.nextLong(), (int) upTo(201, setup), upTo(5_000, setup), (int) upTo(201, setup));
    Behaviour version = troubled(setup);
    return shop.update(version, version).verdict().result() == Verdict.Result.WORSE;
  }

  private static double upTo(int most, SplittableRandom random) {
    return Math.pow(most, random.nextDouble());
  }

  /** Errors, rejections, a scanner, a slow tail and an outage are each in half of the services. */
  private static Behaviour troubled(SplittableRandom setup) {
    double failing = sometimes(0.5, setup);
    double rejecting = sometimes(0.5, setup);
    double scanning = sometimes(0.3, setup);
    double stalling = sometimes(0.3, setup);
    long outage = setup.nextBoolean() ? setup.nextLong(10_000) : Long.MAX_VALUE;
    long length = setup.nextLong(500, 20_000);
    Response during = setup.nextBoolean() ? new Response(503, 1) : new Response(200, 2_000);
    return (route, time, random) -> {
      if (random.nextDouble() < scanning) {
        return new Response(Response.UNKNOWN_PATH, 1);
      }
      if (time >= outage && time - outage < length) {
        return during;
      }
      double millis = SyntheticShop.GOOD.answer(route, time, random).millis();
      int status =
          random.nextDouble() < failing ? 500 : random.nextDouble() < rejecting ? 400 : 200;
      return new Response(status, random.nextDouble() < stalling ? 100 * millis : millis);
    };
  }

  private static double sometimes(double most, SplittableRandom setup) {
    return setup.nextBoolean() ? setup.nextDouble(most) : 0;
  }
}
