package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;

/** Checks invariant 8 for rollbacks: once one is reported, no controller starts that version. */
final class Rollbacks {

  private final World world;
  private final IdentityHashMap<Object, Long> sentAt = new IdentityHashMap<>();
  private final Map<Update, Long> reportedAt = new HashMap<>();

  private record Update(String mesh, Version version) {}

  Rollbacks(World world) {
    this.world = world;
  }

  /** Whether the failure of a command says that its update was rolled back. */
  static boolean isReportedBy(String failure) {
    return failure.contains("the update was rolled back");
  }

  void onReported(String mesh, Version version) {
    reportedAt.putIfAbsent(new Update(mesh, version), world.timeline.now());
  }

  void onSent(Object request, Future<?> answer) {
    if (request instanceof SpawnProcs || request instanceof SpawnActors) {
      sentAt.putIfAbsent(request, world.timeline.now());
    }
  }

  /** A start may have been on its way. No controller has sent that of a stand-in. */
  void onChange(Instance instance, Status before) {
    Long reported = reportedAt.get(new Update(instance.mesh, instance.version));
    if (before == Status.NOT_EXIST
        && reported != null
        && sentAt.getOrDefault(instance.request, reported) > reported
        && !world.losses.mayUndoCommandsTo(instance.mesh)) {
      world.fail(Invariant.SETTLED, "a version starts after its rollback", instance);
    }
  }
}
