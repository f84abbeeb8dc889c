package dev.vertxmesh.protocol;

import dev.vertxmesh.settings.MeshSettings;
import java.util.List;

/** Applies {@code mesh.spawn.allow} to a verticle or a main class. */
public final class SpawnPermission {

  private SpawnPermission() {}

  /**
   * Rejects a class whose name begins with none of {@code prefixes}, if there are any.
   *
   * @param exposed whether other machines can reach this proc, in which case an empty list allows
   *     no class
   */
  public static void require(String type, List<String> prefixes, boolean exposed) {
    if ((exposed || !prefixes.isEmpty()) && prefixes.stream().noneMatch(type::startsWith)) {
      String allowed =
          prefixes.isEmpty()
              ? " is empty, and other machines can reach this proc"
              : " allows " + String.join(", ", prefixes);
      throw ErrorCode.FORBIDDEN.because(
          "class " + type + " may not be spawned: " + MeshSettings.SPAWN_ALLOW + allowed);
    }
  }
}
