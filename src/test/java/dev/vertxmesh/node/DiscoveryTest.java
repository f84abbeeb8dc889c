package dev.vertxmesh.node;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.arbiter.KubernetesArbiter;
import dev.vertxmesh.http.MeshRouter;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.security.KeyFile;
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
