package dev.vertxmesh.proc;

import java.util.Arrays;
import java.util.List;

/**
 * Prints like another exception, without the frames through which the platform has called the
 * application.
 */
final class ShortTrace extends Exception {

  private static final long serialVersionUID = 1L;
  private static final List<String> PLATFORM =
      List.of(
          "java.", "io.netty.", "io.vertx.core.", "dev.vertxmesh.proc.", "dev.vertxmesh.platform.");

  private final String headline;

  ShortTrace(Throwable thrown) {
    super(thrown.getCause() == null ? null : new ShortTrace(thrown.getCause()));
    this.headline = thrown.toString();
    StackTraceElement[] frames = thrown.getStackTrace();
    int length = frames.length;
    while (length > 0
        && PLATFORM.stream().anyMatch(frames[length - 1].getClassName()::startsWith)) {
      length--;
    }
    setStackTrace(length == 0 ? frames : Arrays.copyOf(frames, length));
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
