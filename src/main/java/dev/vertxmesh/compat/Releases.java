package dev.vertxmesh.compat;

import dev.vertxmesh.protocol.ErrorCode;

/**
 * Recognizes the nodes of the releases that announce no protocol number. They apply the same checks
 * to this version, so the checked behaviour must not change.
 */
public final class Releases {

  private Releases() {}

  /**
   * Whether a request failed because its receiver does not know the action or one of the fields.
   */
  public static boolean isTooNew(Throwable failure) {
    return ErrorCode.BAD_REQUEST.matches(failure)
        && String.valueOf(failure.getMessage()).contains("; known here: ");
  }
}
