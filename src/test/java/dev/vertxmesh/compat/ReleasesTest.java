package dev.vertxmesh.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("the nodes of earlier releases")
class ReleasesTest {

  @Test
  @DisplayName("earlier releases are recognized only by their refusal of unknown requests")
  void refusals() {
    String text = "the message asks for 'roll'; known here: get-state, stop";
    assertThat(Releases.isTooNew(ErrorCode.BAD_REQUEST.because(text))).isTrue();
    assertThat(Releases.isTooNew(ErrorCode.FAILED.because(text))).isFalse();
    assertThat(Releases.isTooNew(ErrorCode.BAD_REQUEST.because("field 'mesh' is missing")))
        .isFalse();
    assertThat(Releases.isTooNew(new IllegalStateException())).isFalse();
  }

  @Test
  @DisplayName("this version refuses unknown requests in the same words as earlier releases")
  void ownRefusal() {
    JsonObject query = JsonObject.of("mesh", "scores", "later", true);
    assertThat(catchThrowable(() -> Json.read(MeshQuery.class, query))).matches(Releases::isTooNew);
  }

  @Test
  @DisplayName(
      "a store replica is assumed to run an earlier release until it replies with a roster")
  void replicas() {
    OlderReplicas older = new OlderReplicas();
    Optional<String> roster = Optional.of("digest");
    older.onAnswer("a", roster);
    older.onAnswer("b", Optional.empty());
    assertThat(older.areAmong(List.of("a", "b", "c"), roster)).isTrue();
    assertThat(older.areAmong(List.of("a", "b"), roster)).isTrue();
    assertThat(older.areAmong(List.of("a"), roster)).isFalse();
    assertThat(older.areAmong(List.of("a"), Optional.empty())).isTrue();
  }
}
