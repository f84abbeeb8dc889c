package dev.vertxmesh.host.attach;

import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.security.PeerUser;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Safeguards for Vert.x's lookups of nodes and consumers. The cluster managers of members and of
 * procs both use them.
 */
public final class NodeLookups {

  private static final long RETRY_MILLIS = 100;
  private static final int MAX_RETRIES = 100;

  private NodeLookups() {}

  /**
   * Looks up a node's endpoint, and retries for about 10 s while that node is a member. A merge
   * restores consumers and endpoints separately, and Vert.x silently drops the messages for a node
   * without an endpoint.
   */
  public static Future<NodeInfo> awaitNodeInfo(
      Vertx vertx, Supplier<Future<NodeInfo>> lookup, BooleanSupplier isMember) {
    return awaitNodeInfo(vertx, lookup, isMember, MAX_RETRIES);
  }

  private static Future<NodeInfo> awaitNodeInfo(
      Vertx vertx, Supplier<Future<NodeInfo>> lookup, BooleanSupplier isMember, int retries) {
    return lookup
        .get()
        .recover(
            failure -> {
              boolean isMissing = failure instanceof VertxException;
              if (!isMissing || retries == 0 || !isMember.getAsBoolean()) {
                return Future.failedFuture(failure);
              }
              // On the sender's context, the timer would be cancelled when its verticle is
              // undeployed.
              return Contexts.on(Contexts.eventBus(vertx), () -> vertx.timer(RETRY_MILLIS))
                  .compose(due -> awaitNodeInfo(vertx, lookup, isMember, retries - 1));
            });
  }

  /**
   * Passes a node's endpoint to Vert.x on the agents' event loop. Vert.x connects from that loop;
   * on another one, a blocking actor could delay the messages to the node. Fails if another user's
   * process listens at the endpoint, because it may have taken the port of a node that has exited.
   */
  public static void provideNodeInfo(
      Vertx vertx, Future<NodeInfo> found, Completable<NodeInfo> promise) {
    Context agentContext = Contexts.eventBus(vertx);
    found
        .onFailure(promise::fail)
        .onSuccess(
            node -> Blocking.run(agentContext, () -> requireSameUser(node)).onComplete(promise));
  }

  /**
   * Passes the consumers of an address to Vert.x. If there are none, it names this node, where
   * delivery fails too, and then invalidates the address. With an empty list, messages would wait
   * for ever if the registrations had changed during the lookup.
   */
  public static Completable<List<RegistrationInfo>> consumersOf(
      String address,
      ClusterManager manager,
      RegistrationListener addresses,
      Completable<List<RegistrationInfo>> promise) {
    return consumersOf(manager, () -> forget(address, addresses), promise);
  }

  static Completable<List<RegistrationInfo>> consumersOf(
      ClusterManager manager, Runnable forget, Completable<List<RegistrationInfo>> promise) {
    return (consumers, failure) -> {
      if (failure != null || !consumers.isEmpty()) {
        promise.complete(consumers, failure);
      } else {
        promise.succeed(List.of(new RegistrationInfo(manager.getNodeId(), 0, true)));
        forget.run();
      }
    };
  }

  /** Makes Vert.x look the address up again when something is sent there. */
  static void forget(String address, RegistrationListener addresses) {
    addresses.registrationsUpdated(new RegistrationUpdateEvent(address, List.of()));
  }

  private static NodeInfo requireSameUser(NodeInfo node) {
    if (PeerUser.listensAt(new InetSocketAddress(node.host(), node.port()))) {
      return node;
    }
    throw new VertxException(
        "no process of this user listens at %s:%s".formatted(node.host(), node.port()), true);
  }
}
