package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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

  /** Where a state directory keeps the meshes that were replaced without having been stopped. */
  static Path replaced(Path directory) {
    return directory.resolve("replaced");
  }

  static String describeReplaced(List<Path> folders) {
    return ("a later mesh has replaced a stored one of the same name, which is kept in %s. If you"
            + " have stopped it yourself, delete that. Otherwise two clusters have merged, or"
            + " a host has missed a command: see the manual on persistence")
        .formatted(folders.stream().map(Path::toString).collect(Collectors.joining(" and ")));
  }

  /**
   * Returns a warning with its remedy if the state directory keeps replaced meshes, or if it has no
   * meshes while a sibling directory has some, as happens when the machine is renamed. Blocks.
   *
   * @param isRunning whether a host of the given name is running, so that its directory is not
   *     stray
   */
  public static Optional<String> strayState(Path directory, Predicate<String> isRunning) {
    String[] kept = replaced(directory).toFile().list();
    if (kept != null && kept.length > 0) {
      return Optional.of(
          describeReplaced(Stream.of(kept).sorted().map(replaced(directory)::resolve).toList()));
    }
    if (hasMeshes(directory) || !Files.isDirectory(directory.getParent())) {
      return Optional.empty();
    }
    try (Stream<Path> siblings = Files.list(directory.getParent())) {
      return siblings
          .filter(other -> !isRunning.test(other.getFileName().toString()) && hasMeshes(other))
          .sorted()
          .findFirst()
          .map(
              other ->
                  ("host %s has no stored meshes, but %s has those of host %s. If that is this host"
                          + " under an earlier name, start it with %s=%3$s")
                      .formatted(
                          directory.getFileName(),
                          other,
                          other.getFileName(),
                          MeshSettings.HOST_NAME));
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }

  private static boolean hasMeshes(Path directory) {
    String[] files = directory.resolve("meshes").toFile().list();
    return files != null && Stream.of(files).anyMatch(file -> file.endsWith(".json"));
  }

  /** The directory that holds the state directories of all clusters and hosts. */
  public static Path root(Settings settings) {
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
