package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The options of {@code Mesh.perKey}. */
@Tag("slow")
@Timeout(60)
class KeyOptionsTest {

  private final Vertx vertx = Vertx.vertx();
  private final Map<String, JsonObject> table =
      new ConcurrentHashMap<>(Map.of("a", new JsonObject(), "b", new JsonObject()));
  private final Queue<String> ledger = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Void> unblocked = new CompletableFuture<>();
  private volatile Supplier<Future<Map<String, JsonObject>>> reader =
      () -> Future.succeededFuture(table);
  private Mesh mesh = Mesh.create(vertx);

  /** Answers with its thread and its configuration. */
  private final class Port extends VerticleBase {

    private final String key;

    Port(String key) {
      this.key = key;
    }

    @Override
    public Future<?> start() {
      if (config().containsKey("broken")) {
        return Future.failedFuture("no such port");
      }
      if (config().containsKey("blocks")) {
        this.vertx.executeBlocking(unblocked::join);
      }
      ledger.add("start " + key);
      return this.vertx
          .eventBus()
          .localConsumer(
              MeshContext.of(context).inbox(),
              message -> {
                if ("boom".equals(message.body())) {
                  throw new IllegalStateException("boom");
                }
                message.reply(key + " " + Thread.currentThread().getName() + " " + config());
              })
          .completion();
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(ledger.add("stop " + key));
    }
  }

  @AfterEach
  void close() {
    unblocked.complete(null);
    vertx.close().await();
  }

  private void useArbiter() {
    mesh =
        Mesh.create(
            vertx, new MeshOptions().arbiter(Arbiter.alone()).stopTimeout(Duration.ofSeconds(1)));
  }

  private KeyedMesh ports(KeyOptions options) {
    KeyedMesh ports = mesh.perKey("ports", () -> reader.get(), options, Port::new).await();
    ports.running().await();
    ledger.clear();
    return ports;
  }

  private static String ask(KeyedMesh ports, String key) {
    return ports.ask(key, "who?", String.class).await();
  }

  @Test
  void localKeysNeedNoClusterAndFollowTheTable() {
    KeyedMesh ports = ports(new KeyOptions().local());
    table.remove("a");
    table.put("b", JsonObject.of("speed", 9600));
    table.put("c", new JsonObject());
    table.put("d", JsonObject.of("broken", true));

    ports.refresh().await();

    assertThat(ports.name()).isEqualTo("ports");
    assertThat(ledger).containsExactlyInAnyOrder("stop a", "stop b", "start b", "start c");
    assertThat(ask(ports, "b")).startsWith("b ").contains("9600");
    assertThatThrownBy(() -> ask(ports, "a")).hasMessageContaining("has no key");
    await()
        .untilAsserted(
            () ->
                assertThat(ports.states().await().get("d").cause())
                    .get()
                    .asString()
                    .contains("no such port"));
    Future.future(mesh.readiness()).await();
    Future.future(mesh.localReadiness()).await();

    table.put("d", new JsonObject());
    ports.refresh().await();

    assertThat(ask(ports, "d")).startsWith("d ");
  }

  @Test
  void localKeyRestartsAfterAFailureAndOnRequest() {
    KeyedMesh ports = ports(new KeyOptions().local());

    assertThatThrownBy(() -> ports.ask("a", "boom", String.class).await())
        .hasMessageContaining("boom");
    assertThat(ask(ports, "a")).startsWith("a ");
    ports.restart("b").await();

    assertThat(ledger).containsExactly("stop a", "start a", "stop b", "start b");
  }

  @Test
  void localKeysCanBeStoppedDeclaredAgainAndWithdrawn() {
    KeyedMesh ports = ports(new KeyOptions().local());
    ports.stop("maintenance").await();
    table.put("c", new JsonObject());
    ports.refresh().await();
    assertThat(ledger).containsExactlyInAnyOrder("stop a", "stop b");
    assertThatThrownBy(() -> ask(ports, "a")).hasMessageContaining("maintenance");

    ports.resume().await();
    assertThat(ask(ports, "c")).startsWith("c ");
    assertThat(ask(ports(new KeyOptions().local()), "a")).startsWith("a ");
    ports.stop("again").await();
    KeyedMesh again = ports(new KeyOptions().local());
    assertThat(ask(again, "a")).startsWith("a ");

    mesh.withdraw("ports").await();
    assertThat(ledger).containsExactlyInAnyOrder("stop a", "stop b", "stop c");
    assertThatThrownBy(() -> again.refresh().await()).hasMessageContaining("withdrawn");
  }

  @Test
  void localKeysAreNotReadyBeforeTheirFirstRead() {
    reader = () -> Future.failedFuture("it is down");
    KeyedMesh ports =
        mesh.perKey("ports", () -> reader.get(), new KeyOptions().local(), Port::new).await();
    assertThatThrownBy(() -> ports.refresh().await()).hasMessageContaining("it is down");
    assertThatThrownBy(() -> Future.future(mesh.readiness()).await())
        .hasMessageContaining("not been read");

    reader = () -> Future.succeededFuture(table);
    ports.refresh().await();

    assertThat(ask(ports, "a")).startsWith("a ");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void optionsReachTheVerticles(boolean local) {
    useArbiter();
    table.put("b", JsonObject.of("speed", 300));
    KeyOptions options =
        new KeyOptions()
            .onEscape(EscapeAction.ISOLATE)
            .interval(Duration.ofMillis(100))
            .deployment(
                new DeploymentOptions()
                    .setThreadingModel(ThreadingModel.WORKER)
                    .setWorkerPoolName("serial")
                    .setConfig(JsonObject.of("speed", 9600)));
    KeyedMesh ports = ports(local ? options.local() : options);

    assertThatThrownBy(() -> ports.ask("a", "boom", String.class).await())
        .hasMessageContaining("boom");
    assertThat(ask(ports, "a")).contains("serial", ":9600");
    assertThat(ask(ports, "b")).contains(":300");
    table.put("c", new JsonObject());

    await().atMost(Duration.ofSeconds(8)).until(() -> !ledger.isEmpty());
    assertThat(ledger).containsExactly("start c");
  }

  @Test
  void invalidOptionsFailTheCall() {
    Map.of(
            "interval", new KeyOptions().interval(Duration.ZERO),
            "inbox", new KeyOptions().inbox(0),
            "restart", new KeyOptions().restart(null),
            "poll", new KeyOptions().poll(Duration.ofSeconds(-1)),
            "maxWorkerExecuteTime", new KeyOptions().maxWorkerExecuteTime(Duration.ZERO),
            "deployment", new KeyOptions().deployment(new DeploymentOptions().setInstances(2)))
        .forEach(
            (option, options) ->
                assertThatThrownBy(() -> ports(options.local()))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("the option " + option));
    assertThat(mesh.list().await()).isEmpty();
  }

  @Test
  void stuckKeyIsNamedAndHoldsUpNoOtherEdit() {
    useArbiter();
    table.put("a", JsonObject.of("blocks", true));
    KeyedMesh ports = ports(new KeyOptions());
    table.remove("a");
    ports.refresh();
    await()
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> Future.future(mesh.liveness()).await())
                    .hasMessageContaining("ports[a] still runs"));

    table.put("c", new JsonObject());
    ports.refresh().await();

    assertThat(ask(ports, "c")).startsWith("c ");
  }
}
