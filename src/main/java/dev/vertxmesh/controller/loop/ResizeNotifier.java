package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.ResizeActors;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * Notifies the actors of a new extent before senders learn of it. It compares the extent with the
 * registry, so a successor completes a notification that a lost controller had begun.
 */
public final class ResizeNotifier {

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final MeshView mesh;
  private final ControllerContext scope;
  private Extent announced;
  private ResizeActors latest;
  private Future<?> notified = Future.succeededFuture();

  public ResizeNotifier(MeshView mesh, Extent registered) {
    this.mesh = mesh;
    this.scope = mesh.scope();
    this.announced = registered;
  }

  /** Sends {@code extent} if it is new, and succeeds once each proc has answered or timed out. */
  public Future<?> announce(Extent extent) {
    if (scope.spec().kind() == MeshKind.ACTORS
        && !scope.followsService()
        && !extent.equals(announced)) {
      announced = extent;
      latest = new ResizeActors(scope.mesh(), scope.epoch(), mesh.desired().generation(), extent);
      Future<?> answers = Future.join(procs().map(proc -> send(proc, latest)).toList());
      notified = notified.compose(earlier -> answers.<Void>mapEmpty().otherwiseEmpty());
    }
    return notified;
  }

  private Stream<Member> procs() {
    return mesh.phase() == Phase.RUNNING
        ? mesh.assignments().instanceStates().stream().map(one -> one.state().member()).distinct()
        : Stream.empty();
  }

  /** Sends the request, and retries until the proc answers. A refusal is not retried. */
  private Future<?> send(Member proc, ResizeActors request) {
    Duration timeout = scope.settings().get(MeshSettings.NOTICE_TIMEOUT);
    return scope
        .client()
        .tell(scope.addressOf(proc), Action.RESIZE_ACTORS, request, timeout)
        .onFailure(
            failure -> {
              if (ErrorCode.of(failure).isEmpty() && isNeeded(proc, request)) {
                scope.after(RETRY_DELAY, () -> send(proc, request));
              }
            });
  }

  private boolean isNeeded(Member proc, ResizeActors request) {
    return request.equals(latest) && procs().anyMatch(proc::equals);
  }
}
