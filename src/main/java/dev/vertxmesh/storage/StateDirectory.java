package dev.vertxmesh.storage;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Locates the files of a host that must survive a reboot. */
public final class StateDirectory {

  private StateDirectory() {}

  /**
   * The state directory of one host of one cluster. The first write creates it, so a host that
   * stores nothing leaves nothing behind.
   */
  public static Path of(Settings settings, String cluster, String host) {
    String folder = URLEncoder.encode(cluster, StandardCharsets.UTF_8).replaceFirst("^\\.", "%2E");
    return root(settings).toAbsolutePath().resolve(folder).resolve(host);
  }

  private static Path root(Settings settings) {
    String configured = settings.get(MeshSettings.HOST_STATE_DIRECTORY);
    if (!configured.isEmpty()) {
      return Path.of(configured);
    }
    String hostDirectory = settings.get(MeshSettings.HOST_DIRECTORY);
    if (!hostDirectory.isEmpty()) {
      return Path.of(hostDirectory, "state");
    }
    String xdg = System.getenv().getOrDefault("XDG_STATE_HOME", "");
    String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    return xdg.startsWith("/") ? Path.of(xdg, "mesh") : Path.of(home, ".local", "state", "mesh");
  }
}
