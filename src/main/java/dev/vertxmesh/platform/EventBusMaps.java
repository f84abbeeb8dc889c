package dev.vertxmesh.platform;

import com.hazelcast.core.EntryAdapter;
import com.hazelcast.core.EntryEvent;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import com.hazelcast.multimap.MultiMap;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.spi.cluster.hazelcast.impl.HazelcastNodeInfo;
import io.vertx.spi.cluster.hazelcast.impl.HazelcastRegistrationInfo;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The maps in which vertx-hazelcast keeps the address of each node, and the consumers of each
 * event-bus address. Every call blocks.
 */
public final class EventBusMaps {

  /** The name of the map of nodes, whose keys are their ids. */
  public static final String NODES = "__vertx.nodeInfo";

  private static final String CONSUMERS = "__vertx.subs";

  private final IMap<String, HazelcastNodeInfo> nodes;
  private final MultiMap<String, HazelcastRegistrationInfo> consumers;

  public EventBusMaps(HazelcastInstance member) {
    this.nodes = member.getMap(NODES);
    this.consumers = member.getMultiMap(CONSUMERS);
  }

  public Set<String> nodes() {
    return nodes.keySet();
  }

  public void putNode(String node, NodeInfo info) {
    nodes.set(node, new HazelcastNodeInfo(info));
  }

  /** Removes a node but not its consumers, and returns whether it was listed. */
  public boolean removeNode(String node) {
    return nodes.remove(node) != null;
  }

  /** Removes the selected nodes with their consumers, and returns those that had an entry. */
  public Set<String> removeAll(Predicate<String> selected) {
    Set<String> removed = new HashSet<>();
    for (Map.Entry<String, HazelcastRegistrationInfo> one : consumers.entrySet()) {
      String node = one.getValue().unwrap().nodeId();
      if (selected.test(node) && consumers.remove(one.getKey(), one.getValue())) {
        removed.add(node);
      }
    }
    for (String node : nodes()) {
      if (selected.test(node) && removeNode(node)) {
        removed.add(node);
      }
    }
    return removed;
  }

  /** Passes each address whose consumers change to {@code listener}, on a thread of Hazelcast. */
  public UUID addListener(Consumer<String> listener) {
    return consumers.addEntryListener(
        new EntryAdapter<>() {
          @Override
          public void onEntryEvent(EntryEvent<String, HazelcastRegistrationInfo> event) {
            listener.accept(event.getKey());
          }
        },
        false);
  }

  public boolean removeListener(UUID id) {
    return consumers.removeEntryListener(id);
  }
}
