package dev.vertxmesh.registry;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.HazelcastJsonValue;
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.map.IMap;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.service.artifact.Build;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RegistryTest {

  private static final Instant START = Instant.parse("2026-01-02T03:04:05.678Z");
  private static TestCluster cluster;
  private static Registry host;
  private static Registry lite;

  @BeforeAll
  static void start() {
    cluster = TestCluster.of(1, 1);
    host = Registry.of(cluster.node(0));
    lite = Registry.of(cluster.node(1));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  static HostRecord host(String name, String node) {
    return new HostRecord(
        name, node, "mesh.host." + name, 42, START, "rack 1", 8, Build.version(), List.of());
  }

  static ProcRecord proc(String id, String node, long incarnation) {
    return new ProcRecord(id, "procs", 0, incarnation, "h", node, "mesh.proc", 43, START);
  }

  static MeshRecord mesh(String name, String node, long epoch) {
    return new MeshRecord(
        name,
        MeshKind.ACTORS,
        epoch,
        node,
        "",
        Extent.of("hosts", 2),
        "p",
        List.of("p0", "p1"),
        4,
        "com.example.Trainer",
        "running",
        START,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  @DisplayName("Every record comes back from another node as it was written")
  void roundTrips() {
    HostRecord aHost = host("round", "n1");
    ProcRecord aProc = proc("round", "n1", 3);
    MeshRecord aMesh = mesh("round", "n1", 9);

    assertThat(await(host.hosts().put(aHost))).isTrue();
    assertThat(await(host.procs().put(aProc))).isTrue();
    assertThat(await(host.meshes().put(aMesh))).isTrue();

    assertThat(await(lite.hosts().get("round"))).contains(aHost);
    assertThat(await(lite.procs().get("round"))).contains(aProc);
    assertThat(await(lite.meshes().get("round"))).contains(aMesh);
    assertThat(await(lite.meshes().list())).contains(aMesh);
    assertThat(await(lite.hosts().get("nobody"))).isEmpty();
  }

  @Test
  @DisplayName("Reading several keys returns only the existing records, in the order of the keys")
  void severalKeys() {
    await(host.procs().put(proc("several-2", "n1", 1)));
    await(host.procs().put(proc("several-1", "n1", 1)));
    await(host.procs().put(proc("several-3", "n1", 1)));

    assertThat(await(lite.procs().get(Set.of("several-2", "several-1", "nobody"))))
        .extracting(ProcRecord::id)
        .containsExactly("several-1", "several-2");
    assertThat(await(lite.procs().get(Set.of()))).isEmpty();
  }

  @Test
  @DisplayName("JSON has kebab-case names and ISO 8601 times, and no nulls")
  void json() {
    assertThat(MemberMap.encode(host("h", "n")).getValue())
        .contains("\"name\":\"h\"", "\"started-at\":\"2026-01-02T03:04:05.678Z\"")
        .doesNotContain("null");
  }

  @Test
  @DisplayName("an invalid entry does not prevent the owner of a name from writing it")
  void foreignEntry() {
    var map = Registry.hazelcast(cluster.node(0)).<String, Object>getMap("mesh.hosts");
    List<Object> foreign =
        List.of(
            "a text",
            new HazelcastJsonValue("{\"name\":\"$(reboot)\"}"),
            InetSocketAddress.createUnresolved("a class that no filter lets in", 1));
    for (Object value : foreign) {
      map.set("taken", value);
      assertThat(await(lite.hosts().claim(host("taken", "n1")))).isTrue();
      map.set("taken", value);
      assertThat(await(lite.hosts().put(host("taken", "n1")))).isTrue();
      assertThat(await(lite.hosts().get("taken"))).contains(host("taken", "n1"));
    }
    assertThat(await(lite.hosts().remove(host("taken", "n1")))).isTrue();
  }

  @Test
  @DisplayName("what a newer version added is ignored, and an unreadable entry hides no other")
  void rollingUpgrade() {
    var map = Registry.hazelcast(cluster.node(0)).<String, Object>getMap("mesh.hosts");
    map.set(
        "newer", new HazelcastJsonValue(Json.toJson(host("newer", "n")).put("colour", 1).encode()));
    map.set("broken", new HazelcastJsonValue("{\"name\":\"broken\",\"started-at\":\"soon\"}"));
    JsonObject nodeless = Json.toJson(host("nodeless", "n"));
    nodeless.remove("node");
    map.set("nodeless", new HazelcastJsonValue(nodeless.encode()));
    map.set("null", new HazelcastJsonValue("null"));
    map.set("text", "no record at all");
    map.set("refused", InetSocketAddress.createUnresolved("a class that no filter lets in", 1));
    try {
      assertThat(await(lite.hosts().list()))
          .extracting(HostRecord::name)
          .contains("newer")
          .doesNotContain("broken", "nodeless", "null", "text");
      assertThat(await(lite.hosts().get("nodeless"))).isEmpty();
      assertThat(await(lite.hosts().get(Set.of("broken", "newer", "nobody"))))
          .extracting(HostRecord::name)
          .containsExactly("newer");
      assertThat(await(lite.hosts().get(Set.of("refused", "newer"))))
          .extracting(HostRecord::name)
          .containsExactly("newer");
    } finally {
      List.of("newer", "broken", "nodeless", "null", "text", "refused").forEach(map::delete);
    }
  }

  @Test
  @DisplayName("exactly one of twenty concurrent claims of a name from two nodes succeeds")
  void claimsRace() {
    List<Future<Boolean>> claims =
        IntStream.range(0, 20)
            .mapToObj(i -> (i % 2 == 0 ? host : lite).meshes().claim(mesh("race", "n" + i, i)))
            .toList();

    assertThat(claims.stream().map(TestCluster::await).filter(taken -> taken)).hasSize(1);
    assertThat(await(host.hosts().claim(host("race", "n1")))).isTrue();
    assertThat(await(lite.hosts().claim(host("race", "n2")))).isFalse();
    assertThat(await(host.hosts().get("race"))).contains(host("race", "n1"));
  }

  @Test
  @DisplayName(
      "a record is not overwritten by an older epoch or incarnation, or by another node's host")
  void olderTermsAreRefused() {
    await(host.meshes().put(mesh("term", "n2", 20)));
    await(host.procs().put(proc("term", "n2", 20)));
    await(host.hosts().put(host("term", "n2")));

    assertThat(await(lite.meshes().put(mesh("term", "n1", 19)))).isFalse();
    assertThat(await(lite.procs().put(proc("term", "n1", 19)))).isFalse();
    assertThat(await(lite.hosts().put(host("term", "n1")))).isFalse();
    assertThat(await(lite.meshes().get("term"))).contains(mesh("term", "n2", 20));
    assertThat(await(lite.meshes().put(mesh("term", "n3", 21)))).isTrue();
    assertThat(await(host.meshes().get("term"))).contains(mesh("term", "n3", 21));
  }

  @Test
  @DisplayName("an orphan is marked once, and only while it is listed; a claim restores it")
  void marksOfOrphans() {
    MeshRecord marked = Orphans.marked(mesh("orphan", "n1", 5));
    await(host.meshes().put(mesh("orphan", "n1", 5)));

    assertThat(await(lite.meshes().put(marked))).isTrue();
    assertThat(await(host.meshes().put(marked))).isFalse();
    assertThat(await(host.meshes().remove(marked))).isTrue();
    assertThat(await(lite.meshes().put(marked))).isFalse();
    assertThat(await(lite.meshes().get("orphan"))).isEmpty();
    assertThat(await(lite.meshes().claim(marked))).isTrue();
  }

  @Test
  @DisplayName("only its owner can remove a record, and unrelated fields need not match")
  void conditionalRemoval() {
    await(host.meshes().put(mesh("mine", "n1", 5)));
    await(host.hosts().put(host("mine", "n1")));
    await(host.procs().put(proc("mine", "n1", 5)));

    assertThat(await(lite.meshes().remove(mesh("mine", "n1", 4)))).isFalse();
    assertThat(await(lite.meshes().remove(mesh("mine", "n2", 5)))).isFalse();
    assertThat(await(lite.hosts().remove(host("mine", "n2")))).isFalse();
    assertThat(await(lite.procs().remove(proc("mine", "n1", 4)))).isFalse();
    assertThat(await(lite.hosts().remove(host("absent", "n2")))).isFalse();

    HostRecord changed =
        new HostRecord("mine", "n1", "elsewhere", 1, START, "", 1, Build.version(), List.of());
    assertThat(await(lite.hosts().remove(changed))).isTrue();
    assertThat(await(lite.meshes().remove(mesh("mine", "n1", 5)))).isTrue();
    assertThat(await(lite.procs().remove(proc("mine", "n1", 5)))).isTrue();
    assertThat(await(host.meshes().get("mine"))).isEmpty();
  }

  @Test
  @DisplayName("epochs asked for at once on two nodes are all different, and rise")
  void epochsRise() {
    List<Future<Long>> asked = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      asked.add((i % 2 == 0 ? host : lite).nextEpoch());
    }
    List<Long> epochs = asked.stream().map(TestCluster::await).sorted().toList();

    assertThat(epochs).doesNotHaveDuplicates();
    assertThat(await(lite.nextEpoch())).isGreaterThan(epochs.get(49));
  }

  @Test
  @DisplayName("the loss of the epoch map doesn't set epochs back")
  void epochsSurviveTheirMap() {
    long before = await(host.nextEpoch());
    Registry.hazelcast(cluster.node(0)).getMap("mesh.epochs").clear();
    // Epochs asked for in a burst run ahead of the clock by a few milliseconds.
    Awaitility.await().until(() -> Instant.now().toEpochMilli() > before);

    assertThat(await(host.nextEpoch())).isGreaterThan(before);
  }

  @Test
  @DisplayName("a bulk removal keeps entries that another node has rewritten meanwhile")
  void removeAll() {
    await(host.procs().put(proc("left", "gone", 1)));
    await(host.procs().put(proc("taken", "alive", 2)));

    await(lite.procs().removeAll(List.of(proc("left", "gone", 1), proc("taken", "gone", 1))));

    assertThat(await(host.procs().get(Set.of("left", "taken"))))
        .containsExactly(proc("taken", "alive", 2));
  }

  /** Keeps whoever holds an entry from answering, as if it had died in silence. */
  private static final class Silence implements EntryProcessor<String, Object, Object> {
    private static final long serialVersionUID = 1L;
    private static final CountDownLatch OVER = new CountDownLatch(1);

    @Override
    public Object process(Map.Entry<String, Object> entry) {
      try {
        return OVER.await(1, TimeUnit.MINUTES);
      } catch (InterruptedException ends) {
        throw new IllegalStateException(ends);
      }
    }
  }

  @Test
  @DisplayName("a record is read while the member that keeps it does not answer")
  void silentMember() {
    await(host.meshes().put(mesh("silent", "n", 1)));
    await(lite.meshes().listen());
    Registry.hazelcast(cluster.node(1))
        .<String, Object>getMap("mesh.meshes")
        .submitToKey("silent", new Silence());
    try {
      for (int i = 0; i < 2; i++) {
        assertThat(await(lite.meshes().get("silent"))).contains(mesh("silent", "n", 1));
        assertThat(Silence.OVER.getCount()).isEqualTo(1);
      }
    } finally {
      Silence.OVER.countDown();
    }
  }

  @Test
  @DisplayName("a write that completes after it was reported as failed is undone")
  void doneTooLate() {
    Promise<String> claim = Promise.promise();
    List<String> undone = new ArrayList<>();
    Future<String> told =
        MemberCalls.bounded("claim", claim.future(), Duration.ofMillis(1), undone::add);
    assertThatThrownBy(() -> await(told)).isInstanceOf(RegistryException.class);
    assertThat(undone).isEmpty();
    claim.complete("taken");
    assertThat(undone).containsExactly("taken");
  }

  @Test
  @DisplayName("a retried claim recognizes the entry from its earlier attempt")
  void repeatedClaim() {
    AtomicReference<Object> entry = new AtomicReference<>();
    RecordMap<MeshRecord> meshes =
        new MemberMap<>(RecordMap.Kind.MESHES, repeating(entry), new MemberCalls(cluster.node(0)));
    assertThat(await(meshes.claim(mesh("twice", "n1", 1)))).isTrue();
    assertThat(await(meshes.claim(mesh("twice", "n1", 1)))).as("of another").isFalse();
    assertThat(await(meshes.claim(mesh("twice", "n2", 2)))).isFalse();
    assertThat(entry.get()).isEqualTo(MemberMap.encode(mesh("twice", "n1", 1)));
  }

  /** Writes, and finds its own entry: the member that wrote it left before it answered. */
  @SuppressWarnings("unchecked")
  private static HazelcastInstance repeating(AtomicReference<Object> entry) {
    IMap<?, ?> map =
        proxy(
            IMap.class,
            arguments -> {
              @SuppressWarnings("unchecked")
              BiFunction<Object, Object, Object> choice =
                  (BiFunction<Object, Object, Object>) arguments[1];
              entry.set(choice.apply(arguments[0], entry.get()));
              return choice.apply(arguments[0], entry.get());
            });
    return proxy(HazelcastInstance.class, arguments -> map);
  }

  private static <T> T proxy(Class<T> type, Function<Object[], Object> call) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> call.apply(arguments)));
  }

  @Test
  @DisplayName("answers arrive on the context of the caller")
  void answersOnTheCallersContext() {
    Vertx vertx = cluster.node(1);
    Context context = vertx.getOrCreateContext();
    Promise<List<Context>> contexts = Promise.promise();
    List<Context> seen = new ArrayList<>();
    context.runOnContext(
        start ->
            lite.hosts()
                .get("any")
                .onComplete(done -> seen.add(Vertx.currentContext()))
                .compose(done -> lite.hosts().list())
                .onComplete(done -> seen.add(Vertx.currentContext()))
                .compose(done -> lite.hosts().claim(host("context", "n")))
                .onComplete(done -> seen.add(Vertx.currentContext()))
                .onComplete(done -> contexts.complete(seen)));

    assertThat(await(contexts.future())).containsExactly(context, context, context);
  }

  @Test
  @DisplayName("A Vertx that isn't clustered is refused with what to do")
  void notClustered() {
    Vertx plain = Vertx.vertx();
    try {
      assertThatThrownBy(() -> Registry.ofCluster(plain))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContainingAll("not clustered", "-cluster", "ClusteredVertx.start");
    } finally {
      await(plain.close());
    }
  }
}
