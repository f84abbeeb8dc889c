package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.partition.PartitionService;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * A cluster on a {@link Lan}: a host {@code host-0} and so on, one on each machine, and a client in
 * this JVM. Its configuration is that for several machines, only faster to judge and to merge.
 */
final class LanCluster implements AutoCloseable {

  private static final int PORT = 5701;

  private final Lan lan;
  private final Path directory;
  private final Map<String, String> settings = new HashMap<>();
  private final List<TestJvm> hosts = new ArrayList<>();
  private ClientNode client;

  private LanCluster(Lan lan, Path directory, int count) {
    this.lan = lan;
    this.directory = directory;
    settings.put(
        "mesh.cluster.config", RealCluster.quickConfiguration("lan.xml", 5, directory).toString());
    settings.put("mesh.cluster.name", "lan-" + UUID.randomUUID());
    settings.put("mesh.cluster.keys", makeKeys(directory).toString());
    settings.put(
        "mesh.cluster.members",
        String.join(
            ",",
            IntStream.range(0, count)
                .mapToObj(index -> lan.machine(index).address() + ":" + PORT)
                .toList()));
    settings.put("mesh.quorum.timeout", "6s");
    // Tests let a host with an empty disk form a cluster of its own.
    settings.put("mesh.quorum.initial-hosts", "1");
    settings.put("mesh.spawn.allow", "dev.vertxmesh.");
    settings.put("mesh.registry.reconcile-interval", "2s");
  }

  private static Path makeKeys(Path directory) {
    try {
      return KeyFile.generate(directory.resolve(UUID.randomUUID() + ".p12"));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Starts hosts, one on each of so many machines; their files go to {@code directory}. */
  static LanCluster start(int hosts, Path directory) {
    return start(hosts, 0, directory);
  }

  /** Also makes machines without a host, which follow those of the hosts. */
  static LanCluster start(int hosts, int spareMachines, Path directory) {
    LanCluster cluster = new LanCluster(Lan.of(hosts + spareMachines), directory, hosts);
    try {
      for (int index = 0; index < hosts; index++) {
        cluster.hosts.add(cluster.startHost(index).awaitUp());
      }
      cluster.client = await(ClientNode.join(cluster.settings(cluster.lan.here())));
      cluster.awaitFormed();
      return cluster;
    } catch (RuntimeException | AssertionError failure) {
      cluster.close();
      throw failure;
    }
  }

  /**
   * Waits until every host is registered and votes. On a busy machine, a host may find no other in
   * time and found its own cluster. The registries then merge seconds before the voter lists do.
   */
  private void awaitFormed() {
    String allVoters = "of the voter list: (host-\\d+(, )?){" + hosts.size() + "}";
    RealCluster.eventually(
        () -> {
          assertThat(await(registry().hosts().list())).hasSameSizeAs(hosts);
          hosts.forEach(host -> assertThat(host.text()).containsPattern(allVoters));
        });
  }

  private Settings settings(String address) {
    Map<String, String> own = new HashMap<>(settings);
    own.put("mesh.cluster.interface", address);
    return Settings.of(SettingsLayer.commandLine(own));
  }

  private TestJvm startHost(int index) {
    Map<String, String> own = new HashMap<>(settings);
    own.put("mesh.cluster.interface", lan.machine(index).address());
    own.put("mesh.cluster.port", Integer.toString(PORT));
    own.put("mesh.host.name", "host-" + index);
    own.put("mesh.host.directory", directory.resolve("host-" + index).toString());
    // Linux shares the processors among sessions, and each proc has its own. In the session of the
    // build, a host would miss its short deadlines whenever another test launches many procs.
    return TestJvm.host(directory, own, lan.machine(index).command(List.of("setsid")));
  }

  /** Starts an application that holds cluster data on a spare machine. The caller closes it. */
  TestJvm startApplication(int machine) {
    Map<String, String> own = new HashMap<>(settings);
    own.put("mesh.cluster.interface", lan.machine(machine).address());
    own.put("mesh.cluster.members", lan.machine(0).address() + ":" + PORT);
    return TestJvm.application(directory, own, lan.machine(machine).command(List.of()));
  }

  /** The machine of a host. */
  Lan.Machine machine(int index) {
    return lan.machine(index);
  }

  /** A host. */
  TestJvm host(int index) {
    return hosts.get(index);
  }

  /** Starts a host anew that was killed. */
  void restart(int index) {
    hosts.set(index, startHost(index).awaitUp());
  }

  /** Deletes the voter list of a host that has exited. */
  void deleteVoters(int index) {
    String host = "host-" + index;
    Path state = directory.resolve(Path.of(host, "state", settings.get("mesh.cluster.name"), host));
    try {
      Files.delete(state.resolve("voters.json"));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Joins an application that holds a copy of the registry. The caller closes it. */
  Vertx joinWithData() {
    Vertx application =
        await(
            ClusteredVertx.start(
                new ClusterOptions()
                    .configFile(Path.of(settings.get("mesh.cluster.config")))
                    .clusterName(settings.get("mesh.cluster.name"))
                    .keys(Path.of(settings.get("mesh.cluster.keys")))
                    .members(List.of(settings.get("mesh.cluster.members").split(",")))
                    .networkInterface(lan.here())
                    .ephemeralPort()));
    PartitionService partitions = Registry.hazelcast(application).getPartitionService();
    RealCluster.eventually(() -> assertThat(partitions.isClusterSafe()).isTrue());
    return application;
  }

  Vertx vertx() {
    return client.vertx();
  }

  /** The client's registry. */
  Registry registry() {
    return Registry.of(client.vertx());
  }

  /** The facade on the client. */
  Mesh mesh() {
    return Mesh.create(client.vertx(), new MeshOptions(new JsonObject(new HashMap<>(settings))));
  }

  /** Until the client sees so many hosts in its cluster. */
  void awaitDataNodes(int count) {
    Awaitility.await(count + " hosts in the cluster")
        .atMost(RealCluster.GENEROUS)
        .untilAsserted(() -> assertThat(registry().membership().dataAddresses()).hasSize(count));
  }

  @Override
  public void close() {
    if (client != null) {
      await(client.close());
    }
    hosts.forEach(TestJvm::close);
    lan.close();
    ProcessList.awaitNoneLeft();
  }
}
