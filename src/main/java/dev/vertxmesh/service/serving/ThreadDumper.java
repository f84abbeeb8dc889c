package dev.vertxmesh.service.serving;

import java.lang.management.LockInfo;
import java.lang.management.ManagementFactory;
import java.lang.management.MonitorInfo;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** Writes a thread dump of this JVM. Needs no event loop. */
public final class ThreadDumper {

  private static final int BRIEF_FRAMES = 40;
  private static final int LINE_LENGTH = 200;
  private static final int IDLE = 4;
  private static final int IDLE_LINES = 2;

  private ThreadDumper() {}

  /**
   * Returns the full dump: for each thread its state, its frames and monitors, and an empty line.
   */
  public static List<String> lines() {
    ThreadInfo[] threads = ManagementFactory.getThreadMXBean().dumpAllThreads(true, false);
    return Arrays.stream(threads)
        .sorted(Comparator.comparing(ThreadInfo::getThreadName))
        .flatMap(thread -> describe(thread).stream())
        .toList();
  }

  /**
   * Returns a dump of at most {@code limit} characters, with the top frames of the most relevant
   * threads.
   */
  static String brief(int limit) {
    ThreadMXBean bean = ManagementFactory.getThreadMXBean();
    List<ThreadInfo> threads =
        Arrays.stream(bean.dumpAllThreads(true, false, BRIEF_FRAMES))
            .sorted(
                Comparator.comparingInt(ThreadDumper::rank)
                    .thenComparing(ThreadInfo::getThreadName))
            .toList();
    StringBuilder text = new StringBuilder();
    int shown = 0;
    for (ThreadInfo thread : threads) {
      List<String> lines = describe(thread);
      String entry =
          lines.stream()
              .limit(rank(thread) == IDLE ? IDLE_LINES : lines.size() - 1L)
              .map(line -> Names.sanitize(line, LINE_LENGTH))
              .collect(Collectors.joining("\n"))
              .strip();
      if (text.length() + entry.length() > limit - LINE_LENGTH) {
        return text + "... and " + (threads.size() - shown) + " more threads";
      }
      text.append(entry).append("\n\n");
      shown++;
    }
    return text.toString();
  }

  /**
   * Returns a thread's sort order: event loops in application code, then other threads in
   * application code, then the rest.
   */
  private static int rank(ThreadInfo thread) {
    StackTraceElement[] stack = thread.getStackTrace();
    boolean runs = thread.getThreadState() == Thread.State.RUNNABLE;
    boolean contends = thread.getLockOwnerName() != null;
    if (Names.ownFrame(stack).isPresent()) {
      return thread.getThreadName().contains("eventloop") ? 0 : runs || contends ? 1 : 2;
    }
    return contends || (runs && stack.length > 0 && !stack[0].isNativeMethod()) ? 3 : IDLE;
  }

  private static List<String> describe(ThreadInfo thread) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "\"%s\" id=%s%s %s%s"
            .formatted(
                thread.getThreadName(),
                thread.getThreadId(),
                thread.isDaemon() ? " daemon" : "",
                thread.getThreadState(),
                waits(thread)));
    StackTraceElement[] stack = thread.getStackTrace();
    for (int depth = 0; depth < stack.length; depth++) {
      lines.add("    at " + stack[depth]);
      for (MonitorInfo monitor : thread.getLockedMonitors()) {
        if (monitor.getLockedStackDepth() == depth) {
          lines.add("    - locked " + monitor);
        }
      }
    }
    lines.add("");
    return lines;
  }

  private static String waits(ThreadInfo thread) {
    LockInfo lock = thread.getLockInfo();
    if (lock == null) {
      return "";
    }
    String owner = thread.getLockOwnerName();
    return " on " + lock + (owner == null ? "" : ", held by \"" + owner + "\"");
  }
}
