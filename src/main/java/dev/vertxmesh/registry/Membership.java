package dev.vertxmesh.registry;

import dev.vertxmesh.platform.EventBusMaps;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The members of the cluster, as this node sees them now: Vert.x node ids, oldest member first.
 * Once this node has left its cluster the queries throw an IllegalStateException.
 */
public final class Membership implements Members {

  /** The attribute of a member in which vertx-hazelcast keeps the id of its node. */
  public static final String NODE_ATTRIBUTE = "__vertx.nodeId";

  /** The map in which vertx-hazelcast keeps where each node listens. */
  public static final String PLACES = EventBusMaps.NODES;

  private final Vertx vertx;
  private final Source source;

  /** They share one listener at the source, because each pending request has a watcher. */
  private final Set<Consumer<MembershipChange>> watchers = new LinkedHashSet<>();

  private Registration shared = () -> {};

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
      return nodes(false);
    }

    private List<String> nodes(boolean dataOnly) {
      List<String> nodes = new ArrayList<>(members.size());
      for (Member member : members) {
        if (!member.node().isEmpty() && (member.data() || !dataOnly)) {
          nodes.add(member.node());
        }
      }
      return Collections.unmodifiableList(nodes);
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
    return source.view().nodes(true);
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
        listen(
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

  private synchronized Registration listen(Consumer<MembershipChange> watcher) {
    if (watchers.isEmpty()) {
      shared = source.listen(change -> watchers().forEach(each -> each.accept(change)));
    }
    watchers.add(watcher);
    return () -> remove(watcher);
  }

  private synchronized List<Consumer<MembershipChange>> watchers() {
    return List.copyOf(watchers);
  }

  private synchronized void remove(Consumer<MembershipChange> watcher) {
    if (watchers.remove(watcher) && watchers.isEmpty()) {
      shared.close();
    }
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

  @FunctionalInterface
  public interface Registration extends AutoCloseable {

    @Override
    void close();
  }
}
