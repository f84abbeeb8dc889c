package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random turns of durable entities on three JVMs, while shards move, JVMs crash and freeze, and the
 * store misbehaves. {@code -Dsimulation.durable=N} sets the number of seeds, and {@code
 * -Dsimulation.first} the first.
 */
@Tag("computing")
class DurableRunsTest {

  private static final Duration LEASE = Duration.ofSeconds(15);

  @Test
  void historiesAreLinearizableAndEachStoredCallTakesEffectOnce() {
    Set<String> reached = new TreeSet<>();
    long first = Long.getLong("simulation.first", 1);
    for (long seed = first; seed < first + Long.getLong("simulation.durable", 60); seed++) {
      Run run = new Run(seed);
      SimulationLog log = new SimulationLog(new History(run.timeline, false));
      log.open();
      try {
        run.run();
      } catch (AssertionError failure) {
        throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
      } finally {
        log.close();
      }
      reached.addAll(run.journals.reached);
    }

    assertThat(reached)
        .contains("READ", "WRITTEN", "DELETED", "DELIVERED", "REMINDED", "CANCELLED", "POSTPONED")
        .contains("GROUPED", "CONFLICT", "LOCKED", "REFUSED", "EXPIRED", "UNAVAILABLE", "UNCERTAIN")
        .contains("FENCED", "STOP_AWAITS_WRITE");
  }

  private static final class Run {
    final Timeline timeline;
    final Journals journals;
    private final SimulatedStore store;
    private final List<DurableJvm> jvms = new ArrayList<>();
    private final List<DurableJvm.Shard> shards = new ArrayList<>();
    private long calls;

    Run(long seed) {
      timeline = new Timeline(seed);
      journals = new Journals(timeline);
      store = new SimulatedStore(timeline, journals);
    }

    void run() {
      while (jvms.size() < 3) {
        jvms.add(newJvm());
      }
      while (shards.size() < DurableJvm.SHARDS) {
        shards.add(timeline.pick(jvms).start(shards.size()));
      }
      place();
      callLater();
      for (int fault = 0; fault < 12; fault++) {
        timeline.run(timeline.between(0, 15_000));
        disturb();
      }
      store.heal();
      timeline.run(Duration.ofSeconds(45));
      timeline.runUntil(() -> journals.pending().isEmpty(), Duration.ofMinutes(5));
      assertThat(journals.pending()).as("the stored calls that never take effect").isEmpty();
    }

    private DurableJvm newJvm() {
      return new DurableJvm(timeline, journals, store, (name, ids) -> notifyAll(ids));
    }

    private void notifyAll(Collection<String> ids) {
      for (DurableJvm receiver : jvms) {
        if (timeline.chance(0.9)) {
          timeline.after(timeline.between(0, 50), () -> receiver.onNotified(ids));
        }
      }
    }

    /** Starts the successor of each shard that has stopped, or whose lease has expired. */
    private void place() {
      for (int rank = 0; rank < shards.size(); rank++) {
        DurableJvm.Shard shard = shards.get(rank);
        List<DurableJvm> able = jvms.stream().filter(one -> one.jvm.isResponsive()).toList();
        if (!shard.host().jvm.isResponsive()) {
          shard.leaseEnd = Math.min(shard.leaseEnd, timeline.now() + LEASE.toMillis());
        }
        if ((shard.empty || timeline.now() > shard.leaseEnd) && !able.isEmpty()) {
          shards.set(rank, timeline.pick(able).start(rank));
        }
      }
      timeline.after(timeline.between(1, 200), this::place);
    }

    private void callLater() {
      String id =
          String.valueOf(timeline.random.nextInt(1 + timeline.random.nextInt(DurableJvm.IDS)));
      shards.get(DurableJvm.shardOf(id)).call(id, "call" + ++calls);
      if (store.faulty) {
        timeline.after(timeline.between(0, timeline.pick(List.of(2, 30, 300))), this::callLater);
      }
    }

    private void disturb() {
      int index = timeline.random.nextInt(jvms.size());
      String id = String.valueOf(timeline.random.nextInt(DurableJvm.IDS));
      switch (timeline.random.nextInt(7)) {
        case 0 -> jvms.set(index, newJvm()).jvm.exit();
        case 1 -> jvms.get(index).jvm.freeze(timeline.between(100, 30_000));
        case 2 -> store.awayUntil = timeline.now() + timeline.between(100, 10_000).toMillis();
        case 3 -> store.lock(id);
        case 4 -> store.poison(id);
        default -> timeline.pick(shards).stop();
      }
    }
  }
}
