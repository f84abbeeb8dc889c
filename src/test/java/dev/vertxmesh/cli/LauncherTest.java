package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("an installed command, beside which there is no pom.xml")
@Tag("slow")
class LauncherTest {

  private static final String JAVA =
      """
      #!/bin/sh
      if [ "$1" = -version ]; then echo 'openjdk version "17.0.1"' >&2; exit; fi
      while [ "$1" != -cp ]; do shift; done
      echo "$2"
      """;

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
  }

  /** The class path of a host that it starts: the jar, and its libraries. */
  private String[] classPath() throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", installed.resolve("launcher/mesh").toString(), "up");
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
  @DisplayName("jars that are replaced change nothing for what runs; the next start has them")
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
  @DisplayName("where its user cannot write, the copies are in the user's cache, or there are none")
  void readOnly() throws Exception {
    // Nobody, not even root, can make a directory below a file.
    Files.createFile(installed.resolve("target/launcher"));
    assertThat(classPath()[0]).startsWith(folder.resolve("cache/vertx-mesh").toString());

    Files.move(folder.resolve("cache"), folder.resolve("away"));
    Files.createFile(folder.resolve("cache"));
    assertThat(classPath()[0]).isEqualTo(jar.toString());
  }
}
