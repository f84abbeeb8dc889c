package dev.vertxmesh.attach;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.map.IMap;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.EventBusMaps;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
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
}
