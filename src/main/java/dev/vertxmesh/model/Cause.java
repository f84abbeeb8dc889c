package dev.vertxmesh.model;

import dev.vertxmesh.model.Exit.ExitEvidence;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Why something ended, and how that was detected.
 *
 * @param message one sentence for people, without the name of what ended
 * @param output the last lines that the process printed, oldest first; empty if none were kept
 * @param trace the trace in which an exception escaped, as in W3C's header {@code traceparent}
 */
public record Cause(
    DetectedBy learned,
    String message,
    Optional<ExceptionInfo> thrown,
    Optional<Exit> exit,
    List<String> output,
    Optional<ExitEvidence> postMortem,
    Optional<String> trace) {

  /** How an end was detected. */
  public enum DetectedBy {
    /** An exception escaped on the context of the actor. */
    ESCAPE,
    /** The start of the actor or process failed. */
    START,
    /** The actor reported it, or undeployed itself. */
    SELF,
    /** It was requested. */
    REQUEST,
    /** The process ended. */
    PROCESS_EXIT,
    /** The node left the cluster. */
    MEMBER_LEFT,
    /** It did not answer its watchdog. */
    PING,
    /** The lease of its mesh lapsed. */
    LEASE,
    /** A poll found it. */
    POLL
  }

  public Cause {
    thrown = thrown == null ? Optional.empty() : thrown;
    exit = exit == null ? Optional.empty() : exit;
    output = output == null ? List.of() : List.copyOf(output);
    postMortem = postMortem == null ? Optional.empty() : postMortem;
    trace = trace == null ? Optional.empty() : trace;
  }

  /** One that belongs to no trace. */
  public Cause(
      DetectedBy learned,
      String message,
      Optional<ExceptionInfo> thrown,
      Optional<Exit> exit,
      List<String> output,
      Optional<ExitEvidence> postMortem) {
    this(learned, message, thrown, exit, output, postMortem, Optional.empty());
  }

  /** A cause without evidence. */
  public static Cause of(DetectedBy learned, String message) {
    return new Cause(
        learned, message, Optional.empty(), Optional.empty(), List.of(), Optional.empty());
  }

  Cause brief() {
    Optional<ExceptionInfo> named =
        thrown.map(full -> new ExceptionInfo(full.type, full.message, List.of(), List.of()));
    return new Cause(learned, message, named, exit, List.of(), Optional.empty(), trace);
  }

  /** A cause that is an exception. */
  public static Cause thrown(DetectedBy learned, Throwable throwable) {
    ExceptionInfo thrown = ExceptionInfo.of(throwable);
    return new Cause(
        learned,
        thrown.toString(),
        Optional.of(thrown),
        Optional.empty(),
        List.of(),
        Optional.empty());
  }

  /** A cause that is the end of a process. */
  public static Cause exit(String message, Exit exit, List<String> output) {
    return of(DetectedBy.PROCESS_EXIT, message).exited(exit).printed(output);
  }

  /** This, in that trace. */
  public Cause in(Optional<String> other) {
    return new Cause(learned, message, thrown, exit, output, postMortem, other);
  }

  /** The same evidence under another sentence. */
  public Cause says(String other) {
    return new Cause(learned, other, thrown, exit, output, postMortem, trace);
  }

  /** This, and how the process ended. */
  public Cause exited(Exit how) {
    return new Cause(learned, message, thrown, Optional.of(how), output, postMortem, trace);
  }

  /** This, and the last lines that the process printed. */
  public Cause printed(List<String> lines) {
    return new Cause(learned, message, thrown, exit, lines, postMortem, trace);
  }

  /** This, with more about the process. */
  public Cause found(ExitEvidence found) {
    return new Cause(learned, message, thrown, exit, output, Optional.of(found), trace);
  }

  /**
   * An exception as evidence: enough to find the line, small enough to send.
   *
   * @param message its message, "" if it had none, cut at 4,096 characters
   * @param stack the first 32 frames, outermost call last; without the event loop that made it
   * @param causes the exceptions that led to it, nearest first, at most 8, without causes
   *     themselves
   */
  public record ExceptionInfo(
      String type, String message, List<String> stack, List<ExceptionInfo> causes) {

    private static final int MOST_CAUSES = 8;
    private static final int MOST_FRAMES = 32;
    private static final int MOST_CHARACTERS = 4096;
    private static final List<String> LOOP =
        List.of("io.vertx.core.", "io.netty.", "java.", "dev.vertxmesh.proc.SupervisedVertx");
    private static final StackTraceElement[] NO_FRAMES = {};

    public ExceptionInfo {
      stack = List.copyOf(stack);
      causes = List.copyOf(causes);
    }

    /** The evidence in {@code throwable}; also if its methods throw, or never return. */
    public static ExceptionInfo of(Throwable throwable) {
      List<ExceptionInfo> causes = new ArrayList<>();
      Throwable cause = GuardedThrowables.call(throwable, Throwable::getCause, broken -> null);
      while (cause != null && causes.size() < MOST_CAUSES) {
        causes.add(alone(cause, List.of()));
        cause = GuardedThrowables.call(cause, Throwable::getCause, broken -> null);
      }
      return alone(throwable, causes);
    }

    private static ExceptionInfo alone(Throwable throwable, List<ExceptionInfo> causes) {
      List<StackTraceElement> stack =
          Arrays.stream(
                  GuardedThrowables.call(throwable, Throwable::getStackTrace, broken -> NO_FRAMES))
              .filter(Objects::nonNull)
              .toList();
      List<String> frames =
          stack.stream()
              .limit(Math.min(MOST_FRAMES, withoutLoop(stack)))
              .map(StackTraceElement::toString)
              .toList();
      return new ExceptionInfo(
          throwable.getClass().getName(), messageOf(throwable), frames, causes);
    }

    /** How many frames there are without those at the end that call every handler. */
    private static int withoutLoop(List<StackTraceElement> stack) {
      for (int length = stack.size(); length > 0; length--) {
        String type = stack.get(length - 1).getClassName();
        if (LOOP.stream().noneMatch(type::startsWith)) {
          return length;
        }
      }
      return stack.size();
    }

    private static String messageOf(Throwable throwable) {
      String message =
          GuardedThrowables.call(
              throwable, Throwable::getMessage, broken -> "(its getMessage " + broken + ")");
      return message == null || message.length() <= MOST_CHARACTERS
          ? Objects.requireNonNullElse(message, "")
          : message.substring(0, MOST_CHARACTERS);
    }

    /** Class and message; the message alone of a Future of Vert.x that failed with a text. */
    @Override
    public String toString() {
      if (message.isEmpty()) {
        return type;
      }
      return type.endsWith(".NoStackTraceThrowable") ? message : type + ": " + message;
    }
  }
}
