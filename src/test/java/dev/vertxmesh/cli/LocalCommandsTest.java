package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;

@DisplayName("Commands that need no host")
@Tag("slow")
final class LocalCommandsTest {
  private FakeApi mesh;

  @BeforeEach
  void start() throws IOException {
    mesh = new FakeApi();
  }

  @AfterEach
  void stop() {
    mesh.close();
  }

  @ParameterizedTest
  @FieldSource("dev.vertxmesh.cli.Main#COMMANDS")
  @DisplayName("--help has an example that can be pasted, and every exit code")
  void help(String command) {
    assertThat(mesh.runAlone(command, "--help")).isZero();
    assertThat(mesh.stdout()).containsPattern("Example:\\R.*\\./launcher/mesh " + command);
    for (ExitCode code : ExitCode.values()) {
      assertThat(mesh.stdout()).containsPattern("\\s" + code.number() + "\\s");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          hots                         | Did you mean `./launcher/mesh hosts`?
          descibe scores               | Did you mean `./launcher/mesh describe`?
          spawn procs p --proc 2       | Did you mean `./launcher/mesh spawn procs --procs`?
          spawn procs p --procs two    | 'two' is not a whole number
          up --set mesh.host.name x    | Value for option '--set'
          --debug                      | Missing required subcommand
          config --set mesh.no=1       | nearest known one
          up --config missing          | missing
          completion fish              | fish
          run no.such.Verticle         | no.such.Verticle is not in --classpath
          run java.lang.String         | does not extend VerticleBase
          run T --classpath missing    | there is no
          run T --procs 0              | --procs is 0
          run T --conf []              | cannot read file []
          """)
  @DisplayName("bad input is exit code 2, with a reason")
  void badInput(String line, String problem) {
    assertThat(mesh.runAlone(line.split(" +"))).isEqualTo(2);
    assertThat(mesh.stderr()).contains(problem).doesNotContain("\tat ");
  }

  @Test
  @DisplayName("run takes all jars of a directory, as java does")
  void jarsOfDirectory(@TempDir Path folder) throws IOException {
    Path jars = Files.createDirectory(folder.resolve("lib"));
    Files.move(UserJar.in(folder), jars.resolve("score.jar"));
    String[] run = {"run", UserJar.TYPE, "--set", "mesh.no=1", "-cp"};
    assertThat(mesh.runAlone(with(run, jars + "/*"))).isEqualTo(2);
    assertThat(mesh.stderr()).startsWith("mesh: Unknown setting mesh.no");
    assertThat(mesh.runAlone(with(run, folder + "/*"))).isEqualTo(2);
    assertThat(mesh.stderr()).contains(UserJar.TYPE + " is not in --classpath");
    assertThat(mesh.runAlone(with(run, folder + "/none/*"))).isEqualTo(2);
    assertThat(mesh.stderr()).contains("there is no " + folder + "/none,");
  }

  private static String[] with(String[] some, String last) {
    return Stream.concat(Stream.of(some), Stream.of(last)).toArray(String[]::new);
  }

  @Test
  @DisplayName("with JSON logging, every line that a host prints is JSON")
  void jsonLog() {
    String[] up = {"up", "--set=mesh.cluster.keys=missing", "--set=mesh.log.format="};
    try {
      assertThat(mesh.runAlone(up[0], up[1], up[2] + "json")).isEqualTo(2);
      assertThat(mesh.stderr().lines())
          .isNotEmpty()
          .allMatch(line -> new JsonObject(line).containsKey("formattedMessage"))
          .anyMatch(line -> line.contains("\"ERROR\"") && line.contains("The keys in missing"));
    } finally {
      assertThat(mesh.runAlone(up[0], up[1], up[2] + "text")).isEqualTo(2);
    }
    assertThat(mesh.stderr().lines()).anyMatch(line -> line.startsWith("mesh: The keys in"));
  }

  @Test
  @DisplayName("config shows the source of each setting")
  void config(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("mesh.properties"), "mesh.hang-timeout = 3s\n");
    assertThat(mesh.runAlone("config", "--config", file.toString(), "--cluster", "c")).isZero();
    assertThat(mesh.stdout())
        .containsPattern("mesh\\.hang-timeout +3s +file ")
        .containsPattern("mesh\\.cluster\\.name +c +command line")
        .containsPattern("mesh\\.orphan-timeout +60s +default");
  }

  @Test
  @DisplayName("explain computes the detection time of each fault")
  void explain() {
    assertThat(mesh.runAlone("explain", "--set", "mesh.hang-timeout=4s")).isZero();
    assertThat(mesh.stdout())
        .contains("a proc is killed: 11s", "an event loop hangs: 7s", "a host is lost: 17s")
        .contains("its singletons and controllers start elsewhere: 20s")
        .contains("= 3/2 of mesh.hang-timeout = 4s + 1s for messages");
  }

  @Test
  @DisplayName("explain handles disabled detection and short leases")
  void explainExtremes() {
    String poll = "mesh.supervision.poll-frequency=2s";
    String lease = "mesh.orphan-timeout=3s";
    assertThat(mesh.runAlone("explain", "--set", "mesh.hang-timeout=0", "--json")).isZero();
    JsonObject loop = new JsonArray(mesh.stdout()).getJsonObject(2);
    assertThat(loop.getInteger("within-ms")).isZero();
    assertThat(mesh.runAlone("explain", "--set", poll, "--set", lease)).isEqualTo(2);
    assertThat(mesh.stdout()).contains("a proc is killed: 2s\n    = 1/3 of mesh.orphan-timeout");
    assertThat(mesh.stderr()).contains("mesh.orphan-timeout = 3s is less than");
  }

  @Test
  @DisplayName("doctor reports an open-file limit that would make starts fail, with a remedy")
  void openFiles() {
    assertThat(DoctorCommand.files(1_048_576, 64)).contains("1048576 files");
    assertThatThrownBy(() -> DoctorCommand.files(256, 64))
        .hasMessageContainingAll("too many open files", "ulimit -n", "mesh.host.max-procs");
  }

  @Test
  void doctorWarnsIfUpdatesWouldResetConnections(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("tcp_migrate_req");
    assertThat(DoctorCommand.sysctl(file).encode())
        .contains("\"ok\":true", "\"warning\":true", "Linux 5.14");
    assertThat(DoctorCommand.sysctl(Files.writeString(file, "0\n")).encode())
        .contains("\"ok\":true", "\"warning\":true", "sysctl -w net.ipv4.tcp_migrate_req=1");
    assertThat(DoctorCommand.sysctl(Files.writeString(file, "1\n")).encode())
        .contains("\"ok\":true")
        .doesNotContain("warning");
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:5701 127.0.0.1:5702 localhost, , 1",
    "192.0.2.1:5701 192.0.2.1:5702 192.0.2.1:5703, , 1",
    "192.0.2.1 192.0.2.2, , 2",
    "192.0.2.1-5, , 3",
    "192.0.2.1 192.0.2.2:5701 192.0.2.3, , 2",
    "a.invalid b.invalid c.invalid d.invalid e.invalid, , 3",
    "192.0.2.1 192.0.2.2 192.0.2.3, 1, 1"
  })
  void initialHostsDefaultToAMajorityOfTheListedMachines(String members, String set, int hosts) {
    Map<String, String> given = new HashMap<>();
    given.put("mesh.cluster.members", members.replace(' ', ','));
    given.put("mesh.cluster.interface", "192.0.2.1");
    if (set != null) {
      given.put("mesh.quorum.initial-hosts", set);
    }

    assertThat(DoctorCommand.quorum(Settings.of(SettingsLayer.commandLine(given))).encode())
        .contains("\"ok\":true", "initial-hosts is " + hosts);
  }

  @Test
  void doctorNamesMeshesThatAreStoredUnderAnotherHostName(@TempDir Path state) throws IOException {
    Files.writeString(
        Files.createDirectories(state.resolve("shop/old/meshes")).resolve("a.json"), "");
    mesh.runAlone(
        "doctor",
        "--set=mesh.cluster.name=shop",
        "--set=mesh.host.name=new",
        "--set=mesh.host.state-directory=" + state);
    assertThat(mesh.stdout()).containsPattern("state +warning: host new .* mesh.host.name=old");
  }

  @Test
  @DisplayName("doctor fails with a remedy if the host could not keep its files")
  void doctor() {
    assertThat(
            mesh.runAlone(
                "doctor",
                "--cluster=" + UUID.randomUUID(),
                "--set",
                "mesh.host.directory=/proc/version"))
        .isEqualTo(1);
    assertThat(mesh.stdout())
        .contains("start ", "members ", "net.ipv4.tcp_migrate_req")
        .contains("FAIL: /proc/version cannot be written to", "Set mesh.host.directory to");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          mesh.admin.writes=true                 | start +FAIL: mesh.admin.writes = true needs a token
          mesh.orphan-timeout=2s                 | start +FAIL: mesh.orphan-timeout = 2s is less than
          mesh.cluster.keys=missing              | start +FAIL: The keys in missing cannot be used
          mesh.cluster.config=%s                 | start +FAIL: Cannot listen on .127.9.9.9.
          mesh.host.directory=/proc/version      | start +ok: a host can listen at 127.0.0.1:5\\d+
          """)
  @DisplayName("doctor detects settings and cluster files that would prevent a host from starting")
  void doctorOfSettings(String setting, String finding, @TempDir Path folder) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("cluster.yaml"),
            """
            hazelcast:
              properties: {hazelcast.socket.bind.any: false}
              network:
                port: {port: 5900, port-count: 99}
                interfaces: {enabled: true, interfaces: [127.9.9.9]}
            """);
    assertThat(
            mesh.runAlone(
                "doctor", "--cluster=" + UUID.randomUUID(), "--set", setting.formatted(file)))
        .isEqualTo(1);
    assertThat(mesh.stdout()).containsPattern(finding);
  }

  @Test
  @DisplayName("version prints the versions of vertx-mesh and its platform")
  void version() {
    assertThat(mesh.runAlone("version", "--json")).isZero();
    assertThat(new JsonObject(mesh.stdout()).fieldNames())
        .containsExactly("vertx-mesh", "vertx", "hazelcast", "java", "build");
  }

  @Test
  @DisplayName("completion has every command")
  void completion() {
    assertThat(mesh.runAlone("completion", "bash")).isZero();
    assertThat(mesh.stdout()).contains(Main.COMMANDS).contains("complete -F _complete_mesh");
  }

  @Test
  @DisplayName("picocli sets no final field, of which Java 26 warns")
  void noFinalOptions() {
    PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    Console console = new Console(nowhere, nowhere, false, "mesh");
    assertThat(optionFields(Main.commandLine(console, new Await(console), Main.COMMANDS)))
        .isNotEmpty()
        .noneMatch(field -> Modifier.isFinal(field.getModifiers()));
  }

  private static Stream<Field> optionFields(CommandLine command) {
    return Stream.concat(
        command.getCommandSpec().args().stream()
            .map(ArgSpec::userObject)
            .filter(Field.class::isInstance)
            .map(Field.class::cast),
        command.getSubcommands().values().stream().flatMap(LocalCommandsTest::optionFields));
  }
}
