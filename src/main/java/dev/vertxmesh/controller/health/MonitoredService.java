package dev.vertxmesh.controller.health;

import dev.vertxmesh.reconciler.Rollout;
import dev.vertxmesh.verdict.Verdict;
import io.vertx.core.Future;
import java.util.List;
import org.slf4j.event.Level;

/** What the monitors see of a service, and what they can ask of its controller. */
interface MonitoredService {

  /**
   * A proc that serves.
   *
   * @param onTrial whether it is being compared: the new instance of an update, or the control
   */
  record Replica(
      int rank, String proc, String host, long incarnation, int version, boolean onTrial) {}

  /** The time of the mesh, in milliseconds. */
  long now();

  Rollout rollout();

  List<Replica> replicas();

  /** Whether the service runs with quorum, and neither a deployment nor a replica is changing. */
  boolean isAtRest();

  /** Whether a replica of the previous version may run beside one of the current version. */
  boolean allowsControl();

  /** Keeps the verdict with its version, and has the reconciler look at it. */
  void onVerdict(int version, Verdict verdict);

  /** Stores that the control of that update is to start or to stop. */
  Future<Void> setControl(long update, boolean wanted);

  /** Stores that that update is rolled back. */
  Future<Void> rollBack(long update, Verdict verdict);

  /** Stores a restart of the replica; its event gets the {@code evidence}. */
  Future<Void> replace(Replica replica, String reason, List<String> evidence);

  void log(Level level, String message);
}
