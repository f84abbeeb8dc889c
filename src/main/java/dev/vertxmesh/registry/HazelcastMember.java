package dev.vertxmesh.registry;

import com.hazelcast.cluster.Address;
import com.hazelcast.cluster.Cluster;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.cluster.MembershipListener;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.HazelcastInstanceNotActiveException;
import com.hazelcast.core.LifecycleEvent;
import com.hazelcast.core.LifecycleListener;
import com.hazelcast.map.listener.EntryRemovedListener;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.ConsumerCache;
import dev.vertxmesh.registry.Membership.Member;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.MembershipChange.Kind;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Membership.View;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import io.vertx.core.spi.cluster.ClusterManager;
import java.util.Collection;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The membership of the cluster, as a Hazelcast member sees it. */
final class HazelcastMember implements Membership.Source {

  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

  private final Vertx vertx;
  private final ClusterManager manager;
  private final HazelcastInstance instance;
  private volatile Snapshot last;

  /** A view, and the immutable objects of Hazelcast from which it was made. */
  private record Snapshot(Object local, Object members, View view) {}

  HazelcastMember(Vertx vertx, ClusterManager manager, HazelcastInstance instance) {
    this.vertx = vertx;
    this.manager = manager;
    this.instance = instance;
  }

  @Override
  public String getNodeId() {
    return manager.getNodeId();
  }

  /** Each plan of each mesh asks several times, so the view is kept until the members change. */
  @Override
  public View view() {
    Cluster cluster = instance.getCluster();
    com.hazelcast.cluster.Member local = cluster.getLocalMember();
    Set<com.hazelcast.cluster.Member> members = cluster.getMembers();
    Snapshot known = last;
    if (known == null || known.local() != local || known.members() != members) {
      known = new Snapshot(local, members, viewOf(local, members));
      last = known;
    }
    return known.view();
  }

  private View viewOf(
      com.hazelcast.cluster.Member local, Set<com.hazelcast.cluster.Member> members) {
    return new View(
        instance.getConfig().getClusterName(),
        local.getAddress().getHost(),
        address(local.getAddress()),
        !local.isLiteMember(),
        members.stream()
            .map(one -> new Member(nodeOf(one), address(one.getAddress()), !one.isLiteMember()))
            .toList());
  }

  void refreshConsumersAfterMerges() {
    instance
        .getLifecycleService()
        .addLifecycleListener(
            event -> {
              if (event.getState() == LifecycleEvent.LifecycleState.MERGED
                  && Capability.MERGES.isAvailable()) {
                ConsumerCache.clear(vertx);
              }
            });
  }

  /**
   * A lite member outlives the map with its own address if all data members restart. Nobody could
   * reply to it afterwards, and vertx-hazelcast does not write the address again.
   */
  void republishAfterLossOfData() {
    if (instance.getConfig().isLiteMember()) {
      listen(
          change -> {
            if (change.addressesForgotten() && manager.getNodeInfo() != null) {
              Future.<Void>future(done -> manager.setNodeInfo(manager.getNodeInfo(), done))
                  .onFailure(
                      failure -> LOG.warn("cannot publish the address of this node", failure));
            }
          });
    }
  }

  private static String address(Address address) {
    String host = address.getHost();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
  }

  private static String nodeOf(com.hazelcast.cluster.Member member) {
    String node = member.getAttribute(Membership.NODE_ATTRIBUTE);
    return node == null ? "" : node;
  }

  @Override
  public Registration listen(Consumer<MembershipChange> listener) {
    MembershipListener onMember =
        new MembershipListener() {
          @Override
          public void memberAdded(MembershipEvent event) {
            listener.accept(change(Kind.JOINED, event));
          }

          @Override
          public void memberRemoved(MembershipEvent event) {
            listener.accept(change(Kind.LEFT, event));
          }
        };
    LifecycleListener onState =
        event -> {
          if (event.getState() == LifecycleEvent.LifecycleState.MERGED) {
            boolean lite = instance.getCluster().getLocalMember().isLiteMember();
            listener.accept(change(Kind.MERGED, getNodeId(), !lite));
          }
        };
    UUID members = instance.getCluster().addMembershipListener(onMember);
    UUID merges = instance.getLifecycleService().addLifecycleListener(onState);
    Registration departures = AttachedDepartures.of(this).add(listener);
    return () -> {
      departures.close();
      try {
        instance.getCluster().removeMembershipListener(members);
        instance.getLifecycleService().removeLifecycleListener(merges);
      } catch (HazelcastInstanceNotActiveException left) {
        // A node that has left its cluster receives no events, so there is nothing to remove.
        return;
      }
    };
  }

  private MembershipChange change(Kind kind, String node, boolean data) {
    return change(kind, node, data, instance.getCluster().getMembers());
  }

  private static MembershipChange change(Kind kind, MembershipEvent event) {
    com.hazelcast.cluster.Member member = event.getMember();
    return change(kind, nodeOf(member), !member.isLiteMember(), event.getMembers());
  }

  private static MembershipChange change(
      Kind kind, String node, boolean data, Collection<com.hazelcast.cluster.Member> after) {
    int left = (int) after.stream().filter(member -> !member.isLiteMember()).count();
    return new MembershipChange(kind, node, data, left);
  }

  /** Notifies the listeners of one Vertx when a member removes an attached node. */
  private static final class AttachedDepartures implements Shareable {

    private final Set<Consumer<MembershipChange>> listeners = new CopyOnWriteArraySet<>();

    static AttachedDepartures of(HazelcastMember member) {
      return member
          .vertx
          .sharedData()
          .<String, AttachedDepartures>getLocalMap(AttachedDepartures.class.getName())
          .computeIfAbsent("", absent -> new AttachedDepartures().listening(member));
    }

    private AttachedDepartures listening(HazelcastMember member) {
      EntryRemovedListener<String, Object> onRemoved =
          event -> {
            if (Members.isAttached(event.getKey())) {
              MembershipChange left = member.change(Kind.LEFT, event.getKey(), false);
              listeners.forEach(listener -> listener.accept(left));
            }
          };
      Callable<UUID> listen =
          () ->
              member
                  .instance
                  .<String, Object>getMap(Membership.PLACES)
                  .addEntryListener(onRemoved, false);
      Blocking.run(member.vertx, listen)
          .onFailure(failure -> LOG.warn("proc exits may be reported late", failure));
      return this;
    }

    Registration add(Consumer<MembershipChange> listener) {
      listeners.add(listener);
      return () -> listeners.remove(listener);
    }
  }
}
