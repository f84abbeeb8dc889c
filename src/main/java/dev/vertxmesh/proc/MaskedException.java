package dev.vertxmesh.proc;

import dev.vertxmesh.model.Secrets;
import java.io.PrintWriter;
import java.io.StringWriter;

/** A copy of an exception for the log, whose messages show no secrets. */
final class MaskedException extends Exception {

  private static final long serialVersionUID = 1L;
  private static final int MAX_DEPTH = 16;

  private MaskedException(Throwable thrown, Secrets secrets, int depth) {
    super(
        secrets.mask(thrown.toString()),
        thrown.getCause() == null || depth == MAX_DEPTH
            ? null
            : new MaskedException(thrown.getCause(), secrets, depth + 1));
    setStackTrace(thrown.getStackTrace());
  }

  /** Returns a copy of a printable exception, or the exception itself if it shows no secret. */
  static Throwable of(Throwable thrown, Secrets secrets) {
    StringWriter printed = new StringWriter();
    thrown.printStackTrace(new PrintWriter(printed));
    return secrets.mask(printed.toString()).equals(printed.toString())
        ? thrown
        : new MaskedException(thrown, secrets, 0);
  }
}
