package dev.vertxmesh.real.application;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import ledger.Counter;

/**
 * A build of vertx-mesh.
 *
 * @param classPath its jar and libraries, followed by what the verticles of the tests need
 */
public record Release(String name, Path jar, String classPath) {

  /** The commit of the latest release. Change it after each release. */
  private static final String PREVIOUS = "cc4d381e";

  static Release current() {
    return new Release(
        "current", Path.of(URI.create(Counter.library())), System.getProperty("java.class.path"));
  }

  public static Release previous() throws IOException {
    return build("previous", PREVIOUS);
  }

  public String launcher() {
    return jar.getParent().resolveSibling("launcher/mesh").toString();
  }

  /** Builds a release from the history of this repository, unless that is done. */
  public static Release build(String name, String commit) throws IOException {
    Path home = Path.of("target", "release-" + commit).toAbsolutePath();
    // Several forks may need the same release.
    Path lock = Files.createDirectories(home).resolve("build.lock");
    try (FileChannel channel = FileChannel.open(lock, CREATE, WRITE)) {
      channel.lock();
      if (!Files.exists(home.resolve("pom.xml"))) {
        Path sources = home.resolve("sources.tar");
        run(home, "git", "archive", "--output=" + sources, commit);
        run(home, "tar", "-xf", sources.toString(), "-C", home.toString());
      }
      // The launcher builds the jar if it is missing.
      run(home, home.resolve("launcher/mesh").toString(), "version");
    }

    Release current = current();
    Path jar = home.resolve("target/vertx-mesh.jar");
    Stream<String> own = Stream.of(jar.toString(), home + "/target/lib/*");
    Stream<String> ofTests =
        Stream.of(current.classPath.split(File.pathSeparator))
            .filter(entry -> !Path.of(entry).equals(current.jar));
    return new Release(name, jar, Stream.concat(own, ofTests).collect(joining(File.pathSeparator)));
  }

  private static void run(Path home, String... command) throws IOException {
    Path log = home.resolve("build.log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.onExit()).succeedsWithin(Duration.ofMinutes(10));
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    assertThat(process.exitValue())
        .as(
            "%s failed. If this clone is shallow, run git fetch --unshallow.%n%s",
            String.join(" ", command), Files.readString(log))
        .isZero();
  }
}
