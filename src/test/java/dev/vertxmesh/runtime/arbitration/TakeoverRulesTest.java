package dev.vertxmesh.runtime.arbitration;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.runtime.arbitration.Bench.Jvm;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  @Test
  void lostMemberIsNeededForWritesAndIsNotFencedUntilItsEntryHasExpired() {
    List<Jvm> all = bench.start(2);
    ArbiterQuorum survivor = all.get(0).quorum;
    Jvm lost = all.get(1);
    Future<TokenCeiling.Block> tokens = lost.quorum.tokenCeiling().orElseThrow().reserve(0);
    bench.run(1);
    assertThat(tokens.result().valid().getAsBoolean()).isTrue();

    lost.crash();
    bench.run(16);
    assertThat(tokens.result().valid().getAsBoolean()).isFalse();
    assertThat(survivor.replicas()).containsExactly("jvm0", "jvm1");
    assertThat(survivor.unreachableHosts()).containsExactly("jvm1");
    assertThat(survivor.mayStillControl("jvm1")).isTrue();
    assertThat(survivor.isDead("jvm1")).isFalse();

    bench.run(4);
    assertThat(survivor.mayStillControl("jvm1")).isFalse();
    assertThat(survivor.fencesItself("jvm1")).isTrue();
    assertThat(survivor.hasVote()).isTrue();
    assertThat(survivor.durableEntries().orElseThrow().decidesAlone()).isTrue();
  }

  @Test
  void jvmWithoutATenureConfirmsNothingAndFencesNobody() {
    Jvm jvm = bench.start(1).get(0);
    jvm.crash();
    bench.run(15);

    assertThat(jvm.quorum.holds()).isFalse();
    assertThat(jvm.quorum.hasVote()).isFalse();
    assertThat(jvm.quorum.isMajority(List.of(jvm.node))).isFalse();
    assertThat(jvm.quorum.roster()).contains("");
    assertThat(jvm.quorum.replicas()).isEmpty();
    assertThat(jvm.quorum.fencedFor("other")).isEmpty();
  }

  @Test
  void leavingJvmLosesItsTenureAtOnce() {
    Jvm jvm = bench.start(1).get(0);
    jvm.participant.leave();

    assertThat(jvm.tenure()).isZero();
  }

  @Test
  void editIsRefusedIfItsReadShowsThatTheJvmIsExpelled() {
    Jvm jvm = bench.start(1).get(0);
    Draft expulsion = new Draft(bench.record());
    expulsion.members.replaceAll(Member::expelled);
    bench.stored =
        Optional.of(
            new Versioned(
                "other",
                Json.toText(
                    expulsion.build(new ArbiterRecord.Stamp(100, "other", 0, true), "other"))));
    Future<?> edit = jvm.quorum.edit(texts -> texts.put("job", "claim"));
    bench.run(1);

    assertThat(edit.cause()).hasMessageContaining("no quorum");
    assertThat(bench.record().entries()).isEmpty();
  }

  @Test
  void votesAreNeededUntilNoMemberKnowsOfAJvmWithoutTheArbiter() {
    List<Jvm> all = bench.start(2);
    ArbiterQuorum first = all.get(0).quorum;
    vote(all.get(0), "old", true);
    vote(all.get(1), "another", true);
    assertThat(first.standing().areAllBoundByVote()).isFalse();

    vote(all.get(1), "old", false);
    assertThat(first.standing().areAllBoundByVote()).isTrue();
    assertThat(all.get(1).quorum.standing().areAllBoundByVote()).isFalse();
    assertThat(first.decidesAlone()).isFalse();
    assertThat(first.standing().rollout()).isOne();
    assertThat(first.clusterIds()).hasSize(1);
  }

  private void vote(Jvm jvm, String cluster, boolean isNeeded) {
    jvm.participant.onVote(new VoteStatus(List.of(cluster), isNeeded), VoteStatus.Weight.NEUTRAL);
    bench.run(2);
  }

  @Test
  void tenureEndsWithTheVoteOnWhichItAlsoDepends() {
    Jvm jvm = bench.start(1).get(0);
    jvm.voteDeadline = Optional.of(bench.now());
    jvm.participant.review();

    assertThat(jvm.tenure()).isZero();
  }

  @Test
  void voteDoesNotExtendATenureBeyondItsRenewal() {
    Jvm jvm = bench.start(1).get(0);
    jvm.voteDeadline = Optional.of(bench.now().plusHours(1));
    jvm.crash();
    bench.run(15);

    assertThat(jvm.tenure()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"13500, 1", "14500, 2"})
  void renewalDoesNotResumeATenureThatHasLapsedInASuspension(long millis, long tenure) {
    Jvm jvm = bench.start(1).get(0);
    jvm.quorum.reserve(0);
    bench.run(1);
    // Each write is a renewal. The machine is suspended in the middle of this one.
    jvm.quorum.edit(
        texts -> {
          bench.suspend(Duration.ofMillis(millis));
          return null;
        });
    bench.run(1);

    assertThat(jvm.tenure()).isEqualTo(tenure);
  }

  @Test
  void tenureDoesNotOutliveItsEra() {
    Jvm jvm = bench.start(1).get(0);
    ArbiterRecord record = SampleRecords.next(bench.record(), draft -> {});
    bench.stored =
        Optional.of(new Versioned("other", Json.toText(record).replace(record.era(), "second")));
    bench.run(2);

    assertThat(jvm.tenure()).isEqualTo(2);
  }

  @Test
  void failedCallRestartsTheWaitForASilentMember() {
    bench.clustered = false;
    bench.restorable = false;
    List<Jvm> all = bench.start(2);
    all.get(0).crash();
    bench.run(10);
    Optional<Versioned> intact = bench.stored;
    bench.stored = Optional.of(new Versioned("other", "unreadable"));
    bench.run(2);
    bench.stored = intact;

    bench.run(17);
    assertThat(all.get(1).tenure()).isZero();
    bench.run(4);
    assertThat(all.get(1).tenure()).isOne();
  }

  @Test
  void proofOfTerminationRemovesOnlyTheJvmThatItNames() {
    bench.provesTermination = true;
    List<Jvm> all = bench.start(3);
    all.get(2).crash();
    bench.run(4);

    assertThat(bench.record().nodes()).containsExactly("jvm0", "jvm1");
    assertThat(all.get(0).terminatedNeighbours).containsExactly("jvm2");
  }

  @Test
  void listenerIsToldOfALostTenureAndNotOfRenewals() {
    Jvm jvm = bench.start(1).get(0);
    List<Long> tenures = new ArrayList<>();
    jvm.quorum.watch(() -> tenures.add(jvm.tenure()));
    bench.run(5);
    jvm.voteDeadline = Optional.of(bench.now());
    bench.run(1);

    assertThat(tenures).containsExactly(0L);
  }
}
