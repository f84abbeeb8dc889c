package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.health.HealthGate;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Followers;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/**
 * Observes the hosts or procs on which a mesh runs, and provides the results to the reconciler.
 * Each kind of mesh has its own implementation.
 */
public interface MemberObserver {

  /** The requests of one polling round. */
  List<PollRequest> polls();

  /** Reads the answer to a {@code poll}, or a report that an agent has sent by itself. */
  void read(StateReport report, Optional<ReportReader.Poll> poll);

  /** Where procs, or directly placed actors, may run. */
  default Hosts hosts() {
    return Hosts.UNKNOWN;
  }

  /**
   * The voters that accept ranks of this mesh; empty unless it moves between an application's JVMs.
   */
  default List<String> offeringNodes() {
    return List.of();
  }

  /** Reads the report of an agent on which an earlier mesh of this name holds the spawn up. */
  default void onRemnant(StateReport report) {}

  /** Why no rank may start now. */
  default Optional<String> obstacle() {
    return Optional.empty();
  }

  /** The target member of each block of ranks; empty for a mesh that starts procs. */
  default List<Target> targets() {
    return List.of();
  }

  /** Returns the latest health check and clears it, so that only one plan uses it. */
  default Check check() {
    return Check.NONE;
  }

  default Followers followers() {
    return Followers.NONE;
  }

  /** The health gate for a rolling update to {@code spec}. */
  default Future<HealthGate.Rules> gateFor(SpawnMesh spec) {
    return Future.succeededFuture(HealthGate.Rules.of(spec, List.of()));
  }

  /** Whether everything on a member of a lost node is known to have terminated. */
  default boolean isGone(Member member) {
    return false;
  }

  /** Subscribes to any reports that the mesh needs in addition to those of its members. */
  default Future<?> prepare() {
    return Future.succeededFuture();
  }

  /** Learns what a new mesh needs, before it is stored. */
  default Future<?> beforeSpawn() {
    return Future.succeededFuture();
  }

  /** Learns what a successor needs for its first plan. Never fails. */
  default Future<?> beforeTakeover() {
    return Future.succeededFuture();
  }

  /** Adds the handlers that only this kind of mesh has. */
  void serve(Endpoint endpoint);

  /** Starts the observations that {@code plan} waits for. */
  default void onPlan(Plan plan) {}

  default void onRound() {}

  default void onMembership() {}

  default void close() {}
}
