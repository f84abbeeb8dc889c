package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SweepsTest {
  private final ManualTimer timer = new ManualTimer();
  private final Sweeps sweeps = new Sweeps(timer, Duration.ofSeconds(30), this::run);
  private final List<Long> starts = new ArrayList<>();
  private Promise<Void> running;

  @ParameterizedTest
  @CsvSource({"10, 250", "2000, 20000", "9000, 30000"})
  void slowRunBacksOffUpToTheInterval(long millis, long pause) {
    sweeps.start();

    finishAfter(millis);
    timer.fire();

    assertThat(starts).containsExactly(0L, millis + pause);
  }

  @Test
  void changeDuringOrAfterASlowRunIsNotDelayed() {
    sweeps.start();

    sweeps.runNow();
    finishAfter(2_000);
    timer.fire();
    finishAfter(2_000);
    sweeps.runNow();

    assertThat(starts).containsExactly(0L, 2_000L, 4_000L);
  }

  private Future<?> run() {
    starts.add(timer.now().toMillis());
    running = Promise.promise();
    return running.future();
  }

  private void finishAfter(long millis) {
    timer.advance(Duration.ofMillis(millis));
    sweeps.backOff();
    running.complete();
  }
}
