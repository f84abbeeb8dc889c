package dev.vertxmesh.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ObservedSessionTest {

  private Duration now = Duration.ZERO;
  private Future<Void> answer = Future.succeededFuture();

  private final ObservedSession session =
      new ObservedSession(
          new Arbiter.Session() {
            @Override
            public Future<Optional<Arbiter.Versioned>> read() {
              return answer.map(Optional.empty());
            }

            @Override
            public Future<Optional<String>> compareAndSet(Optional<String> version, String text) {
              return answer.map(Optional.empty());
            }

            @Override
            public Future<Void> close() {
              return answer;
            }
          },
          () -> now.toNanos());

  @Test
  void arbiterAnswersOnlyOnceItHasAndWhileNoCallIsLate() {
    assertThat(session.status().answers()).isFalse();
    session.read();
    Promise<Void> late = Promise.promise();
    answer = late.future();
    session.read();
    assertThat(session.status().answers()).isTrue();

    now = Duration.ofSeconds(2);
    assertThat(session.status().problem()).isEqualTo("no answer for 2 s");

    late.complete();
    assertThat(session.status().answers()).isTrue();
  }

  @Test
  void readDoesNotHideARecentFailedWrite() {
    answer = Future.failedFuture("read-only");
    session.compareAndSet(Optional.empty(), "");
    answer = Future.succeededFuture();
    session.read();
    assertThat(session.status().problem()).contains("read-only");

    now = Duration.ofSeconds(5);
    assertThat(session.status().answers()).isTrue();
  }
}
