package dev.vertxmesh.model;

import dev.vertxmesh.model.Exit.ExitEvidence;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Why a rank failed or stopped, and how that was detected.
 *
 * @param message a human-readable sentence, without the name of the subject
 * @param output the last lines that the process printed, oldest first; empty if none were kept
 * @param trace the W3C {@code traceparent} of the trace in which an exception was thrown
 * @param interrupted how many requests a stop has interrupted; absent if none
 * @param abandoned true if a replacement was given up, so that the old instance stays
 * @param dropped how many confirmed casts no actor has processed; absent if none
 * @param input true if the actor failed while it handled a message or a request
 */
public record Cause(
    DetectedBy learned,
    String message,
    Optional<ExceptionInfo> thrown,
    Optional<Exit> exit,
    List<String> output,
    Optional<ExitEvidence> postMortem,
    Optional<String> trace,
    Optional<Integer> interrupted,
    Optional<Boolean> abandoned,
    Optional<Integer> dropped,
    Optional<Boolean> input) {

  /** How a failure or stop was detected. */
  public enum DetectedBy {
    /** An uncaught exception on the actor's context. */
    ESCAPE,
    /** The start of the actor or process failed. */
    START,
    /** The actor reported it, or undeployed itself. */
    SELF,
    /** It was requested. */
    REQUEST,
    /** The process exited. */
    PROCESS_EXIT,
    /** The node left the cluster. */
    MEMBER_LEFT,
    /** A watchdog received no answer. */
    PING,
    /** The lease of the mesh expired. */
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
    interrupted = interrupted == null ? Optional.empty() : interrupted;
    abandoned = abandoned == null ? Optional.empty() : abandoned;
    dropped = dropped == null ? Optional.empty() : dropped;
    input = input == null ? Optional.empty() : input;
  }

  /** Creates a cause with its evidence alone. */
  public Cause(
      DetectedBy learned,
      String message,
      Optional<ExceptionInfo> thrown,
      Optional<Exit> exit,
      List<String> output,
      Optional<ExitEvidence> postMortem) {
    this(
        learned,
        message,
        thrown,
        exit,
        output,
        postMortem,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** A cause without evidence. */
  public static Cause of(DetectedBy learned, String message) {
    return new Cause(
        learned, message, Optional.empty(), Optional.empty(), List.of(), Optional.empty());
  }

  Cause brief() {
    return with(
        copy -> {
          copy.thrown = thrown.map(ExceptionInfo::brief);
          copy.output = List.of();
          copy.postMortem = Optional.empty();
        });
  }

  /**
   * Creates a cause from an exception. A wrapper without a message is described by its root cause.
   */
  public static Cause thrown(DetectedBy learned, Throwable throwable) {
    ExceptionInfo thrown = ExceptionInfo.of(throwable);
    return new Cause(
        learned,
        (thrown.message().isEmpty() ? thrown.root() : thrown).toString(),
        Optional.of(thrown),
        Optional.empty(),
        List.of(),
        Optional.empty());
  }

  /** Creates a cause from a process exit. */
  public static Cause exit(String message, Exit exit, List<String> output) {
    return of(DetectedBy.PROCESS_EXIT, message).exited(exit).printed(output);
  }

  /** Returns a copy with the given trace. */
  public Cause in(Optional<String> other) {
    return with(copy -> copy.trace = other);
  }

  /** Returns a copy that records whether a message or a request has caused the failure. */
  public Cause byInput(boolean caused) {
    return with(copy -> copy.input = caused ? Optional.of(true) : Optional.empty());
  }

  /** Whether a message or a request has caused the failure, so that no back-off applies. */
  public boolean isByInput() {
    return input.orElse(false);
  }

  /** Returns a copy with the given message. */
  public Cause says(String other) {
    return with(copy -> copy.message = other);
  }

  /** Returns a copy with the given process exit. */
  public Cause exited(Exit how) {
    return with(copy -> copy.exit = Optional.of(how));
  }

  /** Returns a copy with the last lines that the process printed. */
  public Cause printed(List<String> lines) {
    return with(copy -> copy.output = lines);
  }

  /** Returns a copy with post-mortem details of the process. */
  public Cause found(ExitEvidence found) {
    return with(copy -> copy.postMortem = Optional.of(found));
  }

  /** Returns a copy that records, also in its message, how many requests a stop interrupted. */
  public Cause interrupting(int requests) {
    String extended = message + "; " + Vocabulary.interrupted(requests);
    return requests == 0
        ? this
        : says(extended).with(copy -> copy.interrupted = Optional.of(requests));
  }

  /** Returns a copy for a replacement that was given up. */
  public Cause abandoning() {
    return with(copy -> copy.abandoned = Optional.of(true));
  }

  /** Returns a copy that counts dropped casts, in {@link #dropped} and in its message. */
  public Cause dropping(int casts) {
    return says(Vocabulary.dropped(casts) + " (" + message + ")")
        .with(copy -> copy.dropped = Optional.of(casts));
  }

  /** Returns a copy without the secrets that an application may have printed or thrown. */
  public Cause masked(Secrets secrets) {
    return with(
        copy -> {
          copy.message = secrets.mask(message);
          copy.thrown = thrown.map(exception -> exception.masked(secrets));
          copy.output = output.stream().map(secrets::mask).toList();
          copy.postMortem = postMortem.map(found -> masked(found, secrets));
        });
  }

  private static ExitEvidence masked(ExitEvidence found, Secrets secrets) {
    return new ExitEvidence(
        found.pid(),
        found.host(),
        found.memory(),
        found.crashReport(),
        found.lastWords().map(secrets::mask),
        found.startedAt(),
        found.lastSeenAt(),
        found.endedAt());
  }

  private Cause with(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return new Cause(
        learned,
        copy.message,
        copy.thrown,
        copy.exit,
        copy.output,
        copy.postMortem,
        copy.trace,
        copy.interrupted,
        copy.abandoned,
        copy.dropped,
        copy.input);
  }

  /** The components of a copy while they are changed. */
  private final class Copy {
    String message = message();
    Optional<ExceptionInfo> thrown = thrown();
    Optional<Exit> exit = exit();
    List<String> output = output();
    Optional<ExitEvidence> postMortem = postMortem();
    Optional<String> trace = trace();
    Optional<Integer> interrupted = interrupted();
    Optional<Boolean> abandoned = abandoned();
    Optional<Integer> dropped = dropped();
    Optional<Boolean> input = input();
  }

  /**
   * A truncated copy of an exception, small enough to send.
   *
   * @param message its message, "" if it had none, cut at 4,096 characters
   * @param stack the first 32 frames, outermost call last, without those of the event loop
   * @param causes its causes, nearest first, at most 8, without causes themselves
   */
  public record ExceptionInfo(
      String type, String message, List<String> stack, List<ExceptionInfo> causes) {

    private static final int MAX_CAUSES = 8;
    private static final int MAX_FRAMES = 32;
    private static final int MAX_CHARACTERS = 4096;
    private static final StackTraceElement[] NO_FRAMES = {};

    public ExceptionInfo {
      stack = List.copyOf(stack);
      causes = List.copyOf(causes);
    }

    /** Copies {@code throwable}, even if its methods throw or never return. */
    public static ExceptionInfo of(Throwable throwable) {
      if (throwable instanceof EscalatedFailure escalated) {
        return copyWithCauses(throwable, escalated.causes(MAX_CAUSES));
      }
      List<ExceptionInfo> causes = new ArrayList<>();
      Throwable cause = GuardedThrowables.call(throwable, Throwable::getCause, broken -> null);
      while (cause != null && causes.size() < MAX_CAUSES) {
        causes.add(copyWithCauses(cause, List.of()));
        cause = GuardedThrowables.call(cause, Throwable::getCause, broken -> null);
      }
      return copyWithCauses(throwable, causes);
    }

    /** The last of its causes, or this exception if it has none. */
    public ExceptionInfo root() {
      return causes.isEmpty() ? this : causes.get(causes.size() - 1);
    }

    /** Keeps the root cause, without which a wrapper explains nothing. */
    private ExceptionInfo brief() {
      return new ExceptionInfo(
          type, message, List.of(), causes.isEmpty() ? List.of() : List.of(root().brief()));
    }

    private ExceptionInfo masked(Secrets secrets) {
      return new ExceptionInfo(
          type,
          secrets.mask(message),
          stack,
          causes.stream().map(cause -> cause.masked(secrets)).toList());
    }

    private static ExceptionInfo copyWithCauses(Throwable throwable, List<ExceptionInfo> causes) {
      List<StackTraceElement> stack =
          Arrays.stream(
                  GuardedThrowables.call(throwable, Throwable::getStackTrace, broken -> NO_FRAMES))
              .filter(Objects::nonNull)
              .toList();
      List<String> frames =
          PlatformFrames.trim(stack, PlatformFrames::isOfEventLoop).stream()
              .limit(MAX_FRAMES)
              .map(StackTraceElement::toString)
              .toList();
      return new ExceptionInfo(
          throwable.getClass().getName(), messageOf(throwable), frames, causes);
    }

    private static String messageOf(Throwable throwable) {
      String message =
          GuardedThrowables.call(
              throwable, Throwable::getMessage, broken -> "(its getMessage " + broken + ")");
      return message == null || message.length() <= MAX_CHARACTERS
          ? Objects.requireNonNullElse(message, "")
          : message.substring(0, MAX_CHARACTERS);
    }

    /**
     * Returns the class and the message, or only the message if a Future was failed with a string.
     */
    @Override
    public String toString() {
      if (message.isEmpty()) {
        return type;
      }
      return type.endsWith(".NoStackTraceThrowable") ? message : type + ": " + message;
    }
  }
}
