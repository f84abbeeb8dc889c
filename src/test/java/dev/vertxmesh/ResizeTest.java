package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.testing.TestMesh;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@DisplayName("actors that cache values by key while their mesh is scaled")
class ResizeTest {

  private static final int KEYS = 30;
  private static final Map<String, Integer> DATABASE = new ConcurrentHashMap<>();

  /** The sizes of which rank 0 was notified. */
  private static final List<Integer> SIZES = new CopyOnWriteArrayList<>();

  /** The handler of rank 0 waits for this, and throws if it fails. */
  private static volatile CompletableFuture<Void> handlerResult;

  private static TestMesh test;
  private static ProcMesh pool;

  /** Counts the messages of each key, through a cache. */
  public static final class Counter extends VerticleBase {
    private final Map<String, Integer> cache = new HashMap<>();
    private MeshContext mesh;

    @Override
    public Future<?> start() {
      mesh = MeshContext.of(context).onResize(this::onResize);
      return vertx.eventBus().localConsumer(mesh.inbox(), this::add).completion();
    }

    private void onResize(Extent extent) {
      cache.clear();
      if (mesh.rank() == 0) {
        SIZES.add(extent.ranks());
        handlerResult.join();
      }
    }

    private void add(Message<String> message) {
      String key = message.body();
      int count = cache.getOrDefault(key, DATABASE.getOrDefault(key, 0)) + 1;
      cache.put(key, count);
      DATABASE.put(key, count);
      message.reply(count);
    }
  }

  /** Answers with its fencing token. */
  public static final class Fenced extends VerticleBase {
    @Override
    public Future<?> start() {
      MeshContext mesh = MeshContext.of(context);
      return vertx
          .eventBus()
          .localConsumer(mesh.inbox(), ask -> ask.reply(mesh.fencingToken()))
          .completion();
    }
  }

  @BeforeAll
  static void start() {
    test = new TestMesh(new MeshOptions(JsonObject.of("mesh.notice.timeout", "20s")));
    pool = test.procs("pool");
  }

  @AfterAll
  static void close() {
    test.close();
  }

  @BeforeEach
  void reset() {
    DATABASE.clear();
    SIZES.clear();
    handlerResult = CompletableFuture.completedFuture(null);
  }

  private static ActorMesh spawn(String name, Threading threading) {
    return test.await(
        pool.spawn(
            ActorSpec.of(name, Counter.class)
                .perProc(Extent.of("actors", 2))
                .threading(threading)));
  }

  @Test
  @DisplayName("no addition is lost when keys move to another rank and back")
  void thereAndBack() {
    ActorMesh counters = spawn("counters", Threading.EVENT_LOOP);
    for (int size : List.of(2, 3, 2)) {
      test.await(counters.resize(size, "test"));
      for (int key = 0; key < KEYS; key++) {
        test.await(counters.askKey("key-" + key, "key-" + key, Integer.class));
      }
    }
    assertThat(DATABASE.values()).hasSize(KEYS).containsOnly(3);
    assertThat(SIZES).containsExactly(3, 2);
  }

  @Test
  @DisplayName("senders keep the old extent until the handlers have returned")
  void handlersComeFirst() {
    ActorMesh counters = spawn("slow", Threading.WORKER);
    for (int size : List.of(3, 2)) {
      int before = counters.ranks();
      handlerResult = new CompletableFuture<>();
      Future<?> resized = counters.resize(size, "test");
      await().until(() -> SIZES.contains(size));
      test.await(counters.ask(1, "key"));
      int meanwhile = test.await(test.mesh().findActors("slow")).ranks();
      handlerResult.complete(null);
      test.await(resized);
      assertThat(meanwhile).isEqualTo(before);
      assertThat(counters.ranks()).isEqualTo(size);
    }
  }

  @Test
  @DisplayName("a handler that throws fails its actor, and the scaling continues")
  void handlerThrows() {
    ActorMesh counters = spawn("throwing", Threading.EVENT_LOOP);
    handlerResult = CompletableFuture.failedFuture(new IllegalStateException("planted"));
    test.await(counters.resize(3, "test"));
    assertThat(test.await(counters.ask("key")))
        .extracting(Answer::succeeded)
        .containsExactly(false, true, true);
  }

  @Test
  void noKeyMeetsALowerToken() {
    ActorMesh fenced =
        test.await(
            pool.spawn(ActorSpec.of("fenced", Fenced.class).perProc(Extent.of("actors", 4))));
    Map<String, Long> tokens = new HashMap<>();
    for (int size : List.of(4, 5, 4, 6, 7, 2)) {
      test.await(fenced.resize(size, "test"));
      for (int number = 0; number < 100; number++) {
        String key = "key-" + number;
        long token = test.await(fenced.askKey(key, "token", Long.class));
        assertThat(token)
            .as("%s of %s", key, size)
            .isGreaterThanOrEqualTo(tokens.getOrDefault(key, 0L));
        tokens.put(key, token);
      }
    }
  }
}
