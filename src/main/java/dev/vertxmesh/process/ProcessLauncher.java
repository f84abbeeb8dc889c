package dev.vertxmesh.process;

import dev.vertxmesh.agent.Contexts;
import dev.vertxmesh.process.OrphanReaper.PidFile;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts processes that hold a control socket to this one. Belongs to the context that made it:
 * futures complete there, and if that is a verticle's, the sockets close with the verticle, upon
 * which the launched procs end themselves.
 *
 * <p>A process that does not open its control socket is not ended by the loss of this JVM.
 */
public final class ProcessLauncher {
  /** Says that the last start has failed: Java was never installed at that time. */
  private static final long FAILED = -1;

  private static final Set<PosixFilePermission> OWN_FILE =
      PosixFilePermissions.fromString("rw-------");
  private static final Logger LOG = LoggerFactory.getLogger(ProcessLauncher.class);

  private final Context context;
  private final Path directory;
  private final ControlSocketServer server;
  private final CgroupMemory memory;
  private final Optional<Path> setsid;
  private final long installed = installation();

  /** The installation of Java with which processes start, as far as is known. */
  private volatile long working = installed;

  /** How long the system may take to start a process. */
  Duration startLimit = Duration.ofSeconds(10);

  /**
   * Starts nothing yet.
   *
   * @param directory its subdirectory {@code run} holds the control socket, unless the path would
   *     be 100 bytes or longer: then this user's directory in {@code /tmp} does. {@code jvms} holds
   *     a pid file of each process that runs, and the files that Vert.x caches there
   * @param machine holds the {@code proc} and {@code sys} of the machine
   */
  public ProcessLauncher(Vertx vertx, Path directory, Path machine) {
    this.context = vertx.getOrCreateContext();
    this.directory = directory;
    this.server = new ControlSocketServer(context, directory);
    this.memory = new CgroupMemory(machine);
    this.setsid = find("setsid");
  }

  /** Where a program is that is called by its name alone. */
  static Optional<Path> find(String program) {
    return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .filter(entry -> !entry.isEmpty())
        .map(entry -> Path.of(entry).resolve(program))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /**
   * Starts a process. Succeeds once it runs, which is long before {@link LaunchedProcess#ready()}.
   *
   * @return fails with a {@link LaunchException} if the program, the log directory or the socket's
   *     directory cannot be used, or the start takes above 10 s
   */
  public Future<LaunchedProcess> launch(LaunchPlan plan) {
    return Contexts.on(
        context,
        () -> {
          Future<LaunchedProcess> starting =
              server
                  .listen()
                  .compose(socket -> token().compose(token -> start(plan, socket, token)));
          return starting
              .timeout(startLimit.toMillis(), TimeUnit.MILLISECONDS)
              .recover(failure -> Future.failedFuture(worded(plan, failure)))
              .onFailure(
                  failure -> {
                    starting.onSuccess(LaunchedProcess::kill);
                    working = FAILED;
                  });
        });
  }

  private Throwable worded(LaunchPlan plan, Throwable failure) {
    String late = "'%s' was not started within %s: the disk of %s or all worker threads hang";
    return failure instanceof TimeoutException
        ? new LaunchException(
            late.formatted(plan.name(), DurationText.spoken(startLimit), plan.logDirectory()))
        : failure;
  }

  /**
   * Why no process can be started; empty if there is no reason. After a start that failed, and when
   * Java was updated under this JVM, that is tried.
   *
   * @param trial starts a program that ends by itself, with code 0
   */
  public Future<Optional<String>> problem(LaunchPlan trial) {
    return Contexts.on(
        context,
        () ->
            server
                .listen()
                .compose(socket -> context.executeBlocking(() -> working == installation(), false))
                .compose(works -> works ? Future.succeededFuture() : tryOut(trial))
                .<Optional<String>>map(done -> Optional.empty())
                .otherwise(failure -> Optional.of(String.valueOf(failure.getMessage()))));
  }

  private Future<Void> tryOut(LaunchPlan trial) {
    return launch(trial)
        .compose(LaunchedProcess::remains)
        .compose(
            left -> {
              if (left.exit().isClean()) {
                return Future.succeededFuture();
              }
              working = FAILED;
              String command = String.join(" ", trial.command());
              String output = String.join(" | ", left.output());
              return Future.failedFuture(command + " " + left.exit() + ": " + output);
            });
  }

  /** Changes with each update of the Java that runs this JVM; 0 if it is not there any more. */
  private static long installation() {
    return Path.of(System.getProperty("java.home"), "lib", "modules").toFile().lastModified();
  }

  /**
   * Stops listening and closes all control sockets: procs end themselves. To end every process for
   * certain, end each before.
   */
  public Future<Void> close() {
    return Contexts.on(context, server::close);
  }

  /** What a command prints that shares this JVM's stdin and ends at once; blocks until then. */
  public static String output(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectInput(Redirect.INHERIT).start();
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
  }

  private Future<LaunchedProcess> start(LaunchPlan plan, Path socket, String token) {
    ControlSocketServer.Connection connection = server.expect(token);
    return context
        .executeBlocking(() -> start(plan, socket, token, connection), false)
        .onSuccess(
            process ->
                process
                    .ended()
                    .onComplete(ended -> server.forget(token))
                    .compose(ended -> process.gone())
                    .onSuccess(gone -> forget(process, token)))
        .onFailure(failed -> server.forget(token));
  }

  /** In a session of its own where there is {@code setsid}; blocks. */
  private LaunchedProcess start(
      LaunchPlan plan, Path socket, String token, ControlSocketServer.Connection connection) {
    List<String> words = new ArrayList<>();
    setsid.ifPresent(program -> words.add(program.toString()));
    words.addAll(plan.words(PidFile.folder(directory)));
    words.addAll(plan.arguments());
    String input = plan.input();
    try {
      Path logs = UserDirectory.make(plan.logDirectory());
      LogTail out = LogTail.fromNowOn(ownFile(logs.resolve(plan.name() + ".out")));
      LogTail err = LogTail.fromNowOn(ownFile(logs.resolve(plan.name() + ".err")));
      Files.deleteIfExists(plan.crashReport());
      ProcessBuilder builder =
          new ProcessBuilder(words)
              .directory(plan.directory().map(Path::toFile).orElse(null))
              .redirectInput(input.isEmpty() ? Redirect.from(new File("/dev/null")) : Redirect.PIPE)
              .redirectOutput(Redirect.appendTo(out.file().toFile()))
              .redirectError(Redirect.appendTo(err.file().toFile()));
      removeSecrets(builder.environment());
      builder.environment().putAll(plan.environment());
      builder.environment().put(ControlSocket.SOCKET_VARIABLE, socket.toString());
      builder.environment().put(ControlSocket.TOKEN_VARIABLE, token);
      useUnicode(builder.environment());
      memory.begin();
      Process process = builder.start();
      working = installation();
      try {
        if (!input.isEmpty()) {
          write(input, process);
        }
        Path pidFile = PidFile.of(plan.name(), process.pid(), token).write(directory);
        boolean leadsGroup = setsid.isPresent();
        LaunchedProcess launched =
            new LaunchedProcess(
                context, plan, process, leadsGroup, token, connection, pidFile, out, err, memory);
        launched.watch();
        return launched;
      } catch (RuntimeException | Error unwatched) {
        process.destroyForcibly();
        throw unwatched;
      }
    } catch (IOException e) {
      String advice =
          installation() == installed
              ? ""
              : ". Java was updated or removed under this JVM: start it again";
      throw new LaunchException(
          "Cannot start '" + plan.name() + "': " + e.getMessage() + advice, e);
    }
  }

  /** What a process does not read is told by its end. */
  private static void write(String input, Process process) {
    try (Writer writer = process.outputWriter(StandardCharsets.UTF_8)) {
      writer.write(input);
    } catch (IOException ended) {
      LOG.debug("process {} did not read its options", process.pid(), ended);
    }
  }

  /**
   * Under the locale C, which cron, systemd and small images have, or one that is not installed, a
   * JVM finds no file whose name has accents, and writes question marks.
   */
  private static void useUnicode(Map<String, String> environment) {
    Charset own = Charset.forName(System.getProperty("native.encoding"));
    if (own.equals(StandardCharsets.US_ASCII)) {
      environment.put("LC_ALL", "C.UTF-8");
    }
  }

  /** A process does not inherit secret settings. */
  static void removeSecrets(Map<String, String> environment) {
    MeshSettings.all().stream()
        .filter(Setting::isSecret)
        .map(Setting::environmentName)
        .forEach(environment::remove);
  }

  private Future<Void> forget(LaunchedProcess process, String token) {
    return context.executeBlocking(
        () -> {
          PidFile.of(process.name(), process.pid(), token).remove(directory);
          return null;
        },
        false);
  }

  /** A random token. Blocks: reads from a file. */
  private Future<String> token() {
    return context.executeBlocking(() -> UUID.randomUUID().toString(), false);
  }

  /** Makes a file that only this user may read, unless it is there. */
  private static Path ownFile(Path file) throws IOException {
    return Files.exists(file)
        ? file
        : Files.createFile(file, PosixFilePermissions.asFileAttribute(OWN_FILE));
  }
}
