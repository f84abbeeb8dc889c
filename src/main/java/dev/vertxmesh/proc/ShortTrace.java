package dev.vertxmesh.proc;

import dev.vertxmesh.model.PlatformFrames;
import java.util.List;

/**
 * Prints like another exception, without the frames through which the platform has called the
 * application.
 */
final class ShortTrace extends Exception {

  private static final long serialVersionUID = 1L;

  private final String headline;

  ShortTrace(Throwable thrown) {
    super(thrown.getCause() == null ? null : new ShortTrace(thrown.getCause()));
    this.headline = thrown.toString();
    setStackTrace(
        PlatformFrames.trim(List.of(thrown.getStackTrace()), PlatformFrames::contains)
            .toArray(StackTraceElement[]::new));
  }

  @Override
  public String getMessage() {
    return headline;
  }

  @Override
  public String toString() {
    return headline;
  }
}
