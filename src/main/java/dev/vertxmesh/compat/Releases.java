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

  /**
   * The address under which a host that sends heartbeats is listed: with a zero before its port. An
   * extra field would not do, because older hosts remove an entry only if it equals their own
   * encoding of it.
   */
  public static String withHeartbeats(String address) {
    return address.replaceFirst(":(\\d+)$", ":0$1");
  }

  /** False for the listed address of a host of the first two releases. */
  public static boolean sendsHeartbeats(String address) {
    return address.startsWith(":0", address.lastIndexOf(':'));
  }
}
