package dev.vertxmesh.registry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Json;
import org.junit.jupiter.api.Test;

class ControllerRecordTest {

  @Test
  void readsReleasedRecordWithoutGeneration() {
    String released =
        """
        {"mesh":"pool","epoch":7,"takeovers":1,"order":{"mesh":"pool","kind":"procs"},"state":{}}
        """;
    ControllerRecord record = Json.readLenient(ControllerRecord.class, released);
    assertThat(record.generation()).isZero();
    assertThat(record.isPersistent()).isFalse();
  }
}
