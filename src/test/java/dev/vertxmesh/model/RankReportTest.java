package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.RankReport.ResourceState;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RankReportTest {

  private static final ResourceState RUNNING = ResourceState.of(Status.RUNNING, 1, 2);
  private static final ResourceState RESTARTED = ResourceState.of(Status.RUNNING, 2, 2);

  @Test
  @DisplayName("ranks with the same state are reported together, unless their incarnations differ")
  void together() {
    assertThat(
            RankReport.together(
                Stream.of(
                    new RankReport(Ranks.of(0), RUNNING),
                    new RankReport(Ranks.of(1), RESTARTED),
                    new RankReport(Ranks.range(2, 4), RUNNING))))
        .containsExactly(
            new RankReport(Ranks.parse("0,2-3"), RUNNING), new RankReport(Ranks.of(1), RESTARTED));
    assertThat(RankReport.together(Stream.of())).isEmpty();
  }
}
