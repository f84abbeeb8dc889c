package dev.vertxmesh.application;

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

  /** What Kubernetes grants a pod by default. The stages are given in seconds of that. */
  private static final int GRACE_SECONDS = 30;

  /**
   * The deadline with which controllers plan their moves, so that each rank has its stop timeout.
   */
  Duration moves() {
    return withinCleanup(share(GRACE_SECONDS));
  }

  /** For moving the ranks, and for stopping those that cannot move in their order. */
  Duration handover() {
    return withinCleanup(share(17));
  }

  /** For stopping together whatever the handover has left. */
  Duration lastStop() {
    return withinCleanup(share(4));
  }

  /** For both of those, and for giving up the controllers and the vote. */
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
    return Collections.min(List.of(stage, settings.get(MeshSettings.CLEANUP_TIMEOUT)));
  }

  private Duration share(int seconds) {
    Duration total =
        Collections.max(
            List.of(
                Duration.ofSeconds(GRACE_SECONDS),
                settings.get(MeshSettings.ACTOR_STOP_TIMEOUT).multipliedBy(3),
                settings.get(MeshSettings.CLEANUP_TIMEOUT)));
    return total.dividedBy(GRACE_SECONDS).multipliedBy(seconds);
  }
}
