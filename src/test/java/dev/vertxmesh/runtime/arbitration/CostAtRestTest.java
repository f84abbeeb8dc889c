package dev.vertxmesh.runtime.arbitration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.arbitration.Bench.Jvm;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an application asks of its arbiter while nothing changes. */
@Tag("computing")
class CostAtRestTest {

  private static final int SECONDS = 30;

  private final Bench bench = new Bench();

  private List<Jvm> start(int count) {
    List<Jvm> all = bench.start(count);
    bench.run(10);
    bench.calls = 0;
    bench.writes = 0;
    return all;
  }

  private Jvm earliest() {
    String node = bench.record().nodes().get(0);
    return bench.jvms.stream().filter(jvm -> jvm.node.equals(node)).findAny().orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void fewMembersWriteOnceASecondInAll(int members) {
    start(members);

    bench.run(SECONDS);

    assertThat(bench.writes).isLessThanOrEqualTo(SECONDS + 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4, 7, 50})
  void membersWriteAtMostTwiceASecondInAll(int members) {
    List<Jvm> all = start(members);

    bench.run(SECONDS);

    assertThat(bench.writes).isLessThanOrEqualTo(2 * SECONDS);
    assertThat(all).allMatch(jvm -> jvm.tenure() == 1 && jvm.quorum.hasVote());
  }

  @Test
  @Tag("full")
  void hundredMembersWriteNoMoreOften() {
    membersWriteAtMostTwiceASecondInAll(100);
  }

  @Test
  void standbyReadsOnceASecondAndDoesNotWrite() {
    bench.clustered = false;
    start(11);

    bench.run(SECONDS);

    assertThat(bench.writes).isLessThanOrEqualTo(SECONDS / 2 + 1);
    assertThat(bench.calls - bench.writes).isLessThanOrEqualTo(11 * (SECONDS + 1));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5, 10})
  void othersKeepTheirTenureWhenTheWriterLosesTheArbiter(int members) {
    List<Jvm> all = start(members);
    Jvm writer = earliest();

    writer.latency = Duration.ofHours(1);
    bench.run(25);

    assertThat(bench.record().nodes()).hasSize(members - 1).doesNotContain(writer.node);
    assertThat(all).allMatch(jvm -> jvm.tenure() == (jvm == writer ? 0 : 1));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5, 10})
  void memberThatLosesTheArbiterExpiresAlthoughItsPingsArrive(int members) {
    List<Jvm> all = start(members);
    Jvm lost = all.stream().filter(jvm -> jvm != earliest()).findAny().orElseThrow();

    lost.latency = Duration.ofHours(1);
    bench.run(24);

    assertThat(bench.record().nodes()).hasSize(members - 1).doesNotContain(lost.node);
  }

  @ParameterizedTest
  @CsvSource({"3, 0", "3, 1", "3, 2", "10, 0", "10, 1", "10, 2"})
  void outageOfFiveSecondsCostsManyMembersNoTenure(int members, int offset) {
    List<Jvm> all = start(members);
    bench.run(offset);

    all.forEach(jvm -> jvm.latency = Duration.ofHours(1));
    bench.run(5);
    all.forEach(jvm -> jvm.latency = Duration.ofMillis(5));
    bench.run(SECONDS);

    assertThat(all).allMatch(jvm -> jvm.tenure() == 1);
  }
}
