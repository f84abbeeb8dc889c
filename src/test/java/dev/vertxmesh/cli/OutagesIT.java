package dev.vertxmesh.cli;

import static dev.vertxmesh.real.RealCluster.GENEROUS;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.real.ClassArchive;
import dev.vertxmesh.real.Lan;
import dev.vertxmesh.real.RealCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A standalone service during power losses and network partitions. */
final class OutagesIT {

  private static final Duration LEASE = Duration.ofSeconds(12);

  /** Outlasts a failover, a stop and a deployment, so that the replica still runs after them. */
  private static final Duration LONG_LEASE = Duration.ofSeconds(30);

  private static final int HAZELCAST_PORT = 5701;
  private static final int SERVICE_PORT = 8080;
  private static final Pattern VOTERS = Pattern.compile("of the voter list: (.*)");
  private static final Pattern RUNNING = Pattern.compile("(?m)^\\d +running +\\d+ +\\w +(\\d+)");
  private static final String SOURCE =
      """
      import java.nio.channels.FileChannel;
      import java.nio.file.*;

      public class Shop {
        static FileChannel lock;

        public static void main(String[] arguments) throws Exception {
          String answer = System.getenv("WORD") + " " + ProcessHandle.current().pid();
          if (System.getenv("LOCK") != null) {
            Path file = Path.of(System.getenv("LOCK"));
            lock = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (lock.tryLock() == null) {
              Files.writeString(file.resolveSibling("twice"), answer);
            }
          }
          var server = com.sun.net.httpserver.HttpServer.create(new java.net.InetSocketAddress(8080), 0);
          server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, answer.length());
            exchange.getResponseBody().write(answer.getBytes());
            exchange.close();
          });
          server.start();
        }
      }
      """;

  private final List<Host> hosts = new ArrayList<>();

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  private Lan lan;
  private String jar;

  @BeforeEach
  void build() throws IOException {
    assumeTrue(Lan.isPermitted() && Lan.hasFirewall(), "needs root, and the commands ip and nft");
    lan = Lan.of(3);
    Path classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    Files.writeString(
        Files.createDirectory(classes.resolve("META-INF")).resolve("MANIFEST.MF"),
        "Manifest-Version: 1.0\nMain-Class: Shop\n");
    jar = UserJar.pack(classes, folder.resolve("shop.jar")).toString();
  }

  @AfterEach
  void killAll() {
    cluster.killAll();
    if (lan != null) {
      lan.close();
    }
  }

  @Test
  void aHostWithoutQuorumKeepsAndRestartsItsReplica() throws IOException {
    Host a = up("a", LEASE).awaitUp();
    Host b = up("b", LEASE).awaitUp();
    awaitVoters(a, b);
    a.mesh("deploy", jar, "--replicas=2", "--env=WORD=first");
    ProcessHandle replica = b.replica("first");

    a.machine.unplug();
    a.kill();

    assertKeepServing(List.of(b), List.of(replica));

    replica.destroyForcibly();
    eventually(() -> assertThat(b.replica("first")).isNotEqualTo(replica));
    assertThat(b.replicas()).hasSize(1);
  }

  @Test
  @Tag("full")
  void replicasKeepServingWhileTheHazelcastPortIsBlocked() throws IOException {
    Host a = up("a", LEASE).awaitUp();
    Host b = up("b", LEASE);
    Host c = up("c", LEASE);
    awaitVoters(a, b, c);
    a.mesh("deploy", jar, "--replicas=3", "--env=WORD=first");
    List<ProcessHandle> replicas = replicasOfAll("first");

    hosts.forEach(host -> host.machine.blockPort(HAZELCAST_PORT));
    assertKeepServing(hosts, replicas);

    // Host c returns last, when its replica has a replacement.
    a.machine.unblock();
    b.machine.unblock();
    eventually(() -> assertThat(hosts).flatMap(Host::replicas).hasSizeGreaterThan(3));
    c.machine.unblock();

    eventually(() -> assertThat(hosts).allMatch(Host::hasQuorum));
    for (Host host : hosts) {
      eventually(() -> assertWhole(host.mesh("describe", "shop")));
    }
  }

  @Test
  @Tag("full")
  void aStopReachesAnIsolatedHostWhenThePartitionHeals() throws IOException {
    Host a = up("a", LEASE).awaitUp();
    Host b = up("b", LEASE);
    Host c = up("c", LEASE);
    awaitVoters(a, b, c);
    a.mesh("deploy", jar, "--replicas=3", "--env=WORD=first");
    List<ProcessHandle> replicas = replicasOfAll("first");

    cutOff(a);
    awaitVoters(b, c);

    assertThat(b.mesh(1, "stop", "shop"))
        .contains("host a has not confirmed the stop")
        .containsOnlyOnce("has not confirmed");
    assertThat(List.of(b, c)).flatMap(Host::replicas).isEmpty();
    assertThat(a.replica("first")).isEqualTo(replicas.get(0));

    a.machine.unblock();

    eventually(() -> assertThat(hosts).flatMap(Host::replicas).isEmpty());
    awaitVoters(a, b, c);
    assertThat(a.mesh("services")).doesNotContain("shop");
    assertThat(hosts).flatMap(Host::replicas).isEmpty();
  }

  @Test
  @Tag("full")
  void aStopFirstServiceThatIsStoppedAndDeployedInAPartitionRunsOnce() throws IOException {
    String lock = "--env=LOCK=" + folder.resolve("lock");
    Host a = up("a", LONG_LEASE).awaitUp();
    a.mesh("deploy", jar, "--update-order=stop-first", lock, "--env=WORD=first");
    Host b = up("b", LONG_LEASE);
    Host c = up("c", LONG_LEASE);
    awaitVoters(a, b, c);
    ProcessHandle first = a.replica("first");

    cutOff(a);
    awaitVoters(b, c);
    b.mesh(1, "stop", "shop");
    b.mesh("deploy", jar, "--update-order=stop-first", lock, "--env=WORD=second");

    assertThat(folder.resolve("twice")).as("the mark of a replica beside another").doesNotExist();
    assertThat(first.isAlive()).isFalse();
    assertThat(List.of(b, c))
        .filteredOn(host -> !host.replicas().isEmpty())
        .singleElement()
        .satisfies(host -> host.replica("second"));
  }

  /** Three replicas run, and no process exists beside them. */
  private void assertWhole(String description) {
    List<Long> running =
        RUNNING.matcher(description).results().map(row -> Long.valueOf(row.group(1))).toList();
    assertThat(description).startsWith("shop: 3 replicas running");
    assertThat(hosts)
        .flatMap(Host::replicas)
        .map(ProcessHandle::pid)
        .as(description)
        .hasSize(3)
        .containsExactlyInAnyOrderElementsOf(running);
  }

  /** These processes answer every request for two leases after their hosts have lost quorum. */
  private static void assertKeepServing(List<Host> asked, List<ProcessHandle> replicas) {
    eventually(() -> assertThat(asked).noneMatch(Host::hasQuorum));
    long end = System.nanoTime() + LEASE.multipliedBy(2).toNanos();
    await()
        .atMost(GENEROUS)
        .until(
            () -> {
              assertThat(asked).map(host -> host.replica("first")).isEqualTo(replicas);
              return System.nanoTime() - end > 0;
            });
  }

  private List<ProcessHandle> replicasOfAll(String word) {
    return hosts.stream().map(host -> host.replica(word)).toList();
  }

  private void cutOff(Host host) {
    hosts.stream()
        .filter(other -> !other.equals(host))
        .forEach(other -> host.machine.block(other.machine.address(), "drop"));
  }

  private static void awaitVoters(Host... voters) {
    List<String> names = Stream.of(voters).map(host -> host.name).toList();
    for (Host host : voters) {
      host.awaitUp();
      eventually(
          () -> assertThat(host.voters()).as(host::log).containsExactlyInAnyOrderElementsOf(names));
    }
  }

  private Host up(String name, Duration lease) throws IOException {
    Host host = new Host(name, lan.machine(hosts.size()), lease);
    hosts.add(host);
    return host;
  }

  /** A host on a machine of its own, whose commands reach no other host's socket. */
  private final class Host {

    private final String name;
    private final Lan.Machine machine;
    private final Path directory;
    private final MeshProcess process;

    Host(String name, Lan.Machine machine, Duration lease) throws IOException {
      this.name = name;
      this.machine = machine;
      this.directory = Files.createDirectory(folder.resolve(name));
      String members =
          IntStream.range(0, 3)
              .mapToObj(index -> lan.machine(index).address() + ":" + HAZELCAST_PORT)
              .collect(Collectors.joining(","));
      this.process =
          cluster.start(
              launcher(),
              name,
              "mesh.cluster.port=" + HAZELCAST_PORT,
              "mesh.cluster.members=" + members,
              "mesh.cluster.config=" + RealCluster.quickConfiguration("lan.xml", 8, directory),
              "mesh.cluster.interface=" + machine.address(),
              "mesh.cluster.insecure=true",
              "mesh.host.jar-limit=1MB",
              "mesh.quorum.timeout=8s",
              "mesh.quorum.initial-hosts=1",
              "mesh.orphan-timeout=" + lease.toSeconds() + "s",
              "mesh.supervision.poll-frequency=2s",
              "mesh.registry.reconcile-interval=2s",
              "mesh.host.spawn-ready-timeout=100s",
              "mesh.proc.spawn-max-idle=100s",
              "mesh.host.directory=" + directory.resolve("host"));
    }

    Host awaitUp() {
      process.awaitUp();
      return this;
    }

    String log() {
      return process.answers() + process.remarks();
    }

    boolean hasQuorum() {
      String log = log();
      return log.lastIndexOf(name + " has quorum") > log.lastIndexOf(name + " has lost quorum");
    }

    /** The voter list that this host has logged last. */
    List<String> voters() {
      return VOTERS
          .matcher(log())
          .results()
          .map(list -> List.of(list.group(1).split(", ")))
          .reduce(List.of(), (earlier, later) -> later);
    }

    List<ProcessHandle> replicas() {
      return process
          .handle()
          .children()
          .filter(child -> child.info().commandLine().orElse("").contains("shop.jar"))
          .toList();
    }

    /** Sends a request to this machine, and returns the process that answers with {@code word}. */
    ProcessHandle replica(String word) {
      int limit = (int) GENEROUS.toMillis();
      try (Socket socket = new Socket()) {
        socket.connect(new InetSocketAddress(machine.address(), SERVICE_PORT), limit);
        socket.setSoTimeout(limit);
        socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
        String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(answer).containsPattern("\n" + word + " \\d+$");
        long pid = Long.parseLong(answer.substring(answer.lastIndexOf(' ') + 1));
        return ProcessHandle.of(pid).orElseThrow();
      } catch (IOException failure) {
        throw new AssertionError("no replica answers on " + name + ":\n" + log(), failure);
      }
    }

    /** Returns all that a command on this machine prints, which must succeed. */
    String mesh(String... arguments) {
      return mesh(0, arguments);
    }

    String mesh(int exitCode, String... arguments) {
      try (MeshProcess command = cluster.launch(launcher(), arguments)) {
        assertThat(command.exitCode())
            .as(() -> command.answers() + command.remarks() + log())
            .isEqualTo(exitCode);
        return command.answers() + command.remarks();
      }
    }

    void kill() {
      cluster.kill(process);
    }

    private List<String> launcher() {
      String options = ClassArchive.launcherOptions() + " -Djava.io.tmpdir=" + directory;
      return machine.command(List.of("env", "JAVA_TOOL_OPTIONS=" + options, LocalCluster.LAUNCHER));
    }
  }
}
