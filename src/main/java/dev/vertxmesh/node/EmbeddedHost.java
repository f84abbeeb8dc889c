package dev.vertxmesh.node;

import dev.vertxmesh.host.HostAgent;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.Optional;

/**
 * The parts of a host in an application's JVM. Its agent must stop first, because migrating its
 * ranks needs the store and the controllers, and Vert.x would undeploy them all at once.
 */
final class EmbeddedHost extends VerticleBase implements Shareable {

  private final HostAgent agent;
  private final Settings settings;
  private String agentDeployment;
  private Optional<Future<?>> agentStop = Optional.empty();
  private Optional<Future<?>> shutdown = Optional.empty();

  EmbeddedHost(HostAgent agent, Settings settings) {
    this.agent = agent;
    this.settings = settings;
  }

  /** Migrates the ranks of the host that is embedded in {@code vertx}, if any. Never fails. */
  static Future<?> stopAgentOf(Vertx vertx) {
    return Future.join(hostsOf(vertx).values().stream().map(EmbeddedHost::stopAgent).toList());
  }

  private static LocalMap<String, EmbeddedHost> hostsOf(Vertx vertx) {
    return vertx.sharedData().getLocalMap(EmbeddedHost.class.getName());
  }

  @Override
  public Future<?> start() {
    return HostNode.deploy(vertx, agent, settings, new NodeApi(settings))
        .onSuccess(
            deployed -> {
              agentDeployment = deployed;
              hostsOf(vertx).put(deploymentID(), this);
              delayClose(vertx);
            });
  }

  /**
   * Makes the close of Vert.x wait for the shutdown, because it would not wait for parts that are
   * already stopping, and would log an error for each. The hook stays until Vert.x closes, so it
   * must not refer to a particular host.
   */
  private static void delayClose(Vertx vertx) {
    Contexts.onClose(
        vertx,
        closed ->
            Future.join(hostsOf(vertx).values().stream().map(EmbeddedHost::shutDown).toList())
                .onComplete(done -> closed.succeed()));
  }

  /** Stops the agent once. All callers wait for the same stop, whatever their threads and order. */
  private synchronized Future<?> stopAgent() {
    if (agentStop.isEmpty()) {
      agentStop =
          Optional.of(Contexts.on(context, () -> vertx.undeploy(agentDeployment)).otherwiseEmpty());
    }
    return agentStop.get();
  }

  /** Stops the agent and then the other parts, once. Never fails. */
  synchronized Future<?> shutDown() {
    if (shutdown.isEmpty()) {
      shutdown =
          Optional.of(
              stopAgent()
                  .compose(migrated -> Contexts.on(context, () -> vertx.undeploy(deploymentID())))
                  .andThen(done -> hostsOf(vertx).remove(deploymentID()))
                  .otherwiseEmpty());
    }
    return shutdown.get();
  }
}
