package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("the archive of the classes of procs")
class ClassArchivesIT {

  private static final String WHOLE = "[0-9a-f-]+\\.[0-9]+";

  @TempDir private Path directory;

  /**
   * Each other Java with its default heap, and one with a heap too large for compressed pointers.
   */
  static Stream<Arguments> javas() {
    return Stream.concat(
        LocalHosts.JAVAS.stream().skip(1).map(java -> Arguments.of(java, "")),
        Stream.of(Arguments.of(LocalHosts.JAVAS.get(0), " -Xmx40g")));
  }

  @Test
  @DisplayName(
      "an idle host writes a class archive, later procs use it, and a damaged one is harmless")
  void archiveOfThisJava() throws IOException {
    archive(LocalHosts.JAVAS.get(0), "");
  }

  @ParameterizedTest
  @MethodSource("javas")
  @Tag("full")
  @DisplayName(
      "procs use the host's class archive and tolerate a damaged one, in each JVM configuration")
  void archive(String java, String heap) throws IOException {
    String port = Integer.toString(FreePorts.one());
    Map<String, String> settings =
        Map.of(
            "mesh.cluster.name",
            "archives-" + UUID.randomUUID(),
            "mesh.cluster.port",
            port,
            "mesh.cluster.members",
            "127.0.0.1:" + port,
            "mesh.host.directory",
            directory.resolve("host").toString(),
            "mesh.host.archive-idle",
            "100ms",
            "mesh.host.java",
            java);
    String classPath = System.getProperty("java.class.path");
    System.setProperty("java.class.path", jars(classPath));
    try (TestJvm host =
        TestJvm.host(
                directory,
                settings,
                List.of("env", "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1" + heap))
            .awaitUp()) {
      host.spawnProcs("first", 1, Optional.empty());
      eventually(() -> assertThat(archives("host")).hasSize(1));
      Path archive = archives("host").get(0);

      host.spawnProcs("second", 1, Optional.empty());
      assertThat(mapped(newest(host))).contains(archive.toString());

      // In place of the old file, which a JVM makes read-only.
      byte[] damaged = new byte[(int) Files.size(archive)];
      Files.delete(archive);
      Files.write(archive, damaged);
      host.spawnProcs("third", 1, Optional.empty());
      assertThat(mapped(newest(host))).doesNotContain(archive.toString());
    } finally {
      System.setProperty("java.class.path", classPath);
    }
  }

  @Test
  @DisplayName("two hosts write their archives at the same time, each once its proc is ready")
  @Tag("full")
  void twoHosts() throws IOException {
    String cluster = "archives-" + UUID.randomUUID();
    String classPath = System.getProperty("java.class.path");
    System.setProperty("java.class.path", jars(classPath));
    try (TestJvm first = host("host", cluster, List.of());
        TestJvm second = host("other", cluster, List.of(first.memberAddress()))) {
      second.spawnProcsEverywhere("pool", 1, RealCluster.GENEROUS);
      eventually(
          () -> assertThat(List.of(archives("host"), archives("other"))).noneMatch(List::isEmpty));

      assertThat(logLine("host", "class-archive", "takes actors at").split(" at ", -1)[1])
          .isNotEqualTo(logLine("other", "class-archive", "takes actors at").split(" at ", -1)[1]);
      Instant ready = Instant.parse(logLine("host", "pool", "takes actors at").split(" ", -1)[0]);
      // A JVM writes there first that it has picked up JAVA_TOOL_OPTIONS.
      assertThat(Files.getLastModifiedTime(log("host", "class-archive", ".err")).toInstant())
          .isAfter(ready);
    } finally {
      System.setProperty("java.class.path", classPath);
    }
  }

  private TestJvm host(String name, String cluster, List<String> members) {
    Map<String, String> settings =
        Map.of(
            "mesh.cluster.name",
            cluster,
            "mesh.host.name",
            name,
            "mesh.host.directory",
            directory.resolve(name).toString(),
            "mesh.host.archive-idle",
            "100ms");
    // The options of the build name an archive, which would take precedence.
    Map<String, String> variables = Map.of("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");
    return TestJvm.host(directory, settings, variables, members).awaitUp();
  }

  private Path log(String host, String mesh, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve(host + "/logs/" + host))) {
      return files
          .filter(file -> file.getFileName().toString().matches(mesh + ".*" + suffix))
          .findFirst()
          .orElseThrow();
    }
  }

  private String logLine(String host, String mesh, String text) throws IOException {
    return Files.readAllLines(log(host, mesh, ".out")).stream()
        .filter(line -> line.contains(text))
        .findFirst()
        .orElseThrow();
  }

  /** Folders of classes cannot be archived: here they are jars. */
  private String jars(String classPath) throws IOException {
    List<String> jars = new ArrayList<>();
    for (String element : classPath.split(File.pathSeparator, -1)) {
      Path path = Path.of(element).toAbsolutePath();
      jars.add(Files.isDirectory(path) ? pack(path).toString() : path.toString());
    }
    return String.join(File.pathSeparator, jars);
  }

  private Path pack(Path classes) throws IOException {
    Path jar = Files.createTempFile(directory, "classes", ".jar");
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar));
        Stream<Path> files = Files.walk(classes)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        out.putNextEntry(new JarEntry(classes.relativize(file).toString()));
        Files.copy(file, out);
        out.closeEntry();
      }
    }
    return jar;
  }

  private List<Path> archives(String host) {
    try (Stream<Path> files = Files.list(directory.resolve(host + "/.archives"))) {
      return files.filter(file -> file.getFileName().toString().matches(WHOLE)).toList();
    } catch (IOException none) {
      return List.of();
    }
  }

  private static ProcessHandle newest(TestJvm host) {
    return ProcessHandle.of(host.pid())
        .orElseThrow()
        .children()
        .max(Comparator.comparing(child -> child.info().startInstant().orElseThrow()))
        .orElseThrow();
  }

  /** The files in the memory of a process. */
  private static String mapped(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid() + "/maps"));
    } catch (IOException gone) {
      throw new UncheckedIOException(gone);
    }
  }
}
