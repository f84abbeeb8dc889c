package dev.vertxmesh.protocol;

import dev.vertxmesh.model.LogText;
import io.vertx.core.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Writes one line per command to the logger {@code dev.vertxmesh.audit}: the command, its sender
 * and its outcome.
 */
public final class Audit {

  private static final Logger LOG = LoggerFactory.getLogger("dev.vertxmesh.audit");
  private static final int MAX_CHARACTERS = 200;

  private Audit() {}

  /**
   * Writes the line once the outcome is known.
   *
   * @param sender the sender, as far as it is known
   */
  public static <T> Future<T> log(String command, String sender, Future<T> outcome) {
    return log(Level.INFO, command, sender, outcome);
  }

  static <T> Future<T> log(Level level, String command, String sender, Future<T> outcome) {
    return outcome.onComplete(
        done ->
            LOG.atLevel(level)
                .log("{}, by {}: {}", line(command), line(sender), describe(done.cause())));
  }

  private static String describe(Throwable failure) {
    return failure == null ? "done" : "failed: " + line(ReplyFailures.describe(failure));
  }

  private static String line(String text) {
    return LogText.escape(LogText.truncate(text, MAX_CHARACTERS));
  }
}
