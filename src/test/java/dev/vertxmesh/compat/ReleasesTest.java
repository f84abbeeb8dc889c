package dev.vertxmesh.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  @ParameterizedTest
  @CsvSource({"10.0.0.1:5701, 10.0.0.1:05701", "[fe80:0:0::01]:5701, [fe80:0:0::01]:05701"})
  @DisplayName(
      "heartbeat support is detected by a marker in the address, which earlier releases lack")
  void heartbeats(String plain, String marked) {
    assertThat(Releases.withHeartbeats(plain)).isEqualTo(marked);
    assertThat(Releases.sendsHeartbeats(marked)).isTrue();
    assertThat(Releases.sendsHeartbeats(plain)).isFalse();
  }

  @Test
  @DisplayName("the quorum upgrade completes two minutes after an older host was last seen")
  void quorumUpgrade() {
    QuorumUpgrade upgrade = new QuorumUpgrade(Duration.ZERO);
    upgrade.observe(false, Duration.ofSeconds(1));
    assertThat(upgrade.isComplete(Duration.ofSeconds(1))).isTrue();
    upgrade.observe(true, Duration.ofSeconds(10));
    upgrade.observe(false, Duration.ofSeconds(11));
    assertThat(upgrade.isComplete(Duration.ofSeconds(129))).isFalse();
    assertThat(upgrade.isComplete(Duration.ofSeconds(130))).isTrue();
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

  @Test
  @DisplayName("earlier releases receive a deployment with exactly the fields of release 0.3")
  void deployment() {
    JsonObject known =
        new JsonObject(
            """
            {"service": "shop", "jar": "shop.jar@0123456789abcdef", "verticle": "Shop", "replicas": 2,
             "instances": 3, "config": {"a": 1}, "env": {"B": "2"}, "unset-env": ["C"],
             "memory": "64m", "health": "/up", "min-healthy-ms": 1000}
            """);
    JsonObject all = known.copy().put("watch-ms", 0).put("runtime", "clustered");

    assertThat(Json.toJson(OlderServiceHosts.readable(Json.read(DeployService.class, all))))
        .isEqualTo(known);
  }
}
