package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hazelcast.map.IMap;
import com.hazelcast.map.listener.EntryAddedListener;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Registry;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MemberChannelTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  void textsArriveWhileTheApplicationBlocksAllEventThreads() {
    try (TestCluster cluster = TestCluster.of(2)) {
      Set<String> texts = ConcurrentHashMap.newKeySet();
      new MemberChannel(cluster.node(0)).listen("beats@shop", texts::add).join();

      Set<Integer> entries = ConcurrentHashMap.newKeySet();
      CompletableFuture<Void> released = new CompletableFuture<>();
      EntryAddedListener<Integer, Integer> slow =
          event -> {
            entries.add(event.getKey());
            released.join();
          };
      IMap<Integer, Integer> map = Registry.hazelcast(cluster.node(0)).getMap("own");
      map.addEntryListener(slow, false);
      try {
        for (int key = 0; key < 100; key++) {
          map.set(key, key);
        }
        int threads =
            MemberChannel.nodeOf(cluster.node(0))
                .getNodeEngine()
                .getEventService()
                .getEventThreadCount();
        await().atMost(LIMIT).until(() -> entries.size() == threads);

        assertThat(new MemberChannel(cluster.node(1)).send("beats@shop", "alive")).isTrue();
        await().atMost(LIMIT).until(() -> texts.contains("alive"));
      } finally {
        released.complete(null);
      }
      await().atMost(LIMIT).until(() -> entries.size() == 100);
    }
  }
}
