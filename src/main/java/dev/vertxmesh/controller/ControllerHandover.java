package dev.vertxmesh.controller;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.ControllerNode;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Chooses the successor of a controller whose node leaves, and asks it to take over.
 *
 * @param refresh brings the voters up to date
 * @param limit how long to wait for the successor
 * @param level how a successor that is late is logged
 */
record ControllerHandover(
    ControllerContext scope, Supplier<Future<?>> refresh, Supplier<Duration> limit, Level level) {

  private static final Logger LOG = LoggerFactory.getLogger(MeshController.class);

  /**
   * How long an application waits for the successor of a controller. That JVM may be leaving too,
   * and then another one takes over as soon as this one has given up its vote.
   */
  private static final Duration APPLICATION_HANDOVER = Duration.ofSeconds(1);

  /** The wait grows by this for each mesh, because the successor may be busy with the others. */
  private static final Duration HANDOVER_PER_MESH = Duration.ofMillis(50);

  static ControllerHandover of(ControllerContext scope) {
    ControllerNode node = scope.node();
    if (scope.failsOver()) {
      // Heartbeats keep the voters current, and a review would cost a query for each mesh.
      return new ControllerHandover(
          scope,
          Future::succeededFuture,
          () -> APPLICATION_HANDOVER.plus(HANDOVER_PER_MESH.multipliedBy(node.census().meshes())),
          Level.INFO);
    }
    return new ControllerHandover(
        scope,
        node.quorum()::review,
        () -> scope.settings().get(MeshSettings.CLEANUP_TIMEOUT),
        Level.WARN);
  }

  /**
   * Prefers the nodes that are {@code offering} the mesh, because the others may be leaving too.
   */
  Future<Optional<String>> successor(Supplier<List<String>> offering) {
    return refresh
        .get()
        .map(reviewed -> among(offering.get()).or(() -> among(scope.node().quorum().voters())))
        .otherwise(Optional.empty());
  }

  private Optional<String> among(List<String> nodes) {
    String here = scope.registry().membership().localNode();
    return successor(scope.mesh(), nodes.stream().filter(other -> !other.equals(here)));
  }

  /** Chooses the next node for a controller, so that controllers spread over {@code nodes}. */
  static Optional<String> successor(String mesh, Stream<String> nodes) {
    return nodes.max(Comparator.comparing(candidate -> hash(mesh + "@" + candidate)));
  }

  private static long hash(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return crc.getValue();
  }

  /** Asks the successor to take over, after the controller has stopped and stored its state. */
  Future<Void> to(String successor) {
    return scope
        .client()
        .tell(
            Addresses.spawn(successor), Action.TAKE_OVER, new MeshQuery(scope.mesh()), limit.get())
        .onFailure(
            failure ->
                LOG.atLevel(level)
                    .log(
                        "mesh {}: node {} has not taken over its controller yet: {}",
                        scope.mesh(),
                        successor,
                        ReplyFailures.describe(failure)));
  }
}
