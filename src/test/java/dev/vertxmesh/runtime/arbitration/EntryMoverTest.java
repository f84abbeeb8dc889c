package dev.vertxmesh.runtime.arbitration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import dev.vertxmesh.runtime.arbitration.Bench.Jvm;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The entries between the two records. */
class EntryMoverTest {

  private static final String STATE = "x".repeat(600);

  private final Bench bench = new Bench();
  private final Map<String, String> expected = new TreeMap<>();

  private void edit(Jvm jvm, Consumer<Map<String, String>> change) {
    Future<?> stored =
        jvm.quorum.edit(
            texts -> {
              change.accept(texts);
              return null;
            });
    bench.run(1);
    assertThat(stored.succeeded()).as("%s", stored).isTrue();
    change.accept(expected);
  }

  private void addJobs(Jvm jvm, int count) {
    edit(jvm, texts -> IntStream.range(0, count).forEach(n -> texts.put("job" + n, STATE)));
  }

  /** Starts JVMs, and lets the entries of some jobs come to rest. */
  private List<Jvm> startSplit(int count) {
    List<Jvm> all = bench.start(count);
    addJobs(active(), 20);
    bench.run(10);
    assertThat(bench.record().carried()).isEmpty();
    return all;
  }

  private Jvm active() {
    return bench.jvms.stream().filter(jvm -> jvm.tenure() > 0).findFirst().orElseThrow();
  }

  private void assertRecordHasAll() {
    assertThat(bench.record().split()).isEqualTo(Split.NONE);
    assertThat(Entry.texts(bench.record().carried())).isEqualTo(expected);
  }

  /** Lets all JVMs crash, and returns one that has started afterwards. */
  private Jvm coldStart() {
    bench.jvms.forEach(Jvm::crash);
    Jvm next = bench.start(1).get(0);
    assertThat(next.tenure()).isOne();
    return next;
  }

  private static Future<Void> refusal() {
    return Future.failedFuture(new ArbiterConfigurationException("forbidden"));
  }

  @ParameterizedTest
  @CsvSource({"1, true", "3, true", "5, true", "3, false"})
  @Tag("computing")
  void renewalsCarryNoEntryAtRest(int count, boolean clustered) {
    bench.clustered = clustered;
    List<Jvm> all = bench.start(count);
    int empty = bench.stored.orElseThrow().text().length();
    assertThat(bench.secondCalls).as("calls without jobs").isZero();

    addJobs(active(), 150);
    bench.run(10);
    Optional<Versioned> copy = bench.second;
    for (int second = 0; second < 70; second++) {
      bench.run(1);
      assertThat(bench.stored.orElseThrow().text().length()).isLessThan(empty + 60);
    }

    assertThat(bench.second).isEqualTo(copy);
    assertThat(all).allMatch(jvm -> jvm.quorum.known().equals(expected) && jvm.tenure() <= 1);
    assertThat(coldStart().quorum.known()).isEqualTo(expected);
  }

  @Test
  void changesAndRemovalsOverrideTheCopy() {
    List<Jvm> all = startSplit(2);
    edit(all.get(1), texts -> texts.put("job1", "paused"));
    edit(all.get(0), texts -> texts.remove("job2"));
    edit(all.get(1), texts -> texts.remove("job3"));
    edit(all.get(0), texts -> texts.put("job3", "again"));

    assertThat(bench.record().carried()).containsOnlyKeys("job1", "job3");
    assertThat(coldStart().quorum.known()).isEqualTo(expected);
  }

  @Test
  @Tag("computing")
  void namesThatComeAndGoLeaveNothing() {
    Jvm jvm = startSplit(1).get(0);
    for (int round = 0; round < 100; round++) {
      String name = "once" + round;
      edit(jvm, texts -> texts.put(name, STATE));
      edit(jvm, texts -> texts.remove(name));
    }
    bench.run(10);

    assertThat(bench.record().split().text()).hasSizeLessThan(300);
    assertThat(coldStart().quorum.known()).isEqualTo(expected);
  }

  @Test
  @Tag("computing")
  void manyRemovalsAtOnceEndTheSplit() {
    Jvm jvm = startSplit(1).get(0);
    addJobs(jvm, 250);

    edit(jvm, texts -> texts.keySet().retainAll(Set.of("job1")));

    assertRecordHasAll();
  }

  @Test
  @Tag("computing")
  void frequentJobDoesNotHaveAllOthersWrittenEachTime() {
    Jvm jvm = bench.start(1).get(0);
    addJobs(jvm, 150);
    for (int run = 0; run < 120; run++) {
      bench.secondWrites = run == 60 ? 0 : bench.secondWrites;
      String state = STATE + run;
      edit(jvm, texts -> texts.put("job0", state));
      bench.run(9);
    }

    assertThat(bench.secondWrites).as("in ten minutes").isLessThanOrEqualTo(3);
    assertThat(bench.record().carried().keySet()).isSubsetOf("job0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void runningJvmWritesALostCopyAgain(boolean deleted) {
    Jvm jvm = startSplit(1).get(0);
    Optional<Versioned> backup = bench.second.filter(any -> !deleted);
    edit(jvm, texts -> texts.put("job1", STATE + "paused"));
    bench.run(10);

    bench.second = backup;
    bench.run(17);

    assertThat(jvm.tenure()).isOne();
    assertThat(coldStart().quorum.known()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void runningJvmWritesAllAgainIfTheFirstRecordIsLost(boolean both) {
    startSplit(2);
    bench.stored = Optional.empty();
    bench.second = bench.second.filter(any -> !both);
    bench.run(2);

    assertRecordHasAll();
  }

  @Test
  void standbyReplacesACopyThatIsLostWithTheActiveJvm() {
    bench.clustered = false;
    List<Jvm> all = startSplit(2);
    all.get(0).crash();
    bench.second = Optional.empty();
    bench.run(10);

    assertThat(coldStart().quorum.known()).isEqualTo(expected);
  }

  @Test
  void jobsContinueWithWhatIsLeftIfNoJvmKnowsALostCopy() {
    Jvm jvm = startSplit(1).get(0);
    Optional<Versioned> backup = bench.second;
    Future<?> lost = jvm.quorum.edit(texts -> texts.put("job1", STATE + "lost"));
    bench.run(10);
    assertThat(lost.succeeded()).isTrue();
    edit(jvm, texts -> texts.put("job2", "carried"));
    bench.second = backup;

    Jvm next = coldStart();

    edit(next, texts -> texts.put("job3", "new"));
    assertThat(next.quorum.known())
        .containsAllEntriesOf(expected)
        .containsKey(DurableEntries.OUTDATED)
        .hasSize(expected.size() + 1);
  }

  @Test
  void replicaThatLacksTheCopyIsNoLoss() {
    startSplit(1).forEach(Jvm::crash);
    Jvm next = bench.launch();
    next.secondReplica = Optional.of(Optional.empty());
    bench.run(40);
    assertThat(bench.record().split().exists()).isTrue();

    next.secondReplica = Optional.empty();
    bench.run(3);

    assertThat(next.quorum.known()).isEqualTo(expected);
  }

  @Test
  void unavailableCopyHoldsUpEditsButNeitherTenureNorTokens() {
    startSplit(1).forEach(Jvm::crash);
    Jvm next = bench.launch();
    next.secondAccess = () -> Promise.<Void>promise().future();
    bench.run(30);
    Future<?> edit = next.quorum.edit(texts -> texts.put("job1", "blind"));
    Future<?> tokens = next.quorum.reserve(0);
    bench.run(1);

    assertThat(edit.cause()).hasMessageContaining("second record is unavailable");
    assertThat(tokens.succeeded()).isTrue();

    next.secondAccess = Future::succeededFuture;
    bench.run(70);
    assertThat(next.quorum.known()).isEqualTo(expected);
    assertThat(next.tenure()).isOne();
  }

  @Test
  @Tag("computing")
  void arbiterThatRefusesTheSecondRecordKeepsOneAndIsAskedRarely() {
    Jvm jvm = bench.start(1).get(0);
    jvm.secondAccess = EntryMoverTest::refusal;
    addJobs(jvm, 20);
    bench.run(600);

    assertRecordHasAll();
    assertThat(bench.secondCalls).isBetween(1, 16);

    jvm.secondAccess = Future::succeededFuture;
    bench.run(70);
    assertThat(bench.record().carried()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void entriesReturnForAJvmThatIsRefused(boolean clustered) {
    bench.clustered = clustered;
    startSplit(1);
    Jvm refused = bench.launch();
    refused.secondAccess = EntryMoverTest::refusal;
    bench.run(5);

    assertRecordHasAll();
    assertThat(refused.quorum.known()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"first", "{\"format\":2,\"ceiling\":1,\"copies\":{}}", "null", ""})
  @Tag("computing")
  void foreignTextIsLeftUnchanged(String text) {
    Jvm jvm = bench.start(1).get(0);
    bench.second = text.equals("first") ? bench.stored : Optional.of(new Versioned("other", text));
    addJobs(jvm, 20);
    bench.run(30);

    assertRecordHasAll();
    assertThat(bench.secondWrites).isZero();
  }

  @Test
  void entriesOutlastAShutdownOfAllMembers() {
    startSplit(2).forEach(jvm -> jvm.participant.leave());
    bench.run(2);

    assertThat(coldStart().quorum.known()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  @Tag("computing")
  void entriesStayWhileARefusedJvmIsAMember(int count) {
    startSplit(count);
    bench.refusesSecond = true;
    Jvm refused = bench.launch();
    bench.run(3);
    for (int second = 0; second < 70; second++) {
      assertRecordHasAll();
      bench.run(1);
    }
    assertThat(refused.tenure()).isOne();

    refused.participant.leave();
    bench.run(15);
    assertThat(bench.record().carried()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"false, 8", "true, 6"})
  @Tag("computing")
  void refusedStandbyHasAllEntriesAtAnyMoment(boolean startsFirst, int expectedSeconds) {
    bench.clustered = false;
    Jvm active = startsFirst ? bench.start(1).get(0) : startSplit(1).get(0);
    bench.refusesSecond = true;
    Jvm refused = bench.launch();
    bench.run(3);
    addJobs(active, 30);
    bench.run(1);

    int secondsWithSplit = 0;
    for (int second = 0; second < 130; second++) {
      bench.run(1);
      assertThat(refused.quorum.known()).containsAllEntriesOf(expected);
      secondsWithSplit += bench.record().carried().isEmpty() ? 1 : 0;
    }
    // A standby sends no pings, so a move begins after each pause, and the standby has it undone.
    assertThat(secondsWithSplit).as("the duration of two moves").isEqualTo(expectedSeconds);

    refused.crash();
    bench.run(70);
    assertThat(bench.record().carried()).isEmpty();
    assertThat(active.tenure()).isOne();
  }

  @Test
  void formatsStayReadable() {
    String text =
        "{\"format\":1,\"ceiling\":9,\"copies\":{\"job\":{\"version\":7,\"text\":\"x\"}}}";

    assertThat(Json.toText(SecondRecord.parse(text))).isEqualTo(text);
    assertThat(Split.parse("7 a b")).isEqualTo(new Split(7, Set.of("a", "b")));
    assertThat(Split.parse("0")).isEqualTo(Split.NONE);
  }

  @Test
  void copyOfALostRecordIsOutrankedAndThenReplaced() {
    long ceiling = 1_000_000_000;
    SecondRecord stale = SecondRecord.of(ceiling, Map.of("job1", new Entry(ceiling, "stale")));
    bench.second = Optional.of(new Versioned("other", Json.toText(stale)));
    startSplit(1);

    assertThat(SecondRecord.parse(bench.second.orElseThrow().text()).ceiling())
        .isGreaterThanOrEqualTo(ceiling);
    assertThat(coldStart().quorum.known()).isEqualTo(expected);
  }

  @Test
  void lossOfTheCopyBeginsAnEditionToWhichAllJvmsMustAdd() {
    startSplit(1);
    long edition = bench.record().edition();
    bench.second = Optional.empty();
    coldStart();

    assertThat(bench.record().edition()).isEqualTo(edition + 1);
  }

  @Test
  void jvmThatLacksTheCopyLeavesTheSplitInPlace() {
    startSplit(1).forEach(Jvm::crash);
    Jvm refused = bench.launch();
    refused.secondAccess = EntryMoverTest::refusal;
    bench.run(25);
    assertThat(refused.tenure()).isOne();
    refused.participant.leave();
    bench.run(1);

    assertThat(coldStart().quorum.known()).isEqualTo(expected);
  }

  @Test
  void entriesStayInTheRecordIfTheWriteOfTheirCopyHasLost() {
    Jvm jvm = bench.start(1).get(0);
    bench.second = Optional.of(new Versioned("other", Json.toText(SecondRecord.ABSENT)));
    jvm.secondReplica = Optional.of(Optional.empty());
    addJobs(jvm, 20);
    bench.run(10);

    assertThat(bench.secondWrites).isPositive();
    assertRecordHasAll();
  }

  @Test
  void standbyDoesNotDeclareTheCopyLost() {
    bench.clustered = false;
    startSplit(1).forEach(Jvm::crash);
    bench.second = Optional.empty();
    bench.launch();
    bench.run(10);

    assertThat(bench.record().split().exists()).isTrue();
  }

  @Test
  void refusedJvmIsNotAdmittedUntilTheEntriesHaveReturned() {
    startSplit(1);
    bench.refusesUpdates = true;
    bench.refusesSecond = true;
    List<Ping> pings = new ArrayList<>();
    bench.launch().listen(pings::add);
    bench.run(4);
    assertThat(pings).isNotEmpty().noneMatch(Ping::receives);

    bench.refusesUpdates = false;
    bench.run(3);
    assertThat(pings).anyMatch(Ping::receives);
  }

  @Test
  void onlyTheEarliestMemberWritesTheCopy() {
    List<Jvm> all = bench.start(2);
    all.get(0).secondAccess = () -> Promise.<Void>promise().future();
    addJobs(all.get(1), 20);
    bench.run(10);

    assertThat(bench.secondWrites).isZero();
  }

  @Test
  void moveIsGivenUpIfARefusedJvmStartsMeanwhile() {
    Jvm jvm = bench.start(1).get(0);
    Promise<Void> access = Promise.promise();
    jvm.secondAccess = access::future;
    addJobs(jvm, 20);
    for (int second = 0; second < 10 && bench.secondCalls == 0; second++) {
      bench.run(1);
    }
    bench.refusesSecond = true;
    bench.launch();
    bench.run(1);
    access.complete();

    for (int second = 0; second < 5; second++) {
      bench.run(1);
      assertRecordHasAll();
    }
    assertThat(bench.secondWrites).isOne();
  }

  @Test
  void moveIsNotRepeatedBesideARefusedMember() {
    Jvm jvm = bench.launch();
    bench.refusesSecond = true;
    bench.start(1);
    bench.run(61);
    addJobs(jvm, 20);
    bench.run(80);

    assertThat(bench.record().nodes()).containsExactly("jvm0", "jvm1");
    assertThat(bench.secondWrites).as("the move at which it learns of the refusal").isOne();
  }
}
