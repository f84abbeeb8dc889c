package dev.vertxmesh.registry;

import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import io.vertx.core.Handler;
import java.util.List;

/** The members of the cluster as one node sees them, by Vert.x node id. */
public interface Members {

  /** Up to so many hosts, each tells all others of every change, and reacts to it, at once. */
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

  /** The member of the cluster that speaks for a node: the node itself if it is a member. */
  static String memberOf(String node) {
    int slash = node.indexOf('/');
    return slash < 0 ? node : node.substring(0, slash);
  }

  /** Whether a member speaks for that node. */
  static boolean isAttached(String node) {
    return node.indexOf('/') > 0;
  }
}
