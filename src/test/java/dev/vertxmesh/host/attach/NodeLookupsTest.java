package dev.vertxmesh.host.attach;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.instance.impl.LifecycleServiceImpl;
import com.hazelcast.map.IMap;
import com.hazelcast.multimap.impl.MultiMapService;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.EventBusMaps;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class NodeLookupsTest {

  @Test
  @DisplayName(
      "a message waits for the endpoint of a member, which a merge restores after its consumers")
  void endpointArrivesLate() {
    try (TestCluster cluster = TestCluster.of(2)) {
      Vertx sender = cluster.node(0);
      Vertx receiver = cluster.node(1);
      TestCluster.await(
          receiver
              .eventBus()
              .consumer("echo", message -> message.reply(message.body()))
              .completion());
      IMap<String, Object> endpoints = Registry.hazelcast(sender).getMap(EventBusMaps.NODES);
      String node = Registry.of(receiver).membership().localNode();
      Object endpoint = endpoints.remove(node);
      long lookups = endpoints.getLocalMapStats().getGetOperationCount();

      Future<Message<String>> reply = sender.eventBus().request("echo", "hello");
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> endpoints.getLocalMapStats().getGetOperationCount() > lookups);
      endpoints.set(node, endpoint);

      assertThat(TestCluster.await(reply).body()).isEqualTo("hello");
    }
  }

  @Test
  void consumerThatMovedDuringAPartitionIsFoundAfterTheMerge() {
    try (TestCluster cluster = TestCluster.of(2)) {
      Vertx isolated = cluster.node(0);
      Registry.of(isolated);
      HazelcastInstance member = Registry.hazelcast(isolated);
      MessageConsumer<Object> old =
          isolated.eventBus().consumer("billing", message -> message.reply("old"));
      TestCluster.await(old.completion());
      assertThat(askBilling(isolated)).isEqualTo("old");

      // Like a member on the other side of a partition, it receives no events.
      ((HazelcastInstanceProxy) member)
          .getOriginal()
          .node
          .getNodeEngine()
          .getEventService()
          .deregisterAllListeners(MultiMapService.SERVICE_NAME, "__vertx.subs", -1);
      TestCluster.await(old.unregister());
      TestCluster.await(
          cluster
              .node(1)
              .eventBus()
              .consumer("billing", message -> message.reply("new"))
              .completion());
      ((LifecycleServiceImpl) member.getLifecycleService())
          .fireLifecycleEvent(LifecycleState.MERGED);

      assertThat(askBilling(isolated)).isEqualTo("new");
    }
  }

  private static Object askBilling(Vertx sender) {
    return TestCluster.await(sender.eventBus().request("billing", "hello")).body();
  }
}
