package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/**
 * A cluster of real processes: host JVMs and their procs, and clients in this JVM. Closing it ends
 * all of them, and fails if a process is left.
 */
public final class RealCluster implements AutoCloseable {

  /** Within this everything happens, however slow the machine is. */
  public static final Duration GENEROUS = Duration.ofMinutes(2);

  /** How often a wait looks. */
  static final Duration GLANCE = Duration.ofMillis(50);

  /** Within these a JVM starts, however slow the machine is. */
  static final Map<String, String> SLOW_STARTS =
      Map.of("mesh.host.spawn-ready-timeout", "100s", "mesh.proc.spawn-max-idle", "100s");

  private final LocalHosts hosts;
  private final Map<String, String> settings;
  private final List<ClientNode> clients = new ArrayList<>();

  private RealCluster(LocalHosts hosts, Map<String, String> settings) {
    this.hosts = hosts;
    this.settings = settings;
  }

  /**
   * Starts hosts.
   *
   * @param settings of hosts, procs and clients alike: pairs of name and value
   */
  public static RealCluster start(int hostCount, String... settings) {
    Map<String, String> given = new HashMap<>(SLOW_STARTS);
    for (int i = 0; i < settings.length; i += 2) {
      given.put(settings[i], settings[i + 1]);
    }
    LocalHosts hosts = LocalHosts.start(hostCount, given);
    given.put("mesh.cluster.name", hosts.clusterName());
    given.put("mesh.cluster.members", String.join(",", hosts.members()));
    return new RealCluster(hosts, given);
  }

  /**
   * Copies a shipped configuration of clusters to {@code directory}, with shorter times.
   *
   * @param silence after how many seconds a silent member is removed; parts of a cluster merge
   *     three seconds later
   */
  public static Path quickConfiguration(String shipped, int silence, Path directory) {
    Map<String, Integer> seconds =
        Map.of("max.no.heartbeat", silence, "merge.first.run.delay", 3, "merge.next.run.delay", 3);
    try {
      String text = Files.readString(Path.of("cluster-config", shipped));
      for (Map.Entry<String, Integer> entry : seconds.entrySet()) {
        String name = "hazelcast." + entry.getKey() + ".seconds\">";
        assertThat(text).contains(name);
        text = text.replaceAll(Pattern.quote(name) + "[0-9]+<", name + entry.getValue() + "<");
      }
      return Files.writeString(directory.resolve(shipped), text);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** The hosts. */
  LocalHosts hosts() {
    return hosts;
  }

  /** The settings of a client of this cluster. */
  public Map<String, String> settings() {
    return Map.copyOf(settings);
  }

  /** One more client in this JVM. */
  public ClientNode client() {
    ClientNode client = await(ClientNode.join(Settings.of(SettingsLayer.commandLine(settings))));
    clients.add(client);
    return client;
  }

  /** The facade on a client. */
  public Mesh mesh(Vertx vertx) {
    return Mesh.create(vertx, new MeshOptions(new JsonObject(new HashMap<>(settings))));
  }

  /** Until {@code check} succeeds, within a generous time. */
  public static void eventually(ThrowingRunnable check) {
    Awaitility.await().atMost(GENEROUS).pollInterval(GLANCE).untilAsserted(check);
  }

  /** What {@code future} becomes, within a generous time. */
  public static <T> T await(Future<T> future) {
    try {
      return future
          .toCompletionStage()
          .toCompletableFuture()
          .get(GENEROUS.toMillis(), TimeUnit.MILLISECONDS);
    } catch (Exception failure) {
      throw new AssertionError("the future did not succeed: " + failure, failure);
    }
  }

  /** How {@code future} fails, within a generous time. */
  public static Throwable awaitFailure(Future<?> future) {
    return await(
        future.transform(
            done ->
                done.failed()
                    ? Future.succeededFuture(done.cause())
                    : Future.failedFuture("it succeeded with " + done.result())));
  }

  /**
   * Spawns a resident mesh whose controller runs on that host first. A host that found no other in
   * time, on a busy machine, has begun a cluster of its own, and merges into this one.
   */
  static void spawnAt(Vertx vertx, String host, JsonObject order) {
    eventually(() -> assertThat(await(Registry.of(vertx).hosts().get(host))).isPresent());
    String node = await(Registry.of(vertx).hosts().get(host)).map(HostRecord::node).orElseThrow();
    SpawnMesh mesh = Json.read(SpawnMesh.class, order);
    await(
        new EventBusClient(vertx)
            .ask(Addresses.spawn(node), Action.SPAWN_MESH, mesh, MeshState.class, GENEROUS));
  }

  @Override
  public void close() {
    List<ProcessHandle> processes =
        hosts.pids().stream()
            .flatMap(pid -> ProcessHandle.of(pid).stream())
            .flatMap(host -> Stream.concat(Stream.of(host), host.descendants()))
            .toList();
    clients.forEach(client -> await(client.close()));
    hosts.close();
    eventually(() -> assertThat(processes).noneMatch(ProcessHandle::isAlive));
  }
}
