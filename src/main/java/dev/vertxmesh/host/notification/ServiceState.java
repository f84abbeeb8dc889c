package dev.vertxmesh.host.notification;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.BeforeUpdateRun;
import dev.vertxmesh.protocol.MeshState.DesiredState;
import dev.vertxmesh.protocol.MeshState.VersionSummary;
import dev.vertxmesh.protocol.MeshState.Waiting;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A service at one moment, as the controllers of its meshes describe it.
 *
 * @param actors present if it is clustered, and its actor mesh runs
 * @param takeovers how often its controllers have failed over
 */
record ServiceState(
    String name, boolean clustered, MeshState procs, Optional<MeshState> actors, long takeovers) {

  List<VersionSummary> versions() {
    return procs.desired().map(DesiredState::versions).orElse(List.of());
  }

  /** Quotes a cause for the webhook, omitting raw request paths, which clients control. */
  String details(String cause) {
    List<Verdict> verdicts = versions().stream().flatMap(one -> one.verdict().stream()).toList();
    return ChatText.details(Verdict.withoutRawPaths(cause, verdicts));
  }

  Optional<BeforeUpdateRun> beforeUpdate() {
    return procs.desired().flatMap(DesiredState::beforeUpdate);
  }

  /** The number of the version that all replicas should have. */
  int target() {
    return procs.desired().map(DesiredState::version).orElse(0);
  }

  boolean isRolling() {
    return procs.roll().filter(MeshState.Roll::underWay).isPresent();
  }

  /** Whether all desired replicas are running. */
  boolean isReady() {
    boolean lacksActors = clustered && actors.isEmpty();
    return desired()
        .allMatch(one -> one.ready() >= one.ranks() && (!lacksActors || one.ranks() == 0));
  }

  /**
   * Whether the service is ready with at least one replica. A new service has none until its
   * before-update task has run.
   */
  boolean hasStarted() {
    return isReady() && desired().allMatch(one -> one.ready() > 0);
  }

  List<Waiting> unhealthy() {
    return desired().flatMap(one -> one.unhealthy().orElse(List.of()).stream()).distinct().toList();
  }

  /** For each mesh, the failures and unrequested exits after {@code time}, oldest first. */
  List<List<MeshEvent>> crashesAfter(Instant time) {
    return meshes()
        .map(
            mesh ->
                mesh.failures().stream()
                    .filter(event -> event.time().isAfter(time) && isCrash(event))
                    .toList())
        .toList();
  }

  private static boolean isCrash(MeshEvent event) {
    return event.isFailure()
        || (event.isEnd()
            && event.cause().learned() != DetectedBy.REQUEST
            && event.next().equals(Optional.of(MeshEvent.Next.RESTARTING)));
  }

  private Stream<MeshState> meshes() {
    return Stream.concat(actors.stream(), Stream.of(procs));
  }

  private Stream<DesiredState> desired() {
    return meshes().flatMap(mesh -> mesh.desired().stream());
  }
}
