package dev.vertxmesh.host;

import dev.vertxmesh.host.service.BeforeUpdateLauncher;
import dev.vertxmesh.host.service.BeforeUpdateRuns;
import dev.vertxmesh.host.service.DeployingHost;
import dev.vertxmesh.host.service.MaskedLogs;
import dev.vertxmesh.host.service.ReplicaHandover;
import dev.vertxmesh.host.service.ReplicaKeeper;
import dev.vertxmesh.host.service.WorkingDirectories;
import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.host.state.Replica;
import dev.vertxmesh.host.state.UploadedJars;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.EventBusTls;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.DumpThreads;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.ApplicationMetrics.Target;
import dev.vertxmesh.protocol.BeforeUpdateMessages.RunQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.DescribeHost;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.ForgetHost;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.HostMessages.ListExits;
import dev.vertxmesh.protocol.HostMessages.ReadJar;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import dev.vertxmesh.protocol.HostMessages.ReloadHost;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.FindUnshared;
import dev.vertxmesh.protocol.ServiceMessages.Unshared;
import dev.vertxmesh.protocol.ServiceMessages.UploadJar;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.AgentVerticle;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.OrphanReaper;
import dev.vertxmesh.runtime.process.ProcessLauncher;
import dev.vertxmesh.runtime.storage.JarCache;
import dev.vertxmesh.runtime.storage.StateDirectory;
import dev.vertxmesh.service.artifact.Build;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.streams.ReadStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes its JVM a host of the cluster: runs procs for proc meshes. One per JVM. Its address is
 * {@link Addresses#host}, its configuration the settings {@code mesh.*}, flat or nested.
 *
 * <p>The start fails if the configuration has an unknown key or a bad value, if the host's name is
 * taken, or if the Vertx is not clustered by Hazelcast. Undeploying it stops its procs, for at most
 * {@code mesh.cleanup-timeout} and the {@link #stopExtension()}, then kills what is left.
 */
public final class HostAgent extends AgentVerticle {

  private static final Logger LOG = LoggerFactory.getLogger(HostAgent.class);
  private static final String SHUTDOWN_REASON = "its host is stopping";
  private static final String CACHE_PROPERTY = "vertx.cacheDirBase";
  private static final Duration SIBLING_TIMEOUT = Duration.ofSeconds(2);
  private static final String NOT_DEPLOYED = "the host agent is not deployed";

  private final Settings process;
  private final Function<Vertx, HostRegistration.Directory> directories;
  private final UnaryOperator<LaunchPlan> change;
  private final Path machine;
  private final HostReload reload = new HostReload();
  private final Promise<Void> shutdownRequested = Promise.promise();
  private Optional<Host> host = Optional.empty();
  private int leftovers;
  private boolean isRunning;
  private volatile Duration stopExtension = Duration.ZERO;

  /**
   * Creates a host agent.
   *
   * @param process the process-wide settings, which {@code config()} overrides
   * @param leftovers how many procs {@link #terminateOrphans} has terminated for this host
   */
  public HostAgent(Settings process, int leftovers) {
    this(process, HostRegistration.Directory::of, UnaryOperator.identity(), Path.of("/"));
    this.leftovers = leftovers;
  }

  /**
   * Applies {@code change} to each launch plan, and reads {@code proc} and {@code sys} below {@code
   * machine}.
   */
  HostAgent(
      Settings process,
      Function<Vertx, HostRegistration.Directory> directories,
      UnaryOperator<LaunchPlan> change,
      Path machine) {
    this.process = process;
    this.directories = directories;
    this.change = change;
    this.machine = machine;
  }

  /**
   * Terminates the procs that an earlier run of this host left behind, removes the files that
   * Vert.x cached for it, and has Vert.x cache new ones in the same place. A host does so before it
   * joins the cluster: frozen procs are still members, and delay every join. Blocks, at most for
   * {@code mesh.lifeline.close-grace} and some seconds for each proc.
   *
   * @param cluster the name of the cluster, part of the default directory
   * @return the number of procs terminated
   * @throws IllegalArgumentException if a setting of the host is wrong
   */
  public static int terminateOrphans(Settings settings, String cluster) {
    HostAgentOptions options = HostAgentOptions.from(settings, new JsonObject(), cluster);
    if (System.getProperty(CACHE_PROPERTY) == null) {
      Path cache = new OrphanReaper(options.directory()).emptyCache(options.name());
      System.setProperty(CACHE_PROPERTY, cache.toString());
    }
    return terminateOrphans(options);
  }

  /** Returns the name that a host with these settings has on this machine. Blocks. */
  public static String nameFrom(Settings settings) {
    return HostAgentOptions.name(settings, HostAgentOptions.machineName());
  }

  private static int terminateOrphans(HostAgentOptions options) {
    List<String> procs =
        new OrphanReaper(options.directory())
            .reap(options.settings().get(MeshSettings.LIFELINE_CLOSE_GRACE));
    if (!procs.isEmpty()) {
      LOG.warn(
          "terminated {} procs that an earlier run of a host had left in {}: {}",
          procs.size(),
          options.directory(),
          String.join(", ", procs));
    }
    return procs.size();
  }

  /** The name of the host; known once the agent is deployed. */
  public String name() {
    return host.map(running -> running.record.name()).orElse("");
  }

  /**
   * Describes what prevents this agent from working, if anything. Thread-safe. The future stays
   * incomplete while the agent's event loop is blocked.
   */
  public Future<Optional<String>> problem() {
    return ask(running -> Future.succeededFuture(Optional.empty()));
  }

  /** Like {@link #problem()}, but describes why this agent refuses procs or cannot launch them. */
  public Future<Optional<String>> refusal() {
    return ask(Host::refusal);
  }

  /** Describes why this agent cannot launch procs, even if it accepts them. Thread-safe. */
  public Future<Optional<String>> launchProblem() {
    return host.map(
            running ->
                Contexts.on(
                    context,
                    () ->
                        running.procs.isHostStopping()
                            ? Future.<Optional<String>>failedFuture("the host is stopping")
                            : running.launcher.problem(running.planner.trial())))
        .orElseGet(() -> Future.failedFuture(NOT_DEPLOYED));
  }

  /** The replicas of this host that Prometheus can scrape. Thread-safe. */
  public Future<List<Target>> metricsTargets() {
    return host.map(
            running ->
                Contexts.on(context, () -> Future.succeededFuture(running.procs.metricsTargets())))
        .orElseGet(() -> Future.failedFuture(NOT_DEPLOYED));
  }

  /**
   * Stores an uploaded jar for a rolling update. Thread-safe.
   *
   * @param modified when it was built
   * @param content called only if this host accepts the upload
   * @return its name in class paths
   */
  public Future<String> addJar(
      String file, long size, Instant modified, Supplier<ReadStream<Buffer>> content) {
    return host.map(running -> running.jars.add(file, size, modified, content))
        .orElseGet(() -> Future.failedFuture(NOT_DEPLOYED));
  }

  /**
   * The time that the stop timeouts of services add to the shutdown of this agent, and so to every
   * deadline around it. Zero until the shutdown has begun. Thread-safe.
   */
  public Duration stopExtension() {
    return stopExtension;
  }

  /**
   * Lets this host accept a reload. Thread-safe.
   *
   * @param check throws, with the reason, if the next run of this host would not start; may block
   * @return completes once a reload is accepted. The caller then undeploys this agent, which leaves
   *     its standalone replicas running, and starts the next run
   */
  public Future<Void> enableReload(Callable<?> check) {
    return reload.enable(check);
  }

  /**
   * Completes once this host has stopped its procs for a request to shut down. The caller then
   * undeploys this agent. Thread-safe.
   */
  public Future<Void> shutdownRequested() {
    return shutdownRequested.future();
  }

  /** The uploaded jars of this host; available once the agent is deployed. */
  public JarCache jars() {
    return host.orElseThrow(() -> new IllegalStateException(NOT_DEPLOYED)).jars;
  }

  private Future<Optional<String>> ask(Function<Host, Future<Optional<String>>> question) {
    Future<Optional<String>> notDeployed = Future.succeededFuture(Optional.of(NOT_DEPLOYED));
    return context == null
        ? notDeployed
        : Contexts.on(
            context, () -> isRunning ? host.map(question).orElse(notDeployed) : notDeployed);
  }

  @Override
  protected Future<?> start() {
    HostRegistration.Directory directory = directories.apply(vertx);
    // Load the build version from the jar once, off the event loop.
    return Blocking.run(vertx, Build::version)
        .compose(read -> start(directory, config(), 1))
        .recover(failure -> directory.close().transform(closed -> Future.failedFuture(failure)));
  }

  /**
   * Starts the host with the given number on its machine. Only hosts without an explicit name are
   * numbered.
   */
  private Future<Void> start(HostRegistration.Directory directory, JsonObject config, int number) {
    String cluster = directory.joinInfo().clusterName();
    return Blocking.inOrder(
            vertx, () -> HostAgentOptions.from(process, config, cluster).withOwnKeys())
        .compose(
            options ->
                Blocking.run(vertx, () -> terminateOrphans(options))
                    .compose(
                        procs -> {
                          leftovers += procs;
                          Host starting = new Host(options, directory);
                          return starting.join().onSuccess(known -> onStarted(starting));
                        })
                    .recover(
                        failure ->
                            directory
                                .find(options.name())
                                .compose(
                                    other ->
                                        other.filter(options::isNeighbour).isPresent()
                                                && (number > 1 || options.isUnnamed())
                                            ? start(
                                                directory,
                                                config.copy().mergeIn(options.numbered(number + 1)),
                                                number + 1)
                                            : Future.failedFuture(failure))));
  }

  private void onStarted(Host started) {
    host = Optional.of(started);
    isRunning = true;
    started.begin();
  }

  @Override
  protected Future<?> stop() {
    return host.map(Host::shutDown)
        .orElseGet(Future::succeededFuture)
        .onComplete(stopped -> isRunning = false);
  }

  /** The components and message handlers of the host while the agent is deployed. */
  private final class Host {

    private final HostAgentOptions options;
    private final HostRegistration.Directory directory;
    private final Settings settings;
    private final HostRecord record;
    private final Procs procs;
    private final ProcessLauncher launcher;
    private final ClassArchives archives;
    private final WorkingDirectories workingDirectories;
    private final LaunchPlanner planner;
    private final UploadedJars jars;
    private final ReplicaHandover handover;
    private final ProcRunner runner;
    private final ProcRequests requests;
    private final ReplicaKeeper keeper;
    private final HeartbeatMonitor heartbeats;
    private final ProcLogs logs;
    private final ProcDiagnostics diagnostics;
    private final ProcUsage usage;
    private final PeriodicTask fileRemoval;
    private final BeforeUpdateRuns beforeUpdates;
    private final HostRegistration registration;

    private Runnable closeMeters = () -> {};
    private Optional<Future<HostStopped>> procsStopped = Optional.empty();

    Host(HostAgentOptions options, HostRegistration.Directory directory) {
      this.options = options;
      this.directory = directory;
      this.settings = options.settings();
      this.record =
          new HostRecord(
              options.name(),
              directory.localNode(),
              Addresses.host(options.name()),
              ProcessHandle.current().pid(),
              Instant.now(),
              options.machine(),
              settings.get(MeshSettings.HOST_MAX_PROCS),
              Build.version(),
              options.java());
      Scheduler scheduler = Scheduler.of(vertx);
      Transport transport = new EventBusClient(vertx);
      this.procs = new Procs(scheduler, transport, record.name(), settings);
      this.launcher = new ProcessLauncher(vertx, options.directory(), machine);
      this.archives =
          new ClassArchives(
              vertx,
              launcher,
              directory::attach,
              options.archives(),
              settings.get(MeshSettings.HOST_ARCHIVE_IDLE));
      this.fileRemoval =
          new PeriodicTask(
              scheduler, () -> WorkingDirectories.GRACE, (due, now) -> removeUnusedFiles());
      Path state = StateDirectory.of(settings, directory.joinInfo().clusterName(), record.name());
      this.workingDirectories = new WorkingDirectories(state, options.services(), options.jars());
      this.planner = new LaunchPlanner(options, workingDirectories, directory::joinInfo, change);
      this.jars = new UploadedJars(vertx, options, directory.isLoopback(), directory::hosts, procs);
      this.heartbeats = new HeartbeatMonitor(vertx, procs, settings);
      this.diagnostics = new ProcDiagnostics(vertx, procs, settings.get(MeshSettings.HOST_DRILLS));
      this.usage = new ProcUsage(vertx, procs, machine);
      this.logs = new ProcLogs(vertx, procs, options.logs(), state.resolve("exits"), settings);
      this.handover = new ReplicaHandover(vertx, options, launcher, procs, state);
      this.runner =
          new ProcRunner(
              vertx, archives, handover, directory, procs, heartbeats, diagnostics, logs, settings);
      ProcMigrator migrator = new ProcMigrator(scheduler, transport, directory, procs);
      this.requests =
          new ProcRequests(scheduler, record, procs, runner, migrator, this::plan, settings);
      this.keeper =
          new ReplicaKeeper(
              new ReplicaKeeper.Ports(
                  record.name(),
                  scheduler,
                  transport,
                  directory,
                  procs,
                  runner,
                  this::plan,
                  settings));
      this.beforeUpdates =
          new BeforeUpdateRuns(
              scheduler,
              record.startedAt().toEpochMilli(),
              new BeforeUpdateLauncher(vertx, jars, planner::beforeUpdate, launcher));
      this.registration = new HostRegistration(vertx, directory, record, consumer(), settings);
    }

    private ActionConsumer consumer() {
      return requests
          .serve(ActionConsumer.at(vertx, record.address()))
          .maxBodySize(settings.get(MeshSettings.MESSAGE_LIMIT))
          .on(Action.STOP_HOST, StopAll.class, this::onStopHost)
          .on(Action.FORGET_HOST, ForgetHost.class, this::onForgetHost)
          .on(
              Action.RELOAD_HOST,
              ReloadHost.class,
              request -> reload.onRequest(request, vertx, procs, handover))
          .onMessage(Action.DESCRIBE_HOST, message -> describe(classesIn(message.body())))
          .on(Action.WAIT_STATUS, WaitStatus.class, question -> procs.waiters().await(question))
          .on(
              Action.READ_LOG,
              ReadLog.class,
              new MaskedLogs(logs::onReadLog, procs, beforeUpdates)::onReadLog)
          .on(Action.LIST_EXITS, ListExits.class, logs::onListExits)
          .on(Action.READ_JAR, ReadJar.class, jars::onReadJar)
          .on(Action.UPLOAD_JAR, UploadJar.class, jars::onUpload)
          .on(Action.DEPLOY, DeployService.class, new DeployingHost(vertx, options, jars)::onDeploy)
          .on(Action.FIND_UNSHARED, FindUnshared.class, this::onFindUnshared)
          .on(Action.BEFORE_UPDATE, RunQuery.class, beforeUpdates::onQuery)
          .on(Action.FETCH_JAR, ReadJar.class, jars::onFetchJar)
          .on(Action.DUMP_THREADS, DumpThreads.class, diagnostics::onDumpThreads)
          .on(Action.DRILL, Drill.class, diagnostics::onDrill);
    }

    /** Adopts the replicas of an earlier run, and joins the cluster with them. */
    Future<Void> join() {
      return directory
          .find(record.name())
          .compose(other -> handover.adoptAll(other.isPresent(), runner::adopt))
          .andThen(adopted -> workingDirectories.adopt(usedDirectories()))
          .compose(adopted -> register())
          .onSuccess(joined -> handover.confirmAdoptions())
          .compose(joined -> moveData(workingDirectories::open))
          .recover(
              failure ->
                  handover.abandonAdoptions().transform(left -> Future.failedFuture(failure)));
    }

    /** Claims the host's name, and then joins the quorum. */
    private Future<Void> register() {
      return registration
          .begin()
          .compose(
              claimed ->
                  directory
                      .joinQuorum(options, runner.fencer()::onLease)
                      .recover(
                          failure -> deregister().transform(left -> Future.failedFuture(failure))));
    }

    private Future<?> deregister() {
      return Future.join(registration.deregister(), directory.leaveQuorum())
          .onComplete(left -> runner.fencer().stop());
    }

    void begin() {
      settings.warnings().forEach(LOG::warn);
      heartbeats.start();
      keeper.start();
      logs.start();
      usage.start();
      fileRemoval.start();
      closeMeters =
          AgentMetrics.of(vertx)
              .host(
                  record.name(),
                  record.maxProcs(),
                  leftovers,
                  directory::hasQuorum,
                  () -> usage.samples(context));
      LOG.info(
          "host {}: starting → running: accepts up to {} procs; their logs are in {}",
          record.name(),
          record.maxProcs(),
          options.logs());
    }

    Future<Optional<String>> refusal() {
      return procs.isHostStopping()
          ? Future.succeededFuture(
              Optional.of(
                  "host " + record.name() + " is stopping its procs, and accepts no new ones"))
          : launchProblem();
    }

    /** The reason why this host cannot launch procs at present, if any. */
    private Future<Optional<String>> launchProblem() {
      return launcher
          .problem(planner.trial())
          .map(why -> why.map(text -> "host " + record.name() + " cannot start procs: " + text));
    }

    /**
     * Refuses procs if the host's event bus uses TLS without the cluster's keys, because a proc can
     * secure its event bus only with those keys. A standalone replica is not on that event bus.
     */
    private void requireReachableProcs(SpawnProcs request) {
      if (!request.isStandalone()
          && settings.get(MeshSettings.CLUSTER_KEYS).isEmpty()
          && settings.get(MeshSettings.CLUSTER_ENCODED_KEYS).isEmpty()
          && Capability.BUS_TLS.isAvailable()
          && EventBusTls.isEnabled(vertx)) {
        throw ErrorCode.BAD_REQUEST.because(
            "host %s cannot start procs: they do not inherit the EventBusOptions.setSsl of its application. Secure the cluster with keys instead (%s, or ClusterOptions.keys), or use external procs"
                .formatted(record.name(), MeshSettings.CLUSTER_KEYS));
      }
    }

    private Future<List<ProcPlan>> plan(SpawnProcs request) {
      runner.fencer().requireQuorum(request);
      requireReachableProcs(request);
      request.service().ifPresent(service -> jars.requirePermission());
      return launchProblem()
          .compose(
              launchProblem ->
                  launchProblem.isPresent()
                      ? Future.failedFuture(ErrorCode.UNAVAILABLE.because(launchProblem.get()))
                      : jars.provide(request.classPath()))
          .compose(provided -> expectedPorts(request))
          .compose(ports -> Blocking.run(vertx, () -> planner.plan(request, ports)));
    }

    /**
     * Returns the ports of the other replicas of a standalone service, for which a new replica
     * waits. A slow replica could otherwise be mistaken for a program without ports, and replace an
     * old one before it serves.
     */
    private Future<List<Integer>> expectedPorts(SpawnProcs request) {
      Optional<Replica> local = procs.predecessor(request);
      if (local.isPresent()) {
        return local.get().currentPorts();
      } else if (!request.isStandalone() || request.incarnation() == 1) {
        return Future.succeededFuture(List.of());
      }
      EventBusClient client = new EventBusClient(vertx);
      Future<ProcState> sibling =
          directory
              .procs()
              .map(all -> all.stream().filter(one -> one.mesh().equals(request.mesh())).findFirst())
              .compose(
                  found ->
                      found.isEmpty()
                          ? Future.failedFuture("no other replica runs")
                          : client.ask(
                              found.get().address(),
                              Action.DESCRIBE_PROC,
                              new DescribeProc(false),
                              ProcState.class,
                              SIBLING_TIMEOUT));
      return Deadlines.within(vertx, SIBLING_TIMEOUT, "asking another replica", sibling)
          .map(state -> state.traffic().stream().flatMap(one -> one.ports().stream()).toList())
          .otherwise(List.of());
    }

    private Future<Ack> onForgetHost(ForgetHost request) {
      return directory
          .forget(request.host())
          .map(
              forgotten -> {
                if (!forgotten) {
                  throw ErrorCode.CONFLICT.because(
                      "host '"
                          + request.host()
                          + "' is not listed as unreachable: there is nothing to forget");
                }
                return Ack.YES;
              });
    }

    /** A failure stops only the starts of services, each of which tries again. */
    private Future<Void> moveData(Callable<?> move) {
      return Blocking.run(vertx, move)
          .onFailure(failure -> LOG.error("the data of services could not be moved", failure))
          .<Void>mapEmpty()
          .otherwiseEmpty();
    }

    private Set<String> usedDirectories() {
      return WorkingDirectories.usedBy(
          procs.live().stream().map(proc -> proc.plan().request()).toList());
    }

    private Future<Unshared> onFindUnshared(FindUnshared query) {
      String mesh = ServiceMessages.procMesh(query.service());
      List<LaunchedProc> replicas =
          procs.of(mesh).stream().filter(proc -> !proc.hasExited()).toList();
      Set<String> used =
          WorkingDirectories.usedBy(replicas.stream().map(proc -> proc.plan().request()).toList());
      List<Long> pids =
          replicas.stream()
              .flatMap(proc -> proc.process().stream())
              .map(LaunchedProcess::pid)
              .toList();
      return Blocking.run(vertx, () -> new Unshared(workingDirectories.findUnshared(used, pids)));
    }

    private void removeUnusedFiles() {
      Set<String> used = usedDirectories();
      Blocking.run(vertx, () -> workingDirectories.removeUnused(used, Instant.now()))
          .onFailure(failure -> LOG.warn("the files of old versions were not removed", failure));
    }

    /**
     * Returns the classes that a {@code describe-host} request asks about. Any other body is
     * accepted too, and names none.
     */
    private static List<String> classesIn(Object body) {
      try {
        return Json.readLenient(DescribeHost.class, body).classes();
      } catch (ErrorCode.RequestRejectedException other) {
        return List.of();
      }
    }

    private Future<HostState> describe(List<String> classes) {
      return classes.isEmpty()
          ? Future.succeededFuture(state(Optional.empty()))
          : Blocking.run(vertx, () -> classes.stream().allMatch(LaunchPlanner::isInherited))
              .map(found -> state(Optional.of(found)));
    }

    private HostState state(Optional<Boolean> hasClasses) {
      return new HostState(
          record.name(),
          record.node(),
          record.pid(),
          record.machine(),
          record.startedAt(),
          procs.isHostStopping(),
          record.maxProcs(),
          List.copyOf(planner.options().settings().entries(MeshSettings.HOST_CLASSPATH).keySet()),
          planner.options().jvmOptions().keySet().stream().sorted().toList(),
          procs.describe(),
          leftovers,
          directory.hasQuorum(),
          directory.unreachableHosts(),
          Optional.of(requests.isDrained()),
          Optional.of(requests.readyFor()),
          directory.clusterIds(),
          hasClasses,
          options.memory().map(total -> new HostState.Memory(total, procs.heapBytes())));
    }

    private Future<HostStopped> onStopHost(StopAll request) {
      if (request.shutDown().isEmpty()) {
        return requests.drain(request);
      }
      if (reload.isUnderWay()) {
        throw ErrorCode.CONFLICT.because("host " + record.name() + " is reloading");
      }
      Duration grace =
          Collections.min(
              List.of(request.deadline(), settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT)));
      // The reply goes out first.
      return stopProcsOnce(new StopAll(request.reason(), grace))
          .andThen(done -> context.runOnContext(replied -> shutdownRequested.tryComplete()));
    }

    Future<Void> shutDown() {
      Duration grace = settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT);
      return stopProcsOnce(new StopAll(SHUTDOWN_REASON, grace)).transform(done -> leave());
    }

    private Future<HostStopped> stopProcsOnce(StopAll request) {
      if (procsStopped.isEmpty()) {
        procsStopped = Optional.of(stopProcs(request));
      }
      return procsStopped.get();
    }

    /** Stops all procs, and refuses new ones. Fails if it had to kill them at its deadline. */
    private Future<HostStopped> stopProcs(StopAll request) {
      heartbeats.stop();
      keeper.stop();
      logs.stop();
      usage.stop();
      fileRemoval.stop();
      archives.stop();
      beforeUpdates.stop();

      stopExtension = requests.stopExtension();
      Duration limit = settings.get(MeshSettings.CLEANUP_TIMEOUT);
      Future<HostStopped> shutdown =
          diagnostics.close().compose(thawed -> requests.shutDown(request, limit, handover::stays));
      return Deadlines.within(
              vertx, limit.plus(stopExtension), "stopping the procs of " + record.name(), shutdown)
          .recover(late -> killAll().transform(killed -> Future.failedFuture(late)));
    }

    private Future<Void> killAll() {
      return Future.join(
              procs.live().stream()
                  .filter(proc -> !handover.stays(proc))
                  .map(proc -> runner.kill(proc, SHUTDOWN_REASON))
                  .toList())
          .mapEmpty();
    }

    private Future<Void> leave() {
      closeMeters.run();
      LOG.info("host {}: stopping → stopped: {}", record.name(), SHUTDOWN_REASON);
      procs.markHostStopped("it was undeployed");
      Duration timeout = settings.get(MeshSettings.NOTICE_TIMEOUT);
      Future<?> reported =
          Future.join(procs.reporter().whenIdle(), logs.stored(), handover.leave());
      return Deadlines.within(vertx, timeout, "reporting the last states", reported)
          .andThen(done -> procs.reporter().closeAll())
          .transform(
              done ->
                  usedDirectories().isEmpty()
                      ? moveData(workingDirectories::close)
                      : Future.succeededFuture())
          .transform(done -> deregister())
          .transform(closed -> launcher.close());
    }
  }
}
