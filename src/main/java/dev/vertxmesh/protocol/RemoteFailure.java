package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.Secrets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stands in for an exception of a verticle, whose class the caller may not have. Its message begins
 * with the name of that class, and it has the same stack and causes.
 */
public final class RemoteFailure extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private static final int MAX_CAUSES = 8;
  private static final int MAX_FRAMES = 32;
  private static final int MAX_CHARACTERS = 4096;

  /** A cause may be computed, so a chain need not end. */
  private static final int MAX_DEPTH = 100;

  /** Matches a printed frame: the module, the class, the method, the file and the line. */
  private static final Pattern FRAME =
      Pattern.compile("(?:([^(]*)/)?([^/(]*)\\.([^.]*)\\(([^():]*)(?::(\\d{1,9}))?\\)");

  private final String type;
  private final String text;

  /** Creates the substitutes for an exception and its causes. */
  public RemoteFailure(ExceptionInfo thrown) {
    this(thrown, thrown.causes());
  }

  private RemoteFailure(ExceptionInfo thrown, List<ExceptionInfo> causes) {
    super(
        thrown.toString(),
        causes.isEmpty()
            ? null
            : new RemoteFailure(causes.get(0), causes.subList(1, causes.size())));
    this.type = thrown.type();
    this.text = thrown.message();
    setStackTrace(
        thrown.stack().stream().map(RemoteFailure::parse).toArray(StackTraceElement[]::new));
  }

  private static StackTraceElement parse(String frame) {
    Matcher parts = FRAME.matcher(frame);
    if (!parts.matches()) {
      return new StackTraceElement(frame, "", null, -1);
    }
    int line = parts.group(5) == null ? -1 : Integer.parseInt(parts.group(5));
    return new StackTraceElement(
        null, parts.group(1), null, parts.group(2), parts.group(3), parts.group(4), line);
  }

  /**
   * Copies an exception within a bounded size. Unlike {@link ExceptionInfo#of}, it waits for no
   * other thread, keeps the root of a long chain, and describes a substitute as its original.
   */
  public static ExceptionInfo describe(Throwable failure, Secrets secrets) {
    List<Throwable> chain = new ArrayList<>();
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Throwable next = failure;
        next != null && chain.size() < MAX_DEPTH && seen.add(next);
        next = next.getCause()) {
      chain.add(next);
    }
    if (chain.size() > MAX_CAUSES + 1) {
      chain.subList(MAX_CAUSES, chain.size() - 1).clear();
    }
    List<ExceptionInfo> causes =
        chain.stream().skip(1).map(cause -> copy(cause, secrets, List.of())).toList();
    return copy(failure, secrets, causes);
  }

  private static ExceptionInfo copy(Throwable thrown, Secrets secrets, List<ExceptionInfo> causes) {
    String message = thrown instanceof RemoteFailure remote ? remote.text : messageOf(thrown);
    // The mask recognizes the beginning of a secret only at the very end of a text.
    String masked = secrets.mask(message.substring(0, Math.min(message.length(), MAX_CHARACTERS)));
    return new ExceptionInfo(
        thrown instanceof RemoteFailure remote ? remote.type : thrown.getClass().getName(),
        masked,
        framesOf(thrown),
        causes);
  }

  /** Omits the frames that have called the method, which differ from call to call. */
  private static List<String> framesOf(Throwable thrown) {
    return Arrays.stream(thrown.getStackTrace())
        .takeWhile(frame -> !frame.getClassName().startsWith("dev.vertxmesh.TypedConsumer"))
        .filter(frame -> !frame.getClassName().startsWith("jdk.internal.reflect."))
        .limit(MAX_FRAMES)
        .map(StackTraceElement::toString)
        .toList();
  }

  private static String messageOf(Throwable thrown) {
    try {
      return Objects.requireNonNullElse(thrown.getMessage(), "");
    } catch (RuntimeException broken) {
      return "(its getMessage threw " + broken.getClass().getName() + ")";
    }
  }
}
