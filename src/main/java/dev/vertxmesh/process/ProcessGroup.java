package dev.vertxmesh.process;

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
 * Looks at processes of this machine, and signals them by groups. A group is named by the pid of
 * its leader. All calls block for some milliseconds: they belong on a plain thread or in {@code
 * executeBlocking}, never on an event loop.
 *
 * <p>A program can leave its group by a session of its own ({@code setsid}). It still has the
 * environment that it inherited, and in that the token of the process that started it.
 */
public final class ProcessGroup {
  private static final Path PROCESSES = Path.of("/proc");
  private static final long COMMAND_SECONDS = 5;
  private static final long SHORTEST_STEP_NANOS = Duration.ofMillis(2).toNanos();
  private static final long LONGEST_STEP_NANOS = Duration.ofMillis(50).toNanos();

  /** The field of {@code stat} that says when a process started, counted from the state. */
  private static final int START = 19;

  /** The exit code of a process that ended by the signal KILL. */
  static final int KILLED = 128 + 9;

  private ProcessGroup() {}

  public enum Signal {
    /** Asks a process to end: a JVM runs its shutdown hooks. */
    TERM,
    KILL,
    STOP,
    /** Lets a frozen process go on; does nothing to others. */
    CONT
  }

  /**
   * Sends a signal to every process of a group, if it has any; returns whether it has. TERM and
   * KILL need no other program where there is {@code /proc}: after an update of Java under this JVM
   * none can be started.
   *
   * @param group the pid of the group's leader, above 1: lower numbers would mean all processes
   */
  public static boolean signal(long group, Signal signal) {
    refuseAll(group);
    boolean isEnd = signal == Signal.TERM || signal == Signal.KILL;
    if (isEnd && hasProcesses()) {
      return endAll(() -> members(group), signal == Signal.KILL);
    }
    return kill(signal.name(), group);
  }

  /** Also ends those that are started meanwhile; returns whether there were any. */
  private static boolean endAll(Supplier<List<Long>> find, boolean force) {
    Set<Long> signalled = new HashSet<>();
    for (List<Long> left = find.get(); !signalled.containsAll(left); left = find.get()) {
      left.stream().filter(signalled::add).forEach(pid -> end(pid, force));
    }
    return !signalled.isEmpty();
  }

  /** Ends one process; one that is gone is no error. */
  static void end(long pid, boolean force) {
    ProcessHandle.of(pid)
        .ifPresent(force ? ProcessHandle::destroyForcibly : ProcessHandle::destroy);
  }

  /**
   * Whether any process of the group runs. A process that has ended and was not reaped yet does not
   * count.
   */
  public static boolean isAlive(long group) {
    refuseAll(group);
    return hasProcesses() ? !members(group).isEmpty() : kill("0", group);
  }

  /** The pids of the living processes of the group; none where there is no {@code /proc}. */
  public static List<Long> members(long group) {
    refuseAll(group);
    return find(process -> livesIn(process, group));
  }

  /** The pids of the processes that have this token in their environment, as far as we may look. */
  static List<Long> carrying(String token) {
    return find(process -> carries(process, token));
  }

  static boolean carries(long pid, String token) {
    return carries(PROCESSES.resolve(Long.toString(pid)), token);
  }

  private static boolean carries(Path process, String token) {
    String entry = ControlSocket.TOKEN_VARIABLE + "=" + token;
    return Arrays.asList(read(process.resolve("environ")).split("\0", -1)).contains(entry);
  }

  /**
   * Ends this process, the rest of its group if it leads one, and the programs that it started in
   * sessions of their own, by KILL. No shutdown hook runs. Does not return.
   */
  public static void endOwn() {
    try {
      endOthers();
    } finally {
      Runtime.getRuntime().halt(KILLED);
    }
  }

  /** Ends all that {@link #endOwn} does, except for this process. */
  public static void endOthers() {
    long own = ProcessHandle.current().pid();
    String token = String.valueOf(System.getenv(ControlSocket.TOKEN_VARIABLE));
    endAll(
        () ->
            Stream.of(carrying(token), members(own))
                .flatMap(List::stream)
                .filter(pid -> pid != own)
                .toList(),
        true);
  }

  /**
   * Waits on a plain thread: looks again and again, less and less often.
   *
   * @param hurried ends the wait at once when it reaches zero, as an interrupt does
   * @return whether it is done
   */
  static boolean await(BooleanSupplier done, Duration limit, CountDownLatch hurried) {
    long deadline = System.nanoTime() + limit.toNanos();
    long step = SHORTEST_STEP_NANOS;
    while (!done.getAsBoolean()) {
      long left = deadline - System.nanoTime();
      try {
        if (left <= 0 || hurried.await(Math.min(step, left), TimeUnit.NANOSECONDS)) {
          return false;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
      step = Math.min(step * 2, LONGEST_STEP_NANOS);
    }
    return true;
  }

  private static boolean hasProcesses() {
    return Files.isReadable(PROCESSES.resolve("self/stat"));
  }

  private static List<Long> find(Predicate<Path> wanted) {
    List<Long> found = new ArrayList<>();
    if (hasProcesses()) {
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
   * When a process started, in ticks since the boot of the machine: other than the time of day,
   * this does not change when the clock is set. 0 if it cannot be read.
   */
  static long start(long pid) {
    String[] fields = stat(PROCESSES.resolve(Long.toString(pid)));
    return fields.length > START ? Long.parseLong(fields[START]) : 0;
  }

  /** Whether the process of that pid runs, and started at that time. */
  static boolean runsSince(long pid, long start) {
    String[] fields = stat(PROCESSES.resolve(Long.toString(pid)));
    return fields.length > START && isLiving(fields) && fields[START].equals(Long.toString(start));
  }

  /** Looks at state and group, the first and the third field. */
  private static boolean livesIn(Path process, long group) {
    String[] fields = stat(process);
    return fields.length > 2 && isLiving(fields) && fields[2].equals(Long.toString(group));
  }

  private static boolean isLiving(String[] fields) {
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

  /** The number in the line of a kernel's file that begins with {@code field}, if it is there. */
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

  /** Empty if the process is gone, or another user's. */
  private static String read(Path file) {
    try {
      return new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
    } catch (IOException unreadable) {
      return "";
    }
  }

  /** Uses the shell's own {@code kill}: small images have no such command. */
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

  private static void refuseAll(long group) {
    if (group <= 1) {
      throw new IllegalArgumentException(
          "Process group " + group + " is not valid: give the pid of a group's leader, above 1");
    }
  }
}
