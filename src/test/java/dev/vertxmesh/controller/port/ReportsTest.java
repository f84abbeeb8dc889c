package dev.vertxmesh.controller.port;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.Samples;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

@DisplayName("the event of a termination")
class ReportsTest {

  private static Optional<MeshEvent> eventOf(ResourceState state) {
    return Reports.terminationEvent(state, () -> Samples.ACTOR);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "NOT_EXIST, STOPPED, STOPPED, its status is not-exist; it may have been killed",
    "STOPPED,   STOPPED, STOPPED, its status is stopped; it may have been killed",
    "TIMEOUT,   FAILED,  TIMEOUT, its status is timeout; it may have been killed",
    "FAILED,    FAILED,  FAILED,  its status is failed; it may have been killed"
  })
  @DisplayName("a termination event is synthesized if the agent reports none")
  void synthetic(Status status, MeshEvent.Kind kind, Status verdict, String message) {
    MeshEvent event = eventOf(ResourceState.of(status, 1, 2)).orElseThrow();
    assertThat(event.kind()).isEqualTo(kind);
    assertThat(event.status()).isEqualTo(verdict);
    assertThat(event.subject()).isEqualTo(Samples.ACTOR);
    assertThat(event.cause().message()).isEqualTo(message);
    assertThat(event.cause().learned()).isEqualTo(DetectedBy.POLL);
  }

  @ParameterizedTest
  @EnumSource(
      value = Status.class,
      names = {"STOPPED", "FAILED", "TIMEOUT", "NOT_EXIST"})
  @DisplayName("the event of the agent is kept")
  void reported(Status status) {
    MeshEvent event = Samples.ended(Status.FAILED, "no model");
    assertThat(eventOf(new ResourceState(status, 1, 2, Optional.of(event)))).contains(event);
  }

  @ParameterizedTest
  @EnumSource(
      value = Status.class,
      names = {"STOPPED", "FAILED", "TIMEOUT", "NOT_EXIST"},
      mode = Mode.EXCLUDE)
  @DisplayName("a rank that has not terminated has no termination event")
  void none(Status status) {
    assertThat(eventOf(ResourceState.of(status, 1, 2))).isEmpty();
  }
}
