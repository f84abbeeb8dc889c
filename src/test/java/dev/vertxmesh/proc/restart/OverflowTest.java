package dev.vertxmesh.proc.restart;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class OverflowTest {

  private final Vertx vertx = Vertx.vertx();
  private final MessageConsumer<?> consumer =
      vertx.eventBus().consumer("orders", any -> any.reply(""));
  private final Message<?> message = vertx.eventBus().request("orders", "").await();
  private final Overflow overflow = new Overflow(vertx, nanos -> nanos == 0);

  @AfterEach
  void close() {
    overflow.clear();
    vertx.close().await();
  }

  @Test
  void consumerThatCatchesUpLosesNothingHoweverLongItTakes() {
    assertThat(admitted(0, 2_000)).isEqualTo(2_000);

    for (int second = 1; second <= 200; second++) {
      deliver(210);
      assertThat(admitted(second, 200)).as("at %s s", second).isEqualTo(200);
    }
  }

  @Test
  void overloadedConsumerShedsLoadAgainForGood() {
    admitted(0, 2_000);
    deliver(100);
    assertThat(admitted(1, 200)).isEqualTo(200);

    assertThat(admitted(27, 200)).isZero();
    deliver(2_100);
    assertThat(admitted(28, 200)).isZero();
  }

  @Test
  void floodLongAfterTheStartIsNotBuffered() {
    assertThat(admitted(1, 200)).isZero();
  }

  @Test
  void bufferStaysWithinTheLimitsOfHeldMessages() {
    assertThat(admitted(0, 100_001)).isBetween(1L, 100_000L);
  }

  private long admitted(int second, int messages) {
    long now = Duration.ofSeconds(second).toNanos();
    return IntStream.range(0, messages)
        .filter(any -> overflow.admits(consumer, message, 0, now))
        .count();
  }

  private void deliver(int messages) {
    IntStream.range(0, messages).forEach(any -> overflow.onDelivered(consumer));
  }
}
