package dev.vertxmesh.controller;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a controller has from the one before it, and leaves to the next. If there can be a next one,
 * the registry keeps what that needs; changes that follow each other closely are one write.
 */
final class Succession {

  private static final Logger LOG = LoggerFactory.getLogger(Succession.class);
  private static final Duration TOGETHER = Duration.ofMillis(100);
  private static final long NONE = -1;
  private static final int MOST_EVENTS = 100;

  /** After a crash: so many notices may not have been saved. */
  private static final long UNSAVED_NOTICES = 1_000;

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private long timer = NONE;
  private Promise<Void> known = Promise.promise();
  private boolean closed;
  private Future<?> lastWrite = Future.succeededFuture();

  Succession(ControlledMesh mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope;
  }

  /** Whether the mesh has come up, and is not being stopped. */
  private boolean isRunning() {
    return mesh.phase() == ControlledMesh.Phase.RUNNING;
  }

  private SavedMesh save() {
    return new SavedMesh(
        scope.order().save(),
        isRunning(),
        mesh.strategy.save(),
        mesh.states.save(),
        mesh.restarter.save(),
        mesh.strength.released(),
        List.copyOf(mesh.publisher.subscribers().all()),
        mesh.publisher.log().save(MOST_EVENTS, scope.now()));
  }

  /** Goes on where the controller before this one has stopped. */
  void restore(SavedMesh saved) {
    scope.order().restore(saved.order());
    saved.states().forEach(report -> mesh.states.apply(report.ranks(), report.state()));
    mesh.strength.onStop(saved.released(), false);
    mesh.publisher.restore(saved.subscribers(), saved.events(), UNSAVED_NOTICES);
    mesh.restarter.restore(saved.restarts());
  }

  /** Something has changed that a successor needs; completes once it would know. */
  Future<?> changed() {
    if (!scope.resident() || closed) {
      return lastWrite;
    }
    if (timer == NONE) {
      Promise<Void> next = Promise.promise();
      known = next;
      timer =
          scope.after(
              TOGETHER,
              () -> {
                timer = NONE;
                write().onComplete(done -> next.tryComplete());
              });
    }
    return known.future();
  }

  /** Completes also if the registry does not take it: then the next change writes it. */
  Future<?> write() {
    if (!scope.resident() || closed) {
      return lastWrite;
    }
    SavedMesh saved = save();
    lastWrite =
        lastWrite.compose(
            before ->
                scope
                    .registry()
                    .save(scope.term(), saved)
                    .onFailure(
                        failure ->
                            LOG.warn(
                                "{}: no other host could go on with it now: {}",
                                scope.mesh(),
                                failure.getMessage()))
                    .otherwise(false));
    return lastWrite;
  }

  /** The mesh has ended: nobody is to go on with it. */
  Future<?> remove() {
    if (!scope.resident() || closed) {
      return lastWrite;
    }
    SavedMesh saved = save();
    close();
    lastWrite =
        lastWrite.compose(before -> scope.registry().delete(scope.term(), saved)).otherwise(false);
    return lastWrite;
  }

  void close() {
    closed = true;
    scope.scheduler().cancel(timer);
    known.tryComplete();
  }

  /** The node that can go on with the mesh when this one ends; none if the mesh ends as well. */
  Future<Optional<String>> successor() {
    if (!scope.resident() || !isRunning()) {
      return Future.succeededFuture(Optional.empty());
    }
    String here = scope.registry().membership().localNode();
    return scope
        .node()
        .quorum()
        .review()
        .map(
            reviewed ->
                Failover.successor(
                    scope.mesh(),
                    scope.node().quorum().voters().stream().filter(node -> !node.equals(here))))
        .otherwise(Optional.empty());
  }

  /** Once this controller is quiet, and what it leaves is written. */
  Future<Void> handOver(String successor) {
    return scope
        .client()
        .tell(
            Addresses.spawn(successor),
            Action.TAKE_OVER,
            new MeshQuery(scope.mesh()),
            scope.settings().get(MeshSettings.CLEANUP_TIMEOUT))
        .onFailure(
            failure ->
                LOG.warn(
                    "mesh {}: node {} does not go on with it yet: {}",
                    scope.mesh(),
                    successor,
                    EventBusClient.describe(failure)));
  }
}
