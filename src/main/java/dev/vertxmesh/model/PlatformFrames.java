package dev.vertxmesh.model;

import java.util.List;
import java.util.function.Predicate;

/**
 * Internal: recognizes the stack frames through which the platform calls an application, by their
 * text or the name of their class.
 */
public final class PlatformFrames {

  private static final List<String> EVENT_LOOP =
      List.of(
          "java.", "io.netty.", "io.vertx.core.", "dev.vertxmesh.proc.intercept.SupervisedVertx");

  /** After some calls, reflection continues with a generated class, which is in no module. */
  private static final List<String> SUPERVISION =
      List.of("dev.vertxmesh.proc.", "dev.vertxmesh.platform.", "jdk.internal.reflect.");

  private PlatformFrames() {}

  /** A cause keeps the frames of the supervision, because the fault may be in those. */
  static boolean isOfEventLoop(String frame) {
    return startsWithAny(frame, EVENT_LOOP);
  }

  public static boolean contains(String frame) {
    return isOfEventLoop(frame) || startsWithAny(frame, SUPERVISION);
  }

  private static boolean startsWithAny(String frame, List<String> prefixes) {
    for (String prefix : prefixes) {
      if (frame.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /** Removes the matching frames at the bottom of a stack, unless it has no others. */
  public static List<StackTraceElement> trim(
      List<StackTraceElement> stack, Predicate<String> matches) {
    int length = stack.size();
    while (length > 0 && matches.test(stack.get(length - 1).getClassName())) {
      length--;
    }
    return length == 0 ? stack : stack.subList(0, length);
  }
}
