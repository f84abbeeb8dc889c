package dev.vertxmesh.arbitration;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbitration.Bench.Jvm;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When a member may leave the record, which lets another JVM start its verticles. */
class TakeoverRulesTest {

  private static final Timing TIMING = new Timing(ofSeconds(15));

  private final Bench bench = new Bench();

  @Test
  void silenceCountsOnlyFromAnOwnWrite() {
    bench.start(1);
    ArbiterRecord record = bench.record();
    Member silent = record.members().get(0);
    RecordHistory history = new RecordHistory("standby", TIMING, false);

    // The reads may all come from a replica that lags.
    read(history, record, 0, 30);
    assertThat(history.hasExpired(silent, ofSeconds(30))).isFalse();

    history.onWritten(ofSeconds(30));
    read(history, record, 30, 48);
    assertThat(history.hasExpired(silent, ofSeconds(47))).isFalse();
    assertThat(history.hasExpired(silent, ofSeconds(48))).isTrue();

    history.onInterruption();
    assertThat(history.hasExpired(silent, ofSeconds(48))).isFalse();
  }

  private static void read(RecordHistory history, ArbiterRecord record, int from, int until) {
    for (int second = from; second <= until; second++) {
      history.observe(record, ofSeconds(second), ofSeconds(second), record.stamp().time());
    }
  }

  @Test
  void expelledMemberStaysInTheRecordWhileItsVerticleRuns() {
    List<Jvm> all = bench.start(2);
    Jvm expelled = all.get(0);
    Runnable stop = expelled.startVerticle();

    expelled.hasEventBus = false;
    for (int second = 0; second < 60 && expelled.tenure() != 0; second++) {
      bench.run(1);
    }
    bench.run(8);
    assertThat(bench.record().member(expelled.node)).get().matches(Member::isExpelled);

    stop.run();
    bench.run(2);
    assertThat(bench.record().nodes()).containsExactly(all.get(1).node);
  }
}
