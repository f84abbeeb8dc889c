package dev.vertxmesh.compat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.RequestOutcome;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads outcomes from typed fields, and falls back to parsing the message text of earlier releases,
 * which lack those fields.
 */
public final class OlderWording {

  private static final Pattern CLOSED = Pattern.compile("proc \\S+ takes no actors: ");
  private static final Pattern INTERRUPTED =
      Pattern.compile("; (\\d{1,9}) requests? (?:was|were) interrupted$");

  private OlderWording() {}

  /** The outcome of a request that has failed. */
  public static Optional<RequestOutcome> outcome(Throwable failure) {
    return ErrorCode.outcomeOf(failure).or(() -> outcome(String.valueOf(failure.getMessage())));
  }

  /** Infers the outcome from the message of a refusal that has no outcome field. */
  public static Optional<RequestOutcome> outcome(String message) {
    if (message.startsWith("the update was rolled back")) {
      return Optional.of(RequestOutcome.ROLLED_BACK);
    }
    return CLOSED.matcher(message).lookingAt()
        ? Optional.of(RequestOutcome.PROC_CLOSED)
        : Optional.empty();
  }

  /** How many requests a stop has interrupted, if any. */
  public static Optional<Integer> interrupted(Cause cause) {
    Matcher match = INTERRUPTED.matcher(cause.message());
    return cause.interrupted().isEmpty() && match.find()
        ? Optional.of(Integer.valueOf(match.group(1)))
        : cause.interrupted();
  }

  /** Whether a replacement was given up, so that the old instance stays. */
  public static boolean isAbandoned(Cause cause) {
    return cause.abandoned().orElseGet(() -> cause.message().startsWith("it stays as it was: "));
  }
}
