package dev.vertxmesh.model.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Liveness.Replacement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("the liveness of replicas")
class LivenessTest {

  private final Liveness liveness = new Liveness(replica -> 5_000);
  private final Map<Long, Replacement> replaced = new TreeMap<>();
  private long second;

  private static Sample sample(String name, Optional<String> unhealthy, double heap, long blocked) {
    return new Sample(name, List.of(), List.of(), unhealthy, heap, blocked, Optional.empty());
  }

  private static Sample healthy(String name) {
    return sample(name, Optional.empty(), 0.5, 0);
  }

  private static Sample failing(String name) {
    return sample(name, Optional.of("/health answers 503"), 0.5, 0);
  }

  private void poll(int seconds, Sample... samples) {
    for (long end = second + seconds; second < end; second++) {
      liveness.observe(
          Stream.of(samples).map(Sample::replica).toList(), List.of(samples), 1_000 * second);
      liveness.next(1_000 * second).ifPresent(next -> replaced.put(second, next));
    }
  }

  @Test
  void replacesAReplicaWhoseHealthPathKeepsFailing() {
    poll(10, healthy("a"), failing("b"));
    assertThat(replaced).isEqualTo(Map.of(8L, new Replacement("b", "/health answers 503", true)));
  }

  @Test
  void toleratesShortFailures() {
    poll(7, healthy("a"), failing("b"));
    poll(1, healthy("a"), healthy("b"));
    poll(7, healthy("a"), failing("b"));
    assertThat(replaced).isEmpty();
    assertThat(liveness.unhealthy()).isEmpty();
  }

  @Test
  void doesNotWithdrawTrafficFromTheOnlyReplica() {
    poll(16, sample("a", Optional.empty(), 0.97, 0));
    assertThat(replaced).containsOnlyKeys(15L);
    assertThat(replaced.get(15L).reason()).startsWith("its heap stays 97 % full");
    assertThat(replaced.get(15L).withdraw()).isFalse();
  }

  @Test
  void replacesABlockedReplicaAtOnce() {
    poll(1, sample("a", Optional.empty(), 0, 5_000), sample("b", Optional.empty(), 0, 4_000));
    assertThat(replaced)
        .isEqualTo(Map.of(0L, new Replacement("a", "an event loop is blocked", true)));
  }

  @Test
  @DisplayName("if most replicas are unhealthy, an outage is reported and replacements back off")
  void reportsAnOutageAndRarelyTriesAReplacement() {
    poll(1_000, failing("a"), failing("b"), healthy("c"));
    assertThat(liveness.isOutage()).isTrue();
    assertThat(liveness.unhealthy()).containsOnlyKeys("a", "b");
    assertThat(replaced).containsOnlyKeys(60L, 180L, 420L, 900L);
    assertThat(replaced.values()).noneMatch(Replacement::withdraw);
    assertThat(replaced.values())
        .extracting(Replacement::replica)
        .containsExactly("a", "b", "a", "b");
  }

  @Test
  @DisplayName("an unhealthy replica marked irreplaceable is kept as long as some requests succeed")
  void sparesAnIrreplaceableReplicaUntilItServesNothing() {
    liveness.setIrreplaceable(true);
    while (second < 400) {
      long failed = Math.max(0, second - 300);
      Route pages = new Route("GET /", second, failed, 0, 0, 0, Latencies.NONE, 0);
      Evidence totals = new Evidence(second, List.of(pages), List.of(), List.of());
      poll(1, new Sample("a", List.of(), List.of(), Optional.of("503"), 0, 0, Optional.of(totals)));
    }
    assertThat(replaced).containsOnlyKeys(360L);
  }

  @Test
  void replacesABlockedReplicaEvenIfMarkedIrreplaceable() {
    liveness.setIrreplaceable(true);
    poll(1, sample("a", Optional.of("no response"), 0, 5_000));
    assertThat(replaced).containsOnlyKeys(0L);
  }

  @Test
  void replacementBackOffResetsAfterALongHealthyPeriod() {
    poll(80, healthy("a"), failing("b"));
    poll(620, healthy("a"), healthy("c"));
    poll(20, healthy("a"), failing("c"));
    assertThat(replaced).containsOnlyKeys(8L, 18L, 38L, 78L, 708L, 718L);
  }
}
