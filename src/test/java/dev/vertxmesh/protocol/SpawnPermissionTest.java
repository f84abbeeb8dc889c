package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SpawnPermissionTest {

  private static RequestRejectedException rejection(String type, String... prefixes) {
    return catchThrowableOfType(
        RequestRejectedException.class,
        () -> SpawnPermission.require(type, List.of(prefixes), true));
  }

  @Test
  @DisplayName("On loopback any class may be spawned unless a setting says otherwise")
  void loopback() {
    SpawnPermission.require("com.acme.Score", List.of(), false);
  }

  @Test
  @DisplayName("A proc reachable from other machines spawns only classes in mesh.spawn.allow")
  void exposed() {
    assertThat(rejection("com.acme.Score").getMessage())
        .contains("com.acme.Score", "mesh.spawn.allow is empty", "other machines");
    SpawnPermission.require("com.acme.Score", List.of("com.acme."), true);
    assertThat(rejection("java.lang.Runtime", "com.acme.").refusal())
        .isEqualTo(ErrorCode.FORBIDDEN);
  }
}
