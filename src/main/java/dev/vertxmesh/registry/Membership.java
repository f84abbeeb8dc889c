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
import dev.vertxmesh.platform.ConsumerCache;
import dev.vertxmesh.platform.EventBusMaps;
import dev.vertxmesh.registry.Membership.MembershipChange.Kind;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import io.vertx.core.spi.cluster.ClusterManager;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of the cluster, as this node sees them now: Vert.x node ids, oldest member first.
 * Once this node has left its cluster the queries throw an IllegalStateException.
 */
public final class Membership implements Members {

  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

  /** The attribute of a member in which vertx-hazelcast keeps the id of its node. */
  public static final String NODE_ATTRIBUTE = "__vertx.nodeId";

  /** The map in which vertx-hazelcast keeps where each node listens. */
  public static final String PLACES = EventBusMaps.NODES;

  private final Vertx vertx;
  private final Source source;

  /** A node's source of membership information. Thread-safe. */
  public interface Source {

    String getNodeId();

    /** The current membership, as seen by this node or by the member that it is attached to. */
    View view();

    /** Calls the listener at each change from now on, on any thread, in order. */
    Registration listen(Consumer<MembershipChange> listener);
  }

  /**
   * The membership of the cluster, as one member sees it.
   *
   * @param members all of them, the oldest first
   */
  public record View(
      String cluster, String host, String address, boolean data, List<Member> members) {
    /** The members that run Vert.x. */
    public List<String> nodes() {
      return members.stream().map(Member::node).filter(node -> !node.isEmpty()).toList();
    }
  }

  /**
   * A member.
   *
   * @param node Vert.x node id; {@code ""} for a member without Vert.x
   */
  public record Member(String node, String address, boolean data) {}

  Membership(Vertx vertx, Source source) {
    this.vertx = vertx;
    this.source = source;
  }

  @Override
  public String localNode() {
    return source.getNodeId();
  }

  /** All members of the cluster; not the nodes that are attached to them. */
  @Override
  public List<String> nodes() {
    return source.view().nodes();
  }

  /** Whether that node may be alive: it is a member, or attached to one. */
  @Override
  public boolean isPresent(String node) {
    return nodes().contains(Members.memberOf(node));
  }

  /** Whether any member holds data, even one without Vert.x. If none does, the cluster is lost. */
  @Override
  public boolean hasData() {
    return !dataAddresses().isEmpty();
  }

  /** The members that hold data; every host is one of them. */
  public List<String> dataNodes() {
    return source.view().members().stream()
        .filter(member -> member.data() && !member.node().isEmpty())
        .map(Member::node)
        .toList();
  }

  /**
   * Where the members that hold data listen, as {@code host:port}: new members join through them.
   */
  public List<String> dataAddresses() {
    return source.view().members().stream().filter(Member::data).map(Member::address).toList();
  }

  /** Where this node, or the member that it is attached to, listens for other members. */
  public String localAddress() {
    return source.view().address();
  }

  /** The IP address of a node, or of the member that it is attached to; IPv6 in brackets. */
  public Optional<String> hostOf(String node) {
    return source.view().members().stream()
        .filter(member -> member.node().equals(Members.memberOf(node)))
        .map(member -> member.address().substring(0, member.address().lastIndexOf(':')))
        .findFirst();
  }

  /** The address on which this node listens, without the port. */
  public String localHost() {
    return source.view().host();
  }

  /** Whether this node listens on loopback only, so that no other machine can reach it. */
  public boolean isLoopback() {
    try {
      return InetAddress.getByName(localHost()).isLoopbackAddress();
    } catch (UnknownHostException unknown) {
      return false;
    }
  }

  public String clusterName() {
    return source.view().cluster();
  }

  /**
   * Whether this node loses its cluster with the last host: it holds no data, nor does its host.
   */
  public boolean isLite() {
    return !source.view().data();
  }

  public View view() {
    return source.view();
  }

  /**
   * Calls the handler at each change from now on, on the context of the caller (a new one when
   * called from outside of Vert.x), in order. The calls stop when the Vertx is closed.
   */
  @Override
  public Registration watch(Handler<MembershipChange> handler) {
    Context context = vertx.getOrCreateContext();
    AtomicBoolean closed = new AtomicBoolean();
    Registration listening =
        source.listen(
            change -> {
              try {
                if (!closed.get()) {
                  context.runOnContext(
                      turn -> {
                        if (!closed.get()) {
                          handler.handle(change);
                        }
                      });
                }
              } catch (RejectedExecutionException vertxIsClosed) {
                closed.set(true);
              }
            });
    return () -> {
      if (!closed.getAndSet(true)) {
        listening.close();
      }
    };
  }

  /**
   * A member joined or left.
   *
   * @param node Vert.x node id of the member, or of an attached node that left; {@code ""} for a
   *     member without Vert.x; the member's own id for {@code MERGED}
   * @param data whether that member holds data, as hosts do
   * @param dataMembersLeft how many data members there are after the change
   */
  public record MembershipChange(Kind kind, String node, boolean data, int dataMembersLeft) {

    public enum Kind {
      JOINED,
      LEFT,
      /**
       * This node's side of a partition was merged into the other: its addresses and entries must
       * be registered again, and {@link Membership#nodes()} read again.
       */
      MERGED
    }

    /** Whether the last data member has left, so that a lite member has lost its cluster. */
    public boolean clusterLost() {
      return kind == Kind.LEFT && data && dataMembersLeft == 0;
    }

    /**
     * Whether a data member has joined a cluster that had none. Addresses must then be registered
     * again.
     */
    public boolean clusterBack() {
      return kind == Kind.JOINED && data && dataMembersLeft == 1;
    }

    /** Whether the cluster may have lost the addresses and the entries of this node. */
    public boolean addressesForgotten() {
      return kind == Kind.MERGED || clusterBack();
    }

    /** Whether the cluster may have lost the entries of this node. */
    public boolean entriesForgotten() {
      return addressesForgotten() || (kind == Kind.LEFT && data);
    }
  }

  record HazelcastMember(Vertx vertx, ClusterManager manager, HazelcastInstance instance)
      implements Source {

    @Override
    public String getNodeId() {
      return manager.getNodeId();
    }

    @Override
    public View view() {
      Cluster cluster = instance.getCluster();
      com.hazelcast.cluster.Member local = cluster.getLocalMember();
      return new View(
          instance.getConfig().getClusterName(),
          local.getAddress().getHost(),
          address(local.getAddress()),
          !local.isLiteMember(),
          cluster.getMembers().stream()
              .map(one -> new Member(nodeOf(one), address(one.getAddress()), !one.isLiteMember()))
              .toList());
    }

    void refreshConsumersAfterMerges() {
      instance
          .getLifecycleService()
          .addLifecycleListener(
              event -> {
                if (event.getState() == LifecycleEvent.LifecycleState.MERGED) {
                  ConsumerCache.clear(vertx);
                }
              });
    }

    private static String address(Address address) {
      String host = address.getHost();
      return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
    }

    private static String nodeOf(com.hazelcast.cluster.Member member) {
      String node = member.getAttribute(NODE_ATTRIBUTE);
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
  }

  /** Notifies the listeners of one Vertx when a member removes an attached node. */
  private static final class AttachedDepartures implements Shareable {

    private final Set<Consumer<MembershipChange>> listeners = new CopyOnWriteArraySet<>();

    static AttachedDepartures of(HazelcastMember member) {
      return member
          .vertx()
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
          () -> member.instance().<String, Object>getMap(PLACES).addEntryListener(onRemoved, false);
      member
          .vertx()
          .executeBlocking(listen, false)
          .onFailure(failure -> LOG.warn("proc exits may be reported late", failure));
      return this;
    }

    Registration add(Consumer<MembershipChange> listener) {
      listeners.add(listener);
      return () -> listeners.remove(listener);
    }
  }

  @FunctionalInterface
  public interface Registration extends AutoCloseable {

    @Override
    void close();
  }
}
