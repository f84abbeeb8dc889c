package dev.vertxmesh.protocol;

import dev.vertxmesh.settings.UserText;
import java.util.Arrays;
import java.util.Optional;

/** The outcome of a failed request, where its {@link ErrorCode} is not specific enough. */
public enum RequestOutcome {
  /** The update has failed, and all ranks have the earlier version again. */
  ROLLED_BACK,
  /** The proc is shutting down, and starts no more actors. */
  PROC_CLOSED,
  /** The request needs a majority of the hosts, which does not answer. */
  NO_QUORUM;

  /** The outcome of that name; empty for null, and for one of a later release. */
  public static Optional<RequestOutcome> named(String text) {
    return Arrays.stream(values()).filter(one -> UserText.of(one).equals(text)).findFirst();
  }
}
