package dev.vertxmesh.model;

import java.util.List;

/** Internal: recognizes the stack frames through which the platform calls an application. */
public final class PlatformFrames {

  private static final List<String> PREFIXES =
      List.of(
          "java.", "io.netty.", "io.vertx.core.", "dev.vertxmesh.proc.", "dev.vertxmesh.platform.");

  private PlatformFrames() {}

  /** Takes the text of a frame, or the name of its class. */
  public static boolean contains(String frame) {
    return PREFIXES.stream().anyMatch(frame::startsWith);
  }

  /** Removes those at the bottom of a stack, unless it has no others. */
  public static List<StackTraceElement> trim(List<StackTraceElement> stack) {
    int length = stack.size();
    while (length > 0 && contains(stack.get(length - 1).getClassName())) {
      length--;
    }
    return length == 0 ? stack : stack.subList(0, length);
  }
}
