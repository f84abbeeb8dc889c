package dev.vertxmesh.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.RequestOutcome;
import org.junit.jupiter.api.Test;

class OlderWordingTest {

  private static Cause cause(String message) {
    return Cause.of(DetectedBy.REQUEST, message);
  }

  @Test
  void outcomesAreParsedFromMessagesOfEarlierReleases() {
    assertThat(OlderWording.outcome("the update was rolled back: replica 0 failed"))
        .contains(RequestOutcome.ROLLED_BACK);
    assertThat(OlderWording.outcome("proc pool.0.e1 takes no actors: it is stopping"))
        .contains(RequestOutcome.PROC_CLOSED);
    assertThat(OlderWording.interrupted(cause("asked to stop; 1 request was interrupted")))
        .contains(1);
    assertThat(OlderWording.isAbandoned(cause("it stays as it was: no host has room"))).isTrue();
  }

  @Test
  void sameWordingFromAnApplicationIsNotInterpreted() {
    assertThat(OlderWording.outcome("start() failed: the update was rolled back")).isEmpty();
    assertThat(OlderWording.outcome("start() failed: proc x takes no actors: full")).isEmpty();
    assertThat(OlderWording.interrupted(cause("IOException: 3 requests were interrupted")))
        .isEmpty();
  }

  @Test
  void outcomeFieldsAreReadRegardlessOfTheMessageText() {
    Cause sent = cause("asked to stop").interrupting(3).abandoning().says("other words");
    Cause received = Json.readLenient(Cause.class, Json.toJson(sent));

    assertThat(OlderWording.interrupted(received)).contains(3);
    assertThat(OlderWording.isAbandoned(received)).isTrue();
  }
}
