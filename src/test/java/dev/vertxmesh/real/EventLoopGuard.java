package dev.vertxmesh.real;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import reactor.blockhound.BlockHound;
import reactor.blockhound.integration.BlockHoundIntegration;

/**
 * Writes down each blocking call on an event loop of this JVM: into a file of its own, which is
 * there from the first moment on. At work where BlockHound is the JVM's agent.
 */
public final class EventLoopGuard implements BlockHoundIntegration {

  private static final String DIRECTORY = "test.guard.directory";
  private static final String LOOP = "vert.x-eventloop-thread";
  private static final String OURS = "dev.vertxmesh.";
  private static final String VERTX = "io.vertx.";
  private static final int MOST_FRAMES = 40;
  private static final long WRITE_EVERY_MS = 50;

  private final Queue<String> unwritten = new ConcurrentLinkedQueue<>();

  /** Made by BlockHound. */
  public EventLoopGuard() {}

  /** What makes a JVM, and all that it launches, guard its loops and write into a directory. */
  static String javaToolOptions(Path directory) {
    Path agent =
        Path.of(BlockHound.class.getProtectionDomain().getCodeSource().getLocation().getPath());
    return "-javaagent:%s -XX:+AllowRedefinitionToAddDeleteMethods -D%s=%s"
        .formatted(agent, DIRECTORY, directory);
  }

  /** What the guards wrote, one a JVM: its blocking calls, each with its frames. */
  static List<List<String>> found(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(EventLoopGuard::read).toList();
    }
  }

  /** Waits until so many guards, of this JVM and of those around it, have written of that call. */
  static void awaitWritten(String call, int guards) {
    Path directory = Path.of(System.getProperty(DIRECTORY));
    await()
        .atMost(RealCluster.GENEROUS)
        .until(
            () ->
                found(directory).stream()
                        .filter(calls -> calls.stream().anyMatch(line -> line.contains(call)))
                        .count()
                    == guards);
  }

  private static List<String> read(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /**
   * Random numbers come from a device that does not wait; classes and log lines are the platform's
   * to load and to write where they are needed; the locks of the queues of blocking work, ordered
   * and unordered, are held only while a task is added or taken. A pool that rejects a task may run
   * it in the caller, so that path stays guarded.
   */
  @Override
  public void applyTo(BlockHound.Builder builder) {
    Path file =
        Path.of(System.getProperty(DIRECTORY)).resolve(ProcessHandle.current().pid() + ".txt");
    write(file);
    new Timer("event-loop-guard", true).schedule(writing(file), WRITE_EVERY_MS, WRITE_EVERY_MS);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> write(file)));
    builder
        .nonBlockingThreadPredicate(
            others -> others.or(thread -> thread.getName().startsWith(LOOP)))
        .allowBlockingCallsInside("java.util.UUID", "randomUUID")
        // It belongs to the loading of a class, whose file it reads once more.
        .allowBlockingCallsInside("dev.vertxmesh.platform.Linkage", "checkReferences")
        .allowBlockingCallsInside("io.vertx.core.impl.TaskQueue", "execute")
        .allowBlockingCallsInside(ThreadPoolExecutor.class.getName(), "execute")
        .disallowBlockingCallsInside(ThreadPoolExecutor.class.getName(), "reject")
        .allowBlockingCallsInside("ch.qos.logback.classic.Logger", "callAppenders")
        .blockingMethodCallback(method -> unwritten.add(method + " by " + frames()));
  }

  /** Those of the JVM's classes between the call and whose it is are of no interest. */
  private static String frames() {
    return Arrays.stream(Thread.currentThread().getStackTrace())
        .map(StackTraceElement::toString)
        .filter(frame -> frame.startsWith(OURS) || frame.startsWith(VERTX))
        .filter(frame -> !frame.startsWith(EventLoopGuard.class.getName()))
        .limit(MOST_FRAMES)
        .collect(Collectors.joining(" < "));
  }

  private TimerTask writing(Path file) {
    return new TimerTask() {
      @Override
      public void run() {
        write(file);
      }
    };
  }

  private synchronized void write(Path file) {
    StringBuilder lines = new StringBuilder();
    for (String line = unwritten.poll(); line != null; line = unwritten.poll()) {
      lines.append(line).append('\n');
    }
    try {
      Files.writeString(file, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
