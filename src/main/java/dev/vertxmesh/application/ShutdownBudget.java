package dev.vertxmesh.application;

import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Divides the time of an application's shutdown among its stages, so that it is over in time
 * however many verticles do not stop. The last tenth is left to Vert.x and the JVM.
 */
public record ShutdownBudget(Settings settings) {

  /**
   * The deadline of the handover. The controllers plan their moves and stops by it, and plain
   * messages wait for their successors until then.
   */
  Duration handover() {
    return withinCleanup(share(20));
  }

  /**
   * The part of the handover for moving the ranks, and for stopping those that cannot move in their
   * order.
   */
  Duration moves() {
    return withinCleanup(share(17));
  }

  /** The deadline for the withdrawal of a name, which no other stage follows. */
  Duration withdrawal() {
    return withinCleanup(share(30));
  }

  /** For stopping together whatever the moves have left. */
  Duration lastStop() {
    return withinCleanup(share(4));
  }

  /** For all of those, and for giving up the controllers and the vote. */
  Duration leaving() {
    return share(24);
  }

  /** For the supervised verticles, after the JVM has {@code spent} that long on leaving. */
  Duration afterLeaving(Duration spent) {
    return share(27).minus(Collections.min(List.of(spent, leaving())));
  }

  /** For each supervised verticle, and again for those that then stop together. */
  Duration supervisedStop(Duration spent) {
    Duration half = afterLeaving(spent).dividedBy(2);
    return withinCleanup(
        Collections.min(List.of(settings.get(MeshSettings.ACTOR_STOP_TIMEOUT), half)));
  }

  private Duration withinCleanup(Duration stage) {
    return Collections.min(List.of(stage, Deadlines.cleanupLimit(settings).orElse(stage)));
  }

  private Duration share(int seconds) {
    return Deadlines.ofShutdown(settings, seconds);
  }
}
