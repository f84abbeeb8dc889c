package dev.vertxmesh.protocol;

import dev.vertxmesh.settings.EscapeAction;
import java.util.Optional;

/**
 * Reads {@code "on-escape": "report", "isolate": true}, as releases up to 0.10 store {@link
 * EscapeAction#ISOLATE}.
 */
final class IsolateField {

  private IsolateField() {}

  /** The action that both fields specify together. */
  static Optional<EscapeAction> action(Optional<EscapeAction> onEscape, Optional<Boolean> isolate) {
    if (!isolate.orElse(false)) {
      return onEscape;
    }
    if (onEscape.equals(Optional.of(EscapeAction.FAIL))) {
      throw new IllegalArgumentException(
          "field 'isolate' contradicts 'on-escape' = fail: remove one of them");
    }
    return Optional.of(EscapeAction.ISOLATE);
  }
}
