package dev.vertxmesh.application.client.messaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BacklogTest {

  private final Backlog backlog = new Backlog(Long.MAX_VALUE, 0);

  @Test
  void takesTheSamePartsAsAScanInTheOrderOfTheirCalls() {
    Random random = new Random(1);
    List<Part> all = new ArrayList<>();
    for (int number = 0; number < 1_000; number++) {
      all.add(new FixedCall(number, null, someRanks(random), 600_000).begin());
      backlog.add(all.get(number));
      Ranks wanted = someRanks(random);
      List<Call> expected =
          all.stream().filter(part -> part.ranks().intersects(wanted)).map(Part::call).toList();

      assertThat(backlog.has(wanted, any -> true)).isEqualTo(!expected.isEmpty());
      assertThat(backlog.take(wanted).stream().map(Part::call)).containsExactlyElementsOf(expected);
    }
  }

  private static Ranks someRanks(Random random) {
    int first = random.nextInt(200);
    int width = 1 << random.nextInt(9);
    return Ranks.of(random.ints(1 + random.nextInt(3), first, first + width).toArray());
  }

  @Test
  void floodOfOneRankLeavesRoomForAnother() {
    Backlog shared = new Backlog(100_000, 10_000);
    for (int number = 0; number < 1_000; number++) {
      shared.add(new FixedCall(number, null, Ranks.of(0), 600_000).begin());
    }
    shared.add(new FixedCall(1_000, null, Ranks.of(1), 600_000).begin());

    assertThat(shared.take(Ranks.of(0))).hasSizeBetween(50, 100);
    assertThat(shared.take(Ranks.of(1))).hasSize(1);
  }

  @Test
  void expiresByDeadlineAndNotByPosition() {
    Part patient = new FixedCall(1, null, Ranks.of(0), 600_000).begin();
    backlog.add(patient);
    backlog.add(new FixedCall(2, null, Ranks.of(0), 1).begin());

    backlog.expire(
        System.nanoTime() + Duration.ofSeconds(1).toNanos(),
        Outcome.failed(FailureKind.TIMEOUT, "too late"));

    assertThat(backlog.takeAll()).containsExactly(patient);
  }
}
