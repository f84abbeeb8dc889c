package dev.vertxmesh.platform.machine;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Reads {@code /proc}. */
public final class Processes {

  private static final Path PROC = Path.of("/proc");

  private Processes() {}

  /** Identifies the running kernel, in letters and digits; empty outside Linux. */
  public static Optional<String> kernel() {
    try {
      String boot = Files.readString(PROC.resolve("sys/kernel/random/boot_id"));
      return Optional.of(boot.replaceAll("\\W", ""));
    } catch (IOException notLinux) {
      return Optional.empty();
    }
  }

  /** Names the process namespace of this JVM, as {@code pid:[4026531836]}; "none" outside Linux. */
  public static String namespace() {
    try {
      return Files.readSymbolicLink(PROC.resolve("self/ns/pid")).toString();
    } catch (IOException | UnsupportedOperationException notLinux) {
      return "none";
    }
  }

  /**
   * Whether the process is a zombie, or is not visible. That alone proves no exit, because it may
   * be hidden.
   */
  public static boolean isGone(long pid) {
    // Only Linux has /proc. There, the JDK also misses a process if it has no file descriptor left.
    return (Files.notExists(PROC.resolve(Long.toString(pid))) && ProcessHandle.of(pid).isEmpty())
        || isZombie(pid);
  }

  /** The state is that of the first thread, which the others may outlive. */
  private static boolean isZombie(long pid) {
    try {
      return Files.readAllLines(PROC.resolve(pid + "/status"), StandardCharsets.ISO_8859_1)
          .containsAll(List.of("State:\tZ (zombie)", "Threads:\t1"));
    } catch (IOException unknown) {
      return false;
    }
  }
}
