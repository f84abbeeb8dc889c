package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.storage.Round.Answer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("a write of a host that leaves the voter list and then stops its store")
class RoundTest {

  private static final String LOCAL = "leaving";

  private final ManualTimer timer = new ManualTimer();
  private final List<Promise<Answer>> requests = new ArrayList<>();
  private final FixedVoters quorum = new FixedVoters(List.of("first", "second"));
  private boolean stopping;

  @Test
  @DisplayName("is sent again if the other hosts answered while the list was changing")
  void retriesAfterStop() {
    Future<?> written = write();
    answerAll("changing");
    leave();

    timer.fire();
    assertThat(written.isComplete()).isFalse();
    answerAll(quorum.roster);

    assertThat(written.succeeded()).isTrue();
  }

  @Test
  @DisplayName("is sent again if such answers arrive after the stop")
  void ignoresLateAnswers() {
    Future<?> written = write();
    leave();
    answerAll("changing");

    timer.fire();
    answerAll(quorum.roster);

    assertThat(written.succeeded()).isTrue();
  }

  @Test
  @DisplayName("fails after one more attempt, because a stopped host learns no newer list")
  void givesUpAfterLastAttempt() {
    Future<?> written = write();
    answerAll("changing");
    leave();

    timer.fire();
    answerAll("with yet another host");

    assertThat(written.cause())
        .hasMessage("not stored: 1 of 2 required hosts succeeded; the voter list is changing");
  }

  private Future<?> write() {
    return Round.run(
        new Round.Hosts(timer, quorum, LOCAL, () -> stopping),
        new Round.Request("not stored", Duration.ofSeconds(20), Duration.ZERO, this::ask));
  }

  private void leave() {
    quorum.roster = "without this host";
    stopping = true;
  }

  private Future<Answer> ask(String node) {
    return node.equals(LOCAL)
        ? Future.succeededFuture(answer(quorum.roster))
        : Future.future(requests::add);
  }

  private void answerAll(String theirRoster) {
    assertThat(requests).hasSize(2).allMatch(request -> request.tryComplete(answer(theirRoster)));
    requests.clear();
  }

  private static Answer answer(String roster) {
    return new Answer(Optional.of(roster), List.of(), List.of());
  }
}
