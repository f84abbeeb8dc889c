package dev.vertxmesh.host;

import dev.vertxmesh.host.attach.AttachedNodes.Attachment;
import dev.vertxmesh.host.service.ReplicaArchive;
import dev.vertxmesh.host.state.UploadedJars;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.ProcessLauncher;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts procs from a class archive (CDS or AOT cache), which halves the CPU time of a start. There
 * is one archive per command line and state of its jars. A training proc, which belongs to no mesh,
 * writes it once the host has launched nothing for a while. Without an archive, procs start
 * normally. The {@link ReplicaArchive} of a standalone service is written in the same idle time.
 */
final class ClassArchives {

  /**
   * The JVM options that write an archive. The C2 compiler only slows the training proc down,
   * unless the archive stores profiles.
   */
  private static final List<String> WRITE_OPTIONS =
      List.of(
          "17-24:-XX:ArchiveClassesAtExit=%s",
          "17-24:-XX:TieredStopAtLevel=1", "25-99:-XX:AOTCacheOutput=%s");

  /**
   * The JVM options that use an archive. They keep the JVM's messages about the archive out of the
   * proc's output.
   */
  private static final List<String> USE_OPTIONS =
      List.of(
          "17-24:-XX:SharedArchiveFile=%s",
          "17-24:-Xlog:cds=off",
          "17-24:-Xlog:cds+dynamic=off",
          "25-99:-XX:AOTCache=%s",
          "25-99:-Xlog:aot=off");

  /**
   * The training proc does not pre-touch its heap, but keeps the size: from 32 GB a JVM has no
   * compressed pointers, and ignores an archive that was written with them.
   */
  private static final String UNTOUCHED_HEAP = "-XX:-AlwaysPreTouch";

  private static final String AGENT = "(\\$\\{hidden})?-(java)?agent.*";

  /**
   * Matches the option that names an upload's logging configuration. It is ignored, because each
   * version would otherwise need its own archive.
   */
  private static final String UPLOAD_LOGGING_OPTION = "-Dlogback.configurationFile=(jar:)?file:.*";

  private static final String USER_ARCHIVE_OPTION = "(?s).*-X\\S*(share:|Archive|AOT).*";
  private static final String NAME = "class-archive";
  private static final String ACTORS = "archived-actors";
  private static final String RUNNING =
      "{\"mesh\": \"archived-actors\", \"status\": \"running\", \"timeout-ms\": 60000}";
  private static final String SPAWN =
      "{\"mesh\": \"archived-actors\", \"epoch\": 1, \"controller\": \"none\", \"lease-ms\": 0,"
          + " \"extent\": \"x=1\", \"ranks\": \"0\", \"incarnation\": 1}";
  private static final int KEPT = 6;
  private static final long MIN_FREE_BYTES = 500_000_000;
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(3);
  private static final Logger LOG = LoggerFactory.getLogger(ClassArchives.class);

  private final Vertx vertx;
  private final ProcessLauncher launcher;
  private final BiFunction<String, Consumer<String>, Attachment> cluster;
  private final Path directory;
  private final Duration idle;

  /** The jobs that write the missing archives, by archive key. */
  private final Map<String, Supplier<Future<?>>> missing = new ConcurrentHashMap<>();

  /** The keys of replicas' archives that could not be written, or with which a JVM has crashed. */
  private final Set<String> refused = ConcurrentHashMap.newKeySet();

  /**
   * Must be unique in the cluster: it is part of an address, and other hosts have training procs
   * too.
   */
  private final String trainingProcId =
      NAME + "-" + Long.toHexString(new SplittableRandom().nextLong());

  private Runnable stopTraining = () -> {};
  private boolean disabled;
  private boolean writing;
  private int starting;
  private long timer = -1;

  /** The archives are in {@code directory}; none is made or used if {@code idle} is zero. */
  ClassArchives(
      Vertx vertx,
      ProcessLauncher launcher,
      BiFunction<String, Consumer<String>, Attachment> cluster,
      Path directory,
      Duration idle) {
    this.vertx = vertx;
    this.launcher = launcher;
    this.cluster = cluster;
    this.directory = directory;
    this.idle = idle;
  }

  Future<LaunchedProcess> launch(LaunchPlan plan) {
    return launch(plan, launcher::launch);
  }

  /** Launches the plan through {@code starter}, adding the options for its archive. */
  Future<LaunchedProcess> launch(
      LaunchPlan plan, Function<LaunchPlan, Future<LaunchedProcess>> starter) {
    if (idle.isZero()) {
      return starter.apply(plan);
    }
    starting++;
    vertx.cancelTimer(timer);
    boolean isProc = plan.environment().containsKey(ProcBootstrap.VARIABLE);
    Future<LaunchedProcess> launched =
        Blocking.run(vertx, () -> isProc ? ofProc(plan) : ofReplica(plan))
            .timeout(1, TimeUnit.SECONDS)
            .otherwise(Optional.empty())
            .map(found -> found.orElse(new Start(plan, process -> {})))
            .compose(start -> starter.apply(start.plan()).onSuccess(start.watcher()));
    launched.compose(LaunchedProcess::ready).onComplete(ready -> onStarted());
    return launched;
  }

  private record Start(LaunchPlan plan, Handler<LaunchedProcess> watcher) {}

  private Optional<Start> ofProc(LaunchPlan plan) throws IOException {
    return find(plan)
        .map(
            file ->
                new Start(with(USE_OPTIONS, file, plan), onCrash(() -> disableAndDelete(file))));
  }

  private Optional<Start> ofReplica(LaunchPlan plan) throws IOException {
    ReplicaArchive archive = ReplicaArchive.of(plan).orElse(null);
    if (archive == null || refused.contains(archive.key())) {
      return Optional.empty();
    }
    return archive
        .using()
        .map(using -> new Start(using, onCrash(() -> refuse(archive))))
        .or(
            () ->
                Optional.of(new Start(archive.listing(), process -> onListing(process, archive))));
  }

  /**
   * Queues an archive for a replica that is listing its loaded classes, once the replica is ready.
   * The job is dropped if the replica exits.
   */
  private void onListing(LaunchedProcess replica, ReplicaArchive archive) {
    Supplier<Future<?>> job = () -> write(archive);
    replica.ready().onSuccess(ready -> missing.put(archive.key(), job));
    replica
        .ended()
        .onComplete(
            exit -> {
              missing.remove(archive.key(), job);
              Blocking.run(vertx, () -> Files.deleteIfExists(archive.list()));
            });
  }

  private Future<?> write(ReplicaArchive archive) {
    String replica = archive.plan().name();
    return Blocking.run(
            vertx,
            () -> {
              requireFreeSpace(archive.directory());
              return archive.writer(NAME);
            })
        .compose(
            writer ->
                launcher
                    .launch(writer)
                    .compose(this::awaitWriter)
                    .compose(written -> Blocking.run(vertx, archive::keep))
                    .onFailure(failed -> refuse(archive)))
        .onSuccess(
            file -> LOG.info("replicas like {} now start from the class archive {}", replica, file))
        .onFailure(
            why -> LOG.info("no class archive was written for {}: {}", replica, why.toString()));
  }

  private Future<Void> awaitWriter(LaunchedProcess writer) {
    stopTraining = writer::kill;
    if (disabled) {
      writer.kill();
    }
    return writer
        .ended()
        .timeout(WRITE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .onFailure(late -> writer.kill())
        .compose(
            exit ->
                exit.isClean()
                    ? Future.succeededFuture()
                    : Future.failedFuture("the JVM that writes the archive " + exit));
  }

  private void refuse(ReplicaArchive archive) {
    refused.add(archive.key());
    Blocking.run(vertx, archive::discard);
  }

  /**
   * Starts the idle timer once no proc is starting. Archiving must still wait, because a proc needs
   * the most CPU for its first actors, which are spawned once it is ready.
   */
  private void onStarted() {
    if (--starting == 0 && !disabled) {
      timer = vertx.setTimer(idle.toMillis(), due -> writeNext());
    }
  }

  void stop() {
    disabled = true;
    vertx.cancelTimer(timer);
    stopTraining.run();
  }

  /**
   * Returns a handler that runs {@code action} if the JVM has left a crash report. A crash at
   * startup may be due to a damaged archive.
   */
  private static Handler<LaunchedProcess> onCrash(Runnable action) {
    return process ->
        process
            .exitDetails()
            .onSuccess(left -> left.crashReport().ifPresent(crash -> action.run()));
  }

  private void disableAndDelete(Path archive) {
    disabled = true;
    Blocking.run(vertx, () -> Files.deleteIfExists(archive));
  }

  private static LaunchPlan with(List<String> options, Path archive, LaunchPlan plan) {
    List<String> commandLine = new ArrayList<>(plan.command());
    LaunchPlan.applicableOptions(options, commandLine.get(0))
        .forEach(option -> commandLine.add(1, option.replace("%s", archive.toString())));
    return plan.running(commandLine);
  }

  /** Returns the complete archive for a plan. A missing one may be written later. Blocks. */
  private Optional<Path> find(LaunchPlan plan) throws IOException {
    List<String> options =
        new ArrayList<>(plan.command().subList(0, plan.command().indexOf("-cp")));
    options.add(System.getenv("JAVA_TOOL_OPTIONS") + " " + System.getenv("JDK_JAVA_OPTIONS"));
    if (jars(plan).isEmpty()
        || options.stream().anyMatch(option -> option.matches(USER_ARCHIVE_OPTION))) {
      return Optional.empty();
    }
    UserDirectory.make(directory);
    String key = key(plan);
    for (Path file : UserDirectory.latestFirst(directory)) {
      if (file.endsWith(key + "." + Files.size(file))) {
        file.toFile().setLastModified(System.currentTimeMillis());
        return Optional.of(file);
      }
    }
    missing.put(key, () -> make(key, plan));
    return Optional.empty();
  }

  /**
   * Returns the leading jars of the class path, because an archive covers only such a prefix, and
   * no directories. Uploaded jars change too often to be included.
   */
  private static List<String> jars(LaunchPlan plan) {
    String classPath = plan.command().get(plan.command().indexOf("-cp") + 1);
    return Arrays.stream(classPath.split(File.pathSeparator))
        .takeWhile(element -> Files.isRegularFile(Path.of(element)))
        .takeWhile(jar -> !UploadedJars.isUploaded(Path.of(jar)))
        .toList();
  }

  private static String key(LaunchPlan plan) throws IOException {
    List<String> commandLine = new ArrayList<>(plan.command());
    commandLine.removeIf(word -> word.matches(UPLOAD_LOGGING_OPTION));
    commandLine.set(commandLine.indexOf("-cp") + 1, jars(plan).toString());
    StringBuilder text = new StringBuilder(commandLine.toString());
    text.append(LaunchPlan.release(plan.command().get(0)).toFile().lastModified());
    for (String jar : jars(plan)) {
      text.append(Files.size(Path.of(jar))).append(Files.getLastModifiedTime(Path.of(jar)));
    }
    return UUID.nameUUIDFromBytes(text.toString().getBytes(StandardCharsets.UTF_8)).toString();
  }

  private void writeNext() {
    if (missing.isEmpty() || disabled || writing || starting != 0) {
      return;
    }
    String key = missing.keySet().iterator().next();
    writing = true;
    missing
        .remove(key)
        .get()
        .onComplete(
            done -> {
              writing = false;
              writeNext();
            });
  }

  private Future<?> make(String key, LaunchPlan plan) {
    Path part = directory.resolve(key + ".part");
    return Blocking.run(vertx, () -> trainingPlan(plan, part))
        .compose(
            trainingPlan ->
                launcher
                    .launch(trainingPlan)
                    .compose(this::run)
                    .compose(exit -> Blocking.run(vertx, () -> keep(part, key, exit)))
                    .onFailure(failed -> disableAndDelete(part)))
        .onSuccess(file -> LOG.info("procs now start from the class archive {}", file))
        .onFailure(
            why ->
                LOG.info(
                    "could not create the class archive, so procs start without it: {}",
                    why.toString()));
  }

  private static void requireFreeSpace(Path directory) throws IOException {
    if (directory.toFile().getUsableSpace() < MIN_FREE_BYTES) {
      throw new IOException("there is less than 500 MB of free space in " + directory);
    }
  }

  /** Plans the training proc. Fails if another host is writing the archive. */
  private LaunchPlan trainingPlan(LaunchPlan plan, Path part) throws IOException {
    requireFreeSpace(directory);
    if (part.toFile().lastModified() < System.currentTimeMillis() - 2 * WRITE_TIMEOUT.toMillis()) {
      Files.deleteIfExists(part);
    }
    if (!part.toFile().createNewFile()) {
      throw new IOException("another host on this machine is creating it");
    }
    List<String> commandLine = new ArrayList<>(with(WRITE_OPTIONS, part, plan).command());
    commandLine.removeIf(word -> word.matches(AGENT) || word.matches(UPLOAD_LOGGING_OPTION));
    commandLine.set(commandLine.indexOf("-cp") + 1, String.join(File.pathSeparator, jars(plan)));
    commandLine.add(commandLine.indexOf("-cp"), UNTOUCHED_HEAP);
    ProcBootstrap proc =
        Json.readLenient(ProcBootstrap.class, plan.environment().get(ProcBootstrap.VARIABLE));
    Map<String, String> settings = new HashMap<>(proc.settings());
    settings.put(MeshSettings.PROCESS_TERMINATE_TIMEOUT.name(), WRITE_TIMEOUT.toSeconds() + "s");
    settings.put(MeshSettings.SPAWN_ALLOW.name(), Echo.class.getName());
    ProcBootstrap own =
        new ProcBootstrap(
            trainingProcId,
            proc.host(),
            NAME,
            0,
            1,
            proc.extent(),
            1,
            "none",
            Duration.ZERO,
            settings);
    return LaunchPlan.of(NAME, plan.logDirectory(), commandLine)
        .with(WRITE_TIMEOUT, 0)
        .withEnvironment(Map.of(ProcBootstrap.VARIABLE, Json.toText(own)));
  }

  /**
   * Shuts the training proc down gracefully once it is ready, which makes its JVM write the
   * archive.
   */
  private Future<Exit> run(LaunchedProcess process) {
    stopTraining = process::kill;
    Attachment node =
        cluster.apply(trainingProcId, text -> process.send(new ControlMessage(Verb.CLUSTER, text)));
    process.onMessage(
        message -> {
          if (message.verb() == Verb.CLUSTER) {
            node.onRequest(message.text());
          }
        });
    return process
        .ready()
        .compose(this::exercise)
        .compose(ready -> process.send(new ControlMessage(Verb.STOP, "its classes are loaded")))
        .compose(asked -> process.ended())
        .timeout(WRITE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .onComplete(done -> process.kill().onComplete(gone -> node.detach()));
  }

  /** Runs an actor in the training proc, so that the classes that actors need are archived too. */
  private Future<?> exercise(String proc) {
    JsonObject spawn = new JsonObject(SPAWN).put("type", Echo.class.getName());
    return ask(proc, Action.SPAWN_ACTORS, spawn)
        .compose(begun -> ask(proc, Action.WAIT_STATUS, new JsonObject(RUNNING)))
        .compose(runs -> ask(proc, Action.ASK, new JsonObject()));
  }

  private Future<?> ask(String proc, Action action, JsonObject body) {
    DeliveryOptions options = new DeliveryOptions().addHeader(Headers.ACTION, action.text());
    options.addHeader(Headers.MESH, ACTORS).addHeader(Headers.RANKS, "0");
    return vertx.eventBus().request(proc, body, options);
  }

  /** The training actor, which echoes each request. */
  public static final class Echo extends VerticleBase {
    /** Called reflectively by the proc. */
    public Echo() {}

    @Override
    public Future<?> start() {
      String inbox = config().getString(ActorAddress.CONFIG_KEY);
      return vertx.eventBus().localConsumer(inbox, one -> one.reply(one.body())).completion();
    }
  }

  /**
   * Renames the archive into place once it is complete, and deletes the least recently used ones.
   */
  private Path keep(Path part, String key, Exit exit) throws IOException {
    long size = Files.size(part);
    if (!exit.isClean() || size == 0) {
      throw new IOException("the JVM that writes the archive " + exit);
    }
    AtomicFiles.sync(part);
    Path archive = directory.resolve(key + "." + size);
    Files.move(part, archive, StandardCopyOption.REPLACE_EXISTING);
    for (Path old : UserDirectory.latestFirst(directory).stream().skip(KEPT).toList()) {
      Files.deleteIfExists(old);
    }
    return archive;
  }
}
