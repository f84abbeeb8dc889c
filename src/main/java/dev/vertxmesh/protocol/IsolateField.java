package dev.vertxmesh.protocol;

import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.settings.UserText;
import java.util.Optional;

/**
 * Encodes {@link EscapeAction#ISOLATE} as {@code "on-escape": "report", "isolate": true}. Releases
 * up to 0.6 cannot read a record with an unknown action, but they ignore an unknown field.
 */
final class IsolateField {

  private IsolateField() {}

  /** The text of {@code on-escape}, which every release can read. */
  static String olderText(EscapeAction action) {
    return UserText.of(action == EscapeAction.ISOLATE ? EscapeAction.REPORT : action);
  }

  /** The value of {@code isolate}, which is absent unless it is true. */
  static Optional<Boolean> of(Optional<EscapeAction> action) {
    return action.filter(EscapeAction.ISOLATE::equals).map(any -> true);
  }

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
