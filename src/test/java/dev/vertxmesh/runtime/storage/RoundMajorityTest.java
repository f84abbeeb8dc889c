package dev.vertxmesh.runtime.storage;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.ManualScheduler;
import dev.vertxmesh.runtime.storage.Round.Answer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which answers confirm a request of host a. */
class RoundMajorityTest {

  private final ManualScheduler time = new ManualScheduler();
  private final Map<String, Promise<Answer>> requests = new HashMap<>();
  private FixedVoters quorum = new FixedVoters(List.of("a", "b", "c", "d"));

  private Future<Optional<String>> request(int graceSeconds) {
    return Round.run(
        new Round.Hosts(time, quorum, "a", () -> false),
        new Round.Request(
            "not stored",
            ofSeconds(20),
            ofSeconds(graceSeconds),
            node -> Future.future(answer -> requests.put(node, answer))));
  }

  private void answer(String... nodes) {
    for (String node : nodes) {
      requests.remove(node).complete(new Answer(quorum.roster(), List.of(), List.of()));
    }
  }

  @Test
  void halfOfTheVotersDoNotSufficeWhileTheOthersAreReachable() {
    Future<Optional<String>> round = request(0);
    answer("a", "b");
    assertThat(round.isComplete()).isFalse();

    answer("c");
    assertThat(round.result()).isEqualTo(quorum.roster());
    assertThat(time.hasTimers()).isFalse();
  }

  @Test
  void unreachableVotersCountForTheSizeOfTheMajority() {
    quorum = new FixedVoters(List.of("a", "b", "c"));
    quorum.unreachable = List.of("d");
    Future<?> round = request(0);
    answer("a", "b");

    assertThat(round.isComplete()).isFalse();
  }

  @Test
  void halfOfTheVotersSufficeOnceTheOthersAreUnreachable() {
    quorum = new FixedVoters(List.of("a", "b"));
    quorum.unreachable = List.of("c", "d");
    Future<?> round = request(0);
    answer("a", "b");

    assertThat(round.succeeded()).isTrue();
  }

  @Test
  void nothingIsConfirmedWithoutQuorum() {
    Future<?> round = request(0);
    quorum.holds = false;
    answer("a", "b", "c", "d");

    assertThat(round.cause()).hasMessageContaining("no quorum");
  }

  @Test
  void nothingIsConfirmedUnderARosterThatIsNotStored() {
    quorum.roster = "";
    Future<?> round = request(0);
    answer("a", "b", "c", "d");

    assertThat(round.isComplete()).isFalse();
  }

  @Test
  void readWaitsForASlowHostThatMayHaveTheOnlyCopy() {
    Future<?> round = request(3);
    answer("a", "b", "c");
    time.run(2);
    assertThat(round.isComplete()).isFalse();

    time.run(2);
    assertThat(round.succeeded()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"NO_HANDLERS, true", "TIMEOUT, false"})
  void halfOfTheVotersSufficeOnlyIfTheOthersFailForLackOfAStore(
      ReplyFailure failure, boolean isConfirmed) {
    Future<?> round = request(0);
    answer("a", "b");
    requests.values().forEach(request -> request.fail(new ReplyException(failure, "no answer")));

    assertThat(round.succeeded()).isEqualTo(isConfirmed);
  }

  @Test
  void answersStopCountingWhenTheRosterChanges() {
    Future<?> round = request(0);
    answer("a", "b");
    quorum.roster = "second";
    answer("c", "d");

    assertThat(round.isComplete()).isFalse();
  }

  @Test
  void failureOfOneHostDoesNotEndTheWaitForASlowOne() {
    quorum = new FixedVoters(List.of("a", "b", "c", "d", "e"));
    Future<?> round = request(3);
    requests.remove("d").fail("no answer");
    answer("a", "b", "c");
    assertThat(round.isComplete()).isFalse();

    answer("e");
    assertThat(round.succeeded()).isTrue();
  }
}
