package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.StoredStop;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the stop of a mesh and its {@link StoredStop} alike. A JVM that takes over through an
 * arbiter need not have shared a cluster with the last one, so it has no record of the mesh, or an
 * outdated one.
 */
final class SharedStop {

  private static final Logger LOG = LoggerFactory.getLogger(SharedStop.class);
  private static final int MAX_REASON_LENGTH = 200;

  private final CurrentMesh mesh;
  private final ControllerContext scope;

  /** What this controller has sent last, which may belong to a command that was refused. */
  private Optional<String> sent = Optional.empty();

  private Future<?> write = Future.succeededFuture();

  SharedStop(CurrentMesh mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope();
  }

  private Optional<DurableEntries> arbiter(Desired desired) {
    return scope.resident() && !desired.terminating()
        ? scope.quorum().durableEntries()
        : Optional.empty();
  }

  /** The ranks of keys differ between meshes, so only a stop of all keys is shared. */
  private static Ranks shared(Desired desired) {
    return desired.isStopped() || desired.keys().isEmpty() ? desired.stopped() : Ranks.none();
  }

  /** Stores the result of a command, if that stops or resumes ranks. */
  Future<Void> store(Desired next) {
    return arbiter(next).isEmpty() || shared(next).equals(shared(mesh.desired))
        ? Future.succeededFuture()
        : send(next).mapEmpty();
  }

  private Future<?> send(Desired desired) {
    String reason = desired.stops().stream().map(one -> one.stop().reason()).findFirst().orElse("");
    String text =
        Json.toText(
            new StoredStop(
                scope.spec().offerType(),
                scope.epoch(),
                desired.generation(),
                desired.isStopped(),
                desired.isStopped() ? Ranks.none() : shared(desired),
                LogText.truncate(reason, MAX_REASON_LENGTH),
                Instant.ofEpochMilli(scope.scheduler().epochMillis())));
    sent = Optional.of(text);
    write =
        arbiter(desired).orElseThrow().edit(texts -> texts.put(StoredStop.key(scope.mesh()), text));
    return write;
  }

  /**
   * Before each plan, adopts what another mesh or a later state has stored, or else corrects it.
   */
  void review() {
    Optional<DurableEntries> arbiter = arbiter(mesh.desired);
    if (arbiter.isEmpty() || mesh.phase() != Phase.RUNNING || mesh.noQuorum().isPresent()) {
      return;
    }
    Optional<String> text =
        Optional.ofNullable(arbiter.get().known().get(StoredStop.key(scope.mesh())));
    Optional<StoredStop> stored =
        text.map(StoredStop::read).filter(one -> one.type().equals(scope.spec().offerType()));
    Ranks all = mesh.desired.shape().ranks();
    Ranks ranks =
        stored.map(one -> one.all() ? all : one.ranks().intersect(all)).orElse(Ranks.none());
    if (ranks.equals(shared(mesh.desired))) {
      return;
    }
    if (!text.equals(sent) && stored.filter(this::isNews).isPresent()) {
      adopt(ranks, stored.orElseThrow().reason());
    } else if (!mesh.isEditing() && write.isComplete()) {
      send(mesh.desired)
          .onFailure(failure -> LOG.debug("{}: its stop is not stored yet", scope.mesh(), failure));
    }
  }

  /** A controller of release 0.11 stores no stop, so the record of a mesh may be the later one. */
  private boolean isNews(StoredStop stored) {
    return stored.epoch() != scope.epoch() || stored.generation() >= mesh.desired.generation();
  }

  private void adopt(Ranks ranks, String reason) {
    Ranks resumed = shared(mesh.desired).minus(ranks);
    if (!resumed.isEmpty()) {
      mesh.desired =
          mesh.desired.restart(
              new Desired.RestartRequest(
                  resumed, mesh.assignments.incarnation(), "another JVM has resumed it", 0));
    }
    if (!ranks.isEmpty()) {
      LOG.warn(
          "{}, {}, stays stopped, as requested ({}). To resume it, run `mesh restart {}`, or call {} on its handle",
          scope.mesh(),
          ranks.named(),
          reason,
          scope.mesh(),
          scope.spec().isKeyed() ? "resume()" : "restart()");
      Stop stop = new Stop(reason, mesh.stopDeadline().toMillis(), false, false);
      mesh.desired = mesh.desired.stop(new Desired.StopRequest(ranks, stop, false));
    }
  }
}
