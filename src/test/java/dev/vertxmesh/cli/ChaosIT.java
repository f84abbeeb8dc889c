package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ten minutes of random commands, deployments, crashes and restarts of all three real hosts.
 * Commands overlap with each other and with the crashes, and may fail. Afterwards every rank must
 * answer without any repair, and the service must have the last confirmed version or a later one.
 */
@Tag("endurance")
@Timeout(1_800)
final class ChaosIT {

  private static final Logger LOG = LoggerFactory.getLogger(ChaosIT.class);
  private static final Duration LENGTH = Duration.ofMinutes(Long.getLong("chaos.minutes", 10));
  private static final Duration RECOVERY = Duration.ofMinutes(5);
  private static final List<String> NAMES = List.of("alpha", "beta", "gamma");
  private static final String SHOP =
      """
      public class Shop extends io.vertx.core.VerticleBase {
        @Override
        public io.vertx.core.Future<?> start() {
          String answer = System.getenv("SECRET") + " " + config().getInteger("version");
          return vertx
              .createHttpServer()
              .requestHandler(request -> request.response().end(answer))
              .listen(config().getInteger("port"), "127.0.0.1");
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster(NAMES.toArray(String[]::new));
  private final Path folder = cluster.folder();
  private final Map<String, MeshProcess> hosts = new TreeMap<>();
  private final List<MeshProcess> commands = new ArrayList<>();

  /** The deployments after the first, one at a time; that at index 0 has version 1. */
  private final List<MeshProcess> deployments = new ArrayList<>();

  private Path jar;
  private int shopPort;

  /** Every process that a host has started; those of a killed host are no longer its children. */
  private final Set<ProcessHandle> children = new HashSet<>();

  @BeforeEach
  void startCluster() throws IOException {

    shopPort = FreePorts.one();
    NAMES.forEach(this::startHost);
    String policy = " --restart=on-failure --restarts=100/1m --persistent";
    mesh("spawn procs pool --replicas=3" + policy);
    mesh("spawn actors pi dev.vertxmesh.cli.PiVerticle --on=pool" + policy);
    Path classes = UserJar.compile(folder.resolve("Shop.java"), SHOP, folder.resolve("classes"));
    jar = UserJar.pack(classes, folder.resolve("shop.jar"));
    mesh(deployment(0) + " --verticle=Shop --clustered --replicas=2 --env=SECRET=kept");
  }

  private String deployment(int version) {
    return "deploy " + jar + " --conf=" + JsonObject.of("port", shopPort, "version", version);
  }

  @AfterEach
  void killAll() {
    cluster.killAll();
    children.forEach(ProcessHandle::destroyForcibly);
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3})
  void clusterRecoversFullyFromRandomFaults(long seed) throws InterruptedException {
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
    switch (random.nextInt(14)) {
      case 0, 1 -> killProc(host, choice);
      case 2 -> restartHost(host, true);
      case 3 -> restartHost(host, false);
      case 4 -> send("roll pool");
      case 5 -> send("roll pi --conf={\"round\":" + choice + "}");
      case 6 -> send("scale pi " + (2 + choice % 3));
      case 7 -> send("scale pool " + (3 + choice % 2));
      case 8 -> send(choice % 2 == 0 ? "restart pool" : "restart pi");
      case 9, 10, 11 -> deploy();
      case 12 -> restartAll(host, choice % 2 == 0);
      default -> send(choice % 3 == 0 ? "rebalance" : "drain " + host);
    }
  }

  private void deploy() {
    if (deployments.stream().noneMatch(earlier -> earlier.handle().isAlive())) {
      send(deployment(deployments.size() + 1));
      deployments.add(commands.get(commands.size() - 1));
    }
  }

  /** On one machine, the host that stopped last must start first. A script deploys meanwhile. */
  private void restartAll(String last, boolean gracefully) {
    List<String> others = NAMES.stream().filter(name -> !name.equals(last)).toList();
    others.forEach(name -> stopHost(name, gracefully));
    stopHost(last, gracefully);
    startHost(last);
    deploy();
    others.forEach(this::startHost);
  }

  private void killProc(String host, int choice) {
    List<ProcessHandle> procs = hosts.get(host).handle().children().toList();
    LOG.info("kill one of the {} procs on {}", procs.size(), host);
    if (!procs.isEmpty()) {
      procs.get(choice % procs.size()).destroyForcibly();
    }
  }

  private void restartHost(String name, boolean gracefully) {
    stopHost(name, gracefully);
    startHost(name);
  }

  private void stopHost(String name, boolean gracefully) {
    rememberChildren();
    LOG.info("{} host {}", gracefully ? "terminate" : "kill", name);
    MeshProcess host = hosts.get(name);
    if (gracefully) {
      host.terminate();
    } else {
      host.close();
    }
    host.exitCode();
  }

  private void startHost(String name) {
    hosts.put(name, cluster.up(name));
  }

  private void rememberChildren() {
    hosts.values().forEach(host -> host.handle().descendants().forEach(children::add));
  }

  private void send(String line) {
    LOG.info("mesh {}", line);
    commands.add(cluster.launch(line.split(" ", -1)));
  }

  private String mesh(String line) {
    return cluster.mesh(0, line.split(" ", -1));
  }

  private void assertFullStrength() {
    assertConverged("pi");
    assertThat(assertConverged("shop")).isEqualTo(2);
    int size = assertConverged("pool") + 2;
    assertThat(HttpLoad.once(shopPort, "/")).isIn(allowedAnswers());
    mesh("ask pi tally");
    JsonArray procs = new JsonArray(mesh("procs --json"));
    List<Long> listed = procs.stream().map(proc -> ((JsonObject) proc).getLong("pid")).toList();
    rememberChildren();
    assertThat(children.stream().filter(ProcessHandle::isAlive).map(ProcessHandle::pid))
        .containsExactlyInAnyOrderElementsOf(listed)
        .hasSize(size);
  }

  /** A deployment that failed, or lost its host, may have been stored. */
  private List<String> allowedAnswers() {
    int confirmed =
        IntStream.rangeClosed(1, deployments.size())
            .filter(version -> deployments.get(version - 1).exitCode() == 0)
            .max()
            .orElse(0);
    return IntStream.rangeClosed(confirmed, deployments.size())
        .mapToObj(version -> "200 kept " + version)
        .toList();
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
