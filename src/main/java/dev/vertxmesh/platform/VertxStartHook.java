package dev.vertxmesh.platform;

import io.vertx.core.VertxOptions;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.spi.VertxServiceProvider;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.transport.Transport;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;

/** A service provider that can choose the cluster manager of each Vertx before it is built. */
public abstract class VertxStartHook implements VertxServiceProvider {

  /** Its return type differs in Vert.x 5.0, so a compiled call would not link there. */
  private static final Method SET_TRANSPORT =
      PrivateMembers.method(VertxBootstrap.class, "transport", 1);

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
        .ifPresent(
            manager -> {
              Transport chosen = bootstrap.transport();
              // Vert.x would fall back to NIO later, without what is added here.
              Transport used =
                  chosen != null && chosen.isAvailable()
                      ? chosen
                      : io.vertx.core.transport.Transport.NIO.implementation();
              bootstrap.clusterManager(manager);
              transport(manager, used)
                  .ifPresent(own -> PrivateMembers.call(SET_TRANSPORT, bootstrap, own));
            });
  }

  /** Whether the Vertx will be clustered. Vert.x reveals that only by the method that builds it. */
  protected static boolean buildsCluster() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames.anyMatch(
                    frame ->
                        frame.getClassName().startsWith("io.vertx.core.")
                            && frame.getMethodName().equals("buildClustered")));
  }

  /**
   * Returns the cluster manager to use, or nothing to leave the choice to others.
   *
   * @param chosen the choice of the application, or of an earlier service provider
   * @param options the options of the new Vertx, which may still be changed
   */
  protected abstract Optional<ClusterManager> replace(
      Optional<ClusterManager> chosen, VertxOptions options);

  /** Returns the transport for a manager from {@link #replace}, or nothing to keep {@code used}. */
  protected abstract Optional<Transport> transport(ClusterManager manager, Transport used);
}
