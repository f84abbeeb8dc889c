package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("the launcher in a binary installation")
@Tag("slow")
class LauncherTest {

  private static final String JAVA =
      """
      #!/bin/sh
      if [ "$1" = -version ]; then echo 'openjdk version "17.0.1"' >&2; exit; fi
      if [ "$3" = -version ]; then echo "$TRIM"; exit; fi
      if [ -n "$SHOW_FLAGS" ]; then echo "$*"; exit; fi
      while [ "$1" != -cp ]; do
        case $1 in
          -XX:DumpLoadedClassList=*) printf 'java/lang/Object id: 0\\n%s id: 1\\n' "$LOADS" >"${1#*=}" ;;
          -XX:SharedClassListFile=*) list=${1#*=} ;;
          -XX:SharedArchiveFile=*) archive=${1#*=} ;;
        esac
        shift
      done
      if [ -n "$list" ]; then cp "$list" "$archive"; exit $DUMP_EXIT; fi
      echo "$2${archive:+:$archive}"
      """;

  private static final String OF_HOST = "io/vertx/ext/web/impl/RouterImpl";

  private final Map<String, String> environment = new HashMap<>();

  @TempDir private Path folder;
  private Path installed;
  private Path jar;
  private Path library;

  @BeforeEach
  void install() throws IOException {
    installed = Files.createDirectories(folder.resolve("with a blank/launcher")).getParent();
    Files.copy(Path.of("launcher/mesh"), installed.resolve("launcher/mesh"));
    jar = installed.resolve("target/vertx-mesh.jar");
    library = Files.createDirectories(installed.resolve("target/lib")).resolve("library.jar");
    Files.writeString(jar, "one");
    Files.writeString(library, "first");
    Path java = Files.createDirectories(folder.resolve("java/bin")).resolve("java");
    Files.writeString(java, JAVA);
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
    environment.put("PATH", MeshProcess.pathWithoutNice(folder));
  }

  /** The class path of a host that it starts: the jar, and its libraries. */
  private String[] classPath() throws IOException, InterruptedException {
    return run("up");
  }

  /** The class path of a command, followed by its class archive if it has one. */
  private String[] run(String command) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", installed.resolve("launcher/mesh").toString(), command);
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    builder.environment().putAll(environment);
    builder.environment().put("JAVA_HOME", folder.resolve("java").toString());
    builder.environment().put("XDG_CACHE_HOME", folder.resolve("cache").toString());
    Process process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
        .strip()
        .split(":");
  }

  private static void assertIs(String[] classPath, String jar, String library) throws IOException {
    assertThat(Path.of(classPath[0])).hasContent(jar);
    assertThat(Path.of(classPath[1].replace("*", "library.jar"))).hasContent(library);
  }

  @Test
  @DisplayName(
      "replacing the jars does not affect running processes, and the next start uses the new ones")
  void replaced() throws Exception {
    String[] running = classPath();
    Files.writeString(jar, "two");
    Files.writeString(library, "second");

    assertIs(running, "one", "first");
    assertIs(classPath(), "two", "second");
    Files.writeString(jar, "three");
    assertIs(classPath(), "three", "second");
  }

  @Test
  @DisplayName(
      "a read-only installation copies its jars to the user's cache, or runs without copies")
  void readOnly() throws Exception {
    // Nobody, not even root, can make a directory below a file.
    Files.createFile(installed.resolve("target/launcher"));
    assertThat(classPath()[0]).startsWith(folder.resolve("cache/vertx-mesh").toString());

    Files.move(folder.resolve("cache"), folder.resolve("away"));
    Files.createFile(folder.resolve("cache"));
    assertThat(classPath()[0]).isEqualTo(jar.toString());
  }

  /** Without this file the launcher does not take the Java for one that can write archives. */
  private void installJvm(String build) throws IOException {
    Files.writeString(
        Files.createDirectories(folder.resolve("java/lib/server")).resolve("libjvm.so"), build);
  }

  /** Runs a command that loads a class, and returns the classes in the archive that it got. */
  private List<String> archived(String command, String loaded) throws Exception {
    environment.put("LOADS", loaded);
    String[] started = run(command);
    List<String> classes = started.length > 2 ? Files.readAllLines(Path.of(started[2])) : List.of();
    MeshProcess.awaitArchiveWriters(installed);
    return classes;
  }

  @Test
  @DisplayName("the first run of each command adds its classes to the client class archive")
  void clientArchive() throws Exception {
    installJvm("17.0.1");
    assertThat(archived("hosts", "A")).isEmpty();
    assertThat(archived("deploy", "B")).containsExactly("java/lang/Object", "A");
    assertThat(archived("hosts", "C")).containsExactlyInAnyOrder("java/lang/Object", "A", "B");
    assertThat(archived("hosts", "C")).doesNotContain("C");
    assertThat(archived("../other", "D")).doesNotContain("D");
    assertThat(archived("up", OF_HOST)).isEmpty();
  }

  @Test
  @DisplayName("only a host that started successfully writes a class archive")
  void hostArchive() throws Exception {
    installJvm("17.0.1");
    archived("up", "Refused");
    assertThat(archived("up", OF_HOST)).isEmpty();
    assertThat(archived("up", OF_HOST)).containsExactly("java/lang/Object", OF_HOST);
    assertThat(archived("run", "Other")).contains(OF_HOST);
  }

  @Test
  @DisplayName("a different jar, Java or JVM option gets its own class archive, and six are kept")
  void staleArchive() throws Exception {
    installJvm("17.0.1");
    archived("hosts", "A");
    Files.writeString(jar, "two");
    assertThat(archived("hosts", "A")).isEmpty();
    installJvm("17.0.10");
    assertThat(archived("hosts", "A")).isEmpty();
    for (int heap = 1; heap <= 4; heap++) {
      environment.put("JAVA_TOOL_OPTIONS", "-Xmx" + heap + "0g");
      assertThat(archived("hosts", "A")).isEmpty();
    }
    assertThat(archived("hosts", "A")).contains("A");
    assertThat(folder.resolve("cache/vertx-mesh/archives").toFile().list()).hasSize(6);
  }

  @Test
  @DisplayName("a failed attempt to write a class archive leaves none, and is not repeated")
  void failedArchive() throws Exception {
    installJvm("17.0.1");
    environment.put("DUMP_EXIT", "1");
    archived("hosts", "A");
    environment.remove("DUMP_EXIT");
    archived("hosts", "A");
    assertThat(archived("hosts", "A")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"-Xshare:auto", "-XX:SharedArchiveFile=own", "-javaagent:agent.jar"})
  @DisplayName("JVM options that concern archives, or name an agent, turn archives off")
  void noArchive(String option) throws Exception {
    installJvm("17.0.1");
    environment.put("JDK_JAVA_OPTIONS", option);
    assertThat(archived("hosts", "A")).isEmpty();
    assertThat(folder.resolve("cache/vertx-mesh/archives")).doesNotExist();
  }

  @Test
  @DisplayName("a user without a cache starts without an archive")
  void noCache() throws Exception {
    installJvm("17.0.1");
    Files.createFile(folder.resolve("cache"));
    archived("hosts", "A");
    assertIs(run("hosts"), "one", "first");
    assertThat(archived("hosts", "A")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "-Dmail=a@b, true",
    "-XX:+UseG1GC, false",
    "-Xmx8g, false",
    "-XX:MaxRAMPercentage=50, false",
    "@options, false",
    "-XX:VMOptionsFile=options, false"
  })
  @DisplayName(
      "a host defaults to a small heap and the serial GC, unless user options may set either")
  void hostHeap(String option, boolean sized) throws Exception {
    environment.put("JDK_JAVA_OPTIONS", option);
    assertThat(hostFlags().contains("-XX:+UseSerialGC -Xms")).isEqualTo(sized);
  }

  @Test
  @DisplayName("a host trims its native heap only on a Java version that supports it")
  void nativeHeap() throws Exception {
    assertThat(hostFlags()).doesNotContain("TrimNative");
    environment.put("TRIM", "Periodic native trim enabled");
    assertThat(hostFlags()).contains("TrimNative");
  }

  @ParameterizedTest
  @CsvSource({
    "reload, JAVA_TOOL_OPTIONS, -Xmx1g, true",
    "reload, JAVA_TOOL_OPTIONS, -XX:+UseG1GC, false",
    "doctor, _JAVA_OPTIONS, -XX:+UseZGC, false",
    "run, JDK_JAVA_OPTIONS, @options, false"
  })
  @DisplayName("no command selects a collector if the user's options may select one")
  void collector(String command, String variable, String option, boolean serial) throws Exception {
    environment.putAll(Map.of(variable, option, "SHOW_FLAGS", "yes"));
    assertThat(String.join(":", run(command)).contains("UseSerialGC")).isEqualTo(serial);
  }

  @Test
  @DisplayName("the jars of running processes survive the removal of a writable installation")
  void removed() throws Exception {
    String[] running = classPath();
    UserDirectory.delete(installed);
    assertIs(running, "one", "first");
  }

  private String hostFlags() throws Exception {
    environment.put("SHOW_FLAGS", "yes");
    return String.join(":", run("up"));
  }
}
