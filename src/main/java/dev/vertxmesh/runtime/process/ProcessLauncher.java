package dev.vertxmesh.runtime.process;

import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.process.OrphanReaper.PidFile;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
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
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Launches processes that connect back over a control socket. Futures complete on the context that
 * created the launcher. If that belongs to a verticle, undeploying it closes the sockets, which
 * makes the launched procs exit.
 *
 * <p>A process that never opens its control socket survives the loss of this JVM.
 */
public final class ProcessLauncher {
  /** Marks a failed launch. It never equals the timestamp of a Java installation. */
  private static final long FAILED = -1;

  /**
   * How much more likely the kernel is to kill a launched process than this JVM, in thousandths of
   * the memory. It exceeds the quarter to which the heap of a JVM grows by default.
   */
  private static final int OOM_PENALTY = 300;

  private static final int MAX_OOM_SCORE = 1000;

  private static final Duration TRIAL_LIMIT = Duration.ofMinutes(1);
  private static final int LINES_AT_EXIT = 20;
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");
  private static final Logger LOG = LoggerFactory.getLogger(ProcessLauncher.class);

  private final Context context;
  private final Path directory;
  private final ControlSocketServer server;
  private final CgroupMemory memory;
  private final Optional<Path> setsid;
  private final long initialInstallation = installation();

  /** The timestamp of the Java installation with which launching is last known to have worked. */
  private volatile long workingInstallation = initialInstallation;

  /** The latest trial launch. Belongs to the context. */
  private Future<Void> latestTrial = Future.succeededFuture();

  /** How long the system may take to start a process. */
  Duration startLimit = Duration.ofSeconds(10);

  /**
   * Creates a launcher. The control socket is opened on first use.
   *
   * @param directory its subdirectory {@code run} holds the control socket, unless the path would
   *     be 100 bytes or longer: then this user's directory in {@code /tmp} does. {@code jvms} holds
   *     a pid file of each process that runs, and the files that Vert.x caches there
   * @param machine the root below which {@code proc} and {@code sys} are mounted
   */
  public ProcessLauncher(Vertx vertx, Path directory, Path machine) {
    this.context = vertx.getOrCreateContext();
    this.directory = directory;
    this.server = new ControlSocketServer(context, directory);
    this.memory = new CgroupMemory(machine);
    this.setsid = find("setsid");
  }

  /** Looks up a program on the {@code PATH}. */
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
    return launch(plan, identity -> false);
  }

  /**
   * Starts a process that a later launcher may {@link #adopt}.
   *
   * @param record stores the identity, before the start and again with the pid, and returns whether
   *     that succeeded; may block. A process without a record gets a pid file instead, so a later
   *     launcher terminates it
   */
  public Future<LaunchedProcess> launch(LaunchPlan plan, Predicate<ProcessIdentity> record) {
    return Contexts.on(
        context,
        () -> {
          Future<LaunchedProcess> starting =
              server
                  .listen()
                  .compose(socket -> identity(socket))
                  .compose(identity -> start(plan, identity, record));
          return starting
              .timeout(startLimit.toMillis(), TimeUnit.MILLISECONDS)
              .recover(failure -> Future.failedFuture(explainTimeout(plan, failure)))
              .onFailure(
                  failure -> {
                    starting.onSuccess(LaunchedProcess::kill);
                    workingInstallation = FAILED;
                  });
        });
  }

  /**
   * Records a running process for adoption, as {@link #launch(LaunchPlan, Predicate)} does at its
   * start, and returns whether a later launcher can adopt it.
   */
  public Future<Boolean> record(LaunchedProcess process, Predicate<ProcessIdentity> record) {
    ProcessIdentity identity = process.identity();
    return Blocking.run(
        context,
        () -> {
          boolean recorded = identity.isRunning() && record.test(identity);
          if (recorded) {
            PidFile.of(process.name(), identity.pid(), identity.token()).delete(directory);
          }
          return recorded;
        });
  }

  /**
   * Takes over a process of an earlier launcher, which then reconnects. If it has exited, or its
   * pid belongs to another process now, the result reports an exit and never signals that pid. The
   * caller sets the handler of its messages, and then calls {@link LaunchedProcess#watch()}.
   *
   * @return fails if the earlier launcher still listens
   */
  public Future<LaunchedProcess> adopt(LaunchPlan plan, ProcessIdentity identity) {
    return Contexts.on(
        context,
        () -> {
          ControlSocketServer.Connection connection = server.expect(identity.token());
          return server
              .takeOver(Path.of(identity.socket()))
              .compose(socket -> Blocking.run(context, () -> adopt(plan, identity, connection)))
              .onComplete(adopted -> forgetAfterExit(adopted, identity, () -> {}));
        });
  }

  private LaunchedProcess adopt(
      LaunchPlan plan, ProcessIdentity identity, ControlSocketServer.Connection connection) {
    LogTail out = new LogTail(plan.logDirectory().resolve(plan.name() + ".out"), 0);
    LogTail err = new LogTail(plan.logDirectory().resolve(plan.name() + ".err"), 0);
    AdoptedProcess process =
        new AdoptedProcess(
            identity,
            plan.crashReport(),
            () -> LogTail.lastOfBoth(LINES_AT_EXIT, out, err),
            exited -> context.runOnContext(turn -> connection.receive(exited.message())));
    connection.closed().onComplete(closed -> process.onDisconnected());
    memory.begin();
    // If the process exited while unwatched, its group id may have been reused.
    boolean leadsGroup = process.isAlive() && setsid.isPresent();
    Path pidFile = PidFile.of(plan.name(), identity.pid(), identity.token()).file(directory);
    return new LaunchedProcess(
        context, plan, process, leadsGroup, identity, connection, pidFile, out, err, memory);
  }

  private Throwable explainTimeout(LaunchPlan plan, Throwable failure) {
    String timeoutMessage =
        "'%s' was not started within %s: the disk of %s or all worker threads hang";
    return failure instanceof TimeoutException
        ? new LaunchException(
            timeoutMessage.formatted(
                plan.name(), DurationText.formatForDisplay(startLimit), plan.logDirectory()))
        : failure;
  }

  /**
   * Returns the reason why processes cannot be launched, if any. Runs a trial launch after a failed
   * launch or an in-place JDK update.
   *
   * @param trial a program that exits by itself with code 0
   */
  public Future<Optional<String>> problem(LaunchPlan trial) {
    return Contexts.on(
        context,
        () ->
            server
                .listen()
                .compose(socket -> Blocking.run(context, ProcessLauncher::installation))
                .compose(installed -> verify(installed, trial))
                .<Optional<String>>map(done -> Optional.empty())
                .otherwise(failure -> Optional.of(String.valueOf(failure.getMessage()))));
  }

  /** Callers share a running trial, because its start alone proves nothing. */
  private Future<Void> verify(long installed, LaunchPlan trial) {
    if (latestTrial.isComplete()) {
      latestTrial = workingInstallation == installed ? Future.succeededFuture() : runTrial(trial);
    }
    return latestTrial;
  }

  private Future<Void> runTrial(LaunchPlan trial) {
    return launch(trial)
        .onSuccess(
            process -> {
              long timer = context.owner().setTimer(TRIAL_LIMIT.toMillis(), late -> process.kill());
              process.ended().onComplete(ended -> context.owner().cancelTimer(timer));
            })
        .compose(LaunchedProcess::exitDetails)
        .compose(
            details -> {
              if (details.exit().isClean()) {
                return Future.succeededFuture();
              }
              workingInstallation = FAILED;
              String command = String.join(" ", trial.command());
              String output = String.join(" | ", details.output());
              return Future.failedFuture(command + " " + details.exit() + ": " + output);
            });
  }

  /**
   * Returns a timestamp that changes with each update of this JVM's Java installation; 0 if it was
   * removed.
   */
  private static long installation() {
    return Path.of(System.getProperty("java.home"), "lib", "modules").toFile().lastModified();
  }

  /**
   * Stops listening and closes all control sockets, which makes procs exit. To be sure that a
   * process exits, terminate it first.
   */
  public Future<Void> close() {
    return Contexts.on(context, server::close);
  }

  /** Runs a short command with this JVM's stdin, and returns its output. Blocks. */
  public static String output(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectInput(Redirect.INHERIT).start();
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
  }

  private Future<LaunchedProcess> start(
      LaunchPlan plan, ProcessIdentity identity, Predicate<ProcessIdentity> record) {
    ControlSocketServer.Connection connection = server.expect(identity.token());
    LaunchTicket ticket = new LaunchTicket(Path.of(identity.socket()));
    return Blocking.run(context, () -> start(plan, identity, record, ticket, connection))
        .onComplete(started -> forgetAfterExit(started, identity, ticket::withdraw));
  }

  /** Starts the process, in a new session if {@code setsid} is available. Blocks. */
  private LaunchedProcess start(
      LaunchPlan plan,
      ProcessIdentity planned,
      Predicate<ProcessIdentity> record,
      LaunchTicket ticket,
      ControlSocketServer.Connection connection) {
    List<String> commandLine = new ArrayList<>();
    setsid.ifPresent(program -> commandLine.add(program.toString()));
    commandLine.addAll(plan.commandLine(PidFile.folder(directory)));
    commandLine.addAll(plan.arguments());
    String input = plan.input();
    try {
      Path logs = UserDirectory.make(plan.logDirectory());
      LogTail out = LogTail.fromNowOn(createOwnerOnly(logs.resolve(plan.name() + ".out")));
      LogTail err = LogTail.fromNowOn(createOwnerOnly(logs.resolve(plan.name() + ".err")));
      Files.deleteIfExists(plan.crashReport());
      Optional<Path> temporary = plan.temporaryDirectory(PidFile.folder(directory));
      if (temporary.isPresent()) {
        UserDirectory.make(temporary.get());
      }
      ProcessBuilder builder =
          new ProcessBuilder(commandLine)
              .directory(
                  plan.directory()
                      .map(Path::toFile)
                      .or(ProcessLauncher::workingDirectory)
                      .orElse(null))
              .redirectInput(input.isEmpty() ? Redirect.from(new File("/dev/null")) : Redirect.PIPE)
              .redirectOutput(Redirect.appendTo(out.file().toFile()))
              .redirectError(Redirect.appendTo(err.file().toFile()));
      removeSecrets(builder.environment());
      List<String> locale = Locales.merge(builder.environment(), plan.environment());
      // They follow the program, so that the plan's own options take precedence.
      builder.command().addAll(setsid.isPresent() ? 2 : 1, locale);
      builder.environment().put(ControlSocket.SOCKET_VARIABLE, planned.socket());
      builder.environment().put(ControlSocket.TOKEN_VARIABLE, planned.token());
      ticket.issue(builder.environment());
      memory.begin();
      boolean recorded = record.test(planned);
      Process process = builder.start();
      workingInstallation = installation();
      try {
        preferForOomKill(process);
        if (!input.isEmpty()) {
          write(input, process);
        }
        ProcessIdentity identity = planned.startedAs(process.pid());
        PidFile file = PidFile.of(plan.name(), identity.pid(), identity.token());
        Path pidFile =
            recorded && record.test(identity) ? file.file(directory) : file.write(directory);
        boolean leadsGroup = setsid.isPresent();
        LaunchedProcess launched =
            new LaunchedProcess(
                context,
                plan,
                process,
                leadsGroup,
                identity,
                connection,
                pidFile,
                out,
                err,
                memory);
        launched.watch();
        return launched;
      } catch (RuntimeException | Error unwatched) {
        process.destroyForcibly();
        throw unwatched;
      }
    } catch (IOException e) {
      ticket.withdraw();
      String advice =
          installation() == initialInstallation
              ? ""
              : ". Java was updated or removed under this JVM: start it again";
      throw new LaunchException(
          "Cannot start '" + plan.name() + "': " + e.getMessage() + advice, e);
    }
  }

  /**
   * Returns the path of this JVM's working directory, if it is usable. An upgrade may have replaced
   * the directory, and a JVM that inherits a deleted one does not start.
   */
  static Optional<File> workingDirectory() {
    return Optional.of(new File("").getAbsoluteFile()).filter(File::canExecute);
  }

  /** Has the kernel kill the process before this JVM, which can restart it, if memory runs out. */
  private static void preferForOomKill(Process process) {
    try {
      int own = Integer.parseInt(Files.readAllLines(Path.of("/proc/self/oom_score_adj")).get(0));
      Files.writeString(
          Path.of("/proc/" + process.pid() + "/oom_score_adj"),
          Integer.toString(Math.min(own + OOM_PENALTY, MAX_OOM_SCORE)));
    } catch (IOException unavailable) {
      LOG.debug("cannot adjust the OOM score of process {}", process.pid(), unavailable);
    }
  }

  /**
   * Writes to the stdin of a process. A failed write means that the process has exited, which is
   * reported separately.
   */
  private static void write(String input, Process process) {
    try (Writer writer = process.outputWriter(StandardCharsets.UTF_8)) {
      writer.write(input);
    } catch (IOException ended) {
      LOG.debug("process {} did not read its options", process.pid(), ended);
    }
  }

  /**
   * Removes the secret settings, and those of the host's cluster, so that a process does not
   * inherit them. A standalone service may have a cluster of its own.
   */
  static void removeSecrets(Map<String, String> environment) {
    MeshSettings.all().stream()
        .filter(setting -> setting.isSecret() || setting.name().startsWith("mesh.cluster."))
        .map(Setting::environmentName)
        .forEach(environment::remove);
  }

  /** Removes the token and the files of a process after its exit. {@code cleanup} may block. */
  private void forgetAfterExit(
      AsyncResult<LaunchedProcess> started, ProcessIdentity identity, Runnable cleanup) {
    if (started.failed()) {
      server.forget(identity.token());
      return;
    }
    LaunchedProcess process = started.result();
    process
        .ended()
        .onComplete(ended -> server.forget(identity.token()))
        .compose(ended -> process.gone())
        .onSuccess(gone -> Blocking.run(context, () -> removeFiles(process, cleanup)));
  }

  private Void removeFiles(LaunchedProcess process, Runnable cleanup) {
    cleanup.run();
    ExitReport.of(process.identity()).delete();
    PidFile.of(process.name(), process.pid(), process.identity().token()).remove(directory);
    return null;
  }

  /** Creates an identity with a random token. */
  private Future<ProcessIdentity> identity(Path socket) {
    return Blocking.run(
        context, () -> ProcessIdentity.beforeStart(UUID.randomUUID().toString(), socket));
  }

  /** Creates an owner-only file, unless it exists. */
  private static Path createOwnerOnly(Path file) throws IOException {
    return Files.exists(file)
        ? file
        : Files.createFile(file, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
  }
}
