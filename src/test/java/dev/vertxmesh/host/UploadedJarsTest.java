package dev.vertxmesh.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.host.state.UploadedJars;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.file.OpenOptions;
import io.vertx.core.streams.ReadStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UploadedJarsTest {

  private static final Instant BUILT = Instant.parse("2026-01-02T03:04:05Z");

  @TempDir private Path home;
  @TempDir private Path elsewhere;
  private HostFixture host;

  @AfterEach
  void close() {
    if (host != null) {
      host.close();
    }
  }

  private HostFixture start(Object... settings) {
    host = new HostFixture(home).start(settings);
    return host;
  }

  /** A jar of somewhat more than {@code size} bytes, with one file. */
  private Path jar(String file, int size) throws IOException {
    Path jar = elsewhere.resolve("scores.jar");
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new ZipEntry(file));
      out.write(bytes);
    }
    return jar;
  }

  private Future<String> upload(Path jar) throws IOException {
    return host.agent.addJar("scores.jar", Files.size(jar), BUILT, content(jar));
  }

  private Supplier<ReadStream<Buffer>> content(Path jar) {
    ReadStream<Buffer> file =
        HostFixture.get(host.vertx.fileSystem().open(jar.toString(), new OpenOptions()));
    return () -> file;
  }

  private List<Path> kept(String name) {
    Path jars = home.resolve("jars").resolve(name);
    try (Stream<Path> folders = Files.exists(jars) ? Files.list(jars) : Stream.empty()) {
      return folders.toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  @Test
  @DisplayName("A jar is named by its content, so uploading it again keeps its name and date")
  void names() throws IOException {
    start();
    Path jar = jar("a.txt", 10);
    String name = HostFixture.get(upload(jar));
    assertThat(name).matches("scores\\.jar@[0-9a-f]{16}");
    assertThat(HostFixture.get(upload(jar))).isEqualTo(name);
    assertThat(HostFixture.get(upload(jar("a.txt", 11)))).isNotEqualTo(name);
    assertThat(kept(HostFixture.HOST)).hasSize(2);
    Path first = home.resolve("jars").resolve(HostFixture.HOST).resolve(name);
    assertThat(UploadedJars.describe(first.resolve("scores.jar")))
        .isEqualTo("scores.jar of 2026-01-02T03:04:05Z, sha256 " + name.split("@", -1)[1]);
  }

  @Test
  @DisplayName("A file that is not a jar is refused, and leaves nothing behind")
  void broken() throws IOException {
    start();
    Path jar = jar("a.txt", 5000);
    byte[] bytes = Files.readAllBytes(jar);
    Files.write(jar, Arrays.copyOf(bytes, 4000));
    assertThatThrownBy(() -> HostFixture.get(upload(jar)))
        .hasMessageContainingAll("scores.jar is not a jar, or is truncated", "build it again");
    Awaitility.await().until(() -> kept(HostFixture.HOST).isEmpty());
  }

  @Test
  @DisplayName("A jar that is too large, or not allowed, is refused before its content is read")
  void notAllowed() throws IOException {
    start("mesh.host.jar-limit", "4kB");
    AtomicBoolean asked = new AtomicBoolean();
    Supplier<ReadStream<Buffer>> content =
        () -> {
          asked.set(true);
          return null;
        };
    assertThatThrownBy(() -> host.agent.addJar("scores.jar", 4097, BUILT, content))
        .hasMessageContainingAll("4097 bytes", "at most 4096", "mesh.host.jar-limit");
    host.undeploy();
    host.start("mesh.host.jar-limit", "0");
    assertThatThrownBy(() -> host.agent.addJar("scores.jar", 1, BUILT, content))
        .hasMessageContainingAll("accepts no jars", "mesh.host.jar-limit = 500MB");
    assertThat(asked).isFalse();
  }

  @Test
  @DisplayName("A host fetches a missing jar from another host, and the spawn fails if none has it")
  void copies() throws IOException {
    start();
    String name = HostFixture.get(upload(jar("a.txt", 2_500_000)));
    startBeta();
    SpawnProcs request = request(name);
    HostFixture.get(
        host.caller.ask(
            "mesh.host.beta", Action.SPAWN_PROCS, request, Ack.class, HostFixture.LIMIT));
    Path copy = home.resolve("jars/beta").resolve(name).resolve("scores.jar");
    assertThat(copy).hasSameBinaryContentAs(elsewhere.resolve("scores.jar"));
    assertThat(Files.getLastModifiedTime(copy)).isEqualTo(FileTime.from(BUILT));

    assertThatThrownBy(() -> HostFixture.get(host.trySpawn(request("scores.jar@0123456789abcdef"))))
        .hasMessageContainingAll("no host has scores.jar@0123456789abcdef", "mesh roll --jar");
  }

  @Test
  @DisplayName("An upload completes once the other hosts have their copies")
  void replicates() throws IOException {
    start();
    startBeta();

    String name = HostFixture.get(upload(jar("a.txt", 2_500_000)));

    assertThat(home.resolve("jars/beta").resolve(name).resolve("scores.jar"))
        .hasSameBinaryContentAs(elsewhere.resolve("scores.jar"));
  }

  private void startBeta() {
    HostAgent beta =
        new HostAgent(
            Settings.defaults(), any -> host.directory, UnaryOperator.identity(), host.machine());
    HostFixture.get(host.vertx.deployVerticle(beta, host.options("mesh.host.name", "beta")));
  }

  private static SpawnProcs request(String jar) {
    return new SpawnProcs(
        HostFixture.MESH,
        1,
        "mesh.controller." + HostFixture.MESH,
        Duration.ZERO,
        Extent.of("procs", 1),
        Ranks.of(0),
        1,
        List.of(jar),
        "",
        Map.of(),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  @DisplayName("Cleanup keeps the jars in use and the ten most recently used")
  void deleteUnused() throws IOException {
    Path jars = Files.createDirectories(elsewhere.resolve("jars"));
    for (int age = 0; age < 13; age++) {
      Path folder = Files.createDirectory(jars.resolve("old" + age));
      Files.createFile(folder.resolve("scores.jar"));
      Files.setLastModifiedTime(folder, FileTime.from(BUILT.minusSeconds(age)));
    }
    UploadedJars.deleteUnused(jars, folder -> folder.endsWith("old12"));
    assertThat(jars.resolve("old12/scores.jar")).exists();
    assertThat(jars.resolve("old8/scores.jar")).exists();
    assertThat(jars.resolve("old9")).doesNotExist();
    try (Stream<Path> left = Files.list(jars)) {
      assertThat(left).hasSize(10);
    }
  }
}
