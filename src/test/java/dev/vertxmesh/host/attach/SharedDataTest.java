package dev.vertxmesh.host.attach;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.config.MapConfig;
import com.hazelcast.config.NearCacheConfig;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.map.IMap;
import com.hazelcast.partition.PartitionService;
import dev.vertxmesh.host.attach.AttachedNodes.Attachment;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.ProcMain;
import dev.vertxmesh.protocol.LogLines;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.ClusterSerializable;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import java.io.Serializable;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("clustered maps, counters and locks of a proc, served by its host")
@Tag("slow")
class SharedDataTest {

  private static TestCluster cluster;
  private static Vertx host;
  private static Vertx member;

  private final AttachedNodes nodes = new AttachedNodes(host);
  private final Map<Vertx, Attachment> procs = new HashMap<>();
  private final Vertx proc = attach(text -> text);
  private final String name = UUID.randomUUID().toString();

  private record Score(int points) implements Serializable {}

  /** Hazelcast has no other format for it than Compact. */
  public record Point(int x) {}

  /** Counts how often any node of this JVM deserializes it. */
  public static final class Counted implements ClusterSerializable {
    private static final AtomicInteger READS = new AtomicInteger();

    @Override
    public void writeToBuffer(Buffer buffer) {}

    @Override
    public int readFromBuffer(int position, Buffer buffer) {
      READS.incrementAndGet();
      return position;
    }
  }

  @BeforeAll
  static void startCluster() {
    cluster = TestCluster.of(2);
    host = cluster.node(0);
    member = cluster.node(1);
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @AfterEach
  void stopProcs() {
    procs.keySet().forEach(vertx -> await(vertx.close()));
    await(nodes.close());
    Awaitility.await().until(() -> members() == 2);
  }

  private Vertx attach(UnaryOperator<String> fromHost) {
    Map<String, String> settings =
        Map.of("mesh.cluster.name", cluster.name(), "mesh.cluster.interface", "127.0.0.1");
    ProcMain.Node manager = TestCluster.procNode(Settings.of(SettingsLayer.commandLine(settings)));
    Attachment attachment = nodes.attach("p", text -> manager.onHostMessage(fromHost.apply(text)));
    Vertx vertx = await(manager.join(attachment::onRequest));
    procs.put(vertx, attachment);
    return vertx;
  }

  private static int members() {
    return Registry.hazelcast(host).getCluster().getMembers().size();
  }

  private AsyncMap<Object, Object> map(Vertx node) {
    return await(node.sharedData().getClusterWideMap(name));
  }

  private Future<Lock> lock(Vertx node) {
    return node.sharedData().getLockWithTimeout(name, Long.MAX_VALUE);
  }

  private void assertExcluded(Vertx node) {
    assertThatThrownBy(() -> await(node.sharedData().getLockWithTimeout(name, 0)))
        .hasMessage("Timed out waiting to get lock " + name);
  }

  @Test
  @DisplayName("each future reports exceptions to its caller's context, and times out on it")
  void futuresHaveTheCallersContext() {
    AsyncMap<Object, Object> map = map(proc);
    Counter counter = await(proc.sharedData().getCounter(name));
    List<Supplier<Future<?>>> calls =
        List.of(
            () -> map.get("key"),
            () -> map.put("key", 1),
            () -> map.put("key", 1, 60_000),
            () -> map.put("not serializable", new ArrayList<>(List.of(Thread.currentThread()))),
            () -> map.putIfAbsent("key", 1),
            () -> map.replace("key", 2),
            () -> map.replaceIfPresent("key", 2, 3),
            () -> map.removeIfPresent("key", 2),
            () -> map.remove("key"),
            map::keys,
            map::values,
            map::entries,
            map::size,
            map::clear,
            counter::get,
            counter::getAndIncrement,
            () -> counter.compareAndSet(1, 2),
            () -> proc.sharedData().getAsyncMap(name),
            () -> proc.sharedData().getCounter(name),
            () -> lock(proc).onSuccess(Lock::release));
    VertxInternal vertx = (VertxInternal) proc;
    for (Context caller : List.of(vertx.createEventLoopContext(), vertx.createWorkerContext())) {
      calls.forEach(call -> assertBelongsTo(caller, call));
    }
  }

  private static void assertBelongsTo(Context caller, Supplier<Future<?>> call) {
    Promise<Context> afterTimeout = Promise.promise();
    Promise<Throwable> reported = Promise.promise();
    caller.exceptionHandler(reported::tryComplete);
    caller.runOnContext(
        turn -> {
          Future<?> result = call.get();
          result
              .timeout(1, TimeUnit.NANOSECONDS)
              .onComplete(done -> afterTimeout.complete(Vertx.currentContext()));
          result.onComplete(
              done -> {
                throw new IllegalStateException("planted");
              });
        });
    assertThat(await(afterTimeout.future())).isSameAs(caller);
    assertThat(await(reported.future())).hasMessage("planted");
  }

  @Test
  @DisplayName("a Serializable class that the filter refuses is named, with the remedy")
  void refusedClass() {
    AsyncMap<Object, Object> ours = map(proc);
    await(ours.put("cart", new javax.naming.NamingException()));
    assertThatThrownBy(() -> await(ours.get("cart")))
        .hasMessageContainingAll(
            "<class>javax.naming.NamingException</class>",
            "java-serialization-filter",
            "JsonObject");
  }

  @Test
  @DisplayName("a proc and a member read each other's keys and values, and the proc does not join")
  void types() {
    AsyncMap<Object, Object> ours = map(proc);
    AsyncMap<Object, Object> theirs = map(member);
    List<Object> objects =
        List.of(
            "",
            "größe",
            1,
            1L,
            1.5,
            true,
            'c',
            new byte[] {1},
            BigDecimal.TEN,
            JsonObject.of("a", 1),
            JsonArray.of(1),
            Buffer.buffer(new byte[300_000]),
            new Score(3),
            Instant.EPOCH);
    for (Object object : objects) {
      await(ours.put(object, object));
      assertThat(await(theirs.remove(object))).isEqualTo(object);
      await(theirs.put(object, object));
      assertThat(await(ours.get(object))).isEqualTo(object);
    }
    assertThat(members()).isEqualTo(2);
  }

  @Test
  @DisplayName("random map operations give the same results on a proc as on a member")
  void sameResults() {
    AsyncMap<Object, Object> ours = map(proc);
    AsyncMap<Object, Object> reference =
        await(member.sharedData().getAsyncMap(name + "-reference"));
    Random random = new Random(1);
    for (int step = 0; step < 300; step++) {
      int key = random.nextInt(6);
      JsonObject value = JsonObject.of("value", random.nextInt(2));
      List<Function<AsyncMap<Object, Object>, Future<?>>> operations =
          List.of(
              map -> map.get(key),
              map -> map.put(key, value),
              map -> map.putIfAbsent(key, value),
              map -> map.remove(key),
              map -> map.removeIfPresent(key, value),
              map -> map.replace(key, value),
              map -> map.replaceIfPresent(key, value, "replaced"));
      Function<AsyncMap<Object, Object>, Future<?>> next =
          operations.get(random.nextInt(operations.size()));
      Object result = await(next.apply(ours));
      assertThat(result).as("step %s", step).isEqualTo(await(next.apply(reference)));
    }
  }

  @Test
  @DisplayName("a burst of writes keeps its order, and listings have every entry once")
  void burst() {
    AsyncMap<Object, Object> map = map(proc);
    Map<Object, Object> expected = new HashMap<>();
    List<Future<Void>> writes = new ArrayList<>();
    for (int value = 0; value < 1500; value++) {
      expected.put("key" + value / 3, value);
      writes.add(map.put("key" + value / 3, value));
    }
    await(Future.all(writes));
    assertThat(await(map.size())).isEqualTo(500);
    assertThat(await(map.entries())).isEqualTo(expected);
    assertThat(await(map.keys())).isEqualTo(expected.keySet());
    assertThat(await(map.values())).containsExactlyInAnyOrderElementsOf(expected.values());
    await(map.clear());
    assertThat(await(map.entries())).isEmpty();
  }

  @Test
  @DisplayName("operations on one key keep their order while its partition moves to a new member")
  void migration() {
    AsyncMap<Object, Object> map = map(proc);
    PartitionService partitions = Registry.hazelcast(host).getPartitionService();
    CompletableFuture<Vertx> joined = CompletableFuture.supplyAsync(cluster::addData);
    try {
      do {
        List<Future<Object>> reads = new ArrayList<>();
        for (int key = 0; key < 300; key++) {
          map.put(key, "first");
          map.put(key, "second");
          reads.add(map.get(key));
          map.remove(key);
        }
        assertThat(await(Future.all(reads)).list()).containsOnly("second");
      } while (!joined.isDone() || !partitions.isClusterSafe());
    } finally {
      cluster.close(joined.join());
    }
  }

  @Test
  @DisplayName("entries get their time to live")
  void timeToLive() {
    await(map(proc).put("a", 1, 600_000));
    await(map(proc).putIfAbsent("b", 1, 900_000));
    await(map(proc).put("c", 1));
    IMap<String, Integer> stored = Registry.hazelcast(member).getMap(name);
    assertThat(Stream.of("a", "b", "c").map(key -> stored.getEntryView(key).getTtl()))
        .containsExactly(600_000L, 900_000L, Long.MAX_VALUE);
  }

  @Test
  @DisplayName("only the proc deserializes, and it applies the cluster's class filter")
  void deserialization() {
    AsyncMap<Object, Object> map = map(proc);
    await(map.put(new Counted(), new Counted()));
    assertThat(await(map.get(new Counted()))).isInstanceOf(Counted.class);
    assertThat(await(map.entries())).hasSize(1);
    assertThat(Counted.READS).hasValue(3);

    await(map.put("unlisted", URI.create("a:b")));
    assertThatThrownBy(() -> await(map.get("unlisted"))).hasMessageContaining("java.net.URI");
  }

  @Test
  @DisplayName("results arrive on the caller's context")
  void callersContext() {
    Context caller = Contexts.detached(proc);
    List<Supplier<Future<?>>> calls =
        List.of(
            () -> proc.sharedData().getAsyncMap(name).compose(map -> map.get("a")),
            () -> proc.sharedData().getCounter(name).compose(Counter::get),
            () -> lock(proc));
    for (Supplier<Future<?>> call : calls) {
      Future<Context> seen =
          Contexts.on(caller, () -> call.get().map(result -> Vertx.currentContext()));
      assertThat(await(seen)).isSameAs(caller);
    }
  }

  @Test
  @DisplayName("a counter is shared with members")
  void counter() {
    Counter ours = await(proc.sharedData().getCounter(name));
    Counter theirs = await(member.sharedData().getCounter(name));
    assertThat(await(ours.get())).isZero();
    assertThat(await(ours.incrementAndGet())).isEqualTo(1);
    assertThat(await(theirs.addAndGet(10))).isEqualTo(11);
    assertThat(await(ours.getAndIncrement())).isEqualTo(11);
    assertThat(await(ours.getAndAdd(5))).isEqualTo(12);
    assertThat(await(ours.decrementAndGet())).isEqualTo(16);
    assertThat(await(ours.compareAndSet(15, 0))).isFalse();
    assertThat(await(ours.compareAndSet(16, Long.MAX_VALUE))).isTrue();
    assertThat(await(theirs.get())).isEqualTo(Long.MAX_VALUE);
    assertThat(members()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "a held lock is not granted again: not in its proc, another proc, its host or a member")
  void exclusion() {
    Lock first = await(lock(proc));
    IntStream.range(0, 45).forEach(attempt -> assertExcluded(proc));
    List.of(attach(text -> text), host, member).forEach(this::assertExcluded);
    assertThatThrownBy(() -> await(proc.sharedData().getLockWithTimeout(name, 50)))
        .hasMessageContaining("Timed out");

    first.release();
    Lock second = await(lock(member));
    first.release();
    assertExcluded(proc);
    second.release();
    await(lock(proc));
    assertThat(members()).isEqualTo(2);
  }

  @Test
  @DisplayName("a lock is granted in turn to more waiters than the host has threads")
  void contention() {
    AsyncMap<String, Integer> map = await(proc.sharedData().getAsyncMap(name));
    await(map.put("sum", 0));
    Supplier<Future<Void>> increment = () -> map.get("sum").compose(sum -> map.put("sum", sum + 1));
    await(
        Future.all(
            Stream.generate(() -> proc.sharedData().withLock(name, 60_000, increment))
                .limit(100)
                .toList()));
    assertThat(await(map.get("sum"))).isEqualTo(100);
  }

  @Test
  @DisplayName("a cluster merge reports the locks that a proc has lost")
  void lostInAMerge() {
    Lock held = await(lock(proc));
    try (LogLines log = LogLines.ofLogger("dev.vertxmesh.host.attach.ProcLocks")) {
      ((HazelcastInstanceProxy) Registry.hazelcast(host))
          .getOriginal()
          .getLifecycleService()
          .fireLifecycleEvent(LifecycleState.MERGED);

      Awaitility.await()
          .until(() -> log.lines().toString().contains("has lost the clustered locks [" + name));
    }
    held.release();
  }

  @Test
  @DisplayName("the locks that a dead proc held or awaited are released")
  void deadProc() {
    await(lock(proc));
    Future<Lock> awaited = lock(proc);
    assertExcluded(proc);
    assertThat(awaited.isComplete()).isFalse();
    procs.get(proc).detach();
    await(member.sharedData().getLockWithTimeout(name, 30_000)).release();
  }

  @Test
  @DisplayName("the locks that an undeployed verticle held or awaited are released")
  void undeployedVerticle() {
    Deployable holder = context -> lock(proc).onSuccess(held -> lock(proc));
    String deployment = await(proc.deployVerticle(holder));
    System.gc();
    assertExcluded(proc);
    await(proc.undeploy(deployment));
    await(proc.sharedData().getLockWithTimeout(name, 30_000)).release();
  }

  @Test
  @DisplayName("a proc becomes a lite member for the Compact format and for a near cache")
  void liteMember() {
    Registry.hazelcast(member).getMap(name).set("theirs", new Point(1));
    assertThat(await(map(proc).get("theirs"))).isEqualTo(new Point(1));
    assertThat(members()).isEqualTo(3);

    Registry.hazelcast(host)
        .getConfig()
        .addMapConfig(new MapConfig("cached").setNearCacheConfig(new NearCacheConfig()));
    Promise<AsyncMap<String, String>> cached = Promise.promise();
    ((VertxInternal) proc).clusterManager().getAsyncMap("cached", cached);
    assertThat(await(cached.future())).isNotInstanceOf(AttachedMap.class);
  }
}
