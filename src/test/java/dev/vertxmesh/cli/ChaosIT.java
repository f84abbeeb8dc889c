package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ten minutes of random commands and crashes on three real hosts. Commands overlap with each other
 * and with the crashes, and may fail. Afterwards every rank must answer without any repair.
 */
@Tag("endurance")
@Timeout(1_800)
final class ChaosIT {

  private static final Logger LOG = LoggerFactory.getLogger(ChaosIT.class);
  private static final Duration LENGTH = Duration.ofMinutes(Long.getLong("chaos.minutes", 10));
  private static final Duration RECOVERY = Duration.ofMinutes(5);
  private static final List<String> NAMES = List.of("alpha", "beta", "gamma");

  private final String cluster = "chaos-" + UUID.randomUUID();
  private final Map<String, Integer> ports = new TreeMap<>();
  private final Map<String, MeshProcess> hosts = new TreeMap<>();
  private final List<MeshProcess> commands = new ArrayList<>();

  /** Every process that a host has started; those of a killed host are no longer its children. */
  private final Set<ProcessHandle> children = new HashSet<>();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path folder;

  @BeforeEach
  void startCluster() throws IOException {
    for (String name : NAMES) {
      try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        ports.put(name, socket.getLocalPort());
      }
    }
    NAMES.forEach(this::startHost);
    mesh("spawn procs pool --replicas=3 --restart=on-failure --restarts=100/1m");
    mesh(
        "spawn actors pi dev.vertxmesh.cli.PiVerticle --on=pool --restart=on-failure --restarts=100/1m");
  }

  @AfterEach
  void killAll() {
    rememberChildren();
    Stream.concat(commands.stream(), hosts.values().stream()).forEach(MeshProcess::close);
    children.forEach(ProcessHandle::destroyForcibly);
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3})
  void convergesToFullStrength(long seed) throws InterruptedException {
    Random random = new Random(seed);
    long end = System.nanoTime() + LENGTH.toNanos();
    while (System.nanoTime() - end < 0) {
      disturb(random);
      Thread.sleep(random.nextInt(1_000, 15_000));
    }
    for (MeshProcess command : commands) {
      Awaitility.await().atMost(RECOVERY).until(() -> !command.handle().isAlive());
      LOG.info(
          "exit code {}: {}", command.exitCode(), (command.answers() + command.remarks()).strip());
    }

    Awaitility.await()
        .atMost(RECOVERY)
        .pollInterval(Duration.ofSeconds(3))
        .untilAsserted(this::assertFullStrength);
  }

  private void disturb(Random random) {
    String host = NAMES.get(random.nextInt(NAMES.size()));
    int choice = random.nextInt(1_000);
    rememberChildren();
    switch (random.nextInt(10)) {
      case 0, 1 -> killProc(host, choice);
      case 2 -> restartHost(host, true);
      case 3 -> restartHost(host, false);
      case 4 -> send("roll pool");
      case 5 -> send("roll pi --conf={\"round\":" + choice + "}");
      case 6 -> send("scale pi " + (2 + choice % 3));
      case 7 -> send("scale pool " + (3 + choice % 2));
      case 8 -> send(choice % 2 == 0 ? "restart pool" : "restart pi");
      default -> send(choice % 3 == 0 ? "rebalance" : "drain " + host);
    }
  }

  private void killProc(String host, int choice) {
    List<ProcessHandle> procs = hosts.get(host).handle().children().toList();
    LOG.info("kill one of the {} procs on {}", procs.size(), host);
    if (!procs.isEmpty()) {
      procs.get(choice % procs.size()).destroyForcibly();
    }
  }

  private void restartHost(String name, boolean gracefully) {
    LOG.info("{} host {}", gracefully ? "terminate" : "kill", name);
    MeshProcess host = hosts.get(name);
    if (gracefully) {
      host.terminate();
    } else {
      host.close();
    }
    host.exitCode();
    startHost(name);
  }

  private void startHost(String name) {
    String members =
        ports.values().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    MeshProcess host =
        MeshProcess.start(
            folder,
            "up",
            "--cluster=" + cluster,
            "--host=" + name,
            "--members=" + members,
            "--set=mesh.cluster.port=" + ports.get(name),
            "--set=mesh.admin.enabled=false",
            "--set=mesh.host.directory=" + folder.resolve(name));
    hosts.put(name, host);
    host.awaitAnswer("Ctrl-C");
  }

  private void rememberChildren() {
    hosts.values().forEach(host -> host.handle().descendants().forEach(children::add));
  }

  private void send(String line) {
    LOG.info("mesh {}", line);
    commands.add(start(line));
  }

  private MeshProcess start(String line) {
    return MeshProcess.start(folder, (line + " --cluster=" + cluster).split(" ", -1));
  }

  private String mesh(String line) {
    try (MeshProcess command = start(line)) {
      assertThat(command.exitCode()).as(() -> command.answers() + command.remarks()).isZero();
      return command.answers();
    }
  }

  private void assertFullStrength() {
    assertConverged("pi");
    int size = assertConverged("pool");
    mesh("ask pi tally");
    JsonArray procs = new JsonArray(mesh("procs --json"));
    List<Long> listed = procs.stream().map(proc -> ((JsonObject) proc).getLong("pid")).toList();
    rememberChildren();
    assertThat(children.stream().filter(ProcessHandle::isAlive).map(ProcessHandle::pid))
        .containsExactlyInAnyOrderElementsOf(listed)
        .hasSize(size);
  }

  /** Returns the number of ranks. */
  private int assertConverged(String name) {
    JsonObject state = new JsonObject(mesh("describe " + name + " --json"));
    JsonObject desired = state.getJsonObject("desired");
    int ranks = desired.getInteger("ranks");
    assertThat(ranks).as(state::encode).isGreaterThan(1).isEqualTo(desired.getInteger("ready"));
    assertThat(desired.getJsonArray("waiting")).as(state::encode).isEmpty();
    return ranks;
  }
}
