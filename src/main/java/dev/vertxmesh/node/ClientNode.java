package dev.vertxmesh.node;

import dev.vertxmesh.logging.LogSetup;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** A node of the cluster for applications: it holds no data and runs no procs. */
public final class ClientNode {

  private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(15);

  private final Vertx vertx;

  private ClientNode(Vertx vertx) {
    this.vertx = vertx;
  }

  /**
   * Joins the cluster, with the settings that this process was started with; fails with a {@link
   * ClusterStartException} if there is no host to join.
   */
  public static Future<ClientNode> join() {
    return join(Settings.defaults());
  }

  /**
   * Like {@link #join()}, but with the given settings. If none of them is set explicitly, the
   * settings of the process apply.
   */
  public static Future<ClientNode> join(Settings given) {
    ClusterOptions options;
    try {
      Settings settings =
          given.explicit().isEmpty() ? Settings.fromProcess(Optional.empty(), Map.of()) : given;
      LogSetup.apply(settings);
      options = ClusterOptions.client(settings);
    } catch (IllegalArgumentException bad) {
      return Future.failedFuture(bad);
    }
    return ClusteredVertx.start(options).map(ClientNode::new);
  }

  public Vertx vertx() {
    return vertx;
  }

  /** Leaves the cluster. The meshes that this node owns stop. */
  public Future<Void> close() {
    return ClusteredVertx.leave(vertx, LEAVE_TIMEOUT);
  }
}
