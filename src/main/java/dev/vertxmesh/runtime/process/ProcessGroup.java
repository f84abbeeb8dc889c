package dev.vertxmesh.runtime.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Inspects local processes and signals process groups. A group is identified by the pid of its
 * leader. All calls block for some milliseconds: they belong on a plain thread or in {@code
 * executeBlocking}, never on an event loop.
 *
 * <p>A program can leave its group by starting a new session ({@code setsid}). It can still be
 * found by the token in its inherited environment.
 */
public final class ProcessGroup {
  private static final Path PROCESSES = Path.of("/proc");
  private static final long COMMAND_SECONDS = 5;
  private static final long MIN_POLL_NANOS = Duration.ofMillis(2).toNanos();
  private static final long MAX_POLL_NANOS = Duration.ofMillis(50).toNanos();

  /** The index of the start time in {@code stat}, relative to the state field. */
  private static final int START_TIME_FIELD = 19;

  /** The exit code of a process that was killed by SIGKILL. */
  static final int KILLED = 128 + 9;

  private ProcessGroup() {}

  public enum Signal {
    /** Asks a process to exit: a JVM runs its shutdown hooks. */
    TERM,
    KILL,
    STOP,
    /** Resumes a frozen process, and has no effect on others. */
    CONT
  }

  /**
   * Signals every process in a group, and returns whether there were any. Where {@code /proc}
   * exists, TERM and KILL are sent without spawning a program, because this JVM cannot spawn any
   * after an in-place JDK update.
   *
   * @param group the pid of the group's leader, above 1: lower numbers would mean all processes
   */
  public static boolean signal(long group, Signal signal) {
    requireValidGroup(group);
    boolean terminates = signal == Signal.TERM || signal == Signal.KILL;
    if (terminates && hasProcfs()) {
      return terminateAll(() -> members(group), signal == Signal.KILL);
    }
    return kill(signal.name(), group);
  }

  /**
   * Signals all matching processes, including any that start meanwhile. Returns whether there were
   * any.
   */
  private static boolean terminateAll(Supplier<List<Long>> find, boolean force) {
    Set<Long> signalled = new HashSet<>();
    for (List<Long> left = find.get(); !signalled.containsAll(left); left = find.get()) {
      left.stream().filter(signalled::add).forEach(pid -> terminate(pid, force));
    }
    return !signalled.isEmpty();
  }

  /** Sends SIGTERM, or SIGKILL if forced. Does nothing if the process has exited. */
  static void terminate(long pid, boolean force) {
    ProcessHandle.of(pid)
        .ifPresent(force ? ProcessHandle::destroyForcibly : ProcessHandle::destroy);
  }

  /**
   * Whether any process of the group runs. A process that has exited and was not reaped yet does
   * not count.
   */
  public static boolean isAlive(long group) {
    requireValidGroup(group);
    return hasProcfs() ? !members(group).isEmpty() : kill("0", group);
  }

  /** The pids of the living processes of the group; none where there is no {@code /proc}. */
  public static List<Long> members(long group) {
    requireValidGroup(group);
    return find(process -> isLiveMember(process, group));
  }

  /** The pids of the processes that have this token in their environment, if that is readable. */
  static List<Long> pidsWithToken(String token) {
    return find(process -> hasToken(process, token));
  }

  static boolean hasToken(long pid, String token) {
    return hasToken(PROCESSES.resolve(Long.toString(pid)), token);
  }

  private static boolean hasToken(Path process, String token) {
    String entry = ControlSocket.TOKEN_VARIABLE + "=" + token;
    return Arrays.asList(read(process.resolve("environ")).split("\0", -1)).contains(entry);
  }

  /**
   * Kills this process, its group if it is the leader, and its descendants in other sessions. Runs
   * no shutdown hooks, and does not return.
   */
  public static void killOwnGroup() {
    try {
      killOthers();
    } finally {
      Runtime.getRuntime().halt(KILLED);
    }
  }

  /** Like {@link #killOwnGroup}, but leaves this process running. */
  public static void killOthers() {
    long own = ProcessHandle.current().pid();
    String token = String.valueOf(System.getenv(ControlSocket.TOKEN_VARIABLE));
    terminateAll(
        () ->
            Stream.of(pidsWithToken(token), members(own))
                .flatMap(List::stream)
                .filter(pid -> pid != own)
                .toList(),
        true);
  }

  /**
   * Polls a condition with exponential back-off. Blocks.
   *
   * @param cancelled ends the wait at once when it reaches zero, as an interrupt does
   * @return whether the condition was met
   */
  static boolean await(BooleanSupplier done, Duration limit, CountDownLatch cancelled) {
    long deadline = System.nanoTime() + limit.toNanos();
    long step = MIN_POLL_NANOS;
    while (!done.getAsBoolean()) {
      long left = deadline - System.nanoTime();
      try {
        if (left <= 0 || cancelled.await(Math.min(step, left), TimeUnit.NANOSECONDS)) {
          return false;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
      step = Math.min(step * 2, MAX_POLL_NANOS);
    }
    return true;
  }

  private static boolean hasProcfs() {
    return Files.isReadable(PROCESSES.resolve("self/stat"));
  }

  private static List<Long> find(Predicate<Path> wanted) {
    List<Long> found = new ArrayList<>();
    if (hasProcfs()) {
      try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROCESSES, "[0-9]*")) {
        for (Path process : processes) {
          if (wanted.test(process)) {
            found.add(Long.parseLong(process.getFileName().toString()));
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException("Cannot list the processes in " + PROCESSES, e);
      }
    }
    return found;
  }

  /**
   * Returns the start time of a process in ticks since boot, or 0 if it is unreadable. Changes of
   * the wall clock do not affect it.
   */
  static long start(long pid) {
    String[] fields = stat(PROCESSES.resolve(Long.toString(pid)));
    return fields.length > START_TIME_FIELD ? Long.parseLong(fields[START_TIME_FIELD]) : 0;
  }

  /** Whether the process of that pid runs, and started at that time. */
  static boolean isRunningSince(long pid, long start) {
    String[] fields = stat(PROCESSES.resolve(Long.toString(pid)));
    return fields.length > START_TIME_FIELD
        && isLiveState(fields)
        && fields[START_TIME_FIELD].equals(Long.toString(start));
  }

  /**
   * Whether a process is alive and in the group, by the first and third field of its {@code stat}.
   */
  private static boolean isLiveMember(Path process, long group) {
    String[] fields = stat(process);
    return fields.length > 2 && isLiveState(fields) && fields[2].equals(Long.toString(group));
  }

  private static boolean isLiveState(String[] fields) {
    return !fields[0].equals("Z") && !fields[0].equals("X");
  }

  /**
   * The fields of {@code stat} after the command's name, which is in brackets and may hold blanks
   * and brackets itself.
   */
  private static String[] stat(Path process) {
    String text = read(process.resolve("stat"));
    return text.substring(text.lastIndexOf(')') + 1).strip().split(" ", -1);
  }

  /**
   * Parses the number on the line of a kernel file that starts with {@code field}, if there is one.
   */
  public static Optional<Long> number(Path file, String field) {
    try (Stream<String> lines = Files.lines(file)) {
      return lines
          .filter(line -> line.startsWith(field))
          .map(line -> Long.valueOf(line.replaceAll("[^0-9]", "")))
          .findFirst();
    } catch (IOException | UncheckedIOException | NumberFormatException unreadable) {
      return Optional.empty();
    }
  }

  /** Reads a file of a process; empty if the process is gone or belongs to another user. */
  private static String read(Path file) {
    try {
      return new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
    } catch (IOException unreadable) {
      return "";
    }
  }

  /**
   * Signals a group with the shell's built-in {@code kill}, because small images lack the program.
   */
  private static boolean kill(String signal, long group) {
    try {
      Process command =
          new ProcessBuilder(
                  "/bin/sh", "-c", "kill -s \"$1\" -- \"-$2\"", "sh", signal, Long.toString(group))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      command.getOutputStream().close();
      if (command.waitFor(COMMAND_SECONDS, TimeUnit.SECONDS)) {
        return command.exitValue() == 0;
      }
      command.destroyForcibly();
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Cannot run /bin/sh to send signal " + signal + " to process group " + group, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static void requireValidGroup(long group) {
    if (group <= 1) {
      throw new IllegalArgumentException(
          "Process group " + group + " is not valid: give the pid of a group's leader, above 1");
    }
  }
}
