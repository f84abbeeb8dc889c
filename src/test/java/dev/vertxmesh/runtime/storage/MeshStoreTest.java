package dev.vertxmesh.runtime.storage;

import static dev.vertxmesh.node.TestCluster.await;
import static dev.vertxmesh.runtime.storage.Samples.controller;
import static dev.vertxmesh.runtime.storage.Samples.listing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.ControllerStore.Fenced;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three stores on a real registry and real files; the test decides which of them are up. */
@Tag("slow")
class MeshStoreTest {

  private static final String CONTROLLERS = "mesh.controllers";
  private static final String LISTINGS = "mesh.meshes";

  private static TestCluster cluster;

  private final Map<Integer, String> deployments = new ConcurrentHashMap<>();
  private final Map<Integer, TwoOfThree> quorums = new ConcurrentHashMap<>();
  private final String name = "mesh-" + UUID.randomUUID();

  @TempDir Path directory;

  @BeforeAll
  static void startCluster() {
    cluster = TestCluster.of(3);
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @BeforeEach
  void startAll() {
    start(0, 1, 2);
    await(registry(0).meshes().put(listing(name)));
  }

  @AfterEach
  void stopAll() {
    List.copyOf(deployments.keySet()).forEach(this::stop);
    loseRegistry();
  }

  @Test
  void majorityRestoresTheHighestGeneration() {
    put(1);
    awaitOnDisk(2, 1);
    stop(2);
    put(2);
    stopAll();

    start(2);
    assertThat(await(registry(2).meshes().get(name))).isEmpty();
    start(1);

    assertThat(await(registry(2).meshes().get(name))).contains(listing(name));
    assertThat(await(registry(2).controllers().get(name))).contains(controller(name, true, 2));
    awaitOnDisk(2, 2);
  }

  @Test
  void oldDiskDoesNotReviveStoppedMesh() {
    put(1);
    awaitOnDisk(2, 1);
    stop(2);
    await(registry(0).controllers().remove(controller(name, true, 1), List.of()));
    stopAll();

    start(1, 2);

    awaitOnDisk(2, Long.MAX_VALUE);
    assertThat(await(registry(2).meshes().get(name))).isEmpty();
    assertThat(catchThrowable(() -> put(2, controller(name, true, 9))))
        .hasMessageContaining("was stopped");
  }

  @Test
  void hostWithoutVotersCopiesNothingToItsDisk() {
    await(quorums.get(2).cutOff());
    await(registry(0).controllerMap().put(controller(name, true, 1)));
    awaitOnDisk(0, 1);

    await(quorums.get(2).cutOff());
    stop(2);

    assertThat(state(0).resolve("meshes/" + name + ".json")).exists();
    assertThat(state(2).resolve("meshes/" + name + ".json")).doesNotExist();
  }

  @Test
  void writeNeedsTheDisksOfMajority() throws IOException {
    breakDisk(0);
    put(1);
    breakDisk(1);

    assertThatThrownBy(() -> put(2))
        .hasMessageContainingAll(
            "1 of 2 required hosts", "host-0 cannot write", state(1).toString());
    ControllerRecord restart = controller(name, true, 3);
    assertThat(await(registry(0).controllers().put(listing(name), restart, Durability.MEMORY)))
        .isTrue();

    Files.delete(state(1));
    put(4);
    awaitOnDisk(1, 4);
  }

  @Test
  void minorityCannotWrite() {
    stop(1);
    stop(2);
    assertThatThrownBy(() -> put(1)).hasMessageContaining("no quorum");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void damagedFileIsRestoredFromOtherHosts() throws IOException {
    put(1);
    awaitOnDisk(2, 1);
    stopAll();
    Path file = Files.writeString(state(2).resolve("meshes/" + name + ".json"), "{");

    start(2, 0, 1);

    awaitOnDisk(2, 1);
    assertThat(file.getParent()).isDirectoryContaining("glob:**.damaged-*");
  }

  @Test
  void answerToAClaimHasTheOtherMeshesWhoseFilesMayBeDamaged() {
    put(1);
    awaitOnDisk(1, 1);
    String other = name + "-other";
    StoredMesh claimed =
        StoredMesh.of(listing(other), controller(other, false, 1))
            .with(Optional.of(new StoredMesh.Claim(1, node(0))));
    Replication.Read read =
        new Replication.Read(Map.of(), Optional.of(claimed), Durability.MEMORY, Optional.empty());

    Round.Answer answer =
        await(
            new EventBusClient(cluster.node(0))
                .ask(
                    Addresses.store(node(1)),
                    Action.SYNC_MESHES,
                    read,
                    Round.Answer.class,
                    Duration.ofMinutes(1)));

    assertThat(answer.meshes()).extracting(StoredMesh::name).contains(name);
  }

  @Test
  void lastHostRepairsTheRegistry() {
    ControllerRecord resident = controller(name, false, 1);
    put(0, resident);
    awaitReplica(2, 1);
    stop(0);
    stop(1);
    // A repair ends with the listing. Once that is back, none that has found the record is running.
    evict(LISTINGS);
    awaitListing();

    loseRegistry();

    awaitListing();
    assertThat(await(registry(2).controllerMap().get(name))).contains(resident);
    assertThat(directory).isEmptyDirectory();
  }

  /** A loss in the middle of a repair leaves this state. */
  @Test
  void lastHostRestoresTheRecordOfAListedMesh() {
    ControllerRecord resident = controller(name, false, 1);
    put(0, resident);
    awaitReplica(2, 1);
    stop(0);
    stop(1);

    evict(CONTROLLERS);

    Awaitility.await()
        .untilAsserted(
            () -> assertThat(await(registry(2).controllerMap().get(name))).contains(resident));
  }

  @Test
  void staleRecordsRestoredByAMergeAreRemoved() {
    ControllerRecord resident = controller(name, false, 1);
    put(0, resident);
    await(registry(0).controllerMap().remove(resident));
    awaitReplica(1, Long.MAX_VALUE);

    await(registry(2).controllerMap().put(resident));
    await(registry(2).meshes().put(listing(name)));

    assertThat(await(registry(1).controllers().get(name))).isEmpty();
    Awaitility.await().until(() -> await(registry(1).meshes().get(name)).isEmpty());
    Awaitility.await().until(() -> await(registry(1).controllerMap().get(name)).isEmpty());
  }

  /** A spawn under that name retires the controller only if it finds the entry. */
  @Test
  void deletedMeshStaysListedWhileItsControllerAnswers() {
    put(1);
    await(registry(0).controllers().remove(controller(name, true, 1), List.of()));
    Awaitility.await().until(() -> await(registry(1).meshes().get(name)).isEmpty());
    AtomicInteger stops = new AtomicInteger();
    ActionConsumer ended =
        ActionConsumer.at(cluster.node(0), Addresses.controller(name))
            .on(
                Action.STOP,
                StopMesh.class,
                stop -> {
                  stops.incrementAndGet();
                  return Future.succeededFuture();
                });
    await(ended.open());

    await(registry(0).meshes().put(listing(name, node(0))));

    // Each host stops it when it is listed, and again in each repair that finds it.
    Awaitility.await().until(() -> stops.get() > 12);
    assertThat(await(registry(1).meshes().get(name))).isPresent();
    await(ended.close());
    Awaitility.await().until(() -> await(registry(1).meshes().get(name)).isEmpty());
  }

  @Test
  void partitionedHostDoesNotWriteAMeshThatTheOthersHaveDeleted() {
    TwoOfThree view = quorums.get(2);
    await(view.cutOff());
    await(
        new EventBusClient(cluster.node(0))
            .tell(
                Addresses.store(node(0)),
                Action.STORE_MESH,
                StoredMesh.tombstone(controller(name, false, 1)),
                Duration.ofMinutes(1)));

    view.isolated = false;

    assertThatThrownBy(() -> put(2, controller(name, false, 2)))
        .hasMessageContaining("was stopped");
  }

  @Test
  @DisplayName(
      "after fencing, the new controller reads the confirmed state and the old one cannot write")
  void successorReadsWhatWasConfirmedAndItsPredecessorWritesNoMore() {
    put(6);
    stop(2);
    put(7);
    start(2);

    Fenced fenced = await(registry(2).controllers().fence(listing(name)));

    assertThat(fenced).isEqualTo(new Fenced(1, controller(name, true, 7)));
    assertThat(put(0, controller(name, true, 8))).isFalse();
  }

  @Test
  void fenceSurvivesARestartAndEachTermIsGrantedOnce() {
    put(1);
    await(registry(2).controllers().fence(listing(name)));
    stopAll();
    start(0, 1);

    assertThat(put(0, controller(name, true, 2))).isFalse();
    assertThat(await(registry(1).controllers().fence(listing(name))).takeovers()).isEqualTo(2);
  }

  @Test
  void meshMissingFromTheRegistryIsFoundOnAMajorityOfHosts() {
    stop(2);
    put(1);
    stopAll();
    start(2);
    assertThat(await(registry(2).controllers().get(name))).isEmpty();

    Future<Optional<ControllerRecord>> found = registry(2).controllers().find(name);
    start(1);

    assertThat(await(found)).contains(controller(name, true, 1));
    assertThat(await(registry(2).meshes().get(name))).contains(listing(name));
  }

  @Test
  void newEpochDoesNotReplaceAMeshThatHasNotEnded() {
    put(1);
    ControllerRecord old = controller(name, true, 1);
    ControllerRecord rival =
        new ControllerRecord(name, old.epoch() + 1, 0, old.order(), old.state(), 1L);

    assertThatThrownBy(() -> put(1, rival)).hasMessageContaining("is taken");
    assertThat(await(registry(1).controllers().find(name))).contains(old);
  }

  @Test
  void epochsExceedStoredOnesAfterTheClockWasSetBack() throws IOException {
    long tomorrow = Instant.now().plus(Duration.ofDays(1)).toEpochMilli();
    stop(0);
    Samples.files(state(0)).save(StoredMesh.tombstone("early", tomorrow, true), Map.of());
    start(0);
    assertThat(await(registry(1).nextEpoch())).isGreaterThan(tomorrow);
  }

  private void put(long generation) {
    assertThat(put(0, controller(name, true, generation))).isTrue();
  }

  private boolean put(int host, ControllerRecord record) {
    return await(registry(host).controllers().put(listing(name), record, Durability.DISK));
  }

  private void awaitListing() {
    Awaitility.await().until(() -> await(registry(2).meshes().get(name)).isPresent());
  }

  private void awaitOnDisk(int host, long generation) {
    Awaitility.await().until(() -> has(Samples.files(state(host)).load(), generation));
  }

  private void awaitReplica(int host, long generation) {
    Transport transport = new EventBusClient(cluster.node(host));
    Replication.Read nothing =
        new Replication.Read(Map.of(), Optional.empty(), Durability.MEMORY, Optional.empty());
    Supplier<Future<Round.Answer>> read =
        () ->
            transport.ask(
                Addresses.store(node(host)),
                Action.SYNC_MESHES,
                nothing,
                Round.Answer.class,
                Duration.ofMinutes(1));
    Awaitility.await().until(() -> has(await(read.get()).meshes(), generation));
  }

  private boolean has(List<StoredMesh> meshes, long generation) {
    return meshes.stream()
        .anyMatch(mesh -> mesh.name().equals(name) && mesh.revision().generation() == generation);
  }

  /** Puts a file in place of the directory: permissions would not stop root. */
  private void breakDisk(int host) {
    Awaitility.await()
        .ignoreExceptions()
        .until(
            () -> {
              UserDirectory.delete(Files.createDirectories(state(host)));
              return Files.isRegularFile(Files.createFile(state(host)));
            });
  }

  /** Like the loss of a partition, an eviction reports no removal. */
  private void loseRegistry() {
    evict(CONTROLLERS);
    evict(LISTINGS);
  }

  private void evict(String map) {
    Registry.hazelcast(cluster.node(0)).getMap(map).evict(name);
  }

  private void start(int... hosts) {
    for (int host : hosts) {
      Vertx vertx = cluster.node(host);
      deployments.put(host, "starting");
      quorums.put(host, new TwoOfThree());
      deployments.put(
          host,
          await(
              vertx.deployVerticle(
                  new StoreVerticle(
                      vertx, settings(), "host-" + host, quorums.get(host), new NoJars()))));
    }
  }

  private void stop(int host) {
    await(cluster.node(host).undeploy(deployments.remove(host)));
  }

  private Settings settings() {
    return Settings.of(
        SettingsLayer.commandLine(
            Map.of(
                "mesh.host.state-directory",
                directory.toString(),
                "mesh.registry.reconcile-interval",
                "500ms")));
  }

  private Path state(int host) {
    return StateDirectory.of(settings(), cluster.name(), "host-" + host);
  }

  private static Registry registry(int host) {
    return Registry.of(cluster.node(host));
  }

  private static String node(int host) {
    return registry(host).membership().localNode();
  }

  private static final class NoJars implements JarCache {
    @Override
    public Future<Path> obtain(String jar, Path backup) {
      return Future.failedFuture("no host has " + jar);
    }

    @Override
    public void retain(Set<String> jars) {}
  }

  private final class TwoOfThree implements Quorum {
    private volatile boolean isolated;
    private volatile Supplier<Future<?>> announcement;

    /** Completes once the store has been told. */
    Future<?> cutOff() {
      isolated = true;
      return announcement.get();
    }

    @Override
    public boolean holds() {
      return !isolated && deployments.size() >= 2;
    }

    @Override
    public String reason() {
      return "hosts are down";
    }

    @Override
    public List<String> voters() {
      return isolated ? List.of() : deployments.keySet().stream().map(MeshStoreTest::node).toList();
    }

    @Override
    public Optional<String> roster() {
      return Optional.of("two of three");
    }

    @Override
    public boolean isDead(String node) {
      return false;
    }

    @Override
    public Optional<Duration> fencedFor(String node) {
      return Optional.empty();
    }

    @Override
    public Future<?> review() {
      return Future.succeededFuture();
    }

    @Override
    public Registration watch(Runnable listener) {
      Context context = Vertx.currentContext();
      announcement =
          () ->
              Future.future(
                  told ->
                      context.runOnContext(
                          turn -> {
                            listener.run();
                            told.complete();
                          }));
      return () -> {};
    }
  }
}
