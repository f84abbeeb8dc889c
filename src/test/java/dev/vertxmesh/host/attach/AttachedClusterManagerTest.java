package dev.vertxmesh.host.attach;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.config.Config;
import com.hazelcast.config.PartitionGroupConfig.MemberGroupType;
import com.hazelcast.map.IMap;
import com.hazelcast.multimap.MultiMap;
import dev.vertxmesh.host.attach.AttachMessages.Answer;
import dev.vertxmesh.host.attach.AttachMessages.Change;
import dev.vertxmesh.host.attach.AttachMessages.Notification;
import dev.vertxmesh.host.attach.AttachedNodes.Attachment;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.ProcMain;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Membership.Member;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.MembershipChange.Kind;
import dev.vertxmesh.registry.Membership.View;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.service.artifact.Build;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.clustered.DefaultNodeSelector;
import io.vertx.core.eventbus.impl.clustered.NodeSelector;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import io.vertx.spi.cluster.hazelcast.impl.HazelcastNodeInfo;
import io.vertx.spi.cluster.hazelcast.impl.HazelcastRegistrationInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("a node that is attached to a member of the cluster")
@Tag("slow")
class AttachedClusterManagerTest {

  private static TestCluster cluster;
  private static Vertx host;
  private static Vertx other;

  private final AttachedNodes nodes = new AttachedNodes(host);
  private final Set<String> news = ConcurrentHashMap.newKeySet();
  private final List<MessageConsumer<String>> consumers = new ArrayList<>();
  private Attachment attachment;
  private Vertx proc;

  @BeforeAll
  static void startCluster() {
    cluster = TestCluster.of(2);
    host = cluster.node(0);
    other = cluster.node(1);
  }

  @AfterAll
  static void endCluster() {
    cluster.close();
  }

  @BeforeEach
  void attach() {
    ProcMain.Node manager = TestCluster.procNode(settings(cluster.name()));
    attachment =
        nodes.attach(
            "p",
            text -> {
              Answer answer = Json.readLenient(Answer.class, new JsonObject(text));
              answer
                  .result()
                  .filter(result -> result.containsKey("address"))
                  .ifPresent(result -> news.add(result.getString("address")));
              manager.onHostMessage(text);
            });
    proc = await(manager.join(attachment::onRequest));
  }

  private static String text(Notification news) {
    return Json.toJson(new Answer(0, Optional.empty(), Optional.of(Json.toJson(news)))).encode();
  }

  @AfterEach
  void close() {
    await(proc.close());
    await(nodes.close());
    consumers.forEach(consumer -> await(consumer.unregister()));
    Awaitility.await().untilAsserted(() -> assertThat(await(Registry.of(host).nodes())).hasSize(2));
  }

  private static Settings settings(String cluster) {
    return Settings.of(
        SettingsLayer.commandLine(
            Map.of("mesh.cluster.name", cluster, "mesh.cluster.interface", "127.0.0.1")));
  }

  private static String ask(Vertx node, String address) {
    return await(request(node, address));
  }

  private static Future<String> request(Vertx node, String address) {
    return node.eventBus().<String>request(address, "hello").map(Message::body);
  }

  /** What is sent to one that has just gone may be lost, and is not waited for. */
  private static void awaitNobody(Vertx node, String address) {
    DeliveryOptions options = new DeliveryOptions().setSendTimeout(500);
    Awaitility.await()
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> await(node.eventBus().request(address, "?", options)))
                    .hasMessageContaining("No handlers"));
  }

  private MessageConsumer<String> answer(Vertx node, String address, String answer) {
    MessageConsumer<String> consumer =
        node.eventBus().consumer(address, message -> message.reply(answer));
    await(consumer.completion());
    if (node != proc) {
      consumers.add(consumer);
    }
    return consumer;
  }

  @Test
  @DisplayName("a proc tracks remote consumers, and is itself reachable until it exits")
  void eventBus() {
    MessageConsumer<String> first = answer(other, "there", "other");
    assertThat(ask(proc, "there")).isEqualTo("other");
    await(first.unregister());
    awaitNobody(proc, "there");
    answer(host, "there", "host");
    assertThat(ask(proc, "there")).isEqualTo("host");

    answer(proc, "here", "proc");
    await(proc.eventBus().localConsumer("local", Message::body).completion());
    assertThat(ask(other, "here")).isEqualTo("proc");
    assertThatThrownBy(() -> ask(other, "local")).hasMessageContaining("No handlers");

    attachment.detach();
    awaitNobody(other, "here");
    assertThat(await(Registry.of(other).nodes())).hasSize(2);
  }

  @Test
  @DisplayName(
      "a request fails with no handlers even if the registrations change during the lookup")
  void goneMeanwhile() {
    for (Vertx node : List.of(proc, host)) {
      ClusterManager manager = ((VertxInternal) node).clusterManager();
      NodeSelector selector = new DefaultNodeSelector();
      selector.init(manager);
      Promise<String> selected = Promise.promise();
      selector.selectForSend("nobody", selected);
      selector.registrationsUpdated(new RegistrationUpdateEvent("nobody", List.of()));
      assertThat(await(selected.future())).isEqualTo(manager.getNodeId());
      assertThatThrownBy(() -> ask(node, "nobody")).hasMessageContaining("No handlers");
    }
    answer(other, "nobody", "other");
    assertThat(ask(proc, "nobody")).isEqualTo("other");
    assertThat(ask(host, "nobody")).isEqualTo("other");
  }

  @Test
  @DisplayName("a proc watches an address only after finding a local or remote consumer for it")
  void registrationUpdates() {
    IntStream.range(0, 20)
        .forEach(one -> assertThatThrownBy(() -> ask(proc, "nobody." + one)).isNotNull());
    answer(other, "there", "other");
    assertThat(ask(proc, "there")).isEqualTo("other");
    await(
        proc.eventBus()
            .<String>localConsumer("both", message -> message.reply("proc"))
            .completion());
    assertThat(ask(proc, "both")).isEqualTo("proc");
    answer(other, "both", "other");
    Awaitility.await().until(() -> ask(proc, "both").equals("other"));

    await(cluster.addLite().close());
    Awaitility.await().until(() -> news.contains("there"));
    assertThat(news).containsExactlyInAnyOrder("both", "there");
  }

  @Test
  @DisplayName("a proc's write() completes when it sends a message to another node")
  void write() {
    Promise<String> received = Promise.promise();
    consumers.add(other.eventBus().consumer("there", one -> received.complete(one.body())));
    await(consumers.get(0).completion());

    await(proc.eventBus().sender("there").write("hello"));

    assertThat(await(received.future())).isEqualTo("hello");
  }

  @Test
  @DisplayName("publishes in order while other consumers of the address come and go")
  void publishOrder() {
    BlockingQueue<Integer> received = new LinkedBlockingQueue<>();
    consumers.add(
        other.eventBus().consumer("numbers", one -> received.add(Integer.valueOf(one.body()))));
    await(consumers.get(0).completion());
    int count = 900;
    AtomicInteger next = new AtomicInteger();
    proc.setPeriodic(
        1,
        timer -> {
          proc.eventBus().publish("numbers", String.valueOf(next.get()));
          if (next.incrementAndGet() == count) {
            proc.cancelTimer(timer);
          }
        });

    while (next.get() < count) {
      await(answer(host, "numbers", "").unregister());
      await(proc.eventBus().localConsumer("numbers", Message::body).unregister());
    }

    Awaitility.await().until(() -> received.size() == count);
    assertThat(List.copyOf(received)).isSorted();
  }

  @Test
  @DisplayName("lists the members and itself as the nodes of the cluster")
  void listsItself() {
    assertThat(((VertxInternal) proc).clusterManager().getNodes())
        .hasSize(3)
        .containsAll(Registry.of(host).membership().nodes())
        .contains(attachment.node());
  }

  @Test
  @DisplayName(
      "a lookup succeeds even while the verticle that first looked up the address is blocked")
  void blockedLookUp() throws InterruptedException {
    answer(other, "there", "other");
    CountDownLatch asked = new CountDownLatch(1);
    CountDownLatch over = new CountDownLatch(1);
    Contexts.avoidEventBus(((VertxInternal) proc).createEventLoopContext())
        .runOnContext(
            turn -> {
              proc.eventBus().send("there", "hello");
              asked.countDown();
              assertThatNoException().isThrownBy(over::await);
            });
    asked.await();
    try {
      assertThat(await(Contexts.on(Contexts.eventBus(proc), () -> request(proc, "there"))))
          .isEqualTo("other");
    } finally {
      over.countDown();
    }
  }

  @Test
  @DisplayName("a node is reachable even while the verticle that first sent to it is blocked")
  void blockedVerticle() {
    answer(other, "there", "other");
    for (Vertx node : List.of(proc, host)) {
      Context verticle = Contexts.avoidEventBus(((VertxInternal) node).createEventLoopContext());
      CountDownLatch over = new CountDownLatch(1);
      assertThat(await(Contexts.on(verticle, () -> request(node, "there")))).isEqualTo("other");
      verticle.runOnContext(turn -> assertThatNoException().isThrownBy(over::await));
      try {
        assertThat(await(Contexts.on(Contexts.eventBus(node), () -> request(node, "there"))))
            .isEqualTo("other");
      } finally {
        over.countDown();
      }
    }
  }

  @Test
  @DisplayName(
      "a proc's exit is reported to every node as a member leaving, and its record is removed")
  void end() throws InterruptedException {
    String node = Registry.of(proc).membership().localNode();
    BlockingQueue<MembershipChange> changes = new LinkedBlockingQueue<>();
    Registry.of(other).membership().watch(changes::add);
    await(
        attachment.registerProc(new ProcRecord("p", "m", 0, 1, "h", node, "a", 1, Instant.EPOCH)));
    assertThat(await(Registry.of(other).procs().get("p"))).isPresent();
    assertThat(node)
        .isEqualTo(attachment.node())
        .startsWith(Registry.of(host).membership().localNode() + "/");

    Registry.hazelcast(host).getMap("mesh.procs").clear();
    assertThat(await(nodes.reconcile())).isEqualTo(1);
    assertThat(await(nodes.reconcile())).isZero();

    attachment.detach();
    assertThat(changes.poll(30, TimeUnit.SECONDS))
        .isEqualTo(new MembershipChange(Kind.LEFT, node, false, 2));
    Awaitility.await()
        .untilAsserted(() -> assertThat(await(Registry.of(other).procs().list())).isEmpty());
  }

  @Test
  @DisplayName("a proc that exits as it becomes ready leaves no record")
  void enteredAfterItsEnd() {
    attachment.detach();
    Awaitility.await()
        .until(
            () ->
                !Registry.hazelcast(host).getMap(Membership.PLACES).containsKey(attachment.node()));

    await(
        attachment.registerProc(
            new ProcRecord("p", "m", 0, 1, "h", attachment.node(), "a", 1, Instant.EPOCH)));

    assertThat(await(Registry.of(other).procs().list())).isEmpty();
  }

  @Test
  @DisplayName("a proc sees a membership change that happened while it was joining")
  void changeMeanwhile() {
    List<Member> members = List.of(new Member("new", "127.0.0.1:1", true));
    View view = new View(cluster.name(), "127.0.0.1", "127.0.0.1:2", true, members);
    Change change = new Change(Kind.JOINED.name(), "new", true, 3, view);
    ProcMain.Node manager = TestCluster.procNode(settings(cluster.name()));
    Attachment joining =
        nodes.attach(
            "q",
            text -> {
              if (text.contains("\"view\"")) {
                manager.onHostMessage(
                    text(new Notification(Optional.empty(), Optional.of(change))));
              }
              manager.onHostMessage(text);
            });
    Vertx joined = await(manager.join(joining::onRequest));
    try {
      assertThat(Registry.of(joined).membership().nodes()).containsExactly("new");
    } finally {
      await(joined.close());
    }
  }

  @Test
  @DisplayName("entries of departed procs are removed, even if their departure was missed")
  void leftovers() {
    MultiMap<String, HazelcastRegistrationInfo> consumers =
        Registry.hazelcast(host).getMultiMap("__vertx.subs");
    IMap<String, HazelcastNodeInfo> places = Registry.hazelcast(host).getMap("__vertx.nodeInfo");
    answer(proc, "there", "proc");
    for (String gone : List.of("gone/1", Registry.of(host).membership().localNode() + "/0")) {
      consumers.put("there", new HazelcastRegistrationInfo(new RegistrationInfo(gone, 1, false)));
      places.set(gone, new HazelcastNodeInfo(new NodeInfo("127.0.0.1", 1, null)));
    }
    assertThat(consumers.get("there")).hasSize(3);

    AttachedNodes another = new AttachedNodes(host);
    assertThat(await(another.reconcile())).isZero();
    await(another.close());

    assertThat(consumers.get("there")).hasSize(1);
    assertThat(places.keySet()).hasSize(3).contains(attachment.node());
    assertThat(ask(other, "there")).isEqualTo("proc");
  }

  @Test
  @DisplayName("a proc accesses the registry through its host, and receives membership changes")
  void registry() throws InterruptedException {
    Registry registry = Registry.of(proc);
    MeshRecord record =
        new MeshRecord(
            "m",
            MeshKind.PROCS,
            1,
            "n",
            "",
            Extent.of("procs", 1),
            "",
            List.of(),
            1,
            "",
            "running",
            Instant.EPOCH,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    assertThat(await(registry.meshes().claim(record))).isTrue();
    assertThat(await(registry.meshes().claim(record))).isFalse();
    assertThat(await(Registry.of(other).meshes().get("m"))).contains(record);
    assertThat(await(registry.meshes().get("m"))).contains(record);
    assertThat(await(registry.meshes().get("nobody"))).isEmpty();
    assertThat(await(registry.meshes().list())).containsExactly(record);
    assertThat(await(registry.meshes().remove(record))).isTrue();
    assertThat(await(registry.nextEpoch())).isLessThan(await(registry.nextEpoch()));

    BlockingQueue<MembershipChange> changes = new LinkedBlockingQueue<>();
    registry.membership().watch(changes::add);
    assertThat(registry.membership().nodes()).isEqualTo(Registry.of(host).membership().nodes());
    assertThat(registry.membership().isPresent(attachment.node())).isTrue();
    Vertx third = cluster.addLite();
    String node = Registry.of(third).membership().localNode();
    assertThat(changes.poll(30, TimeUnit.SECONDS))
        .isEqualTo(new MembershipChange(Kind.JOINED, node, false, 2));
    assertThat(registry.membership().nodes()).hasSize(3).contains(node);
    cluster.close(third);
  }

  @Test
  @DisplayName("a proc cannot consume the addresses or change the records of hosts and other procs")
  void othersAddresses() {
    List.of("mesh.spawn", "mesh.host.h", "mesh.registry.n", "mesh.proc.q")
        .forEach(
            address ->
                assertThatThrownBy(() -> answer(proc, address, "mine"))
                    .hasMessage("proc p may not listen at " + address));
    answer(proc, "mesh.proc.p", "mine");
    assertThat(ask(other, "mesh.proc.p")).isEqualTo("mine");

    HostRecord record =
        new HostRecord("h", "n", "a", 1, Instant.EPOCH, "m", 1, Build.version(), List.of());
    assertThat(await(Registry.of(host).hosts().claim(record))).isTrue();
    assertThat(await(Registry.of(proc).hosts().list())).containsExactly(record);
    assertThatThrownBy(() -> await(Registry.of(proc).hosts().remove(record)))
        .hasMessageContaining("a proc may change the meshes in the registry, and nothing else");
    assertThat(await(Registry.of(host).hosts().remove(record))).isTrue();
  }

  @Test
  @DisplayName(
      "a proc can become a member with multicast, a custom partition count and partition groups")
  void otherConfiguration() {
    Config config = new Config().setClusterName(cluster.name() + "-other");
    config.setProperty("hazelcast.phone.home.enabled", "false");
    config.setProperty("hazelcast.wait.seconds.before.join", "0");
    config.setProperty("hazelcast.partition.count", "13");
    config.getPartitionGroupConfig().setEnabled(true).setGroupType(MemberGroupType.HOST_AWARE);
    config.getNetworkConfig().setPort(0).getInterfaces().setEnabled(true).addInterface("127.0.0.1");
    config.getNetworkConfig().getJoin().getMulticastConfig().setEnabled(true);
    Vertx application =
        await(
            Vertx.builder()
                .withClusterManager(new HazelcastClusterManager(config))
                .buildClustered());
    AttachedNodes its = new AttachedNodes(application);
    ProcMain.Node manager = TestCluster.procNode(settings(config.getClusterName()));
    Vertx attached = await(manager.join(its.attach("q", manager::onHostMessage)::onRequest));
    try {
      Counter counter = await(attached.sharedData().getCounter("counter"));
      assertThat(await(counter.incrementAndGet())).isEqualTo(1);
      ((VertxInternal) attached).clusterManager().getSyncMap("map").put("a", "b");
      AsyncMap<String, String> map = await(attached.sharedData().getAsyncMap("map"));
      assertThat(await(map.entries())).isEqualTo(Map.of("a", "b"));
    } finally {
      await(attached.close());
      await(its.close());
      await(application.close());
    }
  }

  @Test
  @DisplayName("a host ignores malformed requests from a proc")
  void badRequests() {
    List.of("", "{}", "{\"call\":1,\"want\":\"everything\"}", "[]").forEach(attachment::onRequest);
    answer(proc, "still", "here");
    assertThat(ask(other, "still")).isEqualTo("here");
  }
}
