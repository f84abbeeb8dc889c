package dev.vertxmesh.platform;

import io.vertx.core.VertxOptions;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.spi.VertxServiceProvider;
import io.vertx.core.spi.cluster.ClusterManager;
import java.util.Objects;
import java.util.Optional;

/**
 * A service provider that can choose the cluster manager of each Vertx before it is built. It
 * cannot know whether that Vertx will be clustered.
 */
public abstract class VertxStartHook implements VertxServiceProvider {

  protected VertxStartHook() {
    try {
      Class.forName("io.vertx.core.Deployable", false, VertxStartHook.class.getClassLoader());
    } catch (ClassNotFoundException beforeVertx5) {
      // Such a Vert.x would fail with an AbstractMethodError when it calls this hook.
      Platform.requireVertx();
    }
    Objects.requireNonNull(Duplicates.UNIT);
  }

  @Override
  public final void init(VertxBootstrap bootstrap) {
    replace(Optional.ofNullable(bootstrap.clusterManager()), bootstrap.options())
        .ifPresent(bootstrap::clusterManager);
  }

  /**
   * Returns the cluster manager to use, or nothing to leave the choice to others.
   *
   * @param chosen the choice of the application, or of an earlier service provider
   * @param options the options of the new Vertx, which may still be changed
   */
  protected abstract Optional<ClusterManager> replace(
      Optional<ClusterManager> chosen, VertxOptions options);
}
