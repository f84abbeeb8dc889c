package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.config.ClasspathXmlConfig;
import dev.vertxmesh.cli.Main;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.node.HostVerticle;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A host that is started in each documented way, without a safety option, and clients of another
 * user and another machine. Each machine is a network namespace, so the default ports are free.
 */
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class HostAccessIT {

  private static final String JAVA = System.getProperty("java.home") + "/bin/java";
  private static final String LAUNCHER =
      "io.vertx.launcher.application.VertxApplication mesh:host -cluster";
  private static final String LEGACY = "io.vertx.core.Launcher run mesh:host -cluster";
  private static final String LOOPBACK = "-Dvertx.hazelcast.config=cluster-config/loopback.xml ";
  private static final String APPLICATION = "dev.vertxmesh.real.HostAccessIT$Application";
  private static final String UP = "dev.vertxmesh.cli.Main up";
  private static final String NOBODY = "setpriv --reuid 65534 --regid 65534 --clear-groups ";
  private static final int MEMBER_PORT = 5701;
  private static final int API_PORT = 7800;

  @TempDir private Path directory;

  private final Lan lan = Lan.of(3);
  private final List<Process> started = new ArrayList<>();

  /** An application that deploys a host. Its argument says how it joins. */
  public static final class Application {

    public static void main(String[] how) {
      join(how[0])
          .compose(vertx -> vertx.deployVerticle(new HostVerticle()))
          .onFailure(
              refused -> {
                refused.printStackTrace();
                Runtime.getRuntime().halt(1);
              });
    }

    private static Future<Vertx> join(String how) {
      VertxOptions everywhere =
          new VertxOptions()
              .setEventBusOptions(
                  new EventBusOptions().setHost("0.0.0.0").setClusterPublicHost("127.0.0.1"));
      return switch (how) {
        case "ClusteredVertx" -> ClusteredVertx.start(new ClusterOptions());
        case "bus-everywhere" -> Vertx.builder().with(everywhere).buildClustered();
        case "own-manager" ->
            Vertx.builder()
                .withClusterManager(
                    new HazelcastClusterManager(
                        new ClasspathXmlConfig("cluster-config/loopback.xml")))
                .buildClustered();
        default -> Vertx.builder().buildClustered();
      };
    }
  }

  private record Host(Lan.Machine machine, Process process, Path log) {

    Host await(String... texts) {
      eventually(() -> assertThat(log).content().contains(texts));
      return this;
    }
  }

  @BeforeEach
  void copyProbe() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
    Path copy = directory.resolve(PortProbe.class.getName().replace('.', '/') + ".class");
    Files.createDirectories(copy.getParent());
    try (InputStream code = PortProbe.class.getResourceAsStream("PortProbe.class")) {
      Files.write(copy, code.readAllBytes());
    }
  }

  @AfterEach
  void stop() {
    started.forEach(process -> process.destroyForcibly().onExit().join());
    lan.close();
  }

  @Test
  void hostOfTheReadmeAdmitsOnlyItsUser() throws IOException {
    hostOnLoopbackAdmitsOnlyItsUser(LOOPBACK + LAUNCHER);
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(
      strings = {
        UP,
        UP + " --config src/dist/mesh.properties",
        LOOPBACK + LEGACY,
        LOOPBACK + APPLICATION + " buildClustered",
        LOOPBACK + APPLICATION + " bus-everywhere",
        APPLICATION + " ClusteredVertx"
      })
  void hostOnLoopbackAdmitsOnlyItsUser(String command) throws IOException {
    Host host = start(0, command).await("HTTP API");

    assertThat(probe(host, 0, "", "127.0.0.1")).isEqualTo("[api, bus, hazelcast]");
    assertThat(probe(host, 0, NOBODY, "127.0.0.1")).isEqualTo("[]");
    assertThat(probe(host, 0, NOBODY, host.machine().address())).isEqualTo("[]");
    assertThat(probe(host, 1, "", host.machine().address())).isEqualTo("[]");
  }

  @Tag("full")
  @ParameterizedTest
  @CsvSource({
    LAUNCHER + ", admits other machines without keys",
    "-Dvertx.hazelcast.config=LAN " + LAUNCHER + ", admits other machines without keys",
    "-Dvertx.hazelcast.config=LAN " + LEGACY + ", admits other machines without keys",
    APPLICATION + " own-manager, admits every user of this machine",
    UP + " --set mesh.cluster.config=LAN, it has no keys",
    UP + " --members MEMBER, cannot reach the members"
  })
  void hostThatWouldAdmitStrangersDoesNotStart(String command, String cause) throws IOException {
    Host host = start(0, command).await(cause);

    eventually(() -> assertThat(host.process().isAlive()).isFalse());
    assertThat(host.log()).content().contains("keys").doesNotContain("HTTP API");
  }

  @Tag("full")
  @Test
  void listedHostsWithKeysAdmitNoStrangerAndWaitForAMajority() throws IOException {
    String keys = "-Dmesh.cluster.keys=" + KeyFile.generate(directory.resolve("keys.p12"));
    Host first = start(0, keys + " -Dvertx.hazelcast.config=LAN " + LAUNCHER);
    first.await("HTTP API", "mesh.quorum.initial-hosts");

    assertThat(probe(first, 0, NOBODY, first.machine().address())).isEqualTo("[]");
    assertThat(probe(first, 1, "", first.machine().address())).isEqualTo("[]");
    assertThat(first.log()).content().doesNotContain("of the voter list:");

    start(1, keys + " " + Main.class.getName() + " up --set mesh.cluster.config=LAN");
    first.await("of the voter list: host-0, host-1");
  }

  /** In the command, LAN is {@code lan.xml} for these machines, and MEMBER another machine. */
  private Host start(int machine, String command) throws IOException {
    String xml = Files.readString(Path.of("cluster-config", "lan.xml"));
    for (int index = 0; index < 3; index++) {
      xml = xml.replace("192.168.1.1" + index, lan.machine(index).address());
    }
    Path file = directory.resolve("lan-" + machine + ".xml");
    Files.writeString(file, xml.replace("192.168.1.*", lan.machine(machine).address()));
    Path home = directory.resolve("host-" + machine);
    List<String> words =
        new ArrayList<>(
            List.of(
                JAVA,
                "-XX:TieredStopAtLevel=1",
                "@launcher/jvm.options",
                "-Duser.home=" + home,
                "-Dmesh.host.name=host-" + machine,
                "-Dmesh.host.directory=" + home,
                "-Dmesh.admin.port=" + API_PORT,
                "-cp",
                System.getProperty("java.class.path")));
    for (String word : command.split(" ", -1)) {
      words.add(word.replace("=LAN", "=" + file).replace("MEMBER", lan.machine(1).address()));
    }
    Path log = directory.resolve("host-" + machine + ".log");
    Process process =
        new ProcessBuilder(lan.machine(machine).command(words))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    started.add(process);
    return new Host(lan.machine(machine), process, log);
  }

  /** The protocols in which the host answers a client on that machine. */
  private String probe(Host host, int machine, String user, String address) throws IOException {
    String command =
        "%s%s -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp %s %s %s %s %s %s"
            .formatted(
                user,
                JAVA,
                directory,
                PortProbe.class.getName(),
                address,
                MEMBER_PORT,
                busPort(host),
                API_PORT);
    return output(lan.machine(machine), command);
  }

  /** The event bus has the only other port that listens on the machine. */
  private static int busPort(Host host) throws IOException {
    List<Integer> ports =
        output(host.machine(), "ss -Hltn")
            .lines()
            .map(line -> line.split("\\s+", -1)[3].replaceFirst(".*:", ""))
            .map(Integer::valueOf)
            .filter(port -> port != MEMBER_PORT && port != API_PORT)
            .toList();
    assertThat(ports).hasSize(1);
    return ports.get(0);
  }

  private static String output(Lan.Machine machine, String command) throws IOException {
    Process process =
        new ProcessBuilder(machine.command(List.of(command.split(" ", -1))))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
  }
}
