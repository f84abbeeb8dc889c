package dev.vertxmesh.controller;

import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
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
  private Future<Void> removal = Future.succeededFuture();

  /** The next write, while it waits for the one before it. */
  private Optional<Future<Void>> queued = Optional.empty();

  /** The revision that is durable, and the highest that a write may have left somewhere. */
  private long stored;

  private long used;

  Succession(ControlledMesh mesh, long revision) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.stored = revision;
    this.used = revision;
  }

  private SavedMesh save(PlanRunner.Saved plan, long revision) {
    return new SavedMesh(
        new SavedMesh.State(
            revision, plan, mesh.strategy.save(), mesh.gate.baselines(), mesh.isExhausted()),
        List.copyOf(mesh.publisher.subscribers().all()),
        mesh.publisher.log().save(MOST_EVENTS, scope.now()));
  }

  /** Continues the events of the controller before this one. */
  void restore(SavedMesh saved) {
    mesh.publisher.restore(saved.subscribers(), saved.events(), UNSAVED_NOTICES);
  }

  /** A mesh that is still being spawned does not fail over. */
  private boolean isStored() {
    return scope.resident() && mesh.isUp() && !closed;
  }

  /** Something has changed that a successor should know; completes once it would. */
  Future<?> changed() {
    if (!isStored()) {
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
                inTurn(() -> put(mesh.runner.save(), stored))
                    .onFailure(this::warn)
                    .onComplete(done -> next.tryComplete());
              });
    }
    return known.future();
  }

  /**
   * Writes the state as it is when its turn comes. If the disks of a persistent mesh fail, the
   * registry alone has to do, so that its ranks are still restarted.
   */
  Future<Void> write() {
    if (!isStored()) {
      return Future.succeededFuture();
    }
    if (queued.isPresent()) {
      return queued.get();
    }
    boolean waits = !lastWrite.isComplete();
    Future<Void> written =
        inTurn(
                () -> {
                  queued = Optional.empty();
                  return put(mesh.runner.save(), ++used)
                      .recover(
                          failure -> {
                            if (!mesh.runner.policy().persistent()) {
                              return Future.failedFuture(failure);
                            }
                            warn(failure);
                            return put(mesh.runner.save(), stored);
                          });
                })
            .onFailure(this::warn);
    queued = Optional.of(written).filter(any -> waits);
    return written;
  }

  /** Writes a state durably, and runs {@code apply} before anything else is written. */
  Future<Void> commit(Supplier<PlanRunner.Saved> state, Runnable apply) {
    return inTurn(
        () ->
            (isStored()
                    ? put(state.get(), ++used).compose(done -> scope.quorum().confirm())
                    : Future.<Void>succeededFuture())
                .recover(failure -> Future.failedFuture(notStored(failure)))
                .map(
                    written -> {
                      apply.run();
                      return null;
                    }));
  }

  private Throwable notStored(Throwable failure) {
    return ErrorCode.of(failure).equals(Optional.of(ErrorCode.STALE_EPOCH))
        ? failure
        : ErrorCode.of(failure)
            .orElse(ErrorCode.UNAVAILABLE)
            .because(
                "mesh '%s' cannot be stored: %s"
                    .formatted(scope.mesh(), EventBusClient.describe(failure)));
  }

  private Future<Void> inTurn(Supplier<Future<Void>> write) {
    Promise<Void> done = Promise.promise();
    Future<?> before = lastWrite;
    Promise<Void> turn = Promise.promise();
    lastWrite = turn.future();
    before
        .transform(any -> write.get())
        .onComplete(
            written -> {
              turn.complete();
              done.handle(written);
            });
    return done.future();
  }

  private Future<Void> put(PlanRunner.Saved plan, long revision) {
    return scope
        .registry()
        .save(scope.term(), save(plan, revision))
        .map(
            ours -> {
              if (!ours) {
                mesh.onSuperseded("the registry has the state of a later controller");
                throw ErrorCode.STALE_EPOCH.because("another host takes over mesh " + scope.mesh());
              }
              stored = revision;
              return null;
            });
  }

  private void warn(Throwable failure) {
    LOG.warn("mesh {}: its state was not stored: {}", scope.mesh(), failure.getMessage());
  }

  /** The mesh has ended: nobody is to take it over. */
  Future<?> remove() {
    if (isStored()) {
      close();
      removal =
          inTurn(
              () ->
                  scope
                      .registry()
                      .delete(scope.term(), save(mesh.runner.save(), stored))
                      .mapEmpty());
    }
    return lastWrite;
  }

  /** Fails if a mesh that has ended may return: from a disk, or from behind a partition. */
  Future<Void> requireRemoved() {
    if (!scope.resident()) {
      return Future.succeededFuture();
    }
    return (mesh.runner.policy().persistent() ? removal : Future.<Void>succeededFuture())
        .compose(done -> scope.quorum().confirm())
        .recover(
            failure ->
                Future.failedFuture(
                    ErrorCode.UNAVAILABLE.because(
                        "mesh '%s' has stopped here, but other hosts may keep it: %s"
                            .formatted(scope.mesh(), EventBusClient.describe(failure)))));
  }

  void close() {
    closed = true;
    scope.scheduler().cancel(timer);
    known.tryComplete();
  }

  /** The node that can go on with the mesh when this one ends; none if the mesh ends as well. */
  Future<Optional<String>> successor() {
    if (!scope.resident() || mesh.phase() != Phase.RUNNING) {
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
