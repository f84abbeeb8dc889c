package dev.vertxmesh.registry;

import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import io.vertx.core.Handler;
import java.util.List;

/** The members of the cluster as one node sees them, by Vert.x node id. */
public interface Members {

  /**
   * The largest cluster in which every host broadcasts each change, and reacts to it, immediately.
   */
  int SMALL_CLUSTER = 7;

  String localNode();

  /** All members, without the procs that are attached to them. */
  List<String> nodes();

  /** Whether {@code node} is a member, or is attached to one. */
  boolean isPresent(String node);

  /** Whether any member holds the registry. */
  boolean hasData();

  /** Calls {@code handler} for each change, in order, on the caller's context. */
  Registration watch(Handler<MembershipChange> handler);

  /** The cluster member that a node is attached to, or the node itself if it is a member. */
  static String memberOf(String node) {
    int slash = node.indexOf('/');
    return slash < 0 ? node : node.substring(0, slash);
  }

  /** Whether the node is attached to a member, instead of being one. */
  static boolean isAttached(String node) {
    return node.indexOf('/') > 0;
  }
}
