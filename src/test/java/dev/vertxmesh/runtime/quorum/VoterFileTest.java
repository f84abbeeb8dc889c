package dev.vertxmesh.runtime.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.vertxmesh.runtime.quorum.VoterStore.Stored;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("the voter file and the lock of a host")
class VoterFileTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden/voters-1.json");
  private static final String MACHINE = "192.0.2.1";

  private final Vertx vertx = Vertx.vertx();
  private final List<VoterFile> opened = new ArrayList<>();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    opened.forEach(file -> file.close().await());
    vertx.close().await();
  }

  private VoterFile open(String host, String machine) {
    String node = "run-" + opened.size();
    VoterFile file =
        new VoterFile(vertx, directory.resolve(host), host, node, machine, Duration.ofSeconds(15));
    opened.add(file);
    return file;
  }

  private Path write(String host, String content) throws IOException {
    return Files.writeString(
        Files.createDirectories(directory.resolve(host)).resolve(VoterFile.NAME), content);
  }

  @Test
  @DisplayName(
      "a format 1 file is read with the host's seat, and saving adds the missing optional field")
  void formatOne() throws IOException {
    Path path = write("alpha", Files.readString(GOLDEN));
    VoterFile file = open("alpha", MACHINE);
    Stored stored = file.restored().orElseThrow();
    assertThat(file.host().seat()).isEqualTo("seat-1");
    assertThat(stored.roster().isExemptFromVoting("node-2")).isTrue();
    Files.delete(path);
    file.save(stored).await();
    JsonObject expected = new JsonObject(Files.readString(GOLDEN));
    expected.getJsonObject("roster").put("absorbed", new JsonArray());
    assertThat(new JsonObject(Files.readString(path))).isEqualTo(expected);
  }

  @Test
  @DisplayName("the clusters that were absorbed or left survive a restart")
  void absorbed() throws IOException {
    write("alpha", Files.readString(GOLDEN));
    VoterFile file = open("alpha", MACHINE);
    Roster roster = file.restored().orElseThrow().roster();
    Optional<List<Roster>> former =
        Optional.of(List.of(Roster.foundedBy(file.host(), List.of(file.host()))));
    file.save(new Stored(file.host(), roster.absorb(List.of("other", roster.founder())), former))
        .await();
    file.close().await();
    Stored restored = open("alpha", MACHINE).restored().orElseThrow();
    assertThat(restored.roster().clusterIds()).containsExactly(roster.founder(), "other");
    assertThat(restored.former()).isEqualTo(former);
  }

  @Test
  @DisplayName("a copy of another host's file gives no second vote")
  void copied() throws IOException {
    write("beta", Files.readString(GOLDEN));
    assertThat(open("beta", MACHINE).host().seat()).isNotEqualTo("seat-1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "[]", "{\"format\": 1, \"ho", "{\"format\": 1}", "\0\0\0\0"})
  @DisplayName("a damaged file is kept, and blocks no cluster on loopback")
  void damaged(String content) throws IOException {
    Path path = write("alpha", content);
    assertThat(open("alpha", MACHINE).isDamaged()).isTrue();
    assertThat(path.resolveSibling("voters.json.damaged")).hasContent(content);
    assertThat(open("alpha", "127.0.0.1").isDamaged()).isFalse();
  }

  @Test
  @DisplayName("a file of a newer format is named, and left alone")
  void newer() throws IOException {
    Path path = write("alpha", "{\"format\": 2}");
    assertThatIllegalStateException()
        .isThrownBy(() -> open("alpha", MACHINE))
        .withMessageContaining(path + " has format 2");
    assertThat(path).hasContent("{\"format\": 2}");
  }

  @Test
  @DisplayName("the roster of another host is read on the same machine only")
  void neighbour() throws IOException {
    write("alpha", Files.readString(GOLDEN));
    VoterFile alpha = open("alpha", MACHINE);
    assertThat(open("beta", MACHINE).rosterOf(alpha.host()).await())
        .contains(alpha.restored().orElseThrow().roster());
    assertThat(open("gamma", "192.0.2.2").rosterOf(alpha.host()).await()).isEmpty();
  }

  @Test
  @DisplayName("a released lock proves that a host is dead, but only on the same machine")
  void lock() {
    VoterFile first = open("alpha", MACHINE);
    VoterFile neighbour = open("beta", MACHINE);
    assertThat(neighbour.hasReleasedLock(first.host()).await()).isFalse();
    first.close().await();
    VoterFile second = open("alpha", MACHINE);
    assertThat(neighbour.hasReleasedLock(first.host()).await()).isTrue();
    assertThat(neighbour.hasReleasedLock(second.host()).await()).isFalse();
    assertThat(open("gamma", "192.0.2.2").hasReleasedLock(first.host()).await()).isFalse();
  }

  @Test
  @DisplayName("a host with a damaged file founds no cluster alone")
  void damagedFoundsNothing() throws IOException {
    write("alpha", "");
    VoterFile file = open("alpha", MACHINE);
    QuorumState state =
        new HostRole(file.host(), file, Settings.defaults()).newState(Duration.ZERO);
    state.advance();
    assertThat(state.roster().get()).isEmpty();
  }

  @Test
  @DisplayName("the file of a host that still runs gives no second vote")
  void stillRunning() {
    VoterFile first = open("alpha", MACHINE);
    Voter running = first.host();
    first
        .save(new Stored(running, Roster.foundedBy(running, List.of(running)), Optional.empty()))
        .await();
    assertThat(open("alpha", MACHINE).host().seat()).isNotEqualTo(running.seat());
  }

  @Test
  @DisplayName("a missing lock file proves that a host is dead only on loopback")
  void missingLock() throws IOException {
    String missing = directory.resolve("host.lock").toString();
    assertThat(HostLock.isReleased(open("alpha", MACHINE).host().withLock(missing))).isFalse();
    Voter local = open("beta", "127.0.0.1").host();
    assertThat(HostLock.isReleased(local.withLock(missing))).isTrue();
    assertThat(HostLock.isReleased(local.withLock(""))).as("without a lock").isFalse();
  }

  @Test
  @DisplayName("new hosts never share a vote")
  void newSeats() {
    assertThat(open("alpha", MACHINE).host().seat())
        .isNotEqualTo(open("beta", MACHINE).host().seat());
  }

  @Test
  @Tag("slow")
  @DisplayName("the lock of another process is released only when that exits")
  void lockOfAnotherProcess() throws IOException, InterruptedException {
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                LockHolder.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(other.inputReader().lines().anyMatch("locked"::equals)).isTrue();
      assertThat(HostLock.isHeld(directory, "other")).isTrue();
    } finally {
      other.destroyForcibly().waitFor();
    }
    assertThat(HostLock.isHeld(directory, "other")).isFalse();
  }

  static final class LockHolder {
    private LockHolder() {}

    public static void main(String[] arguments) throws IOException {
      HostLock.acquire(Path.of(arguments[0]), "other");
      System.out.println("locked");
      System.in.readAllBytes();
    }
  }
}
