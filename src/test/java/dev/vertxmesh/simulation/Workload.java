package dev.vertxmesh.simulation;

import io.vertx.core.Future;

/**
 * Further calls that every JVM of an application makes, with their own changes and checks. {@link
 * ApplicationRuns} adds them to the random runs. Checks 1 and 2 apply to their ranks too.
 */
interface Workload {
  /** Whether the mesh is one of its own, whose size and rest it checks by itself. */
  boolean owns(String mesh);

  /** Makes its calls on the event loop of a JVM that has started. Must not fail. */
  Future<?> call(ApplicationJvm jvm);

  /** Gets each instance of any mesh, when it is created and after each change of its status. */
  default void onChange(OfferedActor actor) {}

  /** May make a change of its own, between two changes or faults of the application. */
  default void step(Dice dice) {}

  /** Waits until its own changes are over, because they can crowd a JVM. */
  default void awaitSteps() {}

  /** Waits for its final state, once the faults have ceased and the JVMs have converged. */
  void awaitConvergence();
}
