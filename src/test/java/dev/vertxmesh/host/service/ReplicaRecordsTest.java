package dev.vertxmesh.host.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.host.service.ReplicaRecords.Entry;
import dev.vertxmesh.host.service.ReplicaRecords.Stored;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every later version must adopt a replica from a record of format 1. */
final class ReplicaRecordsTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden/replica-record-1.json");
  private static final String TOKEN = "50b1de58-4cf9-44eb-9c90-fb65dd034a1e";

  @TempDir private Path state;

  @Test
  void readsFormatOne() throws IOException {
    Stored stored = read(Files.readString(GOLDEN)).content().orElseThrow();

    assertThat(stored.request().keeps()).isTrue();
    assertThat(stored.request().service().orElseThrow().env()).containsEntry("PORT", "8080");
    assertThat(stored.process().pid()).isEqualTo(22424);
    assertThat(stored.process().startTicks()).isEqualTo(1621127);
    assertThat(stored.process().socket()).endsWith("control-489b42fb.sock");
  }

  @Test
  void ignoresUnknownFields() throws IOException {
    assertThat(read(golden().put("added-later", true).encode()).content()).isPresent();
  }

  @Test
  void keepsOnlyTheTokenOfAnUnusableRecord() throws IOException {
    String[] unusable = {
      "", "{}", golden().encode().substring(0, 100), golden().put("format", 2).encode()
    };
    for (String content : unusable) {
      Entry entry = read(content);

      assertThat(entry.content()).as(content).isEmpty();
      assertThat(entry.token()).isEqualTo(TOKEN);
    }
  }

  private static JsonObject golden() throws IOException {
    return new JsonObject(Files.readString(GOLDEN));
  }

  private Entry read(String content) throws IOException {
    String proc = Json.readLenient(SpawnProcs.class, golden().getJsonObject("request")).procId(0);
    Path folder = Files.createDirectories(state.resolve("replicas"));
    Files.writeString(folder.resolve(proc + "." + TOKEN + ".json"), content);
    return new ReplicaRecords(state).list().get(0);
  }
}
