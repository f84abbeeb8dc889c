package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.RealCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The command as users run it, beside one host; each test continues from the previous one. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class MeshCommandIT {
  private static final String PI = "dev.vertxmesh.cli.PiVerticle";

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  private MeshProcess host;

  /** What a command printed, and its exit code. */
  private record Result(int code, String stdout, String stderr) {
    Result succeeds() {
      assertThat(code).as(stdout + stderr).isZero();
      return this;
    }
  }

  @BeforeAll
  void up() throws IOException {
    Path link = folder.resolve("linked mesh");
    Files.createSymbolicLink(link, Path.of("launcher/mesh").toAbsolutePath());
    host =
        cluster.start(
            List.of(link.toString()), "alpha", "mesh.host.drills=true", "mesh.host.jar-limit=1MB");
    host.awaitUp();
  }

  @AfterAll
  void down() {
    host.terminate();
    assertThat(host.exitCode()).as(host::remarks).isZero();
    assertThat(host.answers()).contains("Host alpha has stopped.");
  }

  private Result mesh(String... arguments) {
    try (MeshProcess process = cluster.launch(arguments)) {
      return new Result(process.exitCode(), process.answers(), process.remarks());
    }
  }

  @Test
  @Order(1)
  @DisplayName("meshes are spawned and described through the host's socket, with the HTTP port off")
  void spawn() {
    assertThat(mesh("spawn", "procs", "pool", "--procs=2").succeeds().stdout())
        .contains("Mesh pool is up: 2 procs, hosts=1,procs=2.");
    mesh("spawn", "actors", "pi", PI, "--on=pool", "--actors=2").succeeds();
    Result taken = mesh("spawn", "procs", "pool");
    assertThat(taken.code()).as(taken.stderr()).isEqualTo(5);
    assertThat(mesh("hosts", "--names").succeeds().stdout()).isEqualTo("alpha\n");
    assertThat(new JsonArray(mesh("procs", "--json").succeeds().stdout())).hasSize(2);
    assertThat(mesh("describe", "pi").succeeds().stdout())
        .containsPattern("0-3 +4 +running")
        .containsPattern("mesh\\.host\\.name +alpha +command line");
    assertThat(mesh("logs", "pi/0").succeeds().stdout()).contains("takes actors at");
  }

  @Test
  @Order(2)
  @DisplayName("ask and cast reach all ranks, or the selected ones")
  void messages() {
    String asked = mesh("ask", "pi/1,3", "tally", "--json").succeeds().stdout();
    assertThat(new JsonArray(asked))
        .extracting(row -> ((JsonObject) row).getString("ranks"))
        .containsExactly("1", "3");
    assertThat(mesh("cast", "pi", "hello").succeeds().stdout()).contains("ranks 0-3");
    assertThat(mesh("ask", "pi/9", "tally").code()).isEqualTo(2);
  }

  @Test
  @Order(3)
  @DisplayName(
      "roll --jar brings classes that the host does not have; procs that restart have them too")
  void rollJar() throws IOException {
    Path jar = UserJar.in(folder);
    mesh("spawn", "procs", "own").succeeds();
    assertThat(mesh("roll", "own", "--jar", jar.toString()).succeeds().stdout())
        .contains("Rolled own: all ranks have the new version.");
    Path large = Files.write(folder.resolve("large.jar"), new byte[1024 * 1024 + 1]);
    Result refused = mesh("roll", "own", "--jar", large.toString());
    assertThat(refused.code()).as(refused.stderr()).isEqualTo(2);
    assertThat(refused.stderr()).contains("host alpha accepts at most 1048576");
    mesh("restart", "own").succeeds();
    mesh("spawn", "actors", "user", UserJar.TYPE, "--on=own").succeeds();
    assertThat(mesh("describe", "own").succeeds().stdout()).contains("score.jar of 20");
    mesh("stop", "own").succeeds();
  }

  @Test
  @Order(3)
  @DisplayName("top shows the running actors until it is terminated")
  void top() {
    try (MeshProcess top =
        MeshProcess.startInTerminal(folder, "top", "--cluster=" + cluster.name())) {
      top.awaitAnswer("4 actors running").terminate();
    }
  }

  @Test
  @Order(4)
  @DisplayName("drill kills a proc, and its exit code says whether the event came in time")
  void drill() {
    Result result = mesh("drill", "kill", "pi/3", "--json");

    assertThat(result.stdout()).as(result.stderr()).contains("measured-ms");
    JsonObject drill = new JsonObject(result.stdout());
    // The outcome depends on the machine's load. DetectionTimeIT asserts the bound.
    if (result.code() == ExitCode.OK.number()) {
      assertThat(drill.getJsonObject("event").getString("ranks")).isEqualTo("2-3");
      assertThat(drill.getLong("measured-ms")).isLessThanOrEqualTo(drill.getLong("within-ms"));
    } else {
      assertThat(result.code()).isIn(ExitCode.NOTICED_LATE.number(), ExitCode.UNNOTICED.number());
      assertThat(drill.getLong("measured-ms")).isGreaterThanOrEqualTo(drill.getLong("within-ms"));
    }
    RealCluster.eventually(
        () -> assertThat(cluster.mesh(0, "events", "pi")).contains("killed by signal 9 (KILL)"));
  }

  @Test
  @Order(5)
  @DisplayName("kill and drain report what they stopped; events --follow exits with the mesh")
  void killAndDrain() {
    try (MeshProcess events = cluster.launch("events", "pi", "--follow")) {
      events.awaitAnswer("KILL");
      assertThat(mesh("kill", "pi/0").succeeds().stdout()).contains("Killed rank 0 of mesh pi.");
      assertThat(mesh("drain", "alpha").succeeds().stdout()).contains("procs stopped: 1");
      assertThat(events.exitCode()).as(events::remarks).isZero();
      assertThat(events.answers()).contains("has terminated");
    }
    assertThat(mesh("stop", "nothing").code()).isEqualTo(4);
  }

  @Test
  @Order(6)
  @DisplayName(
      "run: SIGTERM stops all that it started; a verticle that fails makes the exit code 1")
  void run() throws IOException {
    String jar = UserJar.in(folder).toString();
    try (MeshProcess run = MeshProcess.start(folder, "run", "-cp", jar, UserJar.TYPE);
        MeshProcess failing =
            MeshProcess.start(
                folder, "run", "-cp", jar, UserJar.TYPE, "--conf", "{\"fails\": true}")) {
      run.awaitAnswer("Ctrl-C stops it.").terminate();
      assertThat(run.exitCode()).as(() -> run.answers() + run.remarks()).isZero();
      assertThat(failing.exitCode()).as(() -> failing.answers() + failing.remarks()).isEqualTo(1);
      assertThat(failing.answers()).contains("java.lang.IllegalStateException: no model");
    }
  }

  @Test
  @Order(7)
  @DisplayName("the second start of a host, and of a client, uses the class archive of the first")
  @Tag("full")
  void classArchives(@TempDir Path own) throws IOException {
    Path link =
        Files.createSymbolicLink(own.resolve("mesh"), Path.of("launcher/mesh").toRealPath());
    List<String> launcher =
        List.of(
            "env",
            "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1",
            "_JAVA_OPTIONS=-verbose:class",
            "XDG_CACHE_HOME=" + own,
            "PATH=" + MeshProcess.pathWithoutNice(own),
            link.toString());

    String archived = "%s source: shared objects file";
    for (boolean second : List.of(false, true)) {
      try (LocalCluster other = new LocalCluster()) {
        MeshProcess started = other.start(launcher, "alpha");
        assertThat(started.awaitUp().terminate().exitCode()).isZero();
        assertThat(started.answers().contains(archived.formatted("HostNode"))).isEqualTo(second);
      }
      try (MeshProcess client = cluster.launch(launcher, "hosts")) {
        assertThat(client.exitCode()).as(client::remarks).isZero();
        assertThat(client.answers().contains(archived.formatted("cli.Json"))).isEqualTo(second);
      }
      MeshProcess.awaitArchiveWriters(own);
    }
  }
}
