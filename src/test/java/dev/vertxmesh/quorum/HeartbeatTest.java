package dev.vertxmesh.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HeartbeatTest {

  @Test
  void aRequestHasOnlyTheFieldsThatTheThirdReleaseAccepts() {
    Voter sender = new Voter("seat", "alpha", "node", "machine", "lock", 1000, Instant.EPOCH);
    Heartbeat reply =
        new Heartbeat(
            sender,
            "digest",
            Optional.empty(),
            true,
            true,
            List.of(),
            List.of(),
            Optional.of(true),
            Optional.of(true),
            Optional.of(Map.of("lost", 7L)));
    assertThat(Json.toJson(reply).fieldNames()).contains("behind", "disk-fails");
    assertThat(Json.readLenient(Heartbeat.class, Json.toText(reply))).isEqualTo(reply);
    assertThat(Json.toJson(reply.asRequest()).fieldNames())
        .isSubsetOf("digest", "from", "quorum", "roster", "settles", "unreachable", "unsynced");
  }
}
