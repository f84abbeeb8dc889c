package dev.vertxmesh.runtime;

import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;

/**
 * The time limit of a start that is retried if it fails. It is generous, because a verticle that
 * needs longer would be started again and again, and never run.
 */
public final class SlowStarts {

  private static final Duration DEFAULT_LIMIT = Duration.ofMinutes(5);

  private SlowStarts() {}

  public static Duration limit(Settings settings) {
    return settings.explicit().containsKey(MeshSettings.ACTOR_SPAWN_MAX_IDLE.name())
        ? settings.get(MeshSettings.ACTOR_SPAWN_MAX_IDLE)
        : DEFAULT_LIMIT;
  }

  /** Names the limit and its setting, for a warning. */
  public static String describeLimit(Settings settings) {
    return "start() is given up after %s; set %s for another limit"
        .formatted(
            DurationText.formatForDisplay(limit(settings)), MeshSettings.ACTOR_SPAWN_MAX_IDLE);
  }
}
