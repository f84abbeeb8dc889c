package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FrequentCausesTest {

  private final FrequentCauses causes = new FrequentCauses();

  private void add(String message, int count) {
    causes.add(Cause.of(DetectedBy.START, message), count);
  }

  @Test
  void messagesThatDifferInTheirIdsCountAsOne() {
    add("the disk is full", 50);
    IntStream.range(7, 957).forEach(key -> add("no route to pump-" + key + " at 10.0.0." + key, 1));

    assertThat(causes)
        .hasToString("950 like 'no route to pump-7 at 10.0.0.7'; 50 with 'the disk is full'");
  }

  @Test
  void onlyTheMostFrequentAreNamed() {
    add("a", 1);
    add("b", 4);
    add("c", 3);
    add("d", 5);
    add("e", 1);

    assertThat(causes).hasToString("5 with 'd'; 4 with 'b'; 3 with 'c'; 2 with other causes");
  }

  @Test
  void classDecidesIfEachMessageNamesItsTenant() {
    for (char tenant = 'a'; tenant <= 'z'; tenant++) {
      causes.add(Cause.thrown(DetectedBy.ESCAPE, new IOException("refused for " + tenant)), 1);
    }

    assertThat(causes).hasToString("26 like 'java.io.IOException: refused for a'");
  }

  @Test
  void textsBeyondTheFirstThousandCountAsOtherCauses() {
    for (int index = 0; index < 1_000; index++) {
      add("x" + (char) (0x4e00 + index), 1);
    }
    add("late", 5);

    assertThat(causes.toString()).doesNotContain("late").endsWith("1002 with other causes");
  }

  @Test
  void longMessageStaysOneShortLine() {
    add("first\nsecond" + "x".repeat(5_000), 1);

    assertThat(causes.toString()).doesNotContain("\n").hasSizeLessThan(250);
  }
}
