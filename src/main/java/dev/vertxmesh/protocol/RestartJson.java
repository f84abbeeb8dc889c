package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Restart.Backoff;
import java.util.Optional;

/** Writes the back-off of a restart policy as a field beside the policy's text. */
final class RestartJson {

  private RestartJson() {}

  static String textWithoutBackoff(Restart policy) {
    return new Restart(policy.when(), policy.most(), policy.window(), policy.scope()).toString();
  }

  /** Returns the policy with the back-off of the separate field. */
  static Restart merge(Restart policy, Optional<Backoff> field) {
    if (field.isPresent() && policy.backoff().isPresent() && !field.equals(policy.backoff())) {
      throw new IllegalArgumentException(
          "field 'backoff' differs from the back-off in the restart policy: give only one of them");
    }
    return field.map(range -> policy.backoff(range.min(), range.max())).orElse(policy);
  }
}
