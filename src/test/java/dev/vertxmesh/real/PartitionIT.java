package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.awaitFailure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.real.RealActors.Diarist;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("network partitions, and the restart of the only host")
class PartitionIT {

  private static final Duration ACTOR_LEASE = Duration.ofSeconds(6);
  private static final Duration PROC_LEASE = Duration.ofSeconds(9);

  /** The cluster notices a cut after 5 to 10 s, and another host goes on with controllers. */
  private static final Duration LONG_LEASE = Duration.ofSeconds(20);

  private static final Duration AT_ONCE = Duration.ofSeconds(3);

  @TempDir private static Path directory;

  @BeforeEach
  void requireNamespaces() {
    assumeTrue(Lan.isPermitted(), "only root can cut networks, and needs the command ip");
  }

  @Test
  @DisplayName(
      "partitioned ranks stop themselves, are reported once, and do not run twice after the merge")
  @Tag("full")
  void splitAndHeal() {
    try (LanCluster cluster = LanCluster.start(2, directory)) {
      Mesh mesh = cluster.mesh();
      Path diary = directory.resolve("diary");
      ReceivedEvents owner = new ReceivedEvents();
      ReceivedEvents subscriber = new ReceivedEvents();
      ProcMesh procs =
          await(
              await(mesh.hosts(2))
                  .spawn(ProcSpec.named("procs").lease(PROC_LEASE).poll(PROC_LEASE.dividedBy(4))));
      ActorMesh actors = await(procs.spawn(diarists("diarists", diary).onFailure(owner)));
      await(actors.subscribe(subscriber));
      cluster.host(1).spawnProcs("theirs", 1, Optional.empty());
      cluster.host(1).spawnActors("their-actors", "theirs", 1, Obedient.class, Optional.empty());
      List<ProcRecord> theirs = ProcessList.of(mesh, "theirs");
      ProcRecord cutOff = ProcessList.of(mesh, "procs").get(1);

      cluster.machine(1).unplug();
      subscriber.await(Kind.FAILED, Ranks.of(1));
      awaitLine(diary, RealActors.STOPPED + 1);
      ProcessList.awaitGone(cutOff.pid());

      cluster.machine(1).plug();
      cluster.awaitDataNodes(2);
      awaitTrue(cluster.registry(), "theirs", "their-actors");

      assertThat(theirs)
          .as("a mesh that was whole on its side")
          .allMatch(proc -> ProcessList.isAlive(proc.pid()));
      ActorMesh theirActors = await(mesh.findActors("their-actors"));
      awaitAnswers(theirActors);
      ReceivedEvents late = new ReceivedEvents();
      await(theirActors.subscribe(late));
      await(theirActors.cast("throw"));
      late.await(Kind.FAILED, Ranks.of(0));

      awaitAnswers(actors.at("hosts", 0));
      ActorMesh again =
          await(
              await(await(mesh.hosts(2)).spawn(ProcSpec.named("again")))
                  .spawn(ActorSpec.of("again-actors", Obedient.class)));
      awaitAnswers(again);

      assertThat(owner.ranks(Kind.FAILED)).isEqualTo(Ranks.of(1));
      assertThat(subscriber.ranks(Kind.FAILED)).isEqualTo(Ranks.of(1));
      assertThat(lines(diary))
          .containsExactlyInAnyOrder(
              RealActors.STARTED + 0, RealActors.STARTED + 1, RealActors.STOPPED + 1);
    }
  }

  @Test
  @DisplayName("partitioned controllers fail over to the other side, and no rank runs twice")
  void controllersCutOff() {
    cutOffControllers(2, 1);
  }

  @Test
  @Tag("endurance")
  @DisplayName("in an even split of four hosts, the side with the oldest host continues")
  void halfCutOff() {
    cutOffControllers(4, 2);
  }

  /** The last of {@code hosts} are cut off together, and controlled all. */
  private static void cutOffControllers(int hosts, int cut) {
    try (LanCluster cluster = LanCluster.start(hosts, directory)) {
      Path diary = directory.resolve("settlers-" + hosts);
      JsonObject procs = new JsonObject().put("mesh", "huts").put("kind", "procs");
      JsonObject actors =
          new JsonObject()
              .put("mesh", "settlers")
              .put("kind", "actors")
              .put("on", "huts")
              .put("type", Diarist.class.getName())
              .put("config", new JsonObject().put(RealActors.DIARY, diary.toString()));
      for (JsonObject order : List.of(procs, actors)) {
        order.put("restart", "on-failure").put("lease-ms", LONG_LEASE.toMillis());
        RealCluster.spawnAt(cluster.vertx(), "host-" + (hosts - 1), order);
      }
      ActorMesh settlers = await(cluster.mesh().findActors("settlers"));

      List<Integer> lost = IntStream.range(hosts - cut, hosts).boxed().toList();
      lost.forEach(host -> cluster.machine(host).strand());
      awaitAnswers(settlers);
      assertReplacedInTurn(diary, hosts, lost, 1);

      lost.forEach(host -> cluster.machine(host).plug());
      cluster.awaitDataNodes(hosts);
      awaitTrue(cluster.registry(), "huts", "settlers");
      awaitAnswers(settlers);
      assertThat(await(settlers.states()).values()).noneMatch(Status::isFailure);

      // The displaced ranks migrate back.
      RealCluster.eventually(
          () -> {
            assertThat(lines(diary)).hasSizeGreaterThanOrEqualTo(hosts + 4 * cut);
            assertThat(await(settlers.states()).values()).containsOnly(Status.RUNNING);
          });
      awaitAnswers(settlers);
      assertReplacedInTurn(diary, hosts, lost, 2);
    }
  }

  /** Only these ranks were replaced, so many times, and each instance stopped before the next. */
  private static void assertReplacedInTurn(
      Path diary, int ranks, List<Integer> replaced, int times) {
    List<String> lines = lines(diary);
    assertThat(lines).hasSize(ranks + 2 * times * replaced.size());
    for (int rank : replaced) {
      assertThat(lines)
          .filteredOn(line -> line.endsWith(" " + rank))
          .containsExactlyElementsOf(
              IntStream.rangeClosed(0, 2 * times)
                  .mapToObj(
                      step -> (step % 2 == 0 ? RealActors.STARTED : RealActors.STOPPED) + rank)
                  .toList());
    }
  }

  @Test
  @DisplayName("the only host dies and returns: calls fail at once, then a client spawns again")
  @Tag("full")
  void onlyHostDiesAndReturns() {
    try (LanCluster cluster = LanCluster.start(1, directory)) {
      Mesh mesh = cluster.mesh();
      ReceivedEvents subscriber = new ReceivedEvents();
      ProcMesh procs = await(await(mesh.hosts(1)).spawn(ProcSpec.named("procs")));
      ActorMesh actors = await(procs.spawn(ActorSpec.of("actors", Obedient.class)));
      await(actors.subscribe(subscriber));
      List<ProcRecord> workers = ProcessList.of(mesh, "procs");

      cluster.host(0).kill();
      subscriber.await(Kind.CLUSTER_LOST);
      assertThat(awaitFailure(mesh.list())).hasMessageContaining("no host is left");
      assertThat(awaitFailure(actors.ask("hello"))).hasMessageContaining("no host is left");
      assertThat(awaitFailure(mesh.hosts(1))).hasMessageContaining("no host is left");
      workers.forEach(proc -> ProcessList.awaitGone(proc.pid()));

      cluster.restart(0);
      cluster.awaitDataNodes(1);
      ReceivedEvents owner = new ReceivedEvents();
      ActorMesh again =
          await(
              spawnAgain(mesh)
                  .spawn(ActorSpec.of("again-actors", Obedient.class).onFailure(owner)));
      awaitAnswers(again);
      ReceivedEvents late = new ReceivedEvents();
      await(again.subscribe(late));
      await(again.cast("throw"));
      late.await(Kind.FAILED, Ranks.of(0));
      owner.await(Kind.FAILED, Ranks.of(0));
      awaitTrue(cluster.registry());
    }
  }

  @Test
  @DisplayName("all hosts restart: a singleton is created again, unless it was stopped")
  @Tag("full")
  void singletonOutlivesAllHosts() {
    try (LanCluster cluster = LanCluster.start(1, directory)) {
      Mesh mesh = cluster.mesh();
      ActorMesh kept =
          await(mesh.singleton(ActorSpec.of("kept", Obedient.class), ProcSpec.named("its-proc")));
      ActorMesh stopped = await(mesh.singleton("stopped", Obedient.class));
      await(stopped.stop("it is no longer needed"));
      List<ProcRecord> before = ProcessList.of(mesh, "its-proc");

      cluster.host(0).kill();
      before.forEach(proc -> ProcessList.awaitGone(proc.pid()));
      cluster.restart(0);

      RealCluster.eventually(
          () ->
              assertThat(
                      await(
                          kept.ask("hello", AT_ONCE)
                              .map(answers -> answers.get(0).succeeded())
                              .otherwise(false)))
                  .isTrue());
      assertThat(await(mesh.list()))
          .map(MeshRecord::name)
          .containsExactlyInAnyOrder("kept", "its-proc");
    }
  }

  @Test
  @DisplayName("after a restart of all hosts, two regain quorum while the third drops all packets")
  @Tag("full")
  void restartBesideASilentMachine() {
    assumeTrue(Lan.hasFirewall(), "needs the command nft");
    try (LanCluster cluster = LanCluster.start(3, directory)) {
      awaitThreeVoters(cluster);
      IntStream.range(0, 3).forEach(host -> cluster.host(host).kill());
      List<Integer> survivors = List.of(0, 1);
      survivors.forEach(host -> cluster.machine(2).block(cluster.machine(host).address(), "drop"));

      survivors.forEach(cluster::restart);

      RealCluster.eventually(
          () ->
              assertThat(survivors)
                  .allMatch(host -> cluster.host(host).text().contains("has quorum")));
    }
  }

  @Test
  @DisplayName("behind a firewall that rejects packets, a singleton ends before it is replaced")
  @Tag("full")
  void rejectingFirewall() {
    assumeTrue(Lan.hasFirewall(), "needs the command nft");
    try (LanCluster cluster = LanCluster.start(3, directory)) {
      awaitThreeVoters(cluster);
      Mesh mesh = cluster.mesh();
      ActorMesh one =
          await(mesh.singleton(ActorSpec.of("one", Obedient.class), ProcSpec.named("its-proc")));
      ProcRecord first = ProcessList.of(mesh, "its-proc").get(0);
      Lan.Machine isolated = cluster.machine(Integer.parseInt(first.host().replace("host-", "")));

      isolated.block("0.0.0.0/0", "reject with tcp reset");
      RealCluster.eventually(
          () ->
              assertThat(await(cluster.registry().procs().list()))
                  .anyMatch(proc -> proc.pid() != first.pid()));

      assertThat(ProcessList.isAlive(first.pid())).isFalse();
      isolated.unblock();
      cluster.awaitDataNodes(3);
      awaitTrue(cluster.registry(), "one", "its-proc");
      awaitAnswers(one);
      assertThat(ProcessList.of(mesh, "its-proc")).hasSize(1);
    }
  }

  @Test
  @DisplayName(
      "if two hosts reach only the third and not each other, one is excluded and all ranks run")
  @Tag("full")
  void halfConnectedHost() {
    assumeTrue(Lan.hasFirewall(), "needs the command nft");
    try (LanCluster cluster = LanCluster.start(3, directory)) {
      awaitThreeVoters(cluster);
      JsonObject procs = JsonObject.of("mesh", "trio-procs", "kind", "procs");
      JsonObject actors =
          JsonObject.of(
              "mesh",
              "trio",
              "kind",
              "actors",
              "on",
              "trio-procs",
              "type",
              Obedient.class.getName());
      for (JsonObject order : List.of(procs, actors)) {
        order.put("restart", "on-failure").put("lease-ms", LONG_LEASE.toMillis());
        RealCluster.spawnAt(cluster.vertx(), "host-1", order);
      }
      ActorMesh trio = await(cluster.mesh().findActors("trio"));

      cluster.machine(2).block(cluster.machine(1).address(), "drop");

      RealCluster.eventually(
          () ->
              assertThat(cluster.host(1).text() + cluster.host(2).text())
                  .contains("does not merge into the cluster", "it cannot reach"));
      awaitAnswers(trio);
      assertThat(cluster.registry().membership().dataAddresses()).hasSize(2);
      cluster.machine(2).unblock();
      cluster.awaitDataNodes(3);
      awaitTrue(cluster.registry(), "trio", "trio-procs");
    }
  }

  private static void awaitThreeVoters(LanCluster cluster) {
    for (int host = 0; host < 3; host++) {
      TestJvm jvm = cluster.host(host);
      RealCluster.eventually(
          () -> assertThat(jvm.text()).containsPattern("voter list: \\S+, \\S+, \\S+"));
    }
  }

  private static ProcMesh spawnAgain(Mesh mesh) {
    return await(await(mesh.hosts(1)).spawn(ProcSpec.named("again")));
  }

  private static ActorSpec diarists(String name, Path diary) {
    return ActorSpec.of(name, Diarist.class)
        .config(new JsonObject().put(RealActors.DIARY, diary.toString()))
        .lease(ACTOR_LEASE)
        .poll(ACTOR_LEASE.dividedBy(4));
  }

  private static void awaitAnswers(ActorMesh actors) {
    Awaitility.await("answers of " + actors)
        .atMost(RealCluster.GENEROUS)
        .untilAsserted(
            () ->
                assertThat(await(actors.ask("hello", AT_ONCE)).values())
                    .allMatch(answer -> answer.succeeded()));
  }

  private static void awaitLine(Path diary, String line) {
    Awaitility.await(line)
        .atMost(RealCluster.GENEROUS)
        .untilAsserted(() -> assertThat(lines(diary)).contains(line));
  }

  private static List<String> lines(Path diary) {
    try {
      return Files.readAllLines(diary);
    } catch (IOException failure) {
      throw new AssertionError(failure);
    }
  }

  /** Nothing stands there that is not so, and these meshes, which run, do. */
  private static void awaitTrue(Registry registry, String... running) {
    Awaitility.await("a registry that is true")
        .atMost(RealCluster.GENEROUS)
        .untilAsserted(() -> assertTrueNow(registry, running));
  }

  private static void assertTrueNow(Registry registry, String... running) {
    Set<String> nodes = await(registry.nodes());
    List<HostRecord> hosts = await(registry.hosts().list());
    List<ProcRecord> procs = await(registry.procs().list());
    List<MeshRecord> meshes = await(registry.meshes().list());
    assertThat(hosts).hasSize(registry.membership().dataAddresses().size());
    assertThat(hosts).allMatch(host -> nodes.contains(host.node()));
    assertThat(procs).hasSize(nodes.size() - hosts.size() - 1);
    assertThat(procs).allMatch(proc -> nodes.contains(proc.node()));
    assertThat(meshes).allMatch(one -> nodes.contains(one.node()));
    assertThat(running).isSubsetOf(meshes.stream().map(MeshRecord::name).toList());
  }
}
