package dev.vertxmesh.runtime.process;

import dev.vertxmesh.protocol.service.JavaRequirement;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The Java installations that a host can start replicas with. Every call blocks. */
public record JavaInstallations(Settings settings) {

  private static final List<String> DEFAULT_SEARCH_PATHS =
      List.of(
          "/usr/lib/jvm",
          "/usr/java",
          "/opt/java",
          System.getProperty("user.home") + "/.sdkman/candidates/java");

  /**
   * Returns the installed feature versions in ascending order. 0 stands for a default Java of
   * unknown version.
   */
  public List<Integer> versions() {
    return List.copyOf(programs().keySet());
  }

  /** Returns the {@code java} executable of exactly that version. */
  public Optional<String> of(int version) {
    return Optional.ofNullable(programs().get(version));
  }

  /**
   * Returns the host's default Java unless it is known to be too old, and otherwise the oldest
   * suitable one.
   */
  public Optional<String> atLeast(int version) {
    int defaultVersion = LaunchPlan.version(defaultJava());
    return defaultVersion == 0 || defaultVersion >= version
        ? Optional.of(defaultJava())
        : Optional.ofNullable(programs().ceilingEntry(version)).map(Map.Entry::getValue);
  }

  private String defaultJava() {
    return LaunchPlan.program(settings.get(MeshSettings.HOST_JAVA));
  }

  private NavigableMap<Integer, String> programs() {
    List<String> given = settings.get(MeshSettings.HOST_JDKS);
    NavigableMap<Integer, String> found = new TreeMap<>();
    (given.isEmpty() ? DEFAULT_SEARCH_PATHS : given)
        .stream()
            .flatMap(place -> homes(new File(place)))
            .map(home -> home.toPath().resolve("bin/java"))
            .filter(Files::isExecutable)
            .map(Path::toString)
            .forEach(java -> found.putIfAbsent(LaunchPlan.version(java), java));
    found.headMap(JavaRequirement.OLDEST).clear();
    found.put(LaunchPlan.version(defaultJava()), defaultJava());
    return found;
  }

  /**
   * Lists a directory and then its entries, newest first, so that the latest installation of a
   * version is preferred.
   */
  private static Stream<File> homes(File place) {
    return Stream.concat(
        Stream.of(place),
        Stream.ofNullable(place.listFiles())
            .flatMap(Stream::of)
            .sorted(Comparator.comparingLong(File::lastModified).reversed()));
  }
}
