package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random calls of {@link Rooms} during graceful changes and faults, by vote and with an arbiter.
 * {@code -Dsimulation.entities=N} sets the number of seeds, and {@code -Dsimulation.first} the
 * first.
 */
@Tag("computing")
class EntityRunsTest {

  @Test
  void noIdRunsTwiceNoCallIsLostOrRepeatedAndTokensRise() {
    Set<String> reached = new TreeSet<>();
    long first = Long.getLong("simulation.first", 1);
    for (long seed = first; seed < first + Long.getLong("simulation.entities", 24); seed++) {
      World world = new World(seed, false);
      SimulationLog log = new SimulationLog(world.history);
      log.open();
      try {
        reached.addAll(run(world, seed));
      } catch (Violation | RuntimeException failure) {
        throw new AssertionError(
            "seed " + seed + ": " + failure.getMessage() + "\n" + world.history.summary(20),
            failure);
      } finally {
        log.close();
      }
    }

    assertThat(reached)
        .contains("ANSWERED", "STOPPED", "EVICTED", "MOVED", "RENEWED", "OVERDUE", "ABANDONED")
        .contains("NO_ROOM", "FAILED", "START_FAILED", "SHARD_STOPPED", "HANDED_OVER")
        .contains("SLOW_STOP", "SLOW_STOP_IN_A_MOVE", "LONG_CALL_IN_A_MOVE");
  }

  private static Set<String> run(World world, long seed) {
    Dice dice = new Dice(~seed);
    Application application = new Application(world);
    application.clockSkew = Optional.of(Duration.ofSeconds(seed % 2 == 0 ? 3_600 : 0));
    Rooms rooms = new Rooms(application, new Dice(Long.reverse(seed)));
    application.workloads.add(rooms);
    ApplicationFaults faults = new ApplicationFaults(application, dice);
    switch ((int) (seed % 3)) {
      case 0 -> new GracefulChanges(application, dice).run();
      case 1 -> faults.run(3, faults::changeOrFault);
      default -> new ArbiterFaults(application, dice).run();
    }
    rooms.awaitConvergence();
    return rooms.reached;
  }
}
