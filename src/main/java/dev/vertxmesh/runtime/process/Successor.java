package dev.vertxmesh.runtime.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs the installed version of a host in place of this JVM. A JVM cannot replace its own process,
 * so a supervisor does that: a parent that starts the host again when it exits with {@link
 * #RELOAD}. A host without one stays as the idle supervisor of its successors, so that the shell or
 * service manager that started it keeps its process.
 */
public final class Successor {

  /** The exit code with which a host asks its supervisor to start it again. */
  public static final int RELOAD = 75;

  /**
   * The environment variable that a supervisor sets to its own pid. Descendants of the host inherit
   * it, and ignore it.
   */
  private static final String SUPERVISOR = "VERTX_MESH_SUPERVISOR";

  /** The timeout of the check. In a checkout, the launcher may have to build first. */
  private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(4);

  /** A host that a signal interrupts before it is up exits with a code above this one. */
  private static final int SIGNALLED = 128;

  private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

  private static final int QUOTED_LINES = 5;

  private final List<String> command;

  /** Takes the installed launcher script, and the arguments with which it starts the host. */
  public Successor(String launcher, List<String> arguments) {
    this.command = Stream.concat(Stream.of(launcher), arguments.stream()).toList();
  }

  /** Returns the parent process if it is this host's supervisor. */
  public static Optional<ProcessHandle> supervisor() {
    return ProcessHandle.current()
        .parent()
        .filter(parent -> Long.toString(parent.pid()).equals(System.getenv(SUPERVISOR)));
  }

  /**
   * Runs the command with an option that makes it only check whether it could start. Blocks.
   *
   * @throws LaunchException with its last output, if it could not
   */
  public void check(String option) throws IOException, InterruptedException {
    Path output = Files.createTempFile("mesh-reload-", ".txt");
    try {
      Process process =
          builder(option).redirectErrorStream(true).redirectOutput(output.toFile()).start();
      process.getOutputStream().close();
      if (!process.waitFor(CHECK_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        throw new LaunchException(
            command.get(0) + " has not answered within " + CHECK_TIMEOUT.toMinutes() + " minutes");
      }
      if (process.exitValue() != 0) {
        List<String> lines = Files.readAllLines(output);
        throw new LaunchException(
            "%s exited with code %s: %s"
                .formatted(
                    command.get(0),
                    process.exitValue(),
                    String.join(
                        " ",
                        lines.subList(Math.max(0, lines.size() - QUOTED_LINES), lines.size()))));
      }
    } finally {
      Files.deleteIfExists(output);
    }
  }

  /**
   * Runs the host, restarts it after each reload, and returns its last exit code. Blocks.
   *
   * @param stopping when it completes, the host gets SIGTERM
   * @param drainOption makes a host adopt its replicas and stop. A stop during a reload needs that
   *     run, because no host would drain them otherwise
   */
  public int supervise(CompletableFuture<?> stopping, String drainOption)
      throws IOException, InterruptedException {
    int code = RELOAD;
    while (code == RELOAD && !stopping.isDone()) {
      Process host = startSupervised();
      // This JVM is only a supervisor now, so return its heap to the operating system.
      System.gc();
      CompletableFuture.anyOf(host.onExit(), stopping).join();
      host.toHandle().destroy();
      code = host.waitFor();
    }
    boolean interrupted = code == RELOAD || (stopping.isDone() && code > SIGNALLED);
    return interrupted ? drain(drainOption) : code;
  }

  /**
   * SIGTERM interrupts a host that is still starting. One that is stopping has its own deadline.
   */
  private int drain(String option) throws IOException, InterruptedException {
    Process host = startSupervised(option);
    if (!host.waitFor(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      host.toHandle().destroy();
    }
    return host.waitFor();
  }

  private Process startSupervised(String... options) throws IOException {
    ProcessBuilder builder = builder(options).inheritIO();
    builder.environment().put(SUPERVISOR, Long.toString(ProcessHandle.current().pid()));
    return builder.start();
  }

  private ProcessBuilder builder(String... options) {
    return new ProcessBuilder(Stream.concat(command.stream(), Stream.of(options)).toList())
        .directory(ProcessLauncher.workingDirectory().orElse(null));
  }
}
