package dev.vertxmesh.runtime.arbitration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.registry.TokenCeiling.Block;
import dev.vertxmesh.runtime.arbitration.Bench.Jvm;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ParticipantTest {

  private final Bench bench = new Bench();

  private <T> Future<T> await(Future<T> future) {
    bench.run(4);
    assertThat(future.isComplete()).isTrue();
    return future;
  }

  private static Future<String> append(Jvm jvm, String text) {
    return jvm.quorum.edit(texts -> texts.merge("job", text, String::concat));
  }

  @Test
  @Tag("computing")
  void noneOfFiftyMembersStarvesEvenIfItLosesEveryRace() {
    List<Jvm> all = bench.start(50);
    bench.run(5);
    int before = bench.calls;

    all.forEach(jvm -> jvm.latency = Duration.ofMillis(15));
    all.get(49).latency = Duration.ofMillis(600);
    bench.run(30);

    assertThat(bench.calls - before).as("two calls per JVM and second").isLessThan(2 * 50 * 30);
    assertThat(all).allMatch(jvm -> jvm.tenure() == 1 && jvm.quorum.hasVote());
    assertThat(await(all.get(7).quorum.reserve(0)).succeeded()).isTrue();
  }

  @Test
  void tenureCountsFromTheSendingOfARenewal() {
    bench.restorable = false;
    Jvm jvm = bench.launch();
    jvm.latency = Duration.ofSeconds(2);
    // The read returns after 2 s. The write lands after 4 s, and is confirmed after 6 s.
    bench.run(5);
    bench.refusesUpdates = true;
    bench.run(12);
    assertThat(jvm.tenure()).isEqualTo(1);

    bench.run(1);
    assertThat(jvm.tenure()).isZero();
    assertThat(jvm.quorum.reason()).contains("updates are forbidden");
  }

  @Test
  void readConfirmsARenewalWhoseAnswerWasLost() {
    Jvm jvm = bench.start(1).get(0);
    bench.losesAnswers = true;

    assertThat(await(append(jvm, "a")).failed()).isTrue();
    bench.run(60);

    assertThat(jvm.tenure()).isEqualTo(1);
    assertThat(jvm.quorum.known()).containsEntry("job", "a");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"format\":2,\"members\":7}|format 2",
        "{\"format\":12,\"members\":[]}|format 12",
        "{\"format\":1,\"edition\":0}|unreadable",
        "null|unreadable",
        "''|unreadable",
        "hello|unreadable"
      })
  void newerOrUnreadableRecordIsNamedAndLeftUnchanged(String text, String message) {
    Jvm running = bench.start(1).get(0);
    Versioned other = new Versioned("other", text);
    bench.stored = Optional.of(other);
    Jvm added = bench.start(1).get(0);

    assertThat(await(added.quorum.firstContact()).cause())
        .isInstanceOf(ArbiterConfigurationException.class)
        .hasMessageContaining(message);
    assertThat(running.tenure()).isZero();
    running.participant.leave();
    bench.run(10);
    assertThat(bench.stored).contains(other);
  }

  @Test
  void formatOneStaysReadable() {
    String text =
        """
        {"format":1,"edition":0,"stamp":{"serial":9,"writer":"a","time":5,"trusted":true},\
        "roster":"a/1","era":"a/1","rollout":0,"absorbed":[],"ceiling":10000,"members":[{"node":"a",\
        "name":"pod","identity":"","timeout-ms":15000,"role":"ACTIVE","renewal":9,"edition":0,\
        "era":"a/1","group":{"size":1,"senior":"a"},"vote":{"clusters":[],"needed":false}}],\
        "entries":{"job":{"version":10000,"text":"x"}}}""";

    assertThat(Json.toText(ArbiterRecord.parse(text))).isEqualTo(text);
  }

  @Test
  void missingPermissionFailsTheFirstContactOfAFounderAndOfAStandby() {
    bench.clustered = false;
    bench.refusesUpdates = true;

    assertThat(await(bench.launch().quorum.firstContact()).cause())
        .hasMessageContaining("forbidden");
    assertThat(await(bench.launch().quorum.firstContact()).cause())
        .hasMessageContaining("forbidden");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void entriesAndTokensThatOnlyAnotherMemberKnowsDoNotGoBack(boolean deleted) {
    List<Jvm> all = bench.start(2);
    Optional<Versioned> backup = bench.stored.filter(any -> !deleted);
    Future<Block> first = all.get(0).quorum.reserve(1_000_000_000);
    Future<String> appended =
        first
            .compose(reserved -> append(all.get(0), "a"))
            .compose(
                written -> {
                  bench.stored = backup;
                  all.get(0).latency = Duration.ofMillis(300);
                  return append(all.get(1), "b");
                });

    assertThat(await(appended).result()).isEqualTo("ab");
    assertThat(await(all.get(1).quorum.reserve(0)).result().base())
        .isGreaterThanOrEqualTo(first.result().base() + TokenCeiling.BLOCK);
    assertThat(all).allMatch(jvm -> jvm.tenure() == 1);
  }

  @Test
  void refusedEditsChangeNothing() {
    bench.clustered = false;
    List<Jvm> all = bench.start(2);
    Future<String> huge = append(all.get(0), "x".repeat(DurableEntries.MAX_LENGTH));
    Future<String> small = append(all.get(0), "a");

    assertThat(await(append(all.get(1), "b")).cause()).hasMessageContaining("standby");
    assertThat(huge.cause()).hasMessageContaining("no room");
    assertThat(small.result()).isEqualTo("a");
    assertThat(all.get(1).quorum.known()).containsEntry("job", "a");
  }

  @Test
  void standbyPostsAnEntryAndDoesNotBringItBack() {
    bench.clustered = false;
    List<Jvm> all = bench.start(2);
    await(all.get(1).quorum.post("request", "1"));
    bench.run(3);
    assertThat(all.get(0).quorum.known()).containsEntry("request", "1");

    await(all.get(0).quorum.edit(texts -> texts.remove("request")));
    bench.run(3);

    assertThat(all).allMatch(jvm -> jvm.quorum.known().isEmpty());
    assertThat(all.get(0).tenure()).isOne();
  }

  @Test
  void joinerIsNeededForWritesBeforeItGetsRanks() {
    Jvm old = bench.start(1).get(0);
    Jvm added = bench.launch();
    added.catchesUp = false;
    bench.run(10);
    assertThat(old.quorum.isMajority(List.of(old.node))).isTrue();

    bench.run(5);
    assertThat(old.quorum.isMajority(List.of(old.node))).isFalse();
    assertThat(old.quorum.voters()).containsExactly(old.node);

    added.catchesUp = true;
    added.catchUp();
    bench.run(1);
    assertThat(old.quorum.voters()).containsExactly(old.node, added.node);
  }

  @Test
  void jvmWithoutAWorkingEventBusIsKeptOutUntilItAnswers() {
    List<Jvm> all = bench.start(2);
    all.get(0).hasEventBus = false;
    bench.run(45);
    assertThat(bench.record().nodes()).containsExactly("jvm1");
    String roster = bench.record().roster();
    bench.run(60);
    assertThat(bench.record().roster()).isEqualTo(roster);

    all.get(0).hasEventBus = true;
    bench.run(5);
    assertThat(all).extracting(Jvm::tenure).containsExactly(2L, 1L);
  }

  @Test
  void storeOfAnotherEraIsAdmittedOnlyOnceAllVerticlesHaveStopped() {
    bench.clustered = false;
    List<Jvm> all = bench.start(2);
    all.get(0).latency = Duration.ofSeconds(10);
    bench.run(30);
    assertThat(all).extracting(Jvm::tenure).containsExactly(0L, 1L);
    all.get(0).latency = Duration.ofMillis(5);
    bench.run(20);

    bench.clustered = true;
    bench.run(3);
    assertThat(all).extracting(Jvm::tenure).containsExactly(0L, 0L);
    bench.run(5);
    assertThat(all).extracting(Jvm::tenure).containsExactly(2L, 2L);
  }

  @Test
  void eraThatARestoreBringsBackDoesNotContinue() {
    bench.clustered = false;
    List<Jvm> all = bench.start(2);
    Optional<Versioned> backup = bench.stored;
    String era = bench.record().era();
    all.get(0).latency = Duration.ofSeconds(10);
    bench.run(30);
    all.get(0).latency = Duration.ofMillis(5);
    bench.run(20);

    all.get(1).latency = Duration.ofSeconds(10);
    bench.stored = backup;
    bench.run(25);

    assertThat(all).extracting(Jvm::tenure).containsExactly(2L, 0L);
    assertThat(bench.record().era()).isNotEqualTo(era);
  }

  @ParameterizedTest
  @CsvSource({"10,1", "600,0"})
  void vacantRecordIsTakenAtOnceUnlessItIsOldEnoughToBeABackup(int seconds, long tenure) {
    bench.start(3).forEach(jvm -> jvm.participant.leave());
    bench.run(seconds);
    assertThat(bench.record().members()).isEmpty();
    assertThat(bench.hasTimers()).isFalse();

    Jvm next = bench.launch();
    bench.run(1);
    assertThat(next.tenure()).isEqualTo(tenure);
    bench.run(19);
    assertThat(next.tenure()).isEqualTo(1);
  }

  @Test
  void editsAndReservationsThatRaceAreEachStoredOnce() {
    List<Jvm> all = bench.start(2);
    Future<Block> first = all.get(0).quorum.reserve(0);
    Future<Block> second = all.get(1).quorum.reserve(0);
    await(Future.all(first, second, append(all.get(0), "a"), append(all.get(1), "b")));

    assertThat(bench.record().entries().get("job").text()).isIn("ab", "ba");
    assertThat(Math.abs(first.result().base() - second.result().base()))
        .isGreaterThanOrEqualTo(TokenCeiling.BLOCK);
  }

  @Test
  void tokensExceedACeilingThatOnlyAPingHasShown() {
    Jvm member = bench.start(1).get(0);
    Jvm other = bench.launch();
    bench.run(1);
    long ceiling = 1_000_000_000;
    other.send(
        member.node,
        new Ping(other.node, "", true, true, false, false, 0, ceiling, 0, Optional.of(true)));
    bench.run(1);

    assertThat(await(member.quorum.reserve(0)).result().base()).isGreaterThanOrEqualTo(ceiling);
  }

  @Test
  void quorumEndsAtItsDeadlineAlthoughNoTimerHasFired() {
    bench.clustered = false;
    List<Jvm> all = bench.start(2);
    assertThat(all).extracting(jvm -> jvm.quorum.isStandby()).containsExactly(false, true);
    ArbiterQuorum active = all.get(0).quorum;

    bench.suspend(active.standing().deadline.minus(bench.now()).minusNanos(1));
    assertThat(active.holds()).isTrue();
    bench.suspend(Duration.ofNanos(1));
    assertThat(active.holds()).isFalse();
  }

  @Test
  void jvmWhoseStoreDoesNotAnswerIsNotAdmitted() {
    bench.start(1);
    bench.launch().hasEventBus = false;
    bench.run(14);

    assertThat(bench.record().nodes()).containsExactly("jvm0");
  }

  @Test
  void handoverWaitsUntilANewJvmHasTheStore() {
    Jvm old = bench.start(1).get(0);
    Jvm added = bench.launch();
    added.catchesUp = false;
    bench.run(2);
    Future<Void> prepared = old.quorum.prepareHandover();
    bench.run(2);
    assertThat(prepared.isComplete()).isFalse();

    added.catchesUp = true;
    added.catchUp();
    bench.run(1);
    assertThat(prepared.succeeded()).isTrue();
    assertThat(old.quorum.voters()).contains(added.node);
  }
}
