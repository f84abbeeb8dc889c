package dev.vertxmesh;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.service.artifact.Build;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls from a node without data, while everybody who was to answer is silent and then goes. */
@Tag("slow")
class MeshClientTest {

  private static final Duration LONG = Duration.ofMinutes(10);
  private static final RollOptions V2 = new RollOptions().type("V2");

  private final AtomicInteger rolls = new AtomicInteger();
  private TestCluster cluster;
  private Vertx first;
  private Vertx second;
  private Mesh mesh;

  @BeforeEach
  void open() {
    cluster = TestCluster.of(2, 1);
    first = cluster.node(0);
    second = cluster.node(1);
    mesh = Mesh.create(cluster.node(2));
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  @DisplayName(
      "a call fails as soon as its receiver leaves, and all calls fail when the last host leaves")
  void outages() {
    Future<Void> asked = silentController("scores", second);
    Future<Void> other = silentController("others", first);
    Future<Void> read = silentAt(second, Addresses.host("beta"));
    await(Registry.of(second).hosts().claim(host(second)));
    await(Registry.of(second).procs().put(proc()));
    ActorMesh scores = await(mesh.findActors("scores"));
    ActorMesh others = await(mesh.findActors("others"));
    Future<MeshState> stop = scores.stop("enough", LONG);
    Future<MeshState> otherStop = others.stop("enough", LONG);
    Future<List<String>> log = mesh.logs("p0").tail(LogStream.OUT, 1);
    await(asked);
    await(other);
    await(read);

    cluster.close(second);
    assertThatThrownBy(() -> await(stop))
        .isInstanceOf(MeshException.class)
        .hasMessageStartingWith("mesh 'scores', stop: its node left the cluster");
    assertThatThrownBy(() -> await(log))
        .isInstanceOf(MeshException.class)
        .hasMessage("the log of proc 'p0', host beta: its node left the cluster");
    assertThat(otherStop.isComplete()).isFalse();

    Future<Void> askedProc = silentAt(first, Addresses.proc("p0"));
    Future<ValueMesh<Answer>> ask = others.ask("?", LONG);
    await(askedProc);
    cluster.close(first);
    assertThatThrownBy(() -> await(otherStop))
        .isInstanceOf(MeshException.class)
        .hasMessageStartingWith("no host is left in the cluster");
    assertThatThrownBy(() -> await(ask))
        .isInstanceOf(MeshException.class)
        .hasMessageStartingWith("no host is left in the cluster");
    assertThatThrownBy(() -> await(others.state()))
        .isInstanceOf(MeshException.class)
        .hasMessageStartingWith("no host is left in the cluster");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("a handle follows a roll or a rollback that the next controller has")
  void storedRollIsNotRepeated(boolean back) {
    Future<MeshState> rolled = rollUntilFailover(back ? new RollOptions().back() : V2, 2);

    assertThat(await(rolled).desired().orElseThrow().version()).isEqualTo(2);
    assertThat(rolls).hasValue(1);
  }

  @Test
  void rollThatWasLostWithItsControllerIsSentAgain() {
    Future<MeshState> rolled = rollUntilFailover(V2, 1);

    assertThat(await(rolled).desired().orElseThrow().version()).isEqualTo(3);
    assertThat(rolls).hasValue(2);
  }

  @Test
  @DisplayName("a refusal of the next controller does not hide that a stop may have been stored")
  void lostAttemptIsReported() {
    Future<Void> asked = silentController("scores", second, Optional.of(0L));
    Future<?> stop = await(mesh.findActors("scores")).stop("enough", LONG);
    await(asked);
    Promise<Void> repeated = Promise.promise();
    await(Registry.of(first).meshes().put(record("scores", first, Optional.of(1L))));
    await(
        ActionConsumer.at(first, Addresses.controller("scores"))
            .on(
                Action.STOP,
                StopMesh.class,
                request -> {
                  repeated.tryComplete();
                  throw ErrorCode.noQuorum("no quorum. Nothing has changed");
                })
            .open());

    cluster.close(second);

    assertThatThrownBy(() -> await(stop)).hasMessageContaining("its node left the cluster");
    assertThat(repeated.future().succeeded()).isTrue();
  }

  /** The first controller leaves without an answer, and the next one has the given version. */
  private Future<MeshState> rollUntilFailover(RollOptions change, int stored) {
    controller(second, 0, 1, Promise.<MeshState>promise().future());
    Future<MeshState> rolled = await(mesh.findActors("scores")).roll(change);
    Awaitility.await().until(() -> rolls.get() == 1);
    controller(first, 1, stored, Future.succeededFuture(state(3)));
    cluster.close(second);
    return rolled;
  }

  private void controller(Vertx node, long takeovers, int version, Future<MeshState> rolled) {
    await(Registry.of(node).meshes().put(record("scores", node, Optional.of(takeovers))));
    await(
        ActionConsumer.at(node, Addresses.controller("scores"))
            .on(Action.GET_STATE, MeshQuery.class, any -> Future.succeededFuture(state(version)))
            .on(
                Action.ROLL,
                RollMesh.class,
                roll -> {
                  rolls.incrementAndGet();
                  return rolled;
                })
            .open());
  }

  private static MeshState state(int version) {
    return Json.readLenient(
        MeshState.class,
        """
        {"mesh": "scores", "kind": "actors", "epoch": 1, "extent": "actors=1", "status": "running",
         "subscribers": 0, "stalls": 0,
         "desired": {"generation": %1$s, "version": %1$s, "ranks": 1, "ready": 1, "updated": 1}}
        """
            .formatted(version));
  }

  private static Future<Void> silentController(String name, Vertx node) {
    return silentController(name, node, Optional.empty());
  }

  private static Future<Void> silentController(String name, Vertx node, Optional<Long> takeovers) {
    await(Registry.of(node).meshes().put(record(name, node, takeovers)));
    return silentAt(node, Addresses.controller(name));
  }

  /** Listens, and never answers; completed once something has come. */
  private static Future<Void> silentAt(Vertx node, String address) {
    Promise<Void> heard = Promise.promise();
    await(node.eventBus().consumer(address, message -> heard.tryComplete()).completion());
    return heard.future();
  }

  private static MeshRecord record(String name, Vertx node, Optional<Long> takeovers) {
    return new MeshRecord(
        name,
        MeshKind.ACTORS,
        1,
        nodeOf(node),
        "",
        Extent.unity(),
        "workers",
        List.of("p0"),
        1,
        "X",
        "running",
        Instant.now(),
        takeovers,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static HostRecord host(Vertx node) {
    return new HostRecord(
        "beta",
        nodeOf(node),
        "mesh.host.beta",
        1,
        Instant.now(),
        "a machine",
        64,
        Build.version(),
        List.of());
  }

  private static ProcRecord proc() {
    return new ProcRecord(
        "p0", "workers", 0, 1, "beta", "", Addresses.proc("p0"), 1, Instant.now());
  }

  private static String nodeOf(Vertx node) {
    return Registry.of(node).membership().localNode();
  }
}
