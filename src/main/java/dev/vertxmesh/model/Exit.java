package dev.vertxmesh.model;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * How an operating-system process exited. A code above 128 means signal {@code code - 128}, even if
 * a JVM ran its shutdown hooks after SIGTERM.
 *
 * @param code the exit value as the parent saw it, 0 to 255
 */
public record Exit(int code) {
  private static final int SIGNAL_BASE = 128;
  private static final int HIGHEST_SIGNAL = 64;
  private static final int KILL = 9;
  private static final Map<Integer, String> SIGNAL_NAMES =
      Map.ofEntries(
          Map.entry(1, "HUP"),
          Map.entry(2, "INT"),
          Map.entry(3, "QUIT"),
          Map.entry(4, "ILL"),
          Map.entry(5, "TRAP"),
          Map.entry(6, "ABRT"),
          Map.entry(7, "BUS"),
          Map.entry(8, "FPE"),
          Map.entry(KILL, "KILL"),
          Map.entry(11, "SEGV"),
          Map.entry(13, "PIPE"),
          Map.entry(14, "ALRM"),
          Map.entry(15, "TERM"));

  public Exit {
    if (code < 0 || code > 255) {
      throw new IllegalArgumentException(
          "Exit code " + code + " is out of range: give a value from 0 to 255");
    }
  }

  /** The signal that terminated the process, if any. */
  public OptionalInt signal() {
    int signal = code - SIGNAL_BASE;
    return signal >= 1 && signal <= HIGHEST_SIGNAL ? OptionalInt.of(signal) : OptionalInt.empty();
  }

  /** Whether the process exited with code 0. */
  public boolean isClean() {
    return code == 0;
  }

  /** Returns "exited cleanly", "exited with non-zero code 1" or "killed by signal 9 (KILL)". */
  @Override
  public String toString() {
    if (isClean()) {
      return "exited cleanly";
    }
    OptionalInt signal = signal();
    if (signal.isEmpty()) {
      return "exited with non-zero code " + code;
    }
    String name = SIGNAL_NAMES.get(signal.getAsInt());
    return "killed by signal " + signal.getAsInt() + (name == null ? "" : " (" + name + ")");
  }

  /**
   * Post-mortem details of a process; times are by its host's clock.
   *
   * @param crashReport the path, on that host, of the {@code hs_err} report of a crashed JVM, if
   *     any
   * @param startedAt when the operating system started it
   * @param lastSeenAt when its host last received a message from it
   * @param endedAt when its host saw it exit; empty if unknown
   */
  public record ExitEvidence(
      long pid,
      String host,
      Memory memory,
      Optional<String> crashReport,
      Optional<String> lastWords,
      Instant startedAt,
      Optional<Instant> lastSeenAt,
      Optional<Instant> endedAt) {

    /** Whether lack of memory terminated a process. */
    public enum Memory {
      /** There is no sign of it. */
      NO_SIGN,
      /** The kernel killed a process of its control group for lack of memory: probably this one. */
      PROBABLY_KILLED,
      /** The JVM reported that it was out of memory, and exited. */
      RAN_OUT
    }

    public ExitEvidence {
      crashReport = crashReport == null ? Optional.empty() : crashReport;
      lastWords = lastWords == null ? Optional.empty() : lastWords;
      startedAt = toMillisPrecision(startedAt);
      lastSeenAt =
          lastSeenAt == null ? Optional.empty() : lastSeenAt.map(ExitEvidence::toMillisPrecision);
      endedAt = endedAt == null ? Optional.empty() : endedAt.map(ExitEvidence::toMillisPrecision);
    }

    private static Instant toMillisPrecision(Instant instant) {
      return instant.truncatedTo(ChronoUnit.MILLIS);
    }

    /** Describes the process: "the process (pid 4711 on host-2)". */
    public String who() {
      return "the process (pid " + pid + " on " + host + ")";
    }

    /** Returns a suffix for the description of the exit: empty, or beginning with a comma. */
    public String aside() {
      String memorySuffix =
          switch (memory) {
            case NO_SIGN -> "";
            case PROBABLY_KILLED -> ", probably by the kernel for lack of memory";
            case RAN_OUT -> ", out of memory";
          };
      String crashSuffix = crashReport.map(path -> ", a crash of the JVM").orElse("");
      return memorySuffix + crashSuffix + lastWords.map(words -> ": " + words).orElse("");
    }
  }
}
