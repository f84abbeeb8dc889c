package dev.vertxmesh.node;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.arbiter.KubernetesArbiter;
import dev.vertxmesh.http.MeshRouter;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.client.WebClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members on random ports of loopback, which only their arbiter can bring together. */
@Tag("slow")
class DiscoveryTest {

  private final Arbiter arbiter = Arbiter.alone();
  private final String application = "shop-" + UUID.randomUUID();
  private final List<Vertx> nodes = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    nodes.forEach(node -> await(node.close()));
  }

  private ClusterOptions options() {
    return new ClusterOptions().arbiter(application, arbiter).ephemeralPort().eventLoopPoolSize(2);
  }

  private Future<Vertx> start(ClusterOptions options) {
    return ClusteredVertx.start(options).onSuccess(nodes::add);
  }

  private static Future<ActorMesh> billing(Vertx vertx, String answer) {
    return Mesh.create(vertx)
        .singleton(
            "billing",
            () ->
                context ->
                    vertx
                        .eventBus()
                        .localConsumer(MeshContext.of(context).inbox(), ask -> ask.reply(answer))
                        .completion());
  }

  @Test
  void startsTogetherBesideAFrozenListenerAndGivesTheMeshItsArbiter() throws IOException {
    try (ServerSocket frozen = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      AddressBook.Entry stale =
          new AddressBook.Entry("x", "127.0.0.1:" + frozen.getLocalPort(), application, false, 0);
      AddressBook.Entry unusable = new AddressBook.Entry("y", "[:", application, false, 0);
      await(
          arbiter
              .open(application + "\taddresses")
              .compareAndSet(Optional.empty(), AddressBook.format(List.of(stale, unusable))));
      int port = FreePorts.one();
      VertxOptions own = new VertxOptions();
      own.getEventBusOptions().setPort(port);

      Future<Vertx> first = start(options().vertx(own));
      Vertx second = await(start(options()));

      assertThat(ClusteredVertx.memberAddresses(await(first))).isNotEmpty();
      assertThat(ClusteredVertx.memberAddresses(second)).hasSize(2);
      assertThat(ClusteredVertx.clusterName(second)).isEqualTo(application);
      assertThat(ClusterManagers.of(first.result()).getNodeInfo().port()).isEqualTo(port);
      assertThat(own.getEventBusOptions().getHost()).as("the caller's options").isNull();
      assertThat(await(await(billing(second, "second")).ask(0, "who?"))).isEqualTo("second");
      assertThat(await(arbiter.open(application).read())).isPresent();
    }
  }

  @Test
  void jvmWithOtherKeysStartsApartAndIsShownOnThePage(@TempDir Path directory) throws IOException {
    Vertx first = await(start(options().keys(KeyFile.generate(directory.resolve("first.p12")))));
    Vertx other = await(start(options().keys(KeyFile.generate(directory.resolve("other.p12")))));
    Router router = Router.router(first);
    router.route("/*").subRouter(MeshRouter.create(Mesh.create(first), RoutingContext::next));
    int port =
        await(first.createHttpServer().requestHandler(router).listen(0, "127.0.0.1")).actualPort();
    WebClient client = WebClient.create(first);

    assertThat(ClusteredVertx.memberAddresses(other)).hasSize(1);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> {
              JsonObject page =
                  await(client.get(port, "127.0.0.1", "/api/v1/application").send())
                      .bodyAsJsonObject();
              assertThat(page.getJsonArray("jvms").encode())
                  .contains("\"network\"", ClusteredVertx.memberAddresses(other).get(0), "keys");
            });
  }

  private Vertx startFrontEnd(int backEndPort) {
    ClusterOptions options = new ClusterOptions().clusterName(application).ephemeralPort();
    return await(start(options.eventLoopPoolSize(2).members(List.of("127.0.0.1:" + backEndPort))));
  }

  private static List<String> members(Vertx node) {
    return ClusteredVertx.memberAddresses(node);
  }

  private static Future<Void> readiness(Vertx node) {
    return Future.future(Mesh.create(node).localReadiness());
  }

  /** Runs the search for other clusters, which is otherwise due every few seconds. */
  private static void search(Vertx node) {
    HazelcastInstanceProxy member = (HazelcastInstanceProxy) Registry.hazelcast(node);
    member.getOriginal().node.getJoiner().searchForOtherClusters();
  }

  private static void assertStayApart(Vertx... masters) {
    List<Integer> sizes = Stream.of(masters).map(master -> members(master).size()).toList();
    Awaitility.await()
        .during(Duration.ofSeconds(2))
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .untilAsserted(
            () -> {
              Stream.of(masters).forEach(DiscoveryTest::search);
              assertThat(masters).extracting(master -> members(master).size()).isEqualTo(sizes);
            });
  }

  @Test
  void jvmOfACopiedStoreNeitherJoinsNorMerges() {
    Vertx production = await(start(options()));
    Arbiter copy = Arbiter.alone();
    String record = application + "\taddresses";
    String dump = await(arbiter.open(record).read()).orElseThrow().text();
    await(copy.open(record).compareAndSet(Optional.empty(), dump));

    Vertx staging = await(start(options().arbiter(application, copy)));
    Vertx more = await(start(options().arbiter(application, copy)));

    assertThat(members(more)).isEqualTo(members(staging)).hasSize(2);
    assertThat(members(production)).hasSize(1);
    assertStayApart(production, staging);
  }

  @Test
  @Tag("full")
  void frontEndThatLeadsItsClusterKeepsOutTheNextOwnerOfAPort() {
    int port = FreePorts.one();
    Vertx front = startFrontEnd(port);
    Vertx leaving = await(start(options().port(port).members(members(front))));
    await(start(options()));
    assertThat(members(front)).hasSize(3);
    await(leaving.close());
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> members(front).size() == 2);

    Vertx staging = await(start(options().arbiter(application, Arbiter.alone()).port(port)));

    assertThat(members(staging)).hasSize(1);
    assertStayApart(front, staging);
  }

  @Test
  @Tag("full")
  void frontEndWithoutItsBackEndFollowsOnlyTheAddressThatItLists() {
    int listed = FreePorts.one();
    int unlisted = FreePorts.one();
    List<Vertx> backEnd =
        List.of(await(start(options().port(listed))), await(start(options().port(unlisted))));
    Vertx front = startFrontEnd(listed);
    assertThat(members(front)).hasSize(3);
    backEnd.forEach(node -> await(node.close()));
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> members(front).size() == 1);

    Vertx master = await(start(options().port(unlisted)));
    assertStayApart(front, master);
    assertThat(members(front)).hasSize(1);

    await(start(options().port(listed)));
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> members(front).size() == 3);
  }

  @Test
  @Tag("full")
  void frontEndThatHasStartedFirstMerges() {
    int port = FreePorts.one();
    Vertx front = startFrontEnd(port);
    Vertx back = await(start(options().port(port)));

    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> members(front).size() == 2 && members(back).size() == 2);
  }

  @Test
  @Tag("full")
  void jvmWithOtherKeysIsNotReadyWhetherItCallsOrServes(@TempDir Path directory)
      throws IOException {
    Vertx old = await(start(options().keys(KeyFile.generate(directory.resolve("old.p12")))));
    await(await(billing(old, "old")).running());
    Vertx next = await(start(options().keys(KeyFile.generate(directory.resolve("next.p12")))));

    assertThatThrownBy(() -> await(readiness(next))).hasMessageContaining(members(old).get(0));
    await(billing(next, "next"));
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> await(readiness(next)))
                    .hasMessageContaining("has never joined"));

    await(old.close());
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .untilAsserted(() -> await(readiness(next)));
  }

  @Test
  void liteFrontEndIsAnsweredAfterItsWholeBackEndHasRestarted() {
    Vertx back = await(start(options()));
    await(billing(back, "first"));
    Vertx front = await(start(options().lite(true)));
    assertThat(await(await(Mesh.create(front).findActors("billing")).ask(0, "who?")))
        .isEqualTo("first");

    await(back.close());
    await(await(billing(await(start(options())), "second")).running());

    assertThat(await(await(Mesh.create(front).findActors("billing")).ask(0, "who?")))
        .isEqualTo("second");
  }

  @Test
  void misconfigurationFailsTheStartInsteadOfWaiting() {
    await(
        arbiter
            .open(application + "\taddresses")
            .compareAndSet(Optional.empty(), "{\"format\":2}"));

    assertThatThrownBy(() -> await(start(options())))
        .isInstanceOf(ArbiterConfigurationException.class);
    assertThatThrownBy(() -> new ClusterOptions().arbiter("a\tb", new KubernetesArbiter()))
        .hasMessageContaining("control character");
  }
}
