package dev.vertxmesh.node;

import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.host.HostAgent;
import dev.vertxmesh.logging.LogSetup;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.ClusterSettings;
import dev.vertxmesh.runtime.ShutdownHook;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;

/**
 * Runs a host in a Vertx that is already clustered, such as that of an application or a Vert.x
 * launcher. Its configuration holds settings, flat or nested. Undeploying it, closing its Vertx or
 * terminating its JVM migrates its ranks to other hosts, and stops its procs. So does a request to
 * shut down, after which this verticle stays deployed and does nothing.
 *
 * <p>The start fails, and leaves nothing behind, if a setting is unknown or invalid, timeouts
 * contradict each other, HTTP writes are enabled without a token, the host's name is taken, or the
 * Vertx is not a data member of a Hazelcast cluster. It also fails if other users or machines can
 * connect to that Vertx: join with {@link ClusteredVertx}.
 */
public final class HostVerticle extends VerticleBase {

  private static final Logger LOG = StderrLogging.logger(HostVerticle.class);
  private static final Duration LEAVE_TIME = Duration.ofSeconds(15);

  private EmbeddedHost host;
  private Optional<ShutdownHook> hook = Optional.empty();

  /** A host whose settings come from the process and from {@code config()}. */
  public HostVerticle() {}

  @Override
  public Future<?> start() {
    Platform.requireVertx();
    Registry registry = Registry.ofCluster(vertx);
    Platform.requireVertxAndHazelcast();
    Settings settings = Settings.ofVerticle(Json.flatten(config()));
    if (!StderrLogging.hasProvider()) {
      LOG.warn(
          "this application has no SLF4J provider: most warnings of the mesh are lost. Add one,"
              + " such as org.slf4j:slf4j-jdk14");
    }
    LogSetup.apply(settings);
    HostNode.requireValid(settings);
    if (registry.membership().isLite()) {
      throw new IllegalStateException(
          "mesh:host cannot run in a lite member, because a host holds cluster data. Make this JVM a data member (no lite-member in its Hazelcast configuration, and no ClientNode), or deploy mesh:proc to run actors in it");
    }
    if (ApplicationNode.isVoter(vertx)) {
      throw new IllegalStateException(
          "mesh:host cannot run in a JVM that has called Mesh.singleton or Mesh.spread with a supplier, because a JVM has only one vote. Run the host in a JVM of its own, with `mesh up`");
    }
    // Beyond loopback, the interface is also that of the procs.
    ClusterSettings.requireApplied(
        vertx,
        settings,
        ClusterSettings.in(settings).stream()
            .filter(
                setting ->
                    setting != MeshSettings.CLUSTER_INTERFACE
                        || (registry.membership().isLoopback()
                            && !HazelcastConfigs.isLoopback(settings.text(setting))))
            .toList());
    HostAgent agent = new HostAgent(HostNode.ofMember(vertx, settings), 0);
    Duration limit = settings.get(MeshSettings.CLEANUP_TIMEOUT).plus(LEAVE_TIME);
    host = new EmbeddedHost(agent, settings);
    // The hook does not undeploy this verticle, because a launcher does that at the same time.
    Runnable stop = () -> context.runOnContext(turn -> stop());
    // The host is not a child of this verticle, because Vert.x undeploys children before it calls
    // stop().
    return Contexts.deploy(vertx, () -> host, new DeploymentOptions())
        .onSuccess(
            deployed -> {
              try {
                hook = Optional.of(new ShutdownHook(stop, limit, agent::stopExtension));
              } catch (IllegalStateException exiting) {
                LOG.debug("the JVM began to exit while the host was starting");
              }
              agent.shutdownRequested().onSuccess(requested -> stop.run());
            });
  }

  @Override
  public Future<?> stop() {
    return host.shutDown().andThen(stopped -> hook.ifPresent(ShutdownHook::close));
  }
}
