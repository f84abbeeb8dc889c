package dev.vertxmesh.node;

import dev.vertxmesh.host.HostAgent;
import dev.vertxmesh.logging.LogSetup;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;

/**
 * Runs a host in a Vertx that is already clustered, such as that of an application or a Vert.x
 * launcher. Its configuration holds settings, flat or nested. Undeploying it, closing its Vertx or
 * terminating its JVM stops its procs.
 *
 * <p>The start fails, and leaves nothing behind, if a setting is unknown or invalid, timeouts
 * contradict each other, HTTP writes are enabled without a token, the host's name is taken, or the
 * Vertx is not clustered by Hazelcast. Unsafe cluster defaults are logged as warnings.
 */
public final class HostVerticle extends VerticleBase {

  private static final Logger LOG = StderrLogging.logger(HostVerticle.class);
  private static final Duration LEAVE_TIME = Duration.ofSeconds(15);

  private Optional<ShutdownHook> hook = Optional.empty();

  /** A host whose settings come from the process and from {@code config()}. */
  public HostVerticle() {}

  @Override
  public Future<?> start() {
    Platform.requireVertxAndHazelcast();
    Settings settings = Settings.ofVerticle(Json.flatten(config()));
    if (!StderrLogging.hasProvider()) {
      LOG.warn(
          "this application has no SLF4J provider: most warnings of the mesh are lost. Add one,"
              + " such as org.slf4j:slf4j-jdk14");
    }
    LogSetup.apply(settings);
    HostNode.requireSound(settings);
    HostAgent agent = new HostAgent(ClusteredVertx.withKeys(vertx, settings), 0);
    Duration limit = settings.get(MeshSettings.CLEANUP_TIMEOUT).plus(LEAVE_TIME);
    return HostNode.deploy(vertx, agent, settings, new NodeApi(settings))
        .onSuccess(
            deployed ->
                hook =
                    Optional.of(
                        new ShutdownHook(() -> undeploy(deployed), limit, agent::stopExtension)));
  }

  /** The agent stops first, because moving its ranks needs the rest of the host. */
  private void undeploy(String agent) {
    context.runOnContext(
        turn -> vertx.undeploy(agent).onSuccess(moved -> vertx.undeploy(deploymentID())));
  }

  @Override
  public Future<?> stop() {
    hook.ifPresent(ShutdownHook::close);
    return Future.succeededFuture();
  }
}
