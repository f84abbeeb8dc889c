package dev.vertxmesh.runtime.storage;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.FencedEntries.Opened;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.JobState;
import dev.vertxmesh.runtime.ManualScheduler;
import dev.vertxmesh.runtime.storage.Stores.Node;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the next instance of a job learns of its predecessor's claims, among three JVMs. */
class JobClaimsTest {

  /** A job for which the arbiter has no room. */
  private static final String TOO_LARGE = "large";

  private final Stores stores = new Stores();
  private final Node a = stores.application("a");
  private final Node b = stores.application("b");
  private final Node c = stores.application("c");

  private record Arbitrated(Map<String, String> known, boolean decidesAlone)
      implements DurableEntries {

    @Override
    public <T> Future<T> edit(Function<Map<String, String>, T> change) {
      T result = change.apply(known);
      return known.remove(TOO_LARGE) == null
          ? Future.succeededFuture(result)
          : Future.failedFuture(ErrorCode.CONFLICT.because("no room"));
    }

    @Override
    public Future<Void> post(String name, String text) {
      throw new UnsupportedOperationException();
    }
  }

  @BeforeEach
  void start() {
    stores.run(0);
  }

  private static FencedEntries entries(Node node) {
    return node.store.entries().orElseThrow();
  }

  private Future<Void> claim() {
    return entries(a).write("job", 1, "claim");
  }

  private Opened open(Node node) {
    return stores.result(entries(node).open("job", 2));
  }

  private void useArbiter(boolean decidesAlone) {
    Optional<DurableEntries> arbiter = Optional.of(new Arbitrated(new TreeMap<>(), decidesAlone));
    Stream.of(a, b, c).forEach(node -> node.quorum.arbiter = arbiter);
  }

  @Test
  void successorReadsAClaimThatItsJvmHasMissedAndFencesTheWriter() {
    c.isCutOff = true;
    stores.result(claim());
    a.isCutOff = true;
    c.isCutOff = false;
    assertThat(open(c)).isEqualTo(new Opened("claim", true, false));

    a.isCutOff = false;
    assertThat(stores.refusal(claim())).isEqualTo(ErrorCode.STALE_EPOCH);
  }

  @Test
  void jobIsHandedOverOnlyByAnotherJvmThatAnswersOrHasStopped() {
    stores.result(claim());
    assertThat(open(a).handedOver()).isFalse();
    assertThat(open(b).handedOver()).isTrue();

    a.isCutOff = true;
    b.quorum.stopped.add("a");
    assertThat(open(b).handedOver()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"a, '', '', true", "a, b, '', true", "a b, '', '', false", "'', '', a, false"})
  void claimMayBeLostWithAForgottenJvmOrACrashedMajority(
      String crashed, String stopped, String forgotten, boolean isComplete) {
    stores.result(claim());
    c.quorum.crashed.addAll(List.of(crashed.split(" ", -1)));
    c.quorum.stopped.add(stopped);
    c.quorum.forgotten.add(forgotten);

    assertThat(open(c).complete()).isEqualTo(isComplete);
  }

  @Test
  void claimsOfSeparateClustersAreUncertainUntilTheNextWrite() {
    stores.result(claim());
    FencedEntry foreign = new FencedEntry("job", 2, 2, 1, "foreign", List.of("x"));
    stores.result(
        b.ask(a.address(), Action.STORE_ENTRY, foreign, Round.Answer.class, ofSeconds(1)));
    assertThat(open(a).complete()).isFalse();

    stores.result(entries(a).write("job", 2, "next"));
    assertThat(open(a).complete()).isTrue();
  }

  @Test
  void jvmCatchesUpOnTheClaimsThatItHasMissed() {
    c.isCutOff = true;
    stores.result(claim());
    c.isCutOff = false;
    stores.run(1);

    assertThat(entries(c).known("job").map(FencedEntry::text)).contains("claim");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void arbiterReplacesTheMajorityOnlyIfItDecidesAlone(boolean alone) {
    useArbiter(alone);
    a.isCutOff = true;
    assertThat(stores.await(claim()).succeeded()).isEqualTo(alone);

    assertThat(open(c).text()).isEqualTo("claim");
    assertThat(stores.await(claim()).failed()).isTrue();
  }

  @Test
  void arbiterVouchesOnlyForAClaimThatItHas() {
    stores.result(claim());
    useArbiter(true);
    c.quorum.forgotten.add("a");
    assertThat(open(c).complete()).isFalse();

    stores.result(entries(c).write("job", 2, "next"));
    assertThat(open(c).complete()).isTrue();
  }

  @Test
  void removalSparesAnEntryThatWasOpenedAgain() {
    useArbiter(true);
    stores.result(claim());
    FencedEntry earlier = entries(a).known("job").orElseThrow();
    open(c);
    stores.result(entries(a).remove(earlier));
    assertThat(entries(a).recorded()).containsExactly("job");

    stores.result(entries(a).remove(entries(a).known("job").orElseThrow()));
    assertThat(entries(a).recorded()).isEmpty();
  }

  @Test
  void entryExpiresOnlyIfItIsOldAndNotOfferedAtTwoChecks() {
    useArbiter(true);
    ManualScheduler time = new ManualScheduler();
    FixedVoters alone = new FixedVoters(List.of("a"));
    alone.arbiter = a.quorum.arbiter;
    FencedEntries entries =
        new ReplicatedEntries(Runnable::run, a, new Round.Hosts(time, alone, "a", () -> false));
    time.run((int) Duration.ofDays(9).toSeconds());
    entries.write("old", 1, state(Optional.of(Instant.EPOCH)));
    entries.write("offered", 1, state(Optional.of(Instant.EPOCH)));
    entries.write("recent", 1, state(Optional.of(Instant.EPOCH.plus(Duration.ofDays(2)))));
    entries.write("undated", 1, state(Optional.empty()));

    entries.retain(Set.of("offered"));
    entries.retain(Set.of("offered"));
    assertThat(entries.known("old")).isPresent();

    time.run(600);
    entries.retain(Set.of("offered"));
    assertThat(entries.known("old")).isEmpty();
    assertThat(entries.recorded()).containsOnly("offered", "recent", "undated");
  }

  @Test
  void fullRecordEvictsOnlyItsOwnEntriesThatAreNotOffered() {
    String state = state(Optional.of(Instant.EPOCH));
    stores.result(entries(a).write("unrecorded", 1, state));
    useArbiter(true);
    stores.result(entries(a).write("offered", 1, state));
    stores.result(entries(a).write("unused", 1, state));
    assertThat(recordedAfterRetaining("offered")).containsOnly("offered", "unused");

    assertThat(stores.refusal(entries(a).write(TOO_LARGE, 1, state))).isEqualTo(ErrorCode.CONFLICT);
    assertThat(recordedAfterRetaining("offered")).containsOnly("offered");
    assertThat(entries(a).known("unrecorded")).isPresent();
    assertThat(recordedAfterRetaining()).as("once it has room again").containsOnly("offered");
  }

  private Set<String> recordedAfterRetaining(String... offered) {
    entries(a).retain(Set.of(offered));
    stores.run(0);
    return entries(a).recorded();
  }

  @Test
  void jvmKnowsAClaimThatOnlyTheArbiterHas() {
    useArbiter(true);
    c.isCutOff = true;
    stores.result(claim());

    assertThat(entries(c).known("job").map(FencedEntry::text)).contains("claim");
  }

  /** The state of a paused job. */
  private static String state(Optional<Instant> written) {
    return Json.toText(
        new JobState(
            JobState.FORMAT,
            "",
            Instant.EPOCH,
            Instant.EPOCH,
            true,
            Optional.empty(),
            Optional.empty(),
            written));
  }
}
